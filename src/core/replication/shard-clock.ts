// The shard clock (PROTOCOL §5). It advances with the primary's monotonic clock and is sent in
// every message, so that expiry never compares the wall clocks of two nodes.

import type { Instant } from "../../base/time.js";
import { type ShardTime, shardTime } from "../../model/ids.js";

/**
 * This replica's estimate of the shard's time. At a primary, which receives no other time, it is
 * monotonic.
 */
export class ShardClock {
  /** The latest shard time received, and its local arrival time. */
  #base = 1;
  #at: Instant | undefined;

  /** The current shard time in whole milliseconds, at least 1 (0 means "never" in an expiry). */
  now(now: Instant): ShardTime {
    return shardTime(Math.floor(this.#estimate(now)));
  }

  /**
   * Adopts the current primary's time, even if it is behind the estimate. Otherwise a replica with
   * a faster clock, or whose primary's machine was suspended, would stay ahead forever, and items
   * would expire early once it takes over ⚑.
   */
  receive(time: ShardTime, now: Instant): void {
    // ⚑ shard-time-is-primarys
    this.#base = time;
    this.#at = now;
  }

  /** Starts at the time of a checkpointed replica, plus the downtime. */
  beginAt(time: ShardTime, now: Instant): void {
    this.#base = time;
    this.#at = now;
  }

  /** Synchronizes with another shard clock of this process. */
  copyFrom(other: ShardClock): void {
    this.#base = other.#base;
    this.#at = other.#at;
  }

  #estimate(now: Instant): number {
    if (this.#at === undefined) {
      this.#at = now;
      return this.#base;
    }
    return this.#base + Math.max(0, now - this.#at);
  }
}
