// Reads the WAL replay position of the PostgreSQL replicas that loaders read from, which
// invalidations must wait for.

import type { LogPosition } from "../../../core/changes/log-position.js";
import { CacheError } from "../../../model/cache-error.js";
import { type Database, describeDbError } from "../../postgres/database.js";

/** Called with the reason why a replica is unreachable, or with undefined when it responds. */
export type OnUnreachable = (reason: string | undefined) => void;

/**
 * The position that a replica has replayed; undefined means unreachable. A replica that is down
 * serves no loads, so the others and the primary need not wait for it.
 * @throws {CacheError} CONFLICT when the server is not a replica
 */
export async function replayPositionOf(
  replica: Database,
  onUnreachable: OnUnreachable,
): Promise<LogPosition | undefined> {
  let position: LogPosition | undefined;
  try {
    position = await replica.replayed();
  } catch (error) {
    onUnreachable(
      `invalidations are waiting for an unreachable database replica: ${describeDbError(error)}`,
    );
    return undefined;
  }
  onUnreachable(undefined);
  if (position !== undefined) return position;
  const text =
    "a database listed under replicas is not a replica: " +
    "it was promoted or never was one; correct the list";
  throw new CacheError("CONFLICT", text);
}
