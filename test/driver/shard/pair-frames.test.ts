// Replication frames between two processes, and their cumulative acknowledgements.
import { describe, expect, it } from "vitest";
import { Random } from "../../../src/base/random.js";
import { decodeFrame, type ReplicationFrame } from "../../../src/core/replication/codec.js";
import type { Ack, Append, FrameAck } from "../../../src/core/replication/message.js";
import { PairFrames } from "../../../src/driver/shard/pair-frames.js";
import {
  epoch,
  incarnation,
  nodeId,
  sequence,
  shardId,
  shardTime,
} from "../../../src/model/ids.js";
import type { Member } from "../../../src/model/shard-map.js";
import { scanEnd } from "../../../src/model/shard-store.js";

const process = (node: string, number: number): Member => ({
  node: nodeId(node),
  incarnation: incarnation(number),
});
const [sender, receiver] = [process("n1", 1), process("n2", 2)];

function createEndpoint(self: Member) {
  const payloads: Uint8Array[] = [];
  const send = (_to: unknown, _lane: unknown, { payload }: { payload: Uint8Array }) =>
    payloads.push(payload.slice()) > 0;
  const frames = new PairFrames(self, { send });
  const sent = () => {
    frames.send();
    return payloads.splice(0).map((payload) => decodeFrame(payload));
  };
  const acksOf = (from: Member, answer: FrameAck) => {
    const acks: Ack[] = [];
    frames.expandAck(from, answer, (ack) => acks.push({ ...ack }));
    return acks;
  };
  return { frames, sent, acksOf };
}

const heartbeat = (shard: number, at: number): Append => ({
  kind: "append",
  shard: shardId(shard),
  epoch: epoch(shard + 40),
  round: shard + 1,
  previous: sequence(at),
  records: [],
  walked: scanEnd,
  acked: sequence(0),
  time: shardTime(1),
});

describe("a cumulative acknowledgement", () => {
  it("acknowledges each append once", () => {
    const { frames, sent, acksOf } = createEndpoint(sender);
    frames.add(receiver, heartbeat(3, 2 ** 33));
    expect(sent().map(({ number }) => number)).toEqual([1]);
    const ack = { first: 1, last: 1, exceptions: [] };
    const at = { sequence: 2 ** 33, staged: 2 ** 33, cursor: scanEnd };
    expect(acksOf(receiver, ack)).toEqual([{ kind: "ack", shard: 3, epoch: 43, round: 4, ...at }]);
    expect(acksOf(receiver, ack)).toEqual([]);
  });

  it("finds no unacked once its node was removed", () => {
    const { frames, sent, acksOf } = createEndpoint(sender);
    const other = process("n3", 1);
    for (const to of [receiver, other]) frames.add(to, heartbeat(0, 5));
    sent();
    frames.forget(receiver.node);
    const ack = { first: 1, last: 1, exceptions: [] };
    expect(acksOf(receiver, ack)).toEqual([]);
    expect(acksOf(other, ack)).toHaveLength(1);
  });

  it("is ignored if its frame is unsent or went to another process", () => {
    const { frames, sent, acksOf } = createEndpoint(sender);
    const ack = { first: 1, last: 1, exceptions: [] };
    frames.add(receiver, heartbeat(0, 5));
    expect(acksOf(receiver, ack)).toEqual([]);
    sent();
    expect(acksOf(process("n2", 1), ack)).toEqual([]);
    expect(acksOf(receiver, ack)).toHaveLength(1);
    frames.add(receiver, heartbeat(0, 6));
    sent();
    expect(acksOf(process("n2", 3), { ...ack, last: 2 })).toEqual([]);
  });

  it("is delayed to the next tick unless a write may be waiting", () => {
    const { frames, sent } = createEndpoint(receiver);
    frames.queueAck(sender, 4, undefined, false);
    frames.queueAck(sender, 5, undefined, false);
    expect(sent()).toEqual([]);
    frames.flushAcks();
    expect(sent().map(({ answer }) => answer)).toEqual([{ first: 4, last: 5, exceptions: [] }]);
    frames.queueAck(sender, 6, [1], true);
    expect(sent().map(({ answer }) => answer)).toEqual([{ first: 6, last: 6, exceptions: [1] }]);
  });

  it("covers the newest frames after a long silence of the receiver", () => {
    const { frames, sent, acksOf } = createEndpoint(sender);
    for (let frame = 1; frame <= 500; frame++) {
      for (let shard = 0; shard < 100; shard++) frames.add(receiver, heartbeat(shard, frame));
      sent();
    }
    const acks = acksOf(receiver, { first: 1, last: 500, exceptions: [99] });
    expect(acks).toHaveLength(327 * 100 - 1);
    expect([acks[0]?.shard, acks.at(-1)?.shard, acks.at(-1)?.sequence]).toEqual([0, 98, 500]);
  });
});

/** Each append has a unique sequence number. Returns the applied and the acknowledged ones. */
function exchange(random: Random, faults: number) {
  const [local, remote] = [createEndpoint(sender), createEndpoint(receiver)];
  const [applied, acked] = [new Set<number>(), new Set<number>()];
  const inFlight: ReplicationFrame[] = [];
  const deliver = ({ number = 0, answer, messages }: ReplicationFrame) => {
    if (answer !== undefined) {
      for (const ack of local.acksOf(receiver, answer)) acked.add(ack.sequence);
      return;
    }
    const exceptions = [...messages.keys()].filter(() => random.chance(0.1));
    for (const [index, message] of messages.entries()) {
      if (!exceptions.includes(index)) applied.add((message as Append).previous);
    }
    remote.frames.queueAck(sender, number, exceptions, random.chance(0.2));
  };
  for (let step = 0, next = 1; step < 300; step++) {
    for (let left = step < 200 ? random.between(0, 4) : 0; left > 0; left--) {
      local.frames.add(receiver, heartbeat(random.between(0, 3), next++));
    }
    if (step % 7 === 0) remote.frames.flushAcks();
    inFlight.push(...local.sent(), ...remote.sent());
    for (let left = random.between(1, 3); left > 0 && inFlight.length > 0; left--) {
      const at = random.chance(faults) ? random.between(0, inFlight.length - 1) : 0;
      const [frame] = random.chance(faults) ? inFlight.slice(at) : inFlight.splice(at, 1);
      if (frame !== undefined && !random.chance(faults)) deliver(frame);
    }
  }
  return { applied, acked };
}

describe("frames and acknowledgements", () => {
  it("acknowledge all that was applied, and nothing else", () => {
    for (let seed = 1; seed <= 50; seed++) {
      const { applied, acked } = exchange(new Random(seed), 0);
      expect(acked).toEqual(applied);
    }
  });

  it("acknowledge nothing extra under loss, duplication and reordering", () => {
    for (let seed = 1; seed <= 200; seed++) {
      const { applied, acked } = exchange(new Random(seed), 0.15);
      expect([...acked].filter((one) => !applied.has(one))).toEqual([]);
      expect(acked.size).toBeGreaterThan(applied.size / 4);
    }
  });
});
