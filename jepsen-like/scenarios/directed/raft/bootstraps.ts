// Scenarios for bootstrapping a cluster whose voters know each other only by name (PROTOCOL R10).
// Bootstrap needs all voters, and must not happen again while any of the original disks survives.

import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";

const knobs = { byName: true } as const;

/** A process is lost together with its disk, and another one starts on an empty disk. */
function loseDisk(stage: Stage, node: SimNode): void {
  stage.assume(node.restartEmpty(), `${node.id} runs on its own disk`);
}

function clusterId(stage: Stage): string | undefined {
  return stage.cluster.control.newest.clusterId;
}

/** n3 loses its disk, and n1, the leader, is gone: an empty disk must not vote. */
const lostDisk: Directed = {
  name: "founding-lost-disk",
  rule: "§3 R10",
  knobs,
  script(stage) {
    const [n1, n2, n3] = [stage.node(1), stage.node(2), stage.node(3)];
    const originalId = clusterId(stage);
    stage.kill(n1);
    loseDisk(stage, n3);
    stage.runFor(5000);
    stage.demand(stage.cluster.leader() === undefined, "I3", "an empty disk votes");
    loseDisk(stage, n2);
    stage.runFor(5000);
    stage.demand(stage.cluster.leader() === undefined, "I3", "two empty disks have a leader");
    n1.boot();
    stage.runFor(5000);
    stage.demand(clusterId(stage) === originalId, "I3", "a second cluster was bootstrapped");
  },
};

/** A voter that lost its disk rejoins as a learner. */
const rejoins: Directed = {
  name: "founding-lost-disk-follows",
  rule: "§3 R10",
  knobs,
  script(stage) {
    const n3 = stage.node(3);
    loseDisk(stage, n3);
    stage.eventually("n3 in the cluster again", () => {
      return n3.running?.driver.member !== undefined && n3.running.driver.leader !== undefined;
    });
    const { role } = stage.running(n3).driver.raftStatus();
    stage.demand(role === "learner", "I3", `n3 is ${role} with an empty disk`);
  },
};

/**
 * n3 died and was never removed. Its machine is wiped, and bootstraps another cluster at its
 * address.
 */
const wiped = (name: string, byName: boolean): Directed => ({
  name,
  rule: "§3 R10",
  knobs,
  script(stage) {
    const n3 = stage.node(3);
    const originalId = clusterId(stage);
    stage.kill(n3);
    const others = stage.cluster.bootstrapOther([...stage.cluster.nodes.keys()], { byName });
    others.at(-1)?.boot();
    // The old cluster's nodes keep dialing that address.
    stage.runFor(1500);
    for (const node of others) node.boot();
    const ids = () => new Set(others.map(({ running }) => running?.driver.state.clusterId));
    stage.eventually("another cluster", () => ids().size === 1 && !ids().has(undefined), 5000);
    stage.demand(!ids().has(originalId as never), "I3", "a wiped machine joined its old cluster");
    stage.demand(stage.cluster.leader() !== undefined, "I22", "the old cluster lost its leader");
    for (const node of others) node.kill();
    n3.boot();
  },
});

/** All machines but one are wiped to form a new cluster. */
const oneNotWiped: Directed = {
  name: "founding-beside-an-old-machine",
  rule: "§3 R10",
  knobs,
  script(stage) {
    const n3 = stage.node(3);
    stage.kill(n3);
    const others = stage.cluster.bootstrapOther([...stage.cluster.nodes.keys()]);
    const [old, ...emptied] = others as [SimNode, SimNode, SimNode];
    const ids = () => others.map(({ running }) => running?.driver.state.clusterId);
    for (const node of others) node.boot();
    stage.until("another cluster", () => !ids().includes(undefined));
    for (const node of others) node.kill();
    for (const node of emptied) node.loseDisk();
    for (const node of others) node.boot();
    stage.runFor(3000);
    for (const node of emptied) {
      const { state, waitsFor = "nobody" } = stage.running(node).driver;
      stage.demand(
        state.clusterId === undefined,
        "I3",
        `${node.id} was drawn into the old cluster`,
      );
      const isNamed = waitsFor.includes("n1, which belongs to a cluster");
      stage.demand(isNamed, "I22", `${node.id} waits for ${waitsFor}`);
    }
    old.kill();
    old.loseDisk();
    old.boot();
    stage.eventually(
      "a new cluster",
      () => new Set(ids()).size === 1 && !ids().includes(undefined),
    );
    for (const node of others) node.kill();
    n3.boot();
  },
};

/** A machine loses its disk while the cluster is bootstrapping. */
const losesADisk: Directed = {
  name: "founding-loses-a-disk",
  rule: "§3 R10",
  knobs,
  script(stage) {
    const n3 = stage.node(3);
    stage.kill(n3);
    const others = stage.cluster.bootstrapOther([...stage.cluster.nodes.keys()]);
    const [first, , last] = others as [SimNode, SimNode, SimNode];
    for (const node of others) node.boot();
    const waits = (): string | undefined => stage.running(first).driver.waitsFor;
    stage.until("all have met", () => waits() === "the others to agree" || waits() === undefined);
    stage.runFor(stage.cluster.random.between(0, 150));
    last.kill();
    last.loseDisk();
    last.boot();
    const ids = () => new Set(others.map(({ running }) => running?.driver.state.clusterId));
    stage.eventually("a cluster of them", () => ids().size === 1 && !ids().has(undefined), 5000);
    for (const node of others) node.kill();
    n3.boot();
  },
};

export const bootstrapScenarios: readonly Directed[] = [
  lostDisk,
  rejoins,
  wiped("founding-on-a-wiped-machine", true),
  wiped("founding-by-identities-on-a-wiped-machine", false),
  oneNotWiped,
  losesADisk,
];
