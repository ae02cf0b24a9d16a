// Per-operation permission checks for batches and request streams, where one connection carries
// many reads and writes.

import type { CacheError } from "../../model/cache-error.js";
import type { DataRequest } from "../../model/data-request.js";
import type { AccessGuard, Caller } from "./guard.js";

/** Returns the reason for denying a data operation, or undefined if it is allowed. */
export function checkDataAccess(
  guard: AccessGuard,
  caller: Caller,
  request: DataRequest,
): CacheError | undefined {
  const { kind, namespace } = request;
  // A load lease blocks other loaders, and lets its holder write the value.
  const onlyReads = kind === "load" ? request.lease === "none" : kind === "get" || kind === "scan";
  return guard.checkAccess(caller, onlyReads ? "read" : "write", namespace);
}

/** Repeats the check when the reply arrives: a load may wait for a value that is written later. */
export function recheckDataAccess(
  guard: AccessGuard,
  caller: Caller,
  request: DataRequest,
): CacheError | undefined {
  return request.kind === "load" ? checkDataAccess(guard, caller, request) : undefined;
}
