// Lets only one database server use a database ID for query caching. A clone has the ID of its
// original, and the workers of the two would overwrite each other's heartbeat and WAL position.

import { serverKey } from "../../../sdk/query-contract.js";
import type { ReloadableClient } from "../../../sdk/reloadable-client.js";

/** Long enough for one missed renewal. It also delays caching after a failover of the database. */
const claimTtlMs = 3000;

export class DatabaseIdTaken extends Error {
  override readonly name = "DatabaseIdTaken";
}

/**
 * Takes or renews the claim.
 * @param server undefined for a replica, which cannot tell which primary it belongs to
 * @throws {DatabaseIdTaken} while a worker of another server renews it
 */
export async function claimDatabaseId(
  items: ReloadableClient<unknown>,
  databaseId: string,
  server: string | undefined,
  signal: AbortSignal,
): Promise<void> {
  if (server === undefined) return;
  const key = serverKey(databaseId);
  const holder = await items.get(key, { readMode: "linearizable", signal });
  const options = { ttl: claimTtlMs, ttlJitterPct: 0, grace: 0, signal };
  if (holder === server) await items.store(key, server, options);
  else if (!(await items.store(key, server, { ifAbsent: true, ...options })).stored) {
    throw new DatabaseIdTaken(
      "another server with the same database ID, such as a clone or a former primary, uses this " +
        "cache; give each its own cluster",
    );
  }
}
