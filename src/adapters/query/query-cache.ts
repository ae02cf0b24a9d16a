// The ORM-independent query cache (docs/guides/query-caching.md). It serves a query from the cache
// when that is safe, and otherwise from the database. ORM adapters describe and run the queries.

import { AsyncLocalStorage } from "node:async_hooks";
import { CacheError, type NamespaceClient } from "../../sdk/index.js";
import { type CacheSource, ItemSource } from "../item-source.js";
import { isDatabaseAway } from "./database-errors.js";
import { type Ask, DatabaseSession, type SessionFacts } from "./database-session.js";
import { type CachedBoard, FollowedTables, queriesSource } from "./followed-tables.js";
import { OwnWrites, type OwnWritesParts } from "./own-writes.js";
import { allTagsOf, type Plan, planOf, tablesOf } from "./query-plan.js";
import type { QueryCacheOptions, QueryOptions, ReadQuery, TableUse } from "./query-types.js";
import { ResultCodec, Unkeepable, type ValueClass } from "./result-codec.js";
import { callsIn, changesSettings, unknownCallsIn } from "./sql-words.js";

/** A load may take as long as the cache lets others wait for it. */
const loadMsMax = 60_000;
/** Reasons of which the application was told, and queries whose results cannot be kept. */
const reportedMax = 1000;

export type QueryCacheParts = {
  /** Tells this adapter's results from those of others. */
  readonly kind: string;
  readonly ask: Ask;
  readonly classes?: readonly ValueClass[];
};

type Planned = {
  readonly facts: SessionFacts;
  readonly board: CachedBoard;
  readonly scope: string | undefined;
  readonly plan: Plan | string;
};

const running = `SELECT pg_snapshot_xmin(now)::text AS oldest, pg_snapshot_xmax(now)::text AS next
  FROM pg_current_snapshot() AS now`;

/** Writes of this process whose database is just being asked for its name. */
let unattributedWrites = 0;

const chosen = new AsyncLocalStorage<QueryOptions>();

/** Runs queries with options of their own, besides those that were chosen around them. */
export function withOptions<Result>(options: QueryOptions, run: () => Result): Result {
  return chosen.run({ ...options, ...chosen.getStore() }, run);
}

export class QueryCache {
  readonly #options: QueryCacheOptions;
  readonly #kind: string;
  readonly #source: ItemSource<Uint8Array>;
  readonly #session: DatabaseSession;
  readonly #followed: FollowedTables;
  readonly #log: OwnWritesParts;
  readonly #codec: ResultCodec;
  readonly #plans = new WeakMap<ReadQuery, Planned>();
  readonly #warned = new Set<string>();
  readonly #unkeepable = new Map<string, string>();
  #items: NamespaceClient<Uint8Array> | undefined;
  #board: CachedBoard | undefined;
  #facts: SessionFacts | undefined;
  /** Whether a write happened before the database was identified. */
  #hasEarlyWrites = false;

  /** @throws {CacheError} INVALID_ARGUMENT when `cache` is neither a client nor a function */
  constructor(cache: CacheSource, options: QueryCacheOptions, parts: QueryCacheParts) {
    this.#options = options;
    this.#kind = parts.kind;
    this.#source = new ItemSource(cache, { ...queriesSource, codec: asIs });
    this.#followed = new FollowedTables(cache);
    this.#session = new DatabaseSession(parts.ask);
    this.#codec = new ResultCodec(parts.classes ?? []);
    this.#log = {
      end: async () => {
        const [row] = await parts.ask("SELECT pg_current_wal_insert_lsn()::text AS at");
        return `${row?.["at"]}`;
      },
      running: async () => {
        const [row] = await parts.ask(running);
        return { oldest: BigInt(`${row?.["oldest"]}`), next: BigInt(`${row?.["next"]}`) };
      },
      position: async () => this.#facts && this.#followed.position(this.#facts.database),
    };
  }

  /** The result of a query: from the cache, or of `load`, which asks the database. */
  async read<Result>(query: ReadQuery, load: () => Promise<Result>): Promise<Result> {
    const begunAt = performance.now();
    const options = { ...this.#options, ...chosen.getStore() };
    const plan = await this.#planOf(query, options);
    if (typeof plan === "string") {
      const result = this.#bypass(query, plan, begunAt, load);
      return this.callsWriter(query) ? result.finally(() => this.wrote(undefined)) : result;
    }
    if (plan.isOver) return this.#withoutWorker(query, plan, begunAt, load);
    return this.#cached(query, plan, options, begunAt, load);
  }

  /**
   * Call it once a write is committed.
   * @param tables undefined = it may have changed any
   * @param isOpen whether it belongs to a transaction that may go on instead
   */
  wrote(tables: readonly TableUse[] | undefined, isOpen = false): void {
    const facts = this.#facts;
    this.#hasEarlyWrites = facts === undefined;
    if (facts === undefined) void this.#identifyDatabase(isOpen);
    else if (!facts.isReplica) {
      const writes = OwnWrites.in(facts, this.#log);
      writes.isOpen ||= isOpen;
      writes.wrote(tables && tablesOf(tables, facts, this.#board));
    }
    // A pool that only writes has to know the tables, too.
    if (facts !== undefined) void this.#look(facts);
  }

  /** Whether a query calls a function that may write, unless the application says what it reads. */
  callsWriter({ name, gap }: Pick<ReadQuery, "name" | "gap">): boolean {
    if (gap === undefined || chosen.getStore()?.tables !== undefined) return false;
    return callsIn(name).some((call) => this.#board?.writers.includes(call));
  }

  /** Call it for each statement: one that changes the settings of a connection ends all caching. */
  notice(statement: string, isInTransaction: boolean): void {
    this.noteCalls(unknownCallsIn(statement));
    if (!changesSettings(statement, isInTransaction)) return;
    const text = statement.trim().slice(0, 60);
    this.#session.spoil(`connections may differ since "${text}"; use SET LOCAL in a transaction`);
  }

  /** A function that changes the settings of its connection ends all caching, too. */
  noteCalls(names: Iterable<string>): void {
    this.#session.noteCalls(names);
  }

  /** Invalidates the results that read these tables, or have these tags. */
  async invalidate(tables: readonly TableUse[], tags: readonly string[]): Promise<void> {
    const facts = await this.#session.get();
    const board = typeof facts === "string" ? undefined : await this.#look(facts);
    if (typeof facts === "string" || board === undefined) return;
    const items = await this.#source.items();
    await items.invalidateTags([...tags, ...allTagsOf(tables, facts, board)], { wait: "all" });
  }

  /** Finds out in which database something was written. */
  async #identifyDatabase(isOpen: boolean): Promise<void> {
    unattributedWrites++;
    const facts = await this.#session.get();
    unattributedWrites--;
    if (typeof facts === "string") return;
    this.#facts = facts;
    this.wrote(undefined, isOpen);
  }

  async #look({ database }: SessionFacts): Promise<CachedBoard | undefined> {
    this.#board = await this.#followed.get(database);
    return this.#board;
  }

  async #planOf(
    query: ReadQuery,
    options: QueryCacheOptions & QueryOptions,
  ): Promise<Plan | string> {
    if (options.fresh) return "the option fresh is set";
    if (query.bypass !== undefined) return this.#warn(query.bypass);
    const unkeepable = this.#unkeepable.get(query.name);
    if (unkeepable !== undefined) return unkeepable;
    // Most of the time both are known, and nobody waits.
    const session = this.#session.get();
    const facts = session instanceof Promise ? await session : session;
    if (typeof facts === "string") return this.#warn(facts);
    this.#facts = facts;
    if (this.#hasEarlyWrites) this.wrote(undefined);
    const existing = this.#followed.get(facts.database);
    const board = existing instanceof Promise ? await existing : existing;
    if (board === undefined)
      return this.#warn("no origin worker tracks this database for query caching");
    this.#board = board;
    this.#items ??= await this.#source.items().catch(() => undefined);
    if (this.#items === undefined) return "the cache cannot be reached";
    const plan = this.#planned(query, options, facts, board);
    if (typeof plan === "string") return this.#warn(plan);
    const isAhead = unattributedWrites > 0 || OwnWrites.in(facts, this.#log).isAhead(plan.tables);
    return isAhead ? "this process just wrote to a table that it reads" : plan;
  }

  /** A query that an adapter has seen before keeps its plan while nothing else changes. */
  #planned(
    query: ReadQuery,
    options: QueryCacheOptions & QueryOptions,
    facts: SessionFacts,
    board: CachedBoard,
  ): Plan | string {
    const scope = typeof options.scope === "function" ? options.scope() : options.scope;
    const isUsual = chosen.getStore() === undefined;
    const last = isUsual ? this.#plans.get(query) : undefined;
    if (last?.facts === facts && last.board === board && last.scope === scope) return last.plan;
    const encode = (parts: unknown) => this.#codec.encode(parts);
    const given = { facts, board, options: { ...options, scope }, encode };
    const plan = planOf(this.#kind, query, given);
    if (isUsual) this.#plans.set(query, { facts, board, scope, plan });
    return plan;
  }

  async #cached<Result>(
    query: ReadQuery,
    plan: Plan,
    { ttl, grace }: QueryOptions,
    begunAt: number,
    load: () => Promise<Result>,
  ): Promise<Result> {
    let own: { readonly result: Promise<Result> } | undefined;
    const loader = async (): Promise<Uint8Array> => {
      own = { result: load() };
      return this.#codec.encode(await own.result);
    };
    const { key, tags } = plan;
    const options = { ttl, grace, tags, hardTimeout: loadMsMax };
    let stored: Uint8Array | undefined;
    try {
      stored = await this.#items?.getOrLoad(key, loader, options);
    } catch (error) {
      this.#followed.warnIfDenied(error);
      if (own === undefined && !(error instanceof CacheError)) throw error;
      // The origin's load limit is reached, so do not query the database directly.
      if (own === undefined && (error as CacheError).code === "ORIGIN_BUSY") throw error;
      if (error instanceof Unkeepable) this.#forgo(query, error);
      this.#explain(query, "miss", begunAt, plan, undefined);
      // A database error, or a result that the cache rejected or timed out on.
      return own === undefined ? load() : own.result;
    }
    if (own === undefined && stored !== undefined) {
      this.#explain(query, "hit", begunAt, plan, undefined);
      return this.#codec.decode(stored) as Result;
    }
    try {
      const result = await (own?.result ?? load());
      this.#explain(query, "miss", begunAt, plan, undefined);
      return result;
    } catch (error) {
      // What was stored has expired, and is within its grace.
      if (stored === undefined || !isDatabaseAway(error)) throw error;
      this.#explain(query, "hit", begunAt, plan, "the database is unreachable");
      return this.#codec.decode(stored) as Result;
    }
  }

  /**
   * Without a worker, nothing is invalidated: cached results are used only if the database is down.
   */
  async #withoutWorker<Result>(
    query: ReadQuery,
    plan: Plan,
    begunAt: number,
    load: () => Promise<Result>,
  ): Promise<Result> {
    const reason = this.#warn("the origin worker for this database has stopped reporting");
    try {
      return await this.#bypass(query, reason, begunAt, load);
    } catch (error) {
      if (!isDatabaseAway(error)) throw error;
      const stored = await this.#items?.get(plan.key).catch(() => undefined);
      if (stored === undefined) throw error;
      this.#explain(query, "hit", begunAt, plan, "the database is unreachable");
      return this.#codec.decode(stored) as Result;
    }
  }

  #bypass<Result>(
    query: ReadQuery,
    reason: string,
    begunAt: number,
    load: () => Promise<Result>,
  ): Promise<Result> {
    const result = load();
    if (this.#listener() === undefined) return result;
    const done = () => this.#explain(query, "database", begunAt, undefined, reason);
    result.then(done, done);
    return result;
  }

  #forgo({ name }: ReadQuery, { message }: Unkeepable): void {
    if (this.#unkeepable.size >= reportedMax) this.#unkeepable.clear();
    const reason = `the result cannot be serialized: ${message}`;
    this.#unkeepable.set(name, reason);
    this.#warn(`${name}: ${reason}`);
  }

  /** Warns once per reason why queries bypass the cache. */
  #warn(reason: string): string {
    if (this.#warned.has(reason) || this.#warned.size >= reportedMax) return reason;
    this.#warned.add(reason);
    process.emitWarning(`a query is not cached: ${reason}`, "HoldfastWarning");
    return reason;
  }

  #listener(): QueryOptions["explain"] {
    return chosen.getStore()?.explain ?? this.#options.explain;
  }

  #explain(
    { name }: ReadQuery,
    outcome: "hit" | "miss" | "database",
    begunAt: number,
    plan: Plan | undefined,
    reason: string | undefined,
  ): void {
    const explain = this.#listener();
    if (explain === undefined) return;
    const durationMs = performance.now() - begunAt;
    const tags = plan?.tags ?? [];
    const why = reason ?? tags.join(", ");
    const explanation = { query: name, outcome, reason, tags, durationMs };
    explain(`${outcome} ${durationMs.toFixed(2)} ms  ${name}  (${why})`, explanation);
  }
}

const asIs = {
  encode: (value: Uint8Array) => value,
  decode: (value: Uint8Array) => value,
};
