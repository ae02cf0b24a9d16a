// The near cache table with synthetic invalidation events: an invalidation wins whether it arrives
// before or after the value.
import { beforeEach, expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { epoch, sequence, shardId, slot } from "../../../src/model/ids.js";
import { firstSequence } from "../../../src/model/sequence.js";
import { slotOf } from "../../../src/model/slot.js";
import type { NearNamespace } from "../../../src/protocol/near/near-namespace.js";
import type { NearShard } from "../../../src/protocol/near/near-shard.js";
import {
  type NearRead,
  NearTable,
  type NearUpdate,
} from "../../../src/protocol/near/near-table.js";

const allSlots = { lo: slot(0), hi: slot(16_383) };
const codec = {};
let table: NearTable;
let users: NearNamespace;
let shard: NearShard;

/** Delivers an event on the shard's stream. */
function notify(
  at: number,
  events: NearUpdate["events"] = [],
  overrides: Partial<NearUpdate> = {},
): void {
  const position = { epoch: epoch(5), sequence: sequence(at), slots: undefined, gap: false };
  table.apply(shard, { ...position, events, ...overrides });
}

beforeEach(() => {
  table = new NearTable(100_000);
  users = table.namespace("users");
  shard = table.shard(shardId(0), allSlots);
  notify(10, [], { slots: allSlots });
  shard.freshUntil = 1000;
});

const beginRead = (key: string): NearRead | undefined =>
  table.beginRead(users, key, slotOf(utf8(key)));

function endRead(
  read: NearRead | undefined,
  version: number,
  tags: string[] = [],
  length = 1,
): void {
  const times = { expiresAt: Number.POSITIVE_INFINITY, keepUntil: 5000, writtenAt: 0 };
  if (read === undefined) return;
  table.endRead(read, { codec, value: version, length, version, tags, ...times, node: "n1" });
}

const store = (key: string, version: number, tags?: string[]): void =>
  endRead(beginRead(key), version, tags);
const valueAt = (key: string, now = 0): unknown => table.find(users, key, codec, now)?.fields.value;
const keyEvent = (key: string, at: number) =>
  ({ kind: "key", namespace: "users", key: utf8(key), sequence: at }) as const;
const tagEvent = (tag: string, at: number) =>
  ({ kind: "tag", namespace: "users", tag, sequence: at }) as const;

it("drops a key on its event, unless the cached value is from that write", () => {
  store("a", 9);
  store("b", 12);
  notify(12, [keyEvent("a", 11), keyEvent("b", 12)]);
  expect(valueAt("a")).toBeUndefined();
  expect(valueAt("b")).toBe(12);
});

it("does not cache a value older than a received event", () => {
  const [byKey, newer, byTag, byAll] = ["a", "b", "c", "d"].map(beginRead);
  notify(12, [keyEvent("a", 11), keyEvent("b", 12), tagEvent("red", 12)]);
  endRead(byKey, 9);
  endRead(newer, 12);
  endRead(byTag, 9, ["red"]);
  expect([valueAt("a"), valueAt("b"), valueAt("c")]).toEqual([undefined, 12, undefined]);
  notify(13, [{ kind: "namespace", namespace: "users", sequence: 13 }]);
  endRead(byAll, 9);
  expect([valueAt("b"), valueAt("d")]).toEqual([undefined, undefined]);
  store("d", 9);
  expect(valueAt("d")).toBe(9);
});

it("drops only the entries with an invalidated tag", () => {
  store("a", 9, ["red", "blue"]);
  store("b", 9, ["blue"]);
  store("c", 9);
  notify(11, [tagEvent("red", 11)]);
  expect([valueAt("a"), valueAt("b"), valueAt("c")]).toEqual([undefined, 9, 9]);
  for (let i = 0; i < 20_000; i++) notify(12 + i, [tagEvent(`t${i}`, 12 + i)]);
  expect([valueAt("b"), valueAt("c")]).toEqual([undefined, 9]);
});

it("serves nothing from a silent shard until contact resumes", () => {
  store("a", 9);
  expect(valueAt("a", 1000)).toBeUndefined();
  shard.freshUntil = 2000;
  expect(valueAt("a", 1000)).toBe(9);
  expect(valueAt("a", 5000)).toBeUndefined();
});

it("treats everything as stale after a gap, including in-flight reads", () => {
  store("a", 9);
  const late = beginRead("b");
  notify(50, [], { gap: true });
  endRead(late, 9);
  expect([valueAt("a"), valueAt("b")]).toEqual([undefined, undefined]);
  store("a", 9);
  expect(valueAt("a")).toBe(9);
});

it("drops values whose writes were lost in a failover", () => {
  store("kept", 9);
  store("lost", 15);
  const late = beginRead("late");
  notify(100, [{ kind: "lost", after: 10, sequence: 100 }], { epoch: epoch(8) });
  endRead(late, 14);
  expect([valueAt("kept"), valueAt("lost"), valueAt("late")]).toEqual([9, undefined, undefined]);
});

it("tracks slots that move to another shard", () => {
  const high = Array.from({ length: 100 }, (_, i) => `k${i}`).find(
    (key) => slotOf(utf8(key)) > 10_000,
  );
  store(high ?? "", 9);
  notify(20, [], { slots: { lo: slot(0), hi: slot(9999) }, epoch: epoch(8) });
  expect(valueAt(high ?? "")).toBeUndefined();
  const slots = { lo: slot(10_000), hi: slot(16_383) };
  const child = table.shard(shardId(1), slots);
  expect(child).toMatchObject({ epoch: 5, sequence: 10 });
  const updates = { epoch: epoch(8), sequence: sequence(20), slots, gap: false, events: [] };
  table.apply(child, updates);
  child.freshUntil = 1000;
  expect(valueAt(high ?? "")).toBe(9);
});

it("evicts entries that were not read", () => {
  for (let i = 0; i < 10; i++) endRead(beginRead(`k${i}`), 9, [], 9000);
  for (let i = 0; i < 5; i++) valueAt(`k${i}`);
  for (let i = 10; i < 15; i++) endRead(beginRead(`k${i}`), 9, [], 9000);
  expect(table.size.bytes).toBeLessThanOrEqual(100_000);
  const left = Array.from({ length: 15 }, (_, i) => i).filter(
    (i) => valueAt(`k${i}`) !== undefined,
  );
  expect(left).toEqual([0, 1, 2, 3, 4, 10, 11, 12, 13, 14].filter((i) => left.includes(i)));
  expect(left.length).toBeGreaterThanOrEqual(9);
});

it("caches nothing under an ambiguously encoded key", () => {
  expect(beginRead("a\uFFFD")).toBeUndefined();
  expect(beginRead("a\uD800")).toBeUndefined();
  expect(beginRead("ä\u{1F600}")).toBeDefined();
});

it("caches values from a cluster recreated at the same addresses", () => {
  const old = firstSequence(3) + 10;
  notify(old, [keyEvent("a", old)]);
  store("a", old);
  expect(valueAt("a")).toBe(old);
  table.clear();
  // The new cluster's shard has a lower epoch, so all of its sequence numbers are lower.
  const newSequence = firstSequence(1) + 1000;
  notify(newSequence, [], { slots: allSlots });
  shard.freshUntil = 1000;
  expect(valueAt("a")).toBeUndefined();
  store("a", newSequence - 5);
  expect(valueAt("a")).toBe(newSequence - 5);
});

it("serves the slots of a shard that is split off, merged, and split off again", () => {
  const middle = slotOf(utf8("k"));
  const [lower, upper] = [
    { lo: slot(0), hi: slot(middle - 1) },
    { lo: middle, hi: slot(16_383) },
  ];
  const half = table.shard(shardId(1), upper);
  const split = (at: number): void => {
    notify(at, [], { slots: lower });
    const updates = { epoch: epoch(at), sequence: sequence(at), gap: true, events: [] };
    table.apply(half, { ...updates, slots: upper });
  };
  split(20);
  notify(30, [], { slots: allSlots, gap: true });
  split(40);
  half.freshUntil = 1000;
  store("k", 40);
  expect(valueAt("k")).toBe(40);
});
