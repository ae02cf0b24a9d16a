// How the leader maintains the replication factor by adding and dropping replicas.
import { describe, expect, it } from "vitest";
import { replicasOf } from "../../../../src/model/shard-map.js";
import { World } from "./coordinator-world.js";

function replicasOn(world: World, name: string): number[] {
  return world.state.shards
    .filter((shard) => replicasOf(shard).some(({ node }) => node === name))
    .map(({ id }) => id);
}

describe("replicas", () => {
  it("of a dead node are rebuilt elsewhere in one batch after a grace period", () => {
    const world = World.serving({ nodes: 4, shards: 12 });
    const lost = replicasOn(world, "n1").length;
    const from = world.now;
    world.node("n1").alive = false;
    world.run(1500);
    expect(world.commands("change-copies", from)).toEqual([]);
    world.run(1000);
    const joined = world.commands("change-copies", from).flatMap(({ items }) => items);
    expect(joined.filter(({ join }) => join.length > 0)).toHaveLength(lost);
    world.run(1500);
    for (const shard of world.state.shards) {
      expect(shard.inSync).toHaveLength(2);
      expect(shard.inSync.map(({ node }) => node)).not.toContain("n1");
    }
  });

  it("of a node that comes back in time stay where they are", () => {
    const world = World.serving({ nodes: 4, shards: 12 });
    const before = replicasOn(world, "n1");
    const from = world.now;
    world.node("n1").canSend = false;
    world.run(1400);
    world.node("n1").canSend = true;
    world.run(2500);
    expect(world.commands("change-copies", from)).toEqual([]);
    expect(replicasOn(world, "n1")).toEqual(before);
    for (const shard of world.state.shards) expect(shard.inSync).toHaveLength(2);
  });

  it("of a restarted node are dropped and rebuilt immediately", () => {
    const world = World.serving({ shards: 12 });
    world.start("n1");
    world.run(1000);
    expect(world.allShardsServing()).toBe(true);
    for (const shard of world.state.shards) expect(shard.inSync).toHaveLength(2);
  });

  it("are not requested when no node can hold them", () => {
    const world = World.serving({ nodes: 2, shards: 4, settings: { copies: 3 } });
    const from = world.now;
    world.run(2000);
    expect(world.commands("change-copies", from)).toEqual([]);
    for (const shard of world.state.shards) expect(shard.inSync).toHaveLength(2);
  });
});

describe("surplus replicas", () => {
  it("leave the in-sync set and are then dropped when a replaced replica returns", () => {
    const world = World.serving({ nodes: 3, shards: 6 });
    world.node("n1").canSend = false;
    world.run(4000);
    for (const shard of world.state.shards) expect(shard.inSync).toHaveLength(2);
    world.node("n1").canSend = true;
    world.run(4000);
    for (const shard of world.state.shards) {
      const loss = world.state.losses.find((one) => one.shard === shard.id);
      expect(shard.inSync).toHaveLength(2);
      expect(replicasOf(shard).length, `shard ${shard.id}, loss ${loss?.lostCount}`).toBe(2);
    }
  });

  it("of a deposed primary stay listed until it returns to report its losses ⚑", () => {
    const world = World.serving({ nodes: 3, shards: 6 });
    const n1 = world.member("n1");
    const primaryShards: number[] = world.state.shards
      .filter((one) => one.primary?.node === "n1")
      .map(({ id }) => id);
    world.node("n1").alive = false;
    world.run(6000);
    for (const id of primaryShards) {
      expect(world.shard(id).inSync).toHaveLength(2);
      expect(world.shard(id).backups).toContainEqual(n1);
    }
    const rest = replicasOn(world, "n1").filter((id) => !primaryShards.includes(id));
    expect(rest).toEqual([]);
  });

  it("are never dropped below the replication factor of in-sync replicas", () => {
    const world = World.serving({ nodes: 4, shards: 8, settings: { copies: 3 } });
    const from = world.now;
    world.node("n4").canSend = false;
    world.run(5000);
    world.node("n4").canSend = true;
    world.run(200);
    for (let step = 0; step < 200; step++) {
      world.run(25);
      for (const shard of world.state.shards) expect(shard.inSync.length).toBeGreaterThanOrEqual(3);
    }
    // Another replica was built during the partition, so one is now surplus.
    expect(world.messages("drop-request", from)).not.toHaveLength(0);
  });
});

describe("replicas of a process that is shutting down", () => {
  it("leave the in-sync sets while it still acknowledges, so that no write waits for them later", () => {
    const world = World.serving({ nodes: 3, shards: 6 });
    const held = replicasOn(world, "n1");
    const failovers = world.commands("failover").length;
    world.node("n1").leaving = true;
    world.run(1500);
    expect(held).not.toEqual([]);
    for (const shard of world.state.shards) {
      expect(shard.primary?.node).not.toBe("n1");
      expect(shard.inSync.map(({ node }) => node)).not.toContain("n1");
      expect(shard.inSync).not.toEqual([]);
    }
    expect(world.commands("failover")).toHaveLength(failovers);
  });
});
