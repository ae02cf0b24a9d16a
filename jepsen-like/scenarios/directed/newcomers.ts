// Scripts of nodes that join and get their share without an operator (PROTOCOL §7).

import { copiesOf } from "../../../src/model/shard-map.js";
import type { SimNode } from "../../world/sim/sim-node.js";
import type { Directed } from "./directed.js";
import { comeBack, remove } from "./removals.js";
import type { Stage } from "./stage.js";

/** Three copies of eight shards on four nodes. */
const knobs = { nodes: 4, voters: 3, shards: 8 } as const;
const share = 5;
const withinMs = 60_000;

function copiesOn(stage: Stage, node: SimNode): number {
  const { shards } = stage.cluster.control.newest;
  return shards.flatMap(copiesOf).filter((member) => member.node === node.id).length;
}

/** Lets the fourth node leave and join as a new one, while every shard has a value. */
function join(stage: Stage, meanwhile: (node: SimNode) => void): void {
  stage.until("version 3", () => stage.cluster.control.newest.clusterVersion >= 3);
  const node = stage.node(4);
  remove(stage, node);
  const keys = Array.from({ length: knobs.shards }, (_, shard) => stage.keyIn(shard));
  const values = keys.map((key) => stage.set(key, { at: stage.others(node) }));
  comeBack(stage, node);
  meanwhile(node);
  const isSettled = (): boolean => {
    const { nodes, underWay } = stage.cluster.control.newest;
    return underWay.size === 0 && nodes.get(node.id)?.isNewcomer !== true;
  };
  stage.eventually("its share", () => copiesOn(stage, node) >= share && isSettled(), withinMs);
  keys.forEach((key, at) => {
    const value = stage.get(key);
    stage.demand(value === values[at], "I10", `${key} is ${value} after a node joined`);
  });
}

/** The leader that began the moves dies among them. */
const getsItsShare: Directed = {
  name: "newcomer-gets-its-share",
  rule: "§7 a node that joins gets its share",
  knobs,
  script(stage) {
    join(stage, (node) => {
      stage.eventually("a first copy", () => copiesOn(stage, node) > 0, withinMs);
      const leader = stage.leader();
      stage.kill(leader);
      leader.boot();
    });
  },
};

/** It has more than half of its share by then, so it does not count as a node that came empty. */
const diesOnTheWay: Directed = {
  name: "newcomer-dies-on-the-way",
  rule: "§7 a newcomer that restarts still gets its share",
  knobs,
  script(stage) {
    join(stage, (node) => {
      stage.eventually("most copies", () => copiesOn(stage, node) >= share - 1, withinMs);
      node.terminate();
      stage.until(`the end of ${node.id}`, () => node.running === undefined);
      node.boot();
    });
  },
};

export const newcomerScenarios: readonly Directed[] = [getsItsShare, diesOnTheWay];
