// Buffers item accesses and applies them to the eviction policy of a large cache in batches. Each
// access touches scattered memory, and batching lets the CPU overlap the cache misses.
// Hot path: `npm run bench -- engine`.

import type { Handle, ItemAccess } from "./item-access.js";

/** Accesses per batch. With more, the first items would drop out of the CPU cache. */
export const accessesMax = 64;

/** Scratch space for prefetching. */
const neighbours = new Uint32Array(2 * accessesMax);

/** A buffer of accessed items and their key hashes, in access order. */
export class AccessBuffer {
  readonly items = new Uint32Array(accessesMax);
  readonly hashes = new Uint32Array(accessesMax);
  count = 0;
  /**
   * The values read by {@link AccessBuffer.prefetch}, stored so that the compiler keeps the reads.
   */
  fetched = 0;

  get isFull(): boolean {
    return this.count === accessesMax;
  }

  record(item: Handle, hash: number): void {
    this.items[this.count] = item;
    this.hashes[this.count++] = hash;
  }

  /** Updates the buffer after an item is relocated. */
  onMoved(from: Handle, to: Handle): void {
    for (let i = 0; i < this.count; i++) if (this.items[i] === from) this.items[i] = to;
  }

  /** Visits the items in access order. */
  visitAll(use: (item: Handle) => void): void {
    for (let i = 0; i < this.count; i++) use(this.items[i]!);
  }

  /**
   * Prefetches the list neighbours of all items into the CPU cache. The second loop is tight, so
   * that its loads overlap.
   */
  prefetch(items: ItemAccess): void {
    const { count } = this;
    for (let i = 0; i < count; i++) {
      const item = this.items[i]!;
      neighbours[2 * i] = items.colder(item) || item;
      neighbours[2 * i + 1] = items.hotter(item) || item;
    }
    let fetched = 0;
    for (let i = 0; i < 2 * count; i++) fetched ^= items.colder(neighbours[i]!);
    this.fetched = fetched;
  }
}
