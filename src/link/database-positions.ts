// Reads how far a region's database replicas have replayed, so that a link can delay invalidations
// until then. A position is a PostgreSQL LSN, or a time if only a fixed delay is configured.

import { type LogPosition, logPosition } from "../changes/log-position.js";
import { Database, databaseTrouble } from "../origin/database.js";
import { loadPg } from "../origin/packages.js";
import type { TargetSettings } from "./link-options.js";

export type DatabasePositions = {
  readonly replicas: number;
  /** A position after every change that has committed. */
  position(): Promise<LogPosition>;
  replayed(replica: number): Promise<LogPosition>;
  close(): Promise<unknown>;
};

/** An asynchronous commit is visible before it is written: only the insert position covers it. */
const positionQuery = `SELECT CASE WHEN current_setting('synchronous_commit') = 'off'
  THEN pg_current_wal_insert_lsn() ELSE pg_current_wal_lsn() END::text AS at`;

/** A promoted replica has every change that still exists. */
const beyondAll: LogPosition = 1n << 64n;
const queryMs = 5000;

export async function positionsFor(
  { replicas: urls, delayMs }: TargetSettings,
  database: string | undefined,
): Promise<DatabasePositions> {
  if (urls.length === 0 || database === undefined) return delayed(delayMs);
  const pg = await loadPg();
  const primary = new Database(pg, database, 1);
  const replicas = urls.map((url) => new Database(pg, url, 1));
  return {
    replicas: replicas.length,
    position: () =>
      explained("the primary database", async (signal) => {
        const [row] = await primary.rows<{ at: string }>(positionQuery, [], signal);
        return logPosition(row?.at ?? "");
      }),
    replayed: (at) =>
      explained(`database replica ${at + 1}`, async (signal) => {
        return (await replicas[at]?.replayed(signal)) ?? beyondAll;
      }),
    close: () => Promise.all([primary, ...replicas].map((one) => one[Symbol.asyncDispose]())),
  };
}

function delayed(delayMs: number): DatabasePositions {
  return {
    replicas: delayMs > 0 ? 1 : 0,
    position: async () => BigInt(Math.ceil(performance.now())),
    replayed: async () => BigInt(Math.floor(performance.now() - delayMs)),
    close: async () => undefined,
  };
}

async function explained<T>(
  subject: string,
  read: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  try {
    return await read(AbortSignal.timeout(queryMs));
  } catch (cause) {
    throw new Error(`cannot read the position of ${subject}: ${databaseTrouble(cause)}`, { cause });
  }
}
