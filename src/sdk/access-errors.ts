// Errors about credentials or roles. They last until an operator acts, so they are no outage that
// the client may bridge without telling the application.

import { CacheError } from "../model/cache-error.js";

export function isAccessError(error: unknown): error is CacheError {
  if (!(error instanceof CacheError)) return false;
  return error.code === "UNAUTHENTICATED" || error.code === "PERMISSION_DENIED";
}
