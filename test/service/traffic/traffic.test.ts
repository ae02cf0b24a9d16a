// Request counters and their aggregation across nodes.
import { describe, expect, it } from "vitest";
import {
  bucketLowerBound,
  Latencies,
  latencyBucketOf,
  latencyQuantile,
} from "../../../src/base/latencies.js";
import type { NodeId } from "../../../src/model/ids.js";
import { limits } from "../../../src/model/limits.js";
import { ClusterTraffic } from "../../../src/service/traffic/cluster-traffic.js";
import { RequestMeter } from "../../../src/service/traffic/request-meter.js";

const [n1, n2] = ["n1", "n2"] as NodeId[] as [NodeId, NodeId];

describe("latencies", () => {
  it("fall into buckets that contain them", () => {
    for (const ms of [0, 0.001, 0.0021, 0.5, 1, 1.49, 1.5, 333, 30_000]) {
      const bucket = latencyBucketOf(ms);
      expect(bucketLowerBound(bucket + 1)).toBeGreaterThan(ms);
      if (bucket > 0) expect(bucketLowerBound(bucket)).toBeLessThanOrEqual(ms);
    }
    expect(latencyBucketOf(1e9)).toBe(49);
  });

  it("have percentiles that are off by at most a bucket", () => {
    const counts = new Latencies();
    for (let i = 1; i <= 1000; i++) counts.add(i / 10);
    expect(latencyQuantile(0.5, counts.counts)).toBeGreaterThan(40);
    expect(latencyQuantile(0.5, counts.counts)).toBeLessThan(60);
    expect(latencyQuantile(0.99, counts.counts)).toBeGreaterThan(90);
    expect(latencyQuantile(0.5, new Latencies().counts)).toBeUndefined();
  });
});

it("counts requests of unknown namespaces together, however many names callers make up", () => {
  const namespaces = new Set(["a", "b"]);
  const meter = new RequestMeter((name) => namespaces.has(name));
  const listener = meter.forListener("session");
  listener.rowFor("get", "a").add(1, undefined);
  listener.rowFor("get", "a").add(1, "STALE_EPOCH");
  for (let i = 0; i < 2 * limits.meteredRequestsMax; i++)
    listener.rowFor("get", `x${i}`).add(1, "NO_PRIMARY");
  const rows = () => [...meter.rows()].map(({ namespace, failures }) => [namespace, failures]);
  expect(rows()).toEqual([
    ["a", 0],
    ["", 2 * limits.meteredRequestsMax],
  ]);
  namespaces.delete("a");
  meter.prune();
  expect(rows()).toEqual([["", 2 * limits.meteredRequestsMax]]);
});

it("sums node reports, counting closed intervals once and refreshing open ones", () => {
  const row = {
    namespace: "a",
    failures: 0,
    failureCode: "",
    hits: 3,
    misses: 1,
    items: 5,
    bytes: 50,
  };
  const rows = (count: number) => [{ ...row, latencies: [20, count] }];
  const traffic = new ClusterTraffic();
  const slots = [
    { at: 7, rows: rows(10) },
    { at: 8, rows: rows(1) },
  ];
  traffic.addReport(n1, { present: 8, slots });
  traffic.addReport(n2, { present: 8, slots: [{ at: 8, rows: rows(2) }] });
  expect(traffic.firstOpenSlot(n1)).toBe(8);
  const counts = (revision: number) =>
    traffic.changedSince(revision, () => true).map(({ at, all }) => [at, all.requests, all.items]);
  expect(counts(0)).toEqual([
    [7, 10, 5],
    [8, 3, 10],
  ]);
  const { revision } = traffic;
  traffic.addReport(n1, { present: 8, slots: [{ at: 8, rows: rows(4) }] });
  expect(counts(revision)).toEqual([[8, 6, 10]]);
  const over = [
    { at: 8, rows: rows(5) },
    { at: 9, rows: rows(1) },
  ];
  traffic.addReport(n1, { present: 9, slots: over });
  expect(counts(revision)).toEqual([
    [8, 7, 10],
    [9, 1, 5],
  ]);
  expect(traffic.changedSince(0, () => false).at(-1)?.all.requests).toBe(0);
});

it("counts the items of a dead node once after its failover, and keeps its requests", () => {
  const traffic = new ClusterTraffic();
  const report = (node: NodeId, items: number) => {
    const counts = { failures: 0, failureCode: "", hits: 0, misses: 0, items, bytes: 10 * items };
    const rows = [{ namespace: "a", latencies: [20, 1], ...counts }];
    traffic.addReport(node, { present: 8, slots: [{ at: 8, rows }] });
  };
  const seen = () =>
    traffic.changedSince(0, () => true).map(({ all }) => [all.requests, all.bytes]);
  report(n1, 5);
  report(n2, 5);
  traffic.countItemsOf(new Set([n1, n2]));
  expect(seen()).toEqual([[2, 100]]);
  report(n1, 10);
  traffic.countItemsOf(new Set([n1]));
  expect(seen()).toEqual([[2, 100]]);
});
