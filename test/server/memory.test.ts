// `cachectl memory` on a real node, in the situations that users of other caches have reported.
import { Redis } from "ioredis";
import { afterAll, beforeAll, expect, it } from "vitest";
import { Random } from "../../src/base/random.js";
import { type CacheClient, compressed, connect, json, text } from "../../src/sdk/index.js";
import { AdminService } from "../../src/service/admin/admin-service.js";
import { MemoryBalancer } from "../../src/service/memory/memory-balancer.js";
import { MemoryReports } from "../../src/service/memory/memory-reports.js";
import { cachectl, cachectlJson } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { freePort } from "../support/port-block.js";
import { type OneNode, startOneNode } from "./one-node.js";

let node: OneNode;
let client: CacheClient;
let redisPort: number;

beforeAll(async () => {
  redisPort = await freePort();
  node = await startOneNode({ flags: { "redis-proxy": `127.0.0.1:${redisPort}` } });
  client = await connect({ endpoints: [node.address] });
});

afterAll(async () => {
  await client.close();
  await node[Symbol.asyncDispose]();
});

const memory = (...args: string[]) => cachectl(["--endpoints", node.address, "memory", ...args]);
const times = (count: number, work: (at: number) => Promise<unknown>) =>
  Promise.all(Array.from({ length: count }, (_, at) => work(at)));

async function create(name: string, config: Record<string, string>) {
  const { index } = await client.admin.createNamespace(name, config);
  await client.admin.waitEffective(name, index);
  return client.namespace(name, { codec: text });
}

it("reports insufficient data for an empty cluster, and rejects invalid arguments", async () => {
  expect((await memory()).out).toMatch(/^NAMESPACE.*\ndefault +0 .*Too few reads/s);
  expect((await memory("-n", "nowhere")).err).toContain('namespace "nowhere" does not exist');
  expect((await memory("--prefix", "x".repeat(200))).err).toContain("200 bytes; limit: 128");
  expect((await memory("move", "--size=200", "--from=a", "--to=b")).err).toContain("got 200 bytes");
});

it("groups keys and tags, reports unread data, and exposes no key in metrics", async () => {
  const shop = await create("shop", { max_bytes: "16mb" });
  await times(200, (at) => shop.set(`user:${at}:cart`, "x".repeat(500), { ttl: "1h" }));
  await times(100, (at) => shop.set(`page-${at}`, "x".repeat(2000), { tags: [`product:${at}`] }));
  await times(200, (at) => shop.get(`user:${at}:cart`));
  await shop.set("secret\u001b[2J", "x".repeat(50_000));
  await shop.set(Uint8Array.of(0xac, 0xed, 0, 5), "x".repeat(40_000));
  const { json: report } = await cachectlJson([
    "--endpoints",
    node.address,
    "memory",
    "-n",
    "shop",
  ]);
  const pages = { items: 100, bytes: 231_200, unreadBytes: 231_200, lastingBytes: 231_200 };
  expect(report).toMatchObject({
    namespaces: [
      {
        ...{ namespace: "shop", items: 302, maxBytes: 2 ** 24 },
        contents: {
          prefixes: [
            { pattern: "page-*", ...pages },
            { pattern: "user:*:cart", items: 200, unreadBytes: 0, lastingBytes: 0 },
            { pattern: "*", items: 2 },
          ],
          tags: [{ pattern: "product:*", ...pages }],
        },
      },
    ],
  });
  // Name the namespace: on a busy machine, the full report would reuse the empty cluster's sample.
  const { out } = await memory("-n", "shop");
  expect(out).toMatch(/LARGEST.*\nbase64:c2VjcmV0G1sySg== +shop +52kb.*\nbase64:rO0ABQ== +shop/);
  expect((await memory("-n", "shop", "--prefix", "user:1")).out).toContain("About 111 items");
  const metrics = await (await fetch(`http://${node.httpAddress}/metrics`)).text();
  expect(metrics).not.toMatch(/secret|page-|product/);
});

it("ranks a collection by the memory of all its elements, under the key that clients use", async () => {
  const jobs = await create("jobs", { one_slot: "true", redis_db: "40" });
  await jobs.set("long string", "x".repeat(100_000));
  const redis = new Redis(redisPort, "127.0.0.1", { db: 40 });
  const fields = Array.from({ length: 3000 }, (_, at) => [`field${at}`, "x".repeat(100)]);
  await redis.hset("bull:mail:data", Object.fromEntries(fields));
  redis.disconnect();
  const [{ contents, bytes } = {}] = (await client.admin.memory.report({ namespace: "jobs" }))
    .namespaces;
  const keys = contents?.largest.map(({ key }) => Buffer.from(key).toString());
  expect(keys).toEqual(["bull:mail:data", "long string"]);
  expect(contents?.largest[0]?.bytes).toBeGreaterThan(300_000);
  expect(contents?.live.bytes).toBe(bytes);
});

it("recommends a memory move that reduces misses, and prints its command", async () => {
  const pages = await create("pages", { max_bytes: "1mb" });
  const users = await create("users", { max_bytes: "64kb" });
  const random = new Random(1);
  const value = "x".repeat(460);
  /** The fraction of reads that needed a load. */
  const missRatio = async (): Promise<number> => {
    let loaded = 0;
    const load = () => (++loaded > 0 ? value : "");
    for (let round = 0; round < 100; round++) {
      await times(12, () => users.getOrLoad(`user:${Math.floor(random.float() * 400)}`, load));
    }
    return loaded / 1200;
  };
  await pages.set("home", value);
  const before = await missRatio();
  // The reads can finish before the first periodic update of the curve.
  const curve = await eventually(async () => {
    const { namespaces } = await client.admin.memory.report({ namespace: "users" });
    const points = namespaces[0]?.curve ?? [];
    expect(points).not.toEqual([]);
    return points;
  });
  expect(Math.abs(1 - before - (curve[1]?.hitRatio ?? 0))).toBeLessThan(0.05);
  const { out } = await memory("-n", "users");
  const command = /Move \d+kb from \w+ to users: \d+ % fewer misses.*\n +cachectl memory (.*)/.exec(
    out,
  );
  expect((await memory(...(command?.[1] ?? out).split(" "))).out).toMatch(/^moved /);
  await eventually(async () => expect(await missRatio()).toBeLessThan(before / 3));
});

it("rebalances memory in small steps among opted-in namespaces whose data is evictable", async () => {
  const balanced = { balance: "auto", balance_min_bytes: "1kb" };
  await create("spare", { max_bytes: "200kb", ...balanced });
  await create("queue", { max_bytes: "8mb", eviction: "none", ...balanced });
  const undersampled = await create("hungry", { max_bytes: "64kb", ...balanced });
  const random = new Random(2);
  for (let round = 0; round < 60; round++) {
    await times(20, async () => {
      const key = `k${Math.floor(random.float() * 300)}`;
      if ((await undersampled.get(key)) === undefined) await undersampled.set(key, "x".repeat(460));
    });
  }
  // Use a second balancer, since the node's own waits for minutes.
  const { node: driver } = node.running;
  const admin = new AdminService({ node: driver, pid: process.pid });
  const reports = new MemoryReports({ node: driver, admin });
  new MemoryBalancer({ node: driver, admin, memory: reports, pollMs: 100, settledMs: 100 });
  const sizes = () =>
    ["spare", "queue", "hungry"].map((name) => driver.state.namespaces.get(name)?.config.maxBytes);
  await eventually(() => expect(sizes()).toEqual([180 * 1024, 2 ** 23, 84 * 1024]));
  const row = { kind: "memory-move", from: "spare", to: "hungry" };
  expect(driver.state.history).toContainEqual(expect.objectContaining(row));
});

it("stores compressed values next to older ones, and keeps counters incrementable", async () => {
  await create("documents", {});
  const document = { rows: Array.from({ length: 500 }, (_, id) => ({ id, state: "shipped" })) };
  const plain = client.namespace("documents", { codec: json<unknown>() });
  const small = client.namespace("documents", { codec: compressed(json<unknown>()) });
  await plain.set("old", document);
  expect(await small.getOrLoad("new", () => document)).toEqual(document);
  expect([await small.get("old"), await small.get("new")]).toEqual([document, document]);
  expect((await client.namespace("documents").get("new"))?.length).toBeLessThan(2000);
  await expect(plain.get("new")).rejects.toThrow("the codec cannot decode the value");
  await small.set("count", 41);
  await small.increment("count");
  expect(await small.get("count")).toBe(42);
});
