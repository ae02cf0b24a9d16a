// Describes where a result of `getOrLoad` came from, and whether it may be outdated. Callers learn
// its status, and an enclosing loader learns whether it may store a value that it builds from the
// result.

import type { Claim } from "./load-operations.js";
import type { LoadStatus } from "./load-options.js";

/**
 * An item's version, or a kind of absence. A miss says nothing about a negative entry, since an
 * invalidation turns the entry into a miss.
 */
export type InputVersion = number | "miss" | "negative";

export type Provenance = {
  readonly status: LoadStatus;
  /**
   * - `valid`: no acknowledged invalidation applies to it, although it may have expired
   * - `copy`: from a near cache or replica, which may lack an invalidation
   * - `suspect`: it may have been invalidated, and no primary has ruled that out
   * - `invalidated`: its primary has served it stale, and not because it has expired
   */
  readonly validity: "valid" | "copy" | "suspect" | "invalidated";
  /** Undefined if the result is not a stored item. */
  readonly version: InputVersion | undefined;
};

export const freshlyLoaded: Provenance = {
  status: "LOADED",
  validity: "valid",
  version: undefined,
};
export const unverified: Provenance = { ...freshlyLoaded, validity: "suspect" };
export const outdated: Provenance = { ...unverified, status: "STALE" };

/** The provenance of the cached result in a claim. */
export function provenanceOf(claim: Claim<unknown>): Provenance {
  const status = claim.status === "STALE" || claim.isCutOff ? "STALE" : "HIT";
  const version = claim.status === "NEGATIVE" ? "negative" : claim.version || undefined;
  if (claim.mayLag) return { status, validity: "copy", version };
  // ⚑ only-expiry-is-valid
  const isValid = status === "HIT" || claim.isOnlyExpired === true;
  return { status, validity: isValid ? "valid" : "invalidated", version };
}
