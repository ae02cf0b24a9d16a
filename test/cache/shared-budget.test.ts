// The shards that a node leads have their budgets together: large items, uneven use, fairness.
import { describe, expect, it } from "vitest";
import { utf8 } from "../../src/base/bytes.js";
import { createCacheEngine } from "../../src/cache/cache-engine.js";
import type { DataRecord } from "../../src/model/data-record.js";
import { epoch, namespaceId, sequence, shardId, shardTime, slot } from "../../src/model/ids.js";
import { defaultNamespaceConfig, type NamespaceConfig } from "../../src/model/namespace-config.js";
import { shareOf } from "../../src/model/namespace-schema.js";
import { ReadResult, type ShardStore } from "../../src/model/shard-store.js";
import { slotCount } from "../../src/model/slot.js";
import { configRecord, setRequest } from "./requests.js";

const now = shardTime(1000);
const mib = 1024 * 1024;

/** Shards that one node leads, each with an equal share of the namespace. */
class World {
  readonly engine = createCacheEngine();
  readonly stores: ShardStore[];
  readonly #last = new Map<ShardStore, number>();

  constructor(count: number, config: Partial<NamespaceConfig>, part = 1) {
    this.stores = Array.from({ length: count }, (_, id) => this.engine.open(shardId(id)));
    for (const store of this.stores) {
      this.log(store, { kind: "epoch", epoch: epoch(1) });
      this.configure(store, config, part);
      store.countFor(true);
    }
  }

  /** @param part what the node leads of all slots */
  configure(store: ShardStore, config: Partial<NamespaceConfig>, part = 1): void {
    const all = { ...defaultNamespaceConfig, ...config };
    const each = (slotCount * part) / this.stores.length;
    const end = (shard: number) => Math.floor(shard * each);
    const slots = { lo: slot(end(store.shard)), hi: slot(end(store.shard + 1) - 1) };
    const shareBytes = shareOf(all.maxBytes, slots);
    const shareItems = shareOf(all.maxItems, slots);
    this.log(store, configRecord({ config: all, shareBytes, shareItems }));
  }

  log(store: ShardStore, record: DataRecord): void {
    const next = (this.#last.get(store) ?? 2 ** 32) + 1;
    this.#last.set(store, next);
    store.apply(sequence(next), record, now);
  }

  /** Sets as a node does: what waits for room is tried again once others have left. */
  set(at: number, key: string, bytes: number): string {
    const store = this.stores[at % this.stores.length] as ShardStore;
    for (let tried = 0; ; tried++) {
      const last = sequence(this.#last.get(store) ?? 0);
      const evaluation = store.evaluate(setRequest(key, "v".repeat(bytes)), { now, last });
      if (evaluation.kind === "apply")
        for (const record of evaluation.records) this.log(store, record);
      this.settle();
      if (evaluation.kind !== "refuse" || !evaluation.isEarly || tried === 9) {
        return evaluation.kind === "refuse" ? evaluation.code : evaluation.kind;
      }
    }
  }

  settle(): void {
    let evicted = 1;
    while (this.engine.isCrowded && evicted > 0) {
      evicted = 0;
      for (const store of this.stores) {
        const records = store.overflow(1000);
        for (const record of records) this.log(store, record);
        evicted += records.length;
      }
    }
    this.engine.endCrowding();
  }

  has(at: number, key: string): boolean {
    const store = this.stores[at % this.stores.length] as ShardStore;
    return store.read(namespaceId(7), utf8(key), now, new ReadResult());
  }

  held(at?: number): { items: number; bytes: number } {
    const sum = { items: 0, bytes: 0 };
    for (const store of at === undefined ? this.stores : [this.stores[at] as ShardStore]) {
      store.checkInvariants();
      for (const { items, bytes } of store.stats()) {
        sum.items += items;
        sum.bytes += bytes;
      }
    }
    return sum;
  }
}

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
    const world = new World(64, { maxBytes: 256 * mib });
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
