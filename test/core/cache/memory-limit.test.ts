// The engine at its memory limit. test/core/cache/budget covers the grants that keep it below.

import { describe, expect, it } from "vitest";
import { checkStore } from "../../../jepsen-like/invariants/store-checks.js";
import { utf8 } from "../../../src/base/bytes.js";
import type { DataRecord } from "../../../src/model/data-record.js";
import { namespaceId, sequence, shardTime } from "../../../src/model/ids.js";
import { setRequest } from "./requests.js";
import { SingleShard } from "./single-shard.js";

const mib = 1024 ** 2;

/** Applies records without checking every invariant after each. */
function apply(shard: SingleShard, records: readonly DataRecord[]): void {
  for (const record of records) {
    shard.store.apply(sequence(++shard.last), record, shardTime(shard.now));
  }
}

function fill(shard: SingleShard, count: number, bytesMax: number): void {
  for (let i = 0; i < count; i++) {
    const evaluation = shard.evaluate(setRequest(`key-${i}`, "v".repeat((i * 7) % bytesMax)));
    if (evaluation.kind === "apply") apply(shard, evaluation.records);
  }
  checkStore(shard.store);
}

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
    if (i % 50 === 0) shard.engine.capacity(250, memory.bytesMax);
    put(`larger-${i}`, 2000);
    apply(shard, shard.store.dueEvictions(100));
  }
  expect(shard.store.stats()[0]?.items).toBe(count / 4 + 4000);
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

describe("a reduced shard budget", () => {
  const shrunk = (shareBytes: number) => ({ shareBytes, version: 11 });

  it("retains new writes, even after a large item waited for eviction", () => {
    const shard = new SingleShard({ config: { shareBytes: 400_000 } });
    fill(shard, 6000, 40);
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
    fill(shard, 20_000, 400);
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
