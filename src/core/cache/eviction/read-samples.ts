// A sample of the reads that this node has served recently. It is sent to the shards' other
// replicas, so that they can identify hot items. Hot path: `npm run bench -- mix`.

import type { ShardId } from "../../../model/ids.js";
import { largeItemBytes } from "../../../model/statistics/item-sample.js";

/** The per-sample limit on reads, applied separately to small and large items. */
const sampledReadsMax = 512;
const firstUsesMax = 2048;

export class ReadSamples {
  readonly #shards = new Uint16Array(sampledReadsMax);
  readonly #hashes = new Uint32Array(sampledReadsMax);
  #count = 0;
  /** Large items are all reported, once each: losing one costs as much as many small ones. */
  readonly #large = new Map<number, ShardId>();
  /** Pairs of shard and hash. An item's first use is what sets it apart from unread items. */
  #firstUses: number[] = [];
  /** One read in this many is sampled, on average. */
  #stride = 1;
  #skips = 0;
  #randomState = 0;

  get size(): number {
    return this.#count + this.#large.size + this.#firstUses.length / 2;
  }

  record(shard: ShardId, hash: number, bytes: number, isFirstUse = false): void {
    if (bytes >= largeItemBytes) {
      if (this.#large.size < sampledReadsMax) this.#large.set(hash, shard);
    } else if (isFirstUse && this.#firstUses.length < 2 * firstUsesMax) {
      this.#firstUses.push(shard, hash);
    } else if (--this.#skips < 0) this.#add(shard, hash);
  }

  /** Returns the hashes of the keys by shard, and begins a new sample. */
  take(): Map<ShardId, number[]> {
    const byShard = new Map<ShardId, number[]>();
    const add = (shard: ShardId, hash: number): void => {
      if (byShard.get(shard)?.push(hash) === undefined) byShard.set(shard, [hash]);
    };
    for (let at = 0; at < this.#count; at++) add(this.#shards[at] as ShardId, this.#hashes[at]!);
    for (const [hash, shard] of this.#large) add(shard, hash);
    const first = this.#firstUses;
    for (let at = 0; at < first.length; at += 2) add(first[at] as ShardId, first[at + 1]!);
    this.#firstUses = [];
    this.#large.clear();
    this.#stride = Math.max(1, Math.floor((this.#stride * this.#count) / sampledReadsMax));
    this.#count = 0;
    this.#skips = 0;
    return byShard;
  }

  #add(shard: ShardId, hash: number): void {
    if (this.#count === sampledReadsMax) this.#downsample();
    this.#shards[this.#count] = shard;
    this.#hashes[this.#count++] = hash;
    // Use random gaps, so that a periodic access pattern cannot hide a key.
    this.#skips = Math.floor(this.#random() * (2 * this.#stride - 1));
  }

  /** Keeps a random one of each pair of reads. */
  #downsample(): void {
    this.#count /= 2;
    for (let at = 0; at < this.#count; at++) {
      const from = 2 * at + Math.floor(2 * this.#random());
      this.#shards[at] = this.#shards[from]!;
      this.#hashes[at] = this.#hashes[from]!;
    }
    this.#stride *= 2;
  }

  #random(): number {
    this.#randomState = (Math.imul(this.#randomState, 0x2c9277b5) + 0x2c564b05) | 0;
    return (this.#randomState >>> 8) / 2 ** 24;
  }
}
