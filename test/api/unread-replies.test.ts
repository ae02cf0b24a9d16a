// Unread replies count against one budget on every listener: a client that stalls gets
// backpressure, many of them are disconnected, and clients that read get every reply.
import { connect as connectHttp2 } from "node:http2";
import { connect, type Socket } from "node:net";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { cache } from "../../src/gen/messages.js";
import { limits } from "../../src/model/limits.js";
import { encodeOpening, preface } from "../../src/protocol/stream/packets.js";
import { eventually, until } from "../eventually.js";
import { type RedisNode, startRedisNode } from "../redis/redis-node.js";

const mib = 2 ** 20;
const sizes = { medium: mib, large: 8 * mib };
type Key = keyof typeof sizes;

/** A connection that has sent its requests, and reads nothing before `read`. */
type Client = { received: number; isClosed: boolean; read(): void; close(): void };

let node: RedisNode;
let clientMemory: () => Promise<number>;
const clients: Client[] = [];

beforeAll(async () => {
  node = await startRedisNode();
  const redis = node.client();
  for (const [key, size] of Object.entries(sizes)) await redis.set(key, Buffer.alloc(size, "v"));
  clientMemory = async () =>
    Number(/mem_clients_normal:(\d+)/.exec(await redis.info("memory"))?.[1]);
});
afterEach(async () => {
  for (const client of clients.splice(0)) client.close();
  await eventually(async () => expect(await clientMemory()).toBeLessThan(1000));
});
afterAll(() => node[Symbol.asyncDispose]());

type Source = Pick<Socket, "destroy"> & NodeJS.EventEmitter;

function track(connection: Source, sources: readonly NodeJS.ReadableStream[]): Client {
  const count = ({ length }: Buffer): void => {
    client.received += length;
  };
  const client: Client = {
    received: 0,
    isClosed: false,
    read: () => {
      for (const source of sources) source.on("data", count);
    },
    close: () => connection.destroy(),
  };
  for (const emitter of [connection, ...sources]) emitter.on("error", () => undefined);
  connection.on("close", () => {
    client.isClosed = true;
  });
  clients.push(client);
  return client;
}

function overSocket(port: number | string | undefined, parts: readonly (string | Uint8Array)[]) {
  const socket = connect(Number(port), "127.0.0.1");
  socket.write(Buffer.concat(parts.map((part) => Buffer.from(part))));
  return track(socket, [socket]);
}

/** A gRPC message and a raw frame have the same header. */
function framed(message: Uint8Array): Buffer {
  const header = Buffer.alloc(5);
  header.writeUInt32BE(message.length, 1);
  return Buffer.concat([header, message]);
}

function overHttp2(path: string, messages: readonly Uint8Array[]): Client {
  const session = connectHttp2(`http://${node.endpoint}`, { maxSessionMemory: 1000 });
  const headers = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
  const streams = messages.map((message) => session.request(headers).end(framed(message)));
  return track(session as unknown as Source, streams);
}

const repeated = <T>(count: number, part: T): T[] => new Array<T>(count).fill(part);
const getOf = (key: Key) => ({ namespace: "default", key: Buffer.from(key) });
const getMessage = (key: Key) => cache.v1.GetRequest.encode(getOf(key)).finish();
const getPath = "/cache.v1.CacheService/Get";
const sessionPath = "/cache.v1.CacheService/Session";
const httpHeaders = "HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer any\r\n";

function sessionMessage(key: Key, count: number): Uint8Array {
  const operations = repeated(count, getOf(key)).map((get, at) => ({ tag: at + 1, get }));
  return cache.v1.SessionRequest.encode({ operations }).finish();
}

const listeners: Record<string, (key: Key, count: number) => Client> = {
  Redis: (key, count) => overSocket(node.proxy, repeated(count, `GET ${key}\r\n`)),
  "HTTP commands": (key, count) =>
    overSocket(new URL(node.url).port, repeated(count, `GET /get/${key} ${httpHeaders}\r\n`)),
  "HTTP calls": (key, count) => {
    const body = getMessage(key);
    const head = `POST ${getPath} ${httpHeaders}Content-Length: ${body.length}\r\n\r\n`;
    return overSocket(new URL(node.url).port, repeated(count, [head, body]).flat());
  },
  "gRPC calls": (key, count) => overHttp2(getPath, repeated(count, getMessage(key))),
  "gRPC streams": (key, count) => overHttp2(sessionPath, [sessionMessage(key, count)]),
  "SDK streams": (key, count) => {
    const frames = [encodeOpening({ path: sessionPath }), sessionMessage(key, count)];
    return overSocket(node.endpoint.split(":")[1], [preface, ...frames.map(framed)]);
  },
};

async function expectAllReplies(client: Client, bytes: number): Promise<void> {
  client.read();
  await until("all replies", () => client.isClosed || client.received >= bytes);
  expect(client.received).toBeGreaterThanOrEqual(bytes);
}

describe.each(Object.entries(listeners))("%s", (_name, request) => {
  it("holds little for a client that stalls, and sends everything once it reads", async () => {
    const count = 64;
    const client = request("medium", count);
    await eventually(async () => expect(await clientMemory()).toBeGreaterThan(16 * 1024));
    await expectAllReplies(request("large", 1), sizes.large);
    expect(await clientMemory()).toBeLessThan(32 * mib);
    await expectAllReplies(client, count * sizes.medium);
  });

  it("disconnects clients that stall beyond the budget, and serves one that reads", async () => {
    const budget = limits.clientBuffersBytesMax;
    const stall = (count: number) => repeated(count, 0).map(() => request("large", 1));
    const stalled = stall(28);
    // The kernel takes a part of each reply, which depends on the machine.
    await eventually(async () => {
      if ((await clientMemory()) > 0.85 * budget) return;
      stalled.push(...stall(1));
      throw new Error("the budget is not used up");
    });
    stalled.push(...stall(16));
    // A reader that shares this process may stall too. client-memory.test.ts covers the choice.
    await eventually(() => expectAllReplies(request("large", 2), 2 * sizes.large));
    expect(await clientMemory()).toBeLessThanOrEqual(budget);
    for (const client of stalled) client.read();
    await until("a disconnection", () => stalled.some(({ isClosed }) => isClosed));
  });
});

it("ends a pipelined HTTP command that blocks when its connection closes", async () => {
  const redis = node.client();
  const blocked = async () => /blocked_clients:(\d+)/.exec(await redis.info("clients"))?.[1];
  const pops = repeated(3, `GET /blpop/queue/0 ${httpHeaders}\r\n`);
  const client = overSocket(new URL(node.url).port, pops);
  await eventually(async () => expect(await blocked()).toBe("3"));
  client.close();
  await eventually(async () => expect(await blocked()).toBe("0"));
});
