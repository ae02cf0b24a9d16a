// Reads protobuf fields from a buffer without allocating an object for each.
// Hot path: `npm run bench -- sdk`.

import { viewOf } from "../../base/byte-ranges.js";

const two28 = 2 ** 28;

/** A truncated or otherwise malformed frame. */
export class FrameError extends Error {
  override readonly name = "FrameError";
}

/** A position in a buffer. The caller keeps track of where messages end. */
export class FrameReader {
  buffer: Buffer = Buffer.alloc(0);
  at = 0;
  /**
   * A plain view of the frame, created on first use. Unlike a Buffer's, its `slice` makes a fast
   * copy.
   */
  #bytes: Uint8Array | undefined;
  #view: DataView | undefined;

  /** Starts to read another buffer. */
  open(buffer: Buffer): void {
    this.buffer = buffer;
    this.at = 0;
    this.#bytes = undefined;
    this.#view = undefined;
  }

  /** Copies the unread bytes, so that the buffer can be reused. */
  copyRemaining(): void {
    if (this.at < this.buffer.length) this.open(Buffer.from(this.buffer.subarray(this.at)));
  }

  /** A view of the frame for unaligned word access. */
  get view(): DataView {
    this.#view ??= viewOf(this.buffer);
    return this.#view;
  }

  /** A copy of a field's bytes, which does not keep the whole frame in memory. */
  copy(at: number, end: number): Uint8Array {
    const { buffer, byteOffset, length } = this.buffer;
    this.#bytes ??= new Uint8Array(buffer, byteOffset, length);
    return this.#bytes.slice(at, end);
  }

  /** A varint: a field's key, a length or a number. @throws {FrameError} beyond 2^53 */
  varint(): number {
    const { buffer } = this;
    let byte = buffer[this.at++]!;
    if (byte < 0x80) return byte;
    let value = byte & 0x7f;
    byte = buffer[this.at++]!;
    value |= (byte & 0x7f) << 7;
    if (byte < 0x80) return value;
    byte = buffer[this.at++]!;
    value |= (byte & 0x7f) << 14;
    if (byte < 0x80) return value;
    byte = buffer[this.at++]!;
    value |= (byte & 0x7f) << 21;
    if (byte < 0x80) return value;
    return value + this.#readHighBits() * two28;
  }

  /** A varint that may be negative. @throws {FrameError} beyond the safe integers */
  signed(): number {
    const { buffer, at } = this;
    let last = at;
    while (last < at + 9 && buffer[last]! >= 0x80) last++;
    // A negative number is its two's complement, which always takes ten bytes.
    if (last < at + 9) return this.varint();
    let complement = 0;
    for (let i = last - 1; i >= at; i--) complement = complement * 0x80 + (~buffer[i]! & 0x7f);
    if (buffer[last] !== 1 || complement >= Number.MAX_SAFE_INTEGER)
      throw new FrameError("an integer exceeds 2^53");
    this.at = last + 1;
    return -complement - 1;
  }

  /** Reads a field's length; returns its end. @throws {FrameError} when that is beyond `limit` */
  end(limit: number): number {
    const length = this.varint();
    const end = this.at + length;
    // Written so that an undefined byte, read past the end, fails too.
    if (!(end <= limit))
      throw new FrameError(`a field ends at byte ${end}, past the limit of ${limit}`);
    return end;
  }

  /** Skips the value of a field. @throws {FrameError} on an unknown wire type */
  skip(key: number, limit: number): void {
    switch (key & 7) {
      case 0:
        while (this.buffer[this.at++]! >= 0x80);
        break;
      case 1:
        this.at += 8;
        break;
      case 2:
        this.at = this.end(limit);
        break;
      case 5:
        this.at += 4;
        break;
      default:
        throw new FrameError(`unsupported wire type ${key & 7}`);
    }
  }

  /** Checks that a message ended at the expected offset. @throws {FrameError} otherwise */
  expectEnd(end: number): void {
    if (this.at !== end)
      throw new FrameError(`a message ends at byte ${this.at} instead of ${end}`);
  }

  /** The rest of a varint beyond its first 28 bits. */
  #readHighBits(): number {
    let value = 0;
    let scale = 1;
    for (let count = 0; count < 4; count++) {
      const byte = this.buffer[this.at++]!;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (value < 2 ** 25) return value;
        break;
      }
      scale *= 0x80;
    }
    throw new FrameError("an integer exceeds 2^53");
  }
}
