// An adaptive concurrency limit for loads from the backing database (origin): rising latency
// indicates queueing and lowers the limit. Based on the gradient algorithm of Netflix's
// concurrency-limits.

import type { Duration } from "../../../base/time.js";

/** The number of loads averaged for the baseline latency. */
const baselineLoads = 300;
/** Loads may last this many times as long as usual before the limit falls. */
const tolerance = 1.5;
/** The largest single decrease of the limit, and the smoothing factor per step. */
const minGradient = 0.5;
const smoothing = 0.2;
/** The limit also falls by this factor when a load fails. */
const failureFactor = 0.9;

type Bounds = { readonly granted: number; readonly ceiling: number };

export class AdaptiveLimit {
  #limit = Number.POSITIVE_INFINITY;
  #baselineMs = 0;
  #loads = 0;

  /** At least 1. Infinite until loads were measured. */
  get limit(): number {
    return Math.max(1, Math.floor(this.#limit));
  }

  /**
   * Records a successful load.
   * @param running the number of concurrent loads when this one ended, including itself
   * @param bounds.granted the number of permits held
   * @param bounds.ceiling the upper bound of the limit
   */
  recordSuccess(tookMs: Duration, running: number, { granted, ceiling }: Bounds): void {
    const current = Math.max(1, Math.min(this.#limit, granted));
    this.#loads = Math.min(this.#loads + 1, baselineLoads);
    this.#baselineMs += (tookMs - this.#baselineMs) / this.#loads;
    // After an overload, the inflated baseline must decay quickly.
    if (this.#baselineMs > 2 * tookMs) this.#baselineMs *= 0.95;
    const gradient = Math.min(1, (tolerance * this.#baselineMs) / Math.max(tookMs, 0.001));
    // A limit that is never reached gives no evidence for raising it.
    if (gradient === 1 && running < current / 2) return;
    const next = current * Math.max(minGradient, gradient) + Math.sqrt(current);
    const limit = current + (next - current) * smoothing;
    this.#limit = Math.max(1, Math.min(ceiling, limit));
  }

  recordFailure(granted: number): void {
    this.#limit = Math.max(1, Math.min(this.#limit, granted) * failureFactor);
  }
}
