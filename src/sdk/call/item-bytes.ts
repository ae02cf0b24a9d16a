// Encodes a call's key and value once, when the call is made, since the caller may reuse its
// buffers. Each attempt copies the bytes into its frame. Many calls share one append-only slab.
// Hot path: `npm run bench -- sdk`.

import { viewOf } from "../../base/byte-ranges.js";
import { emptyBytes } from "../../base/bytes.js";
import { cache } from "../../gen/messages.js";
import type { Slot } from "../../model/ids.js";
import { copyAndComputeSlot, slotOf } from "../../model/slot.js";
import { putUint } from "../../protocol/wire/frame-writer.js";
import { type Encoded, encodedOf } from "../../protocol/wire/request-frames.js";
import { checkedKey, type Key } from "../item-fields.js";

/** The encoded key and value, and the key's slot. */
export type ItemBytes = Encoded & { readonly slot: Slot };

/** One pending call retains a whole chunk. Items above a quarter of this size get their own. */
const chunkBytes = 16 * 1024;
/** Space for the protobuf tags and lengths of two fields. */
const headerBytes = 12;
/** The largest length that fits in a one-byte varint. */
const shortMax = 127;
/** GetRequest and SetRequest use the same field number. */
const keyField = 0x12;
const valueField = 0x1a;

type Chunk = { readonly bytes: Uint8Array; readonly view: DataView; used: number };

let shared = newChunk(0);
/** The results of {@link commonFields}; cleared when full. */
const common = new Map<string, Encoded>();
const commonMax = 1024;

/** @throws {CacheError} as `keyBytes` does */
export function itemBytes(key: Key, value: Uint8Array = emptyBytes): ItemBytes {
  if (typeof key === "string" && key.length > 0 && key.length <= shortMax) {
    const chunk = reserve(key.length + value.length);
    const at = chunk.used;
    const slot = copyAndComputeSlot(key, chunk.bytes, at + 2);
    if (slot !== undefined) {
      chunk.view.setUint16(at, (keyField << 8) | key.length);
      chunk.used = at + 2 + key.length;
      append(chunk, valueField, value);
      return { view: chunk.view, at, length: chunk.used - at, slot };
    }
  }
  const bytes = checkedKey(key);
  const chunk = reserve(bytes.length + value.length);
  const at = chunk.used;
  append(chunk, keyField, bytes);
  append(chunk, valueField, value);
  return { view: chunk.view, at, length: chunk.used - at, slot: slotOf(bytes) };
}

/** Encodes the fields shared by a namespace's calls: its name and, for sets, the client id. */
export function commonFields(namespace: string, clientId = ""): Encoded {
  // Some applications create a namespace client per call, and others keep thousands.
  const name = `${clientId.length} ${clientId}${namespace}`;
  let fields = common.get(name);
  if (fields === undefined) {
    fields = encodedOf(cache.v1.SetRequest.encode({ namespace, clientId }).finish());
    if (common.size >= commonMax) common.clear();
    common.set(name, fields);
  }
  return fields;
}

function append(chunk: Chunk, key: number, bytes: Uint8Array): void {
  if (bytes.length === 0) return;
  const at = putUint(chunk.view, chunk.used, key, bytes.length);
  chunk.bytes.set(bytes, at);
  chunk.used = at + bytes.length;
}

function reserve(contentBytes: number): Chunk {
  const bytes = contentBytes + headerBytes;
  if (bytes > chunkBytes / 4) return newChunk(bytes);
  if (shared.used + bytes > shared.bytes.length) shared = newChunk(chunkBytes);
  return shared;
}

function newChunk(length: number): Chunk {
  const bytes = Buffer.allocUnsafeSlow(length);
  return { bytes, view: viewOf(bytes), used: 0 };
}
