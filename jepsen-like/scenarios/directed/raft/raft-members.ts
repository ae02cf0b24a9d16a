// Scenarios for Raft membership changes (PROTOCOL §3): which votes count while the voters change,
// and which leader completes a change when its leader dies.

import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";
import { changeVoters, committed, hasEntries, logEnd } from "./raft-steps.js";

const membership = (stage: Stage, node: SimNode) =>
  stage.running(node).driver.raftStatus().membership;

/** n4 and n5 are to replace n2 and n3, which do not learn of it and elect a leader of their own. */
function bothHalves(stage: Stage): void {
  const [n1, n2, n3] = [stage.node(1), stage.node(2), stage.node(3)];
  const [n4, n5] = [stage.node(4), stage.node(5)];
  for (const to of [n2, n3]) stage.drop({ from: n1, to, raft: hasEntries });
  changeVoters(stage, { add: [n4, n5], remove: [n2, n3] });
  stage.until("a joint configuration", () => membership(stage, n1).votersOutgoing !== undefined);
  const joint = logEnd(stage, n1);
  stage.until("n4 and n5 have it", () => [n4, n5].every((node) => logEnd(stage, node) >= joint));
  stage.runFor(50);
  stage.cut([n2, n3], [n1, n4, n5]);
  stage.eventually("a leader of n2 and n3", () => {
    const leader = stage.cluster.leader();
    return leader === n2 || leader === n3;
  });
  stage.runFor(200);
}

/** n4 replaces n3 as a voter without learning of it. No node can succeed n1 without its vote. */
function unawareVoter(stage: Stage): void {
  const [n1, n2, n3, n4] = [stage.node(1), stage.node(2), stage.node(3), stage.node(4)];
  const unaware = stage.drop({ from: n1, to: n4, raft: hasEntries });
  changeVoters(stage, { add: [n4], remove: [n3] });
  stage.until("the new voters", () => {
    const { voters, votersOutgoing } = membership(stage, n2);
    const isOver = votersOutgoing === undefined && voters.some(({ id }) => id === n4.id);
    return isOver && committed(stage, n2) >= logEnd(stage, n1);
  });
  stage.kill(n1);
  unaware.discard();
  stage.eventually("n2 leads by n4's vote", () => stage.cluster.leader() === n2);
}

/** The leader dies in the middle of a change: its successor completes it. */
function leaderDies(stage: Stage): void {
  const [n1, n2, n3, n4] = [stage.node(1), stage.node(2), stage.node(3), stage.node(4)];
  changeVoters(stage, { add: [n4], remove: [n3] });
  stage.until("a joint configuration", () =>
    [n2, n4].every((node) => membership(stage, node).votersOutgoing !== undefined),
  );
  stage.kill(n1);
  stage.eventually("the end of the change", () => {
    const leader = stage.cluster.leader();
    return leader !== undefined && membership(stage, leader).votersOutgoing === undefined;
  });
}

const knobs = { nodes: 5, voters: 3 } as const;

export const memberScenarios: readonly Directed[] = [
  { name: "raft-joint-needs-both", rule: "§3 joint consensus", knobs, script: bothHalves },
  { name: "raft-unaware-voter", rule: "§3 joint consensus", knobs, script: unawareVoter },
  { name: "raft-joint-leader-dies", rule: "§3 joint consensus", knobs, script: leaderDies },
];
