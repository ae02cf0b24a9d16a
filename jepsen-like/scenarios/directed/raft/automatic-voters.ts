// Scenarios for clusters that grow from one Raft voter (PROTOCOL R11). The control plane chooses
// the voters automatically until an operator changes them.

import type { SimNode } from "../../../world/sim/sim-node.js";
import { rejoinEmpty, remove } from "../cluster/removals.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";
import { changeVoters } from "./raft-steps.js";

const knobs = { nodes: 3, voters: 1, autoVoters: true } as const;

function voters(stage: Stage): readonly string[] {
  const { membership } = stage.running(stage.leader()).driver.raftStatus();
  return membership.votersOutgoing === undefined ? membership.voters.map(({ id }) => id) : [];
}

function untilThreeVote(stage: Stage): void {
  stage.eventually("three voters", () => voters(stage).length === 3);
}

/** The node from which the cluster grew dies. */
const grown: Directed = {
  name: "grown-cluster-loses-its-first-node",
  rule: "§3 R11",
  knobs,
  script(stage) {
    untilThreeVote(stage);
    const key = stage.keyIn(0);
    const value = stage.set(key);
    stage.kill(stage.node(1));
    stage.eventually("another leader", () => {
      const leader = stage.cluster.leader();
      return leader !== undefined && leader !== stage.node(1);
    });
    stage.demand(stage.get(key) === value, "linearizability", "the value survives");
  },
};

/** A voter that an operator demoted is not promoted again, even by another leader. */
const manual: Directed = {
  name: "voters-chosen-by-operators-stay",
  rule: "§3 R11",
  knobs,
  script(stage) {
    untilThreeVote(stage);
    const leader = stage.leader();
    const [removed] = stage.others(leader) as [SimNode];
    changeVoters(stage, { add: [], remove: [removed] });
    stage.eventually("two voters", () => voters(stage).length === 2);
    stage.runFor(2000);
    stage.kill(leader);
    leader.boot();
    stage.eventually("a leader", () => stage.cluster.leader() !== undefined);
    stage.runFor(3000);
    stage.demand(
      !voters(stage).includes(removed.id),
      "I22",
      `${removed.id} was given a vote again`,
    );
  },
};

function isServing(stage: Stage): boolean {
  const leader = stage.cluster.leader();
  return leader?.running !== undefined && stage.others().some((one) => stage.serves(one, 0));
}

function untilFiveVote(stage: Stage): void {
  stage.eventually("five voters", () => voters(stage).length === 5);
}

/** Five nodes become three, and then one more dies. */
const shrunk: Directed = {
  name: "votes-of-the-gone",
  rule: "§3 R11 five voters of which two are gone become three",
  knobs: { nodes: 5, voters: 5, autoVoters: true },
  script(stage) {
    untilFiveVote(stage);
    stage.changeSettings({ returnWaitMs: 5000 });
    const [one, two, three] = stage.others(stage.leader()) as [SimNode, SimNode, SimNode];
    for (const node of [one, two]) stage.kill(node);
    stage.runFor(3000);
    stage.demand(voters(stage).length === 5, "I22", "a short absence removed a voter");
    stage.eventually("three voters", () => voters(stage).length === 3);
    stage.kill(three);
    stage.eventually("a leader and a shard that serves", () => isServing(stage));
    stage.set(stage.keyIn(0), { at: stage.others(one, two, three) });
  },
};

/**
 * Stops three of five voters one after the other, and asserts that the others keep serving.
 * @param prepare what happens to each node before it is stopped
 */
function stopThreeVoters(stage: Stage, prepare?: (node: SimNode) => void): readonly SimNode[] {
  untilFiveVote(stage);
  const leaving = stage.others(stage.leader()).slice(0, 3);
  for (const node of leaving) {
    prepare?.(node);
    node.terminate();
    stage.until(`the end of ${node.id}`, () => node.running === undefined);
  }
  stage.runFor(1000);
  stage.eventually("a leader and a shard that serves", () => isServing(stage));
  stage.set(stage.keyIn(0), { at: stage.others(...leaving) });
  return leaving;
}

/** Three of five voters are stopped within seconds, while a sixth node has no vote. */
const quickStops: Directed = {
  name: "votes-of-the-leaving",
  rule: "§3 R11 a voter whose exit would break the quorum is replaced first",
  knobs: { nodes: 6, voters: 5, autoVoters: true },
  script(stage) {
    stopThreeVoters(stage);
  },
};

const drainedStops: Directed = {
  name: "votes-of-the-drained",
  rule: "§3 R11 a drained voter is replaced when it exits",
  knobs: { nodes: 6, voters: 5, autoVoters: true },
  script(stage) {
    // The votes must move long before the wait for a return ends.
    untilFiveVote(stage);
    stage.changeSettings({ returnWaitMs: 600_000 });
    const leaving = stopThreeVoters(stage, (node) => {
      stage.drain(node);
      stage.until(`the drain of ${node.id}`, () => {
        return stage.cluster.control.newest.nodes.get(node.id)?.drained === true;
      });
    });
    stage.eventually("three voters that are running", () => {
      const ids = voters(stage);
      return ids.length === 3 && leaving.every(({ id }) => !ids.includes(id));
    });
    for (const node of leaving) {
      const record = () => stage.cluster.control.newest.nodes.get(node.id);
      node.boot();
      stage.until(`the return of ${node.id}`, () => node.running?.driver.member !== undefined);
      stage.setNodeState(node, "ACTIVE");
      stage.until(`${node.id} back in service`, () => record()?.state === "ACTIVE");
    }
  },
};

const crowded: Directed = {
  name: "voters-begin-in-one-zone",
  rule: "§3 R11 voters are spread evenly across zones",
  knobs: { nodes: 7, voters: 3, autoVoters: true, zones: [..."aaabbcc"] },
  script(stage) {
    const first = [1, 2, 3].map((number) => stage.node(number));
    stage.eventually("a majority of the votes outside the first zone", () => {
      if (stage.cluster.leader() === undefined) return false;
      return voters(stage).filter((id) => first.every((node) => node.id !== id)).length >= 3;
    });
    stage.runFor(1000);
    for (const node of first) stage.kill(node);
    stage.eventually("a leader and a shard that serves", () => isServing(stage));
  },
};

const fourLeft: Directed = {
  name: "four-voters-in-three-zones",
  rule: "§3 R11 removing a node leaves a quorum that survives the loss of a zone",
  knobs: { nodes: 5, voters: 5, autoVoters: true, zones: [..."aabcc"] },
  script(stage) {
    remove(stage, stage.node(5));
    stage.runFor(4000);
    for (const number of [1, 2]) stage.kill(stage.node(number));
    stage.runFor(2000);
    stage.eventually("a leader and a shard that serves", () => isServing(stage));
    rejoinEmpty(stage, stage.node(5));
  },
};

export const automaticVoterScenarios: readonly Directed[] = [
  crowded,
  fourLeft,
  grown,
  manual,
  shrunk,
  quickStops,
  drainedStops,
];
