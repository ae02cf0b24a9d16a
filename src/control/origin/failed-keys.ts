// Per-key backoff after failed loads, so that callers do not overwhelm a failing origin. The first
// delay is short, since the failure may be transient.

import type { Random } from "../../base/random.js";
import { after, type Duration, type Instant, longAgo } from "../../base/time.js";
import { limits } from "../../model/limits.js";
import type { KeyAddress } from "./key-address.js";

type Rest = { readonly failures: number; readonly until: Instant };

const firstRestMs: Duration = 50;

export class FailedKeys {
  readonly #random: Random;
  /** In the order of their last failures. */
  readonly #rests = new Map<KeyAddress, Rest>();

  constructor(random: Random) {
    this.#random = random;
  }

  /** Until when nobody should load the key; `longAgo` if its last load did not fail. */
  restsUntil(address: KeyAddress): Instant {
    return this.#rests.get(address)?.until ?? longAgo;
  }

  worked(address: KeyAddress): void {
    this.#rests.delete(address);
  }

  /** @param restMs the longest rest. It is shortened at random: keys must not wake together */
  failed(address: KeyAddress, restMs: Duration, now: Instant): void {
    const failures = (this.#rests.get(address)?.failures ?? 0) + 1;
    this.#rests.delete(address);
    if (this.#rests.size >= limits.restingKeysMax) {
      for (const oldest of this.#rests.keys()) {
        this.#rests.delete(oldest);
        break;
      }
    }
    const most = Math.min(restMs, firstRestMs * 4 ** (failures - 1));
    const until = after(now, most * (0.5 + this.#random.float() / 2));
    this.#rests.set(address, { failures, until });
  }
}
