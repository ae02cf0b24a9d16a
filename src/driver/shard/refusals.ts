// The errors of a shard's copy that cannot answer.

import { CacheError } from "../../model/cache-error.js";

/** Why a held reply was dropped. */
export type HeldFailure = "deadline" | "demoted";

const reasons = {
  deadline: "the copies did not acknowledge the write before its deadline",
  demoted: "the shard changed hands before the write was acknowledged",
} as const satisfies Record<HeldFailure, string>;

export function overloaded(): CacheError {
  return new CacheError("OVERLOADED", "too many replies of this shard wait");
}

/** A write that waited for room was not carried out. */
export function movedMeanwhile(): CacheError {
  return new CacheError("STALE_EPOCH", "the shard changed hands while the write waited for room");
}

export function indeterminate(message: string): CacheError {
  return new CacheError("INDETERMINATE", message);
}

/** A write was applied but could not be answered. */
export function unconfirmed(why: HeldFailure): CacheError {
  return indeterminate(reasons[why]);
}

export function lapsed(): CacheError {
  return indeterminate("the lease ended before the write could be answered");
}

export function lapsedRead(): CacheError {
  return new CacheError("NO_PRIMARY", "the lease ended before the read could be answered");
}

export function staleRead(why: HeldFailure): CacheError {
  return why === "deadline"
    ? new CacheError("DEADLINE_EXCEEDED", "the copies did not confirm the read's records in time")
    : changedHands();
}

export function changedHands(): CacheError {
  return new CacheError("STALE_EPOCH", "the shard changed hands during the read");
}

export function unknownNamespace(name: string): CacheError {
  return new CacheError("UNKNOWN_NAMESPACE", `no namespace "${name}"`);
}
