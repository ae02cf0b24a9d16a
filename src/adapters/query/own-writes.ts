// Read-your-writes for the query cache. A committed write returns once the CDC worker has
// invalidated the old results everywhere. If it returns earlier, this process at least bypasses the
// cache for the affected tables until then, in every pool and ORM.

import { setTimeout as delay } from "node:timers/promises";
import {
  databaseIdQuery,
  flushWalQuery,
  tableWideTags,
  walEndQuery,
  writersKey,
} from "../../sdk/query-contract.js";
import type { RunSql } from "./database-session.js";
import { bareName, recordAccess } from "./direct-access.js";
import type { Write } from "./query-types.js";
import { parseLsn, type WorkerStatus } from "./worker-status.js";
import { cachedTablesOf, modifiesData, redefinedTablesOf } from "./write-effects.js";

export type OwnWritesDeps = {
  readonly runSql: RunSql;
  readonly worker: WorkerStatus;
  /** Invalidates tags in near caches, too. */
  readonly invalidate: (tags: readonly string[]) => Promise<unknown>;
};

type Commit = {
  readonly at: number;
  readonly writes: readonly Write[];
  /** Undefined if not yet known, which matches any database. */
  database: string | undefined;
  tables: readonly string[] | undefined;
  runSql: RunSql;
  /** Unblocks the write; undefined once it has returned. */
  release: (() => void) | undefined;
};

/** `absent` means that no heartbeat from before the commit is valid any more. */
type Outcome = "invalidated" | "absent" | "unknown";

const commitEndQuery = `${walEndQuery}, pg_current_wal_flush_lsn()::text AS flushed`;
/** The default maximum lag of a near cache. */
const nearLagMs = 1000;

/** Commits that have returned to the application while old results may still be cached. */
const unconfirmed = new Set<Commit>();

/** Whether results from before a write of this process may still be cached. */
export function hasUnconfirmedWrite(database: string, tables: readonly string[]): boolean {
  for (const commit of unconfirmed) {
    if ((commit.database ?? database) !== database) continue;
    if (commit.tables?.some((table) => tables.includes(table)) ?? true) return true;
  }
  return false;
}

export class OwnWrites {
  /** The database's id, which a write-only pool must query explicitly. */
  database: string | undefined;
  readonly #deps: OwnWritesDeps;

  constructor(deps: OwnWritesDeps) {
    this.#deps = deps;
  }

  /**
   * Resolves when no process can serve results from before the writes, or after `waitMs`. Never
   * rejects.
   * @param held the connection that the caller holds meanwhile, since the pool may have no other
   */
  committed(writes: readonly Write[], waitMs: number, held?: RunSql): Promise<void> {
    const { runSql, worker } = this.#deps;
    const mayAffectCache = (write: Write) => !worker.isLive || modifiesData(write, worker.board);
    if (!writes.some(mayAffectCache)) return Promise.resolve();
    return new Promise((resolve) => {
      const release = (): void => {
        clearTimeout(timer);
        commit.runSql = runSql;
        commit.release = undefined;
        unconfirmed.add(commit);
        resolve();
      };
      const timer = setTimeout(release, waitMs);
      const [at, { database }] = [performance.now(), this];
      const commit: Commit = {
        at,
        writes,
        database,
        tables: undefined,
        runSql: held ?? runSql,
        release,
      };
      if (waitMs === 0) release();
      void this.#settle(commit);
    });
  }

  async #settle(commit: Commit): Promise<void> {
    const outcome = await this.#confirm(commit).catch((): Outcome => "unknown");
    const { board } = this.#deps.worker;
    if (outcome !== "invalidated" && commit.writes.some((write) => modifiesData(write, board))) {
      const tables = board && cachedTablesOf(commit.writes, board);
      recordAccess(commit.database, tables?.map(bareName));
    }
    commit.release?.();
    if (outcome === "unknown" && commit.database !== undefined) {
      await delay(Math.max(1, this.#remainingMs(commit)), undefined, { ref: false });
    }
    unconfirmed.delete(commit);
  }

  /** The time after which the staleness bound alone rules out older results. */
  #remainingMs({ at }: Commit): number {
    return at + 2 * this.#deps.worker.maxStalenessMs + nearLagMs - performance.now();
  }

  async #confirm(commit: Commit): Promise<Outcome> {
    const { worker, invalidate } = this.#deps;
    const { writes } = commit;
    this.database ??= Object.values((await commit.runSql(databaseIdQuery))[0] ?? {}).join();
    const { database } = this;
    commit.database = database;
    await worker.refresh(database);
    const { board } = worker;
    if (!writes.some((write) => modifiesData(write, board))) return "invalidated";
    if (board !== undefined && worker.isLive) commit.tables = cachedTablesOf(writes, board);
    if (commit.tables?.length === 0) return "invalidated";
    const redefined = board === undefined ? [] : redefinedTablesOf(writes, board);
    const tags = redefined.flatMap((table) => tableWideTags(database, table));
    if (tags.length > 0) await invalidate(tags);
    return this.#awaitWorker(commit, database);
  }

  async #awaitWorker(commit: Commit, database: string): Promise<Outcome> {
    const { worker } = this.#deps;
    let end: bigint | undefined;
    while (this.#remainingMs(commit) > 0) {
      const heartbeat = await worker.heartbeatSince(commit.at);
      if (heartbeat !== "present") return heartbeat;
      if (commit.release) worker.renewHint(writersKey(database), performance.now());
      end ??= await walEndOf(commit);
      const { position, outdated } = await worker.progress();
      if (position >= end) return "invalidated";
      await outdated;
    }
    return "absent";
  }
}

/** A WAL position after the commit. If the caller waits, the WAL is flushed up to it. */
async function walEndOf(commit: Commit): Promise<bigint> {
  const [{ at, flushed } = {}] = await commit.runSql(commitEndQuery);
  const end = parseLsn(`${at}`);
  if (commit.release && parseLsn(`${flushed}`) < end) {
    // If this is not permitted, the worker flushes with its next heartbeat.
    await commit.runSql(flushWalQuery("application"), [`${at}`]).catch(() => undefined);
  }
  return end;
}
