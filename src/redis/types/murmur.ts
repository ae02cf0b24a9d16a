// MurmurHash64A, which Redis uses to hash HyperLogLog elements. It computes with 32-bit halves,
// since BigInt would be ten times slower.

/** A 64-bit number as two signed 32-bit halves. */
export type Uint64 = { high: number; low: number };

const factor = { high: 0xc6a4_a793 | 0, low: 0x5bd1_e995 } as const;

/** @param seed a 32-bit seed */
export function murmur64(bytes: Uint8Array, seed: number): Uint64 {
  const hash = { high: 0, low: bytes.length };
  multiply(hash);
  hash.low ^= seed;
  let at = 0;
  for (; at + 8 <= bytes.length; at += 8) {
    const block = { high: wordAt(bytes, at + 4), low: wordAt(bytes, at) };
    multiply(block);
    fold(block);
    multiply(block);
    hash.high ^= block.high;
    hash.low ^= block.low;
    multiply(hash);
  }
  if (at < bytes.length) {
    hash.high ^= wordAt(bytes, at + 4);
    hash.low ^= wordAt(bytes, at);
    multiply(hash);
  }
  fold(hash);
  multiply(hash);
  fold(hash);
  return hash;
}

/** Reads a little-endian 32-bit word, padded with zeros past the end. */
function wordAt(bytes: Uint8Array, at: number): number {
  let word = 0;
  for (let i = Math.min(at + 4, bytes.length) - 1; i >= at; i--)
    word = (word << 8) | (bytes[i] ?? 0);
  return word;
}

/** x ^= x >>> 47 */
function fold(value: Uint64): void {
  value.low ^= value.high >>> 15;
}

/** x *= factor, modulo 2^64. Products of 32 by 16 bits are exact in a double. */
function multiply(value: Uint64): void {
  const { high, low } = value;
  const lower = Math.floor(((low & 0xffff) * factor.low) / 0x1_0000);
  const carry = Math.floor(((low >>> 16) * factor.low + lower) / 0x1_0000);
  value.high = (carry + Math.imul(low, factor.high) + Math.imul(high, factor.low)) | 0;
  value.low = Math.imul(low, factor.low);
}
