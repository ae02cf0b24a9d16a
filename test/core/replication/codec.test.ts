// The wire format of replication messages: round trips and detection of invalid input.

import { describe, expect, it } from "vitest";
import { encodeFrame } from "../../../jepsen-like/world/encode-frame.js";
import { DecodeError } from "../../../src/base/binary.js";
import { utf8 } from "../../../src/base/bytes.js";
import { Random } from "../../../src/base/random.js";
import { cloneMessage, decodeFrame, FrameEncoder } from "../../../src/core/replication/codec.js";
import type { ReplicationMessage, StreamRecord } from "../../../src/core/replication/message.js";
import { bytesOfRecord, toRetainable } from "../../../src/core/replication/stream-record.js";
import { epoch, incarnation, sequence, shardId, shardTime } from "../../../src/model/ids.js";
import { ItemRun } from "../../../src/model/item-run.js";
import { testNamespace } from "./replica-node.js";

const head = { shard: shardId(16_383), epoch: epoch(2 ** 40), round: 7 };
const at = sequence(5 * 2 ** 32 + 9);
const item = {
  namespace: testNamespace,
  key: utf8("key"),
  value: utf8("value"),
  version: at,
  stamp: at,
  expiresAt: shardTime(99),
  writtenAt: shardTime(12),
  frequency: 3,
  tags: ["t"],
  graceMs: 0,
  sourceVersion: 0,
  insync: true,
};
const lineage = [{ epoch: epoch(3), start: sequence(2 ** 32), inherited: sequence(0) }];

/** Returns the record as decoded, including its source bytes. */
function withBytes(record: StreamRecord): StreamRecord {
  return { ...record, encoded: bytesOfRecord(record) };
}

const frameHeader = { from: incarnation(5), to: incarnation(6), allowance: 0.25 };

/** Encodes a frame with a single message. */
function encodeMessage(message: ReplicationMessage): Uint8Array {
  return encodeFrame({ ...frameHeader, messages: [message] });
}

function decodeMessage(bytes: Uint8Array): ReplicationMessage | undefined {
  return decodeFrame(bytes).messages[0];
}

const messages: readonly ReplicationMessage[] = [
  {
    kind: "append",
    ...head,
    previous: at,
    records: [
      withBytes({
        sequence: at,
        time: shardTime(4),
        record: { kind: "time", now: shardTime(4) },
      }),
      withBytes({
        sequence: sequence(at + 1),
        time: shardTime(5),
        record: { kind: "delete", namespace: testNamespace, key: utf8("k") },
      }),
    ],
    walked: 2 ** 32,
    acked: at,
    time: shardTime(44),
  },
  { kind: "ack", ...head, sequence: at, staged: at, cursor: 2 ** 32 },
  { kind: "resume", ...head, lineage, last: at, cursor: 17, staged: sequence(0), full: true },
  { kind: "diverged", ...head, common: at },
  {
    kind: "rewind-fetch",
    ...head,
    offset: 3,
    names: [{ name: { namespace: testNamespace, key: utf8("k") }, lost: true }],
  },
  { kind: "rewind-answer", ...head, offset: 3, at, answers: [item, undefined] },
  {
    kind: "tables",
    ...head,
    full: false,
    at,
    time: shardTime(1),
    lineage,
    offset: 2,
    total: 5,
    bytes: utf8("abc"),
  },
  {
    kind: "chunk",
    ...head,
    at,
    from: 0,
    to: 2 ** 32,
    time: shardTime(1),
    items: ItemRun.of([item]),
  },
];

describe("a message", () => {
  for (const message of messages) {
    it(`of kind ${message.kind} round-trips`, () => {
      expect(decodeMessage(encodeMessage(message))).toEqual(message);
    });
  }

  it("throws DecodeError if truncated or one byte too long", () => {
    for (const message of messages) {
      const bytes = encodeMessage(message);
      for (let length = 0; length < bytes.length; length += 1 + (length >> 4)) {
        expect(() => decodeMessage(bytes.subarray(0, length))).toThrow(DecodeError);
      }
      expect(() => decodeMessage(new Uint8Array([...bytes, 0]))).toThrow(DecodeError);
    }
  });

  it("with any byte changed decodes to something or fails as a DecodeError only", () => {
    const random = new Random(7);
    for (let run = 0; run < 4000; run++) {
      const bytes = new Uint8Array(encodeMessage(random.pick(messages)));
      for (let i = random.between(1, 4); i > 0; i--) {
        bytes[random.between(0, bytes.length - 1)] = random.between(0, 255);
      }
      try {
        decodeMessage(bytes);
      } catch (error) {
        if (!(error instanceof DecodeError)) throw error;
      }
    }
  });
});

describe("a frame", () => {
  it("carries ordered messages and both ends' incarnations", () => {
    expect(decodeFrame(encodeFrame({ ...frameHeader, messages }))).toEqual({
      ...frameHeader,
      number: 0,
      messages,
    });
  });

  it("may carry a number and an acknowledgement, even without messages", () => {
    const answer = { first: 7, last: 2 ** 40, exceptions: [0, 300] };
    for (const frame of [
      { ...frameHeader, number: 2 ** 33, messages },
      { ...frameHeader, number: 3, answer, messages },
      { ...frameHeader, number: 0, answer, messages: [] },
    ]) {
      const bytes = encodeFrame(frame);
      expect(decodeFrame(bytes)).toEqual(frame);
      expect(() => decodeFrame(bytes.subarray(0, -1))).toThrow(DecodeError);
    }
  });

  it("reuses the previous frame's buffer, whatever its size", () => {
    const encoder = new FrameEncoder();
    const buffers = [10, 5000, 10, 5000, 2_000_000, 10].map((bytes) => {
      const items = ItemRun.of([{ ...item, value: new Uint8Array(bytes).fill(7) }]);
      const sent = [...messages, { ...messages[7], kind: "chunk", items } as ReplicationMessage];
      for (const message of sent) encoder.add(message);
      const frame = encoder.finish(frameHeader);
      expect(Buffer.compare(frame, encodeFrame({ ...frameHeader, messages: sent }))).toBe(0);
      expect(decodeFrame(frame).messages).toHaveLength(sent.length);
      return frame.buffer;
    });
    expect(buffers.map((buffer) => buffers.indexOf(buffer))).toEqual([0, 1, 1, 1, 4, 1]);
  });

  it("may be overwritten once its messages are owned", () => {
    const frame = encodeFrame({ ...frameHeader, messages });
    const retained = decodeFrame(frame).messages.map(cloneMessage);
    frame.fill(0xee);
    expect(retained).toEqual(messages);
  });

  it("of garbage is a DecodeError", () => {
    const random = new Random(3);
    for (let run = 0; run < 5000; run++) {
      const bytes = Uint8Array.from({ length: random.between(0, 60) }, () =>
        random.between(0, 255),
      );
      if (run % 2 === 0 && bytes.length > 0) bytes[0] = 1;
      try {
        decodeFrame(bytes);
      } catch (error) {
        if (!(error instanceof DecodeError)) throw error;
      }
    }
  });
});

it("decodes a large group once, from bytes that outlive the frame", () => {
  const recordOf = (count: number): StreamRecord => {
    const changes = Array.from({ length: count }, (_, n) => {
      return { kind: "delete", key: utf8(`${n}`.padStart(80, "k")) } as const;
    });
    const rest = { insync: true, dedupe: undefined, result: undefined };
    const record = { kind: "group", namespace: testNamespace, changes, ...rest } as const;
    return { sequence: at, time: shardTime(1), record };
  };
  const records = [recordOf(1), recordOf(2000), recordOf(2)];
  const position = { previous: at, walked: 0, acked: at, time: shardTime(1) };
  const messages = [{ kind: "append", ...head, ...position, records } as const];
  const payload = encodeFrame({ ...frameHeader, messages });
  const [append] = decodeFrame(payload).messages;
  const decoded = append?.kind === "append" ? [...append.records] : [];
  expect(decoded).toMatchObject(records);
  const large = decoded[1] as StreamRecord;
  const { record } = toRetainable(large, true);
  payload.fill(0);
  expect(record).toMatchObject({ ...records[1]?.record, isOwned: true });
  expect("changes" in record && record.changes).toBe(
    "changes" in large.record && large.record.changes,
  );
});
