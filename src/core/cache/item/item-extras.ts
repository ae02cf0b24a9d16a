// The byte layout of the optional fields that follow an item's value in memory: its tags, the rare
// fields of model/data-record.ts, and an epoch or load sequence number (stamp) that does not fit
// into the item's header. By offset:
//
//   0 charge (u32)   4 number of tags   5 last invalidation survived (f64, only with tags)
//   then varints: epoch, stamp delta; then the tags; then the optional fields

import { Reader, Writer } from "../../../base/binary.js";
import { pooledCopy } from "../../../base/byte-pool.js";
import type { ValueOf } from "../../../base/schema.js";
import { hasOptionalFields, optionalFields } from "../../../model/data-record.js";
import type { Sequence } from "../../../model/ids.js";
import type { TransferredItem } from "../../../model/shard-store.js";
import type { ValueEdit } from "../../../model/value-edits.js";
import { footprintOf } from "../footprint.js";

/** The fields stored in an item. Its time follows from its version (write-times.ts). */
export type StoredFields = Omit<TransferredItem, "namespace" | "key" | "frequency" | "writtenAt">;

/** The stored fields except the version, which comes from the record's sequence. */
export type ItemContent = Omit<StoredFields, "version"> & {
  /** Takes the place of `value`, for a large item that is edited in place. */
  readonly patch?: ValuePatch;
};

export type ValuePatch = {
  readonly edits: readonly ValueEdit[];
  /** The length of the value afterwards, and the new memory that this needs. */
  readonly length: number;
  readonly tailBytes: number;
};

export type OptionalFields = ValueOf<typeof optionalFields>;

export type Extras = {
  /** The version's epoch, and the difference from the stamp to the version. */
  readonly epoch: number;
  readonly stampDelta: number;
  readonly tags: readonly string[];
  readonly optionalFields: OptionalFields;
};

const two32 = 0x1_0000_0000;
/** Stamp distances of this value or more do not fit in the header. */
export const deltaMax = 2 ** 5 - 1;

const tagsOffset = 4;
const survivedOffset = 5;
const taggedHeadBytes = 13;

export const noExtras: Extras = {
  epoch: 0,
  stampDelta: 0,
  tags: [],
  optionalFields: optionalFields.usual,
};
const noBytes = new Uint8Array(0);

const float = new Float64Array(1);
const floatBytes = new Uint8Array(float.buffer);

/**
 * Encodes the extras of an item with a key of this length, written at `version`. Most items need
 * none, and get no bytes.
 * @param hasEpoch whether the header has the version's epoch
 */
export function encodeExtras(
  key: number,
  item: ItemContent,
  version: Sequence,
  hasEpoch: boolean,
): Uint8Array {
  const back = version - item.stamp;
  const { tags, pages } = item;
  const rare = hasOptionalFields(item);
  if (!rare && tags.length === 0 && back < deltaMax && hasEpoch) return noBytes;
  const writer = new Writer();
  const footprint = footprintOf({
    key,
    value: (item.patch ?? item.value).length,
    tags,
    rare,
    pages,
  });
  writeExtrasHead(writer, footprint, tags.length, version, back);
  for (const tag of tags) writer.string(tag);
  optionalFields.write(writer, item);
  return writer.finishPooled();
}

/** Writes everything that precedes the tags. */
export function writeExtrasHead(
  writer: Writer,
  footprint: number,
  tagCount: number,
  version: Sequence,
  stampDelta: number,
): void {
  writer.u32(footprint).u8(tagCount);
  if (tagCount > 0) writer.f64(0);
  writer.varint(Math.floor(version / two32)).varint(stampDelta);
}

export function decodeExtras(bytes: Uint8Array, at: number): Extras {
  const count = bytes[at + tagsOffset]!;
  const reader = new Reader(bytes, epochOffset(bytes, at));
  const epoch = reader.varint();
  const stampDelta = reader.varint();
  const tags: string[] = [];
  for (let i = 0; i < count; i++) tags.push(reader.string());
  return { epoch, stampDelta, tags, optionalFields: decodeOptionalFields(reader) };
}

/** {@link Extras.optionalFields} alone, which every check for expiry needs. */
export function readOptionalFields(bytes: Uint8Array, at: number): OptionalFields {
  const start = skipTags(bytes, firstTagOffset(bytes, at), readTagCount(bytes, at));
  return bytes[start] === 0 ? optionalFields.usual : decodeOptionalFields(new Reader(bytes, start));
}

function decodeOptionalFields(reader: Reader): OptionalFields {
  const fields = optionalFields.read(reader);
  if (fields.pages === undefined) return fields;
  // Copy the id: the step's record refers to it, and is logged after these bytes are overwritten.
  const pages = { id: pooledCopy(fields.pages.id), footprint: fields.pages.footprint };
  return { ...fields, pages };
}

/** {@link Extras.stampDelta} alone, which every read of a modified item needs. */
export function readStampDelta(bytes: Uint8Array, at: number): number {
  const reader = new Reader(bytes, epochOffset(bytes, at));
  reader.varint();
  return reader.varint();
}

export function readFootprint(bytes: Uint8Array, at: number): number {
  const high = (bytes[at + 2]! | (bytes[at + 3]! << 8)) << 16;
  return (bytes[at]! | (bytes[at + 1]! << 8) | high) >>> 0;
}

export function readTagCount(bytes: Uint8Array, at: number): number {
  return bytes[at + tagsOffset]!;
}

function epochOffset(bytes: Uint8Array, at: number): number {
  return at + (readTagCount(bytes, at) > 0 ? taggedHeadBytes : survivedOffset);
}

/** The start of an item's tags. Each tag is length-prefixed. */
export function firstTagOffset(bytes: Uint8Array, at: number): number {
  let start = epochOffset(bytes, at);
  for (let varints = 0; varints < 2; start++) if (bytes[start]! < 0x80) varints++;
  return start;
}

/** The end of `count` tags, which is where the optional fields begin. */
export function skipTags(bytes: Uint8Array, start: number, count: number): number {
  let at = start;
  for (let left = count; left > 0; left--) {
    let length = 0;
    for (let shift = 0, byte = 0x80; byte >= 0x80; shift += 7) {
      byte = bytes[at++]!;
      length |= (byte & 0x7f) << shift;
    }
    at += length;
  }
  return at;
}

/** The last invalidation that a tagged item was checked against and survived; 0 means none. */
export function readCheckedAt(bytes: Uint8Array, at: number): Sequence {
  for (let i = 0; i < 8; i++) floatBytes[i] = bytes[at + survivedOffset + i]!;
  return float[0]! as Sequence;
}

export function writeCheckedAt(bytes: Uint8Array, at: number, sequence: Sequence): void {
  float[0] = sequence;
  for (let i = 0; i < 8; i++) bytes[at + survivedOffset + i] = floatBytes[i]!;
}

/** When an item with these contents may be removed: expiry plus grace period; 0 means never. */
export function removalTimeOf({ expiresAt, graceMs }: ItemContent): number {
  return expiresAt === 0 ? 0 : expiresAt + graceMs;
}
