// The errors that a replica returns when it cannot complete a request.

import { CacheError } from "../../model/cache-error.js";

/** Why a held reply was dropped. */
export type HeldFailure = "deadline" | "demoted";

const reasons = {
  deadline: "timed out waiting for replicas to acknowledge the write",
  demoted: "the primary changed before the write was acknowledged",
} as const satisfies Record<HeldFailure, string>;

export function overloaded(): CacheError {
  return new CacheError("OVERLOADED", "too many pending replies on this shard; retry later");
}

export function epochExhausted(): CacheError {
  const message = "the shard has run out of sequence numbers and awaits a new epoch; retry later";
  return new CacheError("OVERLOADED", message);
}

/** The error for a write whose primary changed while it waited for eviction. */
export function demotedDuringEviction(): CacheError {
  return new CacheError("STALE_EPOCH", "the primary changed while the write awaited eviction");
}

export function indeterminate(message: string): CacheError {
  return new CacheError("INDETERMINATE", message);
}

/** The error for a write that was applied but could not be acknowledged. */
export function unackedWriteError(reason: HeldFailure): CacheError {
  return indeterminate(reasons[reason]);
}

export function leaseExpired(): CacheError {
  return indeterminate("the primary's lease expired before the write was acknowledged");
}

export function readLeaseExpired(): CacheError {
  return new CacheError("NO_PRIMARY", "the primary's lease expired during the read");
}

export function unackedReadError(reason: HeldFailure): CacheError {
  return reason === "deadline"
    ? new CacheError(
        "DEADLINE_EXCEEDED",
        "timed out waiting for replicas to acknowledge the data that was read",
      )
    : primaryChangedError();
}

export function primaryChangedError(): CacheError {
  return new CacheError("STALE_EPOCH", "the primary changed during the read");
}

/** Ends a blocked request's earlier attempt. Only the sender knows whether it still needs it. */
export class ReplacedAttemptError extends CacheError {
  constructor() {
    super("STALE_EPOCH", "another attempt of this request is waiting in its place");
  }
}

export function unknownNamespace(name: string): CacheError {
  return new CacheError("UNKNOWN_NAMESPACE", `namespace "${name}" does not exist`);
}
