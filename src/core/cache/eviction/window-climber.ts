// Finds the best window size for W-TinyLFU by hill climbing: it changes the size, compares the hit
// ratio, and continues or reverses. Source: Einziger, Eytan, Friedman, Manes, "Adaptive Software
// Cache Management" (Middleware 2018), with the constants of the Caffeine library.
// Hot path: `npm run bench -- hit-ratio`.

import { probationShare, windowShare } from "./tinylfu.js";

const stepShare = 0.0625;
/** Each step is this much shorter than the last. */
const decay = 0.98;
/** If the hit ratio changes by this much, the search starts again. */
const restartChange = 0.05;
/** Requests between two steps, per cached item. */
const requestsPerItem = 10;

/** The window's share of a cache. */
export class WindowClimber {
  #share = windowShare;
  /** Initially negative, since a small window suits most workloads. */
  #step = -stepShare;
  #hits = 0;
  #requests = 0;
  #lastRatio = 0;

  get share(): number {
    return this.#share;
  }

  /**
   * Counts a request in a full cache with this many items. Returns by how much the share has
   * changed.
   */
  recordRequest(hit: boolean, items: number): number {
    if (hit) this.#hits++;
    if (++this.#requests < items * requestsPerItem) return 0;
    const ratio = this.#hits / this.#requests;
    const change = ratio - this.#lastRatio;
    const step = change < 0 ? -this.#step : this.#step;
    const before = this.#share;
    this.#share = Math.min(1 - probationShare, Math.max(0, before + step));
    this.#step = Math.abs(change) >= restartChange ? Math.sign(step) * stepShare : step * decay;
    this.#lastRatio = ratio;
    this.#hits = 0;
    this.#requests = 0;
    return this.#share - before;
  }
}
