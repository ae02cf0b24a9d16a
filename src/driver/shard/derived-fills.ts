// Keeps a value that was computed from other cached values (a derived fill) out of the cache if its
// inputs may be outdated (PROTOCOL §C4). The primary rejects it if its load began before the end of
// an invalidation of its tags.

import { after, distantPast, type Instant, later } from "../../base/time.js";
import type { FillRequest } from "../../model/data-request.js";
import type { ShardTime } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { OpenRounds } from "./open-rounds.js";

export class DerivedFills {
  readonly #rounds: OpenRounds;
  /** Until then, a round that only an earlier primary has seen may still be running. */
  #inheritedUntil: Instant = distantPast;
  /**
   * The first lease since a round closed, and its exact time. Shard time has whole milliseconds,
   * which would often reject a load that directly follows an acknowledged invalidation.
   */
  #firstLease = 0;
  #firstLeaseAt: Instant = distantPast;

  constructor(rounds: OpenRounds) {
    this.#rounds = rounds;
  }

  /** Call this when the replica starts to serve a new epoch. */
  beginServing(now: Instant): void {
    // ⚑ new-primary-pauses-derived
    this.#inheritedUntil = after(now, limits.derivedPauseMs);
  }

  onLease(stamp: number, now: Instant): void {
    if (this.#firstLeaseAt > this.#rounds.lastClosedAt) return;
    this.#firstLease = stamp;
    this.#firstLeaseAt = now;
  }

  /** The time after which a load with these tags must begin. A notice may make it earlier. */
  closedAt(fill: Pick<FillRequest, "namespace" | "tags">): Instant {
    return later(this.#rounds.closedAt(fill), this.#inheritedUntil);
  }

  /** Adds the shard time after which the load must have begun. @param time that of `now` */
  withCutoff(fill: FillRequest, now: Instant, time: ShardTime): FillRequest {
    if (fill.tags.length === 0) return fill;
    const closedAt = this.closedAt(fill);
    // ⚑ only-later-leases-pass
    const isLater = fill.lease >= this.#firstLease && this.#firstLeaseAt > closedAt;
    return { ...fill, cutoff: isLater ? undefined : time + Math.ceil(closedAt - now) };
  }
}
