// Draining and planned handovers as the leader drives them.
import { describe, expect, it } from "vitest";
import { departureBatchSize } from "../../../../src/core/control/leader/placement/departures.js";
import { expectationOf } from "../../../../src/model/shard-map.js";
import { World } from "./coordinator-world.js";

function primariesOn(world: World, name: string): number[] {
  return world.state.shards.filter((one) => one.primary?.node === name).map(({ id }) => id);
}

/** Begins one handover of shard 0 to its backup, as the admin service does. */
function begin(world: World) {
  const shard = world.shard(0);
  const to = shard.backups[0];
  const from = shard.primary;
  if (to === undefined || from === undefined) throw new Error("shard 0 has one backup");
  const result = world.commit({
    kind: "begin-hand-over",
    items: [{ expect: expectationOf(shard), to }],
    reason: "asked",
  });
  return { shard, to, from: world.node(from.node), operation: result.ok ? result.value : 0 };
}

describe("a node that is shutting down", () => {
  it("is drained once and hands over all shards without failover or data loss", () => {
    const world = World.serving({ shards: 12 });
    const before = primariesOn(world, "n1").length;
    expect(before).toBeGreaterThan(1);
    const from = world.now;
    world.node("n1").leaving = true;
    world.node("n1").leaseHolder.expedite();
    world.run(1000, () => primariesOn(world, "n1").length === 0);
    expect(world.now - from).toBeLessThan(500);
    expect(world.commands("set-node-state", from)).toHaveLength(1);
    expect(world.commands("transfer", from).flatMap(({ items }) => items)).toHaveLength(before);
    expect(world.commands("failover", from)).toEqual([]);
    expect(world.state.losses).toEqual([]);
    expect(world.allShardsServing()).toBe(true);
    const counts = ["n2", "n3"].map((node) => primariesOn(world, node).length);
    expect(Math.abs((counts[0] ?? 0) - (counts[1] ?? 0))).toBeLessThan(before);
  });

  it("hands over a few shards at a time, and stays in sync until it has no primaries", () => {
    const world = World.serving({ shards: 60 });
    const primaryCount = primariesOn(world, "n1").length;
    world.node("n1").leaving = true;
    world.node("n1").leaseHolder.expedite();
    let max = 0;
    world.run(2000, () => {
      const inFlight = world.state.shards.filter(({ pendingOp }) => pendingOp !== undefined);
      max = Math.max(max, inFlight.length);
      if (primariesOn(world, "n1").length === 0) return true;
      expect(world.messages("drop-request")).toEqual([]);
      return false;
    });
    expect(primariesOn(world, "n1")).toEqual([]);
    expect(max).toBe(departureBatchSize(primaryCount));
    expect(max).toBeLessThan(primaryCount / 3);
    world.run(1000);
    expect(world.messages("drop-request")).not.toEqual([]);
  });

  it("with a shard's only replica waits for another to join first", () => {
    const world = World.serving({ shards: 6, settings: { copies: 1 } });
    world.node("n1").leaving = true;
    world.run(2000, () => primariesOn(world, "n1").length === 0);
    expect(primariesOn(world, "n1")).toEqual([]);
    expect(world.state.losses).toEqual([]);
  });

  it("that surrenders its lease before it is empty is failed over immediately", () => {
    const world = World.serving({ shards: 12 });
    world.node("n1").leaving = true;
    world.node("n1").releases = false;
    world.run(200);
    const from = world.now;
    world.node("n1").leaseHolder.relinquish();
    world.run(400, () => primariesOn(world, "n1").length === 0);
    expect(primariesOn(world, "n1")).toEqual([]);
    expect(world.now - from).toBeLessThan(200);
  });
});

describe("a handover", () => {
  it("repeats its request until the primary releases", () => {
    const world = World.serving();
    const { shard, from, operation, to } = begin(world);
    const { shard: id, epoch } = { shard: shard.id, epoch: shard.epoch };
    from.releases = false;
    world.run(1000);
    const requests = world.messages("release-request");
    expect(requests.length).toBeGreaterThan(3);
    expect(requests.length).toBeLessThan(7);
    for (const { to: receiver, message } of requests) {
      expect(receiver).toBe(from.id);
      expect(message.items).toEqual([{ shard: id, epoch, operation, to }]);
    }
    from.releases = true;
    world.run(300);
    expect(world.shard(0)).toMatchObject({ primary: to, takeover: "clean", pendingOp: undefined });
  });

  it("is completed only by the leader that received the release ⚑", () => {
    const world = World.serving();
    const { from, to } = begin(world);
    world.holdProposals = true;
    world.run(400, () => world.heldProposals.length > 0);
    expect(world.heldProposals).toMatchObject([{ command: { kind: "transfer" } }]);
    from.canSend = false;
    world.holdProposals = false;
    world.electLeader();
    const electedAt = world.now + 1;
    world.run(600);
    expect(world.commands("transfer", electedAt)).toEqual([]);
    from.canSend = true;
    world.run(300);
    expect(world.commands("transfer", electedAt)).toHaveLength(1);
    expect(world.shard(0).primary).toEqual(to);
  });

  it("is aborted if the release times out, and the primary serves at a new epoch", () => {
    const world = World.serving();
    const { shard, from } = begin(world);
    from.releases = false;
    world.run(3500, () => world.shard(0).epoch !== shard.epoch);
    expect(world.commands("abort-hand-over")).toHaveLength(1);
    expect(world.shard(0).primary).toEqual(shard.primary);
    world.run(50);
    expect(world.servers(0)).toEqual([from.id]);
  });

  it("is aborted when its target falls out of sync, released or not", () => {
    const world = World.serving();
    const { shard, to, from } = begin(world);
    from.canReceive = true;
    world.catchesUp = false;
    world.commit({
      kind: "change-in-sync",
      expect: expectationOf(world.shard(0)),
      by: from.member,
      inSync: [from.member],
    });
    world.run(100);
    expect(world.commands("transfer")).toEqual([]);
    expect(world.commands("abort-hand-over")).toHaveLength(1);
    expect(world.shard(0).epoch).toBeGreaterThan(shard.epoch);
    expect(world.shard(0).inSync).not.toContainEqual(to);
  });

  it("ends by a failover when the primary dies, released or not", () => {
    const world = World.serving();
    const { from, operation, to } = begin(world);
    from.releases = false;
    world.run(100);
    from.alive = false;
    world.run(2000);
    expect(world.shard(0).primary).toEqual(to);
    expect(world.state.operations.get(operation)?.phase).toBe("superseded");
  });

  it("is not aborted by a new leader that has no heartbeat from the target yet", () => {
    const world = World.serving();
    const { to, from } = begin(world);
    from.releases = false;
    world.run(100);
    world.electLeader();
    world.node(to.node).canSend = false;
    world.run(300);
    expect(world.commands("abort-hand-over")).toEqual([]);
  });
});

describe("a release", () => {
  it("waits out the previous primary's lease, since the handover target will not ⚑", () => {
    const world = World.serving({ shards: 1, settings: { copies: 3, leaseWaitMs: 4000 } });
    world.node(world.shard(0).primary?.node ?? "").alive = false;
    world.run(2000, () => world.commands("failover").length > 1);
    const second = world.shard(0).primary;
    world.run(300);
    expect(world.servers(0)).toEqual([]);
    const { operation } = begin(world);
    world.run(1500);
    expect(world.state.operations.get(operation)?.phase).toBe("releasing");
    expect(world.commands("transfer")).toEqual([]);
    expect(world.shard(0).primary).toEqual(second);
  });
});
