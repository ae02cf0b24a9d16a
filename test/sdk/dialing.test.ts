// Connections go directly to the node, regardless of proxy variables and host names.
import { createServer as createHttpServer } from "node:http";
import { createServer, type Server, type Socket } from "node:net";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { adminServiceDefinition } from "../../src/gen/services.js";
import { dialFailure, targetOf } from "../../src/protocol/stream/dialing.js";
import { CacheClient } from "../../src/sdk/cache-client.js";
import { channelTo } from "../../src/sdk/call/channel-pool.js";
import { connect } from "../../src/sdk/index.js";
import { createNodeClient, queryNode } from "../../src/server/node/query-node.js";
import { eventually } from "../eventually.js";
import { FakeCluster } from "./fake-cluster.js";

let cluster: FakeCluster;
let proxy: Server;
/** The requests to the proxy: the first line of each connection. */
let proxyRequests: string[];

beforeEach(async () => {
  cluster = await FakeCluster.start();
  proxyRequests = [];
  proxy = createServer((socket: Socket) => {
    socket.once("data", (data) => {
      proxyRequests.push(data.toString("latin1").split("\r\n")[0] ?? "");
      socket.end("HTTP/1.1 403 Forbidden\r\n\r\n");
    });
    socket.on("error", () => undefined);
  });
  await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
  const { port } = proxy.address() as { port: number };
  for (const name of ["grpc_proxy", "https_proxy", "no_grpc_proxy", "no_proxy"]) {
    vi.stubEnv(name, "");
  }
  vi.stubEnv("http_proxy", `http://127.0.0.1:${port}`);
});

afterEach(async () => {
  vi.unstubAllEnvs();
  proxy.close();
  await cluster[Symbol.asyncDispose]();
});

it("connects straight to its nodes with http_proxy in the environment", async () => {
  await using client = await connect({ endpoints: cluster.endpoints });
  await client.namespace("default").set("a", Buffer.from("1"));
  expect(proxyRequests).toEqual([]);
});

it("uses the proxy when configured to", async () => {
  const [endpoint = ""] = cluster.endpoints;
  await using client = new CacheClient({ endpoints: [endpoint], proxy: true });
  const refused = expect(client.start()).rejects.toMatchObject({ code: "SHUTTING_DOWN" });
  await eventually(() => expect(proxyRequests[0]).toBe(`CONNECT ${endpoint} HTTP/1.1`));
  await client.close();
  await refused;
});

it.each(["dns", "unix", "ipv4", "constructor"])("treats `%s` as a host name", (host) => {
  const client = channelTo(`${host}:7401`, { proxy: false });
  expect(client.getChannel().getTarget()).toBe(`holdfast:${host}:7401`);
  client.close();
});

it.each([
  ["127.0.0.1:7401", "ipv4"],
  ["[::1]:7401", "ipv6"],
  ["[fe80::1%eth0]:7401", "ipv6"],
  ["010.0.0.1:7401", "dns"],
  ["ipv4:7401", "dns"],
  ["10.0.0.1.example:7401", "dns"],
])("resolves %s by the scheme %s", (address, scheme) => {
  expect(targetOf(address)).toBe(`${scheme}:${address}`);
});

it("reports a non-gRPC port with a consistent message", async () => {
  const web = createHttpServer((_request, response) => response.end("metrics"));
  await new Promise<void>((resolve) => web.listen(0, "127.0.0.1", resolve));
  const address = `127.0.0.1:${(web.address() as { port: number }).port}`;
  const { getStatus } = adminServiceDefinition;
  const send = async () => {
    const client = createNodeClient(address);
    const response = await queryNode(client, getStatus, {}, 2000);
    client.close();
    return response;
  };
  const reason = "the server at that address does not speak gRPC";
  const at = "(2026-12-22T05:44:23.831Z)";
  expect(await send()).toMatchObject({ reason });
  expect(
    ["Failed to connect", "read ECONNRESET"].map((text) => dialFailure(`${text} ${at}`)),
  ).toEqual([reason, "read ECONNRESET"]);
  // On a busy machine the deadline may pass before the first attempt has failed.
  await eventually(() =>
    expect(connect({ endpoints: [address], timeoutMs: 500 })).rejects.toMatchObject({
      message: `no node can be reached at ${address}; ${reason}, or requires TLS`,
    }),
  );
  web.close();
});
