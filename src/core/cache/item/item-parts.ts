// Reads parts of an item, at a cost that does not depend on the size of its value.

import { pooledCopy } from "../../../base/byte-pool.js";
import type { Handle } from "../eviction/item-access.js";
import type { StoredFields } from "./item-extras.js";
import type { ItemLayout } from "./item-layout.js";

export function valueLengthOf(items: ItemLayout, item: Handle): number {
  if (items.isLarge(item)) return items.large.valueLength(item);
  items.locate(item);
  return items.length;
}

/** A short-lived copy of a part of the value. The bounds are clamped, like those of `slice`. */
export function valueRangeOf(
  items: ItemLayout,
  item: Handle,
  start: number,
  end: number,
): Uint8Array {
  const to = Math.min(end, valueLengthOf(items, item));
  const from = Math.min(start, to);
  if (items.isLarge(item)) return items.large.range(item, from, to);
  return pooledCopy(items.source, items.start + from, items.start + to);
}

/** The item's fields apart from its value. */
export function metadataOf(items: ItemLayout, item: Handle): Omit<StoredFields, "value"> {
  const { tags, optionalFields } = items.extras(item);
  // Every increment calls this, and spreading objects is slow.
  return {
    version: items.version(item),
    stamp: items.stamp(item),
    expiresAt: items.expiresAt(item),
    tags,
    insync: items.insync(item),
    graceMs: optionalFields.graceMs,
    sourceVersion: optionalFields.sourceVersion,
    pages: optionalFields.pages,
    isLoaded: optionalFields.isLoaded,
  };
}
