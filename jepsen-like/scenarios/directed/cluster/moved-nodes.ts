// Scenarios in which nodes change their address: configuration files name only the first addresses,
// so other nodes must learn the new ones from the nodes themselves and from the registry.

import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";

/** Restarts the node at a new address. */
function move(stage: Stage, node: SimNode): void {
  stage.kill(node);
  node.address = `${node.id}:8401`;
  node.boot();
}

function isRegistered(stage: Stage, node: SimNode): boolean {
  return stage.cluster.control.newest.nodes.get(node.id)?.address === node.address;
}

/** Moves the nodes one by one, until none is at its configured address. */
const oneByOne: Directed = {
  name: "moved-voters",
  rule: "§2 registry: a node is registered at the address that it advertises",
  script(stage) {
    for (const number of [3, 2, 1]) {
      const node = stage.node(number);
      move(stage, node);
      stage.eventually(`${node.id} at its new address`, () => {
        return isRegistered(stage, node) && stage.isHealthy();
      });
    }
  },
};

/** Without its vote there is no leader that could register its new address. */
const needed: Directed = {
  name: "moved-voter-is-needed",
  rule: "§2 registry: a node at an unregistered address still gets responses",
  script(stage) {
    const [n1, n2, n3] = [stage.node(1), stage.node(2), stage.node(3)];
    stage.kill(n1);
    stage.kill(n3);
    stage.runFor(1000);
    stage.assume(stage.cluster.leader() === undefined, "n2 alone does not lead");
    move(stage, n3);
    stage.eventually("a leader of n2 and n3", () => {
      const leader = stage.cluster.leader();
      return (leader === n2 || leader === n3) && isRegistered(stage, n3);
    });
  },
};

export const movedNodeScenarios: readonly Directed[] = [oneByOne, needed];
