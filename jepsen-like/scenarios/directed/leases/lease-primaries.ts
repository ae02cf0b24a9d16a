// Scenarios that check that a primary stops responding when its lease expires.

import { settingsForLease } from "../../../../src/model/settings.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";
import { hasEntries, isVote } from "../raft/raft-steps.js";
import {
  isConfirmation,
  isHeartbeat,
  lagTwice,
  leadOnly,
  pickShard,
  pickTwoReplicas,
  servedByOther,
  stateOf,
  untilGranted,
  untilReplaced,
} from "./lease-steps.js";

/** The split-brain probe: a primary is cut off from all nodes, but not from its clients. */
function cutFromLeader(stage: Stage): void {
  const { shard, primary } = pickShard(stage);
  const key = stage.keyIn(shard);
  stage.set(key);
  stage.cut([primary], stage.others(primary));
  const reads = [0, 1, 2, 3, 4, 5].map((at) => {
    stage.runFor(at === 0 ? 0 : 400);
    return stage.begin({ key, action: { f: "get" }, at: [primary] });
  });
  stage.eventually("another serves", () => servedByOther(stage, shard, primary));
  stage.set(key, { at: stage.others(primary) });
  stage.begin({ key, action: { f: "get" }, at: [primary] });
  stage.runFor(500);
  stage.assume(reads.length > 0, "reads at the old primary");
}

/** The lease expires while a write waits for its replicas. */
function heldReply(stage: Stage): void {
  const { shard, primary } = pickShard(stage);
  const key = stage.keyIn(shard);
  untilGranted(stage, primary);
  stage.drop({ to: primary, lease: isConfirmation });
  stage.drop({ from: primary, kind: "call" });
  const acks = stage.hold({ to: primary, kind: "replication" });
  // It does not learn of its successor.
  stage.drop({ to: primary, raft: hasEntries });
  stage.runFor(850);
  stage.begin({ key, action: { f: "set", value: stage.value() }, at: [primary] });
  stage.runFor(350);
  stage.assume(!stage.serves(primary, shard), "the lease is over");
  acks.release();
  stage.runFor(50);
}

/** The machine sleeps: its monotonic clock stops, so by that clock the lease lasts. */
function suspended(stage: Stage): void {
  const { shard, primary } = pickShard(stage);
  untilGranted(stage, primary);
  stage.assume(primary.sleep(), "the machine falls asleep");
  stage.eventually("another serves", () => servedByOther(stage, shard, primary));
  stage.cut([primary], stage.others(primary));
  primary.wake();
  stage.runFor(300);
}

/** A confirmation is late: the lease counts from when its heartbeat was sent. */
function lateConfirmation(stage: Stage): void {
  const { shard, primary } = pickShard(stage);
  const late = stage.hold({ to: primary, lease: isConfirmation });
  stage.until("a grant", () => late.held.length > 0);
  stage.drop({ from: primary, lease: isHeartbeat });
  // It does not learn of its successor, and the wall clock does not help.
  stage.drop({ to: primary, raft: hasEntries });
  primary.jumpWall(-5000);
  stage.runFor(900);
  late.release();
  stage.eventually("another serves", () => servedByOther(stage, shard, primary));
  stage.runFor(500);
}

/**
 * A deposed primary gets a new lease before its map shows its successor. The lease comes from a new
 * leader, because the one that fenced it would wait for its map.
 */
function oldMap(stage: Stage): void {
  const leader = stage.leader();
  const { shard, primary } = pickTwoReplicas(stage);
  stage.drop({ from: primary, raft: isVote });
  stage.drop({ to: primary, raft: ({ kind }) => kind === "append" || kind === "snapshotChunk" });
  const silent = stage.drop({ from: primary, lease: isHeartbeat });
  untilReplaced(stage, shard, primary);
  stage.eventually("another serves", () => servedByOther(stage, shard, primary));
  stage.kill(leader);
  stage.until("another leader", () => stage.cluster.leader()?.running?.driver.leader !== undefined);
  silent.discard();
  const grants = stage.watch({ to: primary, lease: isConfirmation });
  stage.until("a confirmation", () => grants.seen > 0);
  stage.runFor(1500);
  stage.assume(!knowsEpoch(stage, primary.id, shard), "its map is old");
}

/** Whether a node knows the shard's new primary. */
function knowsEpoch(stage: Stage, node: string, shard: number): boolean {
  const record = stage.cluster.nodes.get(node as never)?.running?.driver.state.shards[shard];
  return record?.epoch === stage.shard(shard).epoch;
}

/**
 * The primary pauses twice for a long time and releases its lease; another node takes over at once.
 */
function relinquishes(stage: Stage): void {
  const { shard, primary } = pickShard(stage);
  untilGranted(stage, primary);
  stage.drop({ to: primary, lease: isConfirmation });
  // It does not learn of its successor.
  stage.drop({ to: primary, raft: hasEntries });
  lagTwice(stage, primary, shard);
  stage.eventually("another serves", () => servedByOther(stage, shard, primary), 3000);
  stage.runFor(300);
}

/**
 * A primary relinquishes its lease and regains it, because no replica could take over. Later one
 * can, while the primary's last message still reports the relinquished lease.
 */
function relinquishedBefore(stage: Stage): void {
  const { shard, primary, backup } = pickTwoReplicas(stage);
  leadOnly(stage, primary, shard);
  stage.drop({ from: primary, kind: "call" });
  stage.pause(backup);
  stage.eventually("the backup is fenced", () => stateOf(stage, backup) === "FENCED");
  const silent = stage.drop({ to: primary, lease: isConfirmation });
  lagTwice(stage, primary, shard);
  stage.until("it gave up", () => !stage.serves(primary, shard));
  silent.discard();
  untilGranted(stage, primary);
  stage.drop({ from: primary, lease: isHeartbeat });
  stage.drop({ to: primary, raft: hasEntries });
  stage.resume(backup);
  stage.eventually("the backup is back", () => stateOf(stage, backup) === "ACTIVE");
  stage.eventually("another serves", () => servedByOther(stage, shard, primary));
}

export const primaryScenarios: readonly Directed[] = [
  { name: "lease-cut-from-leader", rule: "§4 lease", script: cutFromLeader },
  { name: "lease-held-reply", rule: "§4 check the lease last", script: heldReply },
  { name: "lease-suspended", rule: "§4 wall clock", script: suspended },
  { name: "lease-late-confirmation", rule: "§4 tSend", script: lateConfirmation },
  {
    name: "lease-old-map",
    rule: "§4 mapVersion",
    knobs: {
      nodes: 5,
      voters: 5,
      shards: 8,
      settings: { ...settingsForLease(1000), copies: 2, restoreAfterMs: 60_000 },
    },
    script: oldMap,
  },
  { name: "lease-gives-up", rule: "§4 giving up", script: relinquishes },
  {
    name: "lease-gave-up-before",
    rule: "§4 giving up names the heartbeat",
    knobs: { settings: { ...settingsForLease(1000), copies: 2, restoreAfterMs: 60_000 } },
    script: relinquishedBefore,
  },
];
