// Brute-force protection: counts the distinct invalid tokens that each address tries, and blocks
// the address above a limit. Repeating one token does not count, so that a client with a revoked
// token cannot lock out others at the same address.

import type { Instant } from "../../base/time.js";

/** The limit on distinct invalid tokens per address and window. */
const guessesMax = 50;
const windowMs = 10_000;
/** The maximum number of tracked addresses. The oldest are discarded first. */
const addressesMax = 10_000;

type Window = { readonly startedAt: Instant; readonly guesses: Set<string> };

export class FailedLogins {
  readonly #windows = new Map<string, Window>();

  /** Whether an address must wait before it tries another token. */
  isBlocked(address: string, now: Instant): boolean {
    return (this.#windowOf(address, now)?.guesses.size ?? 0) >= guessesMax;
  }

  /**
   * Records a failed login. Returns whether it is the address's first in its window, and should be
   * logged.
   * @param guess identifies the invalid token; undefined if none was presented
   */
  add(address: string, guess: string | undefined, now: Instant): boolean {
    const current = this.#windowOf(address, now);
    const window = current ?? { startedAt: now, guesses: new Set<string>() };
    if (guess !== undefined) window.guesses.add(guess);
    if (current !== undefined) return false;
    this.#windows.delete(address);
    this.#windows.set(address, window);
    for (const oldest of this.#windows.keys()) {
      if (this.#windows.size <= addressesMax) break;
      this.#windows.delete(oldest);
    }
    return true;
  }

  #windowOf(address: string, now: Instant): Window | undefined {
    const window = this.#windows.get(address);
    return window !== undefined && now - window.startedAt < windowMs ? window : undefined;
  }
}
