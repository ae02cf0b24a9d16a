// Appends protobuf fields to a buffer without allocating an object for each.
// Hot path: `npm run bench -- sdk`.

import { copyRange, viewOf } from "../../base/byte-ranges.js";
import { largeBufferBytes, releaseLargeBuffer, takeLargeBuffer } from "../../base/large-buffers.js";

const two28 = 2 ** 28;
/** The longest varint in bytes, for 53 bits. */
const varintBytesMax = 8;
/**
 * Up to this string length, a loop is faster than a native call, and the length fits in one byte.
 */
const shortMax = 127;
/** The longest byte array that is copied with a loop. */
const loopedMax = 24;

const initialBytes = 4096;
/** The maximum capacity retained between frames. */
const retainedBytesMax = 256 * 1024;

/** The bytes that a non-negative safe integer takes as a varint. */
export function varintLength(value: number): number {
  if (value < 0x80) return 1;
  if (value < 0x4000) return 2;
  if (value < 0x200000) return 3;
  if (value < two28) return 4;
  return 4 + varintLength(Math.floor(value / two28));
}

/** Writes a non-negative safe integer at `at`, and returns where it ends. */
function putVarint(to: DataView, start: number, value: number): number {
  if (value >= two28)
    return putVarint(to, putPadded(to, start, 4, value, 0x80), Math.floor(value / two28));
  let at = start;
  let rest = value | 0;
  for (; rest >= 0x80; rest >>= 7) to.setUint8(at++, rest | 0x80);
  to.setUint8(at, rest);
  return at + 1;
}

/** Writes a field key and an unsigned varint. Zero is omitted, as in protobuf. */
export function putUint(to: DataView, at: number, key: number, value: number): number {
  if (value === 0) return at;
  to.setUint8(at, key);
  return putVarint(to, at + 1, value);
}

/** Like {@link putUint}, for a safe integer that may be negative. It takes up to 11 bytes. */
export function putInt(to: DataView, at: number, key: number, value: number): number {
  if (value >= 0) return putUint(to, at, key, value);
  to.setUint8(at, key);
  let complement = -value - 1;
  for (let i = 1; i < 10; i++, complement = Math.floor(complement / 0x80))
    to.setUint8(at + i, ~(complement % 0x80) | 0x80);
  to.setUint8(at + 10, 1);
  return at + 11;
}

/**
 * Writes the low bits of a number as a varint of `width` bytes, even if fewer would do.
 * @param more 0x80 if higher bits follow
 */
export function putPadded(
  to: DataView,
  at: number,
  width: number,
  value: number,
  more = 0,
): number {
  const last = at + width - 1;
  let rest = value | 0;
  for (let next = at; next < last; next++, rest >>= 7) to.setUint8(next, rest | 0x80);
  to.setUint8(last, rest | more);
  return last + 1;
}

/** Writes the fields of a message in order. `begin` and `end` enclose nested messages. */
export class FrameWriter {
  #bytes: Buffer;
  #view: DataView;
  #length = 0;

  /** @param capacity the initial size in bytes; it doubles as needed */
  constructor(capacity = initialBytes) {
    this.#bytes = Buffer.allocUnsafeSlow(capacity);
    this.#view = viewOf(this.#bytes);
  }

  get length(): number {
    return this.#length;
  }

  /** A view of the written bytes, valid until the writer is used again. */
  get written(): Buffer {
    return this.#bytes.subarray(0, this.#length);
  }

  /**
   * Returns the buffer with `count` free bytes after {@link length}. The caller writes to it
   * directly, then calls {@link extendTo}.
   */
  reserve(count: number): DataView {
    this.#ensure(count);
    return this.#view;
  }

  extendTo(length: number): void {
    this.#length = length;
  }

  /** Clears the writer. Keeps its memory unless that grew large. */
  reset(): void {
    this.#length = 0;
    if (this.#bytes.length <= retainedBytesMax) return;
    releaseLargeBuffer(this.#bytes.buffer);
    this.#bytes = Buffer.allocUnsafeSlow(initialBytes);
    this.#view = viewOf(this.#bytes);
  }

  /** Removes everything beyond this length. */
  truncate(length: number): void {
    this.#length = Math.min(this.#length, length);
  }

  /** Writes a key (field number · 8 + wire type, below 128) and a non-negative safe integer. */
  uint(key: number, value: number): void {
    this.#ensure(1 + varintBytesMax);
    this.#view.setUint8(this.#length, key);
    this.#length = putVarint(this.#view, this.#length + 1, value);
  }

  /** Writes an unsigned field whose number is 16 or more, so that its key takes several bytes. */
  wideKeyUint(field: number, value: number): void {
    this.#ensure(2 * varintBytesMax);
    this.#varint(field * 8);
    this.#varint(value);
  }

  /** Writes a length-delimited field. */
  bytes(key: number, value: Uint8Array): void {
    const { length } = value;
    this.#ensure(1 + varintBytesMax + length);
    const to = this.#bytes;
    to[this.#length++] = key;
    this.#varint(length);
    const at = this.#length;
    if (length > loopedMax) to.set(value, at);
    else for (let i = 0; i < length; i++) to[at + i] = value[i]!;
    this.#length += length;
  }

  /** Like {@link bytes}, for `length` bytes of `from` from `start` on. */
  range(key: number, from: DataView, start: number, length: number): void {
    this.#ensure(1 + varintBytesMax + length);
    this.#bytes[this.#length++] = key;
    this.#varint(length);
    copyRange(this.#view, this.#length, from, start, length);
    this.#length += length;
  }

  /** Appends pre-encoded fields. */
  raw(fields: Uint8Array): void {
    this.#ensure(fields.length);
    this.#bytes.set(fields, this.#length);
    this.#length += fields.length;
  }

  /** Writes a UTF-8 string field. */
  text(key: number, value: string): void {
    const { length } = value;
    this.#ensure(1 + varintBytesMax + 3 * length);
    const to = this.#bytes;
    const start = this.#length;
    if (length <= shortMax) {
      let at = start + 2;
      let i = 0;
      for (; i < length; i++) {
        const code = value.charCodeAt(i);
        if (code >= 0x80) break;
        to[at++] = code;
      }
      if (i === length) {
        to[start] = key;
        to[start + 1] = length;
        this.#length = at;
        return;
      }
    }
    to[this.#length++] = key;
    this.#varint(Buffer.byteLength(value));
    this.#length += to.write(value, this.#length);
  }

  /**
   * Starts a nested message. Pass the result to {@link end}.
   * @param expected the approximate size; a good guess avoids moving the bytes
   */
  begin(key: number, expected: number): number {
    this.#ensure(1 + varintBytesMax);
    this.#bytes[this.#length++] = key;
    const start = this.#length;
    this.#length += varintLength(expected);
    return start;
  }

  /** Ends a nested message. `expected` must be the same as for `begin`. */
  end(start: number, expected: number): void {
    const shortLength = this.#length - start - 1;
    if (expected < 0x80 && shortLength < 0x80) {
      this.#bytes[start] = shortLength;
      return;
    }
    const guessed = varintLength(expected);
    const length = this.#length - start - guessed;
    const needed = varintLength(length);
    if (needed !== guessed) {
      this.#ensure(needed);
      this.#bytes.copyWithin(start + needed, start + guessed, this.#length);
    }
    this.#length = start;
    this.#varint(length);
    this.#length = start + needed + length;
  }

  #varint(value: number): void {
    this.#length = putVarint(this.#view, this.#length, value);
  }

  #ensure(count: number): void {
    const needed = this.#length + count;
    if (needed > this.#bytes.length) this.#grow(needed);
  }

  #grow(needed: number): void {
    const before = this.#bytes;
    const doubled = Math.max(needed, before.length * 2);
    const size = needed <= retainedBytesMax ? Math.min(doubled, retainedBytesMax) : doubled;
    this.#bytes =
      size > largeBufferBytes ? Buffer.from(takeLargeBuffer(size)) : Buffer.allocUnsafeSlow(size);
    this.#view = viewOf(this.#bytes);
    this.#bytes.set(before.subarray(0, this.#length));
  }
}
