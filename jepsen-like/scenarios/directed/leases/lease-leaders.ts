// Scenarios for the Raft leader's side of leases: when it may grant one, and which nodes it must
// not fence.

import { settingsForLease } from "../../../../src/model/settings.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";
import { isVote } from "../raft/raft-steps.js";
import { isHeartbeat, pickShard, servedByOther, untilReplaced } from "./lease-steps.js";

/** A deposed leader gets delayed responses to old rounds. It must not grant leases. */
function deposed(stage: Stage): void {
  const [n1, n2, n3] = [stage.node(1), stage.node(2), stage.node(3)];
  const { id: shard } = stage.shardWhere(({ primary }) => primary?.node === n1.id);
  const old = stage.hold({
    from: n2,
    to: n1,
    raft: (message) => message.kind === "heartbeatReply" && message.readToken !== undefined,
  });
  stage.until("many held replies", () => old.held.length >= 40);
  old.stop();
  stage.cut([n1], [n2, n3]);
  stage.drop({ from: n1, raft: isVote });
  while (old.held.length > 0 && !servedByOther(stage, shard, n1)) {
    old.flush(1);
    stage.runFor(70);
  }
  stage.assume(servedByOther(stage, shard, n1), "a takeover during the delayed replies");
}

/**
 * As above, but one of four followers stays with the leader. They have no quorum, so the follower
 * must get no lease.
 */
function deposedWithFollower(stage: Stage): void {
  const [n1, n2, n3] = [stage.node(1), stage.node(2), stage.node(3)];
  const { id: shard } = stage.shardWhere(({ primary }) => primary?.node === n2.id);
  const old = stage.hold({
    from: n3,
    to: n1,
    raft: (message) => message.kind === "heartbeatReply" && message.readToken !== undefined,
  });
  stage.until("many held replies", () => old.held.length >= 40);
  old.stop();
  stage.cut([n1, n2], [n3, stage.node(4), stage.node(5)]);
  while (old.held.length > 0 && !servedByOther(stage, shard, n2)) {
    old.flush(1);
    stage.runFor(70);
  }
  stage.assume(servedByOther(stage, shard, n2), "a takeover during the delayed replies");
}

/** A leader that was paused must not mistake its own pause for the failure of other nodes. */
function lateTicks(stage: Stage): void {
  const leader = stage.leader();
  const { primary } = pickShard(stage);
  const noVotes = stage.drop({ raft: isVote });
  const beats = stage.watch({ from: primary, to: leader, lease: isHeartbeat });
  stage.until("a heartbeat", () => beats.seen > 0);
  stage.runFor(10);
  const noBeats = stage.drop({ from: primary, to: leader, lease: isHeartbeat });
  const fencesBefore = fences(stage, primary);
  stage.pause(leader);
  stage.runFor(900);
  stage.resume(leader);
  stage.runFor(250);
  noBeats.discard();
  stage.runFor(300);
  noVotes.discard();
  stage.demand(
    fences(stage, primary) === fencesBefore,
    "I22",
    `${primary.id} was fenced although only the leader paused`,
  );
}

function fences(stage: Stage, node: SimNode): number {
  const { history } = stage.cluster.control.newest;
  return history.filter(({ kind, from }) => kind === "fence" && from === node.id).length;
}

/** A node stops responding: its shards are failed over. */
function silentPrimary(stage: Stage): void {
  const { shard, primary } = pickShard(stage);
  stage.drop({ from: primary, lease: isHeartbeat });
  untilReplaced(stage, shard, primary);
  stage.eventually("another serves", () => servedByOther(stage, shard, primary));
}

/**
 * A node can send, but receives only the leader's identity. Its shards fail over, and it stays
 * fenced.
 */
function sendOnlyPrimary(stage: Stage): void {
  const primary = stage.node(4);
  const { id: shard } = stage.shardWhere((one) => one.primary?.node === primary.id);
  const fencesBefore = fences(stage, primary);
  const drops = [
    stage.drop({ to: primary, lease: () => true }),
    stage.drop({ to: primary, raft: ({ kind }) => kind === "append" || kind === "snapshotChunk" }),
  ];
  untilReplaced(stage, shard, primary);
  stage.eventually("another serves", () => servedByOther(stage, shard, primary));
  stage.runFor(5000);
  stage.demand(
    fences(stage, primary) === fencesBefore + 1,
    "I22",
    `${primary.id} was not fenced exactly once while it received nothing`,
  );
  for (const rule of drops) rule.discard();
}

/**
 * One node misses the leader's messages while the majority receives them. The leader must not
 * change.
 */
function stableLeader(stage: Stage): void {
  const [n1, , n3] = [stage.node(1), stage.node(2), stage.node(3)];
  const { term } = stage.running(n1).driver.raftStatus();
  stage.drop({ from: n1, to: n3, kind: "raft" });
  stage.runFor(3000);
  const now = stage.running(n1).driver.raftStatus();
  stage.demand(
    now.term === term && now.role === "leader",
    "I22",
    "a leader with a quorum was deposed",
  );
}

export const leaderScenarios: readonly Directed[] = [
  { name: "lease-deposed-leader", rule: "§4 deposed leaders", script: deposed },
  {
    name: "lease-deposed-with-follower",
    rule: "§4 deposed leaders",
    knobs: { nodes: 5, voters: 5, settings: { ...settingsForLease(1000), copies: 5 } },
    script: deposedWithFollower,
  },
  { name: "lease-late-ticks", rule: "§4 detector", script: lateTicks },
  { name: "lease-silent-primary", rule: "§4 freeze", script: silentPrimary },
  {
    name: "lease-deaf-primary",
    rule: "§6.1 no heartbeat for a lease",
    knobs: { nodes: 4, shards: 8 },
    script: sendOnlyPrimary,
  },
  { name: "raft-stable-leader", rule: "§3 R5", script: stableLeader },
];
