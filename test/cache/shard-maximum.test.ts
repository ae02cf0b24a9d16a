// A doubled maximum of a shard: new limits, further splits, and copies that must agree on it.
import { describe, expect, it } from "vitest";
import { shardId, slot } from "../../src/model/ids.js";
import type { EvictionPolicy } from "../../src/model/namespace-config.js";
import { slotCount } from "../../src/model/slot.js";
import { World } from "./budget-world.js";

const mib = 1024 * 1024;
let written = 0;

function write(world: World, megabytes: number, at = 0): void {
  for (let i = 0; i < megabytes; i++) world.set(at, `{tag}${written++}`, 1_000_000);
}

function copy(world: World, megabytes: number, at = 0): void {
  for (let i = 0; i < megabytes; i++) world.copy(at, `{tag}${written++}`, 1_000_000);
}

function limit(world: World, megabytes: number, eviction: EvictionPolicy = "lru"): void {
  for (const store of world.stores) world.configure(store, { maxBytes: megabytes * mib, eviction });
}

function itemsAfterTakeOver(world: World, at = 0): number {
  world.become(at, "primary");
  world.settle();
  return world.held(at).items;
}

/** Shard 0 has 56 MB of 200, where 50 are usual. */
function merged(): World {
  const config = { maxBytes: 200 * mib };
  const world = new World(64, config);
  for (let i = 0; i < 56; i++) world.set(i % 2, `k${i}`, 1_000_000);
  world.merge(config);
  world.moveItems();
  return world;
}

describe("the maximum of a shard", () => {
  it("does not fall when the limit is raised, nor when it is set back", () => {
    const world = merged();
    for (const [megabytes, more] of [
      [240, 40],
      [200, 0],
    ] as const) {
      const config = { maxBytes: megabytes * mib };
      for (const store of world.stores.slice(0, 1)) world.configure(store, config, 2);
      for (const store of world.stores.slice(2)) world.configure(store, config);
      world.settle();
      write(world, more);
      expect(world.held(0).items).toBe(96);
    }
  });

  it.each([
    ["lru", 160, 39.5],
    ["none", 190, 49.5],
  ] as const)(
    "is not doubled by a split for what exceeds a lower limit, under %s",
    (eviction, to, held) => {
      const world = new World(64, { maxBytes: 200 * mib, eviction });
      write(world, 60);
      limit(world, to, eviction);
      const half = world.split(0)("{tag}");
      world.moveItems();
      write(world, 60, half);
      expect(world.held(half).bytes / mib).toBeCloseTo(held, 0);
    },
  );

  it("is not doubled by a second split while the items of the first still move", () => {
    const world = new World(64, { maxBytes: 160 * mib });
    write(world, 50);
    const half = world.split(0)("{tag}");
    write(world, 2, half);
    const quarter = world.split(half)("{tag}");
    world.moveItems();
    write(world, 60, quarter);
    expect(world.held(quarter).bytes / mib).toBeCloseTo(39.5, 0);
  });

  it("is not doubled by a take-over for what was written while items moved", () => {
    const world = new World(64, { maxBytes: 160 * mib });
    write(world, 50);
    const half = world.split(0)("{tag}");
    world.become(half, "backup");
    copy(world, 5, half);
    world.moveItems();
    expect(itemsAfterTakeOver(world, half)).toBe(39);
  });

  it("keeps all of a wide shard that is merged with a narrow one", () => {
    const config = { maxBytes: 200 * mib };
    const world = new World(64, config);
    for (const store of world.stores.slice(0, 2)) {
      world.configure(store, config, store.shard === 0 ? 8 : 1);
    }
    write(world, 95);
    write(world, 45, 1);
    world.merge(config);
    world.moveItems();
    expect(world.held(0).items).toBe(140);
  });

  it("keeps what a half has when its first record also lowers the limit a little", () => {
    const world = new World(4, { maxBytes: 160 * mib });
    write(world, 95);
    const half = world.split(0, { maxBytes: 159 * mib })("{tag}");
    world.moveItems();
    expect(world.held(half).items).toBe(95);
  });
});

describe("a backup that takes over keeps what its primary had", () => {
  it("although it moved the items of a split sooner", () => {
    const world = new World(8, { maxBytes: 160 * mib });
    write(world, 39);
    for (let i = 0; i < 20; i++) world.set(0, `{b}${i}`, 1_000_000);
    const half = world.split(0)("{tag}");
    world.become(half, "backup");
    world.moveItems();
    copy(world, 32, half);
    expect(itemsAfterTakeOver(world, half)).toBe(71);
  });

  it("although it took the primary's tables while the shard had little", () => {
    const world = merged();
    world.become(0, "backup");
    for (let i = 0; i < 10; i++) world.copy(0, `k${i}`, 10);
    for (const store of world.stores.slice(0, 1)) store.importTables(store.exportTables());
    copy(world, 40);
    expect(itemsAfterTakeOver(world)).toBe(96);
  });

  it("although the limit fell while it was filled", () => {
    const world = new World(64, { maxBytes: 200 * mib });
    world.become(0, "backup");
    copy(world, 49);
    limit(world, 192);
    copy(world, 27);
    expect(itemsAfterTakeOver(world)).toBe(76);
  });

  it("although it has seen no merge, and the limit fell a little", () => {
    const world = new World(64, { maxBytes: 200 * mib });
    world.become(0, "backup");
    copy(world, 80);
    limit(world, 192);
    expect(itemsAfterTakeOver(world)).toBe(80);
  });

  it("although it has seen no merge, and was split while it followed", () => {
    const world = new World(64, { maxBytes: 200 * mib });
    world.become(0, "backup");
    copy(world, 80);
    const last = slot(slotCount - 1);
    const other = { shard: shardId(64), slots: { lo: last, hi: last } };
    world.engine.fork(shardId(0), { lo: slot(0), hi: slot(last - 1) }, [other]);
    world.moveItems();
    expect(itemsAfterTakeOver(world)).toBe(80);
  });

  it("although it had more once, and evicted that for a lower limit", () => {
    const world = new World(64, { maxBytes: 200 * mib });
    write(world, 60);
    limit(world, 160);
    world.settle();
    world.become(0, "backup");
    copy(world, 6);
    expect(itemsAfterTakeOver(world)).toBe(45);
  });

  it("although it has seen no merge, and led before while the shard had little", () => {
    const world = new World(64, { maxBytes: 200 * mib });
    write(world, 10);
    world.become(0, "backup");
    copy(world, 70);
    expect(itemsAfterTakeOver(world)).toBe(80);
  });
});
