// The slot of a key: CRC16 (XMODEM) of the key or of its hash tag, modulo 16,384, exactly as in
// Redis Cluster. Hot path: `npm run bench -- mix`.

import { bytesIn } from "../base/byte-ranges.js";
import { utf8 } from "../base/bytes.js";
import type { Slot } from "./ids.js";

/** The number of slots in the key space. */
export const slotCount = 16_384;

const openBrace = 0x7b;
const closeBrace = 0x7d;
const table = makeTable();
const crcAt = (index: number): number => table[index] ?? 0;

/** The CRC of each byte, then of the same byte before one, two and three zeros. */
function makeTable(): Uint16Array {
  const entries = new Uint16Array(4 * 256);
  for (let n = 0; n < 256; n++) {
    let value = n << 8;
    for (let bit = 0; bit < 8; bit++) value = value & 0x8000 ? (value << 1) ^ 0x1021 : value << 1;
    entries[n] = value;
  }
  for (let n = 256; n < entries.length; n++) {
    const before = entries[n - 256] ?? 0;
    entries[n] = (before << 8) ^ (entries[before >>> 8] ?? 0);
  }
  return entries;
}

/** CRC16 (polynomial 0x1021, initial value 0) of `bytes[start, end)`. */
export function crc16(bytes: Uint8Array, start = 0, end = bytes.length): number {
  let value = 0;
  for (let i = start; i < end; i++) {
    value = ((value << 8) & 0xffff) ^ (table[((value >>> 8) ^ (bytes[i] ?? 0)) & 0xff] ?? 0);
  }
  return value;
}

/** The slot of a key. A non-empty `{tag}` in it is hashed alone, so that such keys share a slot. */
export function slotOf(key: Uint8Array): Slot {
  let value = 0;
  for (let i = 0; i < key.length; i++) {
    const byte = key[i] ?? 0;
    if (byte === openBrace) return slotOfTagged(key, i);
    value = ((value << 8) & 0xffff) ^ (table[((value >>> 8) ^ byte) & 0xff] ?? 0);
  }
  return (value & (slotCount - 1)) as Slot;
}

/** {@link slotOf} the key from `start` up to `end` in a view, four bytes at a time. */
export function slotInView(view: DataView, start: number, end: number): Slot {
  let value = 0;
  let braces = 0;
  let at = start;
  for (; at + 4 <= end; at += 4) {
    const word = view.getInt32(at);
    // A byte of this is zero where the key has an opening brace.
    const other = word ^ 0x7b7b7b7b;
    braces |= (other - 0x01010101) & ~other & 0x80808080;
    const mixed = word ^ (value << 16);
    const first = crcAt(768 + (mixed >>> 24)) ^ crcAt(512 + ((mixed >>> 16) & 0xff));
    value = first ^ crcAt(256 + ((mixed >>> 8) & 0xff)) ^ crcAt(mixed & 0xff);
  }
  for (; at < end; at++) {
    const byte = view.getUint8(at);
    if (byte === openBrace) braces = 1;
    value = ((value << 8) & 0xffff) ^ crcAt((value >>> 8) ^ byte);
  }
  return braces === 0 ? ((value & (slotCount - 1)) as Slot) : slotOf(bytesIn(view, start, end));
}

function slotOfTagged(key: Uint8Array, open: number): Slot {
  const close = key.indexOf(closeBrace, open + 1);
  const isTag = close > open + 1;
  return ((isTag ? crc16(key, open + 1, close) : crc16(key)) & (slotCount - 1)) as Slot;
}

export function hasHashTag(key: Uint8Array): boolean {
  const open = key.indexOf(openBrace);
  return open >= 0 && key.indexOf(closeBrace, open + 1) > open + 1;
}

/** The slot of a key given as text, computed from its UTF-8 encoding. */
export function slotOfText(key: string): Slot {
  return slotOfAscii(key) ?? slotOf(utf8(key));
}

/** Returns an ASCII key's slot; undefined if it has a hash tag or a multi-byte character. */
export function slotOfAscii(key: string): Slot | undefined {
  let value = 0;
  for (let i = 0; i < key.length; i++) {
    const code = key.charCodeAt(i);
    if (code === openBrace || code >= 0x80) return undefined;
    value = ((value << 8) & 0xffff) ^ (table[((value >>> 8) ^ code) & 0xff] ?? 0);
  }
  return (value & (slotCount - 1)) as Slot;
}

/** Computes the slot while copying the key to `at`, which avoids a second pass over the string. */
export function copyAndComputeSlot(key: string, to: Uint8Array, at: number): Slot | undefined {
  let value = 0;
  for (let i = 0; i < key.length; i++) {
    const code = key.charCodeAt(i);
    if (code === openBrace || code >= 0x80) return undefined;
    to[at + i] = code;
    value = ((value << 8) & 0xffff) ^ (table[((value >>> 8) ^ code) & 0xff] ?? 0);
  }
  return (value & (slotCount - 1)) as Slot;
}

let tags: Uint16Array | undefined;

/** Returns a two-byte hash tag that maps to this slot. */
export function tagOf(slot: Slot): readonly [number, number] {
  tags ??= makeTags();
  const tag = tags[slot] ?? 0;
  return [tag >>> 8, tag & 0xff];
}

/** Every slot has four such tags. One of them contains no brace. */
function makeTags(): Uint16Array {
  const bySlot = new Uint16Array(slotCount);
  const bytes = new Uint8Array(2);
  for (let tag = 0; tag < 0x1_0000; tag++) {
    bytes[0] = tag >>> 8;
    bytes[1] = tag;
    if (!bytes.includes(openBrace) && !bytes.includes(closeBrace)) {
      bySlot[crc16(bytes) & (slotCount - 1)] = tag;
    }
  }
  return bySlot;
}
