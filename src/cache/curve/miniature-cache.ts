// Simulates a namespace at another size by running its eviction policy on a sample of keys. It
// tracks expiry and invalidation itself, since a larger cache would load items at other times.

import type { ShardTime } from "../../model/ids.js";
import type { EvictionPolicy } from "../../model/namespace-config.js";
import { AdaptiveOrder } from "../eviction/adaptive-order.js";
import { createOrder } from "../eviction/create-order.js";
import type { PolicyOrder } from "../eviction/eviction-order.js";
import { type Handle, none } from "../eviction/item-access.js";
import { RuleTrials } from "../eviction/rule-trials.js";
import { ShadowCache } from "../eviction/shadow-cache.js";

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
  readonly #trials: RuleTrials | undefined;
  /** Indexed by key handle. */
  readonly #lifetimes: (Lifetime | undefined)[] = [undefined];
  #swept: Handle = none;
  /**
   * Whether the cache has evicted nothing since it started or grew. If so, a key may be missing
   * only because it was written before then.
   */
  isFilling = true;

  constructor(policy: EvictionPolicy, keysMax: number) {
    const trials = policy === "adaptive" ? new RuleTrials() : undefined;
    this.#trials = trials;
    const evicted = (_hash: number, key: Handle): void => {
      this.isFilling = false;
      this.#lifetimes[key] = undefined;
    };
    this.#keys = new ShadowCache(
      (keys) =>
        trials === undefined ? createOrder(policy, keys) : new AdaptiveOrder(keys, trials),
      evicted,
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
      this.forget(hash);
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

  forget(hash: number): void {
    this.#lifetimes[this.#keys.find(hash)] = undefined;
    this.#keys.forget(hash);
  }

  /** Checks the next few items, and removes the dead ones. */
  sweep(isDead: (lifetime: Lifetime) => boolean): void {
    const lifetimes = this.#lifetimes;
    for (let step = 0; step < sweptPerWrite; step++) {
      this.#swept = this.#swept + 1 < lifetimes.length ? this.#swept + 1 : none;
      const lifetime = lifetimes[this.#swept];
      if (lifetime !== undefined && isDead(lifetime)) this.forget(this.#keys.keyHash(this.#swept));
    }
  }

  /**
   * Sets how many keys each sampled key represents, and removes keys that are no longer sampled.
   */
  resample(weight: number, isSampled: (hash: number) => boolean): void {
    if (this.#trials !== undefined) this.#trials.weight = weight;
    for (let key = 1; key < this.#lifetimes.length; key++) {
      const hash = this.#keys.keyHash(key);
      if (this.#lifetimes[key] !== undefined && !isSampled(hash)) this.forget(hash);
    }
  }
}
