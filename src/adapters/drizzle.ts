// `holdfast/drizzle`: a query cache for Drizzle ORM. Drizzle's `cache` interface receives only a
// hash of the query, omits the tables of subqueries, and is not notified of failed queries. So the
// option serves only to find the database object, whose session is then wrapped.

import { CacheError } from "../sdk/index.js";
import type { CacheSource } from "./item-source.js";
import { type DrizzleDialect, DrizzleQueries, tableNameOf } from "./query/drizzle-nodes.js";
import { type DrizzleOption, drizzleOption, type Invalidation } from "./query/drizzle-option.js";
import { QueryCache, withOptions } from "./query/query-cache.js";
import type { QueryCacheOptions, TableUse } from "./query/query-types.js";
import { isQuestion, mayWrite } from "./query/sql-words.js";

export type { CacheSource } from "./item-source.js";
export { cached, type Runnable } from "./query/cached.js";
export type { DrizzleOption } from "./query/drizzle-option.js";
export type { Explained, QueryCacheOptions, QueryOptions } from "./query/query-types.js";

type Run = () => Promise<unknown>;
type Text = { readonly sql: string; readonly params: readonly unknown[] };
/** Parts of Drizzle 0.44 and newer, as all its drivers for PostgreSQL have them. */
type Prepared = {
  cache?: unknown;
  execute(): Promise<unknown>;
  queryWithCache(text: string, params: readonly unknown[], run: Run): Promise<unknown>;
};
type Session = {
  prepareQuery(query: Text, ...more: unknown[]): Prepared;
  transaction(work: (tx: Database) => Promise<unknown>, ...more: unknown[]): Promise<unknown>;
};
type Database = {
  session: Session;
  dialect: DrizzleDialect;
  readonly $client?: unknown;
  $cache?: unknown;
};
/** What `$withCache` was called with. */
type OwnConfig = {
  readonly enable?: boolean;
  readonly tag?: string;
  readonly config?: { ex?: number; px?: number };
};

/**
 * Creates the `cache` option that makes Drizzle serve queries from the cache whenever that is safe:
 * `drizzle(pool, { cache: holdfastCache(cache) })`.
 * @throws {CacheError} INVALID_ARGUMENT, thrown by `drizzle`, unless it uses PostgreSQL with a
 * pool. The settings and transactions of a single connection cannot be tracked
 */
export function holdfastCache(cache: CacheSource, options?: QueryCacheOptions): DrizzleOption;
/** Enables query caching on an existing Drizzle database object, and returns that object. */
export function holdfastCache<Db extends { readonly _: unknown }>(
  cache: CacheSource,
  db: Db,
  options?: QueryCacheOptions,
): Db;
export function holdfastCache(
  cache: CacheSource,
  second: object = {},
  options: QueryCacheOptions = {},
): object {
  if (!("session" in second)) return drizzleOption((db) => wrap(cache, db as Database, second));
  const db = second as Database;
  db.$cache = { invalidate: wrap(cache, db, options) };
  return db;
}

/** Returns what `db.$cache.invalidate` does. */
function wrap(
  cache: CacheSource,
  { session, dialect, $client }: Database,
  options: QueryCacheOptions,
): (targets: Invalidation) => Promise<void> {
  if (typeof session?.prepareQuery !== "function" || !("buildSelectQuery" in (dialect ?? {}))) {
    throw invalid("db must be a PostgreSQL database object from `drizzle(pool)`");
  }
  if (isSingle($client)) throw invalid("Drizzle needs a Pool here, not a single connection");
  const wrapped = new CachedSession(cache, session, new DrizzleQueries(dialect), options);
  if (!isPool($client)) wrapped.pin();
  return (targets) => wrapped.invalidate(targets);
}

/** Whether the client is one connection of `pg` or `postgres`. */
function isSingle(client: unknown): boolean {
  const { escapeIdentifier, release } = (client ?? {}) as Readonly<Record<string, unknown>>;
  return typeof escapeIdentifier === "function" || typeof release === "function";
}

/** Whether the client is known to be a pool. A transaction of Drizzle has no client. */
function isPool(client: unknown): boolean {
  const { totalCount, savepoint } = (client ?? {}) as Readonly<Record<string, unknown>>;
  // The clients of `postgres`, Bun and Neon over HTTP are functions, as are their transactions.
  return typeof client === "function" ? savepoint === undefined : typeof totalCount === "number";
}

/** Takes the place of two methods of a session. */
class CachedSession {
  readonly #prepare: Session["prepareQuery"];
  readonly #queries: DrizzleQueries;
  readonly #cache: QueryCache;
  readonly #session: Session;
  /** Why no query of this session is cached. */
  #pinned: string | undefined;

  constructor(
    cache: CacheSource,
    session: Session,
    queries: DrizzleQueries,
    options: QueryCacheOptions,
  ) {
    this.#prepare = session.prepareQuery.bind(session);
    this.#session = session;
    this.#queries = queries;
    this.#cache = new QueryCache(cache, options, { kind: "drizzle", ask: (sql) => this.#ask(sql) });
    session.prepareQuery = (query, ...more) => this.#prepared(query, more);
    const transact = session.transaction.bind(session);
    session.transaction = (work, ...more) => this.#transaction(transact, work, more);
  }

  /** The session may be a single connection, with settings, locks or a transaction of its own. */
  pin(): void {
    this.#pinned = "its connection may be pinned: give Drizzle a pool";
  }

  invalidate({ tables = [], tags = [] }: Invalidation): Promise<void> {
    const uses = [tables].flat().map((table) => {
      return typeof table === "string" ? { table } : tableNameOf(table as Record<symbol, unknown>);
    });
    return this.#cache.invalidate(uses, [tags].flat());
  }

  #prepared(query: Text, more: unknown[]): Prepared {
    const prepared = this.#prepare(query, ...more);
    const { reads, gap, bypass, writes } = this.#queries.describe(query);
    const isChange = reads === undefined || !isQuestion(query.sql);
    const [fields, , , mapper, , own] = more as [
      unknown,
      unknown,
      unknown,
      unknown,
      unknown,
      OwnConfig,
    ];
    // Drizzle would ask its own cache.
    prepared.cache = undefined;
    const ask = prepared.queryWithCache.bind(prepared);
    prepared.queryWithCache = async (text, params, run) => {
      const load = () => ask(text, params, run);
      if (isChange || gap !== undefined) this.#cache.notice(text, false);
      if (isChange) return load().finally(() => this.#cache.wrote(writes));
      const isWhole = fields === undefined && mapper === undefined;
      const parts = [text, params, isWhole];
      const read = {
        name: text,
        parts,
        reads,
        gap,
        bypass: this.#pinned ?? bypass,
        values: params,
      };
      return withOwn(own, () => this.#cache.read(read, async () => plain(await load())));
    };
    return prepared;
  }

  /** Everything in a transaction goes to the database. Its writes count once it has ended. */
  async #transaction(
    transact: Session["transaction"],
    work: (tx: Database) => Promise<unknown>,
    more: unknown[],
  ): Promise<unknown> {
    const written: (readonly TableUse[] | undefined)[] = [];
    const watched = (tx: Database): Promise<unknown> => {
      const { session } = tx;
      if (session === this.#session) {
        // Drizzle has taken the client for a single connection.
        this.pin();
        written.push(undefined);
        return work(tx);
      }
      const prepare = session.prepareQuery.bind(session);
      session.prepareQuery = (query, ...rest) => {
        const { sql: name } = query;
        const { reads, gap, writes } = this.#queries.describe(query);
        const isChange = reads === undefined || mayWrite(name);
        if (isChange || this.#cache.callsWriter({ name, gap })) written.push(writes);
        this.#cache.notice(name, true);
        return prepare(query, ...rest);
      };
      return work(tx);
    };
    try {
      return await transact(watched, ...more);
    } finally {
      for (const tables of written) this.#cache.wrote(tables);
    }
  }

  async #ask(sql: string): Promise<Record<string, unknown>[]> {
    const prepared = this.#prepare({ sql, params: [] }, undefined, undefined, false);
    const result = (await prepared.execute()) as { readonly rows?: unknown };
    return (result.rows ?? result) as Record<string, unknown>[];
  }
}

/** Drivers add functions and connections to their results. */
function plain(result: unknown): unknown {
  if (Array.isArray(result)) return Array.from(result);
  const { command, rowCount, oid, rows, fields } = result as Readonly<Record<string, unknown>>;
  const columns = (fields as readonly object[] | undefined)?.map((field) => ({ ...field }));
  return { command, rowCount, oid, rows, fields: columns };
}

/** Drizzle's own `$withCache` counts, too. */
function withOwn<Result>(own: OwnConfig | undefined, run: () => Result): Result {
  if (own === undefined) return run();
  const { ex, px = ex === undefined ? undefined : ex * 1000 } = own.config ?? {};
  const ttl = px === undefined ? {} : { ttl: px };
  const tags = own.tag === undefined ? {} : { tags: [own.tag] };
  return withOptions(own.enable === false ? { fresh: true } : { ...ttl, ...tags }, run);
}

function invalid(text: string): CacheError {
  return new CacheError("INVALID_ARGUMENT", text);
}
