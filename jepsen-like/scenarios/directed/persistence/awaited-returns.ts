// Scenarios in which nodes shut down gracefully and return (PROTOCOL §12). The cluster waits for
// them instead of rebuilding their replicas, but only for a limited time, and only where that is
// safe.

import { settingsForLease } from "../../../../src/model/settings.js";
import { replicasOf } from "../../../../src/model/shard-map.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";

const waitMs = 10_000;
const knobs = { nodes: 5, voters: 3, shards: 10 } as const;

/** Returns a non-voter (node 4 or 5). */
function nonVoter(stage: Stage, number = 5): SimNode {
  return stage.node(number);
}

function setUp(stage: Stage): void {
  stage.changeSettings({ copies: 2, returnWaitMs: waitMs });
  stage.eventually("two replicas of each shard", () => {
    return stage.cluster.control.newest.shards.every((shard) => replicasOf(shard).length === 2);
  });
}

function shutDown(stage: Stage, node: SimNode): void {
  node.terminate();
  stage.until(`the end of ${node.id}`, () => node.running === undefined);
}

/** Shards with a replica on the node, by the newest state. */
function shardsOn(stage: Stage, node: SimNode): number[] {
  return stage.cluster.control.newest.shards
    .filter((shard) => replicasOf(shard).some((one) => one.node === node.id))
    .map(({ id }) => id);
}

function inSyncWithout(stage: Stage, node: SimNode): number {
  const { shards } = stage.cluster.control.newest;
  return Math.min(
    ...shards.map(({ inSync }) => inSync.filter((member) => member.node !== node.id).length),
  );
}

const awaited: Directed = {
  name: "return-is-awaited",
  rule: "§12 a gracefully stopped node keeps its replica assignments",
  knobs,
  script(stage) {
    setUp(stage);
    const node = nonVoter(stage);
    const held = shardsOn(stage, node);
    stage.assume(held.length > 0, "the node has replicas");
    shutDown(stage, node);
    // A new leader continues with the same wait.
    stage.runFor(waitMs / 2);
    stage.demand(`${shardsOn(stage, node)}` === `${held}`, "I22", "replicas were reassigned");
    const { shards } = stage.cluster.control.newest;
    stage.demand(
      shards.every((shard) => replicasOf(shard).length === 2),
      "I22",
      "replicas were rebuilt during the wait",
    );
    node.boot();
    stage.eventually("its replicas in sync", () => stage.isHealthy());
    stage.demand(`${shardsOn(stage, node)}` === `${held}`, "I22", "its assignments changed");
  },
};

const neverReturns: Directed = {
  name: "return-is-awaited-briefly",
  rule: "§12 the wait for a node expires, even across leader changes",
  knobs,
  script(stage) {
    setUp(stage);
    const node = nonVoter(stage);
    const leader = stage.leader();
    shutDown(stage, node);
    stage.runFor(waitMs * 0.6);
    stage.pause(leader);
    stage.eventually("another leader", () => {
      return stage.others(leader).some((one) => one.running?.driver.raftStatus().role === "leader");
    });
    stage.resume(leader);
    // The new leader waits from its election on.
    stage.eventually("two other replicas", () => inSyncWithout(stage, node) === 2, waitMs * 1.5);
  },
};

const fastClocks: Directed = {
  name: "return-is-awaited-by-any-clock",
  rule: "§12 a new leader whose clock is far ahead still waits for a node",
  knobs,
  script(stage) {
    setUp(stage);
    const node = nonVoter(stage);
    const leader = stage.leader();
    for (const other of stage.others(leader, node)) other.jumpWall(10 * waitMs);
    stage.runFor(2 * stage.fullLeaseMs);
    shutDown(stage, node);
    const count = shardsOn(stage, node).length;
    stage.assume(count > 0, "the node has replicas");
    stage.pause(leader);
    stage.eventually("another leader", () => {
      return stage.others(leader).some((one) => one.running?.driver.raftStatus().role === "leader");
    });
    stage.resume(leader);
    stage.runFor(waitMs * 0.5);
    const isKept = shardsOn(stage, node).length === count;
    stage.demand(isKept, "I22", "the replicas of an awaited node were dropped");
  },
};

const secondAbsence: Directed = {
  name: "return-is-not-awaited-by-one-copy",
  rule: "§12 once a second node is down, no shard waits with one replica",
  knobs,
  script(stage) {
    setUp(stage);
    shutDown(stage, nonVoter(stage));
    shutDown(stage, nonVoter(stage, 4));
    stage.eventually(
      "two replicas of each shard",
      () => stage.cluster.control.newest.shards.every(({ inSync }) => inSync.length === 2),
      waitMs / 2,
    );
  },
};

/** Two nodes with both replicas of a shard are stopped at the same time. */
const concurrentStops: Directed = {
  name: "return-of-two-at-once",
  rule: "§12 a replica on a stopping node does not count as redundancy",
  knobs,
  script(stage) {
    setUp(stage);
    const { shards, losses } = stage.cluster.control.newest;
    const values = shards.map(({ id }) => stage.set(stage.keyIn(id)));
    const nodes = [nonVoter(stage), nonVoter(stage, 4)];
    for (const node of nodes) node.terminate();
    stage.until("their exit", () => nodes.every(({ running }) => running === undefined));
    for (const [id, value] of values.entries()) {
      stage.demand(stage.get(stage.keyIn(id)) === value, "I10", `shard ${id} has lost its value`);
    }
    stage.demand(
      stage.cluster.control.newest.losses.length === losses.length,
      "I20",
      "a graceful shutdown lost data",
    );
  },
};

/** A whole cluster is stopped, and its machines start one after the other. */
const stoppedTogether: Directed = {
  name: "return-of-all-one-by-one",
  rule: "§12 no shard is reset while a stopped node with a replica is expected back",
  knobs,
  script(stage) {
    setUp(stage);
    stage.changeSettings({ copies: 1, returnWaitMs: 120_000 });
    stage.until("one replica of each shard", () => {
      return stage.cluster.control.newest.shards.every((shard) => replicasOf(shard).length === 1);
    });
    const late = [nonVoter(stage), nonVoter(stage, 4)];
    const { shards, appliedIndex } = stage.cluster.control.newest;
    const values = shards.map(({ id }) => stage.set(stage.keyIn(id)));
    for (const node of stage.others()) node.terminate();
    stage.until("the shutdown", () => stage.others().every(({ running }) => !running));
    for (const node of stage.others(...late)) node.boot();
    stage.runFor(15_000);
    for (const node of late) node.boot();
    stage.eventually("a healthy cluster", () => stage.isHealthy());
    for (const [id, value] of values.entries()) {
      stage.demand(stage.get(stage.keyIn(id)) === value, "I10", `shard ${id} has lost its value`);
    }
    const { history } = stage.cluster.control.newest;
    const cold = history.filter(({ kind, index }) => kind === "cold-start" && index > appliedIndex);
    stage.demand(cold.length === 0, "I31", "a shard was reset");
  },
};

/** An orchestrator's signals and starts reach the nodes at different times. */
function staggered(stopMs: readonly number[], startMs: readonly number[]): Directed {
  return {
    name: `return-is-balanced-${stopMs.join("-")}-and-${startMs.join("-")}`,
    rule: "§12 after a stop and start of all nodes, each has its share of the replicas",
    knobs: { shards: 24, settings: { ...settingsForLease(1000), copies: 2 } },
    script(stage) {
      const nodes = stage.others();
      const inTurn = (pausesMs: readonly number[], act: (node: SimNode) => void): void => {
        for (const [at, node] of nodes.entries()) {
          act(node);
          stage.runFor(pausesMs[at] ?? 0);
        }
      };
      inTurn(stopMs, (node) => node.terminate());
      stage.until("the shutdown", () => nodes.every(({ running }) => !running));
      inTurn(startMs, (node) => node.boot());
      // The fair share is 16, with a tolerance of 10%.
      const hasShare = (node: SimNode): boolean => Math.abs(shardsOn(stage, node).length - 16) <= 2;
      stage.eventually("even shares", () => stage.isHealthy() && nodes.every(hasShare));
    },
  };
}

export const awaitedReturnScenarios: readonly Directed[] = [
  awaited,
  neverReturns,
  fastClocks,
  secondAbsence,
  concurrentStops,
  stoppedTogether,
  staggered([1000, 0], [0, 0]),
  staggered([0, 1000], [0, 5000]),
  staggered([100, 100], [0, 0]),
];
