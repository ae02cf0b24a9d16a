// Computes the lease duration for an overloaded machine. CPU starvation delays heartbeats, and each
// spurious failover would add more load.

import { after, type Duration, distantPast, type Instant } from "../../../base/time.js";
import type { Settings } from "../../../model/settings.js";

/** The minimum lease duration, as a multiple of the event loop lag. */
const lagFactorMin = 8;
/**
 * An extended lease is this multiple of the lag: the next burst may be worse, and each change is
 * slow.
 */
const lagFactorTarget = 12;
/** The maximum number of doublings of the usual lease. */
const doublingsMax = 3;
/** A single pause is ignored; two within this period count. */
const recentMs: Duration = 10_000;
/** Leases are shortened again after this long without lag. */
const cooldownMs: Duration = 60_000;

type LagSample = { readonly from: Instant; lateMs: Duration };

export type LeaseTarget = {
  readonly leaseMs: Duration;
  /** Undefined if the lease has its usual duration. */
  readonly leaseUsualMs: Duration | undefined;
};

/** Tracks the event loop lag of one process, and the lease duration that it requires. */
export class LagMonitor {
  /** The longest delay of each second, the latest last. */
  #samples: LagSample[] = [];
  #since: Instant = distantPast;

  /** Records how late a timer was. */
  record(lateMs: Duration, now: Instant): void {
    if (this.#since === distantPast) this.#since = now;
    const last = this.#samples.at(-1);
    if (last !== undefined && now < after(last.from, 1000)) {
      last.lateMs = Math.max(last.lateMs, lateMs);
      return;
    }
    this.#samples = this.#samples.filter(({ from }) => now < after(from, cooldownMs));
    this.#samples.push({ from: now, lateMs });
  }

  /**
   * The lease duration that the leader should switch to; undefined if the current one is suitable.
   */
  targetLease(settings: Settings, now: Instant): LeaseTarget | undefined {
    const { leaseMs: current, leaseGoalMs, leaseUsualMs: normal = current } = settings;
    if (leaseGoalMs !== undefined) return undefined;
    const needed = this.#leaseFor(normal, now, recentMs);
    if (needed > current) return { leaseMs: needed, leaseUsualMs: normal };
    const hasFullWindow = now >= after(this.#since, cooldownMs);
    const sufficientMs = hasFullWindow ? this.#leaseFor(normal, now, cooldownMs) : current;
    if (sufficientMs >= current) return undefined;
    return { leaseMs: sufficientMs, leaseUsualMs: sufficientMs === normal ? undefined : normal };
  }

  /** The usual lease, doubled until it covers all delays within this time but the longest. */
  #leaseFor(normal: Duration, now: Instant, withinMs: Duration): Duration {
    const delays = this.#samples
      .filter(({ from }) => now < after(from, withinMs))
      .map(({ lateMs }) => lateMs)
      .sort((a, b) => b - a);
    const lateMs = delays[1] ?? 0;
    let leaseMs = normal;
    if (leaseMs >= lateMs * lagFactorMin) return leaseMs;
    for (let i = 0; i < doublingsMax && leaseMs < lateMs * lagFactorTarget; i++) leaseMs *= 2;
    return leaseMs;
  }
}
