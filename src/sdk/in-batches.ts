// Limits the concurrency of multi-key calls such as `getMany` and `setMany`.

import { checkedArray } from "./item-fields.js";
import { settle, toCacheError, withResults } from "./partial-failure.js";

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

/**
 * Reads every item. After a failure, no further batch starts, since each could take a timeout.
 * @throws {CacheError} the first error, with a value or an error for each item
 */
export async function readAll<Item, Value>(
  all: readonly Item[],
  read: (item: Item) => Promise<Value>,
): Promise<Value[]> {
  let started: Promise<Value>[] = [];
  try {
    return await inBatches(all, (batch) => {
      const running = batch.map((item) => read(item));
      started = started.length === 0 ? running : started.concat(running);
      return Promise.all(running);
    });
  } catch (reason) {
    if (started.length === 0) throw reason;
    const error = toCacheError(reason);
    const unread = all.slice(started.length).map(() => error);
    throw withResults(error, [...(await settle(started)), ...unread]);
  }
}
