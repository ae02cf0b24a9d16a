// The coordinator as a whole: initial placement, cold starts, unfencing, effective namespace
// changes and state divergence.
import { describe, expect, it } from "vitest";
import type { Command } from "../../../../src/core/control/commands/command.js";
import { loadTolerance } from "../../../../src/core/control/leader/placement/placement.js";
import { loadsOf, planRebalance } from "../../../../src/core/control/leader/placement/rebalance.js";
import { maxLeaseDuration } from "../../../../src/model/settings.js";
import { expectationOf } from "../../../../src/model/shard-map.js";
import { World } from "./coordinator-world.js";

describe("initial placement", () => {
  it("installs all shards in one command once the expected nodes join, and adds replicas", () => {
    const world = new World({ nodes: 3, shards: 12 });
    world.electLeader();
    world.run(500);
    expect(world.commands("failover").map(({ items }) => items.length)).toEqual([12]);
    expect(world.allShardsServing()).toBe(true);
    const primaries = new Set(world.state.shards.map((shard) => shard.primary?.node));
    expect([...primaries].sort()).toEqual(["n1", "n2", "n3"]);
    for (const shard of world.state.shards) expect(shard.inSync).toHaveLength(2);
    expect(world.state.losses).toEqual([]);
  });

  it("is balanced, so that adding a node moves only that node's share", () => {
    for (const nodes of [3, 4, 5, 8]) {
      const world = World.serving({ nodes, shards: 64 });
      const counts = [...loadsOf(world.state).values()].map(({ copies }) => copies);
      expect(Math.max(...counts)).toBeLessThanOrEqual(
        Math.ceil(((1 + loadTolerance) * 64 * 2) / nodes),
      );
      expect(planRebalance(world.state), `with ${nodes} nodes: ${counts}`).toEqual([]);
      world.start("new");
      const moves = planRebalance(world.state).filter(({ what }) => what === "copy");
      expect(moves.length).toBeLessThanOrEqual(Math.ceil((64 * 2) / (nodes + 1)));
      expect(new Set(moves.map(({ to }) => to.node))).toEqual(new Set(["new"]));
    }
  });

  it("waits for an expected node only briefly after the last one joined", () => {
    const world = new World({ nodes: 1, shards: 4, expectedNodes: 3 });
    world.electLeader();
    world.run(1000);
    world.start("n2");
    world.run(4900);
    expect(world.commands("failover")).toEqual([]);
    world.run(200);
    expect(world.commands("failover")).toHaveLength(1);
    expect(new Set(world.state.shards.map((shard) => shard.primary?.node)).size).toBe(2);
  });

  it("gives a late initial node its share and adds its memory to the budget", () => {
    const settings = { copies: 2 };
    const world = new World({ nodes: 2, shards: 12, expectedNodes: 3, settings, memoryMb: 64 });
    const budget = () => world.state.namespaces.get("default")?.config.maxBytes;
    world.electLeader();
    world.run(8000);
    expect(budget()).toBe(57 * 2 ** 20);
    world.start("n3");
    world.run(8000);
    const replicas = world.state.shards.filter(({ inSync }) =>
      inSync.some(({ node }) => node === "n3"),
    );
    expect(replicas.length).toBeGreaterThanOrEqual(7);
    expect(budget()).toBe(85 * 2 ** 20);
    // An unexpected node gets no shards until requested, but its memory counts.
    world.start("n4");
    world.run(8000);
    expect(
      world.state.shards.flatMap(({ inSync }) => inSync.map(({ node }) => node)),
    ).not.toContain("n4");
    expect(budget()).toBe(114 * 2 ** 20);
    // The history shows this reason, which must not read like a loss.
    expect(world.commands("begin-moves").at(-1)?.reason).toMatch(/^n\d had too few replicas$/);
  });

  it("preserves an explicitly set budget", () => {
    const world = new World({ nodes: 2, shards: 4, expectedNodes: 2, memoryMb: 64 });
    world.electLeader();
    world.run(3000);
    const config = world.state.namespaces.get("default")?.config;
    if (config === undefined) throw new Error("no default namespace");
    const chosen = { ...config, maxBytes: 20 * 2 ** 20 };
    world.commit({
      kind: "set-namespace",
      name: "default",
      config: chosen,
      expectVersion: undefined,
    });
    world.start("n3");
    world.run(8000);
    expect(world.state.namespaces.get("default")?.config.maxBytes).toBe(20 * 2 ** 20);
  });

  it("assigns nothing to a registered node without heartbeats", () => {
    const world = new World({ nodes: 3, shards: 12 });
    world.node("n2").alive = false;
    world.electLeader();
    world.run(6000);
    const owners = new Set(world.state.shards.flatMap((one) => one.inSync.map(({ node }) => node)));
    expect([...owners].sort()).toEqual(["n1", "n3"]);
  });
});

describe("a restart of all processes", () => {
  it("cold-starts every shard at a higher epoch and reports the loss", () => {
    const world = World.serving({ shards: 12 });
    const before = world.state.shards.map(({ epoch }) => epoch);
    for (const name of ["n1", "n2", "n3"]) world.node(name).alive = false;
    world.run(5000);
    world.electLeader();
    const from = world.now;
    for (const name of ["n1", "n2", "n3"]) world.start(name);
    world.run(2500, () => world.allShardsServing());
    expect(world.now - from).toBeLessThan(maxLeaseDuration(world.state.settings) + 300);
    expect(world.commands("failover", from).map(({ items }) => items.length)).toEqual([12]);
    for (const [id, epoch] of before.entries()) {
      expect(world.shard(id).epoch).toBeGreaterThan(epoch);
      expect(world.shard(id).beginning).toBe("cold");
    }
    expect(world.state.losses).toHaveLength(12);
  });
});

describe("a shard whose replicas are all down", () => {
  it("starts empty after their leases expire if none of them can return", () => {
    const world = World.serving({ shards: 6, settings: { copies: 1 } });
    const lost = world.state.shards.filter((one) => one.primary?.node === "n1").length;
    const from = world.now;
    world.start("n1");
    world.run(300 + maxLeaseDuration(world.state.settings), () => world.allShardsServing());
    expect(world.allShardsServing()).toBe(true);
    expect(world.commands("failover", from).flatMap(({ items }) => items)).toHaveLength(lost);
  });

  it("starts empty after coldAfterMs when one may come back", () => {
    const world = World.serving({ shards: 6, settings: { copies: 1, coldAfterMs: 3000 } });
    const cold = () => world.commands("failover", from).filter(({ items }) => items.length > 0);
    const from = world.now;
    world.node("n1").alive = false;
    world.run(3700);
    expect(cold()).toEqual([]);
    world.run(600);
    expect(cold()).toHaveLength(1);
    world.run(200);
    expect(world.allShardsServing()).toBe(true);
  });

  it("resumes with its data if the replica returns before the timeout", () => {
    const world = World.serving({ shards: 6, settings: { copies: 1, coldAfterMs: 30_000 } });
    world.node("n1").canSend = false;
    world.run(20_000);
    expect(world.state.losses).toEqual([]);
    const primaryShards = world.state.shards
      .filter((one) => one.primary?.node === "n1")
      .map(({ id }) => id);
    world.node("n1").canSend = true;
    world.run(500);
    for (const id of primaryShards) expect(world.servers(id)).toEqual(["n1"]);
    expect(world.state.losses).toEqual([]);
  });
});

describe("a fenced node that comes back", () => {
  it("is unfenced by a separate entry, and its remaining primaries get a new epoch", () => {
    const world = World.serving({ shards: 6, settings: { copies: 1 } });
    world.node("n1").canSend = false;
    world.run(1500);
    expect(world.state.nodes.get(world.node("n1").id)?.state).toBe("FENCED");
    const primaryShards = world.state.shards.filter((one) => one.primary?.node === "n1");
    const from = world.now;
    world.node("n1").canSend = true;
    world.run(500);
    expect(world.commands("unfence", from)).toHaveLength(1);
    for (const { id, epoch, primary } of primaryShards) {
      expect(world.shard(id).epoch).toBeGreaterThan(epoch);
      expect(world.shard(id)).toMatchObject({ primary, beginning: "kept" });
      expect(world.servers(id)).toEqual(["n1"]);
    }
  });

  it("is not unfenced while a failover of it is pending ⚑", () => {
    const world = World.serving({ shards: 12 });
    world.node("n1").canSend = false;
    world.node("n2").reportsPositions = false;
    world.run(1500);
    expect(world.state.nodes.get(world.node("n1").id)?.state).toBe("FENCED");
    expect(world.state.shards.some((one) => one.primary?.node === "n1")).toBe(true);
    world.holdProposals = true;
    world.node("n2").reportsPositions = true;
    const isFailover = () => world.heldProposals.some(({ command }) => command.kind === "failover");
    world.run(200, isFailover);
    expect(isFailover()).toBe(true);
    world.node("n1").canSend = true;
    world.run(500);
    expect(world.commands("unfence")).toEqual([]);
    world.holdProposals = false;
    for (const proposal of world.heldProposals) world.endProposal(proposal);
    world.run(500);
    expect(world.commands("unfence")).toHaveLength(1);
    expect(world.state.shards.some((one) => one.primary?.node === "n1")).toBe(false);
  });

  it("is not unfenced for a heartbeat of a process that is superseded", () => {
    const world = World.serving({ shards: 6 });
    const old = world.node("n1");
    old.canSend = false;
    world.run(1500);
    const again = world.start("n1", "store-n1");
    again.alive = false;
    old.canSend = true;
    const heartbeat = old.heartbeat(world.now, world.state, () => 0);
    if (heartbeat !== undefined) world.coordinator.receive(old.id, heartbeat, world.now);
    world.run(2500);
    expect(world.commands("unfence")).toEqual([]);
  });
});

describe("a namespace change", () => {
  const change = (world: World) => {
    const config = world.state.namespaces.get("default")?.config;
    if (config === undefined) throw new Error("no default namespace");
    world.commit({
      kind: "set-namespace",
      name: "default",
      config: { ...config, eviction: "lfu" },
      expectVersion: undefined,
    });
    return world.state.namespaces.get("default")?.version ?? 0;
  };
  const effective = (world: World) => world.state.namespaces.get("default")?.effectiveVersion;

  it("is in effect when every primary reported it at its current epoch", () => {
    const world = World.serving();
    world.node("n1").namespacesVersion = 1;
    const version = change(world);
    world.run(1000);
    expect(effective(world)).toBeLessThan(version);
    world.node("n1").namespacesVersion = undefined;
    world.run(300);
    expect(effective(world)).toBe(version);
    expect(world.commands("effective").at(-1)?.items).toHaveLength(1);
  });

  it("counts only what a primary reported at its current epoch ⚑", () => {
    const world = World.serving({ shards: 6 });
    const [mine, other] = [world.node("n1"), world.node("n2")];
    other.namespacesVersion = 1;
    const version = change(world);
    world.run(300);
    mine.canSend = false;
    for (const shard of world.state.shards) {
      if (shard.primary === undefined || shard.primary.node !== mine.id) continue;
      const item = { expect: expectationOf(shard), to: shard.primary, cold: false, keptThrough: 0 };
      world.commit({ kind: "failover", fence: undefined, items: [item], reason: "a new epoch" });
    }
    other.namespacesVersion = undefined;
    world.run(300);
    expect(effective(world)).toBeLessThan(version);
    mine.canSend = true;
    world.run(300);
    expect(effective(world)).toBe(version);
  });

  it("is not in effect while a deposed primary's lease may last, whatever the new one reports ⚑", () => {
    const world = World.serving({ shards: 1, settings: { leaseWaitMs: 4000 } });
    const primary = world.node(world.shard(0).primary?.node ?? "");
    primary.alive = false;
    world.run(2000, () => world.commands("failover").length > 1);
    const version = change(world);
    world.run(1000);
    expect(effective(world)).toBeLessThan(version);
    world.run(3000);
    expect(effective(world)).toBe(version);
  });
});

describe("a registration", () => {
  it("ends no lease, whatever data directory the new process has ⚑", () => {
    for (const store of ["store-n1", "store-new"]) {
      const world = World.serving({ shards: 6, settings: { leaseWaitMs: 3000 } });
      world.run(3000);
      const primaryShards = world.state.shards
        .filter((one) => one.primary?.node === "n1")
        .map(({ id }) => id);
      const from = world.now;
      world.start("n1", store);
      world.run(6000, () => primaryShards.every((id) => world.servers(id).length === 1));
      expect(primaryShards.every((id) => world.servers(id).length === 1)).toBe(true);
      expect(world.now - from).toBeGreaterThanOrEqual(3000 - world.state.settings.heartbeatMs);
    }
  });
});

describe("a node whose state differs", () => {
  it("is reported with both hashes", () => {
    const world = World.serving();
    world.node("n2").wrongHash = 7;
    world.run(200);
    expect(world.divergences[0]).toMatchObject({ node: "n2", stateHash: 7 });
    expect(world.divergences.every(({ node }) => node === "n2")).toBe(true);
  });

  it("is not detected if the hash for its index is no longer retained", () => {
    const world = World.serving();
    world.run(1000);
    expect(world.divergences).toEqual([]);
  });
});

describe("proposals", () => {
  it("that were lost are retried on a later tick, not immediately", () => {
    const world = new World({ nodes: 3, shards: 4 });
    world.holdProposals = true;
    world.electLeader();
    const isFailover = ({ command }: { command: Command }) => command.kind === "failover";
    world.run(300, () => world.heldProposals.some(isFailover));
    const held = world.heldProposals.find(isFailover);
    if (held === undefined) throw new Error("nothing was proposed");
    world.coordinator.proposalDone(held.token, "lost", world.now);
    expect(world.coordinator.ready()?.proposals ?? []).toEqual([]);
    world.holdProposals = false;
    world.run(50);
    expect(world.commands("failover")).toHaveLength(2);
    world.run(300);
    expect(world.allShardsServing()).toBe(true);
  });

  it("that are repeatedly refused back off", () => {
    const world = new World({ nodes: 3, shards: 4 });
    world.holdProposals = true;
    world.electLeader();
    for (let step = 0; step < 400; step++) {
      world.run(25);
      for (const { token } of world.heldProposals.splice(0)) {
        const refusal = { ok: false, index: 0, code: "CONFLICT", message: "no" } as const;
        world.coordinator.proposalDone(token, refusal, world.now);
      }
    }
    expect(world.proposed.length).toBeGreaterThan(5);
    expect(world.proposed.length).toBeLessThan(20);
  });

  it("and all other leader state are discarded when leadership ends", () => {
    const world = World.serving();
    world.node("n1").alive = false;
    world.run(700);
    world.coordinator.stepDown();
    world.sendHeartbeats();
    expect(world.coordinator.ready()).toBeUndefined();
    expect(world.commands("failover")).toHaveLength(1);
  });
});
