// The failure detector. It counts only time in which the leader itself was responsive, so that a
// slow leader does not fence healthy nodes (PROTOCOL §4).

import type { Duration, Instant } from "../../../base/time.js";
import type { NodeId } from "../../../model/ids.js";
import { congestedTimeoutMs } from "../../../model/settings.js";
import type { Member } from "../../../model/shard-map.js";
import { memberText } from "../../../model/shard-map.js";

/** Limits within which the leader counts as healthy. */
export type DetectorLimits = {
  /** A longer gap between ticks is treated as a leader pause, and is not counted. */
  readonly tickGapMaxMs: Duration;
  /** A slower ReadIndex round is no evidence that the leader was healthy during it. */
  readonly roundMaxMs: Duration;
};

/** See `PeerTransport.hasRecentTraffic`. */
export type TrafficCheck = (node: NodeId, withinMs: Duration) => boolean;

/** Measures the time since each process's last heartbeat, for one leader term. */
export class FailureDetector {
  #limits: DetectorLimits;
  /** Time in which ticks were on time and rounds succeeded. */
  #confirmedMs: Duration = 0;
  /** Time in which ticks were on time since the last successful round. */
  #unconfirmedMs: Duration = 0;
  #lastTick: Instant;
  /** The counted plus the unconfirmed time at the process's last heartbeat. */
  readonly #lastContactAt = new Map<string, Duration>();
  readonly #hasRecentTraffic: TrafficCheck;

  constructor(limits: DetectorLimits, now: Instant, hasRecentTraffic: TrafficCheck = () => false) {
    this.#limits = limits;
    this.#lastTick = now;
    this.#hasRecentTraffic = hasRecentTraffic;
  }

  /**
   * Sets the limits for a new lease length. Timers below the old `leaseMs` restart at 0: such gaps
   * were normal then, but could exceed the new limit ⚑.
   */
  changeLimits(limits: DetectorLimits, leaseMs: Duration): void {
    this.#limits = limits;
    for (const [member, lastContactAt] of this.#lastContactAt) {
      // ⚑ silence-counts-again
      if (this.#confirmedMs - lastContactAt < leaseMs) {
        this.#lastContactAt.set(member, this.#confirmedMs + this.#unconfirmedMs);
      }
    }
  }

  /** Call this regularly; a late tick extends all deadlines by the gap ⚑. */
  tick(now: Instant): void {
    const gap = now - this.#lastTick;
    this.#lastTick = now;
    // ⚑ late-tick-excused
    if (gap <= this.#limits.tickGapMaxMs) this.#unconfirmedMs += gap;
  }

  /** A failed or slow round extends all deadlines by the time since the last good one ⚑. */
  onRoundEnd(round: { readonly tookMs: Duration; readonly ok: boolean }): void {
    if (round.ok && round.tookMs <= this.#limits.roundMaxMs)
      this.#confirmedMs += this.#unconfirmedMs;
    this.#unconfirmedMs = 0;
  }

  /** Records a heartbeat from this process, or starts its timeout. */
  recordContact(member: Member): void {
    this.#lastContactAt.set(memberText(member), this.#confirmedMs + this.#unconfirmedMs);
  }

  isTracking(member: Member): boolean {
    return this.#lastContactAt.has(memberText(member));
  }

  /** The counted time since the process's last heartbeat; 0 if it is not monitored. */
  msSinceContact(member: Member): Duration {
    const lastContactAt = this.#lastContactAt.get(memberText(member));
    return lastContactAt === undefined ? 0 : Math.max(0, this.#confirmedMs - lastContactAt);
  }

  /** Whether the process's heartbeats or their confirmations are probably queued behind data. */
  isDelayedByCongestion(member: Member, leaseMs: Duration): boolean {
    // ⚑ congested-node-has-a-deadline
    if (this.msSinceContact(member) >= congestedTimeoutMs) return false;
    // A crashed node's last data is older than this when it times out, so its failover is not late.
    const withinMs = leaseMs / 2;
    // ⚑ congested-node-is-not-missing
    return this.#hasRecentTraffic(member.node, withinMs);
  }
}
