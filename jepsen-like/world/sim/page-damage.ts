// Damages a collection as bugs of earlier releases did: its item stays, but pages are missing.

import { fromUtf8 } from "../../../src/base/bytes.js";
import type { CacheShardStore } from "../../../src/core/cache/shard-store.js";
import type { ShardStore } from "../../../src/model/shard-store.js";

/** A leaf has the elements, so it is longer than this. The pages above it are shorter. */
const leafBytesMin = 500;

/** Removes the leaves of the collection with this key, if the store has it. */
export function removePages(store: ShardStore, key: string): void {
  const state = (store as CacheShardStore).inspect();
  for (const item of [...state.all()]) {
    if (!state.isPage(state.ownerOf(item), item)) continue;
    const root = state.pages.of(state.items.key(item))?.root;
    const isLeaf = state.items.value(item).length >= leafBytesMin;
    if (isLeaf && root !== undefined && fromUtf8(root) === key) state.remove(item, false);
  }
}
