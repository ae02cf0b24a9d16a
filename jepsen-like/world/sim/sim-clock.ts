// The clocks of one simulated process: monotonic time with its own offset and rate, and a wall
// clock that may jump. Only the scheduler has true time; no node can read it.

import type { Instant } from "../../../src/base/time.js";
import { instant } from "../../../src/base/time.js";
import type { Clock } from "../../../src/ports/clock.js";
import type { Scheduler } from "./scheduler.js";
import type { SimProcess } from "./sim-process.js";

/** Wall time at which every world begins. */
export const epochWallMs = 1_700_000_000_000;

/** A clock port on virtual time. */
export class SimClock implements Clock {
  readonly #scheduler: Scheduler;
  readonly #process: SimProcess;
  readonly #rate: number;
  readonly #offset: number;
  #wallOffset: number;
  /** True milliseconds for which the machine was suspended: its monotonic clock stopped. */
  #suspendedMs = 0;
  #suspendedSince: number | undefined;

  /**
   * @param options `rate` is this clock's speed relative to true time, and `offset` is its value at
   * true time 0
   */
  constructor(options: {
    readonly scheduler: Scheduler;
    readonly process: SimProcess;
    readonly rate: number;
    readonly offset: number;
    readonly wallOffset: number;
  }) {
    this.#scheduler = options.scheduler;
    this.#process = options.process;
    this.#rate = options.rate;
    this.#offset = options.offset;
    this.#wallOffset = options.wallOffset;
  }

  now(): Instant {
    // Called some hundred thousand times per run.
    if (!this.#process.isStallArmed) return this.peek();
    return this.#process.readClock(() => this.peek());
  }

  wall(): number {
    return epochWallMs + this.#wallOffset + this.#scheduler.now * this.#rate;
  }

  /** The value of `now`, without the side effects of a reading by the process. */
  peek(): Instant {
    const { now } = this.#scheduler;
    const suspended = this.#suspendedSince === undefined ? 0 : now - this.#suspendedSince;
    return instant(this.#offset + (now - this.#suspendedMs - suspended) * this.#rate);
  }

  /** The true duration of `duration` by this clock. */
  toTrueDuration(duration: number): number {
    return duration / this.#rate;
  }

  jumpWall(milliseconds: number): void {
    this.#wallOffset += milliseconds;
  }

  /** Suspends the machine: the monotonic clock stops while the wall clock continues. */
  suspend(): void {
    this.#suspendedSince ??= this.#scheduler.now;
  }

  wake(): void {
    if (this.#suspendedSince === undefined) return;
    this.#suspendedMs += this.#scheduler.now - this.#suspendedSince;
    this.#suspendedSince = undefined;
  }
}
