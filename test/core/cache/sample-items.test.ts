// Item samples are representative, include the largest items and tolerate concurrent changes.
import { expect, it } from "vitest";
import { fromUtf8 } from "../../../src/base/bytes.js";
import { sequence, shardId, shardTime, slot } from "../../../src/model/ids.js";
import type { SampledItem } from "../../../src/model/statistics/item-sample.js";
import { PrimaryShards, testNamespace } from "./primary-shards.js";
import { deleteRequest, setRequest } from "./requests.js";

const config = { maxBytes: 2 ** 28, eviction: "lru" } as const;

function sampleOf(
  node: PrimaryShards,
  betweenSteps: () => void = () => undefined,
): readonly SampledItem[] {
  const quotas = new Map([[testNamespace, { small: 1000, large: 20, largest: 3 }]]);
  const steps = node.shards[0]?.store.sample({ quotas, visitsMax: 1e6, now: shardTime(node.now) });
  for (let step = steps?.next(); step !== undefined; step = steps?.next()) {
    if (step.done) return step.value.get(testNamespace) ?? [];
    betweenSteps();
  }
  return [];
}

const sum = (items: readonly SampledItem[], field: "items" | "bytes") =>
  items.reduce((total, item) => total + item[field], 0);

it("sums to the totals and includes rare large items", () => {
  const node = new PrimaryShards({ config, curves: false });
  for (let at = 0; at < 8000; at++) node.send(setRequest(`${at % 4 ? "a" : "b"}:${at}`, "value"));
  for (let at = 0; at < 100; at++) {
    node.send(setRequest(`large:${at}`, new Uint8Array(20_000 + (at < 4 ? 100_000 * at : 0))));
  }
  node.send(deleteRequest("large:3"));
  node.send(setRequest("large:2", "now small"));
  const sample = sampleOf(node);
  const stats = node.shards[0]?.store.stats()[0];
  expect(sample.length).toBeLessThan(1100);
  expect(sum(sample, "bytes")).toBeCloseTo(stats?.bytes ?? 0, 2);
  expect(sum(sample, "items")).toBeCloseTo(8099, 2);
  const quarter = sample.filter(({ key }) => fromUtf8(key).startsWith("b:"));
  expect(Math.abs(sum(quarter, "items") - 2000)).toBeLessThan(300);
  const [largest] = sample.toSorted((a, b) => b.size - a.size);
  expect([fromUtf8(largest?.key ?? new Uint8Array()), largest?.items]).toEqual(["large:1", 1]);
});

it("reports items read since their write, or possibly read on another primary", () => {
  const node = new PrimaryShards({ config, curves: false });
  const store = node.shards[0]?.store;
  node.send(setRequest("inherited", "v"));
  store?.setPrimary(false);
  store?.setPrimary(true);
  for (const key of ["read", "unread", "rewritten"]) node.send(setRequest(key, "v"));
  node.send(setRequest("expired", "v", { ttl: 10 }));
  for (const key of ["read", "rewritten"]) node.read(key);
  node.send(setRequest("rewritten", "w"));
  node.wait(20);
  const uses = () => Object.fromEntries(sampleOf(node).map((one) => [fromUtf8(one.key), one.use]));
  const expected = { read: "read", unread: "unread", rewritten: "unread", expired: "dead" };
  expect(uses()).toEqual({ inherited: "unobserved", ...expected });
  // Sampling does not count as a read.
  expect(uses()).toMatchObject(expected);
});

it("continues during deletes and ends when the store is emptied", () => {
  const node = new PrimaryShards({ config, curves: false });
  const sizeOf = (at: number) => (at % 100 === 0 ? 20_000 : 10);
  for (let at = 0; at < 3000; at++) node.send(setRequest(`k${at}`, new Uint8Array(sizeOf(at))));
  let deleted = 0;
  const sample = sampleOf(node, () => {
    for (const end = deleted + 100; deleted < end; deleted++)
      node.send(deleteRequest(`k${deleted}`));
    while (node.engine.maintain());
  });
  expect(sample.every(({ key }) => /^k\d+$/.test(fromUtf8(key)))).toBe(true);
  expect(deleted).toBeGreaterThan(500);
  const emptied = sampleOf(node, () => {
    node.shards[0]?.store.clear();
    while (node.engine.maintain());
  });
  expect(emptied).toEqual([]);
});

it("revives no invalidated item when its shard is split during sampling", () => {
  const node = new PrimaryShards({ config, curves: false });
  const keys = Array.from({ length: 50 }, (_, at) => `k${at}`);
  for (const key of keys) node.send(setRequest(key, "v", { tags: ["t"] }));
  const [shard] = node.shards;
  if (shard === undefined) throw new Error("no shard");
  const record = { kind: "invalidate-tag", namespace: testNamespace, tag: "t" } as const;
  shard.store.apply(sequence(++shard.last), record, shardTime(node.now));
  let isSplit = false;
  sampleOf(node, () => {
    const part = { shard: shardId(1), slots: { lo: slot(16_383), hi: slot(16_383) } };
    if (!isSplit) node.engine.fork(shardId(0), { lo: slot(0), hi: slot(16_382) }, [part]);
    isSplit = true;
  });
  expect(isSplit).toBe(true);
  expect(keys.filter((key) => node.read(key))).toEqual([]);
});
