// The format of a segment, one file of the write-ahead log (PROTOCOL §21). It is a series of
// frames:
//
//   length 4 | checksum of the rest 4 | checksum of these 8 bytes 4 |
//   kind 1 | last sequence 8 | shard time 8 | wall clock 8 | body | 0xff
//
// The length has its own checksum, so that a damaged length is not mistaken for a torn tail. The
// last byte is never zero, because file systems may fill a torn tail with zeros.

import { Writer } from "../../base/binary.js";
import {
  counter,
  enumOf,
  flag,
  list,
  message,
  optional,
  struct,
  text,
  type ValueOf,
} from "../../base/schema.js";
import type {
  Incarnation,
  NamespaceId,
  Sequence,
  ShardTime,
  Slot,
  StoreId,
} from "../../model/ids.js";
import { journalModes } from "../../model/settings.js";
import type { JournalFiles } from "../../ports/journal-files.js";

/**
 * A segment starts with `header` and `tables`. Then `records` are interleaved with the `items` of
 * its base, up to `baseEnd`. `end` records that the writer acknowledged nothing beyond it.
 */
export const frameKinds = {
  header: 1,
  tables: 2,
  records: 3,
  items: 4,
  baseEnd: 5,
  end: 6,
} as const;
export type FrameKind = (typeof frameKinds)[keyof typeof frameKinds];

/** The replica's position when a frame was written. */
export type Position = { readonly last: Sequence; readonly time: ShardTime; readonly wall: number };

export const prefixBytes = 12;
const bodyOffset = prefixBytes + 25;
const trailer = 0xff;
const placeholder = new Uint8Array(bodyOffset);

const slots = struct({ lo: counter<Slot>(), hi: counter<Slot>() });

/** A prefix of an earlier segment that supplies the items of these slots. */
const parent = struct({ file: counter(), bytes: counter(), slots, behindMs: counter() });
export type Parent = ValueOf<typeof parent>;

const header = struct({
  storeId: text<StoreId>(),
  incarnation: counter<Incarnation>(),
  bootId: text(),
  /** With `off`, the segment contains only a base, or just marks the end of journaling. */
  mode: enumOf(journalModes),
  slots,
  namespaces: list(counter<NamespaceId>()),
  /** Whether earlier items are available only from the base, and not also from the parents. */
  needsBase: flag,
  parents: list(parent),
  /** Set if the parents were merged, at this position. */
  merge: optional(struct({ last: counter<Sequence>(), time: counter<ShardTime>() })),
});
export type SegmentHeader = ValueOf<typeof header>;

export const segmentHeader = message(header, { what: "a journal segment", format: 1 });

/** A writer for the body of a frame. */
export function beginFrame(bodyBytes: number): Writer {
  return new Writer(bodyOffset + bodyBytes + 1).raw(placeholder);
}

/** Returns the encoded frame. Consume it immediately, since the buffer may be reused. */
export function endFrame(
  writer: Writer,
  kind: FrameKind,
  { last, time, wall }: Position,
  files: Pick<JournalFiles, "checksum">,
): Uint8Array {
  const bytes = writer.u8(trailer).finishPooled();
  const view = new DataView(bytes.buffer, bytes.byteOffset, bodyOffset);
  view.setUint8(prefixBytes, kind);
  view.setFloat64(prefixBytes + 1, last, true);
  view.setFloat64(prefixBytes + 9, time, true);
  view.setFloat64(prefixBytes + 17, wall, true);
  view.setUint32(0, bytes.length, true);
  view.setUint32(4, files.checksum(bytes.subarray(prefixBytes)), true);
  view.setUint32(8, files.checksum(bytes.subarray(0, 8)), true);
  return bytes;
}

export type Frame = Position & { readonly kind: number; readonly body: Uint8Array };

/** The length of the frame that starts with these bytes; undefined means its prefix is invalid. */
export function frameLength(
  bytes: Uint8Array,
  files: Pick<JournalFiles, "checksum">,
): number | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, prefixBytes);
  const length = view.getUint32(0, true);
  const isValid = view.getUint32(8, true) === files.checksum(bytes.subarray(0, 8));
  return isValid && length > bodyOffset ? length : undefined;
}

/** The frame in exactly these bytes; undefined if it is invalid. */
export function decodeFrame(
  bytes: Uint8Array,
  files: Pick<JournalFiles, "checksum">,
): Frame | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bodyOffset);
  // ⚑ journal-checksum
  if (view.getUint32(4, true) !== files.checksum(bytes.subarray(prefixBytes))) return undefined;
  return {
    kind: view.getUint8(prefixBytes),
    last: view.getFloat64(prefixBytes + 1, true) as Sequence,
    time: view.getFloat64(prefixBytes + 9, true) as ShardTime,
    wall: view.getFloat64(prefixBytes + 17, true),
    body: bytes.subarray(bodyOffset, -1),
  };
}
