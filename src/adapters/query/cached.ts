// `cached(query, options)`: runs one ORM query with its own cache options.

import { CacheError } from "../../sdk/index.js";
import { withOptions } from "./query-cache.js";
import { checkQueryOptions } from "./query-options.js";
import type { QueryOptions } from "./query-types.js";

/** A query from an ORM's query builder, or a function that runs one. */
export type Runnable<Result> =
  | {
      /** Sends the query. */
      execute(): Promise<Result>;
    }
  | PromiseLike<Result>
  | (() => PromiseLike<Result>);

/**
 * Runs a query with its own cache options. The database object must already be set up with
 * `holdfastCache`, which tracks transactions and writes; see docs/guides/query-caching.md.
 * @throws {CacheError} INVALID_ARGUMENT if `query` is not a query
 */
export async function cached<Result>(
  query: Runnable<Result>,
  options?: QueryOptions,
): Promise<Awaited<Result>> {
  if (!startsWithQuery([query, options])) {
    const text = "query must be an ORM query or a function: cached(query, options)";
    throw new CacheError("INVALID_ARGUMENT", text);
  }
  return (await runQuery([query, options])) as Awaited<Result>;
}

/** Both a client and a query can be given as a function, so the second argument decides. */
export function startsWithQuery([first, second = {}]: readonly unknown[]): boolean {
  return (
    runnerOf(first) !== undefined && typeof second === "object" && runnerOf(second) === undefined
  );
}

export async function runQuery([query, options = {}]: readonly unknown[]): Promise<unknown> {
  const run = runnerOf(query);
  if (run === undefined) {
    throw new CacheError("INVALID_ARGUMENT", "query must be an ORM query or a function");
  }
  checkQueryOptions(options as QueryOptions);
  return await withOptions(options as QueryOptions, run);
}

/** A lazy query starts when it is awaited, which must happen while its options apply. */
function runnerOf(query: unknown): (() => Promise<unknown>) | undefined {
  if (typeof query === "function") return async () => await query();
  const { execute, then } = (query ?? {}) as { execute?: unknown; then?: unknown };
  if (typeof execute === "function") return () => execute.call(query);
  return typeof then === "function" ? async () => await query : undefined;
}
