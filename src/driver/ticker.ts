// Schedules a node's periodic timer, or tick (PROTOCOL §5). A busy node checks all its deadlines on
// every tick. An idle one only sends heartbeats, as rarely as possible and preferably when it is
// awake anyway.

import {
  after,
  type Duration,
  distantPast,
  earlier,
  type Instant,
  isSameInterval,
  later,
} from "../base/time.js";
import type { Clock } from "../ports/clock.js";
import type { Timer, Timers } from "../ports/timers.js";

/**
 * `busy`: work is in progress. `watchful`: clients, replication or regions need timely ticks.
 * `quiet`: only heartbeats are exchanged.
 */
export type TickRate = "busy" | "watchful" | "quiet";

/** `beat`: heartbeats only. `full`: all deadlines. `tend`: also maintenance. */
export type TickDepth = "beat" | "full" | "tend";

/** The tick interval of a busy node, and the longest interval of a watchful node. */
const tickMs = 25;
const watchMs = 100;
/** After this long, an idle node ticks whenever it is awake for another reason. */
const earlyTickMs = 60;
/** The interval between an idle node's maintenance ticks. */
const maintenanceMs = 500;

export type TickerOptions = {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly tick: (now: Instant, lateMs: Duration, depth: TickDepth) => void;
  readonly pace: (now: Instant) => TickRate;
  /** When heartbeats need the next tick of an idle node, if no message causes one before. */
  readonly dueAt: (pace: TickRate) => Instant;
};

export class Ticker {
  readonly #options: TickerOptions;
  /** The timer of the next tick, and when that is due. */
  #timer: Timer | undefined;
  #tickAt: Instant = distantPast;
  /** The times of the last tick and of the last maintenance tick. */
  #tickedAt: Instant = distantPast;
  #maintainedAt: Instant = distantPast;
  #isStopped = false;
  /** The pace at which the next tick was scheduled. */
  pace: TickRate = "busy";

  constructor(options: TickerOptions) {
    this.#options = options;
  }

  /** Runs the first tick. */
  start(): void {
    this.#tickAt = this.#options.clock.now();
    this.#tick();
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Makes the next tick a maintenance tick. */
  scheduleMaintenance(): void {
    this.#maintainedAt = distantPast;
  }

  /** On an idle node, runs a tick early if it is due soon. Returns whether it did. */
  tickEarly(now: Instant, hasActivity: boolean): boolean {
    // A node that serves requests is awake so often that it would tick twice as often as it must.
    if (hasActivity && this.pace === "watchful") return false;
    if (this.pace === "busy" || this.#isStopped || now < this.#tickedAt + earlyTickMs) return false;
    this.#timer?.cancel();
    this.#tick();
    return true;
  }

  /**
   * Brings the next tick forward if a turn between two ticks has made that necessary.
   * @param hasActivity whether anything other than heartbeats has happened
   */
  reschedule(now: Instant, hasActivity: boolean): void {
    if (this.pace === "busy") return;
    if (hasActivity) this.pace = this.#options.pace(now);
    const tickAt = this.#dueAt(now);
    if (tickAt >= this.#tickAt) return;
    this.#timer?.cancel();
    this.#schedule(tickAt, now);
  }

  readonly #tick = (): void => {
    if (this.#isStopped) return;
    const { clock, tick, pace } = this.#options;
    const now = clock.now();
    const isMaintenanceDue =
      this.pace === "busy" || !isSameInterval(this.#maintainedAt, now, maintenanceMs);
    if (isMaintenanceDue) this.#maintainedAt = now;
    const depth = isMaintenanceDue ? "tend" : this.pace === "quiet" ? "beat" : "full";
    this.#tickedAt = now;
    tick(now, Math.max(0, now - this.#tickAt), depth);
    this.pace = pace(now);
    this.#schedule(this.#dueAt(now), now);
  };

  #schedule(tickAt: Instant, now: Instant): void {
    this.#tickAt = tickAt;
    this.#timer = this.#options.timers.after(tickAt - now, this.#tick);
  }

  #dueAt(now: Instant): Instant {
    const soon = after(now, tickMs);
    if (this.pace === "busy") return soon;
    const dueAt = this.#options.dueAt(this.pace);
    const watchAt = after(this.#tickedAt, watchMs);
    return later(soon, this.pace === "quiet" ? dueAt : earlier(dueAt, watchAt));
  }
}
