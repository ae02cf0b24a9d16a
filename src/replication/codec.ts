// Replication messages as bytes. A frame carries the messages of all shards that two nodes share
// and names both processes: messages of another incarnation do not count.

import { DecodeError, Reader, Writer } from "../base/binary.js";
import { viewOf } from "../base/byte-ranges.js";
import { epoch, type Incarnation, incarnation, shardId, shardTime } from "../model/ids.js";
import { limits } from "../model/limits.js";
import { streamSequence } from "../model/sequence.js";
import { type ReplicationMessage, rareMessage, type StreamRecord, walkCursor } from "./message.js";
import { PlainReader } from "./plain-record.js";
import { RecordRun } from "./replication-log.js";
import { decodeStreamRecord, encodeStreamRecord, roomFor } from "./stream-record.js";

/** The messages of one payload between two processes. */
export type ReplicationFrame = {
  readonly from: Incarnation;
  /** The receiver's incarnation; any other one drops the frame. */
  readonly to: Incarnation;
  /** The fraction of their shares that shards may fill, by the sender's memory; 0 to 1. */
  readonly allowance: number;
  readonly messages: readonly ReplicationMessage[];
};

const appendCode = 0;
const ackCode = 1;
const formatVersion = 3;
/** The allowance is sent in these units, rounded down. */
const allowanceParts = 1000;
/** Bytes before a frame's first message, at most. */
const frameHeadBytes = 32;
/** The same for an append without its records, and for an ack. */
const appendHeadBytes = 56;

/**
 * Encodes messages in order into frames of about `frameBytes`; a larger message gets its own.
 * @param frameBytes default 1 MiB
 */
export function encodeFrames(frame: ReplicationFrame, frameBytes = 1_048_576): Uint8Array[] {
  const frames: Uint8Array[] = [];
  let part: ReplicationMessage[] = [];
  let bytes = frameHeadBytes;
  const flush = () => {
    if (part.length === 0) return;
    const writer = new Writer(bytes).u8(formatVersion).varint(frame.from).varint(frame.to);
    writer.varint(Math.floor(frame.allowance * allowanceParts)).list(part, encodeMessage);
    frames.push(writer.finish());
    part = [];
    bytes = frameHeadBytes;
  };
  for (const message of frame.messages) {
    const more = sizeHint(message);
    if (bytes + more > frameBytes) flush();
    part.push(message);
    bytes += more;
  }
  flush();
  return frames;
}

/**
 * Keys and values are views of the bytes.
 * @throws {DecodeError} when the bytes are no frame
 */
export function decodeFrame(bytes: Uint8Array): ReplicationFrame {
  const reader = new Reader(bytes);
  const plain = new PlainReader(bytes, viewOf(bytes));
  const version = reader.u8();
  if (version !== formatVersion) throw new DecodeError(`frame format ${version}`);
  const from = incarnation(reader.varint());
  const to = incarnation(reader.varint());
  const parts = reader.varint();
  if (parts === 0 || parts > allowanceParts)
    throw new DecodeError(`allowance of ${parts} thousandths`);
  const messages = reader.list(() => decodeMessage(reader, plain));
  reader.end();
  return { from, to, allowance: parts / allowanceParts, messages };
}

function encodeMessage(writer: Writer, message: ReplicationMessage): void {
  if (message.kind === "append") {
    writer.u8(appendCode).varint(message.shard).varint(message.epoch).varint(message.round);
    writer.varint(message.previous).varint(message.walked);
    writer.varint(message.acked).varint(message.time);
    const { records } = message;
    writer.varint(records.length);
    if (records instanceof RecordRun) writer.range(records.view, records.start, records.end);
    else for (const entry of records) encodeStreamRecord(writer, entry);
  } else if (message.kind === "ack") {
    writer.u8(ackCode).varint(message.shard).varint(message.epoch).varint(message.round);
    writer.varint(message.sequence).varint(message.staged).varint(message.cursor);
  } else rareMessage.write(writer, message);
}

/** Estimates a message's size, so that its writer need not grow and copy. */
function sizeHint(message: ReplicationMessage): number {
  if (message.kind === "ack") return appendHeadBytes;
  let bytes = 128;
  if (message.kind === "append") {
    const { records } = message;
    if (records instanceof RecordRun) return appendHeadBytes + records.end - records.start;
    for (const entry of records) bytes += roomFor(entry);
  } else if (message.kind === "chunk") {
    for (const { key, value } of message.items) bytes += key.length + value.length + 128;
  } else if (message.kind === "tables") bytes += message.bytes.length;
  return bytes;
}

/** @throws {DecodeError} when the bytes are no message */
function decodeMessage(reader: Reader, plain: PlainReader): ReplicationMessage {
  const code = reader.next;
  if (code !== appendCode && code !== ackCode) return rareMessage.read(reader);
  reader.u8();
  const shard = reader.varint();
  if (shard >= limits.shardsMax) throw new DecodeError(`shard ${shard}`);
  const head = { epoch: epoch(reader.varint()), round: reader.varint() };
  if (code === ackCode) {
    return {
      kind: "ack",
      shard: shardId(shard),
      epoch: head.epoch,
      round: head.round,
      sequence: streamSequence.read(reader),
      staged: streamSequence.read(reader),
      cursor: walkCursor.read(reader),
    };
  }
  return {
    kind: "append",
    shard: shardId(shard),
    epoch: head.epoch,
    round: head.round,
    previous: streamSequence.read(reader),
    walked: walkCursor.read(reader),
    acked: streamSequence.read(reader),
    time: shardTime(reader.varint()),
    records: decodeRecords(reader, plain),
  };
}

function decodeRecords(reader: Reader, plain: PlainReader): StreamRecord[] {
  const records: StreamRecord[] = [];
  for (let left = reader.varint(); left > 0; left--) {
    const item = plain.read(reader.offset);
    if (item !== undefined) reader.skipTo(item.recordEnd);
    records.push(item ?? decodeStreamRecord(reader));
  }
  return records;
}
