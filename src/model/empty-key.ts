// Redis accepts the empty key, but a stored key has at least one byte. So atomic operations store it
// under an alias in the same slot. A single-slot namespace needs none, since its keys have a prefix.

import { bytesEqual, emptyBytes } from "../base/bytes.js";
import { slotOf, tagOf } from "./slot.js";

/** No text in UTF-8 begins with these bytes. */
const alias = Uint8Array.of(0xff, 0x65, 0x7b, ...tagOf(slotOf(emptyBytes)), 0x7d);

export function withAlias(key: Uint8Array): Uint8Array {
  return key.length === 0 ? alias : key;
}

export function withoutAlias(stored: Uint8Array): Uint8Array {
  return stored[0] === 0xff && bytesEqual(stored, alias) ? emptyBytes : stored;
}
