// The ORM-independent query cache (docs/guides/query-caching.md). It serves a query from the cache
// when that is safe, and otherwise from the database. ORM adapters intercept and run the queries.

import { AsyncLocalStorage } from "node:async_hooks";
import { CacheError, type Loader } from "../../sdk/index.js";
import { DeclinedLoad } from "../../sdk/load/declined-load.js";
import {
  pausedReason,
  type QueryBoard,
  readersKey,
  replicaReadersKey,
} from "../../sdk/query-contract.js";
import type { ReloadableClient } from "../../sdk/reloadable-client.js";
import { type CacheSource, ItemSource, type ReloadableSource } from "../item-source.js";
import { AnalysisCache } from "./analysis-cache.js";
import { isDatabaseUnavailable, wasNeverSent } from "./database-errors.js";
import { type Batch, DatabaseSession, type RunSql, type SessionState } from "./database-session.js";
import type { Decoders } from "./decoding.js";
import { bareName, recordAccess, wasAccessed } from "./direct-access.js";
import { busyReason } from "./explain-statement.js";
import { hasUnconfirmedWrite, OwnWrites } from "./own-writes.js";
import { PlanCache } from "./plan-cache.js";
import { type Load, type Loaded, loadQuery, replicaLagReason } from "./query-load.js";
import { writeWaitMsOf } from "./query-options.js";
import { allTagsOf, type Plan, type PlanContext } from "./query-plan.js";
import type {
  Explained,
  QueryCacheOptions,
  QueryOptions,
  ReadQuery,
  TableUse,
  Write,
} from "./query-types.js";
import { ResultCodec, UncacheableError, type ValueClass } from "./result-codec.js";
import {
  beginsTransaction,
  changesSettings,
  classify,
  endsWithCommit,
  truncateName,
} from "./sql-lexer.js";
import type { Analysis } from "./statement-analysis.js";
import { type StatementRecord, statementRecords } from "./statement-stats.js";
import type { TextMap } from "./text-map.js";
import { queriesSource, WorkerStatus } from "./worker-status.js";

/** The load timeout: the longest that the cache lets other callers wait. */
const loadMsMax = 60_000;
/** The size limit of the sets of reported warnings and of uncacheable queries. */
const reportedMax = 1000;
/** Longer than it takes for the values of a frozen near cache to expire. */
const defaultWriteWaitMs = 2000;

const emptyAnalysis: Analysis = {
  scans: [],
  views: [],
  calls: [],
  incompleteReason: undefined,
  bypass: undefined,
};

export type QueryCacheDeps = {
  /** Distinguishes this adapter's cached results from other adapters'. */
  readonly kind: string;
  readonly runSql: RunSql;
  /** Called after `runSql` has returned. */
  readonly decoders?: () => Decoders;
  /** Without it, SQL is cached only if the application names its tables. */
  readonly batch?: Batch;
  readonly classes?: readonly ValueClass[];
};

/** One execution of a query. */
type Read<Result = unknown> = {
  readonly query: ReadQuery;
  readonly load: Load<Result>;
  readonly options: QueryOptions;
  readonly record: StatementRecord;
  readonly startedAt: number;
};

const scopedOptions = new AsyncLocalStorage<QueryOptions>();

/** Runs queries with additional options, merged with those of the enclosing scope. */
export function withOptions<Result>(options: QueryOptions, run: () => Result): Result {
  return scopedOptions.run({ ...options, ...scopedOptions.getStore() }, run);
}

/** Returns a statement's possible writes. The option `tables` declares that a query only reads. */
export function writesOf(sql: string): Write[] {
  const { isQuery, write } = classify(sql);
  return write === undefined || (isQuery && scopedOptions.getStore()?.tables) ? [] : [write];
}

export class QueryCache {
  readonly #options: QueryCacheOptions;
  readonly #writeWaitMs: number;
  readonly #plans: PlanCache;
  readonly #runSql: RunSql;
  readonly #source: ReloadableSource<Uint8Array>;
  readonly #session: DatabaseSession;
  readonly #worker: WorkerStatus;
  readonly #writes: OwnWrites;
  readonly #codec: ResultCodec;
  readonly #analyses: AnalysisCache | undefined;
  readonly #records: TextMap<StatementRecord>;
  readonly #warned = new Set<string>();
  readonly #uncacheable = new Map<string, string>();
  #items: ReloadableClient<Uint8Array> | undefined;

  /** @throws {CacheError} INVALID_ARGUMENT when `cache` or an option is invalid */
  constructor(cache: CacheSource, options: QueryCacheOptions, deps: QueryCacheDeps) {
    this.#options = options;
    this.#writeWaitMs = writeWaitMsOf(options) ?? defaultWriteWaitMs;
    this.#plans = new PlanCache(deps.kind);
    this.#runSql = deps.runSql;
    this.#source = new ItemSource(cache, { ...queriesSource, codec: identityCodec });
    this.#worker = new WorkerStatus(cache);
    this.#session = new DatabaseSession(deps.runSql, deps.decoders);
    this.#codec = new ResultCodec(deps.classes ?? []);
    this.#analyses = deps.batch && new AnalysisCache(deps.runSql, deps.batch, this.#worker);
    this.#records = statementRecords(cache);
    const invalidate = (tags: readonly string[]) => this.#invalidateTags(tags);
    this.#writes = new OwnWrites({ runSql: deps.runSql, worker: this.#worker, invalidate });
  }

  /** Returns a query's result from the cache, or from the database through `load`. */
  async read<Result>(query: ReadQuery, load: Load<Result>): Promise<Result> {
    const own = scopedOptions.getStore();
    const options = own === undefined ? this.#options : { ...this.#options, ...own };
    const record = this.#records.get(query.statement ?? query.name);
    const read = { query, load, options, record, startedAt: performance.now() };
    const plan = this.#bypassReason(read) ?? (await this.#planOf(read));
    if (typeof plan === "string") return this.#bypass(read, plan);
    return this.#worker.isLive
      ? this.#readThrough(read, plan)
      : this.#readWithoutWorker(read, plan);
  }

  /** Runs a statement or transaction that commits `writes`, and then waits as `committed` does. */
  async write<Result>(writes: readonly Write[], run: () => Promise<Result>): Promise<Result> {
    try {
      const result = await run();
      if (writes.length > 0) await this.committed(writes);
      return result;
    } catch (error) {
      if (!wasNeverSent(error)) this.mayHaveCommitted(writes);
      throw error;
    }
  }

  /**
   * Waits until no process can serve results from before the writes, for `writeWait` at most. Never
   * rejects.
   * @param held the connection that the caller holds meanwhile
   */
  committed(writes: readonly Write[], held?: RunSql): Promise<void> {
    const waitMs = writeWaitMsOf(scopedOptions.getStore()) ?? this.#writeWaitMs;
    return this.#writes.committed(writes, waitMs, held);
  }

  /** For writes that are not awaited, such as those whose response was lost. */
  mayHaveCommitted(writes: readonly Write[]): void {
    void this.#writes.committed(writes, 0);
  }

  /** Call this for each query that reaches the database without {@link read}. */
  recordDirectRead({ name, reads }: Pick<ReadQuery, "name" | "reads">): void {
    const names = reads?.map(({ table }) => truncateName(table)) ?? classify(name).names;
    recordAccess(this.#writes.database, names);
  }

  /** Call this for every statement. Changing a connection's settings disables all caching. */
  observe(statement: string, isInTransaction: boolean): void {
    const { unknownCalls, mayChangeSettings } = classify(statement);
    this.recordCalls(unknownCalls);
    if (!mayChangeSettings || !changesSettings(statement, isInTransaction)) return;
    const text = statement.trim().slice(0, 60);
    this.#session.disableCaching(
      `settings of pooled connections may differ after "${text}"; use SET LOCAL in a transaction`,
    );
  }

  /**
   * Also call this for each statement whose connection returns to the pool immediately afterwards.
   */
  observePooled(statement: string): void {
    if (!beginsTransaction(statement) || endsWithCommit(statement)) return;
    this.#session.disableCaching("BEGIN was sent to the pool; use the ORM's transactions instead");
  }

  /** A function that changes the settings of its connection disables all caching, too. */
  recordCalls(names: Iterable<string>): void {
    this.#session.recordCalls(names);
  }

  /** Invalidates the results that read these tables, or have these tags. */
  async invalidate(tables: readonly TableUse[], tags: readonly string[]): Promise<void> {
    const state = await this.#session.get();
    if (typeof state === "string") return;
    await this.#worker.refresh(state.database);
    const { board } = this.#worker;
    if (board) await this.#invalidateTags([...tags, ...allTagsOf(tables, state, board)]);
  }

  /** Warns once per reason why queries bypass the cache. */
  warn(reason: string): string {
    if (this.#warned.has(reason) || this.#warned.size >= reportedMax) return reason;
    this.#warned.add(reason);
    process.emitWarning(`a query is not cached: ${reason}`, "HoldfastWarning");
    return reason;
  }

  async #invalidateTags(tags: readonly string[]): Promise<void> {
    await (await this.#source.reloadables()).invalidateTags(tags, { wait: "all", local: true });
  }

  /** Reasons to bypass the cache that are known without querying the database or the worker. */
  #bypassReason({ query, options, record, startedAt }: Read): string | undefined {
    if (options.fresh) return "the option fresh is set";
    const bypass = query.bypass ?? (query.reads ? undefined : classify(query.name).bypass);
    if (bypass !== undefined) return this.warn(bypass);
    // `grace` requests a fallback during outages, however rarely the statement hits.
    if (record.hitsRarely(startedAt) && options.grace === undefined)
      return "the query's cache hit ratio is too low";
    return this.#uncacheable.get(query.name);
  }

  async #planOf(read: Read): Promise<Plan | string> {
    // Usually the session state is cached, so nothing is awaited.
    const session = this.#session.get();
    const state = session instanceof Promise ? await session : session;
    if (typeof state === "string") return this.warn(state);
    this.#writes.database = state.database;
    const refreshing = this.#worker.refresh(state.database);
    if (refreshing !== undefined) await refreshing;
    if (this.#worker.board === undefined) {
      if (this.#worker.isUnknown) return this.warn("the cache cannot be read");
      return this.warn("no origin worker tracks this database for query caching");
    }
    if (isOtherServer(state, this.#worker.board)) {
      // A restart or a failover changes the server too.
      if (await this.#session.hasNewServer(state)) return this.#planOf(read);
      return this.#worker.isLive ? this.warn(otherServerReason) : otherServerReason;
    }
    this.#items ??= await this.#source.reloadables().catch(() => undefined);
    if (this.#items === undefined) return "the cache cannot be reached";
    if (state.isReplica) this.#worker.renewHint(replicaReadersKey(state.database), read.startedAt);
    const { schemaVersion } = this.#worker.board;
    const pending = this.#analysisOf(read.query, state, this.#worker.board);
    const analysis = pending instanceof Promise ? await pending : pending;
    if (analysis === busyReason || analysis === replicaLagReason) return analysis;
    if (typeof analysis === "string") return this.warn(analysis);
    if (pending instanceof Promise) await this.#worker.refresh(state.database);
    // The heartbeat is valid only for the latest `QueryBoard`.
    const { board } = this.#worker;
    if (board?.schemaVersion !== schemaVersion || isOtherServer(state, board))
      return this.#planOf(read);
    return this.#usablePlan(read, { state, board, analysis });
  }

  #analysisOf(
    query: ReadQuery,
    state: SessionState,
    board: QueryBoard,
  ): ReturnType<AnalysisCache["get"]> {
    if (query.reads !== undefined) return emptyAnalysis;
    if (this.#analyses !== undefined) return this.#analyses.get(query.name, state, board);
    return {
      ...emptyAnalysis,
      calls: classify(query.name).unknownCalls,
      incompleteReason: "it is raw SQL",
    };
  }

  #usablePlan(
    { query, options, record, startedAt }: Read,
    { state, board, analysis }: Pick<PlanContext, "state" | "board" | "analysis">,
  ): Plan | string {
    const scope = typeof options.scope === "function" ? options.scope() : options.scope;
    const isScopeFixed = scope !== undefined && scope === this.#options.scope;
    const encode = (parts: unknown) => this.#codec.keyOf(parts);
    const context = { state, board, analysis, options, scope, isScopeFixed, encode };
    const plan = this.#plans.get(query, context);
    if (typeof plan === "string") return this.warn(plan);
    for (const table of plan.tables)
      this.#worker.renewHint(readersKey(state.database, table), startedAt);
    if (plan.paused !== undefined) return `${plan.paused} ${pausedReason}`;
    record.stats.invalidatedBy = plan.invalidatedBy;
    const hasOwnWrite = hasUnconfirmedWrite(state.database, plan.tables);
    return hasOwnWrite ? "this process just wrote to a table that it reads" : plan;
  }

  async #readThrough<Result>(read: Read<Result>, plan: Plan): Promise<Result> {
    const { query, load, record } = read;
    let own: Promise<Loaded<Result>> | undefined;
    let loadMs = 0;
    let { tags } = plan;
    let reason: string | undefined;
    const loader: Loader<Uint8Array> = async ({ setTags }) => {
      const startedAt = performance.now();
      own = loadQuery(load, plan, { runSql: this.#runSql, worker: this.#worker });
      const loaded = await own;
      loadMs = performance.now() - startedAt;
      if (loaded.tags === undefined) {
        reason = replicaLagReason;
        throw new DeclinedLoad(reason);
      }
      tags = loaded.tags;
      setTags(tags);
      return this.#codec.encode(loaded.result);
    };
    let stored: Uint8Array | undefined;
    try {
      stored = await this.#getOrLoad(read, plan, loader);
    } catch (error) {
      this.#worker.warnIfDenied(error);
      // The origin's load limit is reached, so do not query the database directly.
      if (!own && error instanceof CacheError && error.code === "ORIGIN_BUSY") throw error;
      if (error instanceof UncacheableError) this.#markUncacheable(query, error);
    }
    const hit = own === undefined ? this.#serveHit(read, plan, stored) : undefined;
    if (hit !== undefined) return hit.result;
    // Another caller's error is not passed on: that caller may have cancelled its query.
    const result = own?.then((loaded) => loaded.result) ?? load();
    const isUnavailable = await result.then(() => false, isDatabaseUnavailable);
    // The stored result has expired but is within its grace period.
    const stale = isUnavailable ? this.#serveHit(read, plan, stored, unreachable) : undefined;
    if (stale !== undefined) return stale.result;
    record.recordMiss(plan.key, loadMs, performance.now());
    this.#explain(read, { outcome: "miss", reason, tags });
    return result;
  }

  /** Without a recent heartbeat, cached results are used only if the database is down. */
  async #readWithoutWorker<Result>(read: Read<Result>, plan: Plan): Promise<Result> {
    const reason = this.warn("the origin worker for this database is behind or has stopped");
    try {
      return await this.#bypass(read, reason);
    } catch (error) {
      if (!isDatabaseUnavailable(error)) throw error;
      const { board, heartbeatAt } = this.#worker;
      const hasGrace = Number.parseFloat(`${read.options.grace}`) > 0;
      if (!hasGrace && wasAccessed(plan, board?.views ?? {}, heartbeatAt)) throw error;
      // Unlike a plain read, a failing load returns an expired result within its grace period.
      const fail = () => Promise.reject(error);
      const stored = await this.#getOrLoad(read, plan, fail)?.catch(() => undefined);
      const stale = this.#serveHit(read, plan, stored, unreachable);
      if (stale === undefined) throw error;
      return stale.result;
    }
  }

  #getOrLoad(
    { options: { ttl, grace } }: Read,
    { key }: Plan,
    loader: Loader<Uint8Array>,
  ): Promise<Uint8Array | undefined> | undefined {
    const options = { ttl, grace, hardTimeout: loadMsMax, waitOnce: true };
    return this.#items?.getOrLoad(key, loader, options);
  }

  /** Returns undefined unless a result is stored that this runtime can decode. */
  #serveHit<Result>(
    read: Read<Result>,
    { key, tags }: Plan,
    stored: Uint8Array | undefined,
    reason?: string,
  ): { readonly result: Result } | undefined {
    if (stored === undefined) return undefined;
    let result: Result;
    try {
      result = this.#codec.decode(stored) as Result;
    } catch {
      // Remove it, so that the next read stores a usable result.
      void this.#items?.invalidateKeys([key], { local: true }).catch(() => undefined);
      return undefined;
    }
    read.record.recordHit(read.startedAt);
    this.#explain(read, { outcome: "hit", reason, tags });
    return { result };
  }

  async #bypass<Result>(read: Read<Result>, reason: string): Promise<Result> {
    read.record.recordBypass(reason);
    try {
      const result = await read.load();
      this.recordDirectRead(read.query);
      const { tables } = read.options;
      if (tables !== undefined) recordAccess(this.#writes.database, tables.map(bareName));
      return result;
    } finally {
      this.#explain(read, { outcome: "database", reason, tags: [] });
    }
  }

  #markUncacheable({ name }: ReadQuery, { message }: UncacheableError): void {
    if (this.#uncacheable.size >= reportedMax) this.#uncacheable.clear();
    const reason = `the result cannot be serialized: ${message}`;
    this.#uncacheable.set(name, reason);
    this.warn(`${name}: ${reason}`);
  }

  #explain(
    { query: { name }, options, startedAt }: Read,
    { outcome, reason, tags }: Pick<Explained, "outcome" | "reason" | "tags">,
  ): void {
    const explain = options.explain ?? this.#options.explain;
    if (explain === undefined) return;
    const durationMs = performance.now() - startedAt;
    const detail = reason ?? tags.join(", ");
    const explanation = { query: name, outcome, reason, tags, durationMs };
    explain(`${outcome} ${durationMs.toFixed(2)} ms  ${name}  (${detail})`, explanation);
  }
}

/** A clone of a server has the same database ID, but other rows. */
function isOtherServer({ server }: SessionState, board: QueryBoard): boolean {
  return server !== undefined && board.server !== undefined && server !== board.server;
}

const otherServerReason =
  "the origin worker follows another server with the same database ID, such as a clone";
const unreachable = "the database is unreachable";

const identityCodec = {
  encode: (value: Uint8Array) => value,
  decode: (value: Uint8Array) => value,
};
