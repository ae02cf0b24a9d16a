// Makes `cached` work on a Kysely instance without the caching dialect. A query does not reveal
// whether it is in a transaction, and Kysely has no hook for finished writes. So this patches the
// method that acquires pooled connections, which queries in a transaction do not use.

import { AsyncLocalStorage } from "node:async_hooks";
import type { CacheSource } from "../item-source.js";
import { CalledFunctions, type RunSql } from "./database-session.js";
import { recordAccess } from "./direct-access.js";
import {
  CachedConnection,
  type Connection,
  kyselyCache,
  type StatementListener,
  StatementTracker,
  sqlRunner,
  type WithConnection,
} from "./kysely-connection.js";
import type { QueryCache } from "./query-cache.js";
import type { Write } from "./query-types.js";
import { changesSettings, classify } from "./sql-lexer.js";

type Provider = { provideConnection: WithConnection };

/** The cache that the caller has asked for: a client, or that of the query's dialect. */
type RequestedCache = CacheSource | "dialect";

const currentCache = new AsyncLocalStorage<RequestedCache>();
const pools = new WeakMap<Provider, Pool>();
const watched = new WeakSet<object>();

/** Runs queries against this cache. */
export function withCache<Result>(cache: CacheSource, run: () => Result): Result {
  return currentCache.run(cache, run);
}

/** Runs queries that expect a caching dialect, unless an enclosing call has named a cache. */
export function withDialectCache<Result>(run: () => Result): Result {
  return currentCache.run(currentCache.getStore() ?? "dialect", run);
}

/** @param provider Kysely's class DefaultConnectionProvider; a bundle without Kysely has none */
export function watchPools(provider: { readonly prototype: object } | undefined): void {
  if (provider === undefined || watched.has(provider)) return;
  watched.add(provider);
  const prototype = provider.prototype as Provider;
  const provide = prototype.provideConnection;
  prototype.provideConnection = function (this: Provider, work) {
    const pool = pools.get(this) ?? new Pool(provide.bind(this) as WithConnection);
    pools.set(this, pool);
    return pool.provide(work, currentCache.getStore());
  };
}

/**
 * Detects pinned connections, as in `db.connection()`. Drivers cannot distinguish them, but Kysely
 * provides each through this class.
 * @param provider Kysely's class SingleConnectionProvider; a bundle without Kysely has none
 */
export function watchPinning(provider: { readonly prototype: object } | undefined): void {
  if (provider === undefined || watched.has(provider)) return;
  watched.add(provider);
  const prototype = provider.prototype as Provider;
  const provide = prototype.provideConnection;
  prototype.provideConnection = function (this: Provider, work) {
    return (provide.bind(this) as WithConnection)((connection) => {
      if (connection instanceof CachedConnection) connection.pin();
      return work(connection);
    });
  };
}

/** The pool of one Kysely instance. */
class Pool implements StatementListener {
  readonly #provide: WithConnection;
  /** Undefined means that no connection was seen yet. */
  #hasCachedDialect: boolean | undefined;
  #hasWarned = false;
  /** Created for the first cached query. */
  #queries: QueryCache | undefined;
  /** Activity before the first cached query. */
  #hasWritten = false;
  #settingStatement: string | undefined;
  readonly #called = new CalledFunctions();

  constructor(provide: WithConnection) {
    this.#provide = provide;
  }

  async provide<Result>(
    work: (connection: Connection) => Promise<Result>,
    cache: RequestedCache | undefined,
  ): Promise<Result> {
    if (cache !== undefined && this.#hasCachedDialect === undefined)
      await this.#withConnection(async () => {});
    if (cache === undefined || this.#hasCachedDialect) return this.#withConnection(work);
    if (cache === "dialect") {
      this.#warnOfPlainDialect();
      return this.#withConnection(work);
    }
    const connection = new CachedConnection(
      this.#queries ?? this.#createCache(cache),
      this.#withConnection,
    );
    try {
      return await work(connection);
    } finally {
      await connection.release();
    }
  }

  async committed(writes: readonly Write[], heldConnection?: RunSql): Promise<void> {
    this.#hasWritten = true;
    await this.#queries?.committed(writes, heldConnection);
  }

  mayHaveCommitted(writes: readonly Write[]): void {
    this.#hasWritten = true;
    this.#queries?.mayHaveCommitted(writes);
  }

  recordDirectRead(query: { readonly name: string }): void {
    if (this.#queries !== undefined) this.#queries.recordDirectRead(query);
    else recordAccess(undefined, classify(query.name).names);
  }

  observe(statement: string, isInTransaction: boolean): void {
    if (this.#queries !== undefined) this.#queries.observe(statement, isInTransaction);
    else if (changesSettings(statement, isInTransaction)) this.#settingStatement = statement;
    else for (const name of classify(statement).unknownCalls) this.#called.add(name);
  }

  #warnOfPlainDialect(): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    const advice = "wrap its dialect with holdfastCache, or call cached(cache, query)";
    process.emitWarning(`a query is not cached: ${advice}`, "HoldfastWarning");
  }

  #createCache(cache: CacheSource): QueryCache {
    this.#queries = kyselyCache(cache, {}, this.#withConnection);
    if (this.#settingStatement !== undefined) this.#queries.observe(this.#settingStatement, false);
    this.#queries.recordCalls(this.#called);
    if (this.#hasWritten) this.#queries.mayHaveCommitted([{ tables: undefined, calls: [] }]);
    return this.#queries;
  }

  readonly #withConnection: WithConnection = (work) =>
    this.#provide((connection) => {
      this.#hasCachedDialect = connection instanceof CachedConnection;
      if (!this.#hasCachedDialect) this.#watch(connection);
      return work(connection);
    });

  /** Drivers track connections by identity, so each is instrumented in place. */
  #watch(connection: Connection): void {
    if (watched.has(connection)) return;
    watched.add(connection);
    const statements = new StatementTracker(this, (writes) =>
      this.committed(writes, sqlRunner(connection)),
    );
    const execute = connection.executeQuery.bind(connection);
    connection.executeQuery = (query, ...more) =>
      statements.run(query, () => execute(query, ...more));
  }
}
