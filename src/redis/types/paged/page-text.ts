// The byte layout of B+ tree pages. A leaf page is a sequence of entries:
//
//   key length (varint) | value length (varint) | key | value
//
// An internal page has one row per child, in order. The row's separator key is greater than all
// keys before the child, and not greater than those in it. The first row's key counts as lower than
// any other.
//
//   page (u32) | entries in it and below (u32) | key length (varint) | key

/** A row of a page above leaves. */
export type Row = { readonly page: number; readonly entries: number; readonly key: Uint8Array };

/** Bytes of a row before its key's length. */
const rowHead = 8;

/** What {@link varintAt} read, since most reads want both: the number, and the offset behind it. */
export const read = { value: 0, next: 0 };

/** Reads a number of up to 32 bits. */
export function varintAt(bytes: Uint8Array, at: number): number {
  let byte = bytes[at] ?? 0;
  let next = at + 1;
  let value = byte & 0x7f;
  for (let shift = 7; byte >= 0x80 && shift < 35; shift += 7) {
    byte = bytes[next++] ?? 0;
    value += (byte & 0x7f) * 2 ** shift;
  }
  read.next = next;
  read.value = value;
  return value;
}

function varintBytes(value: number): number {
  let bytes = 1;
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes++;
  return bytes;
}

function putVarint(bytes: Uint8Array, at: number, value: number): number {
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
  return Uint8Array.of(value, value >>> 8, value >>> 16, value >>> 24);
}

export function entryBytes(key: Uint8Array, value: Uint8Array): Uint8Array {
  const head = varintBytes(key.length) + varintBytes(value.length);
  const bytes = new Uint8Array(head + key.length + value.length);
  putVarint(bytes, putVarint(bytes, 0, key.length), value.length);
  bytes.set(key, head);
  bytes.set(value, head + key.length);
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
  const key = varintAt(bytes, at);
  const value = varintAt(bytes, read.next);
  return read.next + key + value;
}

/** The offset behind the row that begins here. */
export function rowEnd(bytes: Uint8Array, at: number): number {
  const key = varintAt(bytes, at + rowHead);
  return read.next + key;
}

/** Compares the bytes [start, end) with a key: below 0 = they are lower. */
export function compareAt(bytes: Uint8Array, start: number, end: number, key: Uint8Array): number {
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
