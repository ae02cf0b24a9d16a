// The byte layout of the extended header ("head") that precedes the key in memory if an item's
// lengths do not fit the normal header, or if it is stored in several pieces. By offset:
//
//   0 key length (u16)   2 value length (u16)   4 hash of the key (u32)
//
// The hash is stored because rehashing long keys would slow down index splits. Large items store
// the value length elsewhere (large-items.ts).

/** The longest key and value whose lengths fit the header. */
export const shortKeyMax = 2 ** 7 - 1;
export const shortValueMax = 2 ** 9 - 1;

/** The longest value in a slot. */
export const inlineValueMax = 2 ** 14 - 1;

export const headBytes = 8;

const keyLengthMax = 65_536;

const head = new Uint8Array(headBytes);
const headView = new DataView(head.buffer);

/** The result is valid until the next call: allocating would add 20% to the cost of a store. */
export function encodeHead(keyLength: number, valueLength: number, hash: number): Uint8Array {
  headView.setUint16(0, keyLength, true);
  headView.setUint16(2, valueLength, true);
  headView.setUint32(4, hash, true);
  return head;
}

/** The key's length in a head that begins at `at`. */
export function readKeyLength(bytes: Uint8Array, at: number): number {
  // The longest length wraps to 0.
  return bytes[at]! | (bytes[at + 1]! << 8) || keyLengthMax;
}

export function readValueLength(bytes: Uint8Array, at: number): number {
  return bytes[at + 2]! | (bytes[at + 3]! << 8);
}

export function setValueLength(bytes: Uint8Array, at: number, length: number): void {
  bytes[at + 2] = length;
  bytes[at + 3] = length >>> 8;
}

export function readKeyHash(bytes: Uint8Array, at: number): number {
  const low = bytes[at + 4]! | (bytes[at + 5]! << 8);
  return (low | (bytes[at + 6]! << 16) | (bytes[at + 7]! << 24)) >>> 0;
}
