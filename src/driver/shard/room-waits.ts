// Writes that wait until other items have left for them. They have changed nothing yet, so each
// runs again like a new one, and a shard that changes hands owes them nothing.

import type { Instant } from "../../base/time.js";
import type { CacheError } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import { movedMeanwhile } from "./refusals.js";
import type { ShardCall } from "./shard-call.js";

/** How many try again at once. If memory is short, each attempt may be in vain. */
const retriesMax = 256;

type Waiting = {
  readonly call: ShardCall;
  readonly bytes: number;
  /** The answer when there is no room in time. */
  readonly error: CacheError;
  /** Runs it again. Returns false when its shard's copy here may not serve any more. */
  readonly again: (call: ShardCall) => boolean;
};

/** All such writes of a process. Those that have waited longest for an attempt come first. */
export class RoomWaits {
  /** Grows whenever a write begins to wait. */
  begun = 0;
  #waiting: Waiting[] = [];
  #bytes = 0;

  get length(): number {
    return this.#waiting.length;
  }

  /** Returns false when too many wait. */
  add(one: Waiting): boolean {
    if (this.#waiting.length >= limits.parkedRequestsMax) return false;
    if (this.#bytes > 0 && this.#bytes + one.bytes > limits.parkedBytesMax) return false;
    this.#waiting.push(one);
    this.#bytes += one.bytes;
    this.begun++;
    return true;
  }

  /** Lets some of them try again. Those that still do not fit wait on, behind the others. */
  retry(now: Instant): void {
    const first = this.#waiting.splice(0, retriesMax);
    for (const { bytes } of first) this.#bytes -= bytes;
    for (const { call, again } of first) {
      if (!again({ ...call, now })) call.respond({ ok: false, error: movedMeanwhile() });
    }
  }

  /** Ends those whose time is over. */
  expire(now: Instant): void {
    for (const one of this.#takeAll()) {
      const { call, error } = one;
      if (call.deadline <= now || call.isWanted?.() === false) call.respond({ ok: false, error });
      else this.add(one);
    }
  }

  #takeAll(): Waiting[] {
    const waiting = this.#waiting;
    if (waiting.length === 0) return waiting;
    this.#waiting = [];
    this.#bytes = 0;
    return waiting;
  }
}
