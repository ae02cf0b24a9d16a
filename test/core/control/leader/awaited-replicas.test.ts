// After a graceful shutdown, a node's replicas stay assigned to it for a while.
import { describe, expect, it } from "vitest";
import { canWaitForRestart } from "../../../../src/core/control/leader/awaited-replicas.js";
import { replicasOf } from "../../../../src/model/shard-map.js";
import { Machine } from "../machine.js";
import { World, type WorldOptions } from "./coordinator-world.js";

function servingCluster(options: WorldOptions = {}): World {
  const world = World.serving({ nodes: 5, shards: 20, ...options });
  world.run(1000);
  world.proposed.length = 0;
  return world;
}

function replicasOn(world: World, name: string): number[] {
  return world.state.shards
    .filter((shard) => replicasOf(shard).some(({ node }) => node === name))
    .map(({ id }) => id);
}

/** The shards that gained a replica on a node that previously had none. */
function rebuiltShards(world: World): number[] {
  return world
    .commands("change-copies")
    .flatMap(({ items }) => items)
    .filter(({ join }) => join.length > 0)
    .map(({ expect: { shard } }) => shard);
}

function isFullyReplicated(world: World): boolean {
  return world.state.shards.every(({ inSync }) => inSync.length === 2);
}

describe("the replicas of a gracefully stopped node", () => {
  it("stay assigned until it returns with them", () => {
    const world = servingCluster();
    const before = replicasOn(world, "n2");
    const checkpoint = world.shutDown("n2");
    expect(checkpoint.copies.map(({ shard }) => shard)).toEqual(before);
    world.run(20_000);
    expect(rebuiltShards(world)).toEqual([]);
    world.start("n2", "store-n2", checkpoint);
    world.run(3000, () => isFullyReplicated(world));
    expect(isFullyReplicated(world)).toBe(true);
    expect(replicasOn(world, "n2")).toEqual(before);
    expect(rebuiltShards(world)).toEqual([]);
  });

  it("are rebuilt elsewhere immediately if it returns without them", () => {
    const world = servingCluster();
    const before = replicasOn(world, "n2");
    world.shutDown("n2");
    world.run(5000);
    world.start("n2");
    world.run(1000);
    expect(rebuiltShards(world).sort((a, b) => a - b)).toEqual(before);
  });

  it("are rebuilt elsewhere after the timeout, and may rejoin until that completes", () => {
    const world = servingCluster();
    const before = replicasOn(world, "n2");
    const checkpoint = world.shutDown("n2");
    world.catchesUp = false;
    world.run(122_000);
    expect(rebuiltShards(world).sort((a, b) => a - b)).toEqual(before);
    expect(replicasOn(world, "n2")).toEqual(before);
    world.start("n2", "store-n2", checkpoint);
    expect(replicasOn(world, "n2")).toEqual(before);
    world.catchesUp = true;
    world.run(10_000);
    for (const shard of world.state.shards) expect(replicasOf(shard)).toHaveLength(2);
  });

  it("get a whole timeout from each new leader", () => {
    const world = servingCluster();
    const from = world.now;
    world.shutDown("n2");
    for (const at of [50_000, 100_000]) {
      world.run(from + at - world.now);
      world.electLeader({ hasFollowed: true });
    }
    world.run(119_000);
    expect(rebuiltShards(world)).toEqual([]);
    world.run(3000);
    expect(rebuiltShards(world)).not.toEqual([]);
  });

  it("are not awaited once it is removed or drained", () => {
    for (const end of ["remove", "drain"]) {
      const world = servingCluster();
      world.shutDown("n2");
      world.run(5000);
      const node = world.member("n2");
      const reason = "test";
      const command =
        end === "drain"
          ? ({ kind: "begin-drain", node, reason } as const)
          : ({ kind: "set-node-state", node, state: "GONE", resting: false, reason } as const);
      expect(world.commit(command)).toMatchObject({ ok: true });
      world.run(3000);
      expect(isFullyReplicated(world), end).toBe(true);
      expect(replicasOn(world, "n2"), end).toEqual([]);
    }
  });

  it("are rebuilt as soon as a second outage leaves only one replica", () => {
    const world = servingCluster();
    world.shutDown("n2");
    world.run(5000);
    const alone = world.state.shards.filter(({ inSync }) => inSync.length === 1);
    expect(alone).not.toEqual([]);
    world.shutDown("n3");
    world.run(1000);
    for (const { id } of alone) expect(world.shard(id).inSync.length).toBe(2);
  });

  it("are rebuilt immediately if writes would be refused without them", () => {
    const world = servingCluster();
    const config = world.state.namespaces.get("default")?.config;
    if (config === undefined) throw new Error("no default namespace");
    const stricter = { ...config, minInSync: 2 };
    const set = { kind: "set-namespace", name: "default", config: stricter } as const;
    expect(world.commit({ ...set, expectVersion: undefined }).ok).toBe(true);
    world.shutDown("n2");
    world.run(2000);
    expect(isFullyReplicated(world)).toBe(true);
  });

  it("are rebuilt elsewhere after a grace period if it crashed", () => {
    const world = servingCluster();
    world.node("n2").alive = false;
    world.run(4000);
    expect(isFullyReplicated(world)).toBe(true);
  });
});

it("need no cold start when two nodes stop in quick succession", () => {
  const world = servingCluster();
  for (const name of ["n2", "n3"]) {
    world.node(name).leaving = true;
    world.node(name).leaseHolder.expedite();
    world.run(50);
  }
  const isSurvivor = (node: string) => node !== "n2" && node !== "n3";
  world.run(3000, () =>
    world.state.shards.every(({ primary }) => primary && isSurvivor(primary.node)),
  );
  for (const name of ["n2", "n3"]) world.node(name).alive = false;
  world.run(5000);
  expect(world.allShardsServing()).toBe(true);
  expect(world.commands("failover").filter(({ items }) => items.some(({ cold }) => cold))).toEqual(
    [],
  );
});

it.each([
  ["a:2", "z", true],
  ["b:1", "z", false],
  ["a:2", "other", false],
])("with a second stop at %s in zone %s, waits: %s", (address, zone, waits) => {
  const machine = new Machine().bootstrap(1);
  const first = machine.register("first", { address: "a:1", zone: "z" });
  const second = machine.register("second", { address, zone });
  machine.register("primary");
  machine.serve(0, "primary", "first");
  const away = new Set([first.node, second.node]);
  const absent = { away, awaited: away, lost: new Set<never>(), mayReturn: new Set<never>() };
  const needs = { replicas: 1, regions: 1 };
  expect(canWaitForRestart(machine.shard(), { needs, absent }, machine.state)).toBe(waits);
});
