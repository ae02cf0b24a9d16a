// The router in isolation: target selection, and updates from shard maps, errors and timeouts.
import { describe, expect, it } from "vitest";
import {
  configVersion,
  epoch,
  incarnation,
  mapVersion,
  nodeId,
  shardId,
  slot,
} from "../../../src/model/ids.js";
import type { NodeAddress } from "../../../src/model/shard-map.js";
import { NodeHealth } from "../../../src/sdk/call/node-health.js";
import { Router } from "../../../src/sdk/map/router.js";
import { type ClusterMap, clusterMapOf, type ShardView } from "../../../src/sdk/map/shard-view.js";

const low = slot(0);
const high = slot(16_383);

function member(id: string) {
  return { node: nodeId(id), incarnation: incarnation(1) };
}

function shard(id: number, primary: string, at: number, fenced = false): ShardView {
  return {
    id: shardId(id),
    slots: id === 0 ? { lo: low, hi: slot(8191) } : { lo: slot(8192), hi: high },
    epoch: epoch(at),
    configVersion: configVersion(at),
    primary: member(primary),
    backups: [member("n3")],
    joining: [],
    inSync: [member(primary), member("n3")],
    takeover: fenced ? "fenced" : "clean",
    primaryAddress: "",
  };
}

function node(id: string, zone = "a"): NodeAddress {
  return {
    id: nodeId(id),
    address: `${id}:1`,
    httpAddress: "",
    region: "r",
    zone,
    state: "ACTIVE",
    incarnation: incarnation(1),
  };
}

function map(version: number, shards: ShardView[]): ClusterMap {
  const nodes = [node("n1"), node("n2", "b"), node("n3")];
  return clusterMapOf({ clusterId: "c", mapVersion: mapVersion(version), shards, nodes });
}

function routerWith(version = 10): { router: Router; health: NodeHealth } {
  const health = new NodeHealth();
  const router = new Router(["seed:1"], health, { region: "r", zone: "b" });
  router.updateMap(map(version, [shard(0, "n1", 5), shard(1, "n2", 6)]), 0);
  return { router, health };
}

describe("routing", () => {
  it("routes to an endpoint until it has a shard map", () => {
    const router = new Router(["seed:1"], new NodeHealth(), { region: "", zone: "" });
    expect(router.route(low, [], 0)).toMatchObject({ address: "seed:1", epoch: 0, settled: false });
  });

  it("routes to the primary of the slot's shard, with its epoch", () => {
    const { router } = routerWith();
    expect(router.route(low, [], 0)).toMatchObject({ address: "n1:1", epoch: 5, settled: true });
    expect(router.route(high, [], 0)).toMatchObject({ address: "n2:1", epoch: 6, settled: true });
  });

  it("tries two other nodes after the primary, in-sync replicas first, then the primary again", () => {
    const { router } = routerWith();
    const failed = [{ address: "n1:1", epoch: epoch(5) }];
    const second = router.route(low, failed, 0);
    expect(second).toMatchObject({ address: "n3:1", epoch: 0, settled: false });
    failed.push({ address: second.address, epoch: epoch(5) });
    const third = router.route(low, failed, 0);
    expect(["n2:1", "seed:1"]).toContain(third.address);
    failed.push({ address: third.address, epoch: epoch(5) });
    expect(router.route(low, failed, 0).address).toBe("n1:1");
  });

  it("routes directly to a new primary, despite failures under the old one", () => {
    const { router } = routerWith();
    router.updateShard(shard(0, "n3", 20), 0);
    const failed = [{ address: "n3:1", epoch: epoch(5) }];
    expect(router.route(low, failed, 0)).toMatchObject({ address: "n3:1", epoch: 20 });
  });

  it("isolates requests that a fenced takeover may delay until the primary responds", () => {
    const { router } = routerWith();
    router.updateShard(shard(0, "n3", 20, true), 0);
    expect(router.route(low, [], 1).settled).toBe(false);
    expect(router.route(high, [], 1).settled).toBe(true);
    router.markSettled(low);
    expect(router.route(low, [], 1).settled).toBe(true);
  });

  it("avoids an unresponsive primary until it responds or the suspicion expires", () => {
    const { router, health } = routerWith();
    health.recordTimeout("n1:1", 0, 100);
    expect(router.route(low, [], 200).address).toBe("n3:1");
    expect(router.route(low, [], 1200).address).toBe("n1:1");
    expect(router.route(low, [], 1200).address).toBe("n3:1");
    health.recordTimeout("n1:1", 1300, 1400);
    health.recordResponse("n1:1", 1500);
    expect(router.route(low, [], 1600).address).toBe("n1:1");
  });

  it("does not suspect a node that has responded since the attempt began", () => {
    const { router, health } = routerWith();
    health.recordResponse("n1:1", 150);
    health.recordTimeout("n1:1", 100, 700);
    expect(router.route(low, [], 701).address).toBe("n1:1");
  });

  it("lists nodes of its own zone first", () => {
    const { router } = routerWith();
    expect(router.addresses).toEqual(["n2:1", "n1:1", "n3:1", "seed:1"]);
  });
});

describe("map updates", () => {
  it("ignores an older map and an older record", () => {
    const { router } = routerWith(10);
    router.updateMap(map(9, [shard(0, "n2", 4), shard(1, "n1", 4)]), 0);
    expect(router.updateShard(shard(0, "n2", 4), 0)).toBe(false);
    expect(router.route(low, [], 0).address).toBe("n1:1");
  });

  it("keeps a record from a refusal that a newer map does not have yet", () => {
    const { router } = routerWith(10);
    expect(router.updateShard(shard(0, "n3", 30), 0)).toBe(true);
    router.updateMap(map(20, [shard(0, "n1", 5), shard(1, "n1", 15)]), 0);
    expect(router.route(low, [], 0)).toMatchObject({ address: "n3:1", epoch: 30 });
    expect(router.route(high, [], 0)).toMatchObject({ address: "n1:1", epoch: 15 });
  });

  it("ignores the map of another cluster", () => {
    const { router } = routerWith(10);
    router.updateMap({ ...map(99, []), clusterId: "other" }, 0);
    expect(router.map.mapVersion).toBe(10);
  });
});

describe("another cluster at the same addresses", () => {
  const other = (version: number) => ({ ...map(version, [shard(0, "n2", 1)]), clusterId: "d" });

  it("is adopted once the known one has been silent for a while, at any map version", () => {
    const { router } = routerWith(10);
    expect(router.updateMap(other(3), 1000)).toBe(false);
    expect(router.updateMap(other(3), 2500)).toBe(false);
    expect(router.map).toMatchObject({ clusterId: "c", mapVersion: 10 });
    expect(router.updateMap(other(3), 3000)).toBe(true);
    expect(router.map).toMatchObject({ clusterId: "d", mapVersion: 3 });
    expect(router.route(low, [], 3000)).toMatchObject({ address: "n2:1", epoch: 1 });
  });

  it("is ignored while the known one still responds", () => {
    const { router } = routerWith(10);
    for (let now = 0; now < 10_000; now += 1000) {
      expect(router.updateMap(other(3), now)).toBe(false);
      expect(router.updateMap(map(10, [shard(0, "n1", 5)]), now + 500)).toBe(true);
    }
  });
});

it.each([
  ["r", "ACTIVE", "n1:1"],
  ["far", "ACTIVE", "n5:1"],
  ["far", "FENCED", "n4:1"],
] as const)("in region %s, whose read replica is %s, sends all tags to %s", (region, state, to) => {
  const remote = [node("n4"), { ...node("n5"), state }].map((one) => ({ ...one, region: "far" }));
  const nodes = [node("n1"), node("n3"), ...remote];
  const shards = [{ ...shard(0, "n1", 5), followers: [member("n5")] }, shard(1, "n1", 6)];
  const router = new Router([], new NodeHealth(), { region, zone: "a" });
  router.updateMap(clusterMapOf({ clusterId: "c", mapVersion: mapVersion(9), shards, nodes }), 0);
  expect([0, 1, 2].map((now) => router.coordinatorOf(low, now))).toEqual([to, to, to]);
});
