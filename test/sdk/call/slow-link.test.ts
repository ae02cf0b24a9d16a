// Calls whose responses arrive in pieces, in virtual time.
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { cache } from "../../../src/gen/messages.js";
import { IdentitySource } from "../../../src/model/identity-source.js";
import { clientId, slot } from "../../../src/model/ids.js";
import type { FrameStream } from "../../../src/protocol/stream/frame-stream.js";
import {
  headerBytes,
  packetType,
  preface,
  writeHeader,
} from "../../../src/protocol/stream/packets.js";
import { SocketStream } from "../../../src/protocol/stream/socket-stream.js";
import { BufferedStream } from "../../../src/sdk/call/buffered-calls.js";
import { NodeHealth } from "../../../src/sdk/call/node-health.js";
import { NodeStreams } from "../../../src/sdk/call/node-streams.js";
import { type Operation, writeGenerated } from "../../../src/sdk/call/operation.js";
import { OperationRun } from "../../../src/sdk/call/operation-run.js";
import { alwaysReachable } from "../../../src/sdk/call/reachability.js";
import { dataBackoff, RetryBudget } from "../../../src/sdk/call/retry-policy.js";
import type { Turn } from "../../../src/sdk/call/turn.js";
import { Events } from "../../../src/sdk/events.js";
import { Router } from "../../../src/sdk/map/router.js";

const stepMs = 100;
const tryTimeoutMs = 600;
const timeoutMs = 5000;
const read: Operation = {
  kind: "get",
  slot: slot(1),
  requestSeq: 0,
  anyReplica: false,
  write: (to, { tag }) => writeGenerated(to, { tag, get: {} }),
  read: () => undefined,
};

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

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

/** Stands for a reset of the connection among its pieces. */
const reset = Buffer.alloc(0);

/** A connection on which one piece arrives in each step. */
function connection(pieces: Buffer[], onFrame: (frame: Buffer) => void): FrameStream {
  const socket = new Duplex({ read: () => undefined, write: (_bytes, _encoding, done) => done() });
  const frames = new SocketStream(socket as Socket, { pingTicks: 2, silentTicksMax: 9 }, 1 << 20);
  frames.write = onFrame;
  socket.emit("data", preface);
  for (const [at, piece] of pieces.entries())
    setTimeout(() => socket.emit(piece === reset ? "close" : "data", piece), (at + 1) * stepMs);
  const buffered = new BufferedStream(() => undefined);
  buffered.release(() => frames);
  return buffered;
}

/** Starts reads. Each connection is given as what arrives on it, in the order of opening. */
async function run(
  connections: Buffer[][],
  { nodes = connections.length, count = 1, runMs = timeoutMs + stepMs } = {},
) {
  const start = Date.now();
  const now = (): number => Date.now() - start;
  const seen = { sent: [] as number[], reports: 0, outcome: "", tookMs: 0 };
  const requestStream = (): FrameStream => {
    const at = seen.sent.push(0) - 1;
    return connection(connections[at] ?? [], (frame) => {
      const { operations, queuedMs } = cache.v1.SessionRequest.decode(frame);
      seen.sent[at] = (seen.sent[at] ?? 0) + operations.filter(({ get }) => get).length;
      if (queuedMs > 0) seen.reports++;
    });
  };
  const health = new NodeHealth();
  const addresses = Array.from({ length: nodes }, (_, at) => `n${at}:1`);
  const parts = {
    router: new Router(addresses, health, { region: "", zone: "" }),
    streams: new NodeStreams({
      pool: { requestStream },
      health,
      turn: { now, atEnd: (then): void => void Promise.resolve().then(then) } as Turn,
      tryTimeoutMs,
      ackedUpTo: () => 0,
      onMapVersion: () => undefined,
    }),
    identities: new IdentitySource(clientId("c")),
    budget: new RetryBudget(),
    reachability: alwaysReachable,
    events: new Events(),
    backoff: dataBackoff,
    settings: { timeoutMs, tryTimeoutMs, attemptsMax: 100 },
    now,
  };
  const end = (outcome: string): void => {
    if (seen.outcome === "") Object.assign(seen, { outcome, tookMs: now() });
  };
  for (let left = count; left > 0; left--) {
    const onError = ({ code }: { code: string }): void => end(code);
    new OperationRun(parts, read, {}, () => end("ok"), onError).begin();
  }
  await vi.advanceTimersByTimeAsync(runMs);
  return seen;
}

it("does not repeat a request on the connection on which its response is arriving", async () => {
  expect(await run([responseIn(30)])).toMatchObject({ sent: [1], outcome: "ok", tookMs: 3000 });
});

it("tries another node, whose link may be faster", async () => {
  const seen = await run([responseIn(100), responseIn(1)]);
  expect(seen).toMatchObject({ sent: [1, 1], outcome: "ok" });
  expect(seen.tookMs).toBeLessThan(tryTimeoutMs + 2 * stepMs);
});

it("asks each node once if all links are slow, and keeps the deadline", async () => {
  const seen = await run([responseIn(100), responseIn(100)]);
  expect(seen).toMatchObject({ sent: [1, 1], outcome: "DEADLINE_EXCEEDED" });
  expect(seen.tookMs).toBeLessThan(timeoutMs + stepMs);
});

it.each([7, 8, 9, 10, 11])("retries at once after a reset in step %i", async (step) => {
  const broken = [...responseIn(100).slice(0, step - 1), reset];
  const seen = await run([broken, responseIn(1)], { nodes: 1 });
  expect(seen).toMatchObject({ sent: [1, 1], outcome: "ok" });
  expect(seen.tookMs - (step + 1) * stepMs).toBeLessThan(20);
});

it("repeats a request if the node responds only to pings", async () => {
  const { sent } = await run([Array(50).fill(packet(packetType.pong))]);
  expect(sent[0]).toBeGreaterThan(1);
});

it("reports its queue while a response is arriving, but not to a silent node", async () => {
  expect((await run([responseIn(100)], { count: 600, runMs: 500 })).reports).toBeGreaterThan(0);
  expect((await run([[]], { count: 600, runMs: 500 })).reports).toBe(0);
});
