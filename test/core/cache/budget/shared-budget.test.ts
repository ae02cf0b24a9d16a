// A node's primary shards pool their budgets: large items, uneven use and fairness.
import { describe, expect, it } from "vitest";
import { BudgetFixture } from "./budget-world.js";

const mib = 1024 * 1024;

describe("shards with a common budget", () => {
  it("store an item that is many times larger than a share, even when all are full", () => {
    const world = new BudgetFixture(64, { maxBytes: 16 * mib });
    for (let i = 0; i < 5000; i++) world.set(i, `k${i}`, 4000);
    expect(world.usage().bytes).toBeGreaterThan(15 * mib);
    expect(world.set(3, "large", 8 * mib)).toBe("apply");
    expect(world.has(3, "large")).toBe(true);
    const after = world.usage();
    expect(after.bytes).toBeLessThanOrEqual(16 * mib);
    expect(after.bytes, "eviction is minimal").toBeGreaterThan(15 * mib);
  });

  it("lend unused budget to busy shards and reclaim it", () => {
    const world = new BudgetFixture(16, { maxBytes: 64 * mib });
    for (let i = 0; i < 10_000; i++) world.set(0, `hot${i}`, 4000);
    expect(world.usage(0).bytes).toBeGreaterThan(30 * mib);
    for (let i = 0; i < 40_000; i++) world.set(i, `k${i}`, 4000);
    expect(world.usage().bytes).toBeLessThanOrEqual(64 * mib);
    for (let at = 1; at < 16; at++) expect(world.usage(at).bytes).toBeGreaterThan(2.9 * mib);
  });

  it("support small namespaces, however small the per-shard share", () => {
    const world = new BudgetFixture(64, { maxItems: 10 });
    for (let i = 0; i < 1000; i++) expect(world.set(i * 7, `k${i}`, 10)).toBe("apply");
    expect(world.usage().items).toBe(10);
    const none = new BudgetFixture(64, { maxItems: 10, eviction: "none" });
    const responses = Array.from({ length: 20 }, (_, i) => none.set(i, `k${i}`, 10));
    expect(responses).toEqual([...Array(10).fill("apply"), ...Array(10).fill("OUT_OF_MEMORY")]);
  });

  it.each([3.9, 8])(
    "keep a hot item of %d MiB in a 4 MiB budget, along with some others",
    (size) => {
      const world = new BudgetFixture(20, { maxBytes: 12 * mib, eviction: "lru" }, 1 / 3);
      for (let i = 0; i < 2000; i++) world.set(i, `k${i}`, 4000);
      expect(world.set(5, "large", Math.floor(size * mib) - 1000)).toBe("apply");
      for (let i = 0; i < 300; i++) {
        expect(world.set(i, `small${i}`, 4000)).toBe("apply");
        if (i % 50 === 0) expect(world.has(5, "large")).toBe(true);
      }
      expect(world.usage().bytes).toBeLessThanOrEqual((Math.ceil(size) + 0.5) * mib);
      // Once it is cold, it is evicted like any other, and the usual limit returns.
      for (let i = 0; i < 2000; i++) world.set(i, `late${i}`, 4000);
      expect(world.has(5, "large")).toBe(false);
      expect(world.usage().bytes / mib).toBeCloseTo(4, 1);
    },
  );

  it("do not evict the item that a waiting write replaces if it outgrows the node's share", () => {
    const world = new BudgetFixture(4, { maxBytes: 12 * mib, eviction: "lru" }, 1 / 3);
    for (let i = 0; i < 20_000; i++) world.set(i, `k${i}`, 10);
    world.set(1, "large", 3 * mib);
    expect(world.set(1, "large", 5 * mib)).toBe("apply");
    expect(world.waits).toBeGreaterThan(0);
    expect(world.evicted).not.toContain("large");
  });

  it("shrink together and count only the node's primaries", () => {
    const world = new BudgetFixture(8, { maxBytes: 8 * mib });
    for (let i = 0; i < 4000; i++) world.set(i, `k${i}`, 4000);
    for (const store of world.stores.slice(4)) store.setPrimary(false);
    world.settle();
    expect(world.usage().bytes).toBeGreaterThan(7 * mib);
    for (const store of world.stores.slice(4)) store.setPrimary(true);
    for (const store of world.stores) world.configure(store, { maxBytes: 2 * mib });
    world.settle();
    expect(world.usage().bytes).toBeLessThanOrEqual(2 * mib);
    expect(world.usage().bytes).toBeGreaterThan(1.9 * mib);
  });

  it("make room for a large item in a shard that has all of the budget", () => {
    const world = new BudgetFixture(64, { maxBytes: 36 * mib });
    for (let i = 0; i < 40_000; i++) world.set(0, `k${i}`, 1000);
    const full = world.usage(0).bytes;
    expect(full).toBeGreaterThan(30 * mib);
    expect(world.set(0, "large", 8 * mib - 1000)).toBe("apply");
    expect(world.has(0, "large")).toBe(true);
    expect(world.usage(0).bytes).toBeGreaterThan(0.95 * full);
    // No write is waiting any more, so no space is reserved.
    for (let i = 0; i < 9000; i++) world.set(0, `late${i}`, 1000);
    expect(world.usage(0).bytes).toBeGreaterThan(0.99 * full);
  });

  it("evict the excess when a shard leaves with its share", () => {
    const world = new BudgetFixture(4, { maxBytes: 16 * mib });
    for (let i = 0; i < 5000; i++) world.set(0, `k${i}`, 4000);
    expect(world.usage(0).bytes).toBeGreaterThan(15 * mib);
    world.stores[3]?.setPrimary(false);
    world.settle();
    expect(world.usage(0).bytes).toBeLessThanOrEqual(12 * mib);
    expect(world.usage(0).bytes).toBeGreaterThan(11 * mib);
  });

  it.each([16, 64])("let one of %i shards use the namespace's whole budget", (shards) => {
    const world = new BudgetFixture(shards, { maxBytes: 50 * mib });
    for (let i = 0; i < 60; i++) world.set(0, `k${i}`, 1_000_000);
    expect(world.usage(0).items).toBe(49);
  });

  it("let one half of a split keep all of its parent's budget", () => {
    const world = new BudgetFixture(4, { maxBytes: 160 * mib });
    for (let i = 0; i < 95; i++) world.set(0, `{tag}${i}`, 1_000_000);
    const half = world.split(0)("{tag}");
    world.moveItems();
    world.set(half, "{tag} one more", 1_000_000);
    expect(world.usage(half).items).toBe(96);
  });

  it("let a merged shard keep what both parts had, through handovers", () => {
    const config = { maxBytes: 100 * mib };
    const world = new BudgetFixture(64, config);
    for (let i = 0; i < 80; i++) world.set(i % 2, `k${i}`, 1_000_000);
    world.merge(config);
    world.moveItems();
    world.setRole(0, "backup");
    world.setRole(0, "primary");
    world.settle();
    expect(world.usage(0).items).toBe(80);
  });

  it.each(["lru", "none"] as const)("keep a lower limit in a handover, under %s", (eviction) => {
    const world = new BudgetFixture(64, { maxBytes: 200 * mib, eviction });
    world.setRole(0, "backup");
    for (let i = 0; i < 49; i++) world.replicate(0, `k${i}`, 1_000_000);
    for (const store of world.stores) world.configure(store, { maxBytes: 40 * mib, eviction });
    world.setRole(0, "primary");
    for (let i = 0; i < 20; i++) world.set(0, `more${i}`, 1_000_000);
    expect(world.usage(0).items).toBe(eviction === "none" ? 49 : 39);
  });
});
