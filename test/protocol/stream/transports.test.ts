// Which transport the SDK's request stream uses to reach a real node, directly and through proxies.
import { once } from "node:events";
import { connect as connectHttp2, createServer as createHttp2Server } from "node:http2";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { cache } from "../../../src/gen/messages.js";
import { cacheServiceDefinition } from "../../../src/gen/services.js";
import type { CloseStatus } from "../../../src/protocol/stream/frame-stream.js";
import { errorOfCloseStatus } from "../../../src/sdk/call/call-failure.js";
import { ChannelPool } from "../../../src/sdk/call/channel-pool.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";

let node: OneNode;
const cleanUps: (() => void)[] = [];

beforeAll(async () => {
  node = await startOneNode();
});
afterEach(() => {
  for (const cleanUp of cleanUps.splice(0)) cleanUp();
});
afterAll(() => node[Symbol.asyncDispose]());

async function addressOf(server: Server): Promise<string> {
  server.on("connection", (socket: Socket) => {
    socket.on("error", () => undefined);
    cleanUps.push(() => socket.destroy());
  });
  cleanUps.push(() => server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/**
 * Proxies HTTP/2 to the node, and raw frames unless `onFrames` intercepts them. Records the
 * transports used.
 */
async function gateway(onFrames?: (socket: Socket) => void) {
  const transports: string[] = [];
  const server = createServer((inner) => {
    inner.once("data", (first) => {
      const transport = first.toString("latin1").startsWith("PRI") ? "grpc" : "socket";
      if (transport === "socket" && onFrames !== undefined) return onFrames(inner);
      transports.push(transport);
      const outer = connect(Number(node.address.split(":")[1]), "127.0.0.1");
      outer.on("error", () => undefined).write(first);
      inner.pipe(outer).pipe(inner);
      cleanUps.push(() => outer.destroy());
    });
  });
  return { address: await addressOf(server), transports };
}

const get = { namespace: "default", key: Buffer.from("k") };

/** Sends one operation, and returns the response tags or the session's closing status. */
function send(address: string): Promise<readonly number[] | CloseStatus> {
  const pool = new ChannelPool({ socket: () => ({ tls: undefined }) });
  cleanUps.push(() => pool.close());
  const stream = pool.requestStream(address);
  cleanUps.push(() => stream.end());
  const request = cache.v1.SessionRequest.encode({ operations: [{ tag: 7, get }] }).finish();
  stream.write(Buffer.from(request), () => undefined);
  return new Promise((resolve) => {
    stream.listen({
      frame: (bytes) =>
        resolve(cache.v1.SessionResponse.decode(bytes).results.map(({ tag }) => tag)),
      closed: resolve,
    });
  });
}

it("uses only a raw socket on a direct connection", async () => {
  const { address, transports } = await gateway();
  expect(await send(address)).toEqual([7]);
  expect(transports).toEqual(["socket"]);
});

it.each<[string, (socket: Socket) => void]>([
  ["answers as HTTP/1", (socket) => socket.write("HTTP/1.1 400 Bad Request\r\n\r\n")],
  ["closes the connection", (socket) => socket.end()],
  ["resets the connection", (socket) => socket.resetAndDestroy()],
  ["never responds", () => undefined],
])("falls back to gRPC behind a proxy that %s", async (_name, onFrames) => {
  const { address, transports } = await gateway(onFrames);
  expect(await send(address)).toEqual([7]);
  expect(transports).toEqual(["grpc"]);
});

it("falls back to gRPC behind a proxy that speaks HTTP/2 itself", async () => {
  const upstream = connectHttp2(`http://${node.address}`);
  cleanUps.push(() => upstream.destroy());
  const proxy = createHttp2Server().on("stream", (inner, headers) => {
    const outer = upstream.request(headers).on("error", () => undefined);
    inner.on("error", () => undefined).pipe(outer);
    outer.on("response", (response) => {
      inner.respond(response);
      outer.pipe(inner);
    });
  });
  expect(await send(await addressOf(proxy))).toEqual([7]);
});

it("reports a request as unsent if the connection is refused", async () => {
  const server = createServer();
  const address = await addressOf(server);
  await once(server.close(), "close");
  const error = errorOfCloseStatus((await send(address)) as CloseStatus, address);
  expect(error).toMatchObject({ outcome: "refused", details: { kind: "unreachable" } });
});

it("serves an HTTP/2 client that sends much data right after its first byte", async () => {
  const session = connectHttp2(`http://${node.address}`);
  cleanUps.push(() => session.destroy());
  const call = session.request({
    ":method": "POST",
    ":path": cacheServiceDefinition.set.path,
    "content-type": "application/grpc",
    te: "trailers",
  });
  const message = cache.v1.SetRequest.encode({ ...get, value: Buffer.alloc(200_000) }).finish();
  const header = Buffer.alloc(5);
  header.writeUInt32BE(message.length, 1);
  call.resume().end(Buffer.concat([header, message]));
  expect((await once(call, "trailers"))[0]).toMatchObject({ "grpc-status": "0" });
});
