// The query cache's public options, and the description of a query that ORM adapters provide.

import type { Ttl } from "../../sdk/index.js";

/** A table that a query reads or writes. */
export type TableUse = {
  /** If undefined, the search path determines the schema. */
  readonly schema?: string | undefined;
  readonly table: string;
  /** Whether the table may not exist, like the join table of a Prisma relation. */
  readonly isOptional?: boolean | undefined;
  /** The values to which the query restricts these columns, if any. */
  readonly only?: ReadonlyMap<string, readonly unknown[]> | undefined;
  readonly joins?: readonly Join<TableUse>[] | undefined;
};

/**
 * Restricts a table to the rows whose `column` equals `sourceColumn` in a selected `source` row.
 */
export type Join<Source> = {
  readonly column: string;
  readonly source: Source;
  readonly sourceColumn: string;
};

/** A read-only query. */
export type ReadQuery = {
  /** The query's SQL, or a summary if `reads` is given. */
  readonly name: string;
  /** `name` without its values, if it contains any. */
  readonly statement?: string;
  /** The text and parameters, which together with the session and the rows determine the result. */
  readonly parts: readonly unknown[];
  /** Whether its result is PostgreSQL's text, which each caller decodes. */
  readonly isUndecoded?: boolean;
  /** The query's tables, for an ORM that does not reveal its SQL. */
  readonly reads?: readonly TableUse[];
  /** Why it is never cached, even if the application names its tables. */
  readonly bypass?: string | undefined;
  /** The statement's bind parameters. */
  readonly values?: readonly unknown[] | undefined;
};

/** A possible write by a statement. Names are not schema-qualified. */
export type Write = {
  /** The tables that it writes directly; undefined means any. */
  readonly tables: readonly string[] | undefined;
  /** The functions that it calls, which may write too. */
  readonly calls: readonly string[];
  /** For DDL: names that include those of the affected tables and views. */
  readonly redefines?: readonly string[] | "any" | undefined;
};

/** Options of a single query: `cached(query, { ttl: "1h" })`. */
export type QueryOptions = {
  /** The result's time to live if no row changes. Default: the namespace's `ttl_default`. */
  readonly ttl?: Ttl | undefined;
  /**
   * How long after expiry the result may be served while the database is unreachable: milliseconds,
   * or a string such as "10m". Default: the namespace's `ttl_grace`.
   */
  readonly grace?: number | string | undefined;
  /** Additional tags for `cache.invalidateTags`. Default: none. */
  readonly tags?: readonly string[] | undefined;
  /** Overrides the `scope` of {@link QueryCacheOptions} for this query. */
  readonly scope?: QueryCacheOptions["scope"];
  /** Overrides the `explain` callback of {@link QueryCacheOptions} for this query. */
  readonly explain?: QueryCacheOptions["explain"];
  /**
   * The longest that a committed write waits until no process can serve an older result:
   * milliseconds, or a string such as "500ms". With 0, only the writing process is sure to read the
   * write at once. Default: 2 s.
   */
  readonly writeWait?: number | string | undefined;
  /** Bypasses the cache and queries the database. Default: false. */
  readonly fresh?: boolean | undefined;
  /**
   * All tables that the query reads, such as `users` or `shop.orders`. Required to cache calls of
   * user-defined functions, and Prisma's raw SQL and views. The result must depend on nothing else.
   */
  readonly tables?: readonly string[] | undefined;
};

/** Options for all queries of a database object. */
export type QueryCacheOptions = Pick<QueryOptions, "ttl" | "grace" | "writeWait"> & {
  /**
   * Partitions the cache, for example by tenant: only queries with the same scope share results.
   * Required to cache tables with row-level security. A function is called for each query, and
   * returns undefined if the scope is unknown. Default: none.
   */
  readonly scope?: string | (() => string | undefined) | undefined;
  /**
   * Called for each query with a log line that says whether it was cached, and why. For debugging.
   */
  readonly explain?: ((line: string, explanation: Explained) => void) | undefined;
};

/** How the cache handled one query; passed to the `explain` callback. */
export type Explained = {
  /** The query's SQL, or a summary of the Prisma operation. */
  readonly query: string;
  /** `database` means that the query bypassed the cache; `reason` says why. */
  readonly outcome: "hit" | "miss" | "database";
  /** Why the cache was bypassed, a result was not stored, or a possibly stale one was served. */
  readonly reason: string | undefined;
  /** The tags that invalidate the result. Tags of joined parent rows are known only on a miss. */
  readonly tags: readonly string[];
  /** The query's latency in milliseconds. */
  readonly durationMs: number;
};

/** How one statement has used the cache, over all its parameter values; see `queryStats`. */
export type StatementStats = {
  /** The SQL, or a summary of the Prisma operation. */
  readonly statement: string;
  readonly hits: number;
  readonly misses: number;
  /** Executions that went straight to the database, not counting those in transactions. */
  readonly bypasses: number;
  /** The reason for the latest bypass. */
  readonly bypassReason: string | undefined;
  /** The changes that invalidate a result, such as "public.issues: rows with the same org_id". */
  readonly invalidatedBy: readonly string[];
};
