// New nodes get their share of shards automatically, once, and without overriding operators.
import { expect, it } from "vitest";
import type { Command } from "../../../../../src/core/control/commands/command.js";
import { expectationOf, replicasOf, type Shard } from "../../../../../src/model/shard-map.js";
import { World, type WorldOptions } from "../coordinator-world.js";

const longMs = 120_000;

function cluster(options: WorldOptions = {}): World {
  return World.serving({ nodes: 3, shards: 24, isNew: true, ...options });
}

function holders(shard: Shard): string[] {
  return replicasOf(shard).map(({ node }) => node);
}

function replicasOn(world: World, node: string): number {
  return world.state.shards.filter((shard) => holders(shard).includes(node)).length;
}

function primariesOn(world: World, node: string): number {
  return world.state.shards.filter(({ primary }) => primary?.node === node).length;
}

function setBalance(world: World, autoBalance: boolean): void {
  const change = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined, autoBalance };
  expect(world.commit({ kind: "change-settings", change }).ok).toBe(true);
}

function settle(world: World): void {
  world.run(longMs, () => {
    const { nodes, inProgress } = world.state;
    return inProgress.size === 0 && [...nodes.values()].every(({ isNewcomer }) => !isNewcomer);
  });
}

/** Moves a node's replica to the first other node that has none, as `cachectl shard move` does. */
function moveManually(world: World, shard: Shard, from: string): string {
  const to = ["n1", "n2", "n3"].find((node) => !holders(shard).includes(node)) ?? "";
  const items = [{ shard: shard.id, from: world.member(from), to: world.member(to) }];
  const command: Command = { kind: "begin-moves", items, together: false, parent: 0, reason: "" };
  expect(world.commit(command).ok).toBe(true);
  world.run(longMs, () => world.state.inProgress.size === 0);
  return to;
}

it.each([4, 6, 12])(
  "grows from 3 to %i nodes, and moves replicas only to the new ones",
  (count) => {
    const world = cluster({ shards: 36 });
    const names = Array.from({ length: count }, (_, at) => `n${at + 1}`);
    for (const name of names.slice(3)) world.start(name);
    settle(world);
    world.run(10_000);
    for (const name of names) {
      expect(Math.abs(replicasOn(world, name) - 72 / count)).toBeLessThanOrEqual(2);
      expect(primariesOn(world, name)).toBeGreaterThan(0);
    }
    const moves = world.proposed.flatMap(({ command }) =>
      command.kind === "begin-moves" ? command.items : [],
    );
    expect(moves.length).toBe(
      names.slice(3).reduce((sum, name) => sum + replicasOn(world, name), 0),
    );
  },
);

it.each([
  [16, 4, 16],
  [16, 5, 64],
  [16, 10, 64],
  [32, 6, 64],
  [64, 16, 64],
  [8, 10, 8],
])("splits %i shards on %i nodes into %i before moving any", (shards, count, expected) => {
  const world = cluster({ shards });
  const names = Array.from({ length: count }, (_, at) => `n${at + 1}`);
  for (const name of names.slice(3)) world.start(name);
  settle(world);
  const widths = world.state.shards.map(({ slots }) => slots.hi - slots.lo + 1);
  expect(widths).toEqual(Array(expected).fill(16_384 / expected));
  const max = Math.max(...names.map((name) => replicasOn(world, name)));
  expect(max).toBeLessThanOrEqual(Math.ceil((1.15 * 2 * expected) / count));
});

it("grows beyond 64 shards, with at most 32 splits at a time", () => {
  const world = cluster({ nodes: 16, shards: 64 });
  world.start("n17");
  world.run(longMs, () => world.state.shards.length > 64 && world.state.inProgress.size === 0);
  expect(world.state.shards).toHaveLength(96);
  world.run(longMs, () => primariesOn(world, "n17") > 0);
  expect(world.state.shards.map(({ slots }) => slots.hi - slots.lo + 1)).toEqual(
    Array(128).fill(128),
  );
});

it("splits nothing for an upgrade, a restart or a new leader", () => {
  const world = cluster({ nodes: 17, shards: 64 });
  world.shutDown("n17");
  world.start("n17");
  world.electLeader();
  world.run(10_000);
  expect([world.state.settings.autoSplit, world.state.shards.length]).toEqual([true, 64]);
});

it("counts only the largest region if every region holds all shards", () => {
  const regions = ["eu", "eu", "eu", "us", "us", "us"];
  const world = cluster({ nodes: 5, shards: 16, regions });
  world.start("n6");
  settle(world);
  expect([world.state.settings.home, world.state.shards.length]).toEqual(["eu", 16]);
});

it.each([17, 24, 31])("leaves the %i shards that an operator chose as they are", (shards) => {
  const world = cluster({ shards });
  for (const name of ["n4", "n5"]) world.start(name);
  settle(world);
  expect([world.state.shards.length, replicasOn(world, "n5") > 3]).toEqual([shards, true]);
});

it("splits nothing for nodes that join while auto_split is off", () => {
  const world = cluster({ shards: 16 });
  const change = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined };
  world.commit({ kind: "change-settings", change: { ...change, autoSplit: false } });
  for (const name of ["n4", "n5", "n6"]) world.start(name);
  settle(world);
  expect([world.state.shards.length, replicasOn(world, "n6") > 3]).toEqual([16, true]);
});

it("rebalances without the splits that an operator cancelled", () => {
  const world = cluster({ shards: 16 });
  for (const name of ["n4", "n5"]) world.start(name);
  world.run(longMs, () => world.state.inProgress.size > 0);
  for (const { id } of [...world.state.inProgress.values()]) {
    world.commit({ kind: "cancel-operation", id, reason: "not now" });
  }
  settle(world);
  expect(world.state.shards.length).toBeLessThan(32);
  expect(replicasOn(world, "n5")).toBeGreaterThan(3);
});

it("does not wait to split a shard whose replica fits nowhere", () => {
  const world = cluster({ nodes: 4, shards: 16 });
  world.catchesUp = false;
  const [shard, by] = [world.shard(0), world.shard(0).primary];
  if (by === undefined) throw new Error("shard 0 has no primary");
  const shrink = {
    kind: "change-in-sync",
    expect: expectationOf(shard),
    by,
    inSync: [by],
  } as const;
  expect(world.commit(shrink).ok).toBe(true);
  const items = [{ expect: expectationOf(world.shard(0)), join: [], drop: shard.backups }];
  expect(world.commit({ kind: "change-copies", items }).ok).toBe(true);
  world.run(40_000);
  expect(world.shard(0).joining).toHaveLength(1);
  world.start("n5");
  const hasProposedMoves = () =>
    world.proposed.some(({ command }) => command.kind === "begin-moves");
  world.run(longMs, hasProposedMoves);
  expect([hasProposedMoves(), world.state.shards.length]).toEqual([true, 61]);
});

it("assigns no shards to a flapping node", () => {
  const world = cluster();
  world.start("n4");
  world.run(3000);
  world.node("n4").alive = false;
  world.run(20_000);
  expect(world.proposed.filter(({ command }) => command.kind === "begin-moves")).toEqual([]);
});

it("assigns shards to a new node only once auto_balance is on", () => {
  const world = cluster();
  setBalance(world, false);
  world.start("n4");
  world.run(20_000);
  expect(replicasOn(world, "n4")).toBe(0);
  setBalance(world, true);
  settle(world);
  expect(replicasOn(world, "n4")).toBeGreaterThanOrEqual(10);
});

it("leaves both settings off in an upgraded cluster", () => {
  const world = World.serving({ nodes: 3, shards: 6 });
  for (const name of ["n1", "n2", "n3"]) {
    world.shutDown(name);
    world.start(name);
    world.run(5000);
  }
  expect(world.state.settings).toMatchObject({ autoBalance: false, autoSplit: false });
  expect(cluster().state.settings).toMatchObject({ autoBalance: true, autoSplit: true });
});

it("leaves replicas and primaries where an operator put them", () => {
  const world = cluster({ shards: 36 });
  const requests = world.state.shards.map((shard) => {
    // Shards 0, 2, … get another primary, the others another backup.
    const from = holders(shard)[shard.id % 2] ?? "";
    return moveManually(world, shard, from);
  });
  for (const name of ["n4", "n5", "n6"]) world.start(name);
  settle(world);
  expect(replicasOn(world, "n6")).toBeGreaterThanOrEqual(6);
  for (const shard of world.state.shards) expect(holders(shard)).toContain(requests[shard.id]);
});

it("does not refill a node that an operator empties after it got its share", () => {
  const world = cluster();
  world.start("n4");
  settle(world);
  for (const shard of world.state.shards) {
    if (holders(shard).includes("n4")) moveManually(world, shard, "n4");
  }
  world.run(20_000);
  expect(replicasOn(world, "n4")).toBe(0);
});

it("does not restart a cancelled operation, even under a new leader", () => {
  const world = cluster();
  world.start("n4");
  world.run(longMs, () => replicasOn(world, "n4") > 1);
  const [{ id = 0 } = {}] = [...world.state.inProgress.values()];
  expect(world.commit({ kind: "cancel-operation", id, reason: "not now" }).ok).toBe(true);
  world.run(3000);
  const replicas = replicasOn(world, "n4");
  world.electLeader();
  world.run(20_000);
  expect(replicasOn(world, "n4")).toBe(replicas);
  expect(replicas).toBeLessThan(6);
});
