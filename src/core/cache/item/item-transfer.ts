// Converts between stored items and the encoded batches in which they travel to another replica or
// a checkpoint (model/item-run.ts). Both encode tags and optional fields alike, so these are copied
// without decoding. Hot path: `npm run bench -- reshard`.

import { Reader, Writer } from "../../../base/binary.js";
import { viewOf } from "../../../base/byte-ranges.js";
import {
  expiryBit,
  insyncBit,
  optionalFields,
  tagsBit,
  toOptionalBits,
  toRareBits,
} from "../../../model/data-record.js";
import type { ItemCursor } from "../../../model/item-run.js";
import { limits } from "../../../model/limits.js";
import type { Handle } from "../eviction/item-access.js";
import { extrasOverhead, plainFootprint } from "../footprint.js";
import { deltaMax, skipTags, writeExtrasHead } from "./item-extras.js";
import type { ItemLayout } from "./item-layout.js";

/** Large enough for any verbatim item: its tags are at most half as long as the limit. */
const extras = new Uint8Array(limits.tagsPerItemMax * limits.tagBytesMax);
const extrasView = viewOf(extras);
const extrasWriter = new Writer(extras);

/** Writes an item's length-prefixed key and value. */
export function writeContents(items: ItemLayout, item: Handle, writer: Writer): void {
  items.locateKey(item);
  writer
    .varint(items.length)
    .range(items.sourceView(item), items.start, items.start + items.length);
  items.locate(item);
  writer
    .varint(items.length)
    .range(items.sourceView(item), items.start, items.start + items.length);
}

/** Writes the same bytes as `rareFields.write`. */
export function writeRareFields(items: ItemLayout, item: Handle, writer: Writer): void {
  const expiresAt = items.expiresAt(item);
  const headerBits = (expiresAt === 0 ? 0 : expiryBit) | (items.insync(item) ? insyncBit : 0);
  if (!items.hasExtras(item)) {
    writer.u8(headerBits);
    if (expiresAt !== 0) writer.f64(expiresAt);
    return;
  }
  const tagCount = items.locateTags(item);
  const { source, start } = items;
  const view = items.sourceView(item);
  const tagsEnd = skipTags(source, start, tagCount);
  const optionalBits = source[tagsEnd]!;
  writer.u8(headerBits | (tagCount === 0 ? 0 : tagsBit) | toRareBits(optionalBits));
  if (expiresAt !== 0) writer.f64(expiresAt);
  if (tagCount > 0) writer.varint(tagCount).range(view, start, tagsEnd);
  if (optionalBits === 0) return;
  const reader = new Reader(source, tagsEnd);
  optionalFields.read(reader);
  writer.range(view, tagsEnd + 1, reader.offset);
}

/** Stores a cursor's verbatim item; see {@link ItemLayout.createPlain}. */
export function createVerbatim(items: ItemLayout, owner: number, cursor: ItemCursor): Handle {
  const { item, tagCount, tagsAt, tagsEnd } = cursor;
  const { view, sequence: version } = item;
  const optionalBits = toOptionalBits(cursor.rareBits);
  const stampDelta = version - item.stamp;
  const writer = extrasWriter.open(extras, 0);
  if (
    tagCount > 0 ||
    optionalBits !== 0 ||
    stampDelta >= deltaMax ||
    !items.hasEpochCode(version)
  ) {
    const tagBytes = tagsEnd - tagsAt - tagCount;
    const content = item.keyEnd - item.keyAt + (item.valueEnd - item.valueAt) + tagBytes;
    const footprint = plainFootprint(content + extrasOverhead(tagCount, optionalBits !== 0));
    writeExtrasHead(writer, footprint, tagCount, version, stampDelta);
    writer.range(view, tagsAt, tagsEnd).u8(optionalBits);
    if (optionalBits !== 0) writer.range(view, tagsEnd, cursor.end);
  }
  return items.createPlain(owner, item, extrasView, writer.length);
}
