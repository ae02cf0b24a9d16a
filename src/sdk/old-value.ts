// Removes an item's old value when the new one can never be stored, for example because it is too
// large. Otherwise readers would get the outdated value until it expires.

import { CacheError } from "../model/cache-error.js";

/** Errors that recur on every attempt with the same value. */
const permanent: ReadonlySet<string> = new Set(["INVALID_ARGUMENT", "ITEM_TOO_LARGE"]);

export function isUnstorable(error: unknown): error is CacheError {
  return error instanceof CacheError && permanent.has(error.code);
}

/**
 * Removes the old value, unless the cache may have the only copy.
 * @param error why the new value cannot be stored
 * @param mayDrop whether the namespace's items can always be reloaded
 * @returns the same error, extended by what happened to the old value
 */
export async function deleteOldValue(
  { code, message, cause, details }: CacheError,
  mayDrop: boolean,
  remove: () => Promise<unknown>,
): Promise<CacheError> {
  let outcome = "the old value was kept, since the cache may have the only copy";
  if (mayDrop) {
    outcome = await remove().then(
      () => "the old value was removed",
      (reason: unknown) => `removing the old value failed: ${reason}`,
    );
  }
  return new CacheError(code, `${message}; ${outcome}`, { cause, details });
}
