// Scenarios in which a voter's data directory is restored from an older backup (PROTOCOL R7). Its
// log is intact, so only the other nodes can tell that entries are missing.

import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";
import { committed, cutOff, logEnd, propose, raftTerm } from "./raft-steps.js";

/** The maximum number of entries for a restart, and the number that the script proposes. */
const entriesMax = 60;

/** Restarts the node and backs up its disk. The returned function restarts it from the backup. */
function copied(stage: Stage, node: SimNode): () => void {
  stage.kill(node);
  const putBack = node.disk.copy();
  node.boot();
  stage.eventually(`${node.id} follows`, () => {
    return committed(stage, node) >= committed(stage, stage.leader());
  });
  return () => {
    stage.kill(node);
    putBack();
    node.boot();
  };
}

/** The same leader sends the missing entries, and n3's repeated requests do not fill its log. */
function entriesResent(stage: Stage): void {
  const [n1, n3] = [stage.node(1), stage.node(3)];
  const restore = copied(stage, n3);
  for (let i = 0; i < 5; i++) propose(stage, n1);
  const end = logEnd(stage, n1);
  stage.eventually("n3 has it", () => committed(stage, n3) >= end);
  const term = raftTerm(n1);
  restore();
  stage.eventually("n3 has it again", () => committed(stage, n3) >= end, 2000);
  stage.runFor(5000);
  stage.assume(raftTerm(n1) === term && stage.leader() === n1, "n1 leads all the time");
  const grown = logEnd(stage, n1) - end;
  stage.demand(grown <= entriesMax, "I22", `the log grew by ${grown} entries`);
}

/** Only n1 and n3 had an entry; n3 lost it, and n1 dies before it could send it again. */
function noVote(stage: Stage): void {
  const [n1, n2, n3] = [stage.node(1), stage.node(2), stage.node(3)];
  const restore = copied(stage, n3);
  cutOff(stage, n2);
  const end = propose(stage, n1);
  stage.until("it is committed", () => committed(stage, n3) >= end);
  restore();
  stage.drop({ from: n1, to: n3, raft: ({ kind }) => kind === "append" });
  stage.runFor(200);
  stage.assume(logEnd(stage, n3) < end, "n3 lacks it");
  stage.kill(n1);
  stage.reconnect([n2], [n3]);
  stage.runFor(3000);
}

/** The same, but n2's log is no longer than the restored one: it would vote for n3. */
function noCampaign(stage: Stage): void {
  const [n1, n2, n3] = [stage.node(1), stage.node(2), stage.node(3)];
  cutOff(stage, n2);
  stage.runFor(50);
  const putBack = n3.disk.copy();
  const end = propose(stage, n1);
  stage.until("it is committed", () => committed(stage, n3) >= end);
  stage.kill(n3);
  putBack();
  stage.drop({ from: n1, to: n3, raft: ({ kind }) => kind === "append" });
  const missing = stage.watch({ from: n3, raft: ({ kind }) => kind === "appendRejected" });
  n3.boot();
  stage.until("n3 knows what it has lost", () => missing.seen > 0);
  stage.assume(logEnd(stage, n3) < end, "n3 lacks it");
  stage.assume(logEnd(stage, n2) <= logEnd(stage, n3), "n2 has no more than n3");
  stage.kill(n1);
  stage.reconnect([n2], [n3]);
  stage.runFor(3000);
}

export const olderDiskScenarios: readonly Directed[] = [
  { name: "raft-older-disk-is-fed", rule: "§3 R7", script: entriesResent },
  { name: "raft-older-disk-does-not-vote", rule: "§3 R7", script: noVote },
  { name: "raft-older-disk-does-not-campaign", rule: "§3 R7", script: noCampaign },
];
