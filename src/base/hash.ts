// Non-cryptographic hashing of byte strings (MurmurHash3, 32 bits), for rings, buckets and
// sketches.

/** MurmurHash3_x86_32 of the bytes, an unsigned 32-bit integer. Source: Appleby 2011. */
export function hash32(bytes: Uint8Array, seed = 0): number {
  return hashRange(bytes, 0, bytes.length, seed);
}

/** {@link hash32} of the bytes from `start` up to `end`, without creating a view. */
export function hashRange(bytes: Uint8Array, start: number, end: number, seed: number): number {
  const length = end - start;
  const blocksEnd = start + (length & ~3);
  let h = seed | 0;
  for (let at = start; at < blocksEnd; at += 4) {
    const k =
      (bytes[at] ?? 0) |
      ((bytes[at + 1] ?? 0) << 8) |
      ((bytes[at + 2] ?? 0) << 16) |
      ((bytes[at + 3] ?? 0) << 24);
    h ^= scramble(k);
    h = (h << 13) | (h >>> 19);
    h = (Math.imul(h, 5) + 0xe6546b64) | 0;
  }
  let tail = 0;
  for (let at = end - 1; at >= blocksEnd; at--) tail = (tail << 8) | (bytes[at] ?? 0);
  if (length & 3) h ^= scramble(tail);
  h ^= length;
  return mix32(h);
}

/** {@link hashRange} of a view, as a signed integer, which avoids boxing. */
export function hashIn(view: DataView, start: number, end: number, seed: number): number {
  const blocksEnd = start + ((end - start) & ~3);
  let h = seed | 0;
  for (let at = start; at < blocksEnd; at += 4) {
    h ^= scramble(view.getInt32(at, true));
    h = (h << 13) | (h >>> 19);
    h = (Math.imul(h, 5) + 0xe6546b64) | 0;
  }
  let tail = 0;
  for (let at = end - 1; at >= blocksEnd; at--) tail = (tail << 8) | view.getUint8(at);
  return mix32(h ^ scramble(tail) ^ (end - start)) | 0;
}

/** Spreads the bits of an integer over 32 bits (the finaliser of MurmurHash3). */
export function mix32(value: number): number {
  let h = value | 0;
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return (h ^ (h >>> 16)) >>> 0;
}

function scramble(block: number): number {
  const k = Math.imul(block, 0xcc9e2d51);
  return Math.imul((k << 15) | (k >>> 17), 0x1b873593);
}
