// A store that defers the items of a large record must behave like one that stores them at once.

import { expect, it, onTestFinished, vi } from "vitest";
import { checkStore } from "../../../jepsen-like/invariants/store-checks.js";
import { emptyBytes, utf8 } from "../../../src/base/bytes.js";
import { Random } from "../../../src/base/random.js";
import { noEpochCode } from "../../../src/core/cache/item/epoch-codes.js";
import { Arena } from "../../../src/core/cache/memory/arena.js";
import type { StepItems } from "../../../src/model/atomic-operation.js";
import { type DataRecord, groupSlice } from "../../../src/model/data-record.js";
import { namespaceId, sequence, shardId, shardTime } from "../../../src/model/ids.js";
import { setRequest } from "./requests.js";
import { SingleShard, type SingleShardOptions } from "./single-shard.js";

const namespace = namespaceId(7);
const count = 2 * groupSlice.items;
const names = Array.from({ length: count }, (_, at) => `{k}${at}`);
const lastName = `{k}${count - 1}`;
const persistent = { ttl: "none", tags: [] } as const;

function shardWith(options: SingleShardOptions = {}): SingleShard {
  const shard = new SingleShard(options);
  shard.recordsPerCheck = Number.POSITIVE_INFINITY;
  return shard;
}

/** @param isReplay whether its items may be deferred */
function run(shard: SingleShard, isReplay: boolean, work: (items: StepItems) => void): void {
  const program = (_call: unknown, items: StepItems): Uint8Array => {
    work(items);
    return emptyBytes;
  };
  const rest = { call: emptyBytes, isRead: false, writeConcern: undefined, identity: undefined };
  const { kind } = shard.send({
    kind: "step",
    namespace: "n",
    key: utf8("{k}"),
    program,
    isReplay,
    ...rest,
  });
  expect(kind).not.toBe("refuse");
}

const setAll =
  (value: string, ttl: number | "none" = "none") =>
  (items: StepItems) => {
    for (const name of names) items.set(utf8(name), utf8(value), { ttl, tags: [] });
  };

const randomBelow = (random: Random, end: number) => Math.floor(random.float() * end);
const sweep = (shard: SingleShard) => shard.store.sweep(sequence(shard.last), 8 * count);

it("stores items incrementally, and serves all of them meanwhile", () => {
  const shard = shardWith();
  run(shard, true, setAll("new"));
  shard.engine.writeDeferred();
  expect(shard.stats()?.items).toBe(1 + 64);
  expect(shard.read(lastName)).toMatchObject({ value: "new", version: shard.last });
  expect(shard.store.stats(true)[0]?.items).toBe(count);
  expect(shard.engine.hasDeferred()).toBe(false);
});

it("lists deferred keys", () => {
  const shard = shardWith();
  run(shard, true, setAll("new"));
  const query = { prefix: utf8(lastName), pattern: utf8("*"), looks: 2 * count, headBytes: 0 };
  expect(shard.store.keys(namespace, 0, query, shardTime(shard.now)).entries).toHaveLength(1);
});

it("counts deferred keys in a scan of all namespaces", () => {
  const shard = shardWith();
  run(shard, true, setAll("new"));
  expect(shard.store.countLive(2 * count, shardTime(shard.now))).toBe(count);
});

it("does not sweep an item whose new TTL is deferred", () => {
  const shard = shardWith();
  run(shard, false, setAll("old", 10));
  run(shard, true, (items) => {
    for (const name of names) items.expire(utf8(name), "none");
  });
  shard.now += 5000;
  shard.tick();
  sweep(shard);
  expect(shard.storedKeys(names)).toHaveLength(count);
});

it("does not evict a new item because its predecessor has expired", () => {
  const shard = shardWith({ config: { shareBytes: 400_000, config: { eviction: "lru" } } });
  run(shard, false, setAll("old", 10));
  run(shard, true, setAll("new"));
  shard.now += 5000;
  for (let at = 0; at < 1000; at++) shard.send(setRequest(`other${at}`, "v".repeat(400)));
  // The first item of a record is not deferred.
  expect(shard.storedKeys(names.slice(1))).toHaveLength(count - 1);
});

it("admits no write that would exceed a hard limit together with deferred items", () => {
  const shard = shardWith({ config: { shareBytes: 400_000, config: { eviction: "none" } } });
  shard.store.setPrimary(true, false);
  run(shard, true, setAll("new"));
  expect(shard.engine.hasDeferred()).toBe(true);
  for (let at = 0; at < 1000; at++) shard.send(setRequest(`other${at}`, "v".repeat(400)));
  const bytes = shard.store.stats(true)[0]?.bytes;
  expect(bytes).toBeGreaterThan(399_000);
  expect(bytes).toBeLessThanOrEqual(400_000);
});

it("keeps the reserved memory while other items are compacted", () => {
  const shard = shardWith({ memory: { pageBytes: 1024 } });
  const fillers = Array.from({ length: 8 * count }, (_, at) => utf8(`{k}f${at}`));
  const remove = (isGone: (at: number) => boolean) => (items: StepItems) => {
    for (const [at, key] of fillers.entries()) if (isGone(at)) items.delete(key);
  };
  const [old, value] = ["o".repeat(100), "n".repeat(102)];
  run(shard, false, (items) => {
    for (const key of fillers) items.set(key, utf8(old), persistent);
  });
  run(
    shard,
    false,
    remove((at) => at % 8 === 0),
  );
  run(shard, true, setAll(value));
  run(
    shard,
    false,
    remove(() => true),
  );
  while (shard.engine.maintain());
  expect(names.filter((name) => shard.read(name)?.value !== value)).toEqual([]);
  checkStore(shard.store);
});

/** Uses up epoch codes: opens other shards on the node, each with an item of another epoch. */
function occupyEpochCodes({ engine, now }: SingleShard) {
  const source = shardWith();
  source.send(setRequest("other", "v"));
  return Array.from({ length: noEpochCode }, (_, at) => {
    const store = engine.open(shardId(1 + at));
    let last = (100 + at) * 2 ** 32;
    const log = (record: DataRecord) => store.apply(sequence(last++), record, shardTime(now));
    for (const { record } of source.records) log(record);
    return { release: () => log({ kind: "delete", namespace, key: utf8("other") }) };
  });
}

/** Stores all deferred items, and counts the allocations. On a full node, each one could fail. */
function unreservedAllocations({ engine }: SingleShard): number {
  const allocate = vi.spyOn(Arena.prototype, "allocate");
  onTestFinished(() => allocate.mockRestore());
  while (engine.hasDeferred()) engine.writeDeferred();
  return allocate.mock.calls.length;
}

it("needs only the reserved memory if an epoch code becomes free", () => {
  const shard = shardWith();
  const [other] = occupyEpochCodes(shard);
  run(shard, true, setAll("new"));
  other?.release();
  expect(unreservedAllocations(shard)).toBe(0);
  expect(shard.storedKeys(names)).toHaveLength(count);
});

it("needs only the reserved memory if other shards use up the epoch codes", () => {
  const shard = shardWith();
  run(shard, true, setAll("new"));
  // This is the only stored item of its epoch.
  shard.log({ kind: "delete", namespace, key: utf8("{k}0") });
  occupyEpochCodes(shard);
  expect(shard.engine.hasDeferred()).toBe(true);
  expect(unreservedAllocations(shard)).toBe(0);
  expect(shard.storedKeys(names)).toHaveLength(count - 1);
});

/** Changes many keys, or many pages of one item. */
function change(items: StepItems, random: Random, size: number): void {
  const first = randomBelow(random, count);
  const value = () => utf8(`${randomBelow(random, 10)}`.repeat(1 + randomBelow(random, 60)));
  const tags = randomBelow(random, 3) === 0 ? ["t"] : [];
  const root = utf8("{k}paged");
  const pages = randomBelow(random, 2) === 0 ? (items.pages(root) ?? items.newPages()) : undefined;
  for (let at = first; at < first + size; at++) {
    const [number, action] = [at % count, randomBelow(random, 5)];
    const key = utf8(`{k}${number}`);
    if (pages !== undefined) {
      if (action === 0) pages.remove(number);
      else if (action < 3 && pages.get(number)) pages.edit(number, 0, 1, value());
      else pages.write(number, value());
    } else if (action === 0) items.delete(key);
    else if (action === 1) items.expire(key, 1 + randomBelow(random, 3000));
    else
      items.set(key, value(), { ttl: action === 2 ? "keep" : 1 + randomBelow(random, 3000), tags });
  }
  if (pages !== undefined) items.set(root, value(), { ...persistent, pages });
}

/** Runs a random history and returns all of its results. */
function runHistory(seed: number, defers: boolean): unknown[] {
  const shard = shardWith({ memory: { pageBytes: 1024 } });
  const random = new Random(seed);
  const seen: unknown[] = [];
  const name = () => `{k}${randomBelow(random, count)}`;
  const actions = [
    () => run(shard, defers, (items) => change(items, random, count)),
    () => run(shard, false, (items) => change(items, random, 20)),
    () => shard.send(setRequest(name(), "single")),
    () =>
      shard.log({
        kind: "delete",
        namespace,
        key: utf8(randomBelow(random, 3) ? name() : "{k}paged"),
      }),
    () => shard.log({ kind: "invalidate-tag", namespace, tag: "t" }),
    () => seen.push(Array.from({ length: 20 }, () => shard.read(name()))),
    () => shard.tick(),
    () => sweep(shard),
    () => shard.engine.maintain(),
    () => shard.engine.writeDeferred(),
    () => randomBelow(random, 3) === 0 && seen.push(shard.digest()),
  ];
  for (let round = 0; round < 200; round++) {
    shard.now += randomBelow(random, 200);
    actions[randomBelow(random, actions.length)]?.();
  }
  checkStore(shard.store);
  return [...seen, shard.digest()];
}

it.each([1, 2, 3])("gives the results of a store that defers nothing, seed %i", (seed) => {
  expect(runHistory(seed, true)).toEqual(runHistory(seed, false));
});
