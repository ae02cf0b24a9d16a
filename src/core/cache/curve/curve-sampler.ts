// Estimates which hit ratio a namespace would have with more or less memory (its miss ratio curve),
// for `cachectl memory`.
//
// A hash-based sample of its keys runs through miniature caches that are scaled down by the
// sampling rate. Sources: Waldspurger et al., "Efficient MRC Construction with SHARDS" (FAST 2015)
// and "Cache Modeling and Optimization using Miniature Simulations" (ATC 2017).
// Hot path: `npm run bench -- curve`.

import type { ShardTime } from "../../../model/ids.js";
import type { ResolvedNamespace } from "../../../model/shard-store.js";
import {
  type CurveCounts,
  currentScaleIndex,
  curveScales,
} from "../../../model/statistics/miss-curve.js";
import { type Handle, none } from "../eviction/item-access.js";
import { neverFresh } from "../expiry/expirations.js";
import type { ItemLayout } from "../item/item-layout.js";
import { type Lifetime, MiniatureCache } from "./miniature-cache.js";
import { SamplingPace } from "./sampling-pace.js";

type Amount = { readonly bytes: number; readonly items: number };

/** The part of a budget that determines the size of the miniature caches. */
export type SampledBudget = {
  readonly share: Amount;
  readonly held: Amount;
  readonly isUnused: boolean;
  sampler: CurveSampler | undefined;
};

/** A namespace in one of this node's primary shards. */
export type SampledShard = {
  readonly owner: number;
  readonly settings: ResolvedNamespace;
  isOutdated(stamp: number, tags: readonly string[]): boolean;
};

/** The key limit of a miniature cache. The target is half of this, since item sizes change. */
export const miniatureKeysMax = 32_000;

const largestScale = Math.max(...curveScales);
/** Makes the sample independent of the index, which uses the hash's first bits. */
const sampleFactor = 0x9e3779b1;
/** Shrinking a sample to save time must leave at least this many keys at the current size. */
const keysMin = 256;
/** The relative cost of the adaptive policy, which also simulates five candidate algorithms. */
const adaptiveWork = 6;
/** Counts cover the last one to two periods of this length. */
const periodMs = 30 * 60_000;
/** The maximum number of tags per item in miniature caches. */
const tagsRetained = 4;
/** Slots for the keys that have missed and are probably being loaded. */
const loadSlots = 1024;
/** Beyond this many consecutive hits, a hot key's hits are counted but not simulated. */
const streakMax = 4;
const streakSlots = 64;

/** The counters of one period. */
class Period {
  ms = 0;
  reads = 0;
  misses = 0;
  /** The number of reads outside pauses, and how many of them were sampled. */
  observedReads = 0;
  sampledReads = 0;
  /** Whether the real cache has evicted a live item. */
  hasEvicted = false;
  readonly simulatedMisses = new Float64Array(curveScales.length);
}

export class CurveSampler {
  readonly budget: SampledBudget;
  /** The target key count of the largest miniature cache. */
  targetKeys: number;
  readonly pace = new SamplingPace();
  /** One in this many keys is sampled. Always a power of two. */
  #weight = 1;
  #simulated = 0;
  readonly #items: ItemLayout;
  #settings: ResolvedNamespace;
  #miniatures: readonly MiniatureCache[];
  #threshold = 2 ** 32;
  #period = new Period();
  #previousPeriod = new Period();
  /** The last read: −1 if it was not sampled, else a bit for each miniature that missed it. */
  #lastMissed = -1;
  readonly #loading = new Uint32Array(loadSlots);
  readonly #streakHashes = new Uint32Array(streakSlots);
  readonly #streaks = new Uint8Array(streakSlots);
  /** Recently active shards and their clocks, used to determine which items are dead. */
  readonly #shards = new Map<number, { shard: SampledShard; now: ShardTime }>();
  readonly #isDead = (lifetime: Lifetime): boolean => {
    const seen = this.#shards.get(lifetime.owner);
    return seen !== undefined && !isAlive(lifetime, seen.shard, seen.now);
  };

  constructor(parts: {
    readonly budget: SampledBudget;
    readonly settings: ResolvedNamespace;
    readonly items: ItemLayout;
    readonly targetKeys: number;
  }) {
    this.budget = parts.budget;
    this.targetKeys = parts.targetKeys;
    this.#items = parts.items;
    this.#settings = parts.settings;
    this.#miniatures = this.#emptyMiniatures();
  }

  get settings(): ResolvedNamespace {
    return this.#settings;
  }

  /** The approximate memory usage. */
  get tableBytes(): number {
    return this.#miniatures.reduce((sum, one) => sum + one.tableBytes, this.#loading.byteLength);
  }

  /** Records a read. `item` is {@link none} if the real cache missed it. */
  read(shard: SampledShard, hash: number, item: Handle, now: ShardTime): void {
    const period = this.#period;
    period.reads++;
    if (item === none) period.misses++;
    this.#lastMissed = -1;
    if (this.pace.isPaused) return;
    period.observedReads++;
    if (this.#isSampled(hash)) this.#simulateRead(shard, hash, item, now);
  }

  /** Discounts the last read, which is about to be retried. */
  uncount(isHit: boolean): void {
    const period = this.#period;
    period.reads--;
    if (!isHit) period.misses--;
    if (!this.pace.isPaused) period.observedReads--;
    if (this.#lastMissed >= 0) this.#count(this.#lastMissed, -1);
    this.#lastMissed = -1;
  }

  recordWrite(shard: SampledShard, hash: number, item: Handle, now: ShardTime): void {
    if (this.pace.isPaused || !this.#isSampled(hash)) return;
    const slot = hash % loadSlots;
    const isLoad = this.#loading[slot] === hash;
    // The cost of a load was already charged to its read.
    if (isLoad) this.#loading[slot] = 0;
    else if (!this.#beginRequest(shard, hash, now)) return;
    const lifetime = this.#lifetimeOf(shard, item);
    const written = { hash, bytes: this.#items.bytes(item), lifetime };
    for (const [scale, miniature] of this.#miniatures.entries()) {
      // A cache that had the item would not have loaded it.
      if (isLoad && isAlive(miniature.lifetimeOf(hash), shard, now)) continue;
      miniature.sweep(this.#isDead);
      miniature.write(written, this.#capacityAt(scale));
    }
  }

  recordTouch(hash: number, expiresAt: ShardTime): void {
    if (!this.#isSampled(hash)) return;
    for (const miniature of this.#miniatures) miniature.touch(hash, expiresAt);
  }

  /** Records a delete, whether or not the real cache had the key. */
  recordDelete(hash: number): void {
    if (!this.#isSampled(hash)) return;
    for (const miniature of this.#miniatures) miniature.remove(hash);
  }

  /** Records that the real cache has evicted a live item. */
  recordEviction(): void {
    this.#period.hasEvicted = true;
  }

  /** Advances time by `ms`. */
  advance(ms: number): void {
    // Use hysteresis, so that a size near the threshold does not make the sampling rate oscillate.
    const weight = Math.max(this.pace.weightMin, this.#weightFor(0.75 * this.targetKeys));
    if (weight < this.#weight) this.#resample(weight);
    // Do not retain the state of a shard that has left.
    this.#shards.clear();
    this.#period.ms += ms;
    if (this.#period.ms < periodMs) return;
    this.#previousPeriod = this.#period;
    this.#period = new Period();
  }

  counts(): CurveCounts {
    const sum = (select: (period: Period) => number) =>
      select(this.#period) + select(this.#previousPeriod);
    const readsPerWatched =
      sum(({ reads }) => reads) /
      Math.max(
        1,
        sum((one) => one.observedReads),
      );
    // More memory cannot help a cache that evicts nothing. The larger miniatures may claim so,
    // since they still have the keys that it evicted before it was enlarged.
    const hasEvicted = this.#period.hasEvicted || this.#previousPeriod.hasEvicted;
    const usefulScale = (scale: number) =>
      hasEvicted ? scale : Math.min(scale, currentScaleIndex);
    return {
      maxBytes: this.#settings.config.maxBytes,
      observedMs: sum(({ ms }) => ms),
      reads: sum(({ reads }) => reads),
      misses: sum(({ misses }) => misses),
      sampledReads: sum(({ sampledReads }) => sampledReads),
      simulatedMisses: curveScales.map(
        (_, scale) => readsPerWatched * sum((one) => one.simulatedMisses[usefulScale(scale)]!),
      ),
    };
  }

  #isSampled(hash: number): boolean {
    return Math.imul(hash, sampleFactor) >>> 0 < this.#threshold;
  }

  /** The items that fit at this scale. */
  #itemsAt(scale: number): number {
    const { share, held } = this.budget;
    const fitting = held.bytes > 0 ? (scale * share.bytes * held.items) / held.bytes : 0;
    return this.#settings.config.maxItems > 0 ? Math.min(fitting, share.items) : fitting;
  }

  /** The lowest weight with which the largest miniature has at most this many keys. */
  #weightFor(keys: number): number {
    return 2 ** Math.max(0, Math.ceil(Math.log2(this.#itemsAt(largestScale) / keys)));
  }

  #resample(weight: number): void {
    const grows = weight < this.#weight;
    this.#weight = weight;
    this.#threshold = 2 ** 32 / weight;
    for (const miniature of this.#miniatures) {
      miniature.resample(weight, (hash) => this.#isSampled(hash));
      if (grows) miniature.isFilling = true;
    }
  }

  #simulateRead(shard: SampledShard, hash: number, item: Handle, now: ShardTime): void {
    const slot = hash % streakSlots;
    const streak = item !== none && this.#streakHashes[slot] === hash ? this.#streaks[slot]! : 0;
    let missed = 0;
    // Simulating every hit of a sampled hot key would dominate the cost without changing the
    // result.
    if (streak < streakMax || this.#weight === 1) {
      if (!this.#beginRequest(shard, hash, now)) return;
      missed = this.#readMiniatures(shard, hash, item, now);
      this.#streakHashes[slot] = hash;
      this.#streaks[slot] = missed === 0 && item !== none ? Math.min(streak + 1, streakMax) : 0;
    }
    if (item === none) this.#loading[hash % loadSlots] = hash;
    this.#lastMissed = missed;
    this.#count(missed, 1);
  }

  /** Returns a bit for each miniature that missed. */
  #readMiniatures(shard: SampledShard, hash: number, item: Handle, now: ShardTime): number {
    let missed = 0;
    let lifetime: Lifetime | undefined;
    for (let scale = 0; scale < curveScales.length; scale++) {
      const miniature = this.#miniatures[scale]!;
      const retained = miniature.lifetimeOf(hash);
      if (isAlive(retained, shard, now)) {
        miniature.hit(hash);
        continue;
      }
      if (item === none || retained !== undefined || !miniature.isFilling) missed |= 1 << scale;
      // If the real cache has missed, too, the application is going to write the item.
      if (item === none) continue;
      lifetime ??= this.#lifetimeOf(shard, item);
      const bytes = this.#items.bytes(item);
      miniature.write({ hash, bytes, lifetime }, this.#capacityAt(scale));
    }
    return missed;
  }

  #count(missed: number, sign: 1 | -1): void {
    const period = this.#period;
    period.sampledReads += sign;
    for (let scale = 0; missed >>> scale !== 0; scale++) {
      if ((missed >>> scale) & 1) period.simulatedMisses[scale]! += sign * this.#weight;
    }
  }

  /** Applies config changes before a request. Returns whether its key is still sampled. */
  #beginRequest(shard: SampledShard, hash: number, now: ShardTime): boolean {
    if (shard.settings.version > this.#settings.version) this.#configure(shard.settings);
    if (++this.#simulated % streakSlots === 0) this.#streaks.fill(0);
    const seen = this.#shards.get(shard.owner);
    if (seen?.shard === shard) seen.now = now;
    else this.#shards.set(shard.owner, { shard, now });
    const work = this.#settings.config.eviction === "adaptive" ? adaptiveWork : 1;
    this.pace.spend(work, this.#weight, this.#itemsAt(1) / this.#weight >= 2 * keysMin);
    const weight = Math.max(this.pace.weightMin, this.#weightFor(this.targetKeys));
    if (weight > this.#weight) this.#resample(weight);
    return this.#isSampled(hash);
  }

  #configure(settings: ResolvedNamespace): void {
    const [before, { eviction, maxBytes, maxItems }] = [this.#settings.config, settings.config];
    this.#settings = settings;
    if (eviction !== before.eviction) {
      this.#miniatures = this.#emptyMiniatures();
      this.#resample(this.#weight);
    } else if (maxBytes === before.maxBytes && maxItems === before.maxItems) return;
    // The existing counts no longer describe this namespace.
    this.#period = new Period();
    this.#previousPeriod = new Period();
  }

  #emptyMiniatures(): readonly MiniatureCache[] {
    const { eviction } = this.#settings.config;
    return curveScales.map(() => new MiniatureCache(eviction, miniatureKeysMax));
  }

  /** More memory does not raise `max_items`. */
  #capacityAt(scale: number): Amount {
    const { share } = this.budget;
    const items =
      this.#settings.config.maxItems > 0 ? share.items / this.#weight : Number.POSITIVE_INFINITY;
    const bytes = (share.bytes * curveScales[scale]!) / this.#weight;
    return { bytes, items: Math.min(items, 2 * this.targetKeys) };
  }

  #lifetimeOf({ owner }: SampledShard, item: Handle): Lifetime {
    const items = this.#items;
    const expiresAt = items.expiresAt(item);
    return {
      owner,
      stamp: items.stamp(item),
      // Negative entries also save loads.
      expiresAt: expiresAt === neverFresh ? items.endsAt(item) : expiresAt,
      tags: items.isTagged(item) ? items.tags(item).slice(0, tagsRetained) : noTags,
    };
  }
}

const noTags: readonly string[] = [];

function isAlive(lifetime: Lifetime | undefined, shard: SampledShard, now: ShardTime): boolean {
  if (lifetime === undefined) return false;
  const { expiresAt, stamp, tags } = lifetime;
  return (expiresAt === 0 || expiresAt > now) && !shard.isOutdated(stamp, tags);
}
