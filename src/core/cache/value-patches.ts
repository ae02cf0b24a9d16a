// Applies the changes that edit a large value instead of replacing it (PROTOCOL §16).
//
// Invariant: a patch gives the result of the equivalent set, or leaves no item. Only a replica that
// is being filled or rolled back lacks the base, and it gets the item later with the patch applied.

import { emptyBytes } from "../../base/bytes.js";
import type { GroupChange, PatchChange } from "../../model/data-record.js";
import { limits } from "../../model/limits.js";
import { editedValue, lengthAfter } from "../../model/value-edits.js";
import { type Handle, none } from "./eviction/item-access.js";
import type { ItemContent } from "./item/item-extras.js";
import type { ItemLayout } from "./item/item-layout.js";
import { valueLengthOf } from "./item/item-parts.js";
import { hashOf } from "./key-hash.js";
import type { Namespace } from "./namespace.js";
import type { ShardState } from "./shard-state.js";

/** What a patch writes over its base. Nodes differ in the size from which an item is large. */
export function patchedContent(items: ItemLayout, base: Handle, change: PatchChange): ItemContent {
  const { edits } = change;
  if (!items.isLarge(base)) return { value: editedValue(items.value(base), edits), ...change };
  const length = lengthAfter(items.large.valueLength(base), edits);
  const patch = { edits, length, tailBytes: items.large.tailBytes(base, length) };
  return { value: emptyBytes, patch, ...change };
}

/** Turns each patch whose base is here into a set. Changes nothing. */
export function resolvePatches(
  state: ShardState,
  namespace: Namespace,
  changes: readonly GroupChange[],
): GroupChange[] {
  const { items } = state;
  return changes.map((change) => {
    if (change.kind !== "patch") return change;
    const base = state.find(namespace, change.key);
    // ⚑ patch-needs-its-base
    if (base === none || items.version(base) !== change.base) return change;
    if (lengthAfter(valueLengthOf(items, base), change.edits) > limits.valueBytesMax) return change;
    return { ...patchedContent(items, base, change), kind: "set", key: change.key };
  });
}

/** Applies a patch whose base is not here. Any other version of the item is outdated by it. */
export function skipPatch(state: ShardState, namespace: Namespace, key: Uint8Array): void {
  // The tables must equal those of the replicas that have the item.
  // ⚑ skipped-patch-ends-load
  state.leases.end(hashOf(namespace.id, key));
  const item = state.find(namespace, key);
  if (item !== none) state.remove(item, false);
}
