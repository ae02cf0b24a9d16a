// Damages a collection as bugs of earlier releases did: its item stays, but pages are missing.

import { fromUtf8 } from "../../../src/base/bytes.js";
import type { CacheShardStore } from "../../../src/core/cache/shard-store.js";
import { isPageKey } from "../../../src/model/page-key.js";
import type { ShardStore } from "../../../src/model/shard-store.js";

/** A leaf has the elements, so it is longer than this. The pages above it are shorter. */
const leafBytesMin = 500;

/** Removes the leaves of the collection with this key, if the store has it. */
export function removePages(store: ShardStore, key: string): void {
  const view = (store as CacheShardStore).view();
  const leaves = view.items().filter((item) => {
    if (!isPageKey(item.key) || item.fields.value.length < leafBytesMin) return false;
    const root = view.collectionOf(item);
    return root !== undefined && fromUtf8(root.key) === key;
  });
  for (const leaf of leaves) store.remove(leaf);
}
