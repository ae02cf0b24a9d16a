// Scenarios for automatic rebalancing of primaries after a node returns (PROTOCOL §7): which
// primaries move back to it, and which must not move.

import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";
import { moveTo } from "../leases/lease-steps.js";

function ledBy(stage: Stage, node: SimNode): number {
  const { shards } = stage.cluster.control.newest;
  return shards.filter(({ primary }) => primary?.node === node.id).length;
}

/** A machine is paused for longer than a lease, keeps all replicas, and continues. */
const paused: Directed = {
  name: "leadership-returns",
  rule: "§7 a node regains its share of primaries after a brief outage",
  script(stage) {
    const [node] = stage.others(stage.leader());
    if (node === undefined) return;
    stage.pause(node);
    stage.runFor(1600);
    stage.resume(node);
    stage.until("a failover", () => ledBy(stage, node) === 0);
    stage.eventually("its share", () => ledBy(stage, node) === 1, 40_000);
  },
};

/** An operator wants all shards on one node. */
const chosen: Directed = {
  name: "leadership-stays-where-wanted",
  rule: "§7 balancing does not move a manually chosen primary",
  script(stage) {
    const [node] = stage.others(stage.leader());
    if (node === undefined) return;
    // With surplus primaries already on it, the balancer could move those instead of the chosen
    // ones.
    const isBalanced = () => stage.others().every((one) => ledBy(stage, one) === 1);
    stage.until("each node leads one shard", () => isBalanced() && stage.isHealthy());
    const others = stage.cluster.control.newest.shards.filter(
      ({ primary }) => primary?.node !== node.id,
    );
    for (const { id } of others) moveTo(stage, id, node);
    stage.runFor(15_000);
    for (const { id } of others) {
      const isThere = stage.primary(id) === node;
      stage.demand(isThere, "I22", `shard ${id} left the chosen node`);
    }
  },
};

export const primaryBalanceScenarios: readonly Directed[] = [paused, chosen];
