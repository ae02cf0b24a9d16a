// Decides which queued requests to reject by how long they have waited. A first-in, first-out queue
// under sustained overload serves every request just too late. A burst looks the same at first, so
// nothing is shed until requests keep missing their deadlines although the queue is advancing.

import type { Duration } from "./time.js";

/** Misses that are closer together may all be the result of one pause. */
const confirmMs: Duration = 100;
/** An overload ends after this long without a missed deadline or a shed request. */
const cooldownMs: Duration = 1000;
/** During an overload, the fraction of its timeout that a request may wait. */
const waitFraction = 1 / 4;

export class LoadShedder {
  #firstMissAt = Number.NEGATIVE_INFINITY;
  #overloadEndsAt = Number.NEGATIVE_INFINITY;
  /** The longest timeout that is known to be too short; 0 means none. */
  #timeoutMs: Duration = 0;

  /** Records that a request missed its deadline while earlier requests were being served. */
  recordMiss(timeoutMs: Duration, now: number): void {
    if (now >= this.#overloadEndsAt) {
      this.#firstMissAt = now;
      this.#timeoutMs = 0;
    }
    this.#overloadEndsAt = now + cooldownMs;
    if (now - this.#firstMissAt < confirmMs) return;
    // Equal timeouts differ by rounding.
    this.#timeoutMs = Math.max(this.#timeoutMs, timeoutMs + 1);
  }

  /** How long a request may wait. Missed short deadlines do not affect callers with longer ones. */
  waitMsMax(timeoutMs: Duration, now: number): Duration {
    const isAtRisk = now < this.#overloadEndsAt && timeoutMs <= this.#timeoutMs;
    return isAtRisk ? timeoutMs * waitFraction : Number.POSITIVE_INFINITY;
  }

  /** Whether to reject a request that has waited for `waitedMs`. */
  sheds(waitedMs: Duration, timeoutMs: Duration, now: number): boolean {
    if (waitedMs <= this.waitMsMax(timeoutMs, now)) return false;
    this.#overloadEndsAt = now + cooldownMs;
    return true;
  }
}
