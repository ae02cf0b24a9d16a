// Decides what `getOrLoad` and `getOrLoadMany` do with the cache's response for a key, such as
// returning the cached value or running the loader.

import type { Claim } from "./load-operations.js";

/**
 * - `use`: return the cached value or negative entry
 * - `load`: run the loader, and wait for it
 * - `refresh`: run the loader under the granted lease; the cached value may be returned meanwhile
 * - `claim-refresh`: return a replica's stale value, and ask the primary for the lease
 * - `wait`: another caller is loading the value that this one needs
 */
type ClaimAction = "use" | "load" | "refresh" | "claim-refresh" | "wait";

/** @param freshMs how long a nested load may wait for a fresh value */
export function actionFor(claim: Claim<unknown>, freshMs: number): ClaimAction {
  const { status, token, needsLease, mayLag } = claim;
  if (status === "MISS") return "load";
  if (status === "LOADING") return "wait";
  if (token !== undefined) return "refresh";
  if (needsLease) return "claim-refresh";
  // ⚑ nested-load-awaits-others
  const awaitsRefresh = freshMs > 0 && status === "STALE" && !mayLag;
  return awaitsRefresh ? "wait" : "use";
}
