// Scenarios in which shards are rebalanced automatically onto new nodes (PROTOCOL §7).

import { replicasOf } from "../../../../src/model/shard-map.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import { Load } from "../../load.js";
import { linearizableNamespaces, MixedWorkload, workloadNamespaces } from "../../workload.js";
import { rejoinEmpty, remove } from "../cluster/removals.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";

/** Three replicas of eight shards on four nodes. */
const knobs = { nodes: 4, voters: 3, shards: 8 } as const;
const share = 5;
const withinMs = 60_000;

function replicasOn(stage: Stage, node: SimNode): number {
  const { shards } = stage.cluster.control.newest;
  return shards.flatMap(replicasOf).filter((member) => member.node === node.id).length;
}

/** Lets the fourth node leave and join as a new one, while every shard has a value. */
function join(stage: Stage, meanwhile: (node: SimNode) => void): void {
  const node = stage.node(4);
  remove(stage, node);
  const keys = Array.from({ length: knobs.shards }, (_, shard) => stage.keyIn(shard));
  const values = keys.map((key) => stage.set(key, { at: stage.others(node) }));
  rejoinEmpty(stage, node);
  meanwhile(node);
  const isSettled = (): boolean => {
    const { nodes, inProgress } = stage.cluster.control.newest;
    return inProgress.size === 0 && nodes.get(node.id)?.isNewcomer !== true;
  };
  stage.eventually("its share", () => replicasOn(stage, node) >= share && isSettled(), withinMs);
  keys.forEach((key, at) => {
    const value = stage.get(key);
    stage.demand(value === values[at], "I10", `${key} is ${value} after a node joined`);
  });
}

/** The leader that began the moves dies while they run. */
const getsItsShare: Directed = {
  name: "newcomer-gets-its-share",
  rule: "§7 a node that joins gets its share",
  knobs,
  script(stage) {
    join(stage, (node) => {
      stage.eventually("a first replica", () => replicasOn(stage, node) > 0, withinMs);
      const leader = stage.leader();
      stage.kill(leader);
      leader.boot();
    });
  },
};

/**
 * It has more than half of its share by then, so it does not count as a node that returned empty.
 */
const diesOnTheWay: Directed = {
  name: "newcomer-dies-on-the-way",
  rule: "§7 a newcomer that restarts still gets its share",
  knobs,
  script(stage) {
    join(stage, (node) => {
      stage.eventually("most replicas", () => replicasOn(stage, node) >= share - 1, withinMs);
      node.terminate();
      stage.until(`the end of ${node.id}`, () => node.running === undefined);
      node.boot();
    });
  },
};

/** Clients that write and read the keys that no failover may lose. */
function loadOn({ cluster }: Stage): Load {
  const weights = workloadNamespaces.map(({ name }) => +linearizableNamespaces.includes(name));
  const workload = new MixedWorkload({ keys: 24, weights });
  const others = { operators: 0, watchers: 0, nearCaches: 0, loaders: 0 };
  // The stage's own clients count from 1.
  const clients = { clients: 3, firstClient: 1000, thinkMsMax: 150 };
  return new Load({ cluster, workload, ...clients, ...others });
}

/** The next leader finds shards of two widths, and splits that have only begun. */
const splitsFew: Directed = {
  name: "newcomers-split-few-shards",
  rule: "§7 the 16 shards of a small cluster become 64 before a fifth node gets its share",
  knobs: { shards: 16 },
  script(stage) {
    const { control } = stage.cluster;
    const keys = control.newest.shards.map(({ id }) => stage.keyIn(id));
    const values = keys.map((key) => stage.set(key));
    const newcomers = [stage.cluster.addNode(), stage.cluster.addNode()];
    const load = loadOn(stage);
    load.start();

    const count = () => control.newest.shards.length;
    const given = () => newcomers.map((node) => replicasOn(stage, node));
    const isGiven = () => given().some((replicas) => replicas > 0);
    // The seed chooses the moment, in the first round of splits or in the second.
    const killAt = stage.cluster.random.between(17, 60);
    stage.eventually("splits or moves", () => count() >= killAt || isGiven(), withinMs);
    stage.demand(!isGiven(), "I22", `newcomers get their share of ${count()} shards`);
    stage.assume(count() < 64, "splits are still to come");
    const leader = stage.leader();
    stage.kill(leader);
    leader.boot();

    const isSettled = (): boolean => {
      const { nodes, inProgress } = control.newest;
      return inProgress.size === 0 && [...nodes.values()].every((one) => one.isNewcomer !== true);
    };
    stage.eventually("their shares", isSettled, 2 * withinMs);
    load.stop();
    stage.eventually("the clients' responses", () => load.busy() === undefined);
    const widths = new Set(control.newest.shards.map(({ slots }) => slots.hi - slots.lo + 1));
    stage.demand(count() === 64 && widths.size === 1, "I22", `it ends with ${count()} shards`);
    // A fifth of 192 replicas, to within a tenth.
    const isFair = given().every((replicas) => replicas >= 34);
    stage.demand(isFair, "I22", `the newcomers have ${given().join(" and ")} replicas`);
    keys.forEach((key, at) => {
      const value = stage.get(key);
      stage.demand(value === values[at], "I10", `${key} is ${value} after the splits`);
    });
  },
};

export const newcomerScenarios: readonly Directed[] = [getsItsShare, diesOnTheWay, splitsFew];
