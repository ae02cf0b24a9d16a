// Removes a cached value that the client cannot decode or replace, for example because the new one
// is too large. The application has not asked for that, so irreplaceable items stay.

import { CacheError } from "../model/cache-error.js";
import { copyOnly, type InvalidateOptions } from "./invalidator.js";
import type { NamespaceRules } from "./map/namespace-rules.js";
import type { Receipt } from "./receipt.js";

/** Errors that recur on every attempt with the same value. */
const permanent: ReadonlySet<string> = new Set(["INVALID_ARGUMENT", "ITEM_TOO_LARGE"]);

export function isUnstorable(error: unknown): error is CacheError {
  return error instanceof CacheError && permanent.has(error.code);
}

/**
 * Removes an item if it can be loaded again. Returns the sequence of its removal, or undefined if
 * it was kept.
 * @param invalidate invalidates the item's key
 */
export async function dropReloadable(
  rules: NamespaceRules | undefined,
  options: InvalidateOptions,
  invalidate: (options: InvalidateOptions) => Promise<Receipt>,
): Promise<number | undefined> {
  // A lazy client may have no rules yet. The node checks the item in any case.
  if (rules?.droppable === false) return undefined;
  const cleanup = { [copyOnly]: true, ...options };
  const receipt = await invalidate(cleanup).catch((error: unknown) => {
    // The node refuses to remove an irreplaceable item.
    if (error instanceof CacheError && error.code === "INVALID_ARGUMENT") return undefined;
    throw error;
  });
  return receipt?.shards[0]?.sequence;
}

/**
 * Extends the reason why a value cannot be stored by what happened to the old value.
 * @param dropped the result of {@link dropReloadable}
 */
export async function withOldValueOutcome(
  { code, message, cause, details }: CacheError,
  dropped: Promise<number | undefined>,
): Promise<CacheError> {
  const outcome = await dropped.then(
    (sequence) =>
      sequence === undefined
        ? "the old value was kept, since the cache may have the only copy"
        : "the old value was removed",
    (reason: unknown) => `removing the old value failed: ${reason}`,
  );
  return new CacheError(code, `${message}; ${outcome}`, { cause, details });
}
