// The types of a request to a shard replica and of its result.

import type { Instant } from "../../base/time.js";
import type { CacheError } from "../../model/cache-error.js";
import type { DataReply, DataRequest } from "../../model/data-request.js";

/** The result of a request that a shard has accepted. */
export type ShardResult =
  | { readonly ok: true; readonly reply: DataReply }
  | { readonly ok: false; readonly error: CacheError };

/** Called with the result of a request. */
export type Respond = (executed: ShardResult) => void;

/** The caller's context for a request to a shard. */
export type ShardCall = {
  readonly deadline: Instant;
  /**
   * The deadline if the request is a long operation or waits for one; defaults to the normal
   * deadline.
   */
  readonly longDeadline?: Instant | undefined;
  /** Called when `longDeadline` takes effect, so that retries get as much time. */
  readonly onLong?: (() => void) | undefined;
  /** The deadline for waiting until dead items are freed; absent if the request has not waited. */
  readonly reclaimDeadline?: Instant;
  readonly now: Instant;
  readonly respond: Respond;
  /** Called once a write has taken effect, and waits at most for its acknowledgement. */
  readonly onApplied?: (() => void) | undefined;
  /** Whether the caller still waits. */
  readonly isAwaited?: () => boolean;
};

/** Responds with an error. Returns true, meaning that the request was handled. */
export function refuse(call: ShardCall, error: CacheError): true {
  call.respond({ ok: false, error });
  return true;
}

/** The deadline of a request that is a long operation or waits for one. */
export function deadlineOf({ deadline, longDeadline }: ShardCall): Instant {
  return longDeadline ?? deadline;
}

/** Returns the request with its remaining wait time. */
export function withRemainingWait(
  request: DataRequest,
  startedAt: Instant,
  now: Instant,
): DataRequest {
  if (request.kind !== "step" || !request.waitMs || now === startedAt) return request;
  const elapsedMs = Math.floor(now - startedAt);
  const waitMs = Math.max(1, request.waitMs - elapsedMs);
  return { ...request, waitMs, waitedMs: (request.waitedMs ?? 0) + elapsedMs };
}
