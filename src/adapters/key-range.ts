// Lists the keys with a given prefix in batches. Frameworks use prefixes to share a namespace.

import type { Key, NamespaceClient } from "../sdk/index.js";

/** How many keys are worked on at the same time. */
export const portionMax = 500;

/** The keys with a prefix, in portions. A key may come twice while a shard is split. */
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
