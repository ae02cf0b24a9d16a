// Limits the work that waits at a bottleneck to what passes it in about 200 ms. That keeps the
// bottleneck busy, and leaves the excess with the sender, where it can be dropped at no cost.

import type { Duration } from "./time.js";

const queueMs: Duration = 200;

export class DelayWindow {
  /** In the caller's unit, such as requests or bytes. */
  size: number;
  readonly #sizeMin: number;
  /** The round-trip time without queueing. */
  #baseMs: Duration = Number.POSITIVE_INFINITY;

  constructor(sizeMin: number, size = Number.POSITIVE_INFINITY) {
    this.#sizeMin = sizeMin;
    this.size = size;
  }

  /**
   * Adapts to `amount` of work that has passed.
   * @param ahead how much was in flight before it when it was sent
   * @param msMax the longest round trip to aim at, however slow the path seems
   * @param ownMs the part of `tookMs` that the sender itself may have caused
   */
  passed(
    amount: number,
    ahead: number,
    tookMs: Duration,
    msMax: Duration,
    ownMs: Duration = 0,
  ): void {
    // With so little in flight, the delay is the path's own, and a smaller window would not help.
    if (tookMs < this.#baseMs || ahead < this.#sizeMin) this.#baseMs = tookMs;
    const targetMs = Math.min(msMax, 1.5 * this.#baseMs + queueMs);
    const pathMs = tookMs - ownMs;
    if (pathMs > targetMs) {
      // Little's law: all that was ahead has passed in this time.
      const fitting = (ahead * targetMs) / pathMs;
      this.size = Math.max(this.#sizeMin, Math.min(this.size, fitting));
    } else if (2 * pathMs <= this.#baseMs + targetMs) this.size += amount;
  }
}
