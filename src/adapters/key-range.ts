// Lists the keys with a given prefix in batches, and says what removing them would destroy.
// Frameworks use prefixes to share a namespace.

import type { Key, NamespaceClient } from "../sdk/index.js";

/** The number of keys processed per batch. */
export const batchSizeMax = 500;

/** Yields batches of the keys with a prefix. A key may appear twice during a shard split. */
export async function* keyBatches<Value>(
  items: NamespaceClient<Value>,
  prefix: string,
): AsyncGenerator<readonly Key[], void, undefined> {
  let batch: Key[] = [];
  for await (const key of items.keys({ prefix })) {
    batch.push(key);
    if (batch.length < batchSizeMax) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}

/** Whether a delete also removes a row from the database. */
export function deletesRows<Value>({ rules }: NamespaceClient<Value>): boolean {
  return (rules?.origin?.writePolicy ?? "cache") !== "cache";
}

/** Whether invalidating the namespace's keys may destroy items that exist nowhere else. */
export function mayHaveOnlyCopies<Value>(items: NamespaceClient<Value>): boolean {
  return items.rules === undefined || (items.rules.eviction !== undefined && !deletesRows(items));
}
