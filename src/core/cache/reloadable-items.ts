// Distinguishes reloadable items, which can be loaded from the database again, from irreplaceable
// ones, which may exist only in the cache. Automatic cleanup may remove only the former
// (PROTOCOL §14).

import { type Handle, none } from "./eviction/item-access.js";
import type { Namespace } from "./namespace.js";
import type { ShardState } from "./shard-state.js";

/** Whether the item may exist nowhere else, because it is unevictable or unflushed. */
export function isIrreplaceable(state: ShardState, namespace: Namespace, item: Handle): boolean {
  if (item === none) return false;
  return namespace.pins(state.items.expiresAt(item)) || state.isDirty(namespace, item);
}

/** Whether {@link isIrreplaceable} may hold for any item of the namespace. */
export function mayHaveIrreplaceableItems({ dirty }: ShardState, namespace: Namespace): boolean {
  return namespace.mayRefuse || dirty.sizeOf(namespace.id).items > 0;
}

/** Only write-behind fences a namespace, and the fence invalidates all earlier items. */
export function marksClientLoads({ dirty }: ShardState, { id }: Namespace): boolean {
  return dirty.isFenced(id);
}

/**
 * Whether a client's loader stored this item of a write-behind namespace. A loader may return a
 * default or a derived value, so a write that builds on it would corrupt the row.
 */
export function isClientLoaded(state: ShardState, namespace: Namespace, item: Handle): boolean {
  if (item === none || !marksClientLoads(state, namespace)) return false;
  return state.items.optionalFields(item).isLoaded === true;
}

/** With `link=writes`, the repeat of a write must tell loaded values from written ones. */
function marksAllLoads({ rules }: ShardState, { settings }: Namespace): boolean {
  return rules.forwardsWrites?.(settings.name) === true;
}

/** Whether it is certain that a write stored this item, and not a load. */
export function isWritten(state: ShardState, namespace: Namespace, item: Handle): boolean {
  if (item === none || !marksAllLoads(state, namespace)) return false;
  return state.items.optionalFields(item).isLoaded !== true;
}
