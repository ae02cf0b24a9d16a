// Tracks the sizes of a namespace's large items in one shard, to find the largest without a full
// scan. The overhead is a few bytes per 16 KiB.

import { largeItemBytes } from "../model/statistics/item-sample.js";

export class LargeSizes {
  /** Footprints by hash. Of two items at one hash, the one written last counts. */
  readonly sizes = new Map<number, number>();
  /** Σ of them. */
  bytes = 0;

  /** An item has another footprint. 0 = it was not there, or is gone. */
  change(hash: number, before: number, after: number): void {
    if (before < largeItemBytes && after < largeItemBytes) return;
    this.bytes -= this.sizes.get(hash) ?? 0;
    if (after < largeItemBytes) {
      this.sizes.delete(hash);
      return;
    }
    this.sizes.set(hash, after);
    this.bytes += after;
  }
}
