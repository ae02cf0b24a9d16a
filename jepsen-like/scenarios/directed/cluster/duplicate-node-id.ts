// Scenarios in which two running processes have the same node ID, as after cloning a machine
// (PROTOCOL §2). The first must continue undisturbed, and the second must exit.

import { nodeId } from "../../../../src/model/ids.js";
import { type SimNode, twinOf } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";

function incarnation(stage: Stage, node: SimNode): number | undefined {
  return stage.cluster.control.newest.nodes.get(node.id)?.incarnation;
}

function copied(name: string, of: "files" | "machine"): Directed {
  return {
    name,
    rule: "§2 one process per node id",
    script(stage) {
      for (const node of [stage.node(3), stage.leader()]) {
        const [before, { running }] = [incarnation(stage, node), node];
        stage.assume(node.startTwin(of), `the ${of} of ${node.id} are copied`);
        stage.eventually("the second process ends", () => node.twin === undefined, 3000);
        stage.runFor(1500);
        stage.demand(node.running === running, "I22", `the first ${node.id} ended`);
        stage.demand(incarnation(stage, node) === before, "I22", `${node.id} was displaced`);
      }
    },
  };
}

/** Partitions only one of the two processes that share a node id from another node. */
function cutEnd(stage: Stage, end: string, other: SimNode): void {
  const { network } = stage.cluster;
  network.cut(nodeId(end), other.id, "refuse");
  network.cut(other.id, nodeId(end), "refuse");
}

/**
 * A node that has just started knows neither process yet, so it accepts the duplicate and forwards
 * its registration. The leader still reaches the first.
 */
const behind: Directed = {
  name: "namesake-behind-another-node",
  rule: "§2 one process per node id",
  script(stage) {
    const leader = stage.leader();
    const [node, helper] = stage.others(leader) as [SimNode, SimNode];
    const before = incarnation(stage, node);
    stage.cut([node], [helper], "refuse");
    stage.kill(helper);
    helper.boot();
    cutEnd(stage, twinOf(node.id), leader);
    stage.assume(node.startTwin("machine"), `${node.id} is copied`);
    stage.runFor(3000);
    stage.demand(incarnation(stage, node) === before, "I22", `${node.id} was displaced`);
  },
};

/**
 * The cluster is partitioned, with a process of n3 on either side. The duplicate also reaches n2,
 * which is connected to the original: it must not vote.
 */
const votes: Directed = {
  name: "namesake-does-not-vote",
  rule: "§2 one process per node id",
  script(stage) {
    const [n1, n2, n3] = [stage.node(1), stage.node(2), stage.node(3)];
    stage.cut([n1], [n2, n3], "refuse");
    stage.assume(n3.startTwin("machine"), "n3 is copied");
    stage.runFor(4000);
    stage.reconnect([n1], [n2, n3]);
  },
};

export const duplicateIdScenarios: readonly Directed[] = [
  behind,
  votes,
  copied("namesake-copied-files", "files"),
  copied("namesake-copied-machine", "machine"),
];
