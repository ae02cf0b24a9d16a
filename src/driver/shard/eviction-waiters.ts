// Writes that wait for eviction to free memory. They have changed nothing yet, so each is retried
// like a new write, and a change of primary can simply reject them.

import { after, distantPast, type Instant } from "../../base/time.js";
import type { CacheError } from "../../model/cache-error.js";
import { WaitQueue } from "../../model/wait-queue.js";
import { demotedDuringEviction } from "./refusals.js";
import type { ShardCall } from "./shard-call.js";

/** The number of writes retried at a time. If memory is short, every attempt may fail. */
const retriesMax = 256;

/** How long a write waits for dead items to be freed. Constant invalidations may yield none. */
const reclaimMs = 1000;

type WaitingWrite = {
  readonly call: ShardCall;
  readonly bytes: number;
  /** The error returned if no memory is freed in time. */
  readonly error: CacheError;
  /** Retries the write. Returns false if the local replica may no longer serve. */
  readonly retry: (call: ShardCall) => boolean;
};

/** All writes of a process that wait for memory. The least recently attempted come first. */
export class EvictionWaiters {
  #reclaimsUntil: Instant = distantPast;
  readonly #waiting = new WaitQueue<WaitingWrite>(({ bytes }) => bytes);

  get length(): number {
    return this.#waiting.length;
  }

  /** Whether a write has recently waited for dead items to be freed. */
  needsReclaiming(now: Instant): boolean {
    return now < this.#reclaimsUntil;
  }

  /** Returns false if the queue is full, or the write has waited long enough. */
  add(write: WaitingWrite): boolean {
    let { call } = write;
    if (write.error.code === "OUT_OF_MEMORY") {
      const { now, deadline } = call;
      const { reclaimDeadline = after(now, Math.min(reclaimMs, (deadline - now) / 2)) } = call;
      if (now >= reclaimDeadline) return false;
      this.#reclaimsUntil = after(now, reclaimMs / 10);
      call = { ...call, reclaimDeadline };
    }
    return this.#waiting.add({ ...write, call });
  }

  /** Retries the oldest writes. Those that still do not fit rejoin the end of the queue. */
  retry(now: Instant): void {
    for (const { call, retry } of this.#waiting.take(undefined, retriesMax)) {
      if (!retry({ ...call, now })) call.respond({ ok: false, error: demotedDuringEviction() });
    }
  }

  /** Fails the writes whose deadline has passed or whose caller has disconnected. */
  expire(now: Instant): void {
    if (this.length === 0) return;
    const isExpired = ({ call }: WaitingWrite): boolean =>
      call.deadline <= now || call.isAwaited?.() === false;
    for (const { call, error } of this.#waiting.take(isExpired)) call.respond({ ok: false, error });
  }
}
