// Simulates every eviction algorithm on a sample of keys, and scores them so that the adaptive
// policy can choose one. Hot path: `npm run bench -- hit-ratio`.

import { mix32 } from "../../../base/hash.js";
import type { EvictionAlgorithm } from "./algorithm.js";
import { ArcAlgorithm } from "./arc.js";
import { FrequencySketch } from "./frequency-sketch.js";
import type { ItemAccess } from "./item-access.js";
import { LruAlgorithm } from "./lru.js";
import { S3FifoAlgorithm } from "./s3fifo.js";
import { type AlgorithmContext, SegmentedOrder } from "./segmented-order.js";
import { ShadowCache } from "./shadow-cache.js";
import { TinyLfuAlgorithm } from "./tinylfu.js";

/** If a cache has more than twice as many items, its shadows hold at least about this many keys. */
const sampledKeys = 1024;

/** The number of recent evictions that each shadow cache remembers. */
export const evictionsRetained = 1024;

/** Makes the sample independent of other uses of the same hash. */
const sampleSalt = 0x5bd1e995;

type Candidate = {
  readonly needsGhosts: boolean;
  /** Creates the algorithm for a shadow, or for the real cache with the shadow's as `model`. */
  readonly make: (context: AlgorithmContext, model?: EvictionAlgorithm) => EvictionAlgorithm;
};

/**
 * Each algorithm is best for some workload. The second handles cyclic access, where the others
 * evict every key before its next request.
 */
const candidates: readonly Candidate[] = [
  { needsGhosts: false, make: ({ segments, sketch }) => new TinyLfuAlgorithm(segments, sketch) },
  {
    needsGhosts: false,
    make: ({ segments, sketch }) => new TinyLfuAlgorithm(segments, sketch, { lead: 2 }),
  },
  {
    needsGhosts: true,
    make: ({ segments, ghosts }, model) =>
      new S3FifoAlgorithm(segments, ghosts, model instanceof S3FifoAlgorithm ? model : undefined),
  },
  {
    needsGhosts: true,
    make: ({ segments, ghosts }, model) =>
      new ArcAlgorithm(segments, ghosts, model instanceof ArcAlgorithm ? model : undefined),
  },
  { needsGhosts: false, make: ({ segments }) => new LruAlgorithm(segments) },
];
const tinyLfuIndex = 0;
const lruIndex = 4;

/** The number of subsets of the algorithms. A subset is a bit mask. */
export const voterSets = 2 ** candidates.length;

/**
 * How far an algorithm may trail in hits before it loses weight, as a fraction of a full shadow's
 * keys.
 */
const lagFraction = 0.005;
/** A lead of a few hits may be noise, however small the cache. */
const lagMin = 4;
/** A cap on how far an algorithm can trail the best, so that old history is forgotten. */
const historyFactor = 2;
/** The weight multiplier of the initially preferred algorithm. */
const favouredWeight = 5;
/**
 * Frequencies are meaningful only if this fraction of the first keys was requested again. Otherwise
 * the latest keys are the best guess.
 */
const repeatFraction = 0.01;

/** The hits by which an algorithm must lead to take over in a large cache. Fewer may be noise. */
const leadMin = 8;

export class ShadowCaches {
  /** The current algorithm for large caches, as an index into `candidates`. */
  best = 0;
  /** In a miniature cache, the number of real keys that each key stands for. */
  weight = 1;
  #items = 0;
  readonly #shadows: readonly ShadowCache[];
  readonly #sketch = new FrequencySketch();
  /** Hits of each shadow cache. Only differences count. */
  readonly #scores = new Float64Array(candidates.length);
  /** Keys whose miss was scored, so that the following write must not be scored again. */
  readonly #missed = new Set<number>();
  /** The algorithm with the highest score. */
  #leader = 0;
  /** Requests for known keys before anything was evicted. */
  #repeated = 0;
  /** The initially preferred algorithm. */
  #favoured = tinyLfuIndex;
  /** The algorithm with the highest voting weight. */
  #heaviest = tinyLfuIndex;
  readonly #weights = new Float64Array(voterSets);
  #areWeightsValid = false;
  /** The sampling rate of the shadow caches. */
  #rate = 1;
  /** The total number of keys evicted from shadow caches. */
  evictions = 0;
  readonly #evicted = new Uint32Array(evictionsRetained);

  constructor() {
    const onEvicted = (hash: number) => {
      if (this.evictions === 0) this.#onFirstEviction();
      this.#evicted[this.evictions++ % evictionsRetained] = hash;
    };
    this.#shadows = candidates.map(({ needsGhosts, make }) => {
      const order = (keys: ItemAccess) =>
        new SegmentedOrder(keys, { ghosts: needsGhosts, sketch: false }, (context) =>
          make({ ...context, sketch: this.#sketch }),
        );
      return new ShadowCache(order, onEvicted);
    });
  }

  get tableBytes(): number {
    return this.#shadows.reduce((sum, one) => sum + one.tableBytes, this.#sketch.tableBytes);
  }

  /** Creates the algorithms for a real cache, indexed like the shadow caches. */
  createAlgorithms(context: AlgorithmContext): readonly EvictionAlgorithm[] {
    return candidates.map(({ make }, index) =>
      make(context, this.#shadows[index]?.order.algorithm),
    );
  }

  /** Adds a key that the order already holds, with its frequency. */
  addExisting(hash: number, bytes: number, frequency: number): void {
    const requests = frequency > 1 ? frequency : 0;
    for (let estimate = this.#sketch.estimate(hash); estimate < requests; estimate++) {
      this.#sketch.add(hash);
    }
    for (const shadow of this.#shadows) shadow.seed(hash, bytes, frequency);
    if (frequency > 1) this.#repeated++;
  }

  /** Updates the order's item count. With more keys, the sampling rate drops. */
  setItemCount(count: number): void {
    this.#items = count;
    if (count * this.#rate > sampledKeys * 2) {
      this.#rate /= 2;
      for (const shadow of this.#shadows) shadow.retain((hash) => this.isSampled(hash));
    } else if (this.#rate < 1 && count * this.#rate < sampledKeys / 2) {
      this.#rate *= 2;
    }
    this.#sketch.ensure(Math.ceil(count * this.#rate));
  }

  /** Records a request for a sampled key. `capacity` is the order's size in bytes. */
  recordRequest(hash: number, bytes: number, capacity: number): void {
    this.#sketch.add(hash);
    const sampled = capacity * this.#rate;
    const isScored = this.#missed.size > 0 && this.#missed.delete(hash | 0);
    let hits = 0;
    for (let i = 0; i < this.#shadows.length; i++) {
      if (!this.#shadows[i]!.request(hash, bytes, sampled)) continue;
      if (!isScored) this.#scores[i]!++;
      hits++;
    }
    if (hits > 0 && this.evictions === 0) this.#repeated++;
    // A request that hits in all shadow caches, or in none, does not distinguish the algorithms.
    if (hits > 0 && hits < this.#shadows.length) this.#evaluate();
  }

  /** Credits the algorithms that would have kept a sampled key, even if it is never rewritten. */
  recordMiss(hash: number): void {
    if (this.evictions === 0 || this.#missed.has(hash | 0)) return;
    const voters = this.votersFor(hash);
    if (voters === 0) return;
    if (this.#missed.size >= sampledKeys) this.#missed.clear();
    this.#missed.add(hash | 0);
    for (let i = 0; i < this.#scores.length; i++) this.#scores[i]! += (voters >>> i) & 1;
    this.#evaluate();
  }

  /** Records the removal of a sampled key other than by eviction. */
  recordRemoval(hash: number): void {
    for (const shadow of this.#shadows) shadow.remove(hash);
  }

  get samplesAllKeys(): boolean {
    // A miniature of a large cache follows a single algorithm, like the cache that it models.
    return this.#rate === 1 && this.#items * (this.weight - 1) <= sampledKeys * 2;
  }

  /** The hash of one of the last {@link evictionsRetained} keys that left a shadow. */
  evictedHash(number: number): number {
    return this.#evicted[number % evictionsRetained]!;
  }

  /** The set of algorithms whose shadows hold the key. */
  votersFor(hash: number): number {
    let set = 0;
    for (let i = 0; i < this.#shadows.length; i++) if (this.#shadows[i]!.has(hash)) set |= 1 << i;
    return set;
  }

  /** The voting weight of each set of algorithms. */
  weights(): Float64Array {
    if (this.#areWeightsValid) return this.#weights;
    this.#areWeightsValid = true;
    const scores = this.#scores;
    const lag = lagMin + lagFraction * this.#shadows[this.#leader]!.size;
    const individual = Array.from(scores, (score, rule) => {
      const weight = Math.exp((score - scores[this.#leader]!) / lag);
      return rule === this.#favoured ? weight * favouredWeight : weight;
    });
    this.#heaviest = individual.indexOf(Math.max(...individual));
    for (let set = 1; set < voterSets; set++) {
      const last = 31 - Math.clz32(set);
      this.#weights[set] = this.#weights[set ^ (1 << last)]! + individual[last]!;
    }
    return this.#weights;
  }

  /** The estimated number of recent requests for a sampled key. */
  frequency(hash: number): number {
    return this.#sketch.estimate(hash);
  }

  /** Whether the set includes the highest-weighted algorithm. */
  includesHeaviest(set: number): boolean {
    return ((set >>> this.#heaviest) & 1) === 1;
  }

  /** Visits the hashes in the highest-weighted algorithm's shadow cache, in eviction order. */
  visitHeaviest(visit: (hash: number) => boolean): void {
    const shadow = this.#shadows[this.#heaviest]!;
    shadow.order.visit((key) => visit(shadow.keyHash(key)));
  }

  isSampled(hash: number): boolean {
    return this.#rate === 1 || mix32(hash ^ sampleSalt) < this.#rate * 0x1_0000_0000;
  }

  checkInvariants(): void {
    for (const shadow of this.#shadows) shadow.checkInvariants();
  }

  /** Called when the cache first becomes full. */
  #onFirstEviction(): void {
    const isRepeated = this.#repeated >= repeatFraction * this.#shadows[tinyLfuIndex]!.size;
    this.#favoured = isRepeated ? tinyLfuIndex : lruIndex;
    this.#leader = this.#favoured;
    this.best = this.#favoured;
    this.#areWeightsValid = false;
  }

  #evaluate(): void {
    const scores = this.#scores;
    for (let i = 0; i < scores.length; i++)
      if (scores[i]! > scores[this.#leader]!) this.#leader = i;
    const leader = scores[this.#leader]!;
    const min = leader - leadMin - historyFactor * this.#shadows[this.#leader]!.size;
    for (let i = 0; i < scores.length; i++) if (scores[i]! < min) scores[i] = min;
    this.#areWeightsValid = false;
    if (leader - scores[this.best]! > leadMin) this.best = this.#leader;
  }
}
