// Bounded binary reading and writing, for peer messages and disk formats. Little-endian. Integers
// that may exceed 32 bits are varints, checked to be safe (PROTOCOL R8).

import { assert } from "./assert.js";
import { pooledCopy } from "./byte-pool.js";
import { copyRange, emptyView, viewOf } from "./byte-ranges.js";
import { emptyBytes, type InternedTexts, utf8, utf8In } from "./bytes.js";

/** Malformed bytes: torn, hostile or of another version. */
export class DecodeError extends Error {
  override readonly name = "DecodeError";
}

/** Buffers of this size are reused. Larger ones belong to a single writer. */
const scratchBytes = 4096;
/** One scratch buffer per level of nested writers. */
const scratchMax = 8;
const scratches: Uint8Array[] = [];

const float = new DataView(new ArrayBuffer(8));

const two28 = 2 ** 28;

/** Up to this many bytes, a loop copies faster than a native call. */
const shortMax = 32;
/** Up to this many characters, ASCII text is written in place, with its length in one byte. */
const shortTextMax = 64;

export class Writer {
  #bytes: Uint8Array;
  /** The start and the end of the written part of `#bytes`. */
  #start = 0;
  #length = 0;
  /** Whether `#bytes` is one of the reusable buffers. */
  #isScratch: boolean;
  /** The target format version. Fields of later versions are omitted. */
  #version = 1;
  /** A view of `#viewed`, created when a range is written into it. */
  #view: DataView = emptyView;
  #viewed: Uint8Array | undefined = undefined;

  /** @param buffer the minimum capacity in bytes, or a buffer to fill from offset `start` */
  constructor(buffer: number | Uint8Array = 64, start = 0) {
    this.#isScratch = typeof buffer === "number" && buffer <= scratchBytes;
    if (typeof buffer !== "number") this.#bytes = buffer;
    else if (buffer > scratchBytes) this.#bytes = new Uint8Array(buffer);
    else this.#bytes = scratches.pop() ?? new Uint8Array(scratchBytes);
    this.#start = start;
    this.#length = start;
  }

  /** Resets the writer to fill this buffer from `start`. On overflow it allocates a new one. */
  open(buffer: Uint8Array, start: number): this {
    this.#isScratch = false;
    this.#bytes = buffer;
    this.#start = start;
    this.#length = start;
    this.#version = 1;
    return this;
  }

  get length(): number {
    return this.#length - this.#start;
  }

  /** Whether all output fitted into the caller-supplied buffer. */
  usesBuffer(buffer: Uint8Array): boolean {
    return this.#bytes === buffer;
  }

  /** Sets the format version for subsequent writes. Default: 1. */
  withVersion(version: number): this {
    this.#version = version;
    return this;
  }

  /** The target format version. */
  get version(): number {
    return this.#version;
  }

  u8(value: number): this {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
    return this;
  }

  u16(value: number): this {
    this.#reserve(2);
    this.#bytes[this.#length++] = value;
    this.#bytes[this.#length++] = value >>> 8;
    return this;
  }

  u32(value: number): this {
    this.#reserve(4);
    const bytes = this.#bytes;
    const at = this.#length;
    bytes[at] = value;
    bytes[at + 1] = value >>> 8;
    bytes[at + 2] = value >>> 16;
    bytes[at + 3] = value >>> 24;
    this.#length = at + 4;
    return this;
  }

  f64(value: number): this {
    float.setFloat64(0, value, true);
    return this.u32(float.getInt32(0, true)).u32(float.getInt32(4, true));
  }

  /** A non-negative safe integer, 7 bits per byte, least significant first. */
  varint(value: number): this {
    return (value & 0x7f) === value ? this.u8(value) : this.#longVarint(value);
  }

  #longVarint(value: number): this {
    if (!Number.isSafeInteger(value) || value < 0) failVarint(value);
    this.#reserve(8);
    const bytes = this.#bytes;
    let at = this.#length;
    let rest = value;
    if (rest >= two28) {
      // Four bytes at once, since the remainder is slow beyond 32 bits.
      const high = Math.floor(rest / two28);
      const low = rest - high * two28;
      bytes[at++] = low | 0x80;
      bytes[at++] = (low >>> 7) | 0x80;
      bytes[at++] = (low >>> 14) | 0x80;
      bytes[at++] = (low >>> 21) | 0x80;
      rest = high;
    }
    while (rest >= 0x80) {
      bytes[at++] = rest | 0x80;
      rest >>>= 7;
    }
    bytes[at++] = rest;
    this.#length = at;
    return this;
  }

  /** A safe integer with its sign in a separate byte. */
  signed(value: number): this {
    return this.bool(value < 0).varint(Math.abs(value));
  }

  bool(value: boolean): this {
    return this.u8(value ? 1 : 0);
  }

  /** A length, then the bytes. */
  bytes(value: Uint8Array): this {
    return this.varint(value.length).raw(value);
  }

  /** The bytes without their length. */
  raw(value: Uint8Array): this {
    const { length } = value;
    this.#reserve(length);
    if (length > shortMax) {
      this.#bytes.set(value, this.#length);
      this.#length += length;
    } else for (let i = 0; i < length; i++) this.#bytes[this.#length++] = value[i]!;
    return this;
  }

  /** The bytes of a view from `start` up to `end`, without their length. */
  range(from: DataView, start: number, end: number): this {
    this.#reserve(end - start);
    if (this.#viewed !== this.#bytes) {
      this.#viewed = this.#bytes;
      this.#view = viewOf(this.#bytes);
    }
    copyRange(this.#view, this.#length, from, start, end - start);
    this.#length += end - start;
    return this;
  }

  /** A length, then UTF-8 text. */
  string(value: string): this {
    const { length } = value;
    if (length > shortTextMax) return this.bytes(utf8(value));
    this.#reserve(1 + length);
    const bytes = this.#bytes;
    let at = this.#length;
    bytes[at++] = length;
    for (let i = 0; i < length; i++) {
      const code = value.charCodeAt(i);
      if (code >= 0x80) return this.bytes(utf8(value));
      bytes[at++] = code;
    }
    this.#length = at;
    return this;
  }

  /** A count, then every element as `write` encodes it. */
  list<T>(values: readonly T[], write: (writer: Writer, value: T) => void): this {
    this.varint(values.length);
    for (const value of values) write(this, value);
    return this;
  }

  /** A presence flag, then the value. */
  optional<T>(value: T | undefined, write: (writer: Writer, value: T) => void): this {
    this.bool(value !== undefined);
    if (value !== undefined) write(this, value);
    return this;
  }

  /** The written bytes. The writer must not be used afterwards. */
  finish(): Uint8Array {
    return this.#finish(false);
  }

  /** Like {@link finish}, for bytes that are not stored for long; see byte-pool.ts. */
  finishPooled(): Uint8Array {
    return this.#finish(true);
  }

  #finish(isPooled: boolean): Uint8Array {
    const bytes = this.#bytes;
    this.#bytes = emptyBytes;
    if (!this.#isScratch) return bytes.subarray(this.#start, this.#length);
    const written = isPooled ? pooledCopy(bytes, 0, this.#length) : bytes.slice(0, this.#length);
    release(bytes);
    return written;
  }

  #reserve(count: number): void {
    const needed = this.#length + count;
    if (needed > this.#bytes.length) this.#grow(needed);
  }

  #grow(needed: number): void {
    const before = this.#bytes;
    assert(before.length > 0 || this.#length === 0, "a finished writer is used again");
    const { length } = this;
    // The fields after a large value must not double the buffer again.
    const min = needed - this.#start;
    this.#bytes = new Uint8Array(Math.max(min + (min >> 8), length * 2));
    this.#bytes.set(before.subarray(this.#start, this.#length));
    if (this.#isScratch) release(before);
    this.#isScratch = false;
    this.#start = 0;
    this.#length = length;
  }
}

function failVarint(value: number): void {
  assert(false, () => `varint of ${value}`);
}

function release(bytes: Uint8Array): void {
  if (scratches.length < scratchMax) scratches.push(bytes);
}

function int32At(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
}

/** Reads the output of a {@link Writer}. Every method throws {@link DecodeError} past the end. */
export class Reader {
  readonly #bytes: Uint8Array;
  #offset: number;
  #version = 1;

  constructor(bytes: Uint8Array, start = 0) {
    this.#bytes = bytes;
    this.#offset = start;
  }

  /** The format version of the input. */
  get version(): number {
    return this.#version;
  }

  /** Sets the format version for subsequent reads. Default: 1. */
  withVersion(version: number): this {
    this.#version = version;
    return this;
  }

  get offset(): number {
    return this.#offset;
  }

  /** Continues at another position. */
  skipTo(offset: number): void {
    this.#advance(offset - this.#offset);
  }

  /** A view of the bytes read since a position. */
  bytesSince(offset: number): Uint8Array {
    return this.#bytes.subarray(offset, this.#offset);
  }

  /** A view of the bytes that have not been read. */
  unread(): Uint8Array {
    return this.#bytes.subarray(this.#offset);
  }

  get remaining(): number {
    return this.#bytes.length - this.#offset;
  }

  /** Peeks at the next byte; undefined at the end. */
  get next(): number | undefined {
    return this.#bytes[this.#offset];
  }

  u8(): number {
    return this.#bytes[this.#advance(1)]!;
  }

  u16(): number {
    const at = this.#advance(2);
    return this.#bytes[at]! | (this.#bytes[at + 1]! << 8);
  }

  u32(): number {
    return int32At(this.#bytes, this.#advance(4)) >>> 0;
  }

  f64(): number {
    const at = this.#advance(8);
    float.setInt32(0, int32At(this.#bytes, at), true);
    float.setInt32(4, int32At(this.#bytes, at + 4), true);
    return float.getFloat64(0, true);
  }

  varint(): number {
    const first = this.#bytes[this.#offset] ?? 0x80;
    if (first >= 0x80) return this.#longVarint();
    this.#offset++;
    return first;
  }

  #longVarint(): number {
    const bytes = this.#bytes;
    let value = 0;
    let scale = 1;
    for (let at = this.#offset, end = Math.min(at + 8, bytes.length); at < end; scale *= 0x80) {
      const byte = bytes[at++]!;
      value += (byte & 0x7f) * scale;
      if (byte >= 0x80) continue;
      if (value > Number.MAX_SAFE_INTEGER) throw new DecodeError("integer exceeds 2^53");
      this.#offset = at;
      // V8 stores small numbers unboxed if it can tell that they are integers.
      return scale < two28 ? value | 0 : value;
    }
    this.#advance(8);
    throw new DecodeError("varint longer than 8 bytes");
  }

  signed(): number {
    const negative = this.bool();
    const magnitude = this.varint();
    return negative ? -magnitude : magnitude;
  }

  bool(): boolean {
    const byte = this.u8();
    if (byte > 1) throw new DecodeError(`invalid boolean ${byte}`);
    return byte === 1;
  }

  /** A view of the underlying bytes, not a copy. */
  bytes(): Uint8Array {
    return this.raw(this.varint());
  }

  raw(length: number): Uint8Array {
    const start = this.#advance(length);
    return this.#bytes.subarray(start, start + length);
  }

  string(): string {
    const start = this.#advance(this.varint());
    return utf8In(this.#bytes, start, this.#offset);
  }

  /** Skips bytes, and returns whether all of them are ASCII. */
  skipAscii(length: number): boolean {
    const bytes = this.#bytes;
    let bits = 0;
    for (let at = this.#advance(length), end = at + length; at < end; at++) bits |= bytes[at]!;
    return bits < 0x80;
  }

  /** Reads text that often repeats, and interns it. */
  internedString(texts: InternedTexts): string {
    const length = this.varint();
    const start = this.#advance(length);
    return texts.decode(this.#bytes, start, length);
  }

  /** The length of a list, whose elements take at least one byte each. */
  count(): number {
    const count = this.varint();
    if (count <= this.remaining) return count;
    throw new DecodeError(
      `list of ${count} elements exceeds the remaining ${this.remaining} bytes`,
    );
  }

  list<T>(read: (reader: Reader) => T): T[] {
    const count = this.count();
    const values: T[] = [];
    for (let i = 0; i < count; i++) values.push(read(this));
    return values;
  }

  optional<T>(read: (reader: Reader) => T): T | undefined {
    return this.bool() ? read(this) : undefined;
  }

  /** Asserts that everything was read. */
  end(): void {
    if (this.remaining !== 0) throw new DecodeError(`${this.remaining} unexpected trailing bytes`);
  }

  #advance(count: number): number {
    const start = this.#offset;
    if (start + count > this.#bytes.length) failTruncated(count, this.remaining);
    this.#offset = start + count;
    return start;
  }
}

/** Separate, so that the reader's methods are small enough to be inlined. */
function failTruncated(needed: number, left: number): never {
  throw new DecodeError(`truncated input: ${needed} bytes needed, ${left} left`);
}
