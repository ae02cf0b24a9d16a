// Both ends of a stream over an in-memory connection, in virtual time: pings, timeouts and
// backpressure.
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import type { CloseStatus } from "../../../src/protocol/stream/frame-stream.js";
import { SocketStream, type Timeouts } from "../../../src/protocol/stream/socket-stream.js";

/** One end of a connection. Like TCP, it blocks writes while the other end does not read. */
class End extends Duplex {
  other!: End;
  /** Whether writes are silently dropped. */
  isCut = false;
  writes = 0;
  #acceptedBytes = 0;
  #blocked: (() => void) | undefined;

  get bytesWritten(): number {
    return this.#acceptedBytes + this.writableLength;
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.writes++;
    const accept = (): void => {
      this.#acceptedBytes += chunk.length;
      done();
    };
    process.nextTick(() => {
      if (this.isCut || this.other.push(chunk)) accept();
      else this.#blocked = accept;
    });
  }

  override _read(): void {
    const taken = this.other.#blocked;
    this.other.#blocked = undefined;
    taken?.();
  }
}

class Side {
  readonly stream: SocketStream;
  readonly end: End;
  readonly frames: Buffer[] = [];
  ending: CloseStatus | undefined;

  constructor(end: End, timeouts: Timeouts) {
    this.end = end;
    this.stream = new SocketStream(end as unknown as Socket, timeouts, 1 << 20);
    this.stream.listen({
      frame: (bytes) => void this.frames.push(bytes),
      closed: (ending) => {
        this.ending = ending;
      },
    });
  }
}

async function pair(): Promise<{ client: Side; server: Side }> {
  const [a, b] = [new End(), new End()];
  [a.other, b.other] = [b, a];
  const client = new Side(a, { pingTicks: 2, silentTicksMax: 4 });
  const server = new Side(b, { pingTicks: 5, silentTicksMax: 8 });
  await settled();
  return { client, server };
}

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const noop = (): void => undefined;

async function advance(seconds: number, onTick: () => void = noop): Promise<void> {
  for (let second = 0; second < seconds; second++) {
    onTick();
    await settled();
    vi.advanceTimersByTime(1000);
    await settled();
  }
}

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
});
afterEach(() => {
  vi.useRealTimers();
});

it("keeps an idle connection with one ping in two seconds", async () => {
  const { client, server } = await pair();
  await advance(60);
  expect([client.ending, server.ending]).toEqual([undefined, undefined]);
  expect([client.end.writes, server.end.writes]).toEqual([31, 31]);
});

it.each(["client", "server"] as const)(
  "keeps a connection on which only the %s sends",
  async (name) => {
    const sides = await pair();
    await advance(30, () => sides[name].stream.write(Buffer.of(1), noop));
    expect([sides.client.ending, sides.server.ending]).toEqual([undefined, undefined]);
  },
);

it("closes a silent connection: the client after 4 seconds, the node after 8", async () => {
  const { client, server } = await pair();
  client.end.isCut = true;
  await advance(3);
  expect(client.ending).toBeUndefined();
  await advance(1);
  expect(client.ending).toMatchObject({ code: status.UNAVAILABLE, loss: "silent" });
  expect(server.ending).toBeUndefined();
  await advance(4);
  expect(server.ending).toMatchObject({ loss: "silent" });
});

it("makes the writer wait during a pause, stays alive, and then delivers all in order", async () => {
  const { client, server } = await pair();
  server.stream.pause();
  let taken = 0;
  for (let at = 0; at < 100; at++) client.stream.write(Buffer.alloc(10_000, at), () => taken++);
  await advance(20);
  expect(taken).toBeLessThan(20);
  expect([server.frames, client.ending, server.ending]).toEqual([[], undefined, undefined]);
  server.stream.resume();
  expect(server.frames).toEqual([]);
  await advance(1);
  expect(server.frames.map((frame) => frame[0])).toEqual([...Array(100).keys()]);
});

it("disconnects a client that sends but does not read for a minute", async () => {
  const { client, server } = await pair();
  client.end.removeAllListeners("data").pause();
  server.stream.write(Buffer.alloc(500_000), noop);
  server.stream.pause();
  for (let at = 0; at < 100; at++) client.stream.write(Buffer.alloc(10_000), noop);
  await advance(55);
  expect(server.ending).toBeUndefined();
  await advance(10);
  expect(server.ending).toMatchObject({ loss: "silent" });
});

it("delivers the close after the last frame, even if the other side stays open", async () => {
  const { client, server } = await pair();
  server.stream.write(Buffer.alloc(100_000), noop);
  server.stream.end({ code: status.ABORTED, details: "later" });
  await advance(5);
  expect(client.frames).toHaveLength(1);
  expect(client.ending).toEqual({ code: status.ABORTED, details: "later" });
  expect(server.end.destroyed).toBe(true);
});

it("closes a stream with an error on an oversized frame", async () => {
  const { client, server } = await pair();
  server.stream.frameBytesMax = 10;
  client.stream.write(Buffer.alloc(11), noop);
  await settled();
  expect(server.frames).toEqual([]);
  expect(client.ending?.code).toBe(status.RESOURCE_EXHAUSTED);
});
