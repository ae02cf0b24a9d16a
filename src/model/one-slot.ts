// Namespaces with `one_slot` keep all items in one slot, so that scripts, transactions and commands
// can combine any keys. Stored keys have a hidden hash tag prefix, so replication and resharding
// need no special case.

import { utf8 } from "../base/bytes.js";
import type { NamespaceId, Slot } from "./ids.js";
import { slotOf } from "./slot.js";

/**
 * What stands before all keys of such a namespace. Each has a tag, and so mostly a slot, of its
 * own.
 */
export function homeTagOf(namespace: NamespaceId): Uint8Array {
  return utf8(`{${namespace.toString(36)}}`);
}

/** The slot of all keys behind such a tag. */
export function homeSlotOf(namespace: NamespaceId): Slot {
  return slotOf(homeTagOf(namespace));
}

/** The key as it is stored. */
export function behind(tag: Uint8Array, key: Uint8Array): Uint8Array {
  const stored = new Uint8Array(tag.length + key.length);
  stored.set(tag);
  stored.set(key, tag.length);
  return stored;
}
