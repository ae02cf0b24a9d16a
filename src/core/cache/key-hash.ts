// The key hash, which determines an item's index position and scan order.

import { hash32, mix32 } from "../../base/hash.js";
import type { NamespaceId } from "../../model/ids.js";

/** The hash seed for a namespace's keys. */
export function seedOf(namespace: NamespaceId): number {
  const low = namespace % 2 ** 32;
  return mix32(low ^ mix32((namespace - low) / 2 ** 32));
}

/** An unsigned 32-bit hash of namespace and key. */
export function hashOf(namespace: NamespaceId, key: Uint8Array): number {
  return hash32(key, seedOf(namespace));
}
