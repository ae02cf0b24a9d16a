// Glob patterns for keys: `*` matches any bytes, `?` one byte, `[a-c]` and `[^a-c]` one of a set,
// and `\` escapes the next byte.

const star = 0x2a;
const questionMark = 0x3f;
const open = 0x5b;
const close = 0x5d;
const caret = 0x5e;
const dash = 0x2d;
const backslash = 0x5c;

/**
 * Whether the whole key matches. Only the last `*` is backtracked, so the time is at most the
 * product of both lengths.
 */
export function matchesGlob(pattern: Uint8Array, key: Uint8Array): boolean {
  let at = 0;
  let keyIndex = 0;
  /**
   * The pattern position after the last star, and the first input byte that it has not consumed.
   */
  let afterStar = -1;
  let backtrackIndex = 0;
  while (keyIndex < key.length) {
    if (pattern[at] === star) {
      afterStar = ++at;
      backtrackIndex = keyIndex;
      continue;
    }
    const next = at < pattern.length ? matchOne(pattern, at, key[keyIndex] ?? 0) : -1;
    if (next >= 0) {
      at = next;
      keyIndex++;
    } else if (afterStar >= 0) {
      at = afterStar;
      keyIndex = ++backtrackIndex;
    } else return false;
  }
  while (pattern[at] === star) at++;
  return at >= pattern.length;
}

/** Returns the pattern position after an element that matches the byte, or -1 on a mismatch. */
function matchOne(pattern: Uint8Array, at: number, byte: number): number {
  const element = pattern[at];
  if (element === questionMark) return at + 1;
  if (element === open) return matchSet(pattern, at + 1, byte);
  const isEscape = element === backslash && at + 1 < pattern.length;
  const literal = isEscape ? at + 1 : at;
  return pattern[literal] === byte ? literal + 1 : -1;
}

function matchSet(pattern: Uint8Array, start: number, byte: number): number {
  const isNegated = pattern[start] === caret;
  let at = isNegated ? start + 1 : start;
  let isInSet = false;
  for (; at < pattern.length && pattern[at] !== close; at++) {
    if (pattern[at] === backslash && at + 1 < pattern.length) at++;
    const from = pattern[at] ?? 0;
    const to = pattern[at + 1] === dash && at + 2 < pattern.length ? pattern[at + 2] : undefined;
    if (to === undefined) isInSet ||= from === byte;
    else {
      isInSet ||= Math.min(from, to) <= byte && byte <= Math.max(from, to);
      at += 2;
    }
  }
  // An unterminated set extends to the end of the pattern.
  return isInSet !== isNegated ? Math.min(at + 1, pattern.length) : -1;
}

/** The bytes with which every match begins. */
export function literalPrefix(pattern: Uint8Array): Uint8Array {
  const end = pattern.findIndex((byte) => [star, questionMark, open, backslash].includes(byte));
  return end < 0 ? pattern : pattern.subarray(0, end);
}
