// The shards that a node leads have their budgets together: large items, uneven use, fairness.
import { describe, expect, it } from "vitest";
import { World } from "./budget-world.js";

const mib = 1024 * 1024;

describe("shards with a common budget", () => {
  it("store an item that is many times larger than a share, also when all are full", () => {
    const world = new World(64, { maxBytes: 16 * mib });
    for (let i = 0; i < 5000; i++) world.set(i, `k${i}`, 4000);
    expect(world.held().bytes).toBeGreaterThan(15 * mib);
    expect(world.set(3, "large", 8 * mib)).toBe("apply");
    expect(world.has(3, "large")).toBe(true);
    const after = world.held();
    expect(after.bytes).toBeLessThanOrEqual(16 * mib);
    expect(after.bytes, "no more leaves than must").toBeGreaterThan(15 * mib);
  });

  it("let the used ones have what the others leave, and give it back", () => {
    const world = new World(16, { maxBytes: 64 * mib });
    for (let i = 0; i < 10_000; i++) world.set(0, `hot${i}`, 4000);
    expect(world.held(0).bytes).toBeGreaterThan(30 * mib);
    for (let i = 0; i < 40_000; i++) world.set(i, `k${i}`, 4000);
    expect(world.held().bytes).toBeLessThanOrEqual(64 * mib);
    for (let at = 1; at < 16; at++) expect(world.held(at).bytes).toBeGreaterThan(2.9 * mib);
  });

  it("hold small namespaces, whatever is left for each", () => {
    const world = new World(64, { maxItems: 10 });
    for (let i = 0; i < 1000; i++) expect(world.set(i * 7, `k${i}`, 10)).toBe("apply");
    expect(world.held().items).toBe(10);
    const none = new World(64, { maxItems: 10, eviction: "none" });
    const answers = Array.from({ length: 20 }, (_, i) => none.set(i, `k${i}`, 10));
    expect(answers).toEqual([...Array(10).fill("apply"), ...Array(10).fill("OUT_OF_MEMORY")]);
  });

  it("keep an item that is larger than the node's part until another one comes", () => {
    const world = new World(20, { maxBytes: 12 * mib }, 1 / 3);
    for (let i = 0; i < 2000; i++) world.set(i, `k${i}`, 4000);
    expect(world.set(5, "large", 8 * mib)).toBe("apply");
    expect(world.held().items).toBe(1);
    expect(world.set(6, "small", 10)).toBe("apply");
    expect(world.has(6, "small")).toBe(true);
    expect(world.held().bytes).toBeLessThanOrEqual(4 * mib);
  });

  it("do not evict the item that a waiting write replaces, when it outgrows the node's part", () => {
    const world = new World(4, { maxBytes: 12 * mib, eviction: "lru" }, 1 / 3);
    for (let i = 0; i < 5000; i++) world.set(i, `k${i}`, 10);
    world.set(1, "large", 3 * mib);
    expect(world.set(1, "large", 5 * mib)).toBe("apply");
    expect(world.waits).toBeGreaterThan(0);
    expect(world.evicted).not.toContain("large");
  });

  it("shrink together, and count only those that the node leads", () => {
    const world = new World(8, { maxBytes: 8 * mib });
    for (let i = 0; i < 4000; i++) world.set(i, `k${i}`, 4000);
    for (const store of world.stores.slice(4)) store.countFor(false);
    world.settle();
    expect(world.held().bytes).toBeGreaterThan(7 * mib);
    for (const store of world.stores.slice(4)) store.countFor(true);
    for (const store of world.stores) world.configure(store, { maxBytes: 2 * mib });
    world.settle();
    expect(world.held().bytes).toBeLessThanOrEqual(2 * mib);
    expect(world.held().bytes).toBeGreaterThan(1.9 * mib);
  });

  it("make room for a large item in a shard that has all that one shard may have", () => {
    const world = new World(64, { maxBytes: 128 * mib });
    // One shard may have four of the largest items, and the common budget is far from full.
    for (let i = 0; i < 40_000; i++) world.set(0, `k${i}`, 1000);
    const full = world.held(0).bytes;
    expect(full).toBeGreaterThan(30 * mib);
    expect(world.set(0, "large", 8 * mib - 1000)).toBe("apply");
    expect(world.has(0, "large")).toBe(true);
    expect(world.held(0).bytes).toBeGreaterThan(0.95 * full);
    // Nobody waits any more, so no room is kept.
    for (let i = 0; i < 9000; i++) world.set(0, `late${i}`, 1000);
    expect(world.held(0).bytes).toBeGreaterThan(0.99 * full);
  });

  it("give up what they have too much once another one leaves with its share", () => {
    const world = new World(4, { maxBytes: 16 * mib });
    for (let i = 0; i < 5000; i++) world.set(0, `k${i}`, 4000);
    expect(world.held(0).bytes).toBeGreaterThan(15 * mib);
    world.stores[3]?.countFor(false);
    world.settle();
    expect(world.held(0).bytes).toBeLessThanOrEqual(12 * mib);
    expect(world.held(0).bytes).toBeGreaterThan(11 * mib);
  });

  it("let a shard keep a quarter of the namespace, however often the shards are split", () => {
    for (const shards of [16, 64]) {
      const world = new World(shards, { maxBytes: 200 * mib });
      for (let i = 0; i < 60; i++) world.set(0, `k${i}`, 1_000_000);
      expect(world.held(0).bytes / mib).toBeCloseTo(49.5, 0);
    }
  });

  it("let a half keep all that its wider shard had", () => {
    const world = new World(4, { maxBytes: 160 * mib });
    for (let i = 0; i < 95; i++) world.set(0, `{tag}${i}`, 1_000_000);
    const half = world.split(0)("{tag}");
    world.moveItems();
    world.set(half, "{tag} one more", 1_000_000);
    expect(world.held(half).items).toBe(96);
  });

  it("let a merged shard have what both parts might, and no more after hand-overs", () => {
    const config = { maxBytes: 200 * mib };
    const world = new World(64, config);
    for (let i = 0; i < 80; i++) world.set(i % 2, `k${i}`, 1_000_000);
    world.merge(config);
    world.moveItems();
    expect(world.held(0).items).toBe(80);
    for (const round of [1, 2, 3]) {
      world.become(0, "backup");
      world.become(0, "primary");
      for (let i = 0; i < 40; i++) world.set(0, `${round} ${i}`, 1_000_000);
      expect(world.held(0).bytes / mib).toBeCloseTo(2 * 49.75, 0);
    }
    // With twice the budget, that is what any shard may have.
    const roomy = { maxBytes: 400 * mib };
    for (const store of world.stores.slice(2)) world.configure(store, roomy);
    for (const store of world.stores.slice(0, 1)) world.configure(store, roomy, 2);
    for (let i = 0; i < 40; i++) world.set(0, `more${i}`, 1_000_000);
    expect(world.held(0).bytes / mib).toBeCloseTo(2 * 49.75, 0);
  });

  it("give a half no more because it was written while its items moved", () => {
    const world = new World(64, { maxBytes: 160 * mib });
    for (let i = 0; i < 50; i++) world.set(0, `{tag}${i}`, 1_000_000);
    const half = world.split(0)("{tag}");
    for (let i = 50; i < 55; i++) world.set(half, `{tag}${i}`, 1_000_000);
    world.moveItems();
    for (let i = 55; i < 120; i++) world.set(half, `{tag}${i}`, 1_000_000);
    expect(world.held(half).bytes / mib).toBeCloseTo(39.5, 0);
  });

  it.each(["lru", "none"] as const)("keep a lower limit in a hand-over, under %s", (eviction) => {
    const world = new World(64, { maxBytes: 200 * mib, eviction });
    world.become(0, "backup");
    for (let i = 0; i < 49; i++) world.copy(0, `k${i}`, 1_000_000);
    const { bytes } = world.held(0);
    for (const store of world.stores) world.configure(store, { maxBytes: 160 * mib, eviction });
    world.become(0, "primary");
    for (let i = 0; i < 60; i++) world.set(0, `more${i}`, 1_000_000);
    expect(world.held(0).bytes / mib).toBeCloseTo(eviction === "none" ? bytes / mib : 39.5, 0);
  });

  it("keep most of what they have when memory is slightly short", () => {
    const world = new World(16, { maxBytes: 256 * mib });
    for (let i = 0; i < 10_000; i++) world.set(0, `k${i}`, 6000);
    const before = world.held(0).bytes;
    expect(before).toBeGreaterThan(56 * mib);
    const allow = (part: number): number => {
      for (const store of world.stores) store.allow(part);
      world.settle();
      return world.held(0).bytes;
    };
    expect(allow(0.98)).toBeGreaterThan(0.9 * before);
    // Four of the largest items are always allowed.
    expect(allow(0.6)).toBeLessThan(37 * mib);
  });
});
