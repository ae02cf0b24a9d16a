// A request stream whose response arrives in pieces, in virtual time.
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { expect, it, onTestFinished } from "vitest";
import { cache } from "../../../src/gen/messages.js";
import { slot } from "../../../src/model/ids.js";
import {
  headerBytes,
  packetType,
  preface,
  writeHeader,
} from "../../../src/protocol/stream/packets.js";
import { SocketStream } from "../../../src/protocol/stream/socket-stream.js";
import { Attempt, type AttemptOwner } from "../../../src/sdk/call/attempt.js";
import { BufferedStream } from "../../../src/sdk/call/buffered-calls.js";
import { NodeHealth } from "../../../src/sdk/call/node-health.js";
import { NodeStream } from "../../../src/sdk/call/node-stream.js";
import { type Operation, writeGenerated } from "../../../src/sdk/call/operation.js";
import type { Turn } from "../../../src/sdk/call/turn.js";

const stepMs = 100;
const tryTimeoutMs = 600;
const timeoutMs = 5000;

function packet(type: number, payload: Uint8Array = Buffer.alloc(0)): Buffer {
  const header = Buffer.alloc(headerBytes);
  writeHeader(header, type, payload.length);
  return Buffer.concat([header, payload]);
}

/** The response to the first request, in `count` pieces. */
function responseIn(count: number): Buffer[] {
  const results = [{ tag: 0, get: { value: Buffer.alloc(400_000) } }];
  const bytes = packet(packetType.frame, cache.v1.SessionResponse.encode({ results }).finish());
  const size = Math.ceil(bytes.length / count);
  return Array.from({ length: count }, (_, at) => bytes.subarray(at * size, (at + 1) * size));
}

/** Sends one read, delivers one piece in each step, and returns the first event and its time. */
function firstEvent(pieces: readonly Buffer[]): string | undefined {
  let now = 0;
  const events: string[] = [];
  const endOfTurn: (() => void)[] = [];
  const socket = new Duplex({ read: () => undefined, write: (_bytes, _encoding, done) => done() });
  onTestFinished(() => void socket.destroy());
  const connection = new BufferedStream(() => undefined);
  connection.release(
    () => new SocketStream(socket as Socket, { pingTicks: 2, silentTicksMax: 4 }, 1 << 20),
  );
  const stream = new NodeStream("a:1", {
    pool: { requestStream: () => connection },
    health: new NodeHealth(),
    turn: { now: () => now, atEnd: (then): void => void endOfTurn.push(then) } as Turn,
    tryTimeoutMs,
    ackedUpTo: () => 0,
    onMapVersion: () => undefined,
  });
  const operation: Operation = {
    kind: "get",
    slot: slot(1),
    requestSeq: 0,
    anyReplica: false,
    write: (to, { tag }) => writeGenerated(to, { tag, get: {} }),
    read: () => undefined,
  };
  const record = (event: string) => (): void => void events.push(`${event} at ${now}`);
  const owner: AttemptOwner = {
    deadline: timeoutMs,
    isDone: false,
    onResponse: record("response"),
    onFailure: record("failure"),
    onDeadline: record("deadline"),
    onOverdue: record("retry"),
    isRouteStale: () => false,
  };
  const route = { address: "a:1", epoch: 1, settled: true };
  stream.submit(new Attempt(owner, operation, route, now, tryTimeoutMs));
  for (const then of endOfTurn) then();
  socket.emit("data", preface);
  for (let step = 0; events.length === 0 && now <= timeoutMs; step++) {
    now += stepMs;
    if (step < pieces.length) socket.emit("data", pieces[step]);
    stream.sweep(now);
  }
  return events[0];
}

it("does not retry a request while its response is arriving", () => {
  expect(firstEvent(responseIn(20))).toBe("response at 2000");
});

it("retries once the response stops arriving", () => {
  expect(firstEvent(responseIn(20).slice(0, 10))).toBe("retry at 1500");
});

it("keeps the deadline of a response that arrives too slowly", () => {
  expect(firstEvent(responseIn(100))).toBe("deadline at 5000");
});

it("retries although the node responds to pings", () => {
  expect(firstEvent(Array(20).fill(packet(packetType.pong)))).toBe("retry at 700");
});
