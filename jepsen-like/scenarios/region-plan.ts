// Extends a seed's test plan to a cluster of two or three regions, and adds region-wide faults.

import { Random } from "../../src/base/random.js";
import { defaultRaftConfig } from "../../src/core/raft/config.js";
import { settingsForLease } from "../../src/model/settings.js";
import { regionFaultNames } from "./faults.js";
import type { Plan, PlannedFault } from "./plan.js";

/** The regions of n1, n2, … The first three vote in small clusters, so their regions differ. */
const layouts = [
  ["eu", "us", "ap", "eu", "us"],
  ["eu", "us", "ap", "eu"],
  ["eu", "us", "ap"],
  // Either of two regions may have most votes.
  ["eu", "us", "eu", "us", "eu"],
  ["eu", "us", "us", "eu", "us"],
] as const;

/** Converts a plan to multiple regions. */
export function withRegionLayout(plan: Plan): Plan {
  const random = new Random(plan.seed ^ 0x9e01);
  const of = random.pick(layouts);
  const far = random.pick([1, 10, 40]);
  const { network } = plan.knobs;
  // A region with one node holds one replica, and the other must be elsewhere.
  const atHome = of.filter((region) => region === "eu").length;
  const survive = atHome === 1 ? "region" : random.pick(["zone", "region", "region"] as const);
  const copies = survive === "zone" ? atHome : random.between(2, atHome + 1);
  const regions = {
    of,
    distanceMs: { "eu us": far, "ap eu": 1.8 * far, "ap us": 1.5 * far },
    settings: {
      home: "eu",
      survive,
      regionPatienceMs: random.pick([2000, 8000, 60_000]),
      onHomeLost: random.pick(["cold", "stale", "stale"] as const),
      // With several read replicas in a region, one relays the records.
      followers: random.pick([1, 2]),
    },
    witness: random.chance(0.3) ? "ap" : "",
  };
  const { knobs } = plan;
  return {
    ...plan,
    knobs: {
      ...knobs,
      nodes: of.length,
      voters: of.length === 4 ? 3 : of.length,
      settings: { ...settingsForLease(1000), copies },
      raftConfig: defaultRaftConfig,
      network: { ...network, tailMs: Math.min(network.tailMs, 30) },
      regions,
    },
    faults: withRegions(plan.faults, random),
  };
}

/** Replaces about half of the faults with region faults. */
function withRegions(faults: readonly PlannedFault[], random: Random): readonly PlannedFault[] {
  return faults.map((fault) =>
    random.chance(0.5)
      ? { ...fault, name: random.pick(regionFaultNames), duration: 2.5 * fault.duration }
      : fault,
  );
}
