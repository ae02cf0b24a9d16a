// What adapters for ORMs tell of a query, and what applications may choose.

import type { Ttl } from "../../sdk/index.js";

/** A table that a query reads or writes. */
export type TableUse = {
  /** undefined = the search path says which one is meant. */
  readonly schema?: string | undefined;
  readonly table: string;
  /** Whether the name may stand for a part of the query itself. */
  readonly isMaybe?: boolean | undefined;
  /** The only values that its rows may have in these columns, if the query says so. */
  readonly only?: ReadonlyMap<string, readonly unknown[]> | undefined;
};

/** A query that changes nothing. */
export type ReadQuery = {
  /** For people. */
  readonly name: string;
  /** With the session, all that its result depends on besides rows: text and values. */
  readonly parts: readonly unknown[];
  /** The tables that the ORM knows of. */
  readonly reads: readonly TableUse[];
  /** Why the result may depend on more than these; then `name` is the query's SQL. */
  readonly gap?: string | undefined;
  /** Why it is never cached, even if the application names its tables. */
  readonly bypass?: string | undefined;
  /** The values that the SQL is sent with. */
  readonly values?: readonly unknown[] | undefined;
};

/** Options of a single query: `cached(cache, query, { ttl: "1h" })`. */
export type QueryOptions = {
  /** How long the result is kept if nothing changes. Default: the namespace's `ttl_default`. */
  readonly ttl?: Ttl | undefined;
  /** For how long after that it may be served while the database does not answer. */
  readonly grace?: number | string | undefined;
  /** Further tags, for `cache.invalidateTags`. */
  readonly tags?: readonly string[] | undefined;
  /** For whom the result is: see {@link QueryCacheOptions}. */
  readonly scope?: QueryCacheOptions["scope"];
  /** Hears what became of the query. */
  readonly explain?: QueryCacheOptions["explain"];
  /** Whether to ask the database, whatever is cached. Default: false. */
  readonly fresh?: boolean | undefined;
  /**
   * All tables that the query reads, as `users` or `shop.orders`. Needed for raw SQL, views and
   * functions, which must depend on nothing else.
   */
  readonly tables?: readonly string[] | undefined;
};

/** Options of all queries of a database object. */
export type QueryCacheOptions = Pick<QueryOptions, "ttl" | "grace"> & {
  /**
   * For whom a result is, such as the tenant: results are shared only where it is the same. Without
   * it, nothing is cached of tables with row-level security. A function is called for each query;
   * undefined = unknown.
   */
  readonly scope?: string | (() => string | undefined) | undefined;
  /** Hears a line for each query: what became of it, and why. For development. */
  readonly explain?: ((line: string, explanation: Explained) => void) | undefined;
};

export type Explained = {
  readonly query: string;
  /** `database` = nothing was looked up or kept, for the `reason`. */
  readonly outcome: "hit" | "miss" | "database";
  readonly reason: string | undefined;
  /** The tags by which the result is invalidated. */
  readonly tags: readonly string[];
  readonly durationMs: number;
};
