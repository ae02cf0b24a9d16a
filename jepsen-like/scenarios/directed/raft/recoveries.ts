// Scenarios for disaster recovery after a permanent loss of quorum (PROTOCOL §11). An operator
// starts a new cluster from one voter's data, and surviving nodes of the old cluster must not
// disturb it.

import { utf8 } from "../../../../src/base/bytes.js";
import { instant } from "../../../../src/base/time.js";
import type { ChangeResult } from "../../../../src/service/admin/admin-service.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import { call, setRequest, statusText } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { AckedWrites, createDurable, jobs, retry } from "../persistence/durable-parts.js";

/** Voters stop, and some lose their data. Another one's data starts the new cluster. */
function loseCluster(stage: Stage, from: SimNode, lost: readonly SimNode[]): void {
  for (const node of [from, ...lost]) {
    stage.kill(node);
    if (node !== from) node.loseDisk();
  }
  stage.cluster.recover(from);
}

/** Partitions a voter until a new leader is elected without it. */
function leaveBehind(stage: Stage, behind: SimNode): void {
  stage.cut([behind], stage.others(behind));
  stage.until("another leader", () => ![undefined, behind].includes(stage.cluster.leader()));
}

/** Creates a namespace by a request that its caller may repeat; returns the response. */
function create(
  stage: Stage,
  at: SimNode,
  { requestId, basisIndex }: { requestId: string; basisIndex: number },
): ChangeResult | undefined {
  const { process, clock, admin } = stage.running(at);
  let result: ChangeResult | undefined;
  process.run("client", () => {
    const options = { requestId, basisIndex, deadline: instant(clock.now() + 2000) };
    const request = { name: "late", config: { max_bytes: "16mb" } };
    admin.createNamespace(request, options, (changed) => {
      result = changed;
    });
  });
  stage.eventually("a response to a request of an operator", () => result !== undefined);
  return result;
}

/** The remaining voter never saw the change, so the repeated request looks new to it. */
const lateRequest: Directed = {
  name: "recovery-late-request",
  rule: "§11 a request from before the recovery is refused, since it may have been applied",
  script(stage) {
    const [behind, ...others] = stage.others();
    if (behind === undefined) return;
    const request = { requestId: "before", basisIndex: stage.cluster.control.newest.appliedIndex };
    leaveBehind(stage, behind);
    const first = create(stage, stage.leader(), request);
    stage.assume(first?.ok === true, "it was applied");
    loseCluster(stage, behind, others);
    stage.reconnect([behind], others);
    stage.cluster.bootAll();
    stage.eventually("a leader", () => stage.cluster.leader() !== undefined);
    const again = create(stage, behind, request);
    stage.demand(again?.ok === false, "I16", "a request from before the recovery was applied anew");
  },
};

/** One old voter comes back with its disk, and does not know what happened. */
const oldVoter: Directed = {
  name: "recovery-old-voter",
  rule: "§11 a voter of the lost cluster is rejected by the new one until it rejoins empty",
  knobs: { nodes: 5, voters: 5 },
  script(stage) {
    const [from, oldNode, ...lost] = stage.others();
    if (from === undefined || oldNode === undefined) return;
    stage.kill(oldNode);
    loseCluster(stage, from, lost);
    for (const node of [from, oldNode]) node.boot();
    const record = () => stage.cluster.control.newest.nodes.get(oldNode.id);
    stage.eventually("the old voter's exit", () => oldNode.running === undefined);
    for (const node of lost) node.boot();
    stage.runFor(1000);
    oldNode.boot();
    stage.eventually("the old voter as a member", () => record()?.state === "ACTIVE");
  },
};

/** The old leader is paused throughout the recovery, and then resumes. */
const oldLeader: Directed = {
  name: "recovery-old-leader",
  rule: "§11 a recovered cluster starts above every old term, so old leaders are ignored",
  script(stage) {
    const [behind, ...others] = stage.others();
    if (behind === undefined) return;
    leaveBehind(stage, behind);
    const old = stage.leader();
    stage.pause(old);
    loseCluster(stage, behind, stage.others(behind, old));
    behind.boot();
    stage.eventually("a leader", () => stage.cluster.primaryOf(0) === behind);
    stage.reconnect([behind], others);
    stage.resume(old);
    stage.eventually("the end of the old leader", () => old.running === undefined);
  },
};

/** The majority had only lost power, and boots again after the recovery. */
const oldQuorum: Directed = {
  name: "recovery-old-quorum",
  rule: "§11 a quorum of the replaced cluster stays up, and neither serves nor stores anything",
  script(stage) {
    const from = stage.node(3);
    const old = stage.others(from);
    for (const node of old) stage.kill(node);
    loseCluster(stage, from, []);
    from.boot();
    stage.eventually("a leader", () => stage.cluster.leader() === from);
    for (const node of old) node.boot();
    stage.runFor(3000);
    const syncs = old.map(({ disk }) => disk.syncs).join();
    stage.runFor(8000);
    stage.demand(old.map(({ disk }) => disk.syncs).join() === syncs, "I1", "the old log grows");
    for (const node of old) {
      const driver = node.running?.driver;
      stage.demand(driver !== undefined, "I14", `${node.id} took the removal path`);
      stage.demand(driver?.holdsLease() === false, "I1", `${node.id} serves the old cluster`);
      stage.kill(node);
      node.loseDisk();
    }
  },
};

const closedUntilImport: Directed = {
  name: "recovery-awaits-the-import",
  rule: "§11 a recovered cluster acknowledges no delete that its import could undo",
  script(stage) {
    createDurable(stage, jobs, { durable: "off" });
    const from = stage.leader();
    loseCluster(stage, from, stage.others(from));
    from.boot();
    stage.eventually("a primary", () => stage.cluster.primaryOf(0) === from);
    retry(stage, setRequest("page", "text"));
    const removal = { kind: "delete", namespace: jobs, key: utf8("session") } as const;
    const answer = statusText(call(stage, from, removal));
    stage.demand(answer === "NOT_ENOUGH_REPLICAS", "I44", `a closed namespace returned ${answer}`);
    stage.admin(from, "the end of the import", (admin, options, done) => {
      admin.change({ kind: "recover-namespace", name: jobs, locks: false }, options, done);
    });
    new AckedWrites(stage).fill(1).check();
    stage.cluster.bootAll();
  },
};

export const recoveryScenarios: readonly Directed[] = [
  lateRequest,
  oldVoter,
  oldLeader,
  oldQuorum,
  closedUntilImport,
];
