// How the leader paces moves: background moves run one at a time, and explicit ones start
// immediately.
import { describe, expect, it } from "vitest";
import type { MoveItem } from "../../../../src/core/control/commands/command.js";
import { expectationOf, replicasOf } from "../../../../src/model/shard-map.js";
import { World } from "./coordinator-world.js";

/** The times at which replicas joined, and how many joined each time. */
function joins(world: World): { readonly at: number; readonly count: number }[] {
  return world.proposed.flatMap(({ at, command }) => {
    if (command.kind !== "change-copies") return [];
    const count = command.items.filter(({ join }) => join.length > 0).length;
    return count === 0 ? [] : [{ at, count }];
  });
}

function replicasOn(world: World, node: string): number {
  return world.state.shards.flatMap(replicasOf).filter((member) => member.node === node).length;
}

/** Moves of several replicas, backups or primaries, to a node that has none of their shards. */
function movesTo(
  world: World,
  to: string,
  { what, count, except = [] }: { what: "backup" | "primary"; count: number; except?: MoveItem[] },
): MoveItem[] {
  const taken = new Set(except.map(({ shard }) => shard));
  const items = world.state.shards
    .filter((shard) => !taken.has(shard.id) && replicasOf(shard).every(({ node }) => node !== to))
    .flatMap(({ id, primary, backups: [backup] }) => {
      const from = what === "primary" ? primary : backup;
      return from === undefined ? [] : [{ shard: id, from, to: world.member(to) }];
    });
  expect(items.length).toBeGreaterThanOrEqual(count);
  return items.slice(0, count);
}

function rebalance(world: World, items: readonly MoveItem[]): void {
  world.commit({ kind: "begin-moves", items, together: true, parent: 0, reason: "test" });
}

function areDone(world: World, items: readonly MoveItem[]): boolean {
  return items.every(({ shard, from, to }) => {
    const nodes = replicasOf(world.shard(shard)).map(({ node }) => node);
    return nodes.includes(to.node) && !nodes.includes(from.node);
  });
}

/** Every joining replica catches up immediately, except on one node. */
function catchUpExcept(world: World, fullNode: string): void {
  for (const shard of world.state.shards) {
    const ready = shard.joining.filter(({ node }) => node !== fullNode);
    if (ready.length === 0 || shard.primary === undefined) continue;
    const inSync = [...shard.inSync, ...ready];
    const { primary: by } = shard;
    world.commit({ kind: "change-in-sync", expect: expectationOf(shard), by, inSync });
  }
}

describe("move pacing", () => {
  it("drains one replica at a time and pauses for as long as each move took", () => {
    const copyingMs = 200;
    const world = World.serving({ nodes: 5, shards: 20 });
    world.proposed.length = 0;
    const count = replicasOn(world, "n2");
    world.commit({ kind: "begin-drain", node: world.member("n2"), reason: "test" });
    world.run(30_000, () => {
      const last = joins(world).at(-1)?.at ?? world.now;
      const isCopying = world.state.shards.some(({ joining }) => joining.length > 0);
      world.catchesUp = isCopying && world.now - last >= copyingMs;
      return replicasOn(world, "n2") === 0;
    });
    expect(replicasOn(world, "n2")).toBe(0);
    const started = joins(world);
    expect(started.map((one) => one.count)).toEqual(Array.from({ length: count }, () => 1));
    const intervals = started.slice(1).map(({ at }, k) => at - (started[k]?.at ?? 0));
    expect(Math.min(...intervals)).toBeGreaterThanOrEqual(2 * copyingMs);
    expect(Math.max(...intervals)).toBeLessThan(4 * copyingMs);
  });

  it("starts individually requested moves immediately", () => {
    const world = World.serving({ nodes: 6, shards: 24 });
    world.proposed.length = 0;
    const moveItem = (from: string, to: string): MoveItem => {
      const shard = world.state.shards.find(
        (one) => one.primary?.node === from && replicasOf(one).every(({ node }) => node !== to),
      );
      if (shard === undefined) throw new Error(`${from} has no primary that could move to ${to}`);
      return { shard: shard.id, from: world.member(from), to: world.member(to) };
    };
    for (const item of [moveItem("n1", "n2"), moveItem("n3", "n4"), moveItem("n5", "n6")]) {
      const [items, reason] = [[item], "test"];
      world.commit({ kind: "begin-moves", items, together: false, parent: 0, reason });
    }
    world.run(50);
    expect(joins(world).reduce((sum, { count }) => sum + count, 0)).toBe(3);
  });

  it("runs two requested catch-ups at a time, and starts the next during handovers", () => {
    const world = World.serving({ nodes: 6, shards: 24 });
    const items = world.state.shards
      .filter(({ primary }) => primary?.node === "n1")
      .filter((shard) => replicasOf(shard).every(({ node }) => node !== "n6"))
      .flatMap(({ id, primary: from }) =>
        from ? [{ shard: id, from, to: world.member("n6") }] : [],
      );
    expect(items.length).toBeGreaterThan(2);
    world.catchesUp = false;
    for (const item of items) {
      const [one, reason] = [[item], "test"];
      world.commit({ kind: "begin-moves", items: one, together: false, parent: 0, reason });
    }
    const joiningCount = () =>
      world.state.shards.filter(({ joining }) => joining.length > 0).length;
    world.run(200);
    expect(joiningCount()).toBe(2);
    world.catchesUp = true;
    world.run(10_000, () => areDone(world, items));
    expect(areDone(world, items)).toBe(true);
  });

  it("is delayed by a full node once, not by every move to it", () => {
    const world = World.serving({ nodes: 6, shards: 24 });
    const stuck = movesTo(world, "n6", { what: "backup", count: 5 });
    const possible = movesTo(world, "n5", { what: "backup", count: 3, except: stuck });
    rebalance(world, [...stuck, ...possible]);
    world.catchesUp = false;
    const from = world.now;
    world.run(100_000, () => {
      catchUpExcept(world, "n6");
      return areDone(world, possible);
    });
    expect(areDone(world, possible)).toBe(true);
    expect(world.now - from).toBeLessThan(35_000);
  });

  it("does not wait for a target in backoff", () => {
    const world = World.serving({ nodes: 7, shards: 28 });
    const first = movesTo(world, "n2", { what: "primary", count: 1 });
    const second = movesTo(world, "n4", { what: "primary", count: 1, except: first });
    rebalance(world, [...first, ...second]);
    world.catchesUp = false;
    world.run(50);
    const draining = { node: world.member("n2"), state: "DRAINING", resting: true } as const;
    expect(world.commit({ kind: "set-node-state", ...draining, reason: "test" }).ok).toBe(true);
    world.catchesUp = true;
    world.run(5000, () => areDone(world, second));
    expect(areDone(world, second)).toBe(true);
  });

  it("prioritizes a drain over the remaining moves of a rebalance", () => {
    const world = World.serving({ nodes: 7, shards: 70 });
    const items = movesTo(world, "n7", { what: "backup", count: 30 });
    const others = items.filter(({ shard }) =>
      replicasOf(world.shard(shard)).every(({ node }) => node !== "n1"),
    );
    rebalance(world, items);
    world.run(100);
    world.commit({ kind: "begin-drain", node: world.member("n1"), reason: "test" });
    world.run(60_000, () => replicasOn(world, "n1") === 0);
    expect(replicasOn(world, "n1")).toBe(0);
    expect(others.length).toBeGreaterThan(10);
    expect(others.filter((item) => areDone(world, [item])).length).toBeLessThan(5);
  });
});
