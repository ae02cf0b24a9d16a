// The byte layout of B+ tree pages. A leaf page is a sequence of entries:
//
//   key length (varint) | value length (varint) | key | value
//
// An internal page has one row per child, in order. The row's separator key is greater than all
// keys before the child, and not greater than those in it. The first row's key counts as lower than
// any other.
//
//   page (u32) | entries in it and below (u32) | key length (varint) | key

import { copyBytes, pooledBytes } from "../../../base/byte-pool.js";

/** A row of an internal page. */
export type Row = { readonly page: number; readonly entries: number; readonly key: Uint8Array };

/** Bytes of a row before its key's length. */
const rowHead = 8;

/** The offset after the number that {@link varintAt} read last. */
export const lastVarint = { next: 0 };

/** Reads a length or count of up to 28 bits. */
export function varintAt(bytes: Uint8Array, at: number): number {
  let byte = bytes[at] ?? 0;
  let next = at + 1;
  let value = byte & 0x7f;
  for (let shift = 7; byte >= 0x80 && shift < 28; shift += 7) {
    byte = bytes[next++] ?? 0;
    value |= (byte & 0x7f) << shift;
  }
  lastVarint.next = next;
  return value;
}

export function varintBytes(value: number): number {
  let bytes = 1;
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes++;
  return bytes;
}

export function putVarint(bytes: Uint8Array, at: number, value: number): number {
  let next = at;
  let rest = value;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes[next++] = (rest % 0x80) | 0x80;
  bytes[next++] = rest;
  return next;
}

export function u32At(bytes: Uint8Array, at: number): number {
  const low = (bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8) | ((bytes[at + 2] ?? 0) << 16);
  return (low | ((bytes[at + 3] ?? 0) << 24)) >>> 0;
}

export function u32(value: number): Uint8Array {
  const bytes = pooledBytes(4);
  for (let i = 0; i < 4; i++) bytes[i] = value >>> (8 * i);
  return bytes;
}

export function encodeEntry(key: Uint8Array, value: Uint8Array): Uint8Array {
  const head = varintBytes(key.length) + varintBytes(value.length);
  const bytes = pooledBytes(head + key.length + value.length);
  putVarint(bytes, putVarint(bytes, 0, key.length), value.length);
  copyBytes(bytes, head, key);
  copyBytes(bytes, head + key.length, value);
  return bytes;
}

/** Encodes length-prefixed strings. */
export function encodeStrings(strings: readonly Uint8Array[]): Uint8Array {
  let size = 0;
  for (const { length } of strings) size += varintBytes(length) + length;
  const bytes = pooledBytes(size);
  let at = 0;
  for (const one of strings) {
    at = putVarint(bytes, at, one.length);
    copyBytes(bytes, at, one);
    at += one.length;
  }
  return bytes;
}

export function encodeRow({ page, entries, key }: Row): Uint8Array {
  const start = rowHead + varintBytes(key.length);
  const bytes = pooledBytes(start + key.length);
  bytes.set(u32(page));
  bytes.set(u32(entries), 4);
  putVarint(bytes, rowHead, key.length);
  bytes.set(key, start);
  return bytes;
}

/** The end offset of the entry that starts here. */
export function entryEnd(bytes: Uint8Array, at: number): number {
  const first = bytes[at] ?? 0;
  const second = bytes[at + 1] ?? 0;
  if ((first | second) < 0x80) return at + 2 + first + second;
  const key = varintAt(bytes, at);
  const value = varintAt(bytes, lastVarint.next);
  return lastVarint.next + key + value;
}

/** The end offset of the row that starts here. */
export function rowEnd(bytes: Uint8Array, at: number): number {
  const first = bytes[at + rowHead] ?? 0;
  if (first < 0x80) return at + rowHead + 1 + first;
  const key = varintAt(bytes, at + rowHead);
  return lastVarint.next + key;
}

/** The key of the row that begins here. */
export function rowKey(bytes: Uint8Array, at: number): Uint8Array {
  const length = varintAt(bytes, at + rowHead);
  return bytes.slice(lastVarint.next, lastVarint.next + length);
}

/** The number of entries before the result of the last {@link findRow} or {@link findEntry}. */
export const lastSearch = { before: 0 };

/**
 * Pages have no offset table, so a search must walk them. Skipping is much cheaper than comparing:
 * it records the offsets of a block of entries, compares the key after it, and bisects the last
 * block.
 */
const blockEntries = 32;
const offsets = new Int32Array(blockEntries + 1);
const counts = new Uint32Array(blockEntries);

/** The offset of the last row whose key is not above `key`. */
export function findRow(bytes: Uint8Array, key: Uint8Array): number {
  const end = bytes.length | 0;
  let next = 0;
  let before = 0;
  let high: number;
  do {
    for (high = 0; high < blockEntries && next < end; high++, next = rowEnd(bytes, next) | 0) {
      offsets[high] = next;
      counts[high] = before;
      before = (before + u32At(bytes, next + 4)) | 0;
    }
  } while (next < end && compareRow(bytes, next, key) <= 0);
  let low = 0;
  while (high - low > 1) {
    const middle = (low + high) >> 1;
    if (compareRow(bytes, offsets[middle] ?? 0, key) <= 0) low = middle;
    else high = middle;
  }
  lastSearch.before = counts[low] ?? 0;
  return offsets[low] ?? 0;
}

/** The offset of the first entry whose key is not below `key`, or the end of the page. */
export function findEntry(bytes: Uint8Array, key: Uint8Array): number {
  const end = bytes.length | 0;
  let next = 0;
  let before = -blockEntries;
  let high: number;
  do {
    before += blockEntries;
    for (high = 0; high < blockEntries && next < end; high++, next = entryEnd(bytes, next) | 0) {
      offsets[high] = next;
    }
  } while (next < end && compareEntry(bytes, next, key) < 0);
  offsets[high] = next;
  let low = 0;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (compareEntry(bytes, offsets[middle] ?? 0, key) < 0) low = middle + 1;
    else high = middle;
  }
  lastSearch.before = before + low;
  return offsets[low] ?? 0;
}

function compareRow(bytes: Uint8Array, at: number, key: Uint8Array): number {
  const length = varintAt(bytes, at + rowHead);
  return compareAt(bytes, lastVarint.next, lastVarint.next + length, key);
}

/** Compares the key of the entry that begins here with another: negative if it is lower. */
export function compareEntry(bytes: Uint8Array, at: number, key: Uint8Array): number {
  const length = varintAt(bytes, at);
  varintAt(bytes, lastVarint.next);
  return compareAt(bytes, lastVarint.next, lastVarint.next + length, key);
}

/** Like {@link compareEntry}, for a key with one character per byte. */
export function compareEntryText(bytes: Uint8Array, at: number, key: string): number {
  const length = varintAt(bytes, at);
  varintAt(bytes, lastVarint.next);
  const start = lastVarint.next;
  for (let i = 0, end = Math.min(length, key.length); i < end; i++) {
    const difference = (bytes[start + i] ?? 0) - key.charCodeAt(i);
    if (difference !== 0) return difference;
  }
  return length - key.length;
}

/** Whether the entry that begins here has this value. Most differ at their end. */
export function hasValue(bytes: Uint8Array, at: number, value: Uint8Array): boolean {
  const keyLength = varintAt(bytes, at);
  if (varintAt(bytes, lastVarint.next) !== value.length) return false;
  const start = lastVarint.next + keyLength;
  for (let i = value.length - 1; i >= 0; i--) if (bytes[start + i] !== value[i]) return false;
  return true;
}

/** Compares the bytes [start, end) with a key: negative if they are lower. */
function compareAt(bytes: Uint8Array, start: number, end: number, key: Uint8Array): number {
  const length = Math.min(end - start, key.length | 0);
  for (let i = 0; i < length; i++) {
    const difference = (bytes[start + i] ?? 0) - (key[i] ?? 0);
    if (difference !== 0) return difference;
  }
  return end - start - key.length;
}

/** The shortest key that is above `low` and not above `high`. */
export function keyBetween(low: Uint8Array, high: Uint8Array): Uint8Array {
  let same = 0;
  while (same < low.length && low[same] === high[same]) same++;
  return high.slice(0, same + 1);
}
