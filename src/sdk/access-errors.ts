// Recognizes authentication and authorization errors. They persist until an operator acts, so the
// client must report them instead of falling back as it does during an outage.

import { CacheError } from "../model/cache-error.js";

export function isAccessError(error: unknown): error is CacheError {
  if (!(error instanceof CacheError)) return false;
  return error.code === "UNAUTHENTICATED" || error.code === "PERMISSION_DENIED";
}
