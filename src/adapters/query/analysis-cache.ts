// Caches the analysis of each SQL statement (which tables and rows it reads) until the schema or
// the session changes, and limits how often the database is asked for a new analysis.

import { setTimeout as delay } from "node:timers/promises";
import type { QueryBoard } from "../../sdk/query-contract.js";
import type { Batch, Rows, RunSql, SessionState } from "./database-session.js";
import { busyReason } from "./explain-statement.js";
import { hasReplayed, replayQuery, replicaLagReason } from "./query-load.js";
import { type Analysis, analyze } from "./statement-analysis.js";
import { TextMap } from "./text-map.js";
import type { WorkerStatus } from "./worker-status.js";

type Entry = {
  schemaVersion?: string;
  session?: string;
  retryAt?: number | undefined;
  pending?: Promise<unknown>;
  result?: Analysis | string | Promise<Analysis | string>;
};

/** A token bucket: an application that inlines its values may never repeat a statement. */
const burst = 200;
const perSecond = 5;
/** An analysis on a dead connection must not block its callers, or the queue. */
const timeoutMs = 10_000;

export class AnalysisCache {
  readonly #runSql: RunSql;
  readonly #batch: Batch;
  readonly #worker: WorkerStatus;
  /** A WAL position from which a replica is known to have this schema version. */
  #schema: { readonly version: string; readonly at: bigint } | undefined;
  readonly #entries = new TextMap<Entry>(() => ({}));
  #tokens = burst;
  #refilledAt = 0;
  /** Analyses run serially, since they would only compete for the advisory lock. */
  #queue: Promise<unknown> = Promise.resolve();
  #queued = 0;

  constructor(runSql: RunSql, batch: Batch, worker: WorkerStatus) {
    this.#worker = worker;
    this.#runSql = runSql;
    this.#batch = batch;
  }

  /** Returns the analysis or a failure reason. Asynchronous only if it must query the database. */
  get(sql: string, session: SessionState, board: QueryBoard): NonNullable<Entry["result"]> {
    const entry = this.#entries.get(sql);
    const isCurrent = entry.schemaVersion === board.schemaVersion && entry.session === session.text;
    const isDue = entry.retryAt !== undefined && performance.now() >= entry.retryAt;
    if (entry.result !== undefined && isCurrent && !isDue) return entry.result;
    if (this.#queued >= burst) return busyReason;
    // Half of the budget is reserved for statements that have been seen before.
    if (!this.#takeToken(entry.result === undefined ? burst / 2 : 0)) {
      const reason = "too many new SQL statements to analyze; pass values as parameters";
      entry.result ??= reason;
      return reason;
    }
    const isFirst = this.#queued++ === 0;
    const pending: Promise<Analysis | string> = this.#queue.then(async () => {
      const timeout = delay(timeoutMs, "its analysis timed out", { ref: false });
      const result = await Promise.race([this.#analyze(sql, session, board), timeout]);
      this.#queued--;
      if (result === busyReason) this.#tokens++;
      if (entry.pending !== pending) return result;
      if (typeof result === "string") entry.retryAt = performance.now() + retryMsAfter(result);
      entry.result = result;
      return result;
    });
    this.#queue = pending;
    entry.schemaVersion = board.schemaVersion;
    entry.session = session.text;
    entry.retryAt = undefined;
    entry.pending = pending;
    // Callers do not wait for the analyses of other statements.
    entry.result = isFirst ? pending : busyReason;
    return entry.result;
  }

  async #analyze(
    sql: string,
    session: SessionState,
    board: QueryBoard,
  ): Promise<Analysis | string> {
    try {
      if (await this.#isTransactionOpen()) return "a connection of the pool is in a transaction";
      if (session.isReplica) return await this.#analyzeOnReplica(sql, board);
      return await analyze(sql, board, { runSql: this.#runSql, batch: this.#batch });
    } catch (error) {
      // Drizzle wraps the driver's error in one that quotes the whole query.
      return `its analysis failed: ${(error as Error).cause ?? error}`;
    }
  }

  /** Prevents an analysis of a replica's older schema from being cached as current. */
  async #analyzeOnReplica(sql: string, board: QueryBoard): Promise<Analysis | string> {
    const { epoch } = board;
    const version = `${epoch} ${board.schemaVersion}`;
    const known = this.#schema?.version === version ? this.#schema.at : undefined;
    const at = known ?? (await this.#worker.watermark(epoch));
    if (at === undefined) return replicaLagReason;
    this.#schema = { version, at };
    let replayed: Rows | undefined;
    const batch: Batch = async (statements) => {
      const results = await this.#batch([replayQuery, ...statements]);
      replayed = results[0];
      return results.slice(1);
    };
    const analysis = await analyze(sql, board, { runSql: this.#runSql, batch });
    return hasReplayed(replayed, at) ? analysis : replicaLagReason;
  }

  /** Test harnesses may wrap a pool in one transaction, which the analysis must not end. */
  async #isTransactionOpen(): Promise<boolean> {
    await this.#runSql("SELECT set_config('holdfast.probe', 'open', true)");
    const [row] = await this.#runSql("SELECT current_setting('holdfast.probe', true) AS state");
    return row?.["state"] === "open";
  }

  #takeToken(reserved: number): boolean {
    const now = performance.now();
    this.#tokens = Math.min(burst, this.#tokens + ((now - this.#refilledAt) * perSecond) / 1000);
    this.#refilledAt = now;
    if (this.#tokens < reserved + 1) return false;
    this.#tokens--;
    return true;
  }
}

function retryMsAfter(reason: string): number {
  // The jitter keeps processes from contending for the advisory lock again.
  if (reason === busyReason) return 50 + 100 * Math.random();
  return reason === replicaLagReason ? 500 : 5000;
}
