// Collects, on a primary, the confirmations of client-side (near) caches that they have applied one
// invalidation. Hundreds of invalidations may each wait for thousands of near caches, so there is
// no object per pair.

import { distantPast, type Instant } from "../../base/time.js";
import type { DeliveryAck } from "./delivery-message.js";
import type { NearCacheListener } from "./subscriptions.js";

const unconfirmed = -1;

export class NearAcks {
  readonly #elapsedMs: () => number;
  readonly #onComplete: () => void;
  #names: readonly string[];
  #lapsesAt: readonly Instant[];
  #times: number[];
  #pending: number;
  /** No unconfirmed near cache expires before this time. */
  #nextLapseAt: number = distantPast;

  /** @param onComplete called when the last missing confirmation arrives */
  constructor(
    listeners: readonly NearCacheListener[],
    elapsedMs: () => number,
    onComplete: () => void,
  ) {
    this.#elapsedMs = elapsedMs;
    this.#onComplete = onComplete;
    this.#names = listeners.map(({ name }) => name);
    this.#lapsesAt = listeners.map(({ lapsesAt }) => lapsesAt);
    this.#times = listeners.map(() => unconfirmed);
    this.#pending = listeners.length;
  }

  /** Records the confirmation of the listener at an index. */
  confirm(index: number): void {
    if (this.#times[index] !== unconfirmed) return;
    this.#settle(index);
    if (this.#pending === 0) this.#onComplete();
  }

  /** The number of near caches that have neither confirmed nor expired. */
  pendingAt(now: Instant): number {
    if (now < this.#nextLapseAt) return this.#pending;
    this.#nextLapseAt = Number.POSITIVE_INFINITY;
    this.#lapsesAt.forEach((lapsesAt, index) => {
      if (this.#times[index] !== unconfirmed) return;
      if (now >= lapsesAt) this.#settle(index);
      else this.#nextLapseAt = Math.min(this.#nextLapseAt, lapsesAt);
    });
    return this.#pending;
  }

  /** Returns the result and frees the arrays, since an unresponsive subscriber retains this. */
  finish(): DeliveryAck[] {
    const acks = this.#names.map((name, index) => {
      const ms = this.#times[index];
      return { name, ms: ms === unconfirmed ? undefined : ms };
    });
    this.#names = [];
    this.#lapsesAt = [];
    this.#times = [];
    return acks;
  }

  #settle(index: number): void {
    this.#times[index] = this.#elapsedMs();
    this.#pending--;
  }
}
