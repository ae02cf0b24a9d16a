// Reclaiming expired and invalidated items promptly, in every shard, in small batches.

import { expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { Random } from "../../../src/base/random.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import { Reclaimer, type ReclaimerOptions } from "../../../src/driver/shard/reclaimer.js";
import type { DataRecord } from "../../../src/model/data-record.js";
import {
  epoch,
  namespaceId,
  type ShardId,
  sequence,
  shardId,
  shardTime,
} from "../../../src/model/ids.js";
import { configRecord, emptyResult, setRequest } from "../../core/cache/requests.js";
import { EventLoop } from "../event-loop.js";

/**
 * A serving node whose shards have the given numbers of dead items.
 * @param costMs the time to free one item, given the number already freed
 * @param share the fraction of examined items that are dead
 */
function node(
  dead: Map<ShardId, number>,
  costMs = (_freed: number) => 0.001,
  share = 1,
  options: Partial<ReclaimerOptions> = {},
) {
  const loop = new EventLoop();
  const random = new Random(1);
  let totalFreed = 0;
  let batchMax = 0;
  const reclaimer = new Reclaimer({
    shards: () => dead.keys(),
    reclaim: (shard, max) => {
      const freed = Math.min(Math.floor(max * share + random.float()), dead.get(shard) ?? 0);
      batchMax = Math.max(batchMax, freed);
      dead.set(shard, (dead.get(shard) ?? 0) - freed);
      loop.now += max * 0.0005;
      for (let one = 0; one < freed; one++) loop.now += costMs(totalFreed++);
      return freed;
    },
    maintain: () => false,
    background: loop.background,
    ...options,
  });
  /** @param ticks how many ticks each call of the reclaimer covers */
  const run = (ms: number, ticks = 1) => {
    for (let left = ms; left > 0; left -= 25 * ticks) {
      reclaimer.tick(ticks);
      loop.run(Math.min(left, 25 * ticks), 0.01);
    }
  };
  const left = () => [...dead.values()].reduce((a, b) => a + b, 0);
  return { run, left, reclaimer, largestBatch: () => batchMax, longestMs: () => loop.longestMs };
}

it.each([0.1, 0.01])("sweeps a dead fraction of %d only under memory pressure", (share) => {
  const leftAfter = (isUnderPressure: () => boolean): number => {
    const dead = new Map([0, 1, 2].map((id) => [shardId(id), 50_000 * share]));
    const { run, left, reclaimer } = node(dead, undefined, share, { isUnderPressure });
    run(2000);
    expect(reclaimer.isBusy).toBe(false);
    return left() / (150_000 * share);
  };
  expect(leftAfter(() => false)).toBeGreaterThan(0.8);
  // The pressure ends with the first freed items, but the sweep does not.
  let checks = 0;
  expect(leftAfter(() => checks++ === 0)).toBe(0);
});

it("continues a required sweep although it finds nothing", () => {
  let overdue = 1000;
  const isRequired = (): boolean => --overdue > 0;
  node(new Map([[shardId(0), 0]]), undefined, 0, { isRequired }).run(200);
  expect(overdue).toBeLessThanOrEqual(0);
});

it("keeps its pace when one call covers several ticks", () => {
  const dead = new Map(Array.from({ length: 64 }, (_, id) => [shardId(id), 1]));
  const { run, left } = node(dead);
  run(750, 5);
  expect(left()).toBe(0);
});

it("incrementally frees a million items that expire together within five seconds", () => {
  const dead = new Map(Array.from({ length: 64 }, (_, id) => [shardId(id), 15_625]));
  const { run, left, largestBatch } = node(dead);
  run(5000);
  expect(left()).toBe(0);
  expect(largestBatch()).toBeLessThanOrEqual(1024);
});

it("uses smaller batches while they are slow, as on the first run", () => {
  const dead = new Map(Array.from({ length: 64 }, (_, id) => [shardId(id), 4000]));
  const { run, left, longestMs } = node(dead, (freed) => (freed < 5000 ? 0.02 : 0.001));
  run(5000);
  expect(left()).toBe(0);
  expect(longestMs()).toBeLessThan(3);
});

it("finds sparse dead items in any shard, and tolerates a dropped shard", () => {
  const dead = new Map(Array.from({ length: 40 }, (_, id) => [shardId(id), 1]));
  dead.set(shardId(3), 5000);
  const { run, left } = node(dead);
  run(2);
  dead.delete(shardId(3));
  run(400);
  expect(left()).toBe(0);
});

it("scans more slowly where few items are dead", () => {
  const scannedItems = (share: number): number => {
    const { run, left } = node(new Map([[shardId(0), 1_000_000]]), undefined, share);
    run(200);
    return (1_000_000 - left()) / share;
  };
  expect(scannedItems(1 / 4)).toBeLessThan(scannedItems(1) / 2);
});

it("keeps up with eight thousand sets a second whose sizes change", () => {
  const bytesMax = 30_000_000;
  const engine = createCacheEngine({});
  const store = engine.open(shardId(0));
  const now = shardTime(1000);
  let last = 2 ** 32 - 1;
  const log = (record: DataRecord) => store.apply(sequence(++last), record, now);
  log({ kind: "epoch", epoch: epoch(1) });
  const config = { eviction: "lru", maxBytes: bytesMax } as const;
  log(configRecord({ config, shareBytes: bytesMax }));
  const loop = new EventLoop();
  const reclaimer = new Reclaimer({
    shards: () => [],
    reclaim: () => 0,
    maintain: () => {
      loop.now += 0.04;
      return engine.maintain();
    },
    background: loop.background,
  });
  const [random, read, namespace] = [new Random(4), emptyResult(), namespaceId(7)];
  let maxOverhead = 0;
  let sets = 0;
  for (const bytes of [64, 4096, 200]) {
    for (let written = 0; written < 1.5 * bytesMax; written += bytes) {
      const request = setRequest(`key-${sets}`, new Uint8Array(bytes));
      const evaluation = store.evaluate(request, { now, last: sequence(last) });
      if (evaluation.kind === "apply") for (const record of evaluation.records) log(record);
      // An item that is read stays longer than one that was written at the same time.
      const past = Math.floor((random.float() * bytesMax) / (bytes + 48));
      if (random.chance(0.2)) store.read(namespace, utf8(`key-${sets - past}`), now, read);
      if (++sets % 200 !== 0) continue;
      reclaimer.tick();
      loop.run(25, 0.01);
      const isFull = engine.bytesUsed() > 0.9 * bytesMax;
      if (isFull) maxOverhead = Math.max(maxOverhead, engine.bytesHeld() / engine.bytesUsed() - 1);
    }
  }
  expect(maxOverhead).toBeLessThan(0.1);
});
