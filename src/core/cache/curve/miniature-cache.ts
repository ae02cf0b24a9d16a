// Simulates a namespace at another size by running its eviction policy on a sample of keys. It
// tracks expiry and invalidation itself, since a larger cache would load items at other times.

import type { ShardTime } from "../../../model/ids.js";
import type { EvictionPolicy } from "../../../model/namespace-config.js";
import { createOrder } from "../eviction/create-order.js";
import type { PolicyOrder } from "../eviction/eviction-order.js";
import { FreshOrder } from "../eviction/fresh-order.js";
import { type Handle, none } from "../eviction/item-access.js";
import { ShadowCache } from "../eviction/shadow-cache.js";
import { ShadowCaches } from "../eviction/shadow-caches.js";

/** The fields that determine an item's lifetime, in its shard's time and sequences. */
export type Lifetime = {
  /** The owner id of the namespace's items in the shard. */
  readonly owner: number;
  readonly stamp: number;
  /** 0 means never. */
  readonly expiresAt: ShardTime;
  readonly tags: readonly string[];
};

/** The items checked per write, so that dead items are freed about as fast as in the real cache. */
const sweptPerWrite = 8;

export class MiniatureCache {
  readonly #keys: ShadowCache<PolicyOrder>;
  readonly #shadows: ShadowCaches | undefined;
  /** Indexed by key handle. */
  readonly #lifetimes: (Lifetime | undefined)[] = [undefined];
  #sweepCursor: Handle = none;
  /**
   * Whether the cache has evicted nothing since it started or grew. If so, a key may be missing
   * only because it was written before then.
   */
  isFilling = true;

  constructor(policy: EvictionPolicy, keysMax: number) {
    const shadows = policy === "adaptive" ? new ShadowCaches() : undefined;
    this.#shadows = shadows;
    const onEvicted = (_hash: number, key: Handle): void => {
      this.isFilling = false;
      this.#lifetimes[key] = undefined;
    };
    this.#keys = new ShadowCache(
      (keys) => (shadows === undefined ? createOrder(policy, keys) : new FreshOrder(keys, shadows)),
      onEvicted,
      keysMax,
    );
  }

  /** The approximate memory usage. */
  get tableBytes(): number {
    return this.#keys.tableBytes + 8 * this.#lifetimes.length;
  }

  /** The lifetime of the item with this hash, even if expired; undefined if absent. */
  lifetimeOf(hash: number): Lifetime | undefined {
    return this.#lifetimes[this.#keys.find(hash)];
  }

  /** Records an access to a cached item with the policy. */
  hit(hash: number): void {
    this.#keys.order.hit(this.#keys.find(hash));
  }

  /** Writes an item, and evicts others to stay within the capacity. */
  write(
    item: { readonly hash: number; readonly bytes: number; readonly lifetime: Lifetime },
    capacity: { readonly bytes: number; readonly items: number },
  ): void {
    const { hash, bytes, lifetime } = item;
    if (bytes > capacity.bytes) {
      this.remove(hash);
      return;
    }
    const keys = this.#keys;
    keys.request(hash, bytes, capacity.bytes, capacity.items);
    this.#lifetimes[keys.find(hash)] = lifetime;
  }

  /** Updates an item's expiry, if it is present. */
  touch(hash: number, expiresAt: ShardTime): void {
    const key = this.#keys.find(hash);
    const lifetime = this.#lifetimes[key];
    if (lifetime !== undefined) this.#lifetimes[key] = { ...lifetime, expiresAt };
  }

  remove(hash: number): void {
    this.#lifetimes[this.#keys.find(hash)] = undefined;
    this.#keys.remove(hash);
  }

  /** Checks the next few items, and removes the dead ones. */
  sweep(isDead: (lifetime: Lifetime) => boolean): void {
    const lifetimes = this.#lifetimes;
    for (let step = 0; step < sweptPerWrite; step++) {
      this.#sweepCursor = this.#sweepCursor + 1 < lifetimes.length ? this.#sweepCursor + 1 : none;
      const lifetime = lifetimes[this.#sweepCursor];
      if (lifetime !== undefined && isDead(lifetime))
        this.remove(this.#keys.keyHash(this.#sweepCursor));
    }
  }

  /**
   * Sets how many keys each sampled key represents, and removes keys that are no longer sampled.
   */
  resample(weight: number, isSampled: (hash: number) => boolean): void {
    if (this.#shadows !== undefined) this.#shadows.weight = weight;
    for (let key = 1; key < this.#lifetimes.length; key++) {
      const hash = this.#keys.keyHash(key);
      if (this.#lifetimes[key] !== undefined && !isSampled(hash)) this.remove(hash);
    }
  }
}
