// Where the leader puts replicas and followers when the cluster spans regions.
import { describe, expect, it } from "vitest";
import type { Settings } from "../../src/model/settings.js";
import { followersOf, type Shard } from "../../src/model/shard-map.js";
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
  it("keeps all copies at home, and one follower of each shard in every other region", () => {
    const world = World.serving({ regions, shards: 8 });
    for (const layout of layouts(world)) {
      expect(layout).toEqual({ copies: ["eu", "eu"], followers: ["ap", "us"] });
    }
    const us = world.state.shards.flatMap(followersOf).filter(({ node }) => node !== "n5");
    expect(us.filter(({ node }) => node === "n3")).toHaveLength(4);
  });

  it("keeps one copy in another region if writes shall survive the loss of a region", () => {
    const world = World.serving({ regions, shards: 8, settings: { survive: "region" } });
    for (const [id, layout] of layouts(world).entries()) {
      expect(layout).toEqual({ copies: ["eu", "us"], followers: ["ap"] });
      expect(regionsOf(world, [world.shard(id).primary ?? { node: "?" }])).toEqual(["eu"]);
    }
  });

  it("lets another node of the region follow when a follower is away", () => {
    const world = World.serving({ regions, shards: 8 });
    world.node("n3").alive = false;
    world.run(3000);
    for (const shard of world.state.shards) {
      const live = followersOf(shard).filter(({ node }) => node !== "n3");
      expect(regionsOf(world, live)).toEqual(["ap", "us"]);
    }
  });

  it("keeps the followers of a region that is cut off, to continue where they were", () => {
    const world = World.serving({ regions, shards: 4 });
    const before = world.state.shards.map(followersOf);
    for (const name of ["n3", "n4"]) world.node(name).speaks = false;
    world.run(20_000);
    expect(world.state.shards.map(followersOf)).toEqual(before);
  });

  it("makes a follower a copy where one is needed, and the old copy a follower", () => {
    const world = World.serving({ regions, shards: 4 });
    const change = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined };
    world.commit({ kind: "raise-version", to: 2, reason: "" });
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

describe("a node that joins a region of followers", () => {
  const follows = (world: World, name: string) =>
    world.state.shards.filter((shard) => followersOf(shard).some(({ node }) => node === name));
  /** Each is within a tenth of its share, rounded outwards. */
  const evenly = [5, 4, 3];
  const joined = () => {
    const world = World.serving({ regions: [...regions, "us"], nodes: 5, shards: 12 });
    expect(follows(world, "n3")).toHaveLength(6);
    world.start("n6");
    return world;
  };

  it("gets its share of them, one at a time, and none of another region", () => {
    const world = joined();
    const ap = follows(world, "n5");
    let mostAtOnce = 0;
    world.run(20_000, () => {
      const counts = world.state.shards.map((shard) => followersOf(shard).length - 2);
      mostAtOnce = Math.max(mostAtOnce, counts.filter((more) => more > 0).length);
      expect(Math.min(...counts)).toBe(0);
      return false;
    });
    expect(["n3", "n4", "n6"].map((name) => follows(world, name).length)).toEqual(evenly);
    expect(follows(world, "n5")).toHaveLength(ap.length);
    expect(mostAtOnce).toBe(1);
    const from = world.now;
    world.run(10_000);
    expect(world.commands("change-followers", from)).toEqual([]);
  });

  it("replaces nobody before it has all items", () => {
    const world = joined();
    world.node("n6").answersPositions = false;
    world.run(20_000);
    expect(follows(world, "n6")).toHaveLength(1);
    expect(["n3", "n4"].map((name) => follows(world, name).length)).toEqual([6, 6]);
    world.node("n6").answersPositions = true;
    world.run(20_000);
    expect(["n3", "n4", "n6"].map((name) => follows(world, name).length)).toEqual(evenly);
  });
});

describe("a home region that was away", () => {
  const lead = (world: World) =>
    new Set(
      regionsOf(
        world,
        world.state.shards.flatMap(({ primary }) => primary ?? []),
      ),
    );
  const away = () => {
    const world = World.serving({ regions, shards: 4, settings: { survive: "region" } });
    for (const name of ["n1", "n2"]) world.node(name).speaks = false;
    world.run(4000);
    expect(lead(world)).toEqual(new Set(["us"]));
    for (const name of ["n1", "n2"]) world.node(name).speaks = true;
    return world;
  };

  it("gets its primaries back once it has been whole for a while", () => {
    const world = away();
    world.run(4000);
    expect(lead(world)).toEqual(new Set(["us"]));
    world.run(12_000);
    expect(lead(world)).toEqual(new Set(["eu"]));
    for (const { copies } of layouts(world)) expect(copies).toEqual(["eu", "us"]);
  });

  it("gets them back later if one of its nodes stays away", () => {
    const world = away();
    world.node("n2").speaks = false;
    world.run(30_000);
    expect(lead(world)).toEqual(new Set(["us"]));
    world.run(45_000);
    expect(lead(world)).toEqual(new Set(["eu"]));
  });

  it("leaves a copy in a third region meanwhile, so that writes still survive a region", () => {
    const world = World.serving({ regions, shards: 4, settings: { survive: "region" } });
    for (const name of ["n1", "n2"]) world.node(name).alive = false;
    world.run(6000);
    for (const { copies } of layouts(world)) expect(copies).toEqual(["ap", "us"]);
  });
});

describe("a silent home region", () => {
  const settings = { regionPatienceMs: 20_000 } as const;
  const silent = (onHomeLost: "cold" | "stale") => {
    const world = World.serving({ regions, shards: 4, settings: { ...settings, onHomeLost } });
    for (const name of ["n1", "n2"]) world.node(name).speaks = false;
    return world;
  };

  it("is not what a new leader takes dead nodes for, since it has heard nobody yet", () => {
    const world = World.serving({ regions: ["eu", "eu", "eu", "us", "us"], shards: 6, settings });
    for (const name of ["n1", "n2"]) world.node(name).alive = false;
    world.run(2500);
    world.lead();
    world.run(9000);
    expect(world.allServe()).toBe(true);
  });

  it("is awaited for the region's patience before its shards begin empty elsewhere", () => {
    const world = silent("cold");
    world.run(19_000);
    expect(
      world.commands("failover").flatMap(({ items }) => items.filter(({ cold }) => cold)),
    ).toHaveLength(4);
    world.run(6000);
    expect(world.allServe()).toBe(true);
    expect(world.state.shards.every(({ beginning }) => beginning === "cold")).toBe(true);
  });

  it("is followed by those who followed it, if operators allow stale items", () => {
    const world = silent("stale");
    world.run(26_000);
    expect(world.allServe()).toBe(true);
    for (const shard of world.state.shards) {
      expect(shard).toMatchObject({ beginning: "kept", staleEpoch: expect.any(Number) });
    }
  });

  it("is not followed by those who missed its last cold start: they have nothing valid", () => {
    const world = silent("stale");
    for (const node of world.nodes.values()) node.tailEpoch = 1 as never;
    world.run(32_000);
    expect(world.commands("promote-followers")).toEqual([]);
    expect(world.state.shards.every(({ beginning }) => beginning === "cold")).toBe(true);
    expect(world.allServe()).toBe(true);
  });

  it("is not awaited once an operator gave it up", () => {
    const world = silent("cold");
    const change = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined };
    world.run(4000);
    world.commit({ kind: "change-settings", change: { ...change, home: "us", givenUp: "eu" } });
    world.run(4000);
    expect(world.allServe()).toBe(true);
    expect(world.state.shards.every(({ staleEpoch }) => staleEpoch !== undefined)).toBe(true);
  });
});

describe("a cluster without a home region", () => {
  it("has no followers, whatever its nodes' regions are called", () => {
    const world = World.serving({ regions, shards: 8, settings: { home: "" } });
    expect(world.commands("change-followers")).toEqual([]);
    for (const { copies } of layouts(world)) expect(new Set(copies).size).toBe(2);
  });

  it("gives its followers up when it had a home before", () => {
    const world = World.serving({ regions, shards: 4 });
    const change = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined, home: "" };
    world.commit({ kind: "change-settings", change });
    world.run(500);
    expect(world.state.shards.flatMap(followersOf)).toEqual([]);
  });
});

describe("copies that only others hear", () => {
  const change = { leaseMs: undefined, copies: undefined, autoUpgrade: undefined };
  const coldStarts = (world: World, from: number) =>
    world.commands("failover", from).flatMap(({ items }) => items.filter(({ cold }) => cold));
  /** The leader, which is n3 or n5, no longer reaches the home region. */
  const cutFrom = (leader: string, settings: Partial<Settings> = {}) => {
    const world = World.serving({
      regions,
      shards: 4,
      settings: { regionPatienceMs: 8000, ...settings },
    });
    for (const to of [2, 3]) world.commit({ kind: "raise-version", to, reason: "" });
    world.voters = [leader, ...["n1", "n2", "n3", "n4", "n5"].filter((name) => name !== leader)];
    for (const name of ["n1", "n2"]) world.node(name).speaks = false;
    world.reaches = () => true;
    return { world, from: world.now };
  };
  const isHome = (name: string) => name === "n1" || name === "n2";

  it("are never given up, however long that lasts", () => {
    const { world, from } = cutFrom("n3");
    const [ap] = [world.node("n5")];
    world.reaches = (node, other) => node === ap || isHome(node.id) === isHome(other.id);
    world.run(60_000);
    expect(coldStarts(world, from)).toEqual([]);
    // Now they are unreachable.
    world.reaches = (node, other) => isHome(node.id) === isHome(other.id);
    world.run(5000);
    expect(coldStarts(world, from)).toHaveLength(4);
  });

  it("are given up at once with their region by an operator", () => {
    const { world, from } = cutFrom("n3");
    world.run(4000);
    world.commit({ kind: "change-settings", change: { ...change, home: "us", givenUp: "eu" } });
    world.run(7000);
    expect(world.commands("promote-followers", from).length).toBeGreaterThan(0);
    expect(world.allServe()).toBe(true);
  });

  it("make a voter lead that reaches them, before their primaries lose a lease", () => {
    const { world, from } = cutFrom("n3");
    world.reaches = (node, other) =>
      node.id === "n5" || other.id === "n5" || isHome(node.id) === isHome(other.id);
    world.run(900);
    expect(world.successors).toEqual(["n5"]);
    expect(world.commands("failover", from)).toEqual([]);
  });

  it("are awaited for the region's patience, although its other node is back", () => {
    const { world, from } = cutFrom("n3");
    world.reaches = (node, other) => node === other;
    world.run(6000);
    world.node("n2").speaks = true;
    world.node("n1").alive = false;
    world.run(1000);
    expect(coldStarts(world, from)).toEqual([]);
    expect(world.allServe()).toBe(true);
  });

  it("are awaited by a new leader, too, who hears another node of their region", () => {
    const { world, from } = cutFrom("n3", { regionPatienceMs: 30_000 });
    world.reaches = (node, other) => node === other;
    world.run(6000);
    // It has no replica.
    world.node("n2").alive = false;
    world.start("n2");
    world.node("n2").speaks = true;
    world.lead();
    world.run(15_000);
    expect(coldStarts(world, from)).toEqual([]);
    world.run(25_000);
    expect(coldStarts(world, from)).toHaveLength(4);
  });

  it("count again once they have caught up, although their region was given up", () => {
    const { world } = cutFrom("n3");
    world.run(4000);
    world.commit({ kind: "change-settings", change: { ...change, home: "us", givenUp: "eu" } });
    world.run(7000);
    expect(world.state.settings.givenUp).toBe("eu");
    for (const name of ["n1", "n2"]) world.node(name).speaks = true;
    world.run(7000);
    expect(world.state.settings.givenUp).toBe("");
  });

  it("are given up no longer once their nodes are removed", () => {
    const { world } = cutFrom("n3");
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
  const led = (leader: string) => {
    const world = World.serving({ regions, shards: 4 });
    for (const to of [2, 3]) world.commit({ kind: "raise-version", to, reason: "" });
    world.voters = [leader, ...["n1", "n2", "n3", "n4", "n5"].filter((name) => name !== leader)];
    return world;
  };

  it("hands the lead to a voter at home that has been well for a while", () => {
    const world = led("n4");
    world.run(2000);
    expect(world.successors).toEqual([]);
    world.run(3000);
    expect(world.successors).toEqual(["n1"]);
  });

  it("keeps it while no voter at home reaches a majority of the voters", () => {
    const world = led("n4");
    world.reaches = (node, other) => node === other || node.id === "n4";
    world.run(10_000);
    expect(world.successors).toEqual([]);
  });

  it("asks only the voters whom they hear, unless shards may have to begin empty", () => {
    const world = led("n3");
    world.voters = ["n3", "n1", "n5"];
    const from = world.now;
    world.run(1000);
    const asked = () => new Set(world.messages("hearing-query", from).map(({ to }) => to));
    expect(asked()).toEqual(new Set(["n1", "n3", "n5"]));
    for (const name of ["n1", "n2"]) world.node(name).speaks = false;
    world.run(4000);
    expect(asked()).toContain("n4");
  });

  it("keeps it at home, and asks nobody", () => {
    const world = led("n2");
    const from = world.now;
    world.run(10_000);
    expect(world.successors).toEqual([]);
    expect(world.messages("hearing-query", from)).toEqual([]);
  });
});
