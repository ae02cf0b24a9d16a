// Keeps Keyv's `clear()` to the store's own entries and away from database rows, and queues it in
// an outage. Keyv 6 clears a namespace by passing each `entry[0]` of the store's iterator to
// `delete`, so those keys get a marker. For a listing it destructures the entries instead, which
// yields keys without one.

import { randomUUID } from "node:crypto";
import { CacheError } from "../sdk/index.js";
import type { NamespaceClient } from "../sdk/namespace-client.js";
import { mayHaveOnlyCopies } from "./key-range.js";

type Items = NamespaceClient<unknown>;

/** Suffixes, because the bridge selects keys by their prefix. */
const markers = { entry: `:clear:${randomUUID()}`, outage: `::clear:${randomUUID()}` };

/** In characters, so that the tag fits whatever their encoding. */
const namespaceLengthMax = 64;

/** @param read returns the value for a listing, or throws */
export function bridgeEntry<Value>(key: string, read: () => Value): [string, Value] {
  return markedEntry(key + markers.entry, () => [key, read()]);
}

/** Ends an iteration that an outage has interrupted: a listing fails, and `clear()` deletes it. */
export function outageEntry<Value>(namespace: string, error: unknown): [string, Value] {
  return markedEntry(namespace + markers.outage, () => {
    throw error;
  });
}

function markedEntry<Value>(marked: string, listed: () => [string, Value]): [string, Value] {
  return Object.defineProperties([marked], {
    1: { get: () => listed()[1], enumerable: true },
    [Symbol.iterator]: { value: () => listed().values() },
  }) as unknown as [string, Value];
}

/** The key that `clear()` is removing, or undefined for any other delete. */
export function clearedKey(key: string): string | undefined {
  return key.endsWith(markers.entry) ? key.slice(0, -markers.entry.length) : undefined;
}

/** The Keyv namespace that `clear()` could not list, or undefined for any other delete. */
export function unlistedNamespace(key: string): string | undefined {
  return key.endsWith(markers.outage) ? key.slice(0, -markers.outage.length) : undefined;
}

/**
 * The tags by which `clear()` finds an entry that has no tag of a Keyv namespace. Write-behind
 * rejects tags, and with `eviction=none` no invalidation can be queued.
 */
export function clearTagsOf(key: string, { rules }: Items): string[] {
  if (rules?.droppable !== true) return [];
  const end = key.indexOf("::");
  return end > 0 && end <= namespaceLengthMax ? [tagOf(""), tagOf(key.slice(0, end))] : [tagOf("")];
}

export function isOutage(error: unknown): boolean {
  return error instanceof CacheError && error.retryable;
}

/** Invalidates the Keyv namespace's tag, which the client queues if that fails too. */
export async function queueClear(items: Items, namespace: string): Promise<void> {
  const [outermost = ""] = namespace.split("::");
  // The tag also covers the entries beside a nested namespace.
  const isTooWide = outermost !== namespace && mayHaveOnlyCopies(items);
  if (items.rules?.droppable && !isTooWide) await items.invalidateTags([tagOf(outermost)]);
}

/**
 * Clears a Keyv without a namespace, whose keys have no prefix.
 * @throws {CacheError} INVALID_ARGUMENT if that could remove other programs' unevictable items
 */
export async function clearUnprefixed(items: Items): Promise<void> {
  // The tag is safe in any namespace, and can be queued before the client has connected.
  if (items.rules === undefined) await items.invalidateTags([tagOf("")]);
  const { name, rules } = items;
  // The entries that an origin has loaded have no tag.
  const areTagged = rules?.droppable === true && rules.origin === undefined;
  if (areTagged && (name === "default" || mayHaveOnlyCopies(items))) {
    await items.invalidateTags([tagOf("")]);
  } else if (mayHaveOnlyCopies(items)) {
    throw new CacheError(
      "INVALID_ARGUMENT",
      `clear() cannot tell Keyv's entries from the other unevictable items of namespace ${name}; ` +
        `give Keyv a \`namespace\`, or remove all items with: cachectl namespace flush ${name}`,
    );
  } else {
    await items.invalidateAll().catch(async (error: unknown) => {
      if (isOutage(error)) await queueClear(items, "");
      throw error;
    });
  }
}

function tagOf(namespace: string): string {
  return `keyv::${namespace}`;
}
