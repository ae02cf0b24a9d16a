// A scenario for the first placement of shards while many nodes are starting (PROTOCOL §6.7).

import type { Directed } from "../directed.js";

const nodes = 20;

const slowStart: Directed = {
  name: "first-placement-awaits-slow-nodes",
  rule: "§6.7 the more nodes are missing, the longer the first placement waits",
  knobs: { nodes, shards: 40 },
  startsCluster: true,
  script(stage) {
    const { cluster } = stage;
    const all = [...cluster.nodes.values()];
    for (const node of all.slice(0, 3)) node.boot();
    stage.until("the voters", () => cluster.control.newest.nodes.size === 3);
    stage.runFor(12_000);
    for (const node of all.slice(3, 17)) node.boot();
    stage.runFor(8000);
    for (const node of all.slice(17)) node.boot();
    const isPlaced = (): boolean => cluster.control.newest.shards.every(({ epoch }) => epoch > 0);
    stage.eventually("the first placement", isPlaced, 3000);
    const placedAt = cluster.control.newest.shards[0]?.coldEpoch ?? 0;
    const used = [...cluster.control.newest.nodes.values()].filter(
      ({ incarnation }) => incarnation < placedAt,
    );
    stage.demand(used.length === nodes, "I22", `the first placement uses ${used.length} nodes`);
    stage.setUp();
  },
};

export const firstPlacementScenarios: readonly Directed[] = [slowStart];
