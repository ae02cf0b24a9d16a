// Scenarios for takeovers: how long a new primary waits for its predecessors' leases.

import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import type { Stage } from "../fixture/stage.js";
import {
  displace,
  isHeartbeat,
  moveTo,
  pickShard,
  untilGranted,
  untilReplaced,
} from "./lease-steps.js";

/** Moves all of the node's primaries to the leader, so that the node is the preferred successor. */
function unload(stage: Stage, node: SimNode): void {
  for (const { id, primary } of stage.cluster.control.newest.shards) {
    if (primary?.node === node.id) moveTo(stage, id, stage.leader());
  }
}

/** A primary keeps running, but another process with an empty disk registers under its node id. */
function replaced(stage: Stage): void {
  const { shard, primary } = pickShard(stage);
  untilGranted(stage, primary);
  primary.replace();
  untilReplaced(stage, shard, primary);
  stage.runFor(1500);
}

/**
 * As above, with a cloned machine. Its data directory does not prove that the original is dead, and
 * the original is partitioned only from the leader.
 */
function copied(stage: Stage): void {
  const { shard, primary } = pickShard(stage);
  untilGranted(stage, primary);
  displace(stage, primary);
  untilReplaced(stage, shard, primary);
  stage.runFor(1500);
}

/** The same, and the successor dies while it waits. */
function successorDies(stage: Stage): void {
  const { shard, primary } = pickShard(stage);
  const [other] = stage.others(primary, stage.leader());
  stage.assume(other !== undefined, "a third node");
  if (other === undefined) return;
  unload(stage, other);
  // Its own lease ends well before the first primary's, so waiting only for that one is not enough.
  const silence = stage.drop({ from: other, lease: isHeartbeat });
  stage.runFor(350);
  untilGranted(stage, primary);
  displace(stage, primary);
  const successor = untilReplaced(stage, shard, primary);
  stage.assume(successor === other, "the third node takes over");
  stage.kill(successor);
  silence.discard();
  successor.boot();
  untilReplaced(stage, shard, successor);
  stage.runFor(1500);
}

/** The same, and the leader that knew of the lease dies. */
function leaderDies(stage: Stage): void {
  const { shard, primary } = pickShard(stage);
  for (const { id, primary: at, inSync } of stage.cluster.control.newest.shards) {
    // The successor must outlive the leader.
    const isCopied = inSync.some(({ node }) => node === stage.leader().id);
    if (id !== shard && isCopied && at?.node !== stage.leader().id)
      moveTo(stage, id, stage.leader());
  }
  untilGranted(stage, primary);
  displace(stage, primary);
  const leader = stage.leader();
  const successor = untilReplaced(stage, shard, primary);
  stage.assume(successor !== leader, "a follower takes over");
  stage.until(
    "it knows",
    () => stage.running(successor).driver.state.shards[shard]?.epoch === stage.shard(shard).epoch,
  );
  stage.kill(leader);
  stage.runFor(1500);
}

const five = { nodes: 5, voters: 5 } as const;

export const takeoverScenarios: readonly Directed[] = [
  { name: "lease-replaced-primary", rule: "§4 other storeId", script: replaced },
  { name: "lease-copied-machine", rule: "§4 no proof of death", script: copied },
  { name: "lease-successor-dies", rule: "§6.4 noServeBefore", script: successorDies },
  { name: "lease-leader-dies", rule: "§4 new leader", knobs: five, script: leaderDies },
];
