// The interface through which the hash index reads a shard's items.
// Hot path: `npm run bench -- engine`.

import type { Handle } from "../eviction/item-access.js";

/** Called rarely, since each call may miss the CPU cache. */
export interface IndexedItems {
  /** The hash of its key: an unsigned 32-bit integer. */
  computeHash(item: Handle): number;
  /** The shard time at which an item may be removed, after its grace period; 0 means never. */
  endsAt(item: Handle): number;
}
