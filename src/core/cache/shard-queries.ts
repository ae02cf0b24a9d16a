// Read-only lookups in a shard: the items with a key hash, and its latest invalidation.

import type { Sequence } from "../../model/ids.js";
import { type Handle, none } from "./eviction/item-access.js";
import type { ShardState } from "./shard-state.js";

/** Fills `out` with the items with this hash: usually one at most. */
export function itemsAt(state: ShardState, hash: number, out: Handle[]): void {
  out.length = 0;
  for (let item = state.index.seek(hash); item !== none; item = state.index.next()) {
    if (state.items.computeHash(item) === hash >>> 0) out.push(item);
  }
}

/** The last record that may have invalidated items of any namespace; 0 means none. */
export function lastInvalidation(state: ShardState): Sequence {
  let newest = 0 as Sequence;
  for (const namespace of state.namespaces.values()) {
    if (namespace.stamps.newest > newest) newest = namespace.stamps.newest;
    if (namespace.droppedAt > newest) newest = namespace.droppedAt;
  }
  return newest;
}
