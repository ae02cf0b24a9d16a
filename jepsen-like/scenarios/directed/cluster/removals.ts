// Scenarios for permanent node removal. The process must exit once it learns of its removal,
// however late, and the node may rejoin under the same ID with an empty disk.

import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";

/** One more node than voters: it replaces the one that leaves. */
const knobs = { nodes: 4, voters: 3 } as const;
const retryMs = 300;
const triesMax = 100;
const forgottenMs = 3000;

/** Drains and removes a node, retrying until it has no primaries. */
export function remove(stage: Stage, node: SimNode): void {
  const record = () => stage.cluster.control.newest.nodes.get(node.id);
  stage.drain(node);
  for (let tries = 0; record()?.state !== "GONE"; tries++) {
    if (tries > triesMax) throw new Error(`${node.id} is not removed, but ${record()?.state}`);
    stage.setNodeState(node, "GONE");
    stage.runFor(retryMs);
  }
}

/** Starts the node's process again and asserts that it becomes a member once more. */
export function rejoinEmpty(stage: Stage, node: SimNode): void {
  stage.eventually(`the end of ${node.id}'s process`, () => node.running === undefined);
  // Wait until the others have forgotten it.
  stage.runFor(forgottenMs);
  node.boot();
  const record = () => stage.cluster.control.newest.nodes.get(node.id);
  stage.eventually(`${node.id} among the members`, () => record()?.state === "ACTIVE");
}

/** An initial voter is removed, and rejoins with the same id but a new store. */
const returns: Directed = {
  name: "removed-node-returns",
  rule: "§3 a node that was removed comes back with an empty disk",
  knobs,
  script(stage) {
    const node = stage.node(2);
    remove(stage, node);
    rejoinEmpty(stage, node);
  },
};

/** No message about the removal reached the node, and afterwards no other node contacts it. */
const unreachable: Directed = {
  name: "removed-while-unreachable",
  rule: "§3 a node learns of its removal, however late",
  knobs,
  script(stage) {
    const node = stage.node(2);
    stage.cut([node], stage.others(node));
    stage.eventually("the node's fencing", () => {
      return stage.cluster.control.newest.nodes.get(node.id)?.state === "FENCED";
    });
    remove(stage, node);
    stage.runFor(forgottenMs);
    stage.reconnect([node], stage.others(node));
    rejoinEmpty(stage, node);
  },
};

/** There is no other voter that it could hand the leadership to. */
const onlyVoter: Directed = {
  name: "removed-only-voter",
  rule: "§3 a removed node keeps voting until it is replaced",
  knobs: { nodes: 4, voters: 1 },
  script(stage) {
    const node = stage.node(1);
    remove(stage, node);
    stage.eventually(`the end of ${node.id}'s process`, () => node.running === undefined);
    stage.eventually("another leader", () => stage.cluster.leader() !== undefined);
  },
};

export const removalScenarios: readonly Directed[] = [returns, unreachable, onlyVoter];
