// Unused namespaces cost a shard almost no memory, and their state is identical on all replicas,
// whichever replica served reads.

import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { describe, expect, it } from "vitest";
import { digestOf } from "../../../jepsen-like/invariants/store-checks.js";
import { applyRecord } from "../../../src/core/cache/apply.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import { defaultCacheLimits } from "../../../src/core/cache/limits.js";
import { NodeMemory } from "../../../src/core/cache/node-memory.js";
import { ShardState } from "../../../src/core/cache/shard-state.js";
import { namespaceId, sequence, shardId, shardTime } from "../../../src/model/ids.js";
import { configRecord, firstEpoch, invalidateRequest, setRequest } from "./requests.js";
import { SingleShard } from "./single-shard.js";

setFlagsFromString("--expose-gc");
const collect: () => void = runInNewContext("gc");

/** Bytes in use, on and off the heap. */
function memoryUsed(): number {
  collect();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

const namespaceRecord = (number: number) => configRecord({ id: 100 + number, name: `n${number}` });

describe("an unused namespace", () => {
  it.each([100, 1000])("allocates no state in a shard with %i namespaces", (count) => {
    const state = new ShardState({
      shard: shardId(0),
      holders: [],
      limits: defaultCacheLimits,
      memory: new NodeMemory({}),
      rules: { clusterVersion: 10 },
    });
    const at = { sequence: sequence(firstEpoch), now: shardTime(1) };
    for (let i = 0; i < count; i++) applyRecord(state, namespaceRecord(i), at);
    expect(state.namespaces.views()).toHaveLength(count);
    expect([...state.namespaces.values()]).toEqual([]);
    expect(state.findByName("n7")?.id).toBe(107);
    expect([...state.namespaces.values()].map(({ id }) => id)).toEqual([107]);
  });

  it("costs a shard a few hundred bytes, however many there are", () => {
    const engine = createCacheEngine();
    const shards = Array.from({ length: 20 }, (_, id) => engine.open(shardId(id)));
    const bytesEach = (count: number, from: number): number => {
      const before = memoryUsed();
      for (let i = from; i < from + count; i++) {
        for (const store of shards)
          store.apply(sequence(firstEpoch + i), namespaceRecord(i), shardTime(1));
      }
      return (memoryUsed() - before) / count / shards.length;
    };
    expect(bytesEach(100, 0)).toBeLessThan(400);
    expect(bytesEach(900, 100)).toBeLessThan(300);
  });
});

describe("replicas of which only one served reads", () => {
  /** Two replicas with the same records. Every namespace of the first has been accessed. */
  function replicaPair() {
    const [read, unread] = [new SingleShard(), new SingleShard()] as const;
    const log = (...records: Parameters<SingleShard["log"]>[0][]) => {
      for (const record of records) for (const replica of [read, unread]) replica.log(record);
    };
    const readAll = () => {
      for (const { id } of read.store.namespaces()) read.read("k", id);
    };
    const expectEqual = () => {
      expect(read.store.exportTables()).toEqual(unread.store.exportTables());
      expect(digestOf(read.store, shardTime(1000))).toBe(digestOf(unread.store, shardTime(1000)));
    };
    log(namespaceRecord(1), namespaceRecord(2), namespaceRecord(3));
    return { read, unread, log, readAll, expectEqual };
  }

  it("have equal tables, whatever happens to the namespace next", () => {
    const { unread, log, readAll, expectEqual } = replicaPair();
    readAll();
    expectEqual();
    log({ kind: "invalidate-namespace", namespace: namespaceId(101) });
    log(configRecord({ id: 102, name: "n2", version: 11, generation: 2 }));
    expectEqual();
    log({ kind: "invalidate-tag", namespace: namespaceId(101), tag: "t" });
    log({ kind: "soften", namespace: namespaceId(102), tag: "" });
    expectEqual();
    log({ kind: "drop", namespace: namespaceId(103), version: 12 });
    expectEqual();
    expect(unread.store.namespaces().map(({ name }) => name)).toEqual(["n", "n1", "n2"]);
  });

  it("reject the same late fill after an invalidation that matched nothing", () => {
    const { read, unread, log, readAll } = replicaPair();
    readAll();
    const loadStamp = read.last;
    log({ kind: "invalidate-namespace", namespace: namespaceId(101) });
    const late = setRequest("k", "old", { namespace: "n1", loadStamp: sequence(loadStamp) });
    for (const replica of [read, unread]) {
      expect(replica.evaluate(late)).toMatchObject({ status: "CONDITION_NOT_MET" });
    }
  });

  it("behave identically after importing either's tables", () => {
    const { read, unread, readAll } = replicaPair();
    readAll();
    const [a, b] = [new SingleShard(), new SingleShard()] as const;
    a.store.importTables(read.store.exportTables());
    b.store.importTables(unread.store.exportTables());
    expect(a.store.exportTables()).toEqual(unread.store.exportTables());
    expect(b.store.exportTables()).toEqual(unread.store.exportTables());
  });

  it("count the same invalidations", () => {
    const { read, unread, log, readAll } = replicaPair();
    log({ kind: "invalidate-namespace", namespace: namespaceId(101) });
    readAll();
    log({ kind: "invalidate-namespace", namespace: namespaceId(101) });
    const invalidationCount = (replica: SingleShard) =>
      replica.store.stats().find(({ name }) => name === "n1")?.invalidations;
    expect(invalidationCount(read)).toBe(2);
    expect(invalidationCount(unread)).toBe(2);
  });
});

describe("namespace names", () => {
  it("resolve to the newest namespace, and to nothing once it is dropped", () => {
    const primary = new SingleShard();
    primary.configure({ id: 20, name: "again" });
    primary.configure({ id: 30, name: "again", version: 30 });
    expect(primary.store.resolve("again")?.id).toBe(30);
    primary.log({ kind: "drop", namespace: namespaceId(20), version: 31 });
    expect(primary.store.resolve("again")?.id).toBe(30);
    primary.log({ kind: "drop", namespace: namespaceId(30), version: 32 });
    expect(primary.store.resolve("again")).toBeUndefined();
    expect(primary.refusal(invalidateRequest([], "again"))).toMatch(/^UNKNOWN/);
  });

  it("resolve to the previous namespace while a newer one is rolled back", () => {
    const primary = new SingleShard();
    primary.configure({ id: 20, name: "again" });
    primary.configure({ id: 30, name: "again", version: 30 });
    primary.log({ kind: "drop", namespace: namespaceId(30), version: 32 });
    expect(primary.store.resolve("again")?.id).toBe(20);
  });
});

it("keeps nothing of a deleted namespace on a replica that never evicts", async () => {
  const parts = { limits: defaultCacheLimits, memory: new NodeMemory({}), holders: [] };
  const state = new ShardState({ shard: shardId(0), rules: { clusterVersion: 10 }, ...parts });
  const at = { sequence: sequence(firstEpoch), now: shardTime(1) };
  applyRecord(state, namespaceRecord(0), at);
  const namespace = new WeakRef(state.findByName("n0") ?? state);
  state.watchlist.addAll();
  applyRecord(state, { kind: "drop", namespace: namespaceId(100), version: 1000 }, at);
  await new Promise((resolve) => setImmediate(resolve));
  collect();
  expect([namespace.deref(), state.findByName("n0")]).toEqual([undefined, undefined]);
});
