// The engine at its memory limit. The cases with allowances are compatibility tests: below cluster
// version 4, a node scales its shards' budgets down until they fit. Later versions use memory
// grants, which test/core/cache/budget covers.

import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { checkStore } from "../../../jepsen-like/invariants/store-checks.js";
import { utf8 } from "../../../src/base/bytes.js";
import { allowanceFor, type NamespaceUsage } from "../../../src/core/compat/allowances.js";
import type { DataRecord } from "../../../src/model/data-record.js";
import { namespaceId, sequence, shardId, shardTime } from "../../../src/model/ids.js";
import { setRequest } from "./requests.js";
import { SingleShard } from "./single-shard.js";

const mib = 1024 ** 2;

describe("allowanceFor (below cluster version 4)", () => {
  const full = (shareBytes: number): NamespaceUsage => ({
    bytes: shareBytes,
    shareBytes,
    evicts: true,
  });

  it("leaves budgets unchanged while they fit", () => {
    expect(allowanceFor([full(60), full(40)], 100, 1)).toBe(1);
  });

  it("gives unused memory to full shards", () => {
    const small = { bytes: 9, shareBytes: 100, evicts: true };
    const unevictable = { bytes: 30, shareBytes: 100, evicts: false };
    expect(allowanceFor([full(100), small, unevictable], 90, 1)).toBeCloseTo(0.5);
    expect(allowanceFor([full(100), full(100)], 100, 1)).toBe(0.5);
  });

  it("never allows more than the available memory", () => {
    const holding = fc.record({
      bytes: fc.integer({ min: 0, max: 1000 }),
      shareBytes: fc.integer({ min: 1, max: 1000 }),
      evicts: fc.constant(true),
    });
    const holdings = fc.array(holding, { minLength: 1, maxLength: 20 });
    fc.assert(
      fc.property(holdings, fc.integer({ min: 200, max: 5000 }), (given, bytesMax) => {
        const part = allowanceFor(given, bytesMax, 1);
        fc.pre(part > 0.25);
        const filled = given.map(({ bytes, shareBytes }) => Math.min(bytes, shareBytes * part));
        const sum = filled.reduce((all, one) => all + one, 0);
        expect(sum).toBeLessThanOrEqual(bytesMax + 1e-6);
      }),
    );
  });
});

/** Applies records without checking every invariant after each. */
function apply(shard: SingleShard, records: readonly DataRecord[]): void {
  for (const record of records) {
    shard.store.apply(sequence(++shard.last), record, shardTime(shard.now));
  }
}

/** Runs many writes under allowances, and returns the rejections. */
function fillWithAllowances(shard: SingleShard, count: number, bytesMax: number): string[] {
  const refusals: string[] = [];
  for (let i = 0; i < count; i++) {
    if (i % 250 === 0) shard.store.setAllowance(shard.engine.allowance(false));
    const evaluation = shard.evaluate(setRequest(`key-${i}`, "v".repeat((i * 7) % bytesMax)));
    if (evaluation.kind === "refuse") refusals.push(evaluation.message);
    if (evaluation.kind === "apply") apply(shard, evaluation.records);
  }
  checkStore(shard.store);
  return refusals;
}

describe("an engine limited by allowances (below cluster version 4)", () => {
  it("accepts every write and stays within the limit despite a larger budget", () => {
    const memory = { bytesMax: 8 * mib, pageBytes: 16_384 };
    const shard = new SingleShard({ config: { shareBytes: 24 * mib }, memory });
    expect(fillWithAllowances(shard, 60_000, 700)).toEqual([]);
    expect(shard.engine.bytesHeld()).toBeLessThanOrEqual(memory.bytesMax);
    expect(shard.engine.bytesUsed()).toBeGreaterThan(memory.bytesMax / 2);
  });

  it("evicts nothing while compaction can reclaim fragmented memory", () => {
    const memory = { bytesMax: 16 * mib, pageBytes: 16_384 };
    const shard = new SingleShard({ config: { shareBytes: 0.88 * 16 * mib }, memory });
    const put = (key: string, bytes: number) => {
      const evaluation = shard.evaluate(setRequest(key, "v".repeat(bytes)));
      expect(evaluation.kind).toBe("apply");
      if (evaluation.kind === "apply") apply(shard, evaluation.records);
    };
    const count = 50_000;
    for (let i = 0; i < count; i++) put(`key-${i}`, 200);
    for (let i = 0; i < count; i++) {
      const key = utf8(`key-${i}`);
      if (i % 4 > 0) apply(shard, [{ kind: "delete", namespace: namespaceId(7), key }]);
    }
    for (let i = 0; i < 4000; i++) {
      if (i % 50 === 0) shard.store.setAllowance(shard.engine.allowance(false));
      put(`larger-${i}`, 2000);
      apply(shard, shard.store.dueEvictions(100));
    }
    expect(shard.store.stats()[0]?.items).toBe(count / 4 + 4000);
  });

  it("lets a shard use memory that another does not need", () => {
    const memory = { bytesMax: 2 * mib, pageBytes: 16_384 };
    const shard = new SingleShard({ config: { shareBytes: 2 * mib }, memory });
    fillWithAllowances(shard, 2000, 700);
    const other = shard.engine.open(shardId(9));
    other.importTables(shard.store.exportTables());
    other.seed(shard.store.walk(0, mib).items);
    fillWithAllowances(shard, 5000, 700);
    const shared = shard.engine.allowance(false);
    const usedBefore = shard.store.stats()[0]?.bytes ?? 0;
    shard.engine.drop(shardId(9));
    while (shard.engine.maintain());
    fillWithAllowances(shard, 30_000, 700);
    expect(shared).toBeLessThan(0.8);
    expect(shard.store.stats()[0]?.bytes).toBeGreaterThan(usedBefore * 1.05);
  });
});

it("compacts only as much as a write needs", () => {
  const memory = { bytesMax: 4 * mib, pageBytes: 16_384 };
  const shard = new SingleShard({ config: { shareBytes: 4 * mib }, memory });
  const put = (key: string, bytes: number) => {
    const evaluation = shard.evaluate(setRequest(key, "v".repeat(bytes)));
    expect(evaluation.kind).toBe("apply");
    if (evaluation.kind === "apply") apply(shard, evaluation.records);
  };
  for (let i = 0; i < 36_000; i++) put(`key-${i}`, 50);
  const deletion = (i: number): DataRecord => {
    return { kind: "delete", namespace: namespaceId(7), key: utf8(`key-${i}`) };
  };
  for (let i = 0; i < 36_000; i++) if (i % 3 > 0) apply(shard, [deletion(i)]);
  const max = memory.bytesMax - memory.pageBytes;
  for (let i = 0; i < 1000 && shard.engine.bytesHeld() <= max; i++) put(`large-${i}`, 1000);
  for (let i = 0; i < 20; i++) put(`late-${i}`, 1000);
  let steps = 0;
  while (shard.engine.maintain()) steps++;
  expect(steps).toBeGreaterThan(50);
  checkStore(shard.store);
});

it("keeps its capacity when the replica that exhausted the memory is dropped", () => {
  const memory = { bytesMax: mib, pageBytes: 4096 };
  const shard = new SingleShard({ config: { shareBytes: 4 * mib }, memory });
  for (let i = 0; i < 1200; i++) {
    const evaluation = shard.evaluate(setRequest(`key-${i}`, "v".repeat(900)));
    if (evaluation.kind === "apply") apply(shard, evaluation.records);
  }
  shard.engine.drop(shard.store.shard);
  for (const ms of [0, 250]) expect(shard.engine.capacity(ms, mib)).toBeGreaterThan(0.7 * mib);
});

it("lowers allowances to a quarter for an incoming replica (below cluster version 4)", () => {
  const memory = { bytesMax: 8 * mib, pageBytes: 65_536 };
  const shard = new SingleShard({ config: { shareBytes: 2 * mib }, memory });
  fillWithAllowances(shard, 1000, 700);
  expect(shard.engine.allowance(false)).toBe(1);
  const parts = Array.from({ length: 100 }, () => shard.engine.allowance(true));
  expect(parts[0]).toBeGreaterThan(0.9);
  expect(parts.at(-1)).toBe(0.25);
  expect(shard.engine.allowance(false)).toBeGreaterThan(0.25);
});

describe("a reduced shard budget with allowances (below cluster version 4)", () => {
  const shrunk = (shareBytes: number) => ({ shareBytes, version: 11 });

  it("retains new writes, even after a large item waited for eviction", () => {
    const shard = new SingleShard({ config: { shareBytes: 400_000 } });
    fillWithAllowances(shard, 6000, 40);
    expect(shard.refusal(setRequest("large", "v".repeat(380_000)))).toMatch(/^OVERLOADED/);
    shard.configure(shrunk(200_000));
    const tick = () => apply(shard, shard.store.dueEvictions(10_000));
    tick();
    shard.send(setRequest("kept", "v"));
    tick();
    tick();
    expect(shard.read("kept")?.value).toBe("v");
    expect(shard.store.stats()[0]?.bytes).toBeGreaterThan(150_000);
  });

  it("accepts writes immediately, and no single write evicts the whole excess", () => {
    const shard = new SingleShard({ config: { shareBytes: 8 * mib } });
    fillWithAllowances(shard, 20_000, 400);
    shard.configure(shrunk(mib));
    shard.log({ kind: "invalidate-tag", namespace: namespaceId(7), tag: "t" });
    shard.store.sweep(sequence(shard.last), 0);
    const evaluation = shard.evaluate(setRequest("new", "v"));
    expect(evaluation.kind).toBe("apply");
    expect(evaluation.kind === "apply" && evaluation.records.length).toBeLessThan(300);
    const itemCount = () => shard.store.stats()[0]?.items ?? 0;
    const before = itemCount();
    if (evaluation.kind === "apply") apply(shard, evaluation.records);
    expect(before - itemCount()).toBeLessThan(300);
  });
});

it.each([2, 40, 200])("overwrites a value of %i bytes when nothing can be allocated", (bytes) => {
  let isExhausted = false;
  const allocate = (size: number) => (isExhausted ? undefined : new ArrayBuffer(size));
  const shard = new SingleShard({ memory: { pageBytes: 16_384, allocate } });
  shard.recordsPerCheck = 1000;
  const set = (key: number, fill: string) => setRequest(String(key), fill.repeat(bytes));
  shard.send(set(100_000, "a"));
  isExhausted = true;
  let key = 100_001;
  while (key < 200_000 && shard.send(set(key, "a")).kind === "apply") key++;
  expect(shard.refusal(set(key, "a"))).toContain("out of memory");
  expect(shard.send(set(100_000, "b")).kind).toBe("apply");
  expect(shard.read("100000")?.value).toBe("b".repeat(bytes));
});
