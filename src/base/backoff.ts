// Exponential backoff: a pause that doubles with each consecutive failure, up to a limit.

import type { Duration } from "./time.js";

/** The pause after the first failure, and the longest one. */
export type BackoffRange = { readonly first: Duration; readonly max: Duration };

/** Keeps the factor finite, since zero times infinity is not a number. */
const doublingsMax = 40;

/** The pause after this many consecutive failures, from 1. */
export function pauseAfter(failures: number, { first, max }: BackoffRange): Duration {
  return Math.min(max, first * 2 ** Math.min(failures - 1, doublingsMax));
}

/** Counts the consecutive failures of one operation. */
export class Backoff {
  readonly #range: BackoffRange;
  #failures = 0;

  constructor(range: BackoffRange) {
    this.#range = range;
  }

  get failures(): number {
    return this.#failures;
  }

  /** Records a failure, and returns the pause before the next attempt. */
  next(): Duration {
    return pauseAfter(++this.#failures, this.#range);
  }

  /** Records a success. */
  reset(): void {
    this.#failures = 0;
  }
}
