// Eviction orders under random operations and policy changes: exact policies match reference
// models, and all rank every item without side effects.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { mix32 } from "../../../../src/base/hash.js";
import { LiveOrder } from "../../../../src/core/cache/eviction/live-order.js";
import type { EvictionPolicy } from "../../../../src/model/namespace-config.js";
import { NaiveRanking } from "./naive-ranking.js";
import { ranking, TestItems } from "./order-items.js";

const policies = ["lru", "lfu", "tinylfu", "s3fifo", "adaptive", "none"] as const;

type Step =
  | { do: "request" | "delete" | "evict" | "move"; key: number }
  | { do: "resize"; key: number; bytes: number }
  | { do: "seed"; key: number; frequency: number }
  | { do: "makeRoom" }
  | { do: "switch"; policy: EvictionPolicy };

const key = fc.integer({ min: 0, max: 40 });
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 20, arbitrary: fc.record({ do: fc.constant("request" as const), key }) },
  { weight: 4, arbitrary: fc.record({ do: fc.constant("makeRoom" as const) }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constantFrom("delete", "evict", "move"), key }) },
  {
    weight: 1,
    arbitrary: fc.record({
      do: fc.constant("resize" as const),
      key,
      bytes: fc.integer({ min: 1, max: 500 }),
    }),
  },
);
const seedStep = fc.record({
  do: fc.constant("seed" as const),
  key,
  frequency: fc.integer({ min: 0, max: 15 }),
});
const switchStep = fc.record({
  do: fc.constant("switch" as const),
  policy: fc.constantFrom(...policies),
});

/** An eviction order, with its items and the expected set of keys. */
class OrderFixture {
  readonly items = new TestItems();
  readonly order: LiveOrder;
  readonly handles = new Map<number, number>();

  constructor(policy: EvictionPolicy) {
    this.order = new LiveOrder(this.items, policy);
  }

  /** The keys in eviction order. */
  keys(): number[] {
    const keyOf = new Map([...this.handles].map(([one, item]) => [item, one]));
    return ranking(this.order).map((item) => keyOf.get(item) ?? -1);
  }

  run(one: Step): void {
    if (one.do === "switch") {
      this.order.switchTo(one.policy);
    } else if (one.do === "makeRoom") {
      const victim = ranking(this.order)[0];
      for (const [name, item] of this.handles) if (item === victim) this.#remove(name, true);
    } else if (one.do === "delete" || one.do === "evict") {
      this.#remove(one.key, one.do === "evict");
    } else {
      this.#change(one);
    }
  }

  #remove(name: number, evicted: boolean): void {
    const item = this.handles.get(name);
    if (item === undefined) return;
    this.order.remove(item, evicted);
    this.items.drop(item);
    this.handles.delete(name);
  }

  #change(one: Exclude<Step, { do: "switch" | "makeRoom" }>): void {
    const item = this.handles.get(one.key);
    if (one.do === "request" && item !== undefined) {
      this.order.hit(item);
    } else if ((one.do === "request" || one.do === "seed") && item === undefined) {
      const added = this.items.add(mix32(one.key), 10 + one.key);
      this.handles.set(one.key, added);
      if (one.do === "seed") this.order.seed(added, one.frequency);
      else this.order.insert(added);
    } else if (one.do === "move" && item !== undefined) {
      const to = this.items.move(item);
      this.order.onMoved(item, to);
      this.handles.set(one.key, to);
    } else if (one.do === "resize" && item !== undefined) {
      const grown = one.bytes - this.items.bytes(item);
      this.items.resize(item, one.bytes);
      this.order.onResized(item, grown);
    }
  }
}

function checkInvariants({ order, items, handles }: OrderFixture): void {
  order.checkInvariants();
  const before = items.text();
  const ranked = ranking(order);
  expect([...ranked].sort((a, b) => a - b)).toEqual([...handles.values()].sort((a, b) => a - b));
  expect(ranking(order)).toEqual(ranked);
  expect(items.text()).toBe(before);
  expect(order.size).toBe(handles.size);
}

describe("an eviction order", () => {
  it.each(["lru", "lfu", "none"] as const)("with policy %s matches a reference list", (policy) => {
    fc.assert(
      fc.property(fc.array(step, { maxLength: 300, size: "max" }), (steps) => {
        const world = new OrderFixture(policy);
        const naive = new NaiveRanking(policy === "lfu");
        for (const one of steps) {
          world.run(one);
          if (one.do === "request") naive.request(one.key);
          if (one.do === "delete") naive.remove(one.key, false);
          if (one.do === "evict") naive.remove(one.key, true);
          if (one.do === "makeRoom") naive.remove(naive.keys()[0] ?? -1, true);
          expect(world.keys()).toEqual(naive.keys());
        }
      }),
      { numRuns: 30 },
    );
  });

  it.each(policies)("with policy %s ranks every item once, without side effects", (policy) => {
    const steps = fc.array(fc.oneof({ weight: 9, arbitrary: step }, seedStep), {
      maxLength: 400,
      size: "max",
    });
    fc.assert(
      fc.property(steps, (all) => {
        const world = new OrderFixture(policy);
        for (const one of all) {
          world.run(one);
          checkInvariants(world);
        }
      }),
      { numRuns: 20 },
    );
  });

  it("keeps every item through overlapping policy changes", () => {
    const steps = fc.array(fc.oneof({ weight: 9, arbitrary: step }, seedStep, switchStep), {
      maxLength: 400,
      size: "max",
    });
    fc.assert(
      fc.property(steps, (all) => {
        const world = new OrderFixture("lru");
        for (const one of all) {
          world.run(one);
          checkInvariants(world);
        }
        world.order.migrate(Number.POSITIVE_INFINITY);
        world.order.migrate(Number.POSITIVE_INFINITY);
        expect(world.order.isMigrating).toBe(false);
        checkInvariants(world);
      }),
      { numRuns: 40 },
    );
  });

  it("migrates items incrementally and restores their ranks when switched back", () => {
    const world = new OrderFixture("lru");
    for (let one = 0; one < 1000; one++) world.run({ do: "request", key: one });
    world.order.switchTo("lfu");
    world.run({ do: "request", key: 999 });
    expect(world.order.isMigrating).toBe(true);
    while (world.order.isMigrating) world.order.migrate(100);
    expect(world.keys().slice(0, 999)).toEqual(Array.from({ length: 999 }, (_, at) => at));
    world.order.switchTo("lru");
    while (world.order.isMigrating) world.order.migrate(100);
    expect(world.keys()).toEqual(Array.from({ length: 1000 }, (_, at) => at));
  });

  it.each([
    ["lru", "lfu", "lru"],
    ["lru", "adaptive", "lfu"],
    ["lfu", "lru", "lfu"],
    ["none", "tinylfu", "lru"],
  ] as const)(
    "first evicts items that were cold before a switch: %s to %s to %s",
    (from, to, last) => {
      const world = new OrderFixture(from);
      for (let one = 0; one < 600; one++) world.run({ do: "request", key: one });
      world.order.switchTo(to);
      // Reuse every third old key and add some new keys, evicting one item for each.
      const used = new Set<number>();
      let coldest = 0;
      for (let turn = 0; world.order.isMigrating; turn++) {
        if (turn === 20) world.order.switchTo(last);
        const reused = 599 - 3 * turn;
        const fresh = 1000 + turn;
        // W-TinyLFU admits a new key only if it is used more often than an old one.
        for (const one of [reused, fresh, fresh]) {
          world.run({ do: "request", key: one });
          used.add(one);
        }
        if (!world.order.isMigrating) break;
        while (used.has(coldest)) coldest++;
        expect(world.keys()[0]).toBe(coldest++);
        world.run({ do: "makeRoom" });
      }
      expect(coldest).toBeGreaterThan(10);
      while (world.order.isMigrating) world.order.migrate(10);
      const victims = world.keys().slice(0, 50);
      expect(victims.filter((one) => used.has(one))).toEqual([]);
    },
  );

  it("ranks seeded items in arrival order, hottest first", () => {
    const world = new OrderFixture("lru");
    world.run({ do: "request", key: 1 });
    for (const one of [2, 3, 4]) world.run({ do: "seed", key: one, frequency: 0 });
    world.run({ do: "request", key: 5 });
    expect(world.keys()).toEqual([4, 3, 2, 1, 5]);
  });
});
