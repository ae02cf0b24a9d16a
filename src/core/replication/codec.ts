// Encodes replication messages. A frame carries the messages of all shards that two nodes share. It
// names the sending and the receiving process (incarnations), so that messages from or to a
// replaced process are ignored.

import { DecodeError, Reader, Writer } from "../../base/binary.js";
import { bytesIn, viewOf } from "../../base/byte-ranges.js";
import { largeBufferBytes, releaseLargeBuffer, takeLargeBuffer } from "../../base/large-buffers.js";
import type { FastPathItem } from "../../model/fast-path-item.js";
import { epoch, type Incarnation, incarnation, shardId, shardTime } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { streamSequence } from "../../model/sequence.js";
import {
  type FrameAck,
  type ReplicationMessage,
  rareMessage,
  type StreamRecord,
  scanCursor,
} from "./message.js";
import { PlainReader } from "./plain-record.js";
import { RecordRun } from "./replication-log.js";
import { decodeBorrowedRecord, encodeStreamRecord } from "./stream-record.js";

/** The messages of one payload between two processes. */
export type ReplicationFrame = {
  readonly from: Incarnation;
  /** The receiver's incarnation; any other one drops the frame. */
  readonly to: Incarnation;
  /** Unused; nodes send 1. The previous release requires a value above 0 and at most 1. */
  readonly allowance: number;
  /** The frame's number in the stream to that process; 0 if it has no appends to acknowledge. */
  readonly number?: number | undefined;
  /** The acknowledgement of frames received from the peer. */
  readonly answer?: FrameAck | undefined;
  readonly messages: readonly ReplicationMessage[];
};

type FrameHead = Omit<ReplicationFrame, "messages">;

const appendCode = 0;
const ackCode = 1;
/** A frame without a number or an acknowledgement uses the shorter format. */
const format = { plain: 3, numbered: 4 };
/** The allowance is sent in these units, rounded down. */
const allowanceScale = 1000;
/** Space reserved for the frame header, which is written last. */
const headerSpace = new Uint8Array(32);
/** An encoder's initial buffer size, and the largest buffer that it reuses. */
const bufferBytes = { first: 1024, max: 512 * 1024 };

/** Encodes successive frames into a reused buffer. */
export class FrameEncoder {
  #buffer: Uint8Array = new Uint8Array(bufferBytes.first);
  readonly #writer = new Writer(this.#buffer);
  #messages = 0;
  /** A separate buffer for a frame with a large value. */
  #large: ArrayBuffer | undefined;

  /** Bytes of the messages so far. */
  get length(): number {
    return this.#messages === 0 ? 0 : this.#writer.length - headerSpace.length;
  }

  add(message: ReplicationMessage): void {
    if (this.#messages++ === 0) this.#begin();
    if (message.kind === "append" && message.records instanceof RecordRun) {
      const bytes = message.records.end - message.records.start;
      if (bytes > largeBufferBytes) this.#enlarge(bytes);
    }
    encodeMessage(this.#writer, message);
  }

  /** Releases the last frame's buffer for reuse. */
  release(): void {
    if (this.#large !== undefined) releaseLargeBuffer(this.#large);
    this.#large = undefined;
  }

  #enlarge(bytes: number): void {
    const written = this.#writer.finish();
    this.#large = takeLargeBuffer(written.length + bytes + bufferBytes.first);
    this.#writer.open(new Uint8Array(this.#large), 0).raw(written);
  }

  /** Ends the frame. Its bytes are valid until the next one begins. */
  finish({ from, to, allowance, number = 0, answer }: FrameHead): Uint8Array {
    const writer = this.#writer;
    if (this.#messages === 0) this.#begin();
    const isNumbered = number !== 0 || answer !== undefined;
    if (isNumbered) encodeAck(writer.varint(number), answer);
    const hasGrown = !writer.usesBuffer(this.#buffer);
    const frame = writer.finish();
    if (hasGrown && frame.buffer.byteLength <= bufferBytes.max) {
      this.#buffer = new Uint8Array(frame.buffer);
    }
    writer.open(frame, 0).u8(isNumbered ? format.numbered : format.plain);
    writer.varint(from).varint(to);
    writer.varint(Math.floor(allowance * allowanceScale)).varint(this.#messages);
    this.#messages = 0;
    const start = headerSpace.length - writer.length;
    writer.open(this.#buffer, 0);
    return frame.copyWithin(start, 0, headerSpace.length - start).subarray(start);
  }

  #begin(): void {
    this.#writer.open(this.#buffer, 0).raw(headerSpace);
  }
}

/** A copy of the message, for callers that retain it after the delivering call. */
export function cloneMessage<Message extends ReplicationMessage>(message: Message): Message {
  const writer = new Writer();
  encodeMessage(writer, message);
  const bytes = writer.finish();
  const plain = new PlainReader(bytes, viewOf(bytes));
  return decodeMessage(new Reader(bytes), plain) as Message;
}

/**
 * Keys and values are views of the bytes.
 * @param items objects from earlier frames, reused for plain sets
 * @throws {DecodeError} when the bytes are not a valid frame
 */
export function decodeFrame(payload: Uint8Array, items: FastPathItem[] = []): ReplicationFrame {
  const view = viewOf(payload);
  // Callers copy what they retain with `slice`, which would not copy if this were a Buffer.
  const bytes = bytesIn(view, 0, payload.length);
  const reader = new Reader(bytes);
  const plain = new PlainReader(bytes, view, items);
  const version = reader.u8();
  const isNumbered = version === format.numbered;
  if (!isNumbered && version !== format.plain)
    throw new DecodeError(`unsupported frame format ${version}`);
  const from = incarnation(reader.varint());
  const to = incarnation(reader.varint());
  const parts = reader.varint();
  if (parts === 0 || parts > allowanceScale)
    throw new DecodeError(`invalid memory allowance of ${parts} thousandths`);
  const messages = reader.list(() => decodeMessage(reader, plain));
  const number = isNumbered ? reader.varint() : 0;
  const answer = isNumbered ? decodeAck(reader) : undefined;
  reader.end();
  return { from, to, allowance: parts / allowanceScale, number, answer, messages };
}

function encodeAck(writer: Writer, ack: FrameAck | undefined): void {
  writer.varint(ack?.first ?? 0);
  if (ack === undefined) return;
  writer.varint(ack.last - ack.first).list(ack.exceptions, writeIndex);
}

function decodeAck(reader: Reader): FrameAck | undefined {
  const first = reader.varint();
  if (first === 0) return undefined;
  return { first, last: first + reader.varint(), exceptions: reader.list(readIndex) };
}

const writeIndex = (writer: Writer, index: number): void => void writer.varint(index);
const readIndex = (reader: Reader): number => reader.varint();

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

/** @throws {DecodeError} when the bytes are not a valid message */
function decodeMessage(reader: Reader, plain: PlainReader): ReplicationMessage {
  const code = reader.next;
  if (code !== appendCode && code !== ackCode) return rareMessage.read(reader);
  reader.u8();
  const shard = reader.varint();
  if (shard >= limits.shardsMax) throw new DecodeError(`invalid shard ${shard}`);
  const head = { epoch: epoch(reader.varint()), round: reader.varint() };
  if (code === ackCode) {
    return {
      kind: "ack",
      shard: shardId(shard),
      epoch: head.epoch,
      round: head.round,
      sequence: streamSequence.read(reader),
      staged: streamSequence.read(reader),
      cursor: scanCursor.read(reader),
    };
  }
  return {
    kind: "append",
    shard: shardId(shard),
    epoch: head.epoch,
    round: head.round,
    previous: streamSequence.read(reader),
    walked: scanCursor.read(reader),
    acked: streamSequence.read(reader),
    time: shardTime(reader.varint()),
    records: decodeRecords(reader, plain),
  };
}

function decodeRecords(reader: Reader, plain: PlainReader): StreamRecord[] {
  const count = reader.varint();
  if (count > reader.remaining) throw new DecodeError(`frame is too short for ${count} records`);
  // Preallocate: a growing array reserves sixteen elements, and most appends have two or three.
  const records = new Array<StreamRecord>(count);
  for (let at = 0; at < count; at++) {
    const item = plain.read(reader.offset);
    if (item !== undefined) {
      reader.skipTo(item.recordEnd);
      records[at] = item;
      continue;
    }
    records[at] = decodeBorrowedRecord(reader);
  }
  return records;
}
