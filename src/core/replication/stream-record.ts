// The encoding of a replication record. It is the same on the wire and in every replica's log, so
// the primary encodes each record once.

import { Reader, Writer } from "../../base/binary.js";
import {
  countChanges,
  type DataRecord,
  groupSlice,
  type PatchChange,
} from "../../model/data-record.js";
import { decodeDataRecord, encodeDataRecord, peekChanges } from "../../model/data-record-codec.js";
import { FastPathItem } from "../../model/fast-path-item.js";
import { shardTime } from "../../model/ids.js";
import { countInvalidItems, withoutInvalidItems } from "../../model/invalid-items.js";
import { streamSequence } from "../../model/sequence.js";
import type { StreamRecord } from "./message.js";
import { plainSizeMax } from "./plain-record.js";

/** The approximate overhead of a record, a page change and an edit. */
const overheadBytes = 96;
const pageBytes = 32;
const editBytes = 8;
/** Decoding a smaller group twice takes a few milliseconds at most. */
const largeGroupBytesMin = 64 * 1024;

/** Estimates a record's size, so that its writer need not grow and copy. */
export function estimatedSize(entry: StreamRecord): number {
  if (entry instanceof FastPathItem) return plainSizeMax(entry);
  if (entry.encoded !== undefined) return entry.encoded.length;
  const { record } = entry;
  if (record.kind === "set" || record.kind === "dirty") {
    return overheadBytes + record.key.length + record.value.length;
  }
  if (record.kind !== "group" && record.kind !== "paged-group") return overheadBytes;
  return record.changes.reduce(
    (sum, one) => {
      const value = one.kind === "set" ? one.value.length : 0;
      const edits = one.kind === "patch" ? editsSize(one) : 0;
      return sum + overheadBytes + one.key.length + value + edits;
    },
    overheadBytes + (record.result?.length ?? 0) + (record.kind === "group" ? 0 : pageSize(record)),
  );
}

function editsSize({ edits }: PatchChange): number {
  return edits.reduce((sum, { bytes }) => sum + bytes.length + editBytes, 0);
}

function pageSize({ pages }: Extract<DataRecord, { kind: "paged-group" }>): number {
  return pages.reduce((sum, one) => {
    const edits = one.kind === "edit" ? one.edits : [];
    const value = one.kind === "write" ? one.value.length : 0;
    return edits.reduce(
      (all, { added }) => all + added.length + editBytes,
      sum + value + pageBytes,
    );
  }, 0);
}

/** Reuses the record's own bytes if it has them. */
export function bytesOfRecord(entry: StreamRecord): Uint8Array {
  if (entry.encoded !== undefined) return entry.encoded;
  const writer = new Writer(estimatedSize(entry));
  encodeStreamRecord(writer, entry);
  return writer.finish();
}

/** Reuses the record's own bytes if it has them. */
export function encodeStreamRecord(writer: Writer, entry: StreamRecord): void {
  if (entry.encoded !== undefined) {
    writer.raw(entry.encoded);
    return;
  }
  writer.varint(entry.sequence).varint(entry.time);
  encodeDataRecord(writer, entry.record);
}

/**
 * Keys and values are views of the reader's bytes. Invalid items become deletes, also in the bytes
 * that are logged and passed on.
 * @throws {DecodeError} when the bytes are not a valid record
 */
export function decodeStreamRecord(reader: Reader): StreamRecord {
  const start = reader.offset;
  const sequence = streamSequence.read(reader);
  const time = shardTime(reader.varint());
  const record = decodeDataRecord(reader);
  const dropped = countInvalidItems(record);
  if (dropped === 0) return { sequence, time, record, encoded: reader.bytesSince(start) };
  const entry = { sequence, time, record: withoutInvalidItems(record) };
  return { ...entry, encoded: bytesOfRecord(entry), dropped };
}

/**
 * Like {@link decodeStreamRecord}, for borrowed bytes. A large group is read from a copy, since
 * {@link toRetainable} would otherwise have to decode it again.
 */
export function decodeBorrowedRecord(reader: Reader): StreamRecord {
  if (reader.remaining < largeGroupBytesMin) return decodeStreamRecord(reader);
  const rest = reader.unread();
  const head = new Reader(rest);
  // Skip the sequence and the time.
  head.varint();
  head.varint();
  if (peekChanges(head) <= groupSlice.items) return decodeStreamRecord(reader);
  const own = new Reader(rest.slice());
  const entry = decodeStreamRecord(own);
  reader.skipTo(reader.offset + own.offset);
  return { isCopied: true, ...entry };
}

/**
 * A received record in a form that the store and the log may retain, if it is a large group.
 * @param isBorrowed whether its bytes are valid only during this call
 */
export function toRetainable(entry: StreamRecord, isBorrowed: boolean): StreamRecord {
  const { record } = entry;
  if (record.kind !== "group" && record.kind !== "paged-group") return entry;
  if (!isBorrowed || entry.isCopied) return { ...entry, record: { ...record, isOwned: true } };
  if (record.isOwned === true || countChanges(record) <= groupSlice.items) return entry;
  return toRetainable(decodeStreamRecord(new Reader(new Uint8Array(bytesOfRecord(entry)))), false);
}
