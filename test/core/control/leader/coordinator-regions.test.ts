// Placement of replicas and read replicas in a multi-region cluster.
import { describe, expect, it } from "vitest";
import type { Settings } from "../../../../src/model/settings.js";
import { followersOf, type Shard } from "../../../../src/model/shard-map.js";
import { World } from "./coordinator-world.js";

const regions = ["eu", "eu", "us", "us", "ap"];

function regionsOf(world: World, members: readonly { readonly node: string }[]): string[] {
  return members.map(({ node }) => world.state.nodes.get(node as never)?.region ?? "?").sort();
}

function layouts(world: World): { copies: string[]; followers: string[] }[] {
  return world.state.shards.map((shard: Shard) => ({
    copies: regionsOf(world, shard.inSync),
    followers: regionsOf(world, followersOf(shard)),
  }));
}

describe("a cluster with a home region", () => {
  it("keeps all replicas there, and one read replica per shard in each other region", () => {
    const world = World.serving({ regions, shards: 8 });
    for (const layout of layouts(world)) {
      expect(layout).toEqual({ copies: ["eu", "eu"], followers: ["ap", "us"] });
    }
    const us = world.state.shards.flatMap(followersOf).filter(({ node }) => node !== "n5");
    expect(us.filter(({ node }) => node === "n3")).toHaveLength(4);
  });

  it("keeps one replica in another region if writes must survive a region's loss", () => {
    const world = World.serving({ regions, shards: 8, settings: { survive: "region" } });
    for (const [id, layout] of layouts(world).entries()) {
      expect(layout).toEqual({ copies: ["eu", "us"], followers: ["ap"] });
      expect(regionsOf(world, [world.shard(id).primary ?? { node: "?" }])).toEqual(["eu"]);
    }
  });

  it("replaces an unavailable read replica within its region", () => {
    const world = World.serving({ regions, shards: 8 });
    world.node("n3").alive = false;
    world.run(3000);
    for (const shard of world.state.shards) {
      const live = followersOf(shard).filter(({ node }) => node !== "n3");
      expect(regionsOf(world, live)).toEqual(["ap", "us"]);
    }
  });

  it("keeps a partitioned region's read replicas so that they can resume", () => {
    const world = World.serving({ regions, shards: 4 });
    const before = world.state.shards.map(followersOf);
    for (const name of ["n3", "n4"]) world.node(name).canSend = false;
    world.run(20_000);
    expect(world.state.shards.map(followersOf)).toEqual(before);
  });

  it("promotes a read replica when needed, and demotes the replica it replaces", () => {
    const world = World.serving({ regions, shards: 4 });
    const change = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined };
    world.commit({ kind: "change-settings", change: { ...change, survive: "region" } });
    const followed = world.state.shards.map((shard) =>
      followersOf(shard).find(({ node }) => node !== "n5"),
    );
    world.run(15_000);
    for (const [id, layout] of layouts(world).entries()) {
      expect(layout).toEqual({ copies: ["eu", "us"], followers: ["ap"] });
      expect(world.shard(id).inSync).toContainEqual(followed[id]);
    }
  });
});

describe("a node that joins a region of read replicas", () => {
  const readReplicasOn = (world: World, name: string) =>
    world.state.shards.filter((shard) => followersOf(shard).some(({ node }) => node === name));
  /** Each is within a tenth of its share, rounded outwards. */
  const evenCounts = [5, 4, 3];
  const withNewNode = () => {
    const world = World.serving({ regions: [...regions, "us"], nodes: 5, shards: 12 });
    expect(readReplicasOn(world, "n3")).toHaveLength(6);
    world.start("n6");
    return world;
  };

  it("gets its share of them, one at a time, and none of another region", () => {
    const world = withNewNode();
    const ap = readReplicasOn(world, "n5");
    let maxConcurrent = 0;
    world.run(20_000, () => {
      const counts = world.state.shards.map((shard) => followersOf(shard).length - 2);
      maxConcurrent = Math.max(maxConcurrent, counts.filter((more) => more > 0).length);
      expect(Math.min(...counts)).toBe(0);
      return false;
    });
    expect(["n3", "n4", "n6"].map((name) => readReplicasOn(world, name).length)).toEqual(
      evenCounts,
    );
    expect(readReplicasOn(world, "n5")).toHaveLength(ap.length);
    expect(maxConcurrent).toBe(1);
    const from = world.now;
    world.run(10_000);
    expect(world.commands("change-followers", from)).toEqual([]);
  });

  it("replaces no read replica before it has caught up", () => {
    const world = withNewNode();
    world.node("n6").reportsPositions = false;
    world.run(20_000);
    expect(readReplicasOn(world, "n6")).toHaveLength(1);
    expect(["n3", "n4"].map((name) => readReplicasOn(world, name).length)).toEqual([6, 6]);
    world.node("n6").reportsPositions = true;
    world.run(20_000);
    expect(["n3", "n4", "n6"].map((name) => readReplicasOn(world, name).length)).toEqual(
      evenCounts,
    );
  });
});

describe("a home region after an outage", () => {
  const primaryRegions = (world: World) =>
    new Set(
      regionsOf(
        world,
        world.state.shards.flatMap(({ primary }) => primary ?? []),
      ),
    );
  const withHomeDown = () => {
    const world = World.serving({ regions, shards: 4, settings: { survive: "region" } });
    for (const name of ["n1", "n2"]) world.node(name).canSend = false;
    world.run(4000);
    expect(primaryRegions(world)).toEqual(new Set(["us"]));
    for (const name of ["n1", "n2"]) world.node(name).canSend = true;
    return world;
  };

  it("gets its primaries back once it has been healthy for a while", () => {
    const world = withHomeDown();
    world.run(4000);
    expect(primaryRegions(world)).toEqual(new Set(["us"]));
    world.run(12_000);
    expect(primaryRegions(world)).toEqual(new Set(["eu"]));
    for (const { copies } of layouts(world)) expect(copies).toEqual(["eu", "us"]);
  });

  it("gets them back later if one of its nodes stays down", () => {
    const world = withHomeDown();
    world.node("n2").canSend = false;
    world.run(30_000);
    expect(primaryRegions(world)).toEqual(new Set(["us"]));
    world.run(45_000);
    expect(primaryRegions(world)).toEqual(new Set(["eu"]));
  });

  it("leaves a replica in a third region meanwhile, so that writes still survive a region", () => {
    const world = World.serving({ regions, shards: 4, settings: { survive: "region" } });
    for (const name of ["n1", "n2"]) world.node(name).alive = false;
    world.run(6000);
    for (const { copies } of layouts(world)) expect(copies).toEqual(["ap", "us"]);
  });
});

describe("an unreachable home region", () => {
  const settings = { regionPatienceMs: 20_000 } as const;
  const withHomeUnreachable = (onHomeLost: "cold" | "stale") => {
    const world = World.serving({ regions, shards: 4, settings: { ...settings, onHomeLost } });
    for (const name of ["n1", "n2"]) world.node(name).canSend = false;
    return world;
  };

  it("is not assumed by a new leader that has received no heartbeats yet", () => {
    const world = World.serving({ regions: ["eu", "eu", "eu", "us", "us"], shards: 6, settings });
    for (const name of ["n1", "n2"]) world.node(name).alive = false;
    world.run(2500);
    world.electLeader();
    world.run(9000);
    expect(world.allShardsServing()).toBe(true);
  });

  it("is awaited for the region timeout before its shards cold-start elsewhere", () => {
    const world = withHomeUnreachable("cold");
    world.run(19_000);
    expect(
      world.commands("failover").flatMap(({ items }) => items.filter(({ cold }) => cold)),
    ).toHaveLength(4);
    world.run(6000);
    expect(world.allShardsServing()).toBe(true);
    expect(world.state.shards.every(({ beginning }) => beginning === "cold")).toBe(true);
  });

  it("fails over to its read replicas if stale items are allowed", () => {
    const world = withHomeUnreachable("stale");
    world.run(26_000);
    expect(world.allShardsServing()).toBe(true);
    for (const shard of world.state.shards) {
      expect(shard).toMatchObject({ beginning: "kept", staleEpoch: expect.any(Number) });
    }
  });

  it("does not fail over to read replicas that missed its last cold start", () => {
    const world = withHomeUnreachable("stale");
    for (const node of world.nodes.values()) node.tailEpoch = 1 as never;
    world.run(32_000);
    expect(world.commands("promote-followers")).toEqual([]);
    expect(world.state.shards.every(({ beginning }) => beginning === "cold")).toBe(true);
    expect(world.allShardsServing()).toBe(true);
  });

  it("is not awaited once an operator has abandoned it", () => {
    const world = withHomeUnreachable("cold");
    const change = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined };
    world.run(4000);
    world.commit({ kind: "change-settings", change: { ...change, home: "us", givenUp: "eu" } });
    world.run(4000);
    expect(world.allShardsServing()).toBe(true);
    expect(world.state.shards.every(({ staleEpoch }) => staleEpoch !== undefined)).toBe(true);
  });
});

describe("a cluster without a home region", () => {
  it("has no read replicas, regardless of region labels", () => {
    const world = World.serving({ regions, shards: 8, settings: { home: "" } });
    expect(world.commands("change-followers")).toEqual([]);
    for (const { copies } of layouts(world)) expect(new Set(copies).size).toBe(2);
  });

  it("drops its read replicas when the home region is unset", () => {
    const world = World.serving({ regions, shards: 4 });
    const change = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined, home: "" };
    world.commit({ kind: "change-settings", change });
    world.run(500);
    expect(world.state.shards.flatMap(followersOf)).toEqual([]);
  });
});

describe("replicas that are reachable only indirectly", () => {
  const change = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined };
  const coldStarts = (world: World, from: number) =>
    world.commands("failover", from).flatMap(({ items }) => items.filter(({ cold }) => cold));
  /** The leader, which is n3 or n5, no longer reaches the home region. */
  const partitionedFromHome = (leader: string, settings: Partial<Settings> = {}) => {
    const world = World.serving({
      regions,
      shards: 4,
      settings: { regionPatienceMs: 8000, ...settings },
    });
    world.voters = [leader, ...["n1", "n2", "n3", "n4", "n5"].filter((name) => name !== leader)];
    world.commit({ kind: "note-change", of: "leader", to: leader, reason: "" });
    for (const name of ["n1", "n2"]) world.node(name).canSend = false;
    world.reaches = () => true;
    return { world, from: world.now };
  };
  const isHome = (name: string) => name === "n1" || name === "n2";

  it("are never abandoned, however long the partition lasts", () => {
    const { world, from } = partitionedFromHome("n3");
    const [ap] = [world.node("n5")];
    world.reaches = (node, other) => node === ap || isHome(node.id) === isHome(other.id);
    world.run(60_000);
    expect(coldStarts(world, from)).toEqual([]);
    // Now they are unreachable.
    world.reaches = (node, other) => isHome(node.id) === isHome(other.id);
    world.run(5000);
    expect(coldStarts(world, from)).toHaveLength(4);
  });

  it("are abandoned immediately when an operator abandons their region", () => {
    const { world, from } = partitionedFromHome("n3");
    world.run(4000);
    world.commit({ kind: "change-settings", change: { ...change, home: "us", givenUp: "eu" } });
    world.run(7000);
    expect(world.commands("promote-followers", from).length).toBeGreaterThan(0);
    expect(world.allShardsServing()).toBe(true);
  });

  it("move leadership to a voter that reaches them before their leases expire", () => {
    const { world, from } = partitionedFromHome("n3");
    world.reaches = (node, other) =>
      node.id === "n5" || other.id === "n5" || isHome(node.id) === isHome(other.id);
    world.run(900);
    expect(world.successors).toEqual(["n5"]);
    expect(world.commands("failover", from)).toEqual([]);
  });

  it("are awaited for the region timeout even if its other node is back", () => {
    const { world, from } = partitionedFromHome("n3");
    world.reaches = (node, other) => node === other;
    world.run(6000);
    world.node("n2").canSend = true;
    world.node("n1").alive = false;
    world.run(1000);
    expect(coldStarts(world, from)).toEqual([]);
    expect(world.allShardsServing()).toBe(true);
  });

  it("are also awaited by a new leader that reaches another node in their region", () => {
    const { world, from } = partitionedFromHome("n3", { regionPatienceMs: 30_000 });
    world.reaches = (node, other) => node === other;
    world.run(6000);
    // The restarted process has no replicas.
    world.node("n2").alive = false;
    world.start("n2");
    world.node("n2").canSend = true;
    world.electLeader();
    world.run(15_000);
    expect(coldStarts(world, from)).toEqual([]);
    world.run(25_000);
    expect(coldStarts(world, from)).toHaveLength(4);
  });

  it("count again after catching up, even if their region was abandoned", () => {
    const { world } = partitionedFromHome("n3");
    world.run(4000);
    world.commit({ kind: "change-settings", change: { ...change, home: "us", givenUp: "eu" } });
    world.run(7000);
    expect(world.state.settings.givenUp).toBe("eu");
    for (const name of ["n1", "n2"]) world.node(name).canSend = true;
    world.run(7000);
    expect(world.state.settings.givenUp).toBe("");
  });

  it("are no longer marked abandoned once their nodes are removed", () => {
    const { world } = partitionedFromHome("n3");
    world.run(4000);
    world.commit({ kind: "change-settings", change: { ...change, home: "us", givenUp: "eu" } });
    world.run(7000);
    const removal = { kind: "set-node-state", state: "GONE", resting: false, reason: "" } as const;
    for (const name of ["n1", "n2"]) world.commit({ ...removal, node: world.member(name) });
    world.run(7000);
    expect(world.state.settings.givenUp).toBe("");
  });
});

describe("the leader of a cluster with a home region", () => {
  const withLeader = (leader: string) => {
    const world = World.serving({ regions, shards: 4 });
    world.voters = [leader, ...["n1", "n2", "n3", "n4", "n5"].filter((name) => name !== leader)];
    world.commit({ kind: "note-change", of: "leader", to: leader, reason: "" });
    return world;
  };

  it("transfers leadership to a home voter that has been healthy for a while", () => {
    const world = withLeader("n4");
    world.run(2000);
    expect(world.successors).toEqual([]);
    world.run(3000);
    expect(world.successors).toEqual(["n1"]);
  });

  it("keeps leadership while no home voter reaches a quorum", () => {
    const world = withLeader("n4");
    world.reaches = (node, other) => node === other || node.id === "n4";
    world.run(10_000);
    expect(world.successors).toEqual([]);
  });

  it("sends indirect probes only to voters, unless a cold start is possible", () => {
    const world = withLeader("n3");
    world.voters = ["n3", "n1", "n5"];
    const from = world.now;
    world.run(1000);
    const probedNodes = () => new Set(world.messages("hearing-query", from).map(({ to }) => to));
    expect(probedNodes()).toEqual(new Set(["n1", "n3", "n5"]));
    for (const name of ["n1", "n2"]) world.node(name).canSend = false;
    world.run(4000);
    expect(probedNodes()).toContain("n4");
  });

  it("keeps leadership in the home region and sends no probes", () => {
    const world = withLeader("n2");
    const from = world.now;
    world.run(10_000);
    expect(world.successors).toEqual([]);
    expect(world.messages("hearing-query", from)).toEqual([]);
  });
});
