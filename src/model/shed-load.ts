// The error for a request for a load lease that overload has rejected. An overloaded node still
// grants the origin's whole limit to the requests that it serves. Clients load without the cache
// after OVERLOADED, which would exceed that limit, but not after ORIGIN_BUSY.

import { CacheError } from "./cache-error.js";

export function isOverload(error: unknown): error is CacheError {
  return error instanceof CacheError && error.code === "OVERLOADED";
}

/** Replaces an overload error in a namespace with an origin limit. */
export function asOriginBusy(overload: CacheError): CacheError {
  const text = `${overload.message} (loading without the cache would exceed the origin's limit)`;
  return new CacheError("ORIGIN_BUSY", text, { details: overload.details, cause: overload });
}
