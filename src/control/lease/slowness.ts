// Computes the lease duration for an overloaded machine. CPU starvation delays heartbeats, and each
// spurious failover would add more load.

import { after, type Duration, type Instant, longAgo } from "../../base/time.js";
import type { Settings } from "../../model/settings.js";

/** The minimum lease duration, as a multiple of the event loop lag. */
const lagsMin = 8;
/**
 * An extended lease is this multiple of the lag: the next burst may be worse, and each change is
 * slow.
 */
const lagsTarget = 12;
/** The maximum number of doublings of the usual lease. */
const doublingsMax = 3;
/** A single pause is ignored; two within this period count. */
const recentMs: Duration = 10_000;
/** Leases are shortened again after this long without lag. */
const cooldownMs: Duration = 60_000;

type Second = { readonly from: Instant; lateMs: Duration };

export type WantedLease = {
  readonly leaseMs: Duration;
  /** Undefined if the lease has its usual duration. */
  readonly leaseUsualMs: Duration | undefined;
};

/** Tracks the event loop lag of one process, and the lease duration that it requires. */
export class Slowness {
  /** The longest delay of each second, the latest last. */
  #seconds: Second[] = [];
  #since: Instant = longAgo;

  /** Records how late a timer was. */
  record(lateMs: Duration, now: Instant): void {
    if (this.#since === longAgo) this.#since = now;
    const last = this.#seconds.at(-1);
    if (last !== undefined && now < after(last.from, 1000)) {
      last.lateMs = Math.max(last.lateMs, lateMs);
      return;
    }
    this.#seconds = this.#seconds.filter(({ from }) => now < after(from, cooldownMs));
    this.#seconds.push({ from: now, lateMs });
  }

  /**
   * The lease duration that the leader should switch to; undefined if the current one is suitable.
   */
  wanted(settings: Settings, now: Instant): WantedLease | undefined {
    const { leaseMs: current, leaseGoalMs, leaseUsualMs: normal = current } = settings;
    if (leaseGoalMs !== undefined) return undefined;
    const needed = this.#leaseFor(normal, now, recentMs);
    if (needed > current) return { leaseMs: needed, leaseUsualMs: normal };
    const isWatched = now >= after(this.#since, cooldownMs);
    const enough = isWatched ? this.#leaseFor(normal, now, cooldownMs) : current;
    if (enough >= current) return undefined;
    return { leaseMs: enough, leaseUsualMs: enough === normal ? undefined : normal };
  }

  /** The usual lease, doubled until it covers all delays within this time but the longest. */
  #leaseFor(normal: Duration, now: Instant, withinMs: Duration): Duration {
    const delays = this.#seconds
      .filter(({ from }) => now < after(from, withinMs))
      .map(({ lateMs }) => lateMs)
      .sort((a, b) => b - a);
    const lateMs = delays[1] ?? 0;
    let leaseMs = normal;
    if (leaseMs >= lateMs * lagsMin) return leaseMs;
    for (let i = 0; i < doublingsMax && leaseMs < lateMs * lagsTarget; i++) leaseMs *= 2;
    return leaseMs;
  }
}
