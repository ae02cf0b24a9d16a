// Decides when a node ticks: often while something is under way, and at rest as seldom as its
// deadlines allow, in turns that happen anyway (PROTOCOL §5).

import {
  after,
  type Duration,
  earlier,
  type Instant,
  isSameBeat,
  later,
  longAgo,
} from "../base/time.js";
import type { Clock } from "../ports/clock.js";
import type { Timer, Timers } from "../ports/timers.js";

/** Milliseconds between two ticks, and the most while the node is at rest. */
const tickMs = 25;
const restMs = 100;
/**
 * The most milliseconds while a node at rest follows a leader. The leader's heartbeats wake it
 * before, and it ticks with them.
 */
const followMs = 2 * restMs;
/** Milliseconds after a tick from which on a node at rest does the next one in any turn. */
const joinMs = 60;
/** Milliseconds between the ticks of a node at rest that also look for work to begin. */
const tendMs = 500;

export type TickerOptions = {
  readonly clock: Clock;
  readonly timers: Timers;
  /**
   * Does one tick.
   * @param isTending whether it is to look for work to begin, too
   */
  readonly tick: (now: Instant, lateMs: Duration, isTending: boolean) => void;
  /** Whether nothing happens beside the regular messages between nodes. */
  readonly isAtRest: () => boolean;
  /** Whether the heartbeats of a leader are relied on to wake the node. */
  readonly isWoken: () => boolean;
  /** When the next heartbeat for the lease is due; undefined = the node is not registered. */
  readonly leaseDueAt: () => Instant | undefined;
  readonly raftDueAt: () => Instant;
};

export class Ticker {
  readonly #options: TickerOptions;
  /** The timer of the next tick, and when that is due. */
  #timer: Timer | undefined;
  #tickAt: Instant = longAgo;
  /** When the last tick was, and the last one that looked for work to begin. */
  #tickedAt: Instant = longAgo;
  #tendedAt: Instant = longAgo;
  #isResting = false;
  #isStopped = false;

  constructor(options: TickerOptions) {
    this.#options = options;
  }

  /** Whether the next tick was planned for a node at rest. */
  get isResting(): boolean {
    return this.#isResting;
  }

  /** Does the first tick. */
  start(): void {
    this.#tickAt = this.#options.clock.now();
    this.#tick();
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Makes the next tick look for work to begin. */
  tendSoon(): void {
    this.#tendedAt = longAgo;
  }

  /** While the node is at rest: does a tick that is due soon in this turn. False = none was. */
  join(): boolean {
    if (!this.#isResting || this.#isStopped) return false;
    if (this.#options.clock.now() < after(this.#tickedAt, joinMs)) return false;
    this.#timer?.cancel();
    this.#tick();
    return true;
  }

  /** Something may have begun while the node was at rest: then the next tick comes soon. */
  endRest(now: Instant): void {
    if (!this.#isResting || this.#options.isAtRest()) return;
    this.#isResting = false;
    if (this.#tickAt <= after(now, tickMs)) return;
    this.#timer?.cancel();
    this.#plan(now);
  }

  readonly #tick = (): void => {
    if (this.#isStopped) return;
    const now = this.#options.clock.now();
    const isTending = !this.#isResting || !isSameBeat(this.#tendedAt, now, tendMs);
    if (isTending) this.#tendedAt = now;
    this.#isResting = false;
    this.#options.tick(now, Math.max(0, now - this.#tickAt), isTending);
    this.#plan(now);
  };

  /** Sets the timer of the next tick: while the node is at rest, for when something is due. */
  #plan(now: Instant): void {
    const soon = after(now, tickMs);
    this.#tickedAt = now;
    this.#isResting = this.#options.isAtRest();
    this.#tickAt = this.#isResting ? later(soon, this.#dueAt(now)) : soon;
    this.#timer = this.#options.timers.after(this.#tickAt - now, this.#tick);
  }

  #dueAt(now: Instant): Instant {
    const { isWoken, leaseDueAt, raftDueAt } = this.#options;
    const leaseAt = leaseDueAt() ?? now;
    const latest = isWoken()
      ? earlier(after(now, followMs), after(leaseAt, restMs / 2))
      : earlier(after(now, restMs), leaseAt);
    return earlier(latest, raftDueAt());
  }
}
