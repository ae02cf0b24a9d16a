// Scenarios in which replicas have discarded an old tag invalidation to save memory (ADR 20). Its
// items must stay invalid, and a load that began before it must be rejected, even by a new primary.

import { thisRelease } from "../../../world/sim/sim-network.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import {
  call,
  depose,
  getRequest,
  handTo,
  pickRoles,
  rejoin,
  restart,
  send,
  setRequest,
  statusText,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

const namespace = "tagged";

/** From cluster version 5 on, a new primary rejects all earlier tagged loads, whatever it knows. */
export const withoutSkips = { release: { ...thisRelease, versions: { oldest: 1, newest: 4 } } };

export function awaitVersion4(stage: Stage): void {
  stage.until("version 4", () => stage.cluster.control.newest.clusterVersion === 4);
}

/** Invalidates tags, one after the other. */
function invalidate(stage: Stage, shard: number, node: SimNode, tags: readonly string[]): void {
  const { slots } = stage.shard(shard);
  for (const tag of tags) {
    const request = { kind: "invalidate", namespace, slots, tags: [tag], wait: "IN_SYNC" } as const;
    const status = statusText(call(stage, node, request));
    stage.demand(status === "invalidate", "I22", `the invalidation of ${tag}: ${status}`);
  }
}

/** Invalidates so many other tags that the earlier ones are forgotten. */
function invalidateOthers(stage: Stage, shard: number, node: SimNode): void {
  for (let round = 0; round < 3; round++) {
    invalidate(stage, shard, node, ["a", "b", "c", "d"]);
    stage.runFor(150);
  }
}

/** Begins the load of a key, and returns its load stamp. */
function beginLoad(stage: Stage, node: SimNode, key: string): number {
  const miss = call(stage, node, getRequest(key, "linearizable", namespace));
  return miss.kind === "reply" && miss.reply.kind === "get" ? miss.reply.loadStamp : 0;
}

/** Ends the load of a value with a tag that was invalidated meanwhile. */
function endLoad(stage: Stage, node: SimNode, key: string, loadStamp: number, tag = "red"): void {
  const late = setRequest(key, `${tag}:0`, { namespace, tags: [tag], loadStamp });
  const status = statusText(call(stage, node, late));
  const isRefused = status === "CONDITION_NOT_MET";
  stage.demand(isRefused, "I23", `a load of before ${tag} was invalidated: ${status}`);
}

const loads: Directed = {
  name: "tags-forgotten-load",
  rule: "C3 a load that began before a pruned invalidation is rejected",
  knobs: withoutSkips,
  script(stage) {
    awaitVersion4(stage);
    const { shard, primary, backups } = pickRoles(stage);
    const [successor] = backups;
    const key = stage.keyIn(shard);
    const stamp = beginLoad(stage, primary, key);
    invalidate(stage, shard, primary, ["red"]);
    invalidateOthers(stage, shard, primary);
    endLoad(stage, primary, key, stamp);
    restart(stage, shard, successor);
    handTo(stage, shard, successor);
    endLoad(stage, successor, key, stamp);
  },
};

const retention: Directed = {
  name: "tags-forgotten-kill",
  rule: "C3 an invalidation is retained while any item that it covers is stored",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const target = { namespace, key: stage.keyIn(shard), at: [primary] };
    for (let round = 1; round < 10; round++) {
      const action = { f: "set", value: `red:${round}` } as const;
      stage.perform({ ...target, action, tags: ["red"] });
      stage.perform({ ...target, key: "", action: { f: "invalidate", tag: "red" } });
      for (let other = 0; other < 8; other++) {
        invalidate(stage, shard, primary, [`other-${round}-${other}`]);
        stage.perform({ ...target, action: { f: "get" } });
        stage.runFor(3);
      }
    }
  },
};

/** A deposed primary invalidated a tag again, in the records that it must roll back. */
const rolledBack: Directed = {
  name: "tags-taken-back",
  rule: "§6.5 a rewind restores the invalidations that preceded the lost records",
  knobs: withoutSkips,
  script(stage) {
    awaitVersion4(stage);
    const cast = pickRoles(stage);
    const { shard, primary } = cast;
    const key = stage.keyIn(shard);
    const kept = stage.keyIn(shard, "kept");
    const beforeBlue = beginLoad(stage, primary, key);
    invalidate(stage, shard, primary, ["blue"]);
    invalidateOthers(stage, shard, primary);
    const beforeRed = beginLoad(stage, primary, key);
    invalidate(stage, shard, primary, ["red"]);
    const fresh = { f: "set", value: "red:1" } as const;
    stage.perform({ namespace, key: kept, action: fresh, tags: ["red"] });
    stage.runFor(100);
    const next = depose(stage, cast, () => {
      send(stage, primary, { kind: "invalidate", namespace, tags: ["red"], wholeNamespace: false });
    });
    invalidateOthers(stage, shard, next);
    rejoin(stage, cast, next);
    stage.eventually("a healthy cluster", () => stage.isHealthy());
    handTo(stage, shard, primary);
    endLoad(stage, primary, key, beforeBlue, "blue");
    endLoad(stage, primary, key, beforeRed);
    invalidate(stage, shard, primary, ["z"]);
    stage.runFor(50);
    stage.cluster.checkCluster();
    const value = stage.get(kept, { namespace });
    stage.demand(value === "red:1", "I21", `${kept} is ${value}, though only a lost record hit it`);
  },
};

export const tagScenarios: readonly Directed[] = [loads, retention, rolledBack];
