// grpc-js reveals only in its messages whether a call was sent. Each case provokes the library's
// real error, so that an update which rewords one fails here.

import { once } from "node:events";
import { constants, createServer as createHttp2Server } from "node:http2";
import { type AddressInfo, createServer, type Server } from "node:net";
import { Client, credentials, Metadata, type ServiceError, status } from "@grpc/grpc-js";
import { expect, it, onTestFinished, vi } from "vitest";
import { errorOfCall } from "../../src/sdk/call/call-failure.js";

async function listen(server: Server): Promise<string> {
  server.on("connection", (socket) => socket.on("error", () => undefined).unref());
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function failureAt(address: string, { timeoutMs = 20_000, closes = false, bytes = 1 } = {}) {
  const client = new Client(address, credentials.createInsecure(), {
    "grpc.enable_retries": 0,
    "grpc.enable_http_proxy": 0,
    "grpc.service_config_disable_resolution": 1,
    "grpc.max_send_message_length": 100,
  });
  const same = (message: Buffer) => message;
  const error = await new Promise((resolve) => {
    const options = { deadline: Date.now() + timeoutMs };
    client.makeUnaryRequest("/test/Call", same, same, Buffer.alloc(bytes), options, resolve);
    if (closes) client.close();
  });
  client.close();
  const { code, outcome } = errorOfCall(error as ServiceError, address);
  return `${code} ${outcome}`;
}

function resettingServer(code: number): Server {
  return createHttp2Server().on("stream", (stream) => {
    stream.on("error", () => undefined).close(code);
  });
}

it("knows that nothing was sent without a connection", async () => {
  const address = await listen(createServer((socket) => socket.destroy()));
  expect(await failureAt(address)).toBe("NO_PRIMARY refused");
});

it("knows that nothing was sent to a name that does not resolve", async () => {
  const { promises } = await import("node:dns");
  using _lookup = vi.spyOn(promises, "lookup").mockRejectedValue(new Error("ENOTFOUND"));
  expect(await failureAt("cache.invalid:7401")).toBe("NO_PRIMARY refused");
});

it("knows that nothing was sent while connecting", async () => {
  const address = await listen(createServer());
  expect(await failureAt(address, { timeoutMs: 1000 })).toBe("DEADLINE_EXCEEDED refused");
  expect(await failureAt(address, { closes: true })).toBe("NO_PRIMARY refused");
});

it.each([
  [constants.NGHTTP2_REFUSED_STREAM, "NO_PRIMARY refused"],
  [constants.NGHTTP2_INTERNAL_ERROR, "INDETERMINATE indeterminate"],
])("reports a stream that was reset with code %i as %s", async (code, expected) => {
  expect(await failureAt(await listen(resettingServer(code)))).toBe(expected);
});

it("blames an unknown method on the node's release", () => {
  const details = "The server does not implement the method /cache.v1.AdminService/ForgetWorkers";
  const error = { code: status.UNIMPLEMENTED, details, metadata: new Metadata() };
  expect(errorOfCall(error as ServiceError, "n1:7401")).toMatchObject({
    code: "UNIMPLEMENTED",
    message: expect.stringMatching(/^n1:7401 is probably too old .*; finish the upgrade/),
  });
});

it("recognizes a message that is too large", async () => {
  const address = await listen(createHttp2Server());
  expect(await failureAt(address, { bytes: 101 })).toBe("ITEM_TOO_LARGE refused");
});
