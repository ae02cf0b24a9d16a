// `holdfast/kysely`: a query cache for Kysely. `cached` caches a single query, and `holdfastCache`
// wraps a dialect to cache all of them. Both track transactions and writes.

import { DefaultConnectionProvider, SingleConnectionProvider } from "kysely";
import type { CacheSource } from "./item-source.js";
import { type Runnable, runQuery, startsWithQuery } from "./query/cached.js";
import {
  CachedConnection,
  type Compiler,
  type Connection,
  kyselyCache,
  type WithConnection,
  watchCompiler,
} from "./query/kysely-connection.js";
import { ReserveHooks } from "./query/kysely-hooks.js";
import { watchPinning, watchPools, withCache, withDialectCache } from "./query/kysely-pools.js";
import type { QueryCache } from "./query/query-cache.js";
import { checkCacheOptions } from "./query/query-options.js";
import type { QueryCacheOptions, QueryOptions } from "./query/query-types.js";

export type { CacheSource } from "./item-source.js";
export type { Runnable } from "./query/cached.js";
export type {
  Explained,
  QueryCacheOptions,
  QueryOptions,
  StatementStats,
} from "./query/query-types.js";
export { queryStats } from "./query/statement-stats.js";

watchPools(DefaultConnectionProvider);
watchPinning(SingleConnectionProvider);

/** The relevant parts of Kysely's interfaces, as of versions 0.27 to 0.29. */
type Driver = {
  init(...args: unknown[]): Promise<void>;
  acquireConnection(...args: unknown[]): Promise<Connection>;
  releaseConnection(connection: Connection, ...args: unknown[]): Promise<void>;
  beginTransaction(connection: Connection, ...args: unknown[]): Promise<void>;
  commitTransaction(connection: Connection, ...args: unknown[]): Promise<void>;
  rollbackTransaction(connection: Connection, ...args: unknown[]): Promise<void>;
  destroy(...args: unknown[]): Promise<void>;
};
type Savepoints = Partial<
  Record<
    "savepoint" | "rollbackToSavepoint" | "releaseSavepoint",
    (connection: Connection, ...args: unknown[]) => Promise<void>
  >
>;

/** Any Kysely dialect for PostgreSQL. */
export type KyselyDialect = {
  /** Creates the driver, whose connections the cache intercepts. */
  createDriver(): unknown;
  /** Creates the compiler, whose statements the cache observes. */
  createQueryCompiler(): unknown;
  /** Passed through unchanged. */
  createAdapter(): unknown;
  /** Passed through unchanged. */
  createIntrospector(db: never): unknown;
};

/**
 * Runs a query with its own cache options: `await cached(query, { ttl: "1h" })`. Its dialect must
 * be wrapped with {@link holdfastCache}.
 * @throws {CacheError} INVALID_ARGUMENT if `query` is not a query
 */
export function cached<Result>(
  query: Runnable<Result>,
  options?: QueryOptions,
): Promise<Awaited<Result>>;
/**
 * Serves one query from this cache whenever that is safe, even if its dialect is not wrapped.
 * @throws {CacheError} INVALID_ARGUMENT if `query` is not a query, or `cache` is not a client
 */
export function cached<Result>(
  cache: CacheSource,
  query: Runnable<Result>,
  options?: QueryOptions,
): Promise<Awaited<Result>>;
export function cached(...args: unknown[]): Promise<unknown> {
  if (startsWithQuery(args)) return withDialectCache(() => runQuery(args));
  return withCache(args[0] as CacheSource, () => runQuery(args.slice(1)));
}

/**
 * Wraps a dialect so that its queries are served from the cache whenever that is safe: `new
 * Kysely({ dialect: holdfastCache(cache, new PostgresDialect({ pool })) })`.
 * @throws {CacheError} INVALID_ARGUMENT if `cache` is neither a client nor a function
 */
export function holdfastCache<Dialect extends KyselyDialect>(
  cache: CacheSource,
  dialect: Dialect,
  options: QueryCacheOptions = {},
): Dialect {
  checkCacheOptions(options);
  const wrapped: KyselyDialect = {
    createDriver: () => new CachedDriver(cache, dialect.createDriver() as Driver, options),
    createQueryCompiler: () => watchCompiler(dialect.createQueryCompiler() as Compiler),
    createAdapter: () => dialect.createAdapter(),
    createIntrospector: (db) => dialect.createIntrospector(db),
  };
  return wrapped as Dialect;
}

class CachedDriver implements Driver, Savepoints {
  readonly #driver: Driver & Savepoints;
  readonly #queries: QueryCache;
  readonly #hooks: ReserveHooks;

  constructor(cache: CacheSource, driver: Driver, options: QueryCacheOptions) {
    this.#driver = driver;
    const withConnection: WithConnection = (work) => this.#withConnection(work);
    this.#queries = kyselyCache(cache, options, async (work) => {
      await this.#hooks.hookOnce(withConnection);
      return withConnection(work);
    });
    this.#hooks = new ReserveHooks(this.#queries, options.scope !== undefined);
  }

  init(...args: unknown[]): Promise<void> {
    return this.#driver.init(...args);
  }

  /** The underlying connection is acquired only when a query needs it. */
  async acquireConnection(...args: unknown[]): Promise<Connection> {
    return new CachedConnection(this.#queries, (work) => this.#withConnection(work, args));
  }

  releaseConnection(connection: Connection): Promise<void> {
    return (connection as CachedConnection).release();
  }

  async beginTransaction(connection: Connection, ...args: unknown[]): Promise<void> {
    await this.#driver.beginTransaction(await beginOn(connection), ...args);
  }

  async commitTransaction(connection: Connection, ...args: unknown[]): Promise<void> {
    const real = await beginOn(connection);
    const commit = () => this.#driver.commitTransaction(real, ...args);
    await (connection as CachedConnection).statements.commit(commit);
  }

  async rollbackTransaction(connection: Connection, ...args: unknown[]): Promise<void> {
    await this.#driver.rollbackTransaction(await beginOn(connection), ...args);
    (connection as CachedConnection).statements.reset();
  }

  async savepoint(connection: Connection, ...args: unknown[]): Promise<void> {
    await this.#driver.savepoint?.(await beginOn(connection), ...args);
  }

  async rollbackToSavepoint(connection: Connection, ...args: unknown[]): Promise<void> {
    await this.#driver.rollbackToSavepoint?.(await beginOn(connection), ...args);
  }

  async releaseSavepoint(connection: Connection, ...args: unknown[]): Promise<void> {
    await this.#driver.releaseSavepoint?.(await beginOn(connection), ...args);
  }

  destroy(...args: unknown[]): Promise<void> {
    return this.#driver.destroy(...args);
  }

  async #withConnection<Result>(
    work: (connection: Connection) => Promise<Result>,
    args: unknown[] = [],
  ): Promise<Result> {
    const connection = await this.#driver.acquireConnection(...args);
    try {
      return await this.#hooks.whileBorrowed(connection, work);
    } finally {
      await this.#driver.releaseConnection(connection);
    }
  }
}

/** Returns the underlying connection for a transaction, whose reads bypass the cache. */
function beginOn(connection: Connection): Promise<Connection> {
  return (connection as CachedConnection).begin();
}
