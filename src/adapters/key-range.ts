// Lists the keys with a given prefix in batches. Frameworks use prefixes to share a namespace.

import type { Key, NamespaceClient } from "../sdk/index.js";

/** The number of keys processed per batch. */
export const portionMax = 500;

/** Yields batches of the keys with a prefix. A key may appear twice during a shard split. */
export async function* portionsOf<Value>(
  items: NamespaceClient<Value>,
  prefix: string,
): AsyncGenerator<readonly Key[], void, undefined> {
  let portion: Key[] = [];
  for await (const key of items.keys({ prefix })) {
    portion.push(key);
    if (portion.length < portionMax) continue;
    yield portion;
    portion = [];
  }
  if (portion.length > 0) yield portion;
}
