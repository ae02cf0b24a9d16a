// Scenarios in which a replica has records that the new primary lacks (PROTOCOL §6.5, §6.6): how it
// rolls them back, what must survive, and how the loss is reported.

import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import {
  aboutShard,
  awaitSuccessor,
  depose,
  pickRoles,
  recordsOf,
  rejoin,
  rolesOffLeader,
  type ShardRoles,
  send,
  waitFor,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

/** The leader survives every fault and has no replica of some shard. */
const quietLeader = { nodes: 4, voters: 1, shards: 8 };

const lostSuffix: Directed = {
  name: "replication-lost-suffix",
  rule: "§6.5 a deposed primary rolls back exactly its unreplicated records",
  script(stage) {
    const cast = pickRoles(stage);
    const { shard, primary } = cast;
    const key = stage.keyIn(shard);
    const tagged = stage.keyIn(shard, "tagged");
    stage.set(key);
    const red = { f: "set", value: "red:1" } as const;
    stage.perform({ namespace: "tagged", key: tagged, action: red, tags: ["red"] });
    const next = depose(stage, cast, () => {
      const action = { f: "set", value: stage.value() } as const;
      stage.begin({ key, action, at: [primary], identified: false });
      const what = { namespace: "tagged", tags: ["red"], wholeNamespace: false };
      send(stage, primary, { kind: "invalidate", ...what }, 300);
    });
    stage.set(stage.keyIn(shard, "next"), { at: [next] });
    rejoin(stage, cast, next);
    stage.get(key);
    stage.cluster.checkCluster();
  },
};

const lostOverwrite: Directed = {
  name: "replication-lost-overwrite",
  rule: "§6.6 keys that were overwritten only at a deposed primary are invalidated and counted",
  script(stage) {
    const cast = pickRoles(stage);
    const { shard, primary } = cast;
    const loose = { namespace: "loose", key: stage.keyIn(shard) };
    stage.set(loose.key, loose);
    stage.runFor(50);
    const next = depose(stage, cast, () => {
      stage.set(loose.key, { ...loose, at: [primary] });
    });
    rejoin(stage, cast, next);
    const value = stage.get(loose.key, loose);
    stage.demand(value === undefined, "I20", `${value} was overwritten by a lost write`);
    const loss = () => stage.cluster.control.newest.losses.find((one) => one.shard === shard);
    const isCounted = waitFor(stage, () => loss()?.lostCount !== "unknown", 3000);
    const count = loss()?.lostCount;
    stage.demand(isCounted && count === 1, "I20", `one key was lost, ${count} are recorded`);
  },
};

/**
 * A primary dies whose last write reached only one of two replicas, and the other one takes over.
 * Returns that one, and the replica that now has extra records.
 */
function promoteTheShorter(stage: Stage, { shard, primary, backups }: ShardRoles, act: () => void) {
  const [longer, shorter = longer] = backups;
  stage.drop({ from: primary, to: shorter, replication: recordsOf(shard) });
  act();
  stage.runFor(60);
  const silence = stage.drop({ from: longer, lease: ({ kind }) => kind === "position-answer" });
  stage.kill(primary);
  stage.until("a new primary", () => stage.cluster.primaryOf(shard) === shorter);
  silence.discard();
  return { longer, shorter };
}

const interrupted: Directed = {
  name: "replication-rewind-interrupted",
  rule: "§6.5 a rewinding replica discards nothing, since it may still be promoted",
  knobs: quietLeader,
  script(stage) {
    const { shard, key, longer, shorter } = diverged(stage);
    stage.drop({ from: shorter, to: longer, replication: aboutShard(shard, "rewind-answer") });
    stage.until("a rewind", () => isStaged(longer, shard));
    stage.runFor(20);
    stage.kill(shorter);
    awaitSuccessor(stage, shard, shorter);
    stage.get(key);
  },
};

const acks: Directed = {
  name: "replication-rewind-acks",
  rule: "§6.5 a replica that rewinds acks nothing of the new epoch",
  knobs: quietLeader,
  script(stage) {
    const { shard, key, longer, shorter } = diverged(stage);
    stage.drop({ from: shorter, to: longer, replication: aboutShard(shard, "rewind-answer") });
    stage.until("a rewind", () => isStaged(longer, shard));
    stage.until("a new primary", () => stage.serves(shorter, shard));
    const other = stage.keyIn(shard, "other");
    stage.begin({ key: other, action: { f: "set", value: stage.value() }, at: [shorter] });
    stage.runFor(50);
    stage.kill(shorter);
    awaitSuccessor(stage, shard, shorter);
    stage.get(key);
  },
};

const horizon: Directed = {
  name: "replication-rewind-horizon",
  rule: "§6.5 a replica switches only once its stream reaches the rewind horizon",
  knobs: quietLeader,
  script(stage) {
    const { shard, key, longer, shorter } = diverged(stage);
    const fetch = { from: longer, to: shorter, replication: aboutShard(shard, "rewind-fetch") };
    const fetches = stage.hold(fetch);
    stage.until("a rewind", () => fetches.held.length > 0);
    stage.until("a new primary", () => stage.serves(shorter, shard));
    const stream = stage.drop({ from: shorter, to: longer, replication: recordsOf(shard) });
    const loose = { namespace: "loose", key: stage.keyIn(shard, "loose") };
    stage.set(loose.key, { ...loose, at: [shorter] });
    fetches.release();
    stage.runFor(60);
    stream.discard();
    stage.runFor(1500);
    stage.cluster.checkCluster();
    stage.get(key);
  },
};

/** A key is replicated, then overwritten on one replica only. The lagging replica is promoted. */
function diverged(stage: Stage) {
  const cast = rolesOffLeader(stage);
  const { shard, primary } = cast;
  const key = stage.keyIn(shard);
  stage.set(key);
  const { longer, shorter } = promoteTheShorter(stage, cast, () => {
    stage.begin({ key, action: { f: "set", value: stage.value() }, at: [primary] });
  });
  return { shard, key, longer, shorter };
}

function isStaged(node: SimNode, shard: number): boolean {
  return node.running?.driver.shard(shard as never)?.replica.position().staged ?? false;
}

export const rewindScenarios: readonly Directed[] = [
  lostSuffix,
  lostOverwrite,
  interrupted,
  acks,
  horizon,
];
