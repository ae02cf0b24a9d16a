// Makes `clear()` of Keyv 6 safe: it must delete no database rows, and must be queued in an outage.
// Keyv clears by passing each `entry[0]` of the store's iterator to `delete`, so those keys get a
// marker. For a listing it destructures the entries instead, which yields keys without one.

import { randomUUID } from "node:crypto";
import { CacheError } from "../sdk/index.js";
import type { NamespaceClient } from "../sdk/namespace-client.js";

/** A suffix, because the bridge selects keys by their prefix. */
const marker = `:clear:${randomUUID()}`;

/** In characters, so that the tag fits whatever their encoding. */
const namespaceLengthMax = 64;

export function bridgeEntry<Value>(key: string, value: Value): [string, Value] {
  const entry: [string, Value] = [key + marker, value];
  return Object.defineProperty(entry, Symbol.iterator, { value: () => [key, value].values() });
}

/** The key that `clear()` is removing, or undefined for any other delete. */
export function clearedKey(key: string): string | undefined {
  return key.endsWith(marker) ? key.slice(0, -marker.length) : undefined;
}

/** Whether the bridge's `clear()` made the call. An unknown stack counts as a listing. */
export function isCalledByClear(call: Error): boolean {
  return String(call.stack).includes("KeyvBridgeAdapter.clear ");
}

/**
 * The tags by which a queued `clear()` finds an entry, since only tags and keys can be queued.
 * Where no replay is possible, tags would only make the entries stale after a long stop.
 */
export function outageTagsOf(key: string, { rules }: NamespaceClient<unknown>): string[] {
  if (rules?.droppable !== true) return [];
  const end = key.indexOf("::");
  return end > 0 && end <= namespaceLengthMax ? [tagOf(""), tagOf(key.slice(0, end))] : [tagOf("")];
}

/** Returns an error handler that invalidates the Keyv namespace's tag, and so queues it. */
export function queueClear(
  items: NamespaceClient<unknown>,
  namespace: string,
): (error: unknown) => Promise<never> {
  return async (error) => {
    const isOutage = error instanceof CacheError && error.retryable;
    const [outermost = ""] = namespace.split("::");
    if (isOutage && items.rules?.droppable !== false)
      await items.invalidateTags([tagOf(outermost)]);
    throw error;
  };
}

function tagOf(namespace: string): string {
  return `keyv::${namespace}`;
}
