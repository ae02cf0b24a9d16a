// Event loop delay: the pause that a process's clients see.

import { quantile, rounded } from "../../support/samples.js";

/** Quantiles of the event loop delay, in milliseconds. */
export type Pause = {
  readonly p50: number;
  readonly p99: number;
  readonly p999: number;
  readonly max: number;
};

/** The sampling interval. */
const spacingMs = 1;

/**
 * Assumes that one event arrives every millisecond, and records how long each waits for the next
 * event loop iteration. A 50 ms pause therefore yields 50 samples, not one.
 */
export class LoopDelay {
  readonly #samples: number[] = [];
  #next: number;

  constructor(now: number) {
    this.#next = now + spacingMs;
  }

  /** Records the delay of every event that arrived by `now`. */
  record(now: number): void {
    for (; this.#next <= now; this.#next += spacingMs) this.#samples.push(now - this.#next);
  }

  /** The result of the run. */
  pause(): Pause {
    const at = (share: number) => rounded(quantile(this.#samples, share));
    return { p50: at(0.5), p99: at(0.99), p999: at(0.999), max: at(1) };
  }
}
