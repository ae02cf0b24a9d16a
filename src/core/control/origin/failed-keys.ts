// Per-key backoff after failed loads, so that callers do not overwhelm a failing origin. The first
// delay is short, since the failure may be transient.

import type { Random } from "../../../base/random.js";
import { after, type Duration, distantPast, type Instant } from "../../../base/time.js";
import { limits } from "../../../model/limits.js";
import type { KeyAddress } from "./key-address.js";

type Backoff = { readonly failures: number; readonly until: Instant };

const firstBackoffMs: Duration = 50;

export class FailedKeys {
  readonly #random: Random;
  /** In the order of their last failures. */
  readonly #backoffs = new Map<KeyAddress, Backoff>();

  constructor(random: Random) {
    this.#random = random;
  }

  /** The end of the key's backoff; `distantPast` if its last load did not fail. */
  backoffUntil(address: KeyAddress): Instant {
    return this.#backoffs.get(address)?.until ?? distantPast;
  }

  /** Whether the key is backing off after more than one failure in a row. */
  keepsFailing(address: KeyAddress, now: Instant): boolean {
    const backoff = this.#backoffs.get(address);
    return backoff !== undefined && backoff.failures > 1 && backoff.until > now;
  }

  recordSuccess(address: KeyAddress): void {
    this.#backoffs.delete(address);
  }

  /** @param backoffMs the maximum backoff, shortened randomly so that keys do not retry together */
  recordFailure(address: KeyAddress, backoffMs: Duration, now: Instant): void {
    const failures = (this.#backoffs.get(address)?.failures ?? 0) + 1;
    this.#backoffs.delete(address);
    if (this.#backoffs.size >= limits.backoffKeysMax) {
      for (const oldest of this.#backoffs.keys()) {
        this.#backoffs.delete(oldest);
        break;
      }
    }
    const max = Math.min(backoffMs, firstBackoffMs * 4 ** (failures - 1));
    const until = after(now, max * (0.5 + this.#random.float() / 2));
    this.#backoffs.set(address, { failures, until });
  }
}
