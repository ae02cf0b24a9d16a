// Scenarios for Raft elections: whom a node may vote for, how often, and on what basis.

import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";
import type { Rule } from "../fixture/wire.js";
import { cutOff, isVote, logEnd, propose, raftTerm } from "./raft-steps.js";

/** One voter's disk takes two seconds for a sync, and the leader dies. */
function slowVoter(stage: Stage): void {
  const leader = stage.leader();
  const [slow, quick] = stage.others(leader) as [SimNode, SimNode];
  slow.disk.setLatency(2000);
  stage.kill(leader);
  stage.eventually("another leader", () => stage.cluster.leader() === quick);
  stage.eventually("all shards", () => {
    const { shards } = stage.cluster.control.newest;
    return shards.every(({ id }) => stage.others(leader).some((one) => stage.serves(one, id)));
  });
  stage.runFor(10_000);
  stage.demand(stage.cluster.leader() === quick, "I22", "the leader did not stay");
  slow.disk.setLatency(0);
}

/**
 * As above, but the fast node campaigns first. It wins once the slow node has persisted its vote.
 */
function slowVoterIsAsked(stage: Stage): void {
  const leader = stage.leader();
  const [slow, quick] = stage.others(leader) as [SimNode, SimNode];
  const syncMs = 2000;
  slow.disk.setLatency(syncMs);
  const term = raftTerm(leader);
  const own = stage.drop({ from: slow, raft: isVote });
  stage.kill(leader);
  stage.until("the slow one gives its vote", () => raftTerm(slow) > term);
  own.discard();
  // The candidate's first campaigns are too short for such a disk, and each costs it a sync.
  stage.eventually("another leader", () => stage.cluster.leader() === quick, 4 * syncMs);
  slow.disk.setLatency(0);
}

/** n2 and n3 campaign in the same term; their requests to n1 are held, n2's first. */
function rivals(stage: Stage): Rule {
  const [n1, n2, n3] = [stage.node(1), stage.node(2), stage.node(3)];
  const real = stage.hold({ raft: (message) => message.kind === "vote" && !message.preVote });
  const asksN1 = (from: SimNode): boolean =>
    real.held.some((sent) => sent.from === from.id && sent.to === n1.id);
  stage.kill(n1);
  n1.boot();
  stage.drop({ from: n1, raft: isVote });
  const later = stage.drop({ from: n3, raft: isVote });
  stage.until("n2 campaigns", () => asksN1(n2));
  // n2 must neither send its term to n3 nor start the next one.
  stage.pause(n2);
  later.discard();
  stage.until("n3 campaigns", () => asksN1(n3));
  stage.drop({ from: n3, raft: isVote });
  stage.assume(raftTerm(n2) === raftTerm(n3), "both campaign in one term");
  return real;
}

/** n1's vote for n2 is on the wire, and n1 dies: it must not vote again in that term. */
function voteIsDurable(stage: Stage): void {
  const [n1, n2] = [stage.node(1), stage.node(2)];
  const real = rivals(stage);
  const votes = stage.hold({
    from: n1,
    raft: (message) => message.kind === "voteReply" && message.granted,
  });
  real.flush(1);
  stage.until("n1's vote on the wire", () => votes.held.length > 0);
  stage.kill(n1);
  n1.boot();
  real.release();
  stage.runFor(20);
  stage.resume(n2);
  votes.release();
  stage.runFor(50);
}

/** Both candidates request n1's vote. */
function oneVoteATerm(stage: Stage): void {
  const real = rivals(stage);
  stage.resume(stage.node(2));
  real.release();
  stage.runFor(50);
}

/** n3 missed committed entries and asks for n2's vote. */
function voteForTheComplete(stage: Stage): void {
  const [n1, n2, n3] = [stage.node(1), stage.node(2), stage.node(3)];
  cutOff(stage, n3);
  const end = propose(stage, n1);
  stage.until("n2 has it", () => logEnd(stage, n2) >= end);
  stage.runFor(200);
  stage.kill(n1);
  const onlyN3 = stage.drop({ from: n2, raft: isVote });
  stage.reconnect([n3], [n2]);
  stage.runFor(2500);
  onlyN3.discard();
  stage.eventually("n2 leads", () => stage.cluster.leader() === n2);
}

/** n3 comes back with an empty disk; n2, which missed committed entries, asks for its vote. */
function emptyVoter(stage: Stage): void {
  const [n1, n2, n3] = [stage.node(1), stage.node(2), stage.node(3)];
  cutOff(stage, n2);
  const end = propose(stage, n1);
  stage.until("n3 has it", () => logEnd(stage, n3) >= end);
  stage.runFor(200);
  n3.replace();
  for (const { process } of n3.processes().slice(1)) process.pause();
  stage.kill(n1);
  stage.reconnect([n2], [n1, n3]);
  stage.runFor(3000);
}

export const voteScenarios: readonly Directed[] = [
  { name: "raft-vote-is-durable", rule: "§3 R1", script: voteIsDurable },
  { name: "raft-one-vote-a-term", rule: "§3 R1", script: oneVoteATerm },
  { name: "raft-vote-for-the-complete", rule: "§3 election", script: voteForTheComplete },
  { name: "raft-slow-voter", rule: "§3 R12", script: slowVoter },
  { name: "raft-slow-voter-is-asked", rule: "§3 R12", script: slowVoterIsAsked },
  { name: "raft-empty-voter", rule: "§3 R9", script: emptyVoter },
];
