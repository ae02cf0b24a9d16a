// A patch of a large string has the effect of the set that replaces it in cluster version 10, on
// every replica and whatever the size of its slots.

import { expect, it } from "vitest";
import { checkStore, digestOf } from "../../../jepsen-like/invariants/store-checks.js";
import { redisRequest, repliesText } from "../../../jepsen-like/world/sim/redis-requests.js";
import { Reader } from "../../../src/base/binary.js";
import { utf8 } from "../../../src/base/bytes.js";
import { Random } from "../../../src/base/random.js";
import { bytesOfRecord, decodeStreamRecord } from "../../../src/core/replication/stream-record.js";
import type { DataRecord } from "../../../src/model/data-record.js";
import { namespaceId, sequence, shardTime } from "../../../src/model/ids.js";
import { createStepProgram } from "../../../src/redis/executor.js";
import { frozenEnv } from "../../redis/step-world.js";
import { setRequest } from "./requests.js";
import { SingleShard, type SingleShardOptions } from "./single-shard.js";

const large = "x".repeat(1000);
const name = { namespace: namespaceId(7), key: utf8("k") };

function shardOf(pageBytes = 4096, more: SingleShardOptions = {}): SingleShard {
  const steps = createStepProgram(frozenEnv());
  return new SingleShard({ steps, ...more, memory: { pageBytes, ...more.memory } });
}

function run(shard: SingleShard, ...lines: string[]): string {
  const evaluation = shard.send(redisRequest("n", lines));
  if (evaluation.kind === "refuse") return evaluation.code;
  const result = evaluation.kind === "apply" ? evaluation.step?.result : evaluation.result;
  return repliesText(result ?? expect.fail("a step has a result"));
}

function lastEncoded({ records, now }: SingleShard): Uint8Array {
  return bytesOfRecord({ ...(records.at(-1) ?? expect.fail("no record")), time: shardTime(now) });
}

const lastRecord = (shard: SingleShard): DataRecord =>
  decodeStreamRecord(new Reader(lastEncoded(shard))).record;

function randomCommand(random: Random): string {
  const key = `{k}${random.pick(["a", "a", "b", "long".repeat(100)])}`;
  const at = () => random.between(0, random.pick([10, 300, 3000]));
  const text = () => `${at()}`.padEnd(random.pick([1, 8, 264, 700]), random.pick(["p", "q"]));
  return random.pick([
    ...Array<() => string>(3).fill(() => `APPEND ${key} ${text()}`),
    ...Array<() => string>(3).fill(() => `SETRANGE ${key} ${at()} ${text()}`),
    () => `SETBIT ${key} ${8 * at() + random.between(0, 7)} ${random.between(0, 1)}`,
    () => `BITFIELD ${key} INCRBY u13 ${8 * at() + 5} 77 GET i64 ${at()} SET u3 9 5`,
    () => `GETRANGE ${key} ${at()} ${at()}`,
    () => `${random.pick(["GET", "STRLEN", "BITCOUNT", "PERSIST", "PTTL"])} ${key}`,
    () => random.pick([`DEL ${key}`, `PEXPIRE ${key} 500`, `COPY ${key} {k}b REPLACE`]),
    () => `HOLDFAST.SET ${key} ${text()}${random.pick(["", " TAGS t u", " PX 900"])}`,
  ])();
}

it.each([1, 2, 3])("gives the replies and items of whole writes, seed %i", (seed) => {
  const random = new Random(seed);
  const [primary, whole] = [shardOf(), shardOf()];
  whole.engine.setClusterVersion(10);
  const replicas = [shardOf(1024), shardOf(32_768)];
  const kinds = new Map([primary, whole].map((shard) => [shard, new Set<string>()]));
  for (let round = 0; round < 300; round++) {
    const lines = Array.from({ length: random.between(1, 4) }, () => randomCommand(random));
    const before = primary.last;
    expect(run(primary, ...lines)).toBe(run(whole, ...lines));
    if (primary.last === before) continue;
    for (const replica of replicas) replica.log(lastRecord(primary));
    for (const [shard, seen] of kinds) {
      const record = lastRecord(shard);
      if (record.kind === "group") for (const { kind } of record.changes) seen.add(kind);
    }
    for (const shard of [primary, ...replicas]) expect(shard.digest()).toBe(whole.digest());
    // A growing distance between stamp and version lengthens an item's extras.
    const skipped = random.pick([0, 0, 0, 40, 20_000]);
    for (const shard of [primary, whole, ...replicas]) {
      shard.last += skipped;
      shard.now += 10;
      shard.engine.maintain();
    }
  }
  expect([...kinds.values()].map((seen) => seen.has("patch"))).toEqual([true, false]);
});

it("logs only the edit, and frees all memory with the string", () => {
  const shard = shardOf();
  run(shard, `SET k ${large.repeat(50)}`);
  for (const line of ["APPEND k abc", "SETBIT k 9 1", "SETRANGE k 60000 abc"]) {
    run(shard, line);
    expect(lastEncoded(shard).length).toBeLessThan(64);
  }
  run(shard, "DEL k");
  expect(shard.engine.bytesUsed()).toBe(0);
});

it("writes the whole string for more edits than a patch takes", () => {
  const shard = shardOf();
  run(shard, `SET k ${large}`);
  run(shard, ...Array<string>(1030).fill("APPEND k y"));
  expect(shard.read("k")?.value).toBe(large + "y".repeat(1030));
});

it("fills a gap with zeros, whatever the memory held before", () => {
  const shard = shardOf();
  run(shard, `SET k ${large}`, `SET {k}old ${large.repeat(5)}`);
  run(shard, "DEL {k}old");
  run(shard, "SETRANGE k 4000 y");
  expect(shard.read("k")?.value).toBe(`${large}${"\0".repeat(3000)}y`);
});

it("applies the limits of a whole value", () => {
  const shard = shardOf(4096, { config: { config: { maxItemBytes: 4000 } } });
  run(shard, `SET k ${large}`);
  expect(run(shard, "SETRANGE k 5000 y")).toBe("ITEM_TOO_LARGE");
  expect(shard.read("k")?.value).toBe(large);
});

it("rejects a patch that memory cannot hold, on the primary and on a replica", () => {
  const [primary, small] = [shardOf(), shardOf(4096, { memory: { bytesMax: 512 * 1024 } })];
  for (const shard of [primary, small]) run(shard, `SET k ${large}`);
  const line = "SETRANGE k 700000 y";
  expect(run(small, line)).toBe("OVERLOADED");
  expect(run(primary, line)).toBe("700001");
  expect(() => small.log(lastRecord(primary))).toThrow(/out of memory/);
  expect(small.read("k")?.value).toBe(large);
  checkStore(small.store);
});

it("leaves no item, and the same tables, on a replica without the base", () => {
  const [primary, filling, other] = [shardOf(), shardOf(), shardOf()];
  const times = { from: shardTime(1000), until: shardTime(9000) };
  for (const shard of [primary, filling, other]) {
    shard.send(setRequest("k", large));
    shard.log({ kind: "lease", hash: shard.store.hashOf(name), ...times });
  }
  filling.store.remove(name);
  const item = other.store.copyOf(name) ?? expect.fail("no item");
  other.store.install({ ...item, version: sequence(item.version + 1) });
  run(primary, "APPEND k y");
  for (const replica of [filling, other]) {
    replica.log(lastRecord(primary));
    expect(replica.read("k")).toBeUndefined();
    replica.store.install(primary.store.copyOf(name) ?? expect.fail("no item"));
    expect(digestOf(replica.store, shardTime(1000))).toBe(primary.digest());
  }
});
