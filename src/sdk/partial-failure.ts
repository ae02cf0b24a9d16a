// The error of a call of many items of which some have failed. It carries the result of each.

import { CacheError } from "../model/cache-error.js";
import type { SetResult } from "./call/operation.js";

/** Waits for every item, and returns an error in the place of each that failed. */
export function settle<Result>(
  running: readonly Promise<Result>[],
): Promise<(Result | CacheError)[]> {
  return Promise.all(running.map((one) => one.catch(toCacheError)));
}

/** @throws {CacheError} with all results, if a write has failed */
export function requireAllWritten(results: readonly (SetResult | CacheError)[]): SetResult[] {
  const failures = results.filter((one) => one instanceof CacheError);
  if (failures.length === 0) return results as SetResult[];
  const hasEffect = (one: SetResult | CacheError): boolean =>
    one instanceof CacheError ? one.outcome !== "refused" : one.stored;
  // Repeating the call is of no use if one write can never succeed.
  const cause = failures.find(({ retryable }) => !retryable) ?? (failures[0] as CacheError);
  const text = `${failures.length} of ${results.length} writes failed: ${cause.message}`;
  const outcome = results.some(hasEffect) ? "indeterminate" : "refused";
  throw new CacheError(cause.code, text, { cause, outcome, results });
}

/** The results of `setMany`, whether or not it has failed in part. */
export function resultsOf(writing: Promise<SetResult[]>): Promise<(SetResult | CacheError)[]> {
  return writing.catch((error: CacheError) => {
    if (error.results === undefined) throw error;
    return error.results as (SetResult | CacheError)[];
  });
}

/** A copy of the error with these results. Reads that fail together share the original. */
export function withResults(error: CacheError, results: readonly unknown[]): CacheError {
  const { code, message, outcome, details, cause } = error;
  return new CacheError(code, message, { outcome, details, cause, results });
}

export function toCacheError(reason: unknown): CacheError {
  if (reason instanceof CacheError) return reason;
  return new CacheError("INTERNAL", String(reason), { cause: reason });
}
