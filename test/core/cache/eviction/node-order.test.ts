// One eviction order for all primary shards of a node, while shards are added, removed and split.
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Random } from "../../../../src/base/random.js";
import { DirtyItems } from "../../../../src/core/cache/dirty-items.js";
import { NodeOrder } from "../../../../src/core/cache/eviction/node-order.js";
import { ShardOrder } from "../../../../src/core/cache/eviction/shard-order.js";
import { epoch, shardId } from "../../../../src/model/ids.js";
import { ItemArrays } from "../../../support/traces/order-cache.js";
import { BudgetFixture } from "../budget/budget-world.js";

const mib = 1024 * 1024;
const policies = ["adaptive", "lru", "lfu", "tinylfu", "s3fifo"] as const;
const keys = (prefix: string, count: number, from = 0) =>
  Array.from({ length: count }, (_, i) => `${prefix}${from + i}`);

/** Reads a key, and writes it after a miss. */
function request(world: BudgetFixture, at: number, key: string): boolean {
  const isHit = world.has(at, key);
  if (!isHit) expect(world.set(at, key, 10)).toBe("apply");
  return isHit;
}

describe("the node-wide eviction order", () => {
  it("is exactly LRU over all shards", () => {
    const world = new BudgetFixture(16, { maxItems: 48, eviction: "lru" });
    const random = new Random(1);
    const recent = new Set<string>();
    for (let i = 0; i < 5000; i++) {
      const number = random.between(0, 99);
      const key = `k${number}`;
      expect(request(world, number, key)).toBe(recent.delete(key));
      recent.add(key);
      if (recent.size > 48) recent.delete([...recent][0] as string);
    }
  });

  it.each(policies)("lets a busy shard evict other shards' unused items, under %s", (eviction) => {
    const world = new BudgetFixture(16, { maxItems: 1600, eviction });
    for (const [at, key] of keys("old", 1600).entries()) world.set(at, key, 10);
    // Three times the shard's share, as when all keys of a customer have one hash tag.
    const random = new Random(2);
    const run = () => keys("", 6000).filter(() => request(world, 0, `k${random.between(1, 300)}`));
    run();
    expect(run().length).toBeGreaterThan(0.98 * 6000);
    expect(world.usage().items).toBe(1600);
  });

  it("stores an item larger than the node's share and keeps its shard's few others", () => {
    const world = new BudgetFixture(20, { maxBytes: 12 * mib }, 1 / 3);
    for (const key of keys("k", 100)) world.set(5, key, 4000);
    expect(world.set(5, "large", 8 * mib)).toBe("apply");
    expect(world.usage().items).toBe(101);
  });

  it.each(["released", "backup"] as const)("evicts nothing from a %s replica", (role) => {
    const world = new BudgetFixture(4, { maxItems: 40, eviction: "lru" });
    for (const [at, key] of keys("k", 40).entries()) world.set(at, key, 10);
    world.setRole(0, role);
    for (const key of keys("new", 100)) expect(world.set(1, key, 10)).toBe("apply");
    expect([world.usage(0).items, world.usage().items]).toEqual([10, 40]);
  });

  it.each(["released", "backup"] as const)("lets no write wait for a cold %s replica", (role) => {
    const world = new BudgetFixture(2, { maxItems: 20_000, eviction: "lru" });
    for (const at of [0, 1]) for (const key of keys(`${at}:`, 10_000)) world.set(at, key, 10);
    world.setRole(0, role);
    for (const key of keys("new", 200)) {
      expect(world.set(1, key, 10)).toBe("apply");
      expect(world.stores[1]?.stats()[0]?.items).toBeLessThanOrEqual(10_000 + 20_000 / 32);
    }
    expect([world.waits, world.evicted]).toEqual([0, keys("1:", 200)]);
  });

  it.each(policies)("skips dirty items once, not on every write, under %s", (eviction) => {
    const world = new BudgetFixture(4, { maxItems: 12_000, eviction });
    world.setRole(0, "backup");
    for (const [at, key] of keys("dirty", 4000).entries()) world.writeDirty(at, key);
    for (const [at, key] of keys("k", 8000).entries()) world.replicate(at, key, 10);
    world.setRole(0, "primary");
    const lookups = vi.spyOn(DirtyItems.prototype, "has");
    onTestFinished(() => lookups.mockRestore());
    const costs = keys("new", 2000).map((key, at) => {
      lookups.mockClear();
      expect(world.set(at, key, 10)).toBe("apply");
      return lookups.mock.calls.length;
    });
    expect(Math.max(...costs)).toBeLessThan(1000);
    expect(costs.reduce((sum, cost) => sum + cost)).toBeLessThan(25_000);
    expect(world.evicted.filter((key) => key.startsWith("dirty"))).toEqual([]);
    expect(world.usage().items).toBe(12_000);
  });

  it("skips dirty items across two policy changes", () => {
    for (let dirty = 20; dirty <= 200; dirty += 20) {
      const world = new BudgetFixture(1, { maxItems: 1000, eviction: "lru" });
      for (const key of keys("dirty", dirty)) world.writeDirty(0, key);
      for (const key of keys("k", 1000 - dirty)) world.set(0, key, 10);
      for (const eviction of ["lfu", "s3fifo"] as const) {
        for (const store of world.stores) world.configure(store, { maxItems: 1000, eviction });
      }
      for (const key of keys("new", 150)) world.set(0, key, 10);
      expect(world.usage().items).toBe(1000);
    }
  });

  it("shrinks although thousands of the coldest items are dirty, and again once they are clean", () => {
    const world = new BudgetFixture(2, { maxItems: 20_000, eviction: "lru" });
    for (const [at, key] of keys("dirty", 8000).entries()) world.writeDirty(at, key);
    for (const [at, key] of keys("k", 8000).entries()) world.set(at, key, 10);
    for (const store of world.stores) world.configure(store, { maxItems: 1000, eviction: "lru" });
    for (let turn = 0; turn < 30; turn++) world.settle();
    expect([world.usage().items, world.engine.needsEviction]).toEqual([8000, false]);
    world.markClean();
    world.settle();
    expect(world.usage().items).toBe(1000);
  });

  it.each(["lru", "adaptive"] as const)(
    "spares hot items for a large one, under %s",
    (eviction) => {
      const world = new BudgetFixture(4, { maxBytes: 1_000_000, eviction });
      for (let at = 0; at < 4; at++) world.setRole(at, "backup");
      for (const [at, key] of keys("k", 20_000).entries()) world.replicate(at, key, 10);
      for (let at = 0; at < 4; at++) world.setRole(at, "primary");
      world.settle();
      const hot = [...keys("k", 200, 19_000).entries()];
      const hotKeysCached = () => hot.filter(([at, key]) => world.has(at, key)).length;
      const before = [hotKeysCached(), hotKeysCached(), hotKeysCached()];
      expect(world.set(1, "large", 80_000)).toBe("apply");
      expect([...before, hotKeysCached()]).toEqual([200, 200, 200, 200]);
    },
  );

  it("interleaves a promoted replica's items with the others, coldest first", () => {
    const world = new BudgetFixture(4, { maxItems: 400, eviction: "lru" });
    world.setRole(3, "backup");
    for (const key of keys("copied", 100)) world.replicate(3, key, 10);
    for (const [at, key] of keys("k", 300).entries()) world.set(at % 3, key, 10);
    world.setRole(3, "primary");
    expect(world.has(3, "copied0")).toBe(true);
    for (const [at, key] of keys("new", 200).entries()) world.set(at, key, 10);
    const copied = world.evicted.filter((key) => key.startsWith("copied"));
    expect(copied.length).toBeGreaterThanOrEqual(49);
    expect(copied.length).toBeLessThanOrEqual(51);
    expect(copied).toEqual(keys("copied", copied.length, 1));
  });

  it("evicts no new item right after a promotion", () => {
    const world = new BudgetFixture(8, { maxItems: 400, eviction: "lru" });
    for (let at = 0; at < 8; at++) world.setRole(at, "backup");
    for (const [at, key] of keys("copied", 400).entries()) world.replicate(at, key, 10);
    for (let at = 0; at < 8; at++) world.setRole(at, "primary");
    for (const [at, key] of keys("new", 390).entries()) world.set(at, key, 10);
    expect(world.evicted.filter((key) => key.startsWith("new"))).toEqual([]);
    expect(world.usage().items).toBe(400);
  });

  it.each([1, 17, 43])(
    "evicts no new item after a promotion when %i bytes of the budget are unused",
    (unused) => {
      const probe = new BudgetFixture(1, {});
      probe.set(0, "k1000", 10);
      const world = new BudgetFixture(1, {
        maxBytes: 400 * probe.usage().bytes + unused,
        eviction: "lru",
      });
      world.setRole(0, "backup");
      for (const key of keys("c", 400, 1000)) world.replicate(0, key, 10);
      world.setRole(0, "primary");
      for (const key of keys("n", 390, 1000)) world.set(0, key, 10);
      expect(world.evicted).toEqual(keys("c", 390, 1000));
    },
  );

  it("evicts nothing while one shard has nearly all of the budget", () => {
    const world = new BudgetFixture(64, { maxBytes: 128 * mib, eviction: "lru" });
    for (const [at, key] of keys("other", 6300).entries()) world.set(1 + (at % 63), key, 10);
    for (const key of keys("k", 2000)) expect(world.set(0, key, 60_000)).toBe("apply");
    expect(world.evicted).toEqual([]);
  });

  it("frees a promoted replica's eviction tables with its last item", () => {
    const shared = new Set<number>();
    const items = Object.assign(new ItemArrays(5000, undefined), {
      owner: () => 1,
      isShared: (item: number) => shared.has(item),
      setShared: (item: number, is: boolean) => void (is ? shared.add(item) : shared.delete(item)),
    });
    const order = new ShardOrder(items, "adaptive");
    order.attach(new NodeOrder(items), 1);
    for (let item = 1; item <= 5000; item++) order.restore(item, 1);
    expect(order.tableBytes).toBeGreaterThan(0);
    order.setRole(true, true);
    for (let item = 1; item <= 5000; item++) order.hit(item);
    expect([order.sharedCount, order.tableBytes]).toEqual([5000, 0]);
  });

  it("does not evict a shard's hot items just because it is the largest", () => {
    const world = new BudgetFixture(16, { maxBytes: 64 * mib, eviction: "lru" });
    for (const key of keys("k", 700)) world.set(0, key, 60_000);
    const hot = keys("k", 400, 300);
    for (let round = 0; round < 15; round++) {
      expect(hot.filter((key) => !world.has(0, key))).toEqual([]);
      for (const [at, key] of keys(`${round}:`, 100).entries())
        world.set(1 + (at % 15), key, 60_000);
    }
    // Once unused, it is evicted like any other.
    for (const [at, key] of keys("late", 2500).entries()) world.set(1 + (at % 15), key, 60_000);
    expect(world.usage(0).items).toBe(0);
  });

  it.each([0, 1, 100])("keeps every item's rank after %i steps of a split", (steps) => {
    const world = new BudgetFixture(2, { maxItems: 3000, eviction: "lru" });
    const [cold, warm] = [keys("cold", 1200), keys("warm", 1800)];
    for (const key of cold) world.set(1, key, 10);
    for (const key of warm) world.set(0, key, 10);
    const at = world.split(0);
    for (let step = 0; step < steps; step++) world.engine.maintain();
    for (const key of keys("new", 2000)) world.set(at(key), key, 10);
    // Each half's share of the items awaiting transfer is rounded down.
    expect(world.evicted.length).toBeGreaterThanOrEqual(1999);
    expect(world.evicted).toEqual([...cold, ...warm].slice(0, world.evicted.length));
  });

  it.each([1, 2, 3, 4, 5, 6])("stays consistent and within budget, with seed %i", (seed) => {
    const random = new Random(seed);
    const count = 6;
    const config = () => ({
      maxBytes: random.between(30, 300) * 1000,
      maxItems: random.pick([0, 300]),
      eviction: random.pick(policies),
    });
    let current = config();
    const world = new BudgetFixture(count, current);
    const changes: ((at: number) => void)[] = [
      (at) => world.setRole(at, random.pick(["primary", "primary", "backup", "released"] as const)),
      () => world.engine.maintain(),
      () => {
        current = config();
        for (const store of world.stores) {
          // A released replica logs nothing.
          if (!world.isPrimary(store.shard)) world.setRole(store.shard, "backup");
          world.configure(store, current);
        }
      },
      (at) => {
        world.engine.drop(shardId(at));
        const store = world.engine.open(shardId(at));
        world.stores[at] = store;
        world.setRole(at, "backup");
        world.log(store, { kind: "epoch", epoch: epoch(1) });
        world.configure(store, current);
      },
    ];
    for (let step = 0; step < 20_000; step++) {
      const at = random.between(0, count - 1);
      const [key, bytes] = [`${at}:${random.between(0, 200)}`, random.pick([5, 50, 700, 3000])];
      if (random.between(0, 40) === 0) random.pick(changes)(at);
      else if (world.roles[at] === "released") continue;
      else if (!world.isPrimary(at)) world.replicate(at, key, bytes);
      else if (random.between(0, 2) === 0) world.has(at, key);
      else expect(world.set(at, key, bytes)).toBe("apply");
      if (step % 200 !== 0) continue;
      world.settle();
      world.usage();
      const primaryShards = world.stores.filter(({ shard }) => world.isPrimary(shard));
      // A released replica still lends the unused part of its share to the others.
      const lenders = world.stores.filter(({ shard }) => world.roles[shard] !== "backup").length;
      const held = primaryShards.reduce((sum, { shard }) => sum + world.usage(shard).bytes, 0);
      expect(held).toBeLessThanOrEqual((current.maxBytes * lenders * (1 + 1 / 32)) / count);
    }
  });
});
