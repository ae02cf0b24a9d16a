// Tracks the sizes of a namespace's large items in one shard, to find the largest without a full
// scan. The overhead is a few bytes per 16 KiB.

import { largeItemBytes } from "../../model/statistics/item-sample.js";

export class LargeSizes {
  /** Footprints by hash. On a collision, the latest write wins. */
  readonly sizes = new Map<number, number>();
  /** The sum of all sizes. */
  bytes = 0;
  /** An upper bound on item size. */
  bound = 0;
  #isBoundExact = true;

  /** The size of the largest item. Rarely, this scans all of them. */
  largest(): number {
    if (this.#isBoundExact) return this.bound;
    this.#isBoundExact = true;
    this.bound = 0;
    for (const bytes of this.sizes.values()) this.bound = Math.max(this.bound, bytes);
    return this.bound;
  }

  /** Records a change in an item's footprint. 0 means that the item is absent. */
  change(hash: number, before: number, after: number): void {
    if (before < largeItemBytes && after < largeItemBytes) return;
    if (after >= this.bound) this.bound = after;
    else if (before >= this.bound) this.#isBoundExact = false;
    this.bytes -= this.sizes.get(hash) ?? 0;
    if (after < largeItemBytes) {
      this.sizes.delete(hash);
      return;
    }
    this.sizes.set(hash, after);
    this.bytes += after;
  }
}
