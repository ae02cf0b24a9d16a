// Primaries return to nodes after a brief outage, unless they were moved deliberately.
import { describe, expect, it } from "vitest";
import { nodeId, type ShardId } from "../../../../../src/model/ids.js";
import { World } from "../coordinator-world.js";

const settings = { copies: 3 };

function servingCluster(shards = 30): World {
  const world = World.serving({ shards, settings, isNew: true });
  world.run(6000);
  return world;
}

function primaryCounts(world: World): number[] {
  return ["n1", "n2", "n3"].map(
    (name) => world.state.shards.filter(({ primary }) => primary?.node === name).length,
  );
}

/** Pauses a node for longer than its lease, then resumes it. */
function pause(world: World, name: string): void {
  const node = world.node(name);
  [node.canSend, node.canReceive] = [false, false];
  world.run(2500);
  [node.canSend, node.canReceive] = [true, true];
  world.run(1000);
}

function handOver(world: World, shard: number, to: string, relieves?: boolean): void {
  const request = { shard: shard as ShardId, to: nodeId(to), reason: "asked", relieves };
  expect(world.commit({ kind: "hand-over-shard", ...request }).ok).toBe(true);
  world.run(1000, () => world.shard(shard).primary?.node === to);
  expect(world.shard(shard).primary?.node).toBe(to);
}

/** Hands all of one node's primaries to another. */
function handAllOver(world: World, from: string, to: string, relieves?: boolean): void {
  for (const { id, primary } of world.state.shards) {
    if (primary?.node === from) handOver(world, id, to, relieves);
  }
}

describe("the primary role", () => {
  it("returns to a node after a stall, using only handovers", () => {
    const world = servingCluster();
    pause(world, "n2");
    expect(primaryCounts(world)[1]).toBe(0);
    const from = world.now;
    world.run(30_000);
    expect(primaryCounts(world)).toEqual([10, 10, 10]);
    expect(world.commands("failover", from)).toEqual([]);
    expect(world.commands("change-copies", from)).toEqual([]);
  });

  it("moves one shard at a time", () => {
    const world = servingCluster();
    pause(world, "n2");
    let peak = 0;
    world.run(30_000, () => {
      const inFlight = world.state.shards.filter(({ pendingOp }) => pendingOp !== undefined);
      peak = Math.max(peak, inFlight.length);
      return false;
    });
    expect(peak).toBe(1);
  });

  it("returns to a flapping node with increasing delay", () => {
    const world = servingCluster();
    const waits = [1, 2, 3].map(() => {
      pause(world, "n2");
      const from = world.now;
      world.run(60_000, () => primaryCounts(world)[1] !== 0);
      return world.now - from;
    });
    expect(waits[1]).toBeGreaterThan(1.5 * (waits[0] ?? 0));
    expect(waits[2]).toBeGreaterThan(1.5 * (waits[1] ?? 0));
  });

  it.each([undefined, true])("stays where it was deliberately moved (offload: %s)", (relieves) => {
    const world = servingCluster();
    handAllOver(world, "n2", "n3", relieves);
    const expected = primaryCounts(world);
    expect(expected[1]).toBe(0);
    world.run(60_000);
    expect(primaryCounts(world)).toEqual(expected);
    world.electLeader();
    world.run(60_000);
    expect(primaryCounts(world)).toEqual(expected);
  });

  it.each([4, 10])("counts %i manual handovers towards a returned node's share", (count) => {
    const world = servingCluster();
    const own = world.state.shards.filter(({ primary }) => primary?.node === "n2");
    pause(world, "n2");
    for (const { id } of own.slice(0, count)) handOver(world, id, "n2");
    world.run(30_000);
    expect(primaryCounts(world)).toEqual([10, 10, 10]);
  });

  it("is rebalanced once the placement request is withdrawn", () => {
    const world = servingCluster();
    const before = world.state.shards.map(({ primary }) => primary?.node);
    handOver(world, 0, before[0] === "n1" ? "n2" : "n1");
    expect(world.shard(0).chosen).toEqual({ over: before[0], why: "asked" });
    handOver(world, 0, before[0] ?? "");
    expect(world.shard(0).chosen).toBeUndefined();
  });
});
