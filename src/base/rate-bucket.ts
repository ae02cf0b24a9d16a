// A token bucket rate limiter with a small burst allowance.

import { distantPast, type Instant } from "./time.js";

export class RateBucket {
  #perMs = 0;
  #burst = 0;
  #tokens = 0;
  #refilledAt: Instant = distantPast;

  /**
   * Changes the rate. Accumulated tokens are kept, up to the new burst size.
   * @param perSecond may be a fraction
   * @param burst the bucket's capacity, at least 1
   */
  setRate(perSecond: number, burst: number, now: Instant): void {
    // A new bucket starts full, as if it had long been idle.
    if (this.#refilledAt === distantPast) this.#tokens = Math.max(1, burst);
    else this.#refill(now);
    this.#perMs = perSecond / 1000;
    this.#burst = Math.max(1, burst);
    this.#tokens = Math.min(this.#tokens, this.#burst);
    this.#refilledAt = now;
  }

  /** Returns the number of available tokens. */
  available(now: Instant): number {
    this.#refill(now);
    return Math.floor(this.#tokens);
  }

  /** The balance may go negative, which delays later callers. */
  take(now: Instant, count = 1): void {
    this.#refill(now);
    this.#tokens -= count;
  }

  /** Milliseconds until a token is available; infinite if never. */
  waitMs(now: Instant): number {
    this.#refill(now);
    return this.#tokens >= 1 ? 0 : (1 - this.#tokens) / this.#perMs;
  }

  #refill(now: Instant): void {
    if (now <= this.#refilledAt) return;
    this.#tokens = Math.min(this.#burst, this.#tokens + (now - this.#refilledAt) * this.#perMs);
    this.#refilledAt = now;
  }
}
