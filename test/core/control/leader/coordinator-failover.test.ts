// Leader-driven failover: detection, lease freeze, position queries, fencing and the successor's
// wait.
import { describe, expect, it } from "vitest";
import type { Sequence } from "../../../../src/model/ids.js";
import { maxLeaseDuration } from "../../../../src/model/settings.js";
import { World, type WorldOptions } from "./coordinator-world.js";

/** A cluster whose leader has been elected for longer than one lease duration. */
function stableCluster(options: WorldOptions = {}): World {
  const world = World.serving(options);
  expect(world.allShardsServing()).toBe(true);
  expect(world.commands("failover")).toHaveLength(1);
  return world;
}

function primariesOn(world: World, name: string): number[] {
  return world.state.shards.filter((one) => one.primary?.node === name).map(({ id }) => id);
}

describe("a node that dies", () => {
  it("is fenced and loses all its shards in one entry, and all serve again within two leases", () => {
    const world = stableCluster({ shards: 12 });
    const lost = primariesOn(world, "n1");
    const dead = world.member("n1");
    world.node("n1").alive = false;
    const diedAt = world.now;
    world.run(2000, () =>
      world.state.shards.every((shard) => world.servers(shard.id).length === 1),
    );
    expect(world.now - diedAt).toBeLessThan(1500);
    const commands = world.commands("failover", diedAt);
    expect(commands).toHaveLength(1);
    expect(commands[0]?.fence).toEqual(dead);
    expect(commands[0]?.items.map(({ expect: { shard } }) => shard)).toEqual(lost);
    expect(commands[0]?.reason).toContain("n1");
    expect(world.state.nodes.get(dead.node)?.state).toBe("FENCED");
  });

  it("is not suspected until it has missed heartbeats for a full lease", () => {
    const world = stableCluster();
    world.node("n1").canSend = false;
    const last =
      world
        .messages("confirmation")
        .filter(({ to }) => to === "n1")
        .at(-1)?.at ?? 0;
    world.run(1500, () => world.commands("failover").length > 1);
    expect(world.now - last).toBeGreaterThanOrEqual(1000);
    expect(world.now - last).toBeLessThan(1100);
  });

  it("without shards is fenced too, so that its replicas are rebuilt elsewhere", () => {
    const world = stableCluster({ shards: 1 });
    const backup = world.shard(0).backups[0];
    expect(backup).toBeDefined();
    if (backup === undefined) return;
    world.node(backup.node).alive = false;
    const diedAt = world.now;
    world.run(3000);
    expect(world.commands("failover", diedAt)).toMatchObject([{ fence: backup, items: [] }]);
    expect(world.shard(0).inSync).toHaveLength(2);
    expect(world.shard(0).inSync).not.toContainEqual(backup);
  });

  it("together with another is replaced by two entries, one for each", () => {
    const world = stableCluster({ nodes: 5, shards: 20, settings: { copies: 3 } });
    world.node("n1").alive = false;
    world.node("n2").alive = false;
    const diedAt = world.now;
    world.run(1500);
    const fences = world.commands("failover", diedAt).map(({ fence }) => fence?.node);
    expect(fences.filter((node) => node !== undefined).sort()).toEqual(["n1", "n2"]);
    world.run(1000);
    expect(primariesOn(world, "n1").length + primariesOn(world, "n2").length).toBe(0);
  });
});

describe("the lease freeze", () => {
  it("denies a lease to a suspect whose heartbeat arrives during its failover ⚑", () => {
    const world = stableCluster();
    const suspect = world.node("n1");
    suspect.canSend = false;
    world.holdProposals = true;
    world.run(1300, () => world.heldProposals.length > 0);
    expect(world.heldProposals).toHaveLength(1);
    suspect.canSend = true;
    const from = world.now + 1;
    world.run(400);
    expect(world.messages("confirmation", from).filter(({ to }) => to === "n1")).toEqual([]);
    expect(world.messages("confirmation", from).length).toBeGreaterThan(0);
    for (const proposal of world.heldProposals) world.endProposal(proposal);
    expect(world.state.nodes.get(suspect.id)?.state).toBe("FENCED");
  });

  it("ends if the suspect sends a heartbeat before anything is proposed", () => {
    const world = stableCluster();
    const [shard] = primariesOn(world, "n1");
    const suspect = world.node("n1");
    for (const node of world.nodes.values()) node.reportsPositions = false;
    suspect.canSend = false;
    world.run(1300, () => world.messages("position-query").length > 0);
    suspect.canSend = true;
    world.run(400);
    expect(world.commands("failover")).toHaveLength(1);
    expect(world.servers(shard ?? -1)).toEqual(["n1"]);
  });

  it("covers the in-flight round of the heartbeat that surrendered the lease ⚑", () => {
    const world = stableCluster();
    const from = world.now;
    world.holdReads = true;
    world.holdProposals = true;
    world.node("n1").leaseHolder.relinquish();
    world.sendHeartbeats();
    expect(world.heldProposals).toMatchObject([{ command: { fence: { node: "n1" } } }]);
    // A round does not start immediately after the previous one.
    world.run(75);
    expect(world.heldReads.length).toBeGreaterThan(0);
    world.endHeldReads();
    expect(world.messages("confirmation", from).filter(({ to }) => to === "n1")).toEqual([]);
  });
});

describe("the choice of a successor", () => {
  it("picks the highest reported position", () => {
    const world = stableCluster({ nodes: 3, shards: 1, settings: { copies: 3 } });
    const shard = world.shard(0);
    const [first, second] = shard.backups;
    if (first === undefined || second === undefined) throw new Error("two backups");
    world.node(first.node).positions.set(shard.id, 90);
    world.node(second.node).positions.set(shard.id, 95);
    world.node(shard.primary?.node ?? "").alive = false;
    world.run(1500);
    expect(world.shard(0).primary).toEqual(second);
    expect(world.state.losses).toMatchObject([{ from: shard.primary, keptThrough: 95 }]);
  });

  it("retries when no replica responds, instead of assuming that all are dead", () => {
    const world = stableCluster();
    for (const node of world.nodes.values()) node.reportsPositions = false;
    world.node("n1").alive = false;
    world.run(1300);
    const rounds = world.messages("position-query").map(({ message }) => message.round);
    expect(new Set(rounds).size).toBeGreaterThan(1);
    expect(world.commands("failover")).toHaveLength(1);
    for (const node of world.nodes.values()) node.reportsPositions = true;
    world.run(200);
    expect(primariesOn(world, "n1")).toEqual([]);
  });

  it("ignores responses from older rounds and other terms ⚑", () => {
    const world = stableCluster({ shards: 1 });
    const shard = world.shard(0);
    for (const node of world.nodes.values()) node.reportsPositions = false;
    world.node(shard.primary?.node ?? "").alive = false;
    world.run(
      1500,
      () => new Set(world.messages("position-query").map((m) => m.message.round)).size > 1,
    );
    const query = world.messages("position-query")[0];
    const last = world.messages("position-query").at(-1);
    if (query === undefined || last === undefined) throw new Error("no query");
    const response = {
      kind: "position-answer",
      incarnation: world.member(query.to).incarnation,
      answers: [
        {
          shard: shard.id,
          epoch: shard.epoch,
          tailEpoch: shard.epoch,
          position: 1 as Sequence,
          staged: false,
        },
      ],
    } as const;
    const { round, term } = last.message;
    world.coordinator.receive(
      query.to,
      { ...response, term, round: query.message.round },
      world.now,
    );
    world.coordinator.receive(
      query.to,
      { ...response, term: (term - 1) as never, round },
      world.now,
    );
    const stale = { ...response, incarnation: 0 as never };
    world.coordinator.receive(query.to, { ...stale, term, round }, world.now);
    world.pump();
    expect(world.commands("failover")).toHaveLength(1);
    world.coordinator.receive(query.to, { ...response, term, round }, world.now);
    world.pump();
    expect(world.commands("failover")).toHaveLength(2);
  });
});

describe("the wait of a new primary", () => {
  it("is the rest of the old primary's lease, sent with the next confirmation", () => {
    const world = stableCluster();
    const [shard] = primariesOn(world, "n1");
    const lastConfirmed = world
      .messages("confirmation")
      .filter(({ to }) => to === "n1")
      .at(-1);
    world.node("n1").alive = false;
    world.run(1500, () => world.commands("failover").length > 1);
    const failedAt = world.now;
    world.run(400, () => world.servers(shard ?? -1).length > 0);
    const leaseEnd = (lastConfirmed?.at ?? 0) + maxLeaseDuration(world.state.settings);
    expect(world.now).toBeGreaterThanOrEqual(leaseEnd);
    expect(world.now - failedAt).toBeLessThan(200);
  });

  it("defaults to a full lease if no confirmation specifies it", () => {
    const world = stableCluster();
    const [shard] = primariesOn(world, "n1");
    world.node("n1").alive = false;
    world.isDropped = (_, message) =>
      message.kind === "confirmation" && message.serveAfter.length > 0;
    world.run(1500, () => world.commands("failover").length > 1);
    world.isDropped = (_, message) => message.kind === "confirmation";
    world.run(900);
    expect(world.servers(shard ?? -1)).toEqual([]);
    world.isDropped = () => false;
    world.run(400);
    expect(world.servers(shard ?? -1)).toHaveLength(1);
  });

  it("covers every primary since the last clean takeover, even one that died waiting ⚑", () => {
    const world = stableCluster({
      nodes: 3,
      shards: 1,
      settings: { copies: 3, leaseWaitMs: 4000 },
    });
    const first = world.node(world.shard(0).primary?.node ?? "");
    const lastConfirmed = world
      .messages("confirmation")
      .filter(({ to }) => to === first.id)
      .at(-1);
    first.alive = false;
    world.run(2000, () => world.commands("failover").length > 1);
    const second = world.node(world.shard(0).primary?.node ?? "");
    expect(second.id).not.toBe(first.id);
    // The node relinquishes its lease immediately, so there is no need to wait for it.
    second.leaseHolder.relinquish();
    world.run(600, () => world.commands("failover").length > 2);
    const third = world.node(world.shard(0).primary?.node ?? "");
    expect([first.id, second.id]).not.toContain(third.id);
    world.run(6000, () => world.servers(0).length > 0);
    const leaseEnd = (lastConfirmed?.at ?? 0) + maxLeaseDuration(world.state.settings);
    expect(world.servers(0)).toEqual([third.id]);
    expect(world.now).toBeGreaterThanOrEqual(leaseEnd);
  });
});

describe("a new leader", () => {
  it("waits a full lease before any non-cooperative failover ⚑", () => {
    const world = stableCluster();
    world.node("n1").alive = false;
    world.run(700);
    world.electLeader();
    const electedAt = world.now;
    world.run(2000, () => world.commands("failover").length > 1);
    expect(world.now - electedAt).toBeGreaterThanOrEqual(maxLeaseDuration(world.state.settings));
    expect(world.now - electedAt).toBeLessThan(maxLeaseDuration(world.state.settings) + 300);
  });

  it("lets no promoted replica serve until a full lease after the election ⚑", () => {
    const world = stableCluster();
    const [shard] = primariesOn(world, "n1");
    // The node relinquishes to the new leader, which does not know the old leader's grants.
    world.electLeader();
    const electedAt = world.now;
    world.node("n1").leaseHolder.relinquish();
    world.node("n1").canReceive = false;
    world.run(2500, () => world.servers(shard ?? -1).some((node) => node !== "n1"));
    expect(world.now - electedAt).toBeGreaterThanOrEqual(maxLeaseDuration(world.state.settings));
  });

  it("ignores heartbeats missed before its election", () => {
    const world = stableCluster();
    world.run(5000);
    world.electLeader();
    world.run(3000);
    expect(world.commands("failover")).toHaveLength(1);
    expect(world.allShardsServing()).toBe(true);
  });
});

describe("a slow leader", () => {
  it("does not fence healthy nodes when its own tick is late ⚑", () => {
    const world = stableCluster();
    world.now = (world.now + 30_000) as never;
    world.coordinator.tick(world.now);
    world.pump();
    world.run(500);
    expect(world.commands("failover")).toHaveLength(1);
  });

  it("fences no node while its heartbeat rounds fail ⚑", () => {
    const world = stableCluster();
    world.holdReads = true;
    for (const node of world.nodes.values()) node.canSend = false;
    world.run(3000);
    world.endHeldReads("aborted");
    world.holdReads = false;
    for (const node of world.nodes.values()) node.canSend = true;
    world.run(500);
    expect(world.commands("failover")).toHaveLength(1);
  });
});

describe("surrendering a lease", () => {
  it("fails over at once, and the successor waits for nothing", () => {
    const world = stableCluster();
    const [shard] = primariesOn(world, "n1");
    const from = world.now;
    world.node("n1").leaseHolder.relinquish();
    world.run(400, () => world.servers(shard ?? -1).length > 0);
    expect(world.servers(shard ?? -1)).not.toEqual(["n1"]);
    expect(world.now - from).toBeLessThan(200);
    world.run(1000);
    expect(world.state.nodes.get(world.node("n1").id)?.state).toBe("ACTIVE");
  });

  it("results in a new lease if there is no successor", () => {
    const world = stableCluster({ settings: { copies: 1 } });
    const [shard] = primariesOn(world, "n1");
    world.node("n1").leaseHolder.relinquish();
    world.run(100);
    expect(world.servers(shard ?? -1)).toEqual(["n1"]);
    expect(world.commands("failover")).toHaveLength(1);
  });

  it("twice within a minute drains the node, until it kept its lease for a minute", () => {
    const world = stableCluster();
    const node = world.node("n1");
    const state = () => world.state.nodes.get(node.id)?.state;
    node.leaseHolder.relinquish();
    world.run(3000);
    expect(state()).toBe("ACTIVE");
    node.leaseHolder.relinquish();
    world.run(1000);
    expect(state()).toBe("DRAINING");
    expect(primariesOn(world, "n1")).toEqual([]);
    world.run(55_000);
    expect(state()).toBe("DRAINING");
    world.run(6000);
    expect(state()).toBe("ACTIVE");
  });

  it("twice drains the node for a minute also when the leader changes meanwhile", () => {
    const world = stableCluster();
    const node = world.node("n1");
    const state = () => world.state.nodes.get(node.id)?.state;
    node.leaseHolder.relinquish();
    world.run(3000);
    node.leaseHolder.relinquish();
    world.run(1000);
    expect(state()).toBe("DRAINING");
    world.electLeader();
    world.run(55_000);
    expect(state()).toBe("DRAINING");
    world.run(8000);
    expect(state()).toBe("ACTIVE");
  });

  it("does not end an operator's drain", () => {
    const world = stableCluster();
    const node = world.node("n1");
    node.leaseHolder.relinquish();
    world.run(3000);
    node.leaseHolder.relinquish();
    world.run(1000);
    const drain = { state: "DRAINING", resting: false, reason: "asked" } as const;
    world.commit({ kind: "set-node-state", node: node.member, ...drain });
    world.run(70_000);
    expect(world.state.nodes.get(node.id)?.state).toBe("DRAINING");
  });

  it("drains no more nodes than can be spared", () => {
    const world = stableCluster();
    for (const turn of [1, 2, 3]) {
      for (const node of world.nodes.values()) {
        node.leaseHolder.relinquish();
        world.run(500 * turn);
      }
    }
    const drained = [...world.state.nodes.values()].filter(({ state }) => state === "DRAINING");
    expect(drained).toHaveLength(1);
  });

  it("respects the drain limit when all nodes surrender at once", () => {
    const world = stableCluster();
    for (let turn = 0; turn < 2; turn++) {
      for (const node of world.nodes.values()) node.leaseHolder.relinquish();
      world.run(3000);
    }
    const drained = [...world.state.nodes.values()].filter(({ state }) => state === "DRAINING");
    expect(drained.length).toBeLessThanOrEqual(1);
  });
});
