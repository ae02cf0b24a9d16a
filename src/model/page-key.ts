// The keys of pages. A large value is kept in pages beside its item (PROTOCOL §18), and every page
// is found, copied and moved by a key of its own, in the item's slot:
//
//   marker (2 bytes) | hash tag (4) | sequence (7) | index (2) | page number (4)
//
// The sequence is the shard's last before the item got its pages, and the index distinguishes the
// items of one record. Together they give all pages of an item a unique prefix.

import { pooledBytes } from "../base/byte-pool.js";
import { byteTextIn } from "../base/bytes.js";
import type { Sequence, Slot } from "./ids.js";
import { tagOf } from "./slot.js";

/** No UTF-8 text starts with this prefix, and requests for such keys are rejected. */
const marker = [0xff, 0x70] as const;
const [openBrace, closeBrace] = [0x7b, 0x7d];
const idBytes = 15;
const keyBytes = idBytes + 4;

/** Returns the key prefix of an item's pages. */
export function pagesId(slot: Slot, last: Sequence, at: number): Uint8Array {
  const id = Uint8Array.of(
    ...marker,
    openBrace,
    ...tagOf(slot),
    closeBrace,
    0,
    0,
    0,
    0,
    0,
    0,
    0,
    0,
    0,
  );
  for (let index = 12, rest: number = last; index > 5; index--, rest = Math.floor(rest / 256)) {
    id[index] = rest % 256;
  }
  id[13] = at >>> 8;
  id[14] = at;
  return id;
}

/** @param key an earlier key to overwrite. Default: a pooled one; see base/byte-pool.ts */
export function pageKey(id: Uint8Array, page: number, key = pooledBytes(keyBytes)): Uint8Array {
  for (let at = 0; at < idBytes; at++) key[at] = id[at] ?? 0;
  key[idBytes] = page >>> 24;
  key[idBytes + 1] = page >>> 16;
  key[idBytes + 2] = page >>> 8;
  key[idBytes + 3] = page;
  return key;
}

/** Returns false if a key with this length and first byte cannot be a page key. */
export function mayBePageKey(first: number | undefined, length: number): boolean {
  return length === keyBytes && first === marker[0];
}

export function isPageKey(key: Uint8Array): boolean {
  if (!mayBePageKey(key[0], key.length)) return false;
  return key[1] === marker[1] && key[2] === openBrace && key[5] === closeBrace;
}

/** The id in a page's key, as text with one character for each byte. */
export function pagesIdIn(key: Uint8Array): string {
  return byteTextIn(key, 0, idBytes);
}

export function pageNumberIn(key: Uint8Array): number {
  let number = 0;
  for (let at = idBytes; at < key.length; at++) number = number * 256 + (key[at] ?? 0);
  return number;
}
