// Many nodes join a running cluster from distant regions.

import { expect, it } from "vitest";
import { settingsForLease } from "../../src/model/settings.js";
import { followersOf } from "../../src/model/shard-map.js";
import { SimFleet } from "../support/sim-fleet.js";

const home = ["eu", "eu", "eu"];
const remote = ["us", "ap"];

async function boot(fleet: SimFleet): Promise<void> {
  await fleet.boot([]);
  // Let the voters move to their regions.
  await fleet.runFor(2000);
}

function fleetOf(first: readonly string[], later: readonly string[], shards: number): SimFleet {
  const distanceMs = { "eu us": 10, "ap eu": 150, "ap us": 150 };
  return new SimFleet({
    nodes: first.length,
    shards,
    settings: { ...settingsForLease(3000), home: "eu" },
    regions: { of: [...first, ...later], distanceMs, settings: {} },
  });
}

function readReplicaCounts({ cluster }: SimFleet, region: string): number[] {
  const followers = cluster.control.newest.shards.flatMap(followersOf);
  return cluster
    .nodesIn(region)
    .map(({ id }) => followers.filter(({ node }) => node === id).length);
}

it("adds nodes that register together to the Raft group together", async () => {
  const later = Array.from({ length: 12 }, () => "ap");
  using fleet = fleetOf(home, later, 2);
  await boot(fleet);
  const added = later.map(() => fleet.addNode());
  const sizes = new Set<number | undefined>();
  const sample = (): void => {
    const { voters = [], learners = [] } =
      fleet.cluster.leader()?.running?.driver.raftStatus().membership ?? {};
    if (voters.length > 0) sizes.add(voters.length + learners.length);
    fleet.clock.after(1, sample);
  };
  sample();
  await fleet.until("leases", () => added.every(({ running }) => running?.driver.holdsLease()));
  expect(sizes).toContain(home.length + later.length);
  expect(sizes.size).toBeLessThanOrEqual(4);
});

it("spreads the first read replicas of a region over nodes that start seconds apart", async () => {
  const later = ["us", "us", "us"];
  using fleet = fleetOf(home, later, 6);
  await boot(fleet);
  for (const _ of later) {
    fleet.addNode();
    await fleet.runFor(3000);
    expect(Math.max(...readReplicaCounts(fleet, "us"))).toBe(0);
  }
  await fleet.runFor(3000);
  expect(fleet.isReplicated()).toBe(true);
  expect(Math.max(...readReplicaCounts(fleet, "us"))).toBeLessThanOrEqual(3);
});

it("moves read replicas to a distant node without repeating its queries", async () => {
  using fleet = fleetOf([...home, ...remote], ["ap"], 12);
  await boot(fleet);
  const from = fleet.cluster.now;
  fleet.addNode();
  await fleet.until("its share", () => Math.max(...readReplicaCounts(fleet, "ap")) <= 7);
  // Each of the five moves takes about a second.
  expect(fleet.cluster.now - from).toBeLessThan(6500);
});
