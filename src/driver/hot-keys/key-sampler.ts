// Estimates each key's share of a node's load. It samples a few thousand requests a second,
// regardless of traffic, and tracks only the heaviest keys. Hot path: `npm run bench -- engine`.

import { hash32 } from "../../base/hash.js";
import { Random } from "../../base/random.js";
import { SpaceSaving } from "../../base/space-saving.js";
import type { ResolvedNamespace } from "../../model/shard-store.js";

/** A key's usage during an interval. */
export type KeyUsage = {
  readonly namespace: string;
  readonly key: Uint8Array;
  reads: number;
  writes: number;
  /** Reads served by near caches. */
  nearReads: number;
  /** Bytes of the values read and written here. */
  bytes: number;
  /** The key's cost to the node, in units of one small request. */
  cost: number;
};

/** The number of counters. Any key with more than 1/64 of the load is detected. */
const capacity = 64;
/** After this many samples, the sampling interval doubles. */
const samplesPerStep = 1024;
/** Bytes of a value that cost as much as a small request. */
const bytesPerUnit = 8192;
/** A key's bytes are copied only after this many samples, since most keys never recur. */
const samplesToStoreKey = 2;

type SampledKey = Omit<KeyUsage, "key"> & { key: Uint8Array | undefined; samples: number };

export class KeySampler {
  readonly #heaviest = new SpaceSaving(capacity);
  readonly #uses: SampledKey[] = [];
  readonly #random = new Random(1);
  /**
   * One in this many requests is sampled. The gaps are random, to avoid aliasing with periodic
   * clients.
   */
  #interval = 1;
  #skip = 1;
  #samples = 0;
  #cost = 0;

  /** Whether to sample this request. Call this once per request. */
  shouldSample(): boolean {
    return --this.#skip <= 0;
  }

  /** Samples a read that {@link shouldSample} has selected. @param bytes the size of the value */
  read(namespace: ResolvedNamespace, key: Uint8Array, bytes: number): void {
    this.#sample(namespace, key, "reads", bytes);
  }

  /** Samples a write. */
  write(namespace: ResolvedNamespace, key: Uint8Array, bytes: number): void {
    this.#sample(namespace, key, "writes", bytes);
  }

  /** Adds bytes to a request that was already counted. They are not sampled. */
  addBytes(namespace: ResolvedNamespace, key: Uint8Array, bytes: number): void {
    const cost = bytes / bytesPerUnit;
    const at = this.#indexOf(namespace, key);
    this.#cost += cost;
    this.#heaviest.add(at, cost);
    const use = this.#uses[at];
    if (use === undefined) return;
    use.bytes += bytes;
    use.cost += cost;
    use.key ??= key.slice();
  }

  /** Counts near cache hits, which cost the node nothing but add to the key's weight. */
  recordNearHits(namespace: ResolvedNamespace, key: Uint8Array, reads: number): void {
    const at = this.#indexOf(namespace, key);
    this.#heaviest.add(at, reads);
    const use = this.#uses[at];
    if (use === undefined) return;
    use.nearReads += reads;
    use.key ??= key.slice();
  }

  /** Returns and resets the usage by key and the total cost of all requests. */
  drain(): { readonly uses: readonly KeyUsage[]; readonly cost: number } {
    const uses = this.#uses.filter((use): use is SampledKey & KeyUsage => use.key !== undefined);
    const cost = this.#cost;
    this.#heaviest.clear();
    this.#uses.length = 0;
    this.#cost = 0;
    this.#samples = 0;
    // Start with the interval that would have suited the last window, and double from there.
    this.#interval = Math.max(1, this.#interval >> 1);
    return { uses, cost };
  }

  #sample(
    namespace: ResolvedNamespace,
    key: Uint8Array,
    kind: "reads" | "writes",
    bytes: number,
  ): void {
    const weight = this.#interval;
    this.#skip = weight === 1 ? 1 : this.#random.between(1, 2 * weight - 1);
    if (++this.#samples % samplesPerStep === 0) this.#interval *= 2;
    const cost = weight * (1 + bytes / bytesPerUnit);
    this.#cost += cost;
    const at = this.#indexOf(namespace, key);
    this.#heaviest.add(at, cost);
    const use = this.#uses[at];
    if (use === undefined) return;
    use[kind] += weight;
    use.bytes += weight * bytes;
    use.cost += cost;
    // The caller may reuse the bytes of the key.
    if (++use.samples === samplesToStoreKey) use.key ??= key.slice();
  }

  #indexOf({ id, name }: ResolvedNamespace, key: Uint8Array): number {
    const hash = hash32(key, id);
    const existing = this.#heaviest.find(hash);
    if (existing >= 0) return existing;
    const at = this.#heaviest.take(hash);
    const none = { reads: 0, writes: 0, nearReads: 0, bytes: 0, cost: 0, samples: 0 };
    this.#uses[at] = { namespace: name, key: undefined, ...none };
    return at;
  }
}
