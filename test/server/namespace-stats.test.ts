// A real node's statistics of namespaces: numbers, a table, and /metrics.
import { afterAll, beforeAll, expect, it } from "vitest";
import { cachectl, cachectlJson } from "../cli/run-cachectl.js";
import { type OneNode, startOneNode } from "./one-node.js";

let node: OneNode;
let endpointFlags: readonly string[];

beforeAll(async () => {
  node = await startOneNode();
  endpointFlags = ["--endpoints", node.address];
});

afterAll(() => node[Symbol.asyncDispose]());

it("reports items, hits and evictions by cause, per cluster and per shard", async () => {
  const small = ["eviction=lru", "max_items=2", "--wait"];
  expect((await cachectl([...endpointFlags, "namespace", "create", "small", ...small])).code).toBe(
    0,
  );
  const key = (number: number) => Buffer.from(`{one place}${number}`);
  const namespace = "small";
  for (let i = 0; i < 3; i++) {
    await node.call("CacheService.Set", { namespace, key: key(i), value: Buffer.from("v") });
  }
  await node.call("CacheService.Get", { namespace, key: key(2) });
  await node.call("CacheService.Get", { namespace, key: key(0) });

  const sum = await cachectlJson([...endpointFlags, "namespace", "stats", "small"]);
  expect(sum.json).toMatchObject({
    stats: [
      {
        namespace: "small",
        shard: null,
        items: 2,
        hits: 1,
        misses: 1,
        hitRatio: 0.5,
        evictions: { maxBytes: 0, maxItems: 1, shrunk: 0, dead: 0 },
      },
    ],
    silentNodes: [],
  });
  const byShard = await cachectlJson([
    ...endpointFlags,
    "namespace",
    "stats",
    "small",
    "--by-shard",
  ]);
  const { stats } = byShard.json as { stats: { shard: number | null; items: number }[] };
  expect(stats).toHaveLength(1 + 8);
  expect(stats.filter(({ items }) => items === 2)).toHaveLength(2);

  const table = await cachectl([...endpointFlags, "namespace", "stats"]);
  expect(table.out).toMatch(/^NAMESPACE +SHARD +ITEMS .*EVICTED +EVICTION AGE/);
  expect(table.out).toMatch(/\nsmall +all +2 /);
  expect((await cachectl([...endpointFlags, "namespace", "stats", "nope"])).code).toBe(3);

  const page = async () => (await fetch(`http://${node.httpAddress}/metrics`)).text();
  const metrics = await page();
  expect(metrics).toContain('holdfast_evictions_total{namespace="small",cause="max_items"} 1');
  expect(metrics).toContain('holdfast_cached_items{namespace="small",role="primary"} 2');
  expect((await cachectl([...endpointFlags, "namespace", "delete", "small"])).code).toBe(0);
  await expect.poll(page).not.toContain('namespace="small"');
});

it("evicts the oldest item of all shards before the write that needs its room", async () => {
  const namespace = "across";
  const config = ["eviction=lru", "max_items=8", "--wait"];
  expect(
    (await cachectl([...endpointFlags, "namespace", "create", namespace, ...config])).code,
  ).toBe(0);
  const keys = Array.from({ length: 40 }, (_, i) => Buffer.from(`k${i}`));
  for (const key of keys) {
    await node.call("CacheService.Set", { namespace, key, value: Buffer.from("v") });
  }
  for (const key of keys.slice(-8)) await node.call("CacheService.Get", { namespace, key });
  // Items evicted only at the end of the turn count as shrunk.
  const evictions = { maxItems: 32, shrunk: 0 };
  expect(
    (await cachectlJson([...endpointFlags, "namespace", "stats", namespace])).json,
  ).toMatchObject({
    stats: [{ items: 8, hits: 8, misses: 0, evictions }],
  });
});
