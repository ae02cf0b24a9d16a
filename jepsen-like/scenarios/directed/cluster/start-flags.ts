// Scenarios for starts with the wrong flags or data directory (PROTOCOL R13).

import { initialBatch } from "../../../../src/driver/raft/initial-batches.js";
import { nodeId } from "../../../../src/model/ids.js";
import type { SimNode, StartMistake } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";

const withoutVoters: StartMistake = { flags: { voters: [], founders: [] } };

/** Starts a stopped node without `--voters`, where no leader can keep it from campaigning. */
function startAlone(stage: Stage, node: SimNode): void {
  stage.cut([node], stage.others(node));
  node.boot(withoutVoters);
  stage.runFor(3000);
  const { role } = stage.running(node).driver.raftStatus();
  stage.demand(role !== "leader", "I1", `${node.id} elected itself`);
  stage.reconnect([node], stage.others(node));
}

const restartWithoutVoters: Directed = {
  name: "restart-without-voters",
  rule: "§3 R13 a member keeps its stored voters",
  script(stage) {
    stage.kill(stage.node(3));
    startAlone(stage, stage.node(3));
  },
};

const restartUnderAnotherId: Directed = {
  name: "restart-under-another-id",
  rule: "§3 R13 a member's directory is refused under another ID, and stays unchanged",
  script(stage) {
    const node = stage.node(3);
    stage.kill(node);
    const { syncs } = node.disk;
    node.boot({ flags: { id: nodeId("n9") } });
    stage.runFor(500);
    stage.demand(node.running === undefined && node.disk.syncs === syncs, "I5", "n9 started");
  },
};

const overwrittenVoters: Directed = {
  name: "restart-with-overwritten-voters",
  rule: "§3 R13 voters that an earlier release overwrote are not used, and can be repaired",
  knobs: { compaction: { everyEntries: 80, everyBytes: 1024 ** 2, keepEntries: 1000 } },
  script(stage) {
    const node = stage.node(3);
    const statusOf = (one: SimNode) => stage.running(one).driver.raftStatus();
    stage.assume(statusOf(node).snapshotIndex === 0, "the log is complete");
    stage.kill(node);
    node.disk.put(initialBatch([node], node.disk.read().hardState));
    startAlone(stage, node);
    stage.eventually("a healthy cluster", () => stage.isHealthy());
    for (let i = 0; i < 80; i++) stage.changeSettings({ autoUpgrade: i % 2 === 1 });
    stage.until("a compaction", () => statusOf(stage.leader()).snapshotIndex > 0);
    stage.runFor(500);
    for (const mistake of [{}, withoutVoters]) {
      stage.kill(node);
      node.boot(mistake);
      stage.runFor(500);
      stage.demand(statusOf(node).isValidVoter, "I22", "the explicit list repaired nothing");
    }
  },
};

const emptiedWithoutFlags: Directed = {
  name: "emptied-node-without-flags",
  rule: "§3 R13 an emptied node without flags never leads its old cluster's log, and reports it",
  script(stage) {
    const old = stage.node(3);
    stage.kill(old);
    const [emptied = old] = stage.cluster.bootstrapOther([old.id], { byName: false });
    emptied.boot(withoutVoters);
    stage.runFor(3000);
    const { state, identityProblem } = stage.running(emptied).driver;
    const isOwn = state.clusterId !== stage.cluster.control.newest.clusterId;
    stage.demand(isOwn, "I1", "a node that votes alone has the log of a larger cluster");
    stage.demand(identityProblem !== undefined, "I22", "the second cluster is not reported");
    emptied.kill();
  },
};

const newVotersBesideMember: Directed = {
  name: "new-voters-beside-a-member",
  rule: "§3 R13 new directories that are listed beside a member found no second cluster",
  script(stage) {
    const ids = ["n4", "n5", "n1"].map(nodeId);
    const added = stage.cluster.bootstrapOther(ids, { byName: false }).slice(0, 2);
    for (const node of added) node.boot();
    stage.runFor(3000);
    for (const node of added) {
      const { term } = stage.running(node).driver.raftStatus();
      stage.demand(term === 0, "I1", `${node.id} held an election`);
      node.kill();
    }
  },
};

export const startFlagScenarios: readonly Directed[] = [
  restartWithoutVoters,
  restartUnderAnotherId,
  overwrittenVoters,
  emptiedWithoutFlags,
  newVotersBesideMember,
];
