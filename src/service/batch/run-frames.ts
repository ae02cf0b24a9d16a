// The wire format in which a node forwards sequences of pipelined Redis commands (runs) to their
// primary, and the receiver's side of that call (PROTOCOL §16). Requests and replies stay RESP
// bytes, which the sender neither decodes nor encodes. Hot path: `npm run bench -- mix`.
//
//   request:  namespace | RESP version | client | acked up to | (slot | epoch | number | request)*
//   response: replies | (length | sequence)*, where length 0 means that the command had no effect
//
// An empty response means that the lease ended during the batch.

import { DecodeError, Reader, Writer } from "../../base/binary.js";
import { emptyView, viewOf } from "../../base/byte-ranges.js";
import { emptyBytes, InternedTexts, utf8 } from "../../base/bytes.js";
import { checkIdentity } from "../../core/cache/write/request-check.js";
import type { IdentitySource } from "../../model/identity-source.js";
import type { ClientId, Sequence, Slot } from "../../model/ids.js";
import { noSequence } from "../../model/sequence.js";
import type { Shard } from "../../model/shard-map.js";
import { ReplyWriter, type RespVersion } from "../../protocol/resp/reply-writer.js";

/** Bytes of replies after which the remaining commands of a frame are declined. */
const responseBytesMax = 1024 * 1024;
const getPrefix = viewOf(utf8("*2\r\n$3\r\nGET\r\n"));
const names = new InternedTexts();
const replies = new ReplyWriter();

/** Consecutive commands of one connection. */
export type Run = {
  readonly namespace: string;
  readonly version: RespVersion;
  /** The encoded requests. */
  readonly input: DataView;
  /** The commands for other nodes, and the number still pending. */
  readonly commands: readonly RemoteCommand[];
  awaited: number;
  /** @param ms the latency of the run's last frame */
  ended(ms: number): void;
};

export class RemoteCommand {
  readonly run: Run;
  readonly shard: Shard;
  readonly slot: Slot;
  isRead = true;
  /** The request's range in the run's input; with `isKey`, only the bulk string of a key to get. */
  at = 0;
  end = 0;
  isKey = false;
  /** A write's sequence number. Reuse it to retry an `unknown` outcome, then conclude it. */
  requestSeq = 0;
  /** A `declined` command had no effect. */
  outcome: "answered" | "declined" | "unknown" | "timed-out" = "declined";
  reply = emptyView;
  replyAt = 0;
  replyLength = 0;
  /** The sequence of the command's record, or `noSequence` if it wrote none. */
  sequence: Sequence = noSequence;

  constructor(run: Run, shard: Shard, slot: Slot) {
    this.run = run;
    this.shard = shard;
    this.slot = slot;
  }
}

/** The current command of a received frame. Positions refer to `view`. */
export type ReceivedCommand = {
  readonly view: DataView;
  readonly clientId: ClientId;
  readonly clientAt: number;
  readonly clientEnd: number;
  readonly ackedUpTo: number;
  requestSeq: number;
  epoch: number;
  at: number;
  end: number;
};

export type FrameExecutor = {
  /** Begins a batch. Returns false if none of its commands can run. */
  begin(namespace: string): boolean;
  /**
   * Writes the reply and returns its record's sequence. Returns undefined if it has had no effect.
   */
  serve(command: ReceivedCommand, replies: ReplyWriter): Sequence | undefined;
  /** Returns false if the lease has expired, in which case no reply may be sent. */
  end(): boolean;
};

/** The commands must share their namespace and RESP version. */
export function encodeFrame(commands: readonly RemoteCommand[], from: IdentitySource): Uint8Array {
  const { namespace, version } = (commands[0] as RemoteCommand).run;
  const frame = new Writer().string(namespace).u8(version);
  frame.string(from.clientId).varint(from.ackedUpTo);
  for (const { run, slot, shard, requestSeq, isKey, at, end } of commands) {
    const headBytes = isKey ? getPrefix.byteLength : 0;
    frame.varint(slot).varint(shard.epoch).varint(requestSeq);
    frame.varint(headBytes + end - at);
    frame.range(getPrefix, 0, headBytes).range(run.input, at, end);
  }
  return frame.finishPooled();
}

/** Runs a frame and returns its response. @throws {DecodeError} when it is malformed */
export function serveFrame(executor: FrameExecutor | undefined, payload: Uint8Array): Uint8Array {
  const reader = new Reader(payload);
  const namespace = reader.internedString(names);
  replies.truncate(0);
  replies.version = reader.u8() === 3 ? 3 : 2;
  const command = readSender(reader, viewOf(payload));
  const outcomes = new Writer();
  const isServing = executor?.begin(namespace) === true;
  let declinedSlots: Set<number> | undefined;
  while (reader.remaining > 0) {
    const slot = reader.varint();
    command.epoch = reader.varint();
    command.requestSeq = reader.varint();
    command.end = reader.count() + reader.offset;
    command.at = reader.offset;
    reader.skipTo(command.end);
    const before = replies.length;
    // ⚑ decline-ends-its-slot
    const isSlotOpen = declinedSlots?.has(slot) !== true;
    const mayRun = isServing && isSlotOpen && before < responseBytesMax;
    const sequence = mayRun ? executor.serve(command, replies) : undefined;
    if (sequence === undefined) declinedSlots = (declinedSlots ?? new Set<number>()).add(slot);
    outcomes.varint(replies.length - before).varint(sequence ?? noSequence);
  }
  if (executor?.end() === false) return emptyBytes;
  const tail = outcomes.finishPooled();
  return new Writer().bytes(replies.takeFrom(0)).raw(tail).finishPooled();
}

function readSender(reader: Reader, view: DataView): ReceivedCommand {
  const clientId = reader.internedString(names) as ClientId;
  // A node's ID is ASCII.
  const [clientAt, clientEnd] = [reader.offset - clientId.length, reader.offset];
  const ackedUpTo = reader.varint();
  const malformed = checkIdentity({ clientId, requestSeq: ackedUpTo + 1, ackedUpTo });
  if (malformed !== undefined) throw new DecodeError(malformed.message);
  return { view, clientId, clientAt, clientEnd, ackedUpTo, requestSeq: 0, epoch: 0, at: 0, end: 0 };
}

/**
 * Sets each command's outcome. Returns false if the outcomes are unknown.
 * @throws {DecodeError} when the response is malformed
 */
export function decodeResponse(response: Uint8Array, commands: readonly RemoteCommand[]): boolean {
  if (response.length === 0) return false;
  const reader = new Reader(response);
  const view = viewOf(reader.bytes());
  let at = 0;
  for (const command of commands) {
    command.reply = view;
    command.replyAt = at;
    command.replyLength = reader.varint();
    command.sequence = reader.varint() as Sequence;
    command.outcome = command.replyLength === 0 ? "declined" : "answered";
    at += command.replyLength;
  }
  if (at > view.byteLength) throw new DecodeError("a run's replies are incomplete");
  return true;
}
