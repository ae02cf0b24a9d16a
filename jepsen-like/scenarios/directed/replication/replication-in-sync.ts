// Scenarios for adding a replica to the in-sync set (PROTOCOL §2, §5). If the primary crashes right
// afterwards, that replica must have every acknowledged write.

import { settingsForLease } from "../../../../src/model/settings.js";
import { standbyPromotionOf } from "../../../../src/model/shard-map.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import {
  aboutShard,
  awaitSuccessor,
  isInSync,
  pickRoles,
  recordsOf,
  waitFor,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

/** Two replicas of every shard: a primary and one backup. */
const twoReplicas = { settings: { ...settingsForLease(1000), copies: 2 } };

/** Forces the backup out of the in-sync set. Returns the rule that keeps it out. */
function removeFromInSync(stage: Stage, shard: number, primary: SimNode, backup: SimNode) {
  const rule = stage.drop({ from: primary, to: backup, replication: aboutShard(shard) });
  stage.set(stage.keyIn(shard, "alone"), { at: [primary] });
  stage.until("a shrink", () => !isInSync(stage, shard, backup));
  return rule;
}

/** The primary dies the moment its backup joins the set; everything it acked must be there. */
function dieOnceInSync(stage: Stage, shard: number, primary: SimNode, backup: SimNode): void {
  if (!waitFor(stage, () => isInSync(stage, shard, backup), 1000)) return;
  stage.kill(primary);
  awaitSuccessor(stage, shard, primary);
}

const unresolved: Directed = {
  name: "replication-addition-unresolved",
  rule: "§5 while an addition is unresolved, an ack needs the replica to be added",
  knobs: twoReplicas,
  script(stage) {
    const { shard, primary, leader, backups } = pickRoles(stage);
    const [backup] = backups;
    const rule = removeFromInSync(stage, shard, primary, backup);
    const proposals = stage.hold({ from: primary, to: leader, kind: "call" });
    rule.discard();
    stage.until("an addition", () => proposals.held.length > 0);
    stage.drop({ from: primary, to: backup, replication: aboutShard(shard) });
    stage.drop({ from: backup, to: primary, replication: aboutShard(shard) });
    // Long enough for the primary to consider the replica lagging, too short to void the proposal.
    stage.runFor(750);
    const set = { f: "set", value: stage.value() } as const;
    stage.begin({ key: stage.keyIn(shard), action: set, at: [primary] });
    stage.runFor(30);
    proposals.release();
    dieOnceInSync(stage, shard, primary, backup);
  },
};

/** A returning replica gets the frames of records one by one, each with one write. */
function beginCatchUp(stage: Stage, shard: number, primary: SimNode, backup: SimNode) {
  const rule = removeFromInSync(stage, shard, primary, backup);
  const frames = stage.hold({ from: primary, to: backup, replication: recordsOf(shard) });
  rule.discard();
  stage.until("a frame of records", () => frames.held.length > 0);
  // By now the primary no longer waits for the replica, which makes no progress.
  stage.runFor(60);
  stage.set(stage.keyIn(shard, "second"), { at: [primary] });
  return frames;
}

const behind: Directed = {
  name: "replication-addition-behind",
  rule: "§5 a candidate is proposed once it has acked all earlier records",
  knobs: twoReplicas,
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const [backup] = backups;
    beginCatchUp(stage, shard, primary, backup).flush(1);
    dieOnceInSync(stage, shard, primary, backup);
  },
};

const gap: Directed = {
  name: "replication-addition-gap",
  rule: "§5 acks wait for a candidate before it is proposed",
  knobs: twoReplicas,
  script(stage) {
    const { shard, primary, backups } = pickRoles(stage);
    const [backup] = backups;
    const frames = beginCatchUp(stage, shard, primary, backup);
    frames.flush(1);
    stage.runFor(30);
    const set = { f: "set", value: stage.value() } as const;
    stage.begin({ key: stage.keyIn(shard), action: set, at: [primary] });
    stage.runFor(30);
    frames.flush(1);
    dieOnceInSync(stage, shard, primary, backup);
  },
};

const late: Directed = {
  name: "replication-late-proposal",
  rule: "§1 a late proposal of an older configVersion changes nothing",
  knobs: twoReplicas,
  script(stage) {
    const { shard, primary, leader, backups } = pickRoles(stage);
    const [backup] = backups;
    const rule = removeFromInSync(stage, shard, primary, backup);
    const proposals = stage.hold({ from: primary, to: leader, kind: "call" });
    rule.discard();
    stage.until("an addition", () => proposals.held.length > 1);
    const [first, ...rest] = proposals.held;
    proposals.discard();
    for (const sent of rest) stage.cluster.network.deliver(sent);
    stage.until("the addition", () => isInSync(stage, shard, backup));
    removeFromInSync(stage, shard, primary, backup);
    if (first !== undefined) stage.cluster.network.deliver(first);
    dieOnceInSync(stage, shard, primary, backup);
  },
};

const restarted: Directed = {
  name: "replication-restarted-empty",
  rule: "§2 a restarted process is a new incarnation, so its old replica is no longer in sync",
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const key = stage.keyIn(shard);
    const value = stage.set(key);
    stage.kill(primary);
    stage.runFor(50);
    primary.boot();
    stage.runFor(1500);
    const actual = stage.get(key);
    stage.demand(actual === value, "I10", `${key} is ${actual} after its primary restarted`);
  },
};

/** The primary receives only the leader's identity. It can still send, so its proposals commit. */
const sendOnly: Directed = {
  name: "replication-deaf-shrink",
  rule: "§5 only a primary with a confirmed lease removes a replica",
  knobs: twoReplicas,
  script(stage) {
    const { shard, primary } = pickRoles(stage);
    const key = stage.keyIn(shard);
    const value = stage.set(key);
    for (const kind of ["lease", "replication", "answer"] as const) {
      stage.drop({ to: primary, kind });
    }
    stage.drop({ to: primary, raft: ({ kind }) => kind === "append" || kind === "snapshotChunk" });
    const served = () => stage.others(primary).some((node) => stage.serves(node, shard));
    stage.eventually("a failover", served, 2 * stage.fullLeaseMs + 500);
    const actual = stage.get(key, { at: stage.others(primary) });
    stage.demand(actual === value, "I10", `${key} is ${actual} after a one-way partition`);
    // A standby would have this value too, but loses locks and recent writes.
    const isPromotion = standbyPromotionOf(stage.shard(shard)) !== undefined;
    stage.demand(!isPromotion, "I60", "the healthy backup has left the in-sync set");
  },
};

export const inSyncScenarios: readonly Directed[] = [
  unresolved,
  behind,
  gap,
  late,
  restarted,
  sendOnly,
];
