// Limits the CPU time of one curve sampler by lowering its sampling rate. At the minimum rate it
// alternates between pausing and simulating consecutive requests, because skipping individual
// requests would distort the curve.

import { limits } from "../../../model/limits.js";

/** The maximum work credit, which is also the length of a burst between pauses. */
const creditMax = 8 * limits.curveWorkPerSecond;
/** The credit that a sampler gets after halving its sample, to test whether that suffices. */
const creditAfterShrink = limits.curveWorkPerSecond / 2;
/** A sample doubles after it has needed less than a third of its share for this long. */
const cooldownMs = 20_000;

export class SamplingPace {
  /** To save time, at most one in this many keys is sampled. A power of two. */
  weightMin = 1;
  isPaused = false;
  #credit = creditMax;
  #spent = 0;
  #underusedForMs = 0;

  /** Whether more CPU time would allow a larger sample. */
  get needsSamples(): boolean {
    return this.#credit < creditMax;
  }

  /**
   * Accounts for some work.
   * @param weight the current weight
   * @param mayShrink whether half of the sample would still be enough
   */
  spend(work: number, weight: number, mayShrink: boolean): void {
    this.#spent += work;
    this.#credit -= work;
    if (this.#credit >= 0) return;
    if (mayShrink) {
      this.weightMin = 2 * weight;
      this.#credit = creditAfterShrink;
    } else this.isPaused = true;
  }

  /** Advances time by `ms`, and adds `work` to the budget. */
  refill(ms: number, work: number): void {
    const isUnderused = !this.isPaused && this.#spent < work / 3;
    this.#underusedForMs = isUnderused ? this.#underusedForMs + ms : 0;
    this.#spent = 0;
    this.#credit = Math.min(creditMax, this.#credit + work);
    if (!this.needsSamples) this.isPaused = false;
    if (this.#underusedForMs < cooldownMs) return;
    this.#underusedForMs = 0;
    this.weightMin = Math.max(1, this.weightMin / 2);
  }
}
