// The per-connection state of a client: its near cache subscription, its load leases, and its share
// of the origin load limit.

import type { NearTerms } from "../model/data-request.js";
import type { CacheService } from "./cache-service.js";
import type { HeldLease } from "./give-back.js";
import type { OneSlots } from "./one-slots.js";

/** One client's connection. Keys are those that the client uses. */
export class ClientConnection {
  readonly #cache: CacheService;
  readonly #slots: OneSlots;

  constructor(cache: CacheService, slots: OneSlots) {
    this.#cache = cache;
    this.#slots = slots;
  }

  /** The terms on which the client's near cache may keep the key's present value. */
  nearTerms(namespace: string, key: Uint8Array): NearTerms | undefined {
    // The client would keep it under the slot of the key, where no change of it is announced.
    const isElsewhere = this.#slots.homeOf(namespace) !== undefined;
    return isElsewhere ? undefined : this.#cache.nearTerms(namespace, key);
  }

  /** Counts reads that the client's near cache answered. */
  noteNearReads(namespace: string, key: Uint8Array, reads: number): void {
    this.#cache.noteNearReads(namespace, this.#slots.stored(namespace, key), reads);
  }

  /** Returns a load lease that the client will not redeem. */
  giveBack({ namespace, key, lease }: HeldLease): void {
    this.#cache.giveBack({ namespace, key: this.#slots.stored(namespace, key), lease });
  }

  /** How many values a second the client may load while it cannot reach the cache. */
  loadRate(namespace: string): number | undefined {
    return this.#cache.loadRate(this, namespace);
  }

  /** The client has left: the others share its part of the budgets. */
  close(): void {
    this.#cache.clientLeft(this);
  }
}
