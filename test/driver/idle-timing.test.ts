// Idle clusters with various lease lengths and sizes: one lost message never costs a lease or the
// leader, and a dead node is replaced in time.
import { describe, expect, it } from "vitest";
import { missingForLiveness } from "../../jepsen-like/invariants/liveness.js";
import { directedKnobs } from "../../jepsen-like/scenarios/directed/directed.js";
import { SimCluster } from "../../jepsen-like/world/sim/sim-cluster.js";
import type { RunningNode } from "../../jepsen-like/world/sim/sim-node.js";
import { defaultRaftConfig, timingForLease } from "../../src/core/raft/config.js";
import { settingsForLease } from "../../src/model/settings.js";

function idleCluster(nodes: number, leaseMs: number): SimCluster {
  const knobs = {
    ...directedKnobs(1),
    nodes,
    voters: nodes === 5 ? 5 : Math.min(3, nodes),
    settings: settingsForLease(leaseMs),
    raftConfig: { ...defaultRaftConfig, ...timingForLease(leaseMs) },
  };
  const cluster = new SimCluster({ seed: nodes + leaseMs, knobs, isInsync: () => false });
  cluster.network.faultsDisabled = true;
  cluster.bootAll();
  cluster.runFor(8000 + 3 * leaseMs);
  expect(missingForLiveness(cluster)).toBeUndefined();
  return cluster;
}

function runningNodes(cluster: SimCluster): RunningNode[] {
  return [...cluster.nodes.values()].flatMap(({ running }) => running ?? []);
}

/**
 * Runs for the given time. Returns the nodes that ever had no leader, or less lease than
 * `marginMs`.
 */
function nodesWithShortLease(cluster: SimCluster, forMs: number, marginMs: number): string[] {
  const short = new Set<string>();
  for (let ms = 0; ms < forMs; ms += 10) {
    cluster.runFor(10);
    for (const { driver, clock, process } of runningNodes(cluster)) {
      process.run("client", () => {
        const isLeased = driver.leasedShards(clock.now(), marginMs) !== undefined;
        if (!isLeased || driver.leader === undefined) short.add(driver.self);
      });
    }
  }
  return [...short];
}

const cases = [300, 1000, 1500, 4000].flatMap((leaseMs) => {
  return [2, 3, 4, 5].map((nodes) => ({ leaseMs, nodes }));
});

describe.each(cases)("$nodes idle nodes with leases of $leaseMs ms", ({ nodes, leaseMs }) => {
  it("keep half a lease in reserve, survive a lost frame and replace a dead node", () => {
    const cluster = idleCluster(nodes, leaseMs);
    expect(nodesWithShortLease(cluster, 2 * leaseMs, 0.5 * leaseMs)).toEqual([]);
    for (let skipCount = 0; skipCount < 12; skipCount++) {
      // Identifies the dropped messages: all from one node to another at one instant.
      let lost: string | undefined;
      let left = skipCount;
      cluster.network.intercept = ({ from, to, lane }) => {
        const frame = `${from} ${to} ${Math.round(cluster.scheduler.now)}`;
        if (lane === "control" && left-- === 0) lost = frame;
        return frame === lost;
      };
      expect(nodesWithShortLease(cluster, leaseMs + 30, 0.1 * leaseMs)).toEqual([]);
    }
    cluster.network.intercept = undefined;
    if (nodes === 2) return;
    const leader = cluster.leader()?.running?.driver;
    const dead = leader?.state.shards.find(({ primary }) => primary?.node !== leader.self)?.primary;
    if (leader === undefined || dead === undefined) throw new Error("only the leader has shards");
    cluster.nodes.get(dead.node)?.running?.process.pause();
    cluster.runFor(1.05 * leaseMs + 200);
    expect(leader.state.shards.filter(({ primary }) => primary?.node === dead.node)).toEqual([]);
  });
});
