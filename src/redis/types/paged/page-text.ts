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

/** A row of a page above leaves. */
export type Row = { readonly page: number; readonly entries: number; readonly key: Uint8Array };

/** Bytes of a row before its key's length. */
const rowHead = 8;

/** The offset behind the number that {@link varintAt} read last. */
export const read = { next: 0 };

/** Reads a length or count of up to 28 bits. */
export function varintAt(bytes: Uint8Array, at: number): number {
  let byte = bytes[at] ?? 0;
  let next = at + 1;
  let value = byte & 0x7f;
  for (let shift = 7; byte >= 0x80 && shift < 28; shift += 7) {
    byte = bytes[next++] ?? 0;
    value |= (byte & 0x7f) << shift;
  }
  read.next = next;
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
  return low + (bytes[at + 3] ?? 0) * 0x100_0000;
}

export function u32(value: number): Uint8Array {
  const bytes = pooledBytes(4);
  for (let i = 0; i < 4; i++) bytes[i] = value >>> (8 * i);
  return bytes;
}

export function entryBytes(key: Uint8Array, value: Uint8Array): Uint8Array {
  const head = varintBytes(key.length) + varintBytes(value.length);
  const bytes = pooledBytes(head + key.length + value.length);
  putVarint(bytes, putVarint(bytes, 0, key.length), value.length);
  copyBytes(bytes, head, key);
  copyBytes(bytes, head + key.length, value);
  return bytes;
}

export function rowBytes({ page, entries, key }: Row): Uint8Array {
  const start = rowHead + varintBytes(key.length);
  const bytes = new Uint8Array(start + key.length);
  bytes.set(u32(page));
  bytes.set(u32(entries), 4);
  putVarint(bytes, rowHead, key.length);
  bytes.set(key, start);
  return bytes;
}

/** The offset behind the entry that begins here. */
export function entryEnd(bytes: Uint8Array, at: number): number {
  const first = bytes[at] ?? 0;
  const second = bytes[at + 1] ?? 0;
  if ((first | second) < 0x80) return at + 2 + first + second;
  const key = varintAt(bytes, at);
  const value = varintAt(bytes, read.next);
  return read.next + key + value;
}

/** The offset behind the row that begins here. */
export function rowEnd(bytes: Uint8Array, at: number): number {
  const first = bytes[at + rowHead] ?? 0;
  if (first < 0x80) return at + rowHead + 1 + first;
  const key = varintAt(bytes, at + rowHead);
  return read.next + key;
}

/** The key of the row that begins here. */
export function rowKey(bytes: Uint8Array, at: number): Uint8Array {
  const length = varintAt(bytes, at + rowHead);
  return bytes.slice(read.next, read.next + length);
}

/** A position in a page, and the number of entries before it. */
type Found = { readonly at: number; readonly before: number };

/**
 * Pages have no offset table, so a search must walk them. Skipping is much cheaper than comparing:
 * it compares every twelfth key, and then each one of the last stretch.
 */
const longStride = 12;

/** The last row whose key is not above `key`. */
export function findRow(bytes: Uint8Array, key: Uint8Array): Found {
  let at = 0;
  let before = 0;
  for (let stride = longStride; ; ) {
    let next = at;
    let entries = before;
    for (let i = 0; i < stride && next < bytes.length; i++, next = rowEnd(bytes, next)) {
      entries += u32At(bytes, next + 4);
    }
    if (next < bytes.length && compareRow(bytes, next, key) <= 0) {
      at = next;
      before = entries;
    } else if (stride === 1) return { at, before };
    else stride = 1;
  }
}

/** The first entry whose key is not below `key`, or the end of the page. */
export function findEntry(bytes: Uint8Array, key: Uint8Array): Found {
  let at = 0;
  let before = 0;
  for (; ; before += longStride) {
    let next = at;
    for (let i = 0; i < longStride && next < bytes.length; i++) next = entryEnd(bytes, next);
    if (next >= bytes.length || compareEntry(bytes, next, key) >= 0) break;
    at = next;
  }
  for (; at < bytes.length && compareEntry(bytes, at, key) < 0; before++) at = entryEnd(bytes, at);
  return { at, before };
}

function compareRow(bytes: Uint8Array, at: number, key: Uint8Array): number {
  const length = varintAt(bytes, at + rowHead);
  return compareAt(bytes, read.next, read.next + length, key);
}

/** Compares the key of the entry that begins here with another: below 0 = it is lower. */
export function compareEntry(bytes: Uint8Array, at: number, key: Uint8Array): number {
  const length = varintAt(bytes, at);
  varintAt(bytes, read.next);
  return compareAt(bytes, read.next, read.next + length, key);
}

/** Compares the bytes [start, end) with a key: below 0 = they are lower. */
function compareAt(bytes: Uint8Array, start: number, end: number, key: Uint8Array): number {
  const length = Math.min(end - start, key.length);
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
