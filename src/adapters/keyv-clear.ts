// Keeps Keyv 6's `clear()` from deleting rows. Its bridge adapter owns the namespace and separator,
// and clears by passing each `entry[0]` of the store's iterator to `delete`. For a listing it
// destructures the entries instead, so only the keys of `clear()` carry the marker.

import { randomUUID } from "node:crypto";

/** A suffix, because the bridge selects keys by their prefix. */
const marker = `:clear:${randomUUID()}`;

export function bridgeEntry<Value>(key: string, value: Value): [string, Value] {
  const entry: [string, Value] = [key + marker, value];
  return Object.defineProperty(entry, Symbol.iterator, { value: () => [key, value].values() });
}

/** The key that `clear()` is removing, or undefined for any other delete. */
export function clearedKey(key: string): string | undefined {
  return key.endsWith(marker) ? key.slice(0, -marker.length) : undefined;
}
