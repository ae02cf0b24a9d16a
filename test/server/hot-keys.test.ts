// A hot key on a real node, as reported to operators and clients.
import { afterAll, beforeAll, expect, it } from "vitest";
import { type CacheClient, type ClientEvents, connect, text } from "../../src/sdk/index.js";
import { cachectl, cachectlJson } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { type Message, type OneNode, startOneNode } from "./one-node.js";

let node: OneNode;
let client: CacheClient;
const name = "front\u001bpage";
const key = Buffer.from(name);
const events: ClientEvents["hotKey"][] = [];

beforeAll(async () => {
  node = await startOneNode();
  client = await connect({ endpoints: [node.address] });
  client.on("hotKey", (event) => events.push(event));
  await client.namespace("default").set(name, Buffer.from("news"));
});

afterAll(async () => {
  await client.close();
  await node[Symbol.asyncDispose]();
});

/** Reads the key in a loop until the node reports it as hot. */
async function makeHot(): Promise<void> {
  const items = client.namespace("default");
  await eventually(async () => {
    await Promise.all(Array.from({ length: 500 }, () => items.get(name)));
    expect(node.running.node.hotKeys.list).toHaveLength(1);
  });
}

it("is listed, counted without its name, and hinted to clients that opt in", async () => {
  const endpointFlags = ["--endpoints", node.address];
  expect((await cachectl([...endpointFlags, "hotkeys"])).out).toMatch(/^no hot keys: .* 10 % /);
  await eventually(async () => {
    await Promise.all([1, 2].map(() => client.namespace("default").get("warm")));
    const { out } = await cachectl([...endpointFlags, "hotkeys"]);
    expect(out).toMatch(/^no hot keys.*\n\nBUSIEST KEYS.*\nwarm +default +n1/);
  }, 100);
  await makeHot();

  const { json } = await cachectlJson([...endpointFlags, "hotkeys"]);
  const row = { namespace: "default", key: name, encoding: "utf8", node: "n1", keptNear: true };
  expect(json).toMatchObject({ keys: [row], silentNodes: [] });
  const { out } = await cachectl([...endpointFlags, "hotkeys"]);
  expect(out).toMatch(/^KEY +NAMESPACE +NODE +SHARD +NODE LOAD/);
  expect(out).toContain(`base64:${btoa("front\u001bpage")}`);
  const metrics = await (await fetch(`http://${node.httpAddress}/metrics`)).text();
  expect(metrics).toMatch(/^holdfast_hot_keys 1$/m);
  expect(metrics).not.toContain("front");

  const { fence } = await node.call("CacheService.Get", { namespace: "default", key });
  const { epoch } = fence as { epoch: number };
  const hint = { hot: true, hot_ms: 30_000 };
  const fastPath = { tag: 1, get: { namespace: "default", key, epoch } };
  const general = { tag: 2, get: { namespace: "default", key, read_mode: "ANY" } };
  expect(await resultsOf({ takes_hints: true, operations: [] }, fastPath, general)).toMatchObject([
    { get: hint },
    { get: hint },
  ]);
  const plain = await resultsOf({ operations: [] }, fastPath, general);
  for (const { get } of plain) expect(get).toMatchObject({ hot: false, hot_ms: 0 });
});

it("is near-cached for reads that allow staleness, until the client changes it", async () => {
  const items = client.namespace("default", { codec: text });
  await makeHot();
  expect(events).toEqual([{ namespace: "default", key: name, isKept: true }]);
  await eventually(async () => {
    await Promise.all(Array.from({ length: 100 }, () => items.get(name, { maxStalenessMs: 1000 })));
    expect(node.running.node.hotKeys.list[0]?.nearReads).toBeGreaterThan(0);
  });
  await items.set(name, "newer");
  expect(await items.get(name, { maxStalenessMs: 1000 })).toBe("newer");
  const other = client.namespace("default", { codec: text });
  await other.delete(name);
  expect(await items.get(name, { maxStalenessMs: 1000 })).toBeUndefined();
});

it("stays hot through clients' reports of near cache hits", async () => {
  const near_reads = [
    { namespace: "default", key, reads: 5_000_000 },
    { namespace: "", key, reads: 1 },
  ];
  await resultsOf({ near_reads, operations: [] });
  await eventually(() => expect(node.running.node.hotKeys.list[0]?.nearReads).toBeGreaterThan(1e6));
});

/** The responses to operations on a stream that began with this request. */
async function resultsOf(first: Message, ...operations: Message[]): Promise<Message[]> {
  const stream = node.duplex("CacheService.Session");
  const results: Message[] = [];
  stream.on("data", (frame: Message) => results.push(...(frame["results"] as Message[])));
  stream.write(first);
  stream.write({ operations });
  await eventually(() => expect(results).toHaveLength(operations.length));
  stream.end();
  return results.toSorted((a, b) => Number(a["tag"]) - Number(b["tag"]));
}
