// Decodes Redis' compact encodings of small collections: listpack, ziplist, zipmap and intset.
// Integers are returned as text, as clients see them.

import { DamagedFile } from "./rdb-input.js";

const endMark = 0xff;

/** Decodes a listpack, used since Redis 7, and in streams since Redis 5. */
export function listpack(bytes: Buffer): Buffer[] {
  return decodeChecked("listpack", () => {
    const entries: Buffer[] = [];
    let at = 6;
    while (bytes.readUInt8(at) !== endMark) {
      const [entry, size] = listpackEntry(bytes, at);
      entries.push(entry);
      // Each entry ends with its own size, seven bits in a byte. If all of those bits are set,
      // Redis 7 writes a zero in front, and later servers do not.
      at += size;
      if (bytes.readUInt8(at) === 0) at++;
      at += Math.ceil((32 - Math.clz32(size)) / 7);
    }
    return entries;
  });
}

function listpackEntry(bytes: Buffer, at: number): readonly [entry: Buffer, size: number] {
  const first = bytes.readUInt8(at);
  const text = (head: number, length: number) =>
    [slice(bytes, at + head, length), head + length] as const;
  if (first < 0x80) return [digits(first), 1];
  if (first < 0xc0) return text(1, first & 0x3f);
  // A 13-bit signed integer.
  if (first < 0xe0) return [digits((bytes.readUInt16BE(at) << 19) >> 19), 2];
  if (first < 0xf0) return text(2, bytes.readUInt16BE(at) & 0xfff);
  if (first === 0xf0) return text(5, bytes.readUInt32LE(at + 1));
  const width = [2, 3, 4, 8][first - 0xf1];
  if (width === undefined) throw new RangeError("unknown encoding");
  return [integer(bytes, at + 1, width), 1 + width];
}

const ziplistWidths: Readonly<Record<number, number>> = { 192: 2, 208: 4, 224: 8, 240: 3, 254: 1 };

/** Decodes a ziplist, used before Redis 7. */
export function ziplist(bytes: Buffer): Buffer[] {
  return decodeChecked("ziplist", () => {
    const entries: Buffer[] = [];
    let at = 10;
    const text = (head: number, length: number): void => {
      entries.push(slice(bytes, at + head, length));
      at += head + length;
    };
    while (bytes.readUInt8(at) !== endMark) {
      // The length of the previous entry.
      at += bytes.readUInt8(at) === 0xfe ? 5 : 1;
      const first = bytes.readUInt8(at);
      if (first < 0x40) text(1, first);
      else if (first < 0x80) text(2, bytes.readUInt16BE(at) & 0x3fff);
      else if (first < 0xc0) text(5, bytes.readUInt32BE(at + 1));
      else {
        const width = ziplistWidths[first] ?? 0;
        if (width === 0 && (first < 0xf1 || first > 0xfd)) throw new RangeError("unknown encoding");
        entries.push(width === 0 ? digits(first - 0xf1) : integer(bytes, at + 1, width));
        at += 1 + width;
      }
    }
    return entries;
  });
}

/** Decodes a zipmap, used for small hashes before Redis 2.6. Fields and values alternate. */
export function zipmap(bytes: Buffer): Buffer[] {
  return decodeChecked("zipmap", () => {
    const entries: Buffer[] = [];
    for (let at = 1; bytes.readUInt8(at) !== endMark; ) {
      const isLong = bytes.readUInt8(at) === 0xfe;
      const length = isLong ? bytes.readUInt32LE(at + 1) : bytes.readUInt8(at);
      at += isLong ? 5 : 1;
      // Only values have padding.
      const padding = entries.length % 2 === 1 ? bytes.readUInt8(at++) : 0;
      entries.push(slice(bytes, at, length));
      at += length + padding;
    }
    return entries;
  });
}

/** A small set of integers. */
export function intset(bytes: Buffer): Buffer[] {
  return decodeChecked("intset", () => {
    const [width, count] = [bytes.readUInt32LE(0), bytes.readUInt32LE(4)];
    const isValid = [2, 4, 8].includes(width) && 8 + width * count === bytes.length;
    if (!isValid) throw new RangeError("wrong size");
    return Array.from({ length: count }, (_, at) => integer(bytes, 8 + at * width, width));
  });
}

function decodeChecked(encoding: string, read: () => Buffer[]): Buffer[] {
  try {
    return read();
  } catch (error) {
    if (error instanceof RangeError) throw new DamagedFile(`malformed ${encoding}`);
    throw error;
  }
}

function slice(bytes: Buffer, start: number, length: number): Buffer {
  if (start + length > bytes.length)
    throw new RangeError("an entry extends past the end of its packed collection");
  return bytes.subarray(start, start + length);
}

function integer(bytes: Buffer, at: number, width: number): Buffer {
  return digits(width === 8 ? bytes.readBigInt64LE(at) : bytes.readIntLE(at, width));
}

function digits(value: number | bigint): Buffer {
  return Buffer.from(String(value));
}
