// Two binary encodings of sorted set scores: a plain double, and an order-preserving one for use in
// tree keys.

import { copyBytes, pooledBytes, pooledCopy } from "../../../base/byte-pool.js";
import { putText } from "../args.js";

/** Bytes of a score, in both forms. */
export const scoreBytes = 8;

const bytes = new Uint8Array(scoreBytes);
const view = new DataView(bytes.buffer);

export function encodeScore(score: number): Uint8Array {
  view.setFloat64(0, score);
  return pooledCopy(bytes);
}

/** A member's sort key by score. Positive and negative zero are equal. */
export function scoreKey(score: number, member: string): Uint8Array {
  view.setFloat64(0, score === 0 ? 0 : score);
  flipBits((bytes[0] ?? 0) >= 0x80);
  const key = pooledBytes(scoreBytes + member.length);
  copyBytes(key, 0, bytes);
  putText(key, scoreBytes, member);
  return key;
}

/** Decodes a score. @param isOrdered whether it has the order-preserving encoding */
export function decodeScore(from: Uint8Array, isOrdered = false, at = 0): number {
  for (let i = 0; i < scoreBytes; i++) bytes[i] = from[at + i] ?? 0;
  if (isOrdered) flipBits((bytes[0] ?? 0) < 0x80);
  return view.getFloat64(0);
}

/**
 * Inverts all bits of a negative number, so that lower values sort first; otherwise only the sign.
 */
function flipBits(isNegative: boolean): void {
  if (isNegative) for (let i = 0; i < scoreBytes; i++) bytes[i] = ~(bytes[i] ?? 0);
  else bytes[0] = (bytes[0] ?? 0) ^ 0x80;
}
