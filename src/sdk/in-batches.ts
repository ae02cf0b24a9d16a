// Limits the concurrency of multi-key calls such as `getMany` and `setMany`.

import { checkedArray } from "./item-fields.js";

/** The maximum number of keys in flight per call. More would only queue locally. */
const batchSize = 4096;

/** Processes a long list in batches. Returns the results in order. */
export async function inBatches<Item, Result>(
  all: readonly Item[],
  work: (batch: readonly Item[]) => Promise<Result[]>,
): Promise<Result[]> {
  if (checkedArray("keys", all).length <= batchSize) return work(all);
  const results: Result[] = [];
  for (let from = 0; from < all.length; from += batchSize) {
    for (const one of await work(all.slice(from, from + batchSize))) results.push(one);
  }
  return results;
}
