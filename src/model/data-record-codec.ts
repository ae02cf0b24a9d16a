// The binary encoding of replication records. Most records are sets, so these are encoded by hand;
// a test compares them with their schema in data-record.ts. Hot path: `npm run bench -- sdk`.

import type { Reader, Writer } from "../base/binary.js";
import {
  type DataRecord,
  type Dedupe,
  dataRecord,
  dedupeClient,
  itemKey,
  itemValue,
  mutationOutcome,
  rareFields,
} from "./data-record.js";
import { namespaceId, sequence } from "./ids.js";

/** The position of "set" among the kinds of record. */
const setCode = 3;
const groupCodes = [dataRecord.codeOf("group"), dataRecord.codeOf("paged-group")];

export function encodeDataRecord(writer: Writer, record: DataRecord): void {
  if (record.kind !== "set") {
    dataRecord.write(writer, record);
    return;
  }
  writer.u8(setCode).varint(record.namespace).bytes(record.key).bytes(record.value);
  writer.varint(record.stamp);
  rareFields.write(writer, record);
  writer.optional(record.dedupe, encodeDedupe);
}

/**
 * Reads one record. Keys and values are views of the reader's bytes.
 * @throws {DecodeError} when the bytes are malformed
 */
export function decodeDataRecord(reader: Reader): DataRecord {
  if (reader.next !== setCode) return dataRecord.read(reader);
  reader.u8();
  const namespace = namespaceId(reader.varint());
  const key = itemKey.read(reader);
  const value = itemValue.read(reader);
  const stamp = sequence(reader.varint());
  const rare = rareFields.read(reader);
  const { expiresAt, tags, graceMs, sourceVersion, insync, pages, isLoaded } = rare;
  const dedupe = reader.bool() ? decodeDedupe(reader) : undefined;
  return {
    kind: "set",
    namespace,
    key,
    value,
    stamp,
    // List the fields explicitly: a spread would cost more than the rest of decoding a set.
    expiresAt,
    tags,
    graceMs,
    sourceVersion,
    insync,
    pages,
    isLoaded,
    dedupe,
  };
}

/** Reads only a record's beginning. Returns the number of items that a group changes, or 0. */
export function peekChanges(reader: Reader): number {
  if (!groupCodes.includes(reader.u8())) return 0;
  // Skip the namespace.
  reader.varint();
  return reader.varint();
}

function encodeDedupe(writer: Writer, dedupe: Dedupe): void {
  // ⚑ outcome-in-record
  writer.string(dedupe.clientId).varint(dedupe.requestSeq).varint(dedupe.ackedUpTo);
  mutationOutcome.write(writer, dedupe.outcome);
}

function decodeDedupe(reader: Reader): Dedupe {
  return {
    clientId: dedupeClient.read(reader),
    requestSeq: reader.varint(),
    ackedUpTo: reader.varint(),
    outcome: mutationOutcome.read(reader),
  };
}
