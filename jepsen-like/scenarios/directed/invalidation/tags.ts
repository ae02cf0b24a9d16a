// Scenarios in which replicas have discarded an old tag invalidation to save memory (ADR 20). Its
// items must stay invalid, and a load that began before it must be rejected, even by a new primary.

import type { SetRequest } from "../../../../src/model/data-request.js";
import { shardId, shardTime } from "../../../../src/model/ids.js";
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

/** The end of a load whose value has a tag. */
function fill(key: string, loadStamp: number, tag = "red"): SetRequest {
  return setRequest(key, `${tag}:0`, { namespace, tags: [tag], loadStamp });
}

/** Ends a load whose value was invalidated meanwhile. */
export function demandRejected(stage: Stage, node: SimNode, late: SetRequest): void {
  const status = statusText(call(stage, node, late));
  const text = `a late fill of ${late.namespace} with the tag ${late.tags}: ${status}`;
  stage.demand(status === "CONDITION_NOT_MET", "I23", text);
}

/**
 * Asks a backup's store what it would do with a late fill. A client cannot tell: a new primary also
 * rejects all earlier tagged loads, because its predecessor may have skipped an invalidation.
 */
export function demandKnown(stage: Stage, shard: number, node: SimNode, late: SetRequest): void {
  const replicaOf = () => stage.running(node).driver.shard(shardId(shard));
  stage.until(`a backup on ${node.id}`, () => replicaOf()?.replica.role() === "backup");
  const backup = replicaOf();
  if (backup === undefined) throw new Error("unreachable: it is a backup");
  const last = backup.replica.last();
  const isStored = (request: SetRequest): boolean =>
    backup.store.evaluate(request, { now: shardTime(0), last }).kind === "apply";
  stage.assume(isStored({ ...late, loadStamp: last }), `${node.id} would store a current fill`);
  const text = `${node.id} would store a late fill of ${late.namespace} with the tag ${late.tags}`;
  stage.demand(!isStored(late), "I23", text);
}

const loads: Directed = {
  name: "tags-forgotten-load",
  rule: "C3 a load that began before a pruned invalidation is rejected",
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const [successor] = backups;
    const key = stage.keyIn(shard);
    const late = fill(key, beginLoad(stage, primary, key));
    invalidate(stage, shard, primary, ["red"]);
    invalidateOthers(stage, shard, primary);
    demandRejected(stage, primary, late);
    restart(stage, shard, successor);
    demandKnown(stage, shard, successor, late);
    handTo(stage, shard, successor);
    demandRejected(stage, successor, late);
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
  script(stage) {
    const cast = pickRoles(stage);
    const { shard, primary } = cast;
    const key = stage.keyIn(shard);
    const kept = stage.keyIn(shard, "kept");
    const beforeBlue = fill(key, beginLoad(stage, primary, key), "blue");
    invalidate(stage, shard, primary, ["blue"]);
    invalidateOthers(stage, shard, primary);
    const beforeRed = fill(key, beginLoad(stage, primary, key));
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
    for (const late of [beforeBlue, beforeRed]) demandKnown(stage, shard, primary, late);
    handTo(stage, shard, primary);
    for (const late of [beforeBlue, beforeRed]) demandRejected(stage, primary, late);
    invalidate(stage, shard, primary, ["z"]);
    stage.runFor(50);
    stage.cluster.checkCluster();
    const value = stage.get(kept, { namespace });
    stage.demand(value === "red:1", "I21", `${kept} is ${value}, though only a lost record hit it`);
  },
};

export const tagScenarios: readonly Directed[] = [loads, retention, rolledBack];
