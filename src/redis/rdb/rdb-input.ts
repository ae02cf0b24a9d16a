// Buffered sequential reader for RDB files: length encoding, strings with LZF compression, and the
// CRC-64 checksum.

import { crc64 } from "./crc64.js";

export type RdbSource = {
  readonly size: number;
  /** The range must lie within `size`. The result is never overwritten. */
  read(offset: number, count: number): Buffer;
};

export function memorySource(bytes: Buffer): RdbSource {
  return { size: bytes.length, read: (offset, count) => bytes.subarray(offset, offset + count) };
}

/** A file that is not valid RDB. */
export class DamagedFile extends Error {
  override readonly name = "DamagedFile";
}

const bufferBytes = 256 * 1024;
/** Redis' default maximum string length. */
const stringBytesMax = 1024 ** 3;
/** Three bytes of LZF expand to at most 264. */
const expansionMax = 88;

export class RdbInput {
  readonly size: number;
  /** Returns Unix time in milliseconds, for converting absolute times to relative ones. */
  readonly wall: () => number;
  readonly #source: RdbSource;
  readonly #expandedBytesMax: number;
  #buffer: Buffer = Buffer.alloc(0);
  /** The buffer's offset in the file, and the read position within the buffer. */
  #start = 0;
  #at = 0;

  constructor(source: RdbSource, wall: () => number, expandedBytesMax = stringBytesMax) {
    this.#expandedBytesMax = expandedBytesMax;
    this.wall = wall;
    this.#source = source;
    this.size = source.size;
  }

  get offset(): number {
    return this.#start + this.#at;
  }

  /** Returns the next bytes, which later reads do not overwrite. */
  bytes(count: number): Buffer {
    const at = this.#skip(count);
    return this.#buffer.subarray(at, at + count);
  }

  byte(): number {
    return this.#at < this.#buffer.length
      ? (this.#buffer[this.#at++] ?? 0)
      : this.bytes(1).readUInt8();
  }

  /** Reads a full 64-bit length. */
  bigLength(): bigint {
    return BigInt(this.#lengthAfter(this.byte()));
  }

  length(): number {
    return Number(this.#lengthAfter(this.byte()));
  }

  /** Unix time in milliseconds. */
  time(): number {
    const at = this.#skip(8);
    return this.#buffer.readInt32LE(at + 4) * 2 ** 32 + this.#buffer.readUInt32LE(at);
  }

  string(): Buffer {
    const first = this.byte();
    if (first >= 0xc0 && first <= 0xc2) {
      const width = 1 << (first - 0xc0);
      return Buffer.from(String(this.bytes(width).readIntLE(0, width)));
    }
    if (first !== 0xc3) return this.bytes(Number(this.#lengthAfter(first)));
    const [packed, size] = [this.length(), this.length()];
    if (size > Math.min(this.#expandedBytesMax, packed * expansionMax)) throw compressionError();
    return decompressLzf(this.bytes(packed), size);
  }

  /** CRC-64/Jones of all bytes before a position. */
  checksum(end: number): bigint {
    let sum = 0n;
    for (let from = 0; from < end; from += bufferBytes) {
      sum = crc64(this.#source.read(from, Math.min(bufferBytes, end - from)), sum);
    }
    return sum;
  }

  seek(offset: number): void {
    if (offset < this.#start || offset > this.#start + this.#buffer.length) {
      this.#buffer = Buffer.alloc(0);
      this.#start = offset;
    }
    this.#at = offset - this.#start;
  }

  /** Buffers the next bytes, and returns their position in the buffer. */
  #skip(count: number): number {
    if (this.#at + count > this.#buffer.length) {
      const left = this.size - this.offset;
      if (count > left)
        throw new DamagedFile("unexpected end of file; check that it was copied completely");
      if (count > stringBytesMax) throw new DamagedFile("a string exceeds 1 GiB");
      this.#start = this.offset;
      this.#at = 0;
      this.#buffer = this.#source.read(this.#start, Math.min(left, Math.max(count, bufferBytes)));
    }
    this.#at += count;
    return this.#at - count;
  }

  #lengthAfter(first: number): number | bigint {
    if (first < 0x40) return first;
    if (first < 0x80) return ((first & 0x3f) << 8) | this.byte();
    if (first === 0x80) return this.bytes(4).readUInt32BE();
    if (first === 0x81) return this.bytes(8).readBigUInt64BE();
    throw new DamagedFile("malformed length");
  }
}

/** Decompresses LZF, which consists of literal runs and back references. */
function decompressLzf(packed: Buffer, size: number): Buffer {
  const bytes = Buffer.allocUnsafe(size);
  let filled = 0;
  for (let at = 0; at < packed.length; ) {
    const control = packed[at++] ?? 0;
    if (control < 32) {
      const count = control + 1;
      if (at + count > packed.length || filled + count > size) throw compressionError();
      filled += packed.copy(bytes, filled, at, at + count);
      at += count;
      continue;
    }
    const count = 2 + (control >> 5) + (control >> 5 === 7 ? (packed[at++] ?? 0) : 0);
    const distance = 1 + (((control & 0x1f) << 8) | (packed[at++] ?? 0));
    if (at > packed.length || distance > filled || filled + count > size) throw compressionError();
    // The source may overlap what is being written.
    for (const end = filled + count; filled < end; filled++) {
      bytes[filled] = bytes[filled - distance] ?? 0;
    }
  }
  if (filled !== size) throw compressionError();
  return bytes;
}

function compressionError(): DamagedFile {
  return new DamagedFile("malformed compressed string");
}
