// Helpers for the scenarios that test primary leases.

import type { LeaseMessage } from "../../../../src/core/control/lease/message.js";
import type { Shard } from "../../../../src/model/shard-map.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import { NotReached, type Stage } from "../fixture/stage.js";

export function isConfirmation({ kind }: LeaseMessage): boolean {
  return kind === "confirmation";
}

export function isHeartbeat({ kind }: LeaseMessage): boolean {
  return kind === "heartbeat";
}

/** A shard whose primary is not the Raft leader, and that primary. */
export function pickShard(stage: Stage): {
  readonly shard: Shard["id"];
  readonly primary: SimNode;
} {
  const { id } = stage.shardOffLeader();
  return { shard: id, primary: stage.primary(id) };
}

/** Waits until the node has just received a lease. */
export function untilGranted(stage: Stage, node: SimNode): void {
  const grants = stage.watch({ to: node, lease: isConfirmation });
  stage.until(`a grant to ${node.id}`, () => grants.seen > 0);
  grants.stop();
  stage.runFor(6);
}

/**
 * Replaces the node with a clone while the original still holds its lease. A node with an empty
 * disk could not register until that lease expired (ADR 23).
 */
export function displace(stage: Stage, node: SimNode): void {
  stage.assume(node.replace("copied"), "the machine is copied");
}

/** Whether another node serves the shard. */
export function servedByOther(stage: Stage, shard: Shard["id"], except: SimNode): boolean {
  return stage.others(except).some((node) => stage.serves(node, shard));
}

/** Waits until the latest map has a different primary. */
export function untilReplaced(stage: Stage, shard: Shard["id"], old: SimNode): SimNode {
  const isNew = (): boolean => {
    const primary = stage.shard(shard).primary;
    return primary !== undefined && primary.node !== old.id;
  };
  stage.eventually("another primary", isNew);
  return stage.primary(shard);
}

/** Hands a shard over to a node and waits until it serves there. */
export function moveTo(stage: Stage, shard: Shard["id"], to: SimNode): void {
  stage.handOver(shard, to);
  stage.eventually(`shard ${shard} on ${to.id}`, () => stage.serves(to, shard));
  stage.runFor(300);
}

/** A shard of two replicas, none of them on the leader. */
export function pickTwoReplicas(stage: Stage): {
  readonly shard: Shard["id"];
  readonly primary: SimNode;
  readonly backup: SimNode;
} {
  const { id: leader } = stage.leader();
  const { id, primary, backups } = stage.shardWhere(
    (one) => one.primary?.node !== leader && one.backups.every(({ node }) => node !== leader),
  );
  const [backup] = stage.others().filter((node) => node.id === backups[0]?.node);
  if (primary === undefined || backup === undefined) throw new NotReached("there is no backup");
  return { shard: id, primary: stage.primary(id), backup };
}

/** Hands all but one of a node's shards to their first backups. */
export function leadOnly(stage: Stage, node: SimNode, shard: Shard["id"]): void {
  for (const { id, primary, backups } of stage.cluster.control.newest.shards) {
    const to = stage.others().find((one) => one.id === backups[0]?.node);
    if (id !== shard && primary?.node === node.id && to !== undefined) moveTo(stage, id, to);
  }
}

/** A node's state in the newest control state. */
export function stateOf(stage: Stage, node: SimNode): string | undefined {
  return stage.cluster.control.newest.nodes.get(node.id)?.state;
}

/**
 * Stops a process during two consecutive samples of its event loop. A write waits there for its
 * replicas: an idle node ticks so seldom that it would not notice.
 */
export function lagTwice(stage: Stage, node: SimNode, shard: number): void {
  const acks = stage.hold({ to: node, kind: "replication" });
  const action = { f: "set", value: stage.value() } as const;
  stage.begin({ key: stage.keyIn(shard), action, at: [node] });
  stage.runFor(100);
  for (let i = 0; i < 2; i++) {
    const beats = stage.watch({ from: node, lease: isHeartbeat });
    // A waiting message would make it send before its tick has updated the time.
    const kinds = ["raft", "call", "answer"] as const;
    const waiting = kinds.map((kind) => stage.hold({ to: node, kind }));
    stage.runFor(5);
    stage.pause(node);
    stage.runFor(350);
    stage.resume(node);
    stage.until(`a heartbeat of ${node.id}`, () => beats.seen > 0);
    beats.stop();
    for (const rule of waiting) rule.release();
  }
  acks.release();
}
