// Eviction with many items: metadata stays small and victims are still well chosen.
import { describe, expect, it } from "vitest";
import { mix32 } from "../../../../src/base/hash.js";
import { Random } from "../../../../src/base/random.js";
import { createOrder } from "../../../../src/core/cache/eviction/create-order.js";
import { FrequencySketch } from "../../../../src/core/cache/eviction/frequency-sketch.js";
import { GhostTable } from "../../../../src/core/cache/eviction/ghost-table.js";
import type { Handle, ItemAccess } from "../../../../src/core/cache/eviction/item-access.js";
import { LiveOrder } from "../../../../src/core/cache/eviction/live-order.js";
import type { EvictionPolicy } from "../../../../src/model/namespace-config.js";
import { ItemArrays } from "../../../support/traces/order-cache.js";
import { ranking, TestItems } from "./order-items.js";

const count = 70_000;
const segmented = ["tinylfu", "s3fifo", "adaptive"] as const;

function filledOrder(policy: EvictionPolicy, items: ItemAccess): LiveOrder {
  const order = new LiveOrder(items, policy);
  for (let item = 1; item <= count; item++) order.insert(item);
  return order;
}

/** Evicts and returns the first victim. */
function evict(order: LiveOrder): Handle {
  let victim = 0;
  order.visit((item) => {
    victim = item;
    return false;
  });
  order.remove(victim, true);
  return victim;
}

describe("a large eviction order", () => {
  it.each(segmented)("with policy %s keeps used items and evicts unused ones", (policy) => {
    const order = filledOrder(policy, new ItemArrays(count + 20_000, undefined));
    const isUsed = (item: Handle) => item % 4 === 0;
    for (let round = 0; round < 3; round++) {
      for (let item = 4; item <= count; item += 4) order.hit(item);
    }
    let used = 0;
    for (let item = count + 1; item <= count + 20_000; item++) {
      const victim = evict(order);
      if (victim <= count && isUsed(victim)) used++;
      order.insert(item);
    }
    expect(used).toBeLessThan(200);
    order.checkInvariants();
  });

  it("ranks every item once after any operations, without side effects", () => {
    const random = new Random(3);
    for (const policy of [...segmented, "lru", "lfu"] as const) {
      const order = filledOrder(policy, new ItemArrays(count, undefined));
      for (let i = 0; i < 30_000; i++) {
        order.hit(random.between(1, count));
        if (i % 3 === 0) order.insert(evict(order));
      }
      const ranked = ranking(order);
      expect(new Set(ranked).size).toBe(count);
      expect(ranking(order)).toEqual(ranked);
      order.checkInvariants();
    }
  });

  it.each(["lru", "lfu", "tinylfu", "s3fifo"] as const)(
    "with policy %s ranks as if accesses were recorded immediately",
    (policy) => {
      const random = new Random(7);
      const [deferred, immediate] = [new TestItems(), new TestItems()];
      const orders = [
        { items: deferred, order: new LiveOrder(deferred, policy) },
        { items: immediate, order: createOrder(policy, immediate) },
      ];
      let held: Handle[] = [];
      const add = (hash: number) => {
        const [item = 0] = orders.map(({ items, order }) => {
          const added = items.add(hash, 100);
          order.insert(added);
          return added;
        });
        held.push(item);
      };
      for (let key = 0; key < 5000; key++) add(mix32(key));
      for (let step = 0; step < 20_000; step++) {
        const at = random.between(0, held.length - 1);
        const item = held[at] as Handle;
        const kind = random.between(0, 999);
        for (const { items, order } of orders) {
          if (kind === 0) {
            order.remove(item, true);
            items.drop(item);
          } else if (kind < 20) {
            held[at] = items.move(item);
            order.onMoved(item, held[at] as Handle);
          } else if (kind < 40) {
            items.resize(item, items.bytes(item) + 8);
            order.onResized(item, 8);
          } else order.hit(item);
        }
        if (kind > 0) continue;
        held = held.filter((one) => one !== item);
        add(mix32(5000 + step));
      }
      const [ranked, expected] = orders.map(({ order }) => ranking(order));
      expect(ranked).toEqual(expected);
      for (const { order } of orders) order.checkInvariants();
    },
  );

  it.each(segmented)("with policy %s has small tables, whichever rule is active", (policy) => {
    const order = filledOrder(policy, new ItemArrays(2 * count, undefined));
    // Most of the remainder is the shadow caches, whose sample has a fixed size.
    const max = 3 * count + 500_000;
    expect(order.tableBytes).toBeLessThan(max);
    // A loop slightly larger than the cache, then repeated accesses to recent keys.
    const held = new Uint8Array(2 * count + 1).fill(1, 1, count + 1);
    const request = (item: Handle) => {
      if (held[item] === 1) {
        order.hit(item);
        return;
      }
      held[evict(order)] = 0;
      order.insert(item);
      held[item] = 1;
    };
    for (let i = 0; i < 4 * count; i++) {
      request(
        1 + (i < 2 * count ? i % (count + 9000) : (Math.floor(i / 3) + (i % 3)) % (2 * count)),
      );
      if (i % 10_000 === 0) expect(order.tableBytes).toBeLessThan(max);
    }
  });
});

describe("the tables of a large order", () => {
  it("preserve access frequencies when they grow", () => {
    const sketch = new FrequencySketch();
    sketch.ensure(40_000);
    for (let key = 0; key < 1000; key++) for (let i = 0; i < 12; i++) sketch.add(mix32(key));
    let keys = 40_000;
    for (let step = 0; step < 4; step++) {
      keys = Math.round(keys * 1.3);
      sketch.ensure(keys);
      // Growing finishes any halving in progress, and starts no new one.
      for (let key = 0; key < 1000; key++) {
        expect(sketch.estimate(mix32(key))).toBeGreaterThanOrEqual(12);
      }
    }
    const unseenEstimates = Array.from({ length: 1000 }, (_, key) =>
      sketch.estimate(mix32(key + 5000)),
    );
    expect(unseenEstimates.filter((frequency) => frequency > 0).length).toBeLessThan(20);
  });

  it("track recently evicted keys with few false positives", () => {
    const ghosts = new GhostTable();
    ghosts.ensure(100_000);
    for (let key = 0; key < 300_000; key++) ghosts.add(mix32(key), 0);
    ghosts.limit(0, 90_000);
    const hitFraction = (from: number) => {
      let counted = 0;
      for (let key = from; key < from + 10_000; key++) if (ghosts.take(mix32(key), 0)) counted++;
      return counted / 10_000;
    };
    expect(hitFraction(280_000)).toBeGreaterThan(0.95);
    expect(hitFraction(220_000)).toBeGreaterThan(0.8);
    expect(hitFraction(50_000)).toBeLessThan(0.02);
    expect(hitFraction(900_000)).toBeLessThan(0.02);
  });

  it("clear a whole list, even for a negative target size", () => {
    const ghosts = new GhostTable();
    ghosts.ensure(10_000);
    for (let key = 0; key < 5000; key++) ghosts.add(mix32(key), 1);
    ghosts.limit(1, -3);
    expect(ghosts.size(1)).toBe(0);
    expect(ghosts.take(mix32(4999), 1)).toBe(false);
  });
});
