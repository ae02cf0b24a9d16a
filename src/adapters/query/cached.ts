// `cached(cache, query, options)`: a single query with options of its own.

import { type Cache, CacheError } from "../../sdk/index.js";
import { withOptions } from "./query-cache.js";
import type { QueryOptions } from "./query-types.js";

/** A query that an ORM's builder has made, or a function that runs one. */
export type Runnable<Result> =
  | { execute(): Promise<Result> }
  | PromiseLike<Result>
  | (() => PromiseLike<Result>);

/**
 * Runs a query with options of its own. Its database object must have been given a cache, as
 * docs/guides/query-caching.md shows: it knows of transactions and writes.
 * @throws {CacheError} INVALID_ARGUMENT when it is no query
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
    throw new CacheError("INVALID_ARGUMENT", "a query is what the ORM's builder makes");
  }
  return await withOptions(options, async () => await (query as PromiseLike<Result>));
}
