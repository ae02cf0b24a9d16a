// `cached(cache, query, options)`: runs one ORM query with its own cache options.

import { type Cache, CacheError } from "../../sdk/index.js";
import { withOptions } from "./query-cache.js";
import type { QueryOptions } from "./query-types.js";

/** A query from an ORM's query builder, or a function that runs one. */
export type Runnable<Result> =
  | { execute(): Promise<Result> }
  | PromiseLike<Result>
  | (() => PromiseLike<Result>);

/**
 * Runs a query with its own cache options. The database object must already be set up with
 * `holdfastCache`, which tracks transactions and writes; see docs/guides/query-caching.md.
 * @throws {CacheError} INVALID_ARGUMENT if `query` is not a query
 */
export async function cached<Result>(
  _cache: Cache | (() => Promise<Cache>),
  query: Runnable<Result>,
  options: QueryOptions = {},
): Promise<Awaited<Result>> {
  if (typeof query === "function") return await withOptions(options, async () => await query());
  const run = (query as { execute?: () => Promise<Result> } | undefined)?.execute;
  if (typeof run === "function") return await withOptions(options, () => run.call(query));
  if (typeof (query as PromiseLike<Result> | undefined)?.then !== "function") {
    throw new CacheError("INVALID_ARGUMENT", "query must be an ORM query or a function");
  }
  return await withOptions(options, async () => await (query as PromiseLike<Result>));
}
