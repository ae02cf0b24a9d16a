// Limits the work queued at a bottleneck to about 200 ms of its throughput. That keeps the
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
   * Adjusts the window after `amount` of work has completed.
   * @param ahead the amount already in flight when it was sent
   * @param msMax the upper bound of the target round-trip time
   * @param ownMs the part of `tookMs` that the sender itself may have caused
   */
  onCompleted(
    amount: number,
    ahead: number,
    tookMs: Duration,
    msMax: Duration,
    ownMs: Duration = 0,
  ): void {
    // With so little in flight, the delay is not due to queueing, and a smaller window would not
    // help.
    if (tookMs < this.#baseMs || ahead < this.#sizeMin) this.#baseMs = tookMs;
    const targetMs = Math.min(msMax, 1.5 * this.#baseMs + queueMs);
    const pathMs = tookMs - ownMs;
    if (pathMs > targetMs) {
      // Little's law: throughput is `ahead / pathMs`.
      const targetSize = (ahead * targetMs) / pathMs;
      this.size = Math.max(this.#sizeMin, Math.min(this.size, targetSize));
    } else if (2 * pathMs <= this.#baseMs + targetMs) this.size += amount;
  }
}
