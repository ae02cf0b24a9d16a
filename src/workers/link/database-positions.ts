// Reads how far a region's database replicas have replayed, so that invalidations from another
// region can be delayed until then. A position is a PostgreSQL LSN, or a time if only a fixed delay
// is configured.

import { formatLsn, type LogPosition, parseLsn } from "../../core/changes/log-position.js";
import { flushWalQuery, walEndQuery } from "../../sdk/query-contract.js";
import { Database, describeDbError } from "../postgres/database.js";
import { loadPg } from "../postgres/packages.js";
import type { TargetSettings } from "./link-options.js";

export type DatabasePositions = {
  readonly replicas: number;
  /** A position after every change that has committed. */
  position(): Promise<LogPosition>;
  replayed(replica: number): Promise<LogPosition>;
  close(): Promise<unknown>;
};

/** The position reported for a promoted replica, which has all surviving changes. */
const maxPosition: LogPosition = 1n << 64n;
const queryTimeoutMs = 5000;
const flushIntervalMs = 200;

export async function openDatabasePositions(
  { replicas: urls, delayMs }: Pick<TargetSettings, "replicas" | "delayMs">,
  database: string | undefined,
): Promise<DatabasePositions> {
  if (urls.length === 0 || database === undefined) return fixedDelayPositions(delayMs);
  const pg = await loadPg();
  const primary = new Database(pg, database, 2);
  const wal = new PrimaryWal(primary);
  const replicas = urls.map((url) => new Database(pg, url, 1));
  return {
    replicas: replicas.length,
    position: () => withErrorContext("the primary database", (signal) => wal.end(signal)),
    replayed: (at) =>
      withErrorContext(`database replica ${at + 1}`, async (signal) => {
        const replayed = (await replicas[at]?.replayed(signal)) ?? maxPosition;
        wal.flushBeyond(replayed);
        return replayed;
      }),
    close: () => Promise.all([primary, ...replicas].map((one) => one[Symbol.asyncDispose]())),
  };
}

/**
 * Any transaction may commit asynchronously, and only the insert position covers those. A replica
 * reaches that position only once it is flushed, which an idle primary may not do for a long time.
 */
class PrimaryWal {
  readonly #database: Database;
  #end: LogPosition = 0n;
  #flushed: LogPosition = 0n;
  #flushNotBefore = 0;

  constructor(database: Database) {
    this.#database = database;
  }

  async end(signal: AbortSignal): Promise<LogPosition> {
    const [row] = await this.#database.rows<{ at: string }>(walEndQuery, [], signal);
    this.#end = parseLsn(row?.at ?? "");
    return this.#end;
  }

  /** Flushes in the background if a replica is behind. A failure only delays confirmations. */
  flushBeyond(replayed: LogPosition): void {
    const end = this.#end;
    if (replayed >= end || end === this.#flushed || performance.now() < this.#flushNotBefore)
      return;
    this.#flushNotBefore = Number.POSITIVE_INFINITY;
    this.#database
      .rows(flushWalQuery("worker"), [formatLsn(end)], AbortSignal.timeout(queryTimeoutMs))
      .then(
        () => {
          this.#flushed = end;
          this.#flushNotBefore = performance.now() + flushIntervalMs;
        },
        () => {
          this.#flushNotBefore = performance.now() + queryTimeoutMs;
        },
      );
  }
}

function fixedDelayPositions(delayMs: number): DatabasePositions {
  return {
    replicas: delayMs > 0 ? 1 : 0,
    position: async () => BigInt(Math.ceil(performance.now())),
    replayed: async () => BigInt(Math.floor(performance.now() - delayMs)),
    close: async () => undefined,
  };
}

async function withErrorContext<T>(
  subject: string,
  read: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  try {
    return await read(AbortSignal.timeout(queryTimeoutMs));
  } catch (cause) {
    throw new Error(`cannot read the WAL position of ${subject}: ${describeDbError(cause)}`, {
      cause,
    });
  }
}
