// `holdfast/drizzle`: a query cache for Drizzle ORM. Drizzle's `cache` interface receives only a
// hash of the query, omits the tables of subqueries, and is not notified of failed queries. So the
// adapter wraps the session of the database object instead.

import { CacheError } from "../sdk/index.js";
import type { CacheSource } from "./item-source.js";
import { CachedSession, type Invalidation, type Session } from "./query/drizzle-session.js";
import { checkCacheOptions } from "./query/query-options.js";
import type { QueryCacheOptions } from "./query/query-types.js";

export type { CacheSource } from "./item-source.js";
export { cached, type Runnable } from "./query/cached.js";
export type {
  Explained,
  QueryCacheOptions,
  QueryOptions,
  StatementStats,
} from "./query/query-types.js";
export { queryStats } from "./query/statement-stats.js";

type Database = {
  session: Session;
  dialect: object;
  readonly $client?: unknown;
  $cache?: unknown;
  /** Set by `withReplicas`, whose result shares the session of the primary. */
  readonly $primary?: Database;
  readonly $replicas?: readonly Database[];
};

const wrappedSessions = new WeakSet<Session>();

/**
 * Makes a Drizzle database object serve queries from the cache whenever that is safe, and returns
 * it: `holdfastCache(cache, drizzle(pool))`. It may also be the result of `withReplicas`.
 * @throws {CacheError} INVALID_ARGUMENT unless it uses PostgreSQL with a pool. The settings and
 * transactions of a single connection cannot be tracked
 */
export function holdfastCache<Db extends { readonly _: unknown }>(
  cache: CacheSource,
  db: Db,
  options: QueryCacheOptions = {},
): Db {
  checkCacheOptions(options);
  const database = (db ?? {}) as unknown as Database;
  database.$cache = { invalidate: wrap(cache, database, options) };
  if (database.$primary !== undefined && database.$replicas === undefined) {
    const text = "this version of Drizzle hides its replicas; apply holdfastCache to each of them";
    process.emitWarning(text, "HoldfastWarning");
  }
  for (const replica of database.$replicas ?? []) {
    if (wrappedSessions.has(replica.session) || isSingleConnection(replica.$client)) continue;
    replica.$cache = { invalidate: wrap(cache, replica, options) };
  }
  return db;
}

/** Returns the implementation of `db.$cache.invalidate`. */
function wrap(
  cache: CacheSource,
  { session, dialect, $client }: Database,
  options: QueryCacheOptions,
): (targets: Invalidation) => Promise<void> {
  if (typeof session?.prepareQuery !== "function" || !("buildSelectQuery" in (dialect ?? {}))) {
    throw invalidArgument(
      "expected a PostgreSQL database object: holdfastCache(cache, drizzle(pool))",
    );
  }
  if (Reflect.get(session.constructor, Symbol.for("drizzle:entityKind")) === "PostgresSession") {
    throw invalidArgument(
      "the driver drizzle-orm/postgres is not supported; use node-postgres or postgres-js",
    );
  }
  if (isSingleConnection($client))
    throw invalidArgument("Drizzle needs a Pool here, not a single connection");
  const wrapped = new CachedSession(cache, session, options);
  wrappedSessions.add(session);
  if (!isPool($client)) wrapped.pin();
  return (targets) => wrapped.invalidate(targets);
}

/** Whether the client is one connection of `pg` or `postgres`. */
function isSingleConnection(client: unknown): boolean {
  const { escapeIdentifier, release } = (client ?? {}) as Readonly<Record<string, unknown>>;
  return typeof escapeIdentifier === "function" || typeof release === "function";
}

/** Whether the client is known to be a pool. A transaction of Drizzle has no client. */
function isPool(client: unknown): boolean {
  const { totalCount, savepoint } = (client ?? {}) as Readonly<Record<string, unknown>>;
  // The clients of `postgres`, Bun and Neon over HTTP are functions, as are their transactions.
  return typeof client === "function" ? savepoint === undefined : typeof totalCount === "number";
}

function invalidArgument(text: string): CacheError {
  return new CacheError("INVALID_ARGUMENT", text);
}
