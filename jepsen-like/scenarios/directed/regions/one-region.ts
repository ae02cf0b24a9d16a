// Scenarios with two data regions and a witness, in which a shard's in-sync replicas are left in
// one region (PROTOCOL §13).

import { utf8 } from "../../../../src/base/bytes.js";
import type { DataRequest } from "../../../../src/model/data-request.js";
import { readReplicaBuilds } from "../../../../src/service/admin/read-replica-builds.js";
import { checkAvailability } from "../../../invariants/lasting-fault.js";
import { redisRequest } from "../../../world/sim/redis-requests.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import { type RequestKinds, sendSteadily } from "../cluster/lasting-faults.js";
import type { Directed } from "../directed.js";
import { call, getRequest, setRequest, statusText } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { createDurable, jobs } from "../persistence/durable-parts.js";
import { threeRegions } from "./regions.js";

const namespace = "default";
const withWitness = threeRegions({ survive: "region" }, "ap");

const deleteRequest = (key: string, from = namespace): DataRequest => ({
  kind: "delete",
  namespace: from,
  key: utf8(key),
});

const readsAndRemovals: RequestKinds = {
  reads: (key) => getRequest(key, "linearizable", namespace),
  deletes: (key) => deleteRequest(key),
  transactions: (key) => redisRequest(namespace, [`SET ${key} 1`, `GETDEL ${key}`]),
  replacements: (key) =>
    redisRequest(namespace, [`DEL {${key}}:old`, `SET {${key}}:new 1`], { writeConcern: "async" }),
  invalidations: (tag, slots) => ({
    kind: "invalidate",
    namespace,
    slots,
    tags: [tag],
    wait: "IN_SYNC",
  }),
};

/** Demands that reads and removals through these nodes succeed from `boundMs` on. */
export function requireRemovals(stage: Stage, via: readonly SimNode[], boundMs: number): void {
  checkAvailability(sendSteadily(stage, via, boundMs + 4000, readsAndRemovals), boundMs);
}

const outcomeOf = (stage: Stage, request: DataRequest): string =>
  statusText(call(stage, stage.primary(0), request));

/** No new replica can catch up, as with a large cache behind a slow link. */
function lasting(region: string, how: "stop" | "crash"): Directed {
  return {
    name: `lasting-${how}-in-${region}-with-a-witness`,
    rule: "§13 reads and removals succeed while a shard is in sync in only one region",
    knobs: withWitness,
    script(stage) {
      const nodes = stage.region(region);
      const holds = ({ id }: SimNode): boolean =>
        stage.shard(0).inSync.some(({ node }) => node === id);
      const victim = stage.cluster.random.pick(nodes.filter(holds));
      for (const to of nodes)
        stage.drop({ to, replication: ({ kind }) => kind === "chunk" }, "strip");
      if (how === "stop") victim.terminate();
      else stage.kill(victim);
      const via = stage.others(victim, ...stage.region("ap"));
      requireRemovals(stage, via, region === "eu" ? 8000 : 2500);
      stage.until("the end of the process", () => victim.running === undefined);
    },
  };
}

const slowRebuild: Directed = {
  name: "rebuild-over-a-slow-link",
  rule: "§13 a rebuild uses a slow link without pushing the other backups out of sync",
  knobs: { ...withWitness, shards: 8 },
  script(stage) {
    const { control, network, random } = stage.cluster;
    const [valueBytes, itemsPerShard, bytesPerSecond] = [4000, 50, 80_000];
    for (const { id } of control.newest.shards) {
      for (let at = 0; at < itemsPerShard; at++) {
        const options = { namespace, writeConcern: "async" } as const;
        const request = setRequest(stage.keyIn(id, `large${at}`), "v".repeat(valueBytes), options);
        call(stage, stage.primary(id), request);
      }
    }
    stage.runFor(500);
    const survivor = random.pick(stage.region("us"));
    const missing = (): number =>
      control.newest.shards.filter(({ inSync }) => inSync.every(({ node }) => node !== survivor.id))
        .length;
    for (const { id } of stage.region("eu")) network.throttle(id, survivor.id, bytesPerSecond);
    for (const node of stage.region("us")) if (node !== survivor) stage.kill(node);
    let fewest = missing();
    const copyMs = (1000 * fewest * itemsPerShard * valueBytes) / bytesPerSecond;
    const isRebuilt = (): boolean => {
      stage.demand(missing() <= fewest, "I22", "a healthy backup left its in-sync set");
      fewest = missing();
      return fewest === 0;
    };
    stage.eventually("the end of the rebuild", isRebuilt, copyMs + 8000);
  },
};

const missedRemoval: Directed = {
  name: "one-region-removes",
  rule: "§13 only removals that are not durable need one region, and no failover undoes them",
  knobs: withWitness,
  script(stage) {
    createDurable(stage);
    const [eu, us, key] = [stage.region("eu"), stage.region("us"), stage.keyIn(0)];
    stage.set(key);
    const rules = us.map((to) => stage.drop({ to, kind: "replication" }));
    const { ending } = stage.perform({ key, action: { f: "delete" }, at: eu });
    stage.demand(ending === "ok", "I22", `the delete ended as ${ending}`);
    const rejected = [
      setRequest(key, "new", { namespace, writeConcern: "insync" }),
      redisRequest(namespace, [`SET ${key} new`], { writeConcern: "insync" }),
      redisRequest(namespace, [`DEL {${key}}:old`, `SET ${key} new`], { writeConcern: "insync" }),
      deleteRequest(key, jobs),
    ].map((request) => outcomeOf(stage, request));
    const areRejected = rejected.every((one) => one === "NOT_ENOUGH_REPLICAS");
    stage.demand(areRejected, "I10", `writes to one region ended as ${rejected}`);
    for (const node of eu) stage.kill(node);
    for (const rule of rules) rule.discard();
    stage.runFor(10_000);
    stage.changeSettings({ home: "us", givenUp: "eu" });
    stage.eventually("a primary in us", () => us.some((node) => stage.serves(node, 0)));
    stage.demand(stage.get(key, { at: us }) === undefined, "I10", "the deleted value is back");
  },
};

const declaredLost: Directed = {
  name: "one-region-after-lost",
  rule: "§13 in-sync writes do not wait for a region that is declared lost",
  knobs: withWitness,
  script(stage) {
    const us = stage.region("us");
    for (const node of stage.region("eu")) stage.kill(node);
    stage.until("a leader", () => stage.cluster.leader() !== undefined);
    // The operator may be faster or slower than the failover.
    stage.runFor(stage.cluster.random.pick([500, 8000]));
    stage.changeSettings({ home: "us", givenUp: "eu" });
    stage.eventually("a primary in us", () => us.some((node) => stage.serves(node, 0)));
    stage.runFor(2000);
    stage.set(stage.keyIn(0), { at: us });
    stage.cluster.bootAll();
    const isRestored = (): boolean => stage.cluster.control.newest.settings.leftOut === "";
    stage.eventually("the guarantee again", isRestored, 60_000);
  },
};

const readReplicasBuilt: Directed = {
  name: "read-replicas-are-awaited",
  rule: "§13 a node reports its read replicas while, and only while, it is copying them",
  knobs: threeRegions(),
  script(stage) {
    const node = stage.cluster.random.pick(stage.region("ap"));
    const isCopying = (): boolean => readReplicaBuilds(stage.running(node).driver) !== undefined;
    stage.demand(!isCopying(), "health", "complete replicas are reported");
    stage.kill(node);
    const rule = stage.drop({ to: node, kind: "replication" });
    node.boot();
    stage.until("a lease", () => stage.running(node).driver.holdsLease());
    stage.demand(isCopying(), "health", "an empty node is ready");
    stage.cut([node], stage.region("eu"));
    stage.demand(!isCopying(), "health", "a copy that cannot proceed is awaited");
    stage.reconnect([node], stage.region("eu"));
    rule.discard();
    stage.eventually("the end of the copy", () => !isCopying());
  },
};

export const oneRegionScenarios: readonly Directed[] = [
  ...["eu", "us"].flatMap((region) => [lasting(region, "stop"), lasting(region, "crash")]),
  slowRebuild,
  missedRemoval,
  declaredLost,
  readReplicasBuilt,
];
