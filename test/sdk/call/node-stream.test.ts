// A request stream over a scripted connection, which can block like one to a paused process.

import { Duplex } from "node:stream";
import { expect, it } from "vitest";
import { cache } from "../../../src/gen/messages.js";
import { slot } from "../../../src/model/ids.js";
import { openCall } from "../../../src/protocol/stream/grpc-stream.js";
import { Attempt } from "../../../src/sdk/call/attempt.js";
import { NodeHealth } from "../../../src/sdk/call/node-health.js";
import { NodeStream } from "../../../src/sdk/call/node-stream.js";
import { NodeStreams } from "../../../src/sdk/call/node-streams.js";
import { Turn } from "../../../src/sdk/call/turn.js";
import { eventually } from "../../eventually.js";

/** A manual clock, so that the machine's speed does not matter. */
class ManualTurn extends Turn {
  time = 0;
  override now(): number {
    super.now();
    return this.time;
  }
}

function streamOver(connection: Duplex, turn = new ManualTurn()): NodeStream {
  const channel = { makeBidiStreamRequest: () => connection };
  return new NodeStream("a:1", {
    pool: { requestStream: () => openCall(channel as never, "") },
    health: new NodeHealth(),
    turn,
    tryTimeoutMs: 600,
    ackedUpTo: () => 0,
    onMapVersion: () => undefined,
  });
}

/** A stream without backpressure, and the tags of the requests written to it. */
function unblockedStream() {
  const connection = new Duplex({
    objectMode: true,
    read: () => undefined,
    write: (_frame, _encoding, done) => done(),
  });
  const tags: number[] = [];
  const write = (
    frame: { bytes(key: number, value: Uint8Array): void },
    { tag }: { tag: number },
  ): void => {
    tags.push(tag);
    frame.bytes(0x0a, Buffer.alloc(1));
  };
  return { connection, stream: streamOver(connection), tags, write };
}

it("stops encoding under backpressure and resumes on drain", () => {
  const writeCallbacks: (() => void)[] = [];
  let bytes = 0;
  const connection = new Duplex({
    objectMode: true,
    highWaterMark: 10_000,
    read: () => undefined,
    write: (frame: Buffer, _encoding, done) => {
      bytes += frame.length;
      writeCallbacks.push(done);
    },
  });
  const stream = streamOver(connection);
  const value = Buffer.alloc(2 ** 20);
  let encoded = 0;
  const operation = {
    kind: "set",
    slot: slot(1),
    requestSeq: 1,
    anyReplica: false,
    write: (frame: { bytes(key: number, value: Uint8Array): void }) => {
      encoded++;
      frame.bytes(0x0a, value);
    },
    read: () => undefined,
  } as const;
  const owner = { deadline: 1e12, isDone: false } as Attempt["owner"];
  const route = { address: "a:1", epoch: 1, settled: true };
  for (let n = 0; n < 100; n++) stream.submit(new Attempt(owner, operation, route, 0, 1e12));
  expect(encoded).toBeLessThanOrEqual(16);
  while (writeCallbacks.length > 0) writeCallbacks.shift()?.();
  expect(encoded).toBe(100);
  expect(bytes).toBeGreaterThan(100 * value.length);
});

it("allows a large operation time for the data ahead of it, then retries elsewhere", async () => {
  const connection = new Duplex({
    objectMode: true,
    read: () => undefined,
    write: (_frame, _encoding, done) => done(),
  });
  const turn = new ManualTurn();
  const stream = streamOver(connection, turn);
  const value = Buffer.alloc(1_500_000);
  const operation = {
    kind: "set",
    slot: slot(1),
    requestSeq: 1,
    anyReplica: false,
    isLarge: true,
    write: (frame: { bytes(key: number, value: Uint8Array): void }) => {
      written++;
      frame.bytes(0x0a, value);
    },
    read: () => undefined,
  } as const;
  let written = 0;
  const overdue: number[] = [];
  const route = { address: "a:1", epoch: 1, settled: true };
  for (let n = 0; n < 10; n++) {
    const callbacks = { onOverdue: () => void overdue.push(n), isRouteStale: () => false };
    const owner = { deadline: 1e12, isDone: false, ...callbacks } as unknown as Attempt["owner"];
    stream.submit(new Attempt(owner, operation, route, 0, 600));
  }
  await eventually(() => expect(written).toBe(10));
  const sweepAt = (time: number): readonly number[] => {
    turn.time = time;
    stream.sweep(time);
    return overdue;
  };
  // Each takes 183 ms at the minimum supported bandwidth.
  expect(sweepAt(780)).toEqual([]);
  expect(sweepAt(1000)).toEqual([0, 1]);
  expect(sweepAt(2400)).toHaveLength(9);
  expect(sweepAt(2500)).toHaveLength(10);
});

it("starts with a small window that grows with responses, and sends retries immediately", async () => {
  const { connection, stream, tags, write } = unblockedStream();
  const operation = {
    kind: "delete",
    slot: slot(1),
    requestSeq: 1,
    anyReplica: false,
    write,
    read: () => undefined,
  } as const;
  const callbacks = { onResponse: () => {}, onFailure: () => {} };
  const owner = { deadline: 1e12, isDone: false, ...callbacks } as unknown as Attempt["owner"];
  const route = { address: "a:1", epoch: 1, settled: true };
  const attempt = () => new Attempt(owner, operation, route, 0, 1e12);
  for (let n = 0; n < 5000; n++) stream.submit(attempt());
  const initialCount = tags.length;
  expect(initialCount).toBeLessThan(1000);
  const repeated = attempt();
  repeated.isRetry = true;
  stream.submit(repeated);
  expect(tags.length).toBe(initialCount + 1);
  const results = tags.map((tag) => ({ tag, delete: { existed: true } }));
  connection.push(Buffer.from(cache.v1.SessionResponse.encode({ results }).finish()));
  await expect.poll(() => tags.length).toBeGreaterThan(2.9 * initialCount);
});

it("counts load waiters against the window until the node has accepted them", async () => {
  const { connection, stream, tags, write } = unblockedStream();
  const operation = {
    kind: "get",
    slot: slot(1),
    requestSeq: 0,
    anyReplica: false,
    waitMs: 10_000,
    write,
    read: () => undefined,
  } as const;
  const owner = { deadline: 1e12, isDone: false } as Attempt["owner"];
  const route = { address: "a:1", epoch: 1, settled: true };
  for (let n = 0; n < 2000; n++) {
    const attempt = new Attempt(owner, operation, route, performance.now(), 1e12);
    // A storm of retries after rejections must not flood the node either.
    attempt.isRetry = n % 2 === 0;
    stream.submit(attempt);
  }
  const initialCount = tags.length;
  expect(initialCount).toBeLessThan(1000);
  // Only the presence check behind them gets a response.
  const results = [{ tag: initialCount, get: {} }];
  connection.push(Buffer.from(cache.v1.SessionResponse.encode({ results }).finish()));
  await expect.poll(() => tags.length).toBeGreaterThan(1.9 * initialCount);
  expect(tags.length).toBeLessThan(2000);
});

it("forgets the stream and the breaker of a node that has left", () => {
  const [health, turn] = [new NodeHealth(), new ManualTurn()];
  const connection = Object.assign(unblockedStream().connection, { cancel: () => undefined });
  const channel = { makeBidiStreamRequest: () => connection };
  const streams = new NodeStreams({
    pool: { requestStream: () => openCall(channel as never, "") },
    health,
    turn,
    tryTimeoutMs: 600,
    ackedUpTo: () => 0,
    onMapVersion: () => undefined,
  });
  streams.prepare("a:1");
  health.recordTimeout("a:1", 0, 0);
  turn.time = 60_000;
  streams.prune(() => true);
  expect([streams.hasStreams, health.suspectUntil("a:1")]).toEqual([true, 1000]);
  streams.prune(() => false);
  expect(streams.hasStreams).toBe(false);
  expect(health.suspectUntil("a:1")).toBe(Number.NEGATIVE_INFINITY);
});
