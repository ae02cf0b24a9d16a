// Replica synchronization under concurrent writes: both a chunked scan and a rewind by key end with
// the primary's digest.

import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { checkStore, digestOf } from "../../../jepsen-like/invariants/store-checks.js";
import { Reader, Writer } from "../../../src/base/binary.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import type { DataRecord } from "../../../src/model/data-record.js";
import { transferredItem } from "../../../src/model/data-record.js";
import { epoch, sequence, shardId, shardTime } from "../../../src/model/ids.js";
import { ItemRun } from "../../../src/model/item-run.js";
import {
  type NamespacedKey,
  type ShardStore,
  scanEnd,
  type TransferredItem,
} from "../../../src/model/shard-store.js";
import { configRecord, firstEpoch, setRequest } from "./requests.js";
import { ShardWorld, smallLimits } from "./shard-world.js";
import { anySteps, keyNames, namespaceNames, type Step } from "./steps.js";

function emptyStore(): ShardStore {
  return createCacheEngine({ limits: smallLimits }).open(shardId(1));
}

/** Returns the item as it would arrive over the network. */
function roundTrip(item: TransferredItem): TransferredItem {
  const writer = new Writer();
  transferredItem.write(writer, item);
  return transferredItem.read(new Reader(writer.finish()));
}

/** All items of a store, without their access frequencies. */
function itemsOf(store: ShardStore): TransferredItem[] {
  return Array.from(store.walk(0, Number.MAX_SAFE_INTEGER).items, (item) => ({
    ...item,
    frequency: 0,
  }));
}

class Joiner {
  readonly store = emptyStore();
  hash = 0;

  constructor(world: ShardWorld) {
    this.store.importTables(new Uint8Array(world.primary.exportTables()));
  }

  chunk(world: ShardWorld, bytes: number): void {
    if (this.hash === scanEnd) return;
    const chunk = world.primary.walk(this.hash, bytes);
    expect(chunk.to).toBeGreaterThan(this.hash);
    expect(chunk.done).toBe(chunk.to === scanEnd);
    for (const item of chunk.items) {
      const at = this.store.hashOf(item);
      expect(at >= this.hash && at < chunk.to, "items of a chunk lie within it").toBe(true);
      expect(item).toEqual(world.primary.copyOf(item));
    }
    this.store.seed(chunk.items);
    this.hash = chunk.to;
    checkStore(this.store);
  }
}

/** Fills both namespaces, with larger budgets than the generated configurations have. */
function filledWorld(): ShardWorld {
  const world = new ShardWorld({ lagging: false });
  for (const ns of namespaceNames) {
    world.run({ op: "config", ns, bytes: 4000, items: 0, policy: "lru", flush: false });
    for (const key of keyNames) {
      const rest = { condition: "none", operand: 0, concern: undefined, tags: ["red"] } as const;
      const none = { loadAge: undefined, identity: undefined };
      world.run({ op: "set", ns, key, size: 9, ttl: "none", ...rest, ...none });
    }
  }
  return world;
}

describe("a catch-up scan", () => {
  it("yields an identical replica under concurrent writes of all kinds", () => {
    const options = fc.record({ start: fc.nat(20), every: fc.nat(4), bytes: fc.nat(250) });
    fc.assert(
      fc.property(anySteps, options, (steps, { start, every, bytes }) => {
        const world = filledWorld();
        let joiner: Joiner | undefined;
        world.onRecord = (at, record, now) => {
          joiner?.store.apply(sequence(at), record, shardTime(now));
        };
        for (const [index, step] of steps.entries()) {
          if (index === start) joiner = new Joiner(world);
          world.run(step);
          if (index % (every + 1) === 0) joiner?.chunk(world, bytes);
        }
        joiner ??= new Joiner(world);
        while (joiner.hash < scanEnd) joiner.chunk(world, bytes);
        const now = shardTime(world.now);
        expect(digestOf(joiner.store, now)).toBe(digestOf(world.primary, now));
      }),
      { numRuns: 30 },
    );
  });

  it("holds a subset of the primary's items, all below the cursor, until it ends", () => {
    fc.assert(
      fc.property(anySteps, fc.nat(250), (steps, bytes) => {
        const world = filledWorld();
        const joiner = new Joiner(world);
        world.onRecord = (at, record, now) => {
          joiner.store.apply(sequence(at), record, shardTime(now));
        };
        for (const step of steps.slice(0, 60)) {
          world.run(step);
          joiner.chunk(world, bytes);
          const all = itemsOf(world.primary);
          const copied = itemsOf(joiner.store);
          expect(all).toEqual(expect.arrayContaining([...copied]));
          const isScanned = (one: TransferredItem) => joiner.store.hashOf(one) < joiner.hash;
          expect(copied.filter(isScanned)).toEqual(all.filter(isScanned));
        }
      }),
      { numRuns: 15 },
    );
  });

  it("skips dead items in bounded steps, even if all items are dead", () => {
    const store = emptyStore();
    store.apply(sequence(firstEpoch), configRecord(), shardTime(1));
    const now = shardTime(1000);
    for (let i = 0; i < 5000; i++) {
      const set = setRequest(`key-${i}`, "v", { ttl: 500 });
      const last = sequence(firstEpoch + 1 + i);
      const evaluation = store.evaluate(set, { now, last });
      if (evaluation.kind === "apply") evaluation.records.map((one) => store.apply(last, one, now));
    }
    store.apply(sequence(firstEpoch + 6000), { kind: "time", now: shardTime(2000) }, now);
    let steps = 0;
    for (let from = 0; from < scanEnd; steps++) {
      const chunk = store.walk(from, Number.MAX_SAFE_INTEGER);
      expect(chunk.items).toHaveLength(0);
      expect(chunk.to).toBeGreaterThan(from);
      from = chunk.to;
    }
    expect(steps).toBeGreaterThanOrEqual(4);
  });

  it("of an empty store is one empty chunk", () => {
    const nothing = { items: ItemRun.of([]), skipped: [], to: scanEnd };
    expect(emptyStore().walk(0, 100)).toEqual({ ...nothing, done: true });
    expect(emptyStore().walk(scanEnd, 100)).toEqual({ ...nothing, done: true });
  });
});

/** The keys that a record touched, according to a deposed primary's log. */
function touchedBy(record: DataRecord): NamespacedKey[] {
  switch (record.kind) {
    case "set":
    case "delete":
    case "evict":
    case "touch":
      return [record];
    default:
      return [];
  }
}

/** Runs operations on a standalone primary, starting after a given sequence number. */
class StandalonePrimary {
  readonly touched: NamespacedKey[] = [];
  readonly world: ShardWorld;
  readonly store: ShardStore;
  last: number;
  now: number;

  constructor(world: ShardWorld, store: ShardStore, beginning: number) {
    this.world = world;
    this.store = store;
    this.last = beginning - 1;
    this.now = world.now;
  }

  log(record: DataRecord): void {
    this.touched.push(...touchedBy(record));
    this.last++;
    this.store.apply(sequence(this.last), record, shardTime(this.now));
    checkStore(this.store);
  }

  run(step: Step): void {
    const context = { now: shardTime(this.now), last: sequence(this.last) };
    if (step.op === "wait") this.now += step.ms;
    else if (step.op === "time") this.log({ kind: "time", now: shardTime(this.now) });
    else if (step.op === "recreate") {
      const namespace = this.store.resolve(step.ns);
      if (namespace !== undefined) {
        this.log({ kind: "drop", namespace: namespace.id, version: namespace.version + 1 });
      }
    } else {
      const request = this.world.requestOf(step, this.last);
      const evaluation = request && this.store.evaluate(request, context);
      if (evaluation?.kind === "apply") for (const record of evaluation.records) this.log(record);
    }
  }
}

describe("a rewind by key", () => {
  it("turns a deposed primary's store into a replica of the new primary's", () => {
    const phases = fc.tuple(anySteps, anySteps, anySteps, fc.boolean());
    fc.assert(
      fc.property(phases, ([before, lost, after, reads]) => {
        const world = new ShardWorld({ lagging: false });
        for (const step of before.slice(0, 60)) world.run(step);
        const acked = sequence(world.last);
        const deposed = new StandalonePrimary(world, world.primary, world.last + 1);
        for (const step of lost.slice(0, 30)) {
          deposed.run(step);
          deposed.store.sweep(acked, 100);
        }
        const newPrimary = new StandalonePrimary(world, world.backup, 2 * firstEpoch);
        newPrimary.log({ kind: "epoch", epoch: epoch(2) });
        for (const step of after.slice(0, 30)) newPrimary.run(step);
        if (reads) deposed.store.walk(0, 1e9);
        deposed.store.rollBackAfter(acked);
        deposed.store.importTables(newPrimary.store.exportTables());
        for (const name of [...deposed.touched, ...newPrimary.touched]) {
          const item = newPrimary.store.copyOf(name);
          if (item === undefined) deposed.store.remove(name);
          else deposed.store.install(roundTrip(item));
        }
        checkStore(deposed.store);
        const now = shardTime(Math.max(deposed.now, newPrimary.now));
        expect(digestOf(deposed.store, now)).toBe(digestOf(newPrimary.store, now));
      }),
      { numRuns: 60 },
    );
  });
});
