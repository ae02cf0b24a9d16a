// The slot of a key: CRC16 (XMODEM) of the key or of its hash tag, modulo 16,384, exactly as in
// Redis Cluster.

import { utf8 } from "../base/bytes.js";
import type { Slot } from "./ids.js";

/** The number of slots in the key space. */
export const slotCount = 16_384;

const openBrace = 0x7b;
const closeBrace = 0x7d;
const table = makeTable();

function makeTable(): Uint16Array {
  const entries = new Uint16Array(256);
  for (let n = 0; n < 256; n++) {
    let value = n << 8;
    for (let bit = 0; bit < 8; bit++) value = value & 0x8000 ? (value << 1) ^ 0x1021 : value << 1;
    entries[n] = value;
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

function slotOfTagged(key: Uint8Array, open: number): Slot {
  const close = key.indexOf(closeBrace, open + 1);
  const isTag = close > open + 1;
  return ((isTag ? crc16(key, open + 1, close) : crc16(key)) & (slotCount - 1)) as Slot;
}

/** The slot of a key given as text, by its UTF-8. */
export function slotOfText(key: string): Slot {
  let value = 0;
  for (let i = 0; i < key.length; i++) {
    const code = key.charCodeAt(i);
    // A hash tag, or a character that takes more than one byte.
    if (code === openBrace || code >= 0x80) return slotOf(utf8(key));
    value = ((value << 8) & 0xffff) ^ (table[((value >>> 8) ^ code) & 0xff] ?? 0);
  }
  return (value & (slotCount - 1)) as Slot;
}

let tags: Uint16Array | undefined;

/** Two bytes that have this slot as a hash tag, for keys that must be in it. */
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
