// Operators see the connections and slow requests of every protocol, on every node.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { ClientsView } from "../../src/api/console/view.js";
import { cacheServiceDefinition as methods } from "../../src/gen/services.js";
import { eventually } from "../eventually.js";
import { RawClient } from "../integration/wire-call.js";
import { startTwoNodes, type TwoNodes } from "../support/two-nodes.js";
import { repoRoot } from "../tooling/scratch.js";

let nodes: TwoNodes;
beforeAll(async () => {
  nodes = await startTwoNodes();
});
afterAll(() => nodes[Symbol.asyncDispose]());

const { version } = JSON.parse(readFileSync(join(repoRoot, "package.json"), "utf8"));
const item = (key: string) => ({ namespace: "default", key: Buffer.from(key) }) as never;

async function view(): Promise<ClientsView> {
  return (await (await fetch(`${nodes.first.url}/console/clients`)).json()) as ClientsView;
}

function post(path: string, body: string | Buffer): Promise<unknown> {
  const headers = { authorization: "Bearer any", "user-agent": "shop/2 (edge)" };
  const request = { method: "POST", headers, body: new Uint8Array(Buffer.from(body)) };
  return fetch(`${nodes.first.url}${path}`, request).then((response) => response.arrayBuffer());
}

it("ends CLIENT INFO with the last field of Redis 7.4, since strict clients know no others", async () => {
  expect(await nodes.first.client().client("INFO")).toMatch(/ resp=\d lib-name=\S* lib-ver=\S*\n$/);
});

it("lists each client with its agent and request count, until it closes", async () => {
  const stock = new RawClient(nodes.first.endpoint);
  for (const key of ["a", "b", "c"]) await stock.call(methods.get, item(key));
  const items = nodes.cache.namespace("default");
  for (let at = 0; at < 40; at++) await items.set(`k${at}`, "v");
  await post("/", '["GET","a"]');
  const redis = nodes.first.client({ connectionName: "redis-client" });
  await Promise.all(Array.from({ length: 100 }, (_, at) => redis.get(`k${at}`)));

  const { clients } = await view();
  const isStock = ({ library }: { library: string }) => library.startsWith("grpc-node-js/");
  expect(clients.filter(isStock)).toMatchObject([
    { protocols: ["grpc"], nodes: ["n1"], host: "127.0.0.1", requests: 3, command: "get" },
  ]);
  const sdks = clients.filter(({ library }) => library.startsWith("holdfast-sdk/"));
  expect(sdks).toMatchObject([
    { library: `holdfast-sdk/${version}`, protocols: ["grpc", "sdk"], nodes: ["n1", "n2"] },
  ]);
  expect(sdks[0]?.requests).toBeGreaterThanOrEqual(40);
  expect(clients.filter(({ protocols }) => protocols.includes("http"))).toMatchObject([
    { library: "shop/2 (edge)", requests: 1, command: "get" },
  ]);
  const counts = clients.map(({ requests }) => requests);
  expect(counts).toEqual(counts.toSorted((a, b) => b - a));
  expect(clients.find(({ name }) => name === "redis-client")?.requests).toBeGreaterThan(100);

  const lines = String(await redis.client("LIST")).split("\n");
  const streams = lines.flatMap((line) => / tot-cmds=(\d+) protocol=sdk$/.exec(line)?.[1] ?? []);
  expect(streams.reduce((sum, count) => sum + Number(count), 0)).toBe(40);
  const line = lines.find((one) => one.includes("lib-name=shop/2_(edge) ")) ?? "";
  expect(line).toMatch(/ tot-cmds=1 protocol=http$/);
  expect(await redis.client("LIST", "ID", Number(/^id=(\d+)/.exec(line)?.[1]))).toContain("shop/2");

  stock[Symbol.dispose]();
  await eventually(async () => expect((await view()).clients.filter(isStock)).toEqual([]));
});

it("logs the slow requests of every protocol, but not a wait for a load", async () => {
  const redis = nodes.first.client();
  await redis.config("SET", "slowlog-log-slower-than", "0");
  using stock = new RawClient(nodes.first.endpoint);
  await stock.call(methods.get, item("slow"));
  await stock.call(methods.scan, { namespace: "default", prefix: Buffer.from("p") } as never);
  await stock.call(methods.invalidate, { namespace: "default", tags: ["t"] } as never);
  const load = { ...(item("load") as object), lease: 1, waitMs: 50 } as never;
  for (let at = 0; at < 2; at++) await stock.call(methods.get, load);
  await post(methods.delete.path, methods.delete.requestSerialize(item("gone")));
  const items = nodes.cache.namespace("default");
  for (let at = 0; at < 20; at++) {
    await items.delete(`k${at}`);
    await items.set(`k${at}`, "v", { writeConcern: "insync" });
  }
  const entries = (await redis.slowlog("GET", 128)) as [number, number, number, string[]][];
  const logged = entries.map(([, , , args]) => args.join(" ").trim());
  const expected = ["grpc.get slow", "grpc.scan p", "grpc.invalidate t", "http.delete gone"];
  expect(logged).toEqual(expect.arrayContaining([...expected, "sdk.set"]));
  expect(logged.some((line) => line.startsWith("sdk.delete k"))).toBe(true);
  expect(logged.filter((line) => line.endsWith(" load"))).toEqual([]);
  const { slow } = await view();
  expect(slow).toContainEqual(
    expect.objectContaining({ command: "grpc.get slow", namespace: "default" }),
  );
});
