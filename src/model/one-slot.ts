// Namespaces with `one_slot` keep all items in one slot, so that scripts, transactions and commands
// can combine any keys. Stored keys have a hidden hash tag prefix, so replication and resharding
// need no special case. In other namespaces only the empty key differs from its stored form.

import { bytesEqual, emptyBytes, utf8 } from "../base/bytes.js";
import type { NamespaceId, Slot } from "./ids.js";
import { slotOf, tagOf } from "./slot.js";

/** The key prefix of a single-slot namespace. Each has its own tag, and usually its own slot. */
export function namespaceTagOf(namespace: NamespaceId): Uint8Array {
  return utf8(`{${namespace.toString(36)}}`);
}

/** The slot of all keys with this namespace's tag. */
export function namespaceSlotOf(namespace: NamespaceId): Slot {
  return slotOf(namespaceTagOf(namespace));
}

/** Returns the stored form of a key, prefixed with the tag. */
export function withNamespaceTag(tag: Uint8Array, key: Uint8Array): Uint8Array {
  const stored = new Uint8Array(tag.length + key.length);
  stored.set(tag);
  stored.set(key, tag.length);
  return stored;
}

/**
 * Redis accepts the empty key, but a stored key has at least one byte. Atomic operations store it
 * under this alias, which is in the same slot. No text in UTF-8 begins with its bytes.
 */
const emptyKeyAlias = Uint8Array.of(0xff, 0x65, 0x7b, ...tagOf(slotOf(emptyBytes)), 0x7d);

export function aliasEmptyKey(key: Uint8Array): Uint8Array {
  return key.length === 0 ? emptyKeyAlias : key;
}

export function unaliasEmptyKey(stored: Uint8Array): Uint8Array {
  return stored[0] === 0xff && bytesEqual(stored, emptyKeyAlias) ? emptyBytes : stored;
}
