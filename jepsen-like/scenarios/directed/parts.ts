// Helpers for scenarios: finding a shard's nodes, sending requests that are not recorded in the
// history, and filtering replication messages.

import { utf8 } from "../../../src/base/bytes.js";
import type { ReplicationMessage } from "../../../src/core/replication/message.js";
import type { DataRequest, SetRequest } from "../../../src/model/data-request.js";
import { clientId } from "../../../src/model/ids.js";
import { hasMember } from "../../../src/model/shard-map.js";
import type { Attempt, SimRequest } from "../../world/sim/sim-listener.js";
import type { SimNode } from "../../world/sim/sim-node.js";
import type { Stage } from "./stage.js";

/** The nodes involved in one shard. */
export type ShardRoles = {
  readonly shard: number;
  readonly leader: SimNode;
  readonly primary: SimNode;
  /** The other replicas' nodes, the leader last if it is one of them. */
  readonly backups: readonly [SimNode, ...SimNode[]];
};

/** The nodes involved in a shard whose primary does not lead the control plane. */
export function pickRoles(stage: Stage): ShardRoles {
  return rolesOfShard(stage, stage.shardOffLeader().id);
}

/** The nodes of a shard that has no replica on the Raft leader. */
export function rolesOffLeader(stage: Stage): ShardRoles {
  const leader = stage.leader();
  const { id } = stage.shardWhere(({ primary, backups }) =>
    [primary, ...backups].every((member) => member !== undefined && member.node !== leader.id),
  );
  return rolesOfShard(stage, id);
}

export function rolesOfShard(stage: Stage, shard: number): ShardRoles {
  const leader = stage.leader();
  const primary = stage.primary(shard);
  const holders = stage.shard(shard).backups.map(({ node }) => node);
  const [first, ...rest] = stage
    .others(primary)
    .filter(({ id }) => holders.includes(id))
    .sort((a, b) => Number(a === leader) - Number(b === leader));
  if (first === undefined) throw new Error(`shard ${shard} has no backup`);
  return { shard, leader, primary, backups: [first, ...rest] };
}

/** Waits until the leader may replace a missing primary: older leases must end first. */
export function awaitOldLeases(stage: Stage): void {
  stage.runFor(stage.fullLeaseMs + 100);
}

/** Whether the node's current process is in the shard's in-sync set, by the newest map. */
export function isInSync(stage: Stage, shard: number, node: SimNode): boolean {
  const member = node.running?.driver.member;
  return member !== undefined && hasMember(stage.shard(shard).inSync, member);
}

/** Waits briefly for a condition, and returns whether it became true. */
export function waitFor(stage: Stage, holds: () => boolean, withinMs: number): boolean {
  const end = stage.now + withinMs;
  while (!holds()) {
    if (stage.now >= end) return false;
    stage.runFor(0.5);
  }
  return true;
}

/** Waits until a node other than `from` serves the shard; returns that node. */
export function awaitSuccessor(stage: Stage, shard: number, from: SimNode): SimNode {
  stage.eventually(`a successor of ${from.id}`, () => {
    const next = stage.cluster.primaryOf(shard);
    return next !== undefined && next !== from && stage.serves(next, shard);
  });
  return stage.primary(shard);
}

/** Hands the shard over to a node and waits until it serves. */
export function handTo(stage: Stage, shard: number, node: SimNode): void {
  stage.handOver(shard, node);
  stage.eventually("a handover", () => stage.serves(node, shard));
}

/** Restarts the node, which then needs a full sync. */
export function restart(stage: Stage, shard: number, node: SimNode): void {
  stage.kill(node);
  stage.runFor(50);
  node.boot();
  stage.eventually("a caught-up replica", () => isInSync(stage, shard, node));
}

/**
 * The primary logs records that reach no replica, is cut off until another node takes over, and
 * comes back with more records than the others. Returns the new primary.
 */
export function depose(stage: Stage, { shard, primary }: ShardRoles, act: () => void): SimNode {
  const others = stage.others(primary);
  for (const to of others) stage.drop({ from: primary, to, replication: recordsOf(shard) });
  act();
  stage.runFor(40);
  stage.cut([primary], others);
  return awaitSuccessor(stage, shard, primary);
}

/** Waits until the deposed primary has rejoined and caught up. */
export function rejoin(stage: Stage, { shard, primary }: ShardRoles, next: SimNode): void {
  stage.reconnect([primary], stage.others(primary));
  const last = (node: SimNode) => node.running?.driver.shard(shard as never)?.replica.last();
  stage.eventually("the old primary's return", () => last(primary) === last(next));
}

/** Matches appends that carry records of the shard. */
export function recordsOf(shard: number): (message: ReplicationMessage) => boolean {
  return (message) =>
    message.shard === shard && message.kind === "append" && message.records.length > 0;
}

/** Matches messages about the shard, optionally only those of the given kinds. */
export function aboutShard(
  shard: number,
  ...kinds: readonly ReplicationMessage["kind"][]
): (message: ReplicationMessage) => boolean {
  return (message) =>
    message.shard === shard && (kinds.length === 0 || kinds.includes(message.kind));
}

/** Holds the response to an unrecorded request once it arrives. */
export type PendingCall = { response: Attempt | undefined };

/** Sends a request that is not recorded in the history. */
export function send(
  stage: Stage,
  to: SimNode,
  request: SimRequest,
  timeoutMs = 2500,
): PendingCall {
  const pending: PendingCall = { response: undefined };
  stage.cluster.listener.ask(to.id, request, timeoutMs, (attempt) => {
    pending.response = attempt;
  });
  return pending;
}

/** Sends an unrecorded request to one shard, and waits for its result. */
export function call(stage: Stage, to: SimNode, request: DataRequest, epoch = 0): Attempt {
  const pending = send(stage, to, { kind: "data", request, epoch });
  stage.until("a response", () => pending.response !== undefined);
  return pending.response ?? { kind: "lost" };
}

/** An attempt's response in one word: a reply's status, or the error's code. */
export function statusText(attempt: Attempt | undefined): string {
  if (attempt?.kind === "error") return attempt.error.code;
  if (attempt?.kind !== "reply") return attempt?.kind ?? "nothing";
  return "status" in attempt.reply ? attempt.reply.status : attempt.reply.kind;
}

export function setRequest(
  key: string,
  value: string,
  overrides: Partial<Omit<SetRequest, "kind" | "key" | "value">> = {},
): SetRequest {
  return {
    kind: "set",
    namespace: "strict",
    key: utf8(key),
    value: utf8(value),
    ttl: "none",
    ttlJitterPct: undefined,
    tags: [],
    graceMs: undefined,
    condition: { kind: "none" },
    writeConcern: undefined,
    loadStamp: undefined,
    identity: undefined,
    ...overrides,
  };
}

export function getRequest(
  key: string,
  readMode: "linearizable" | "any" = "linearizable",
  namespace = "strict",
): DataRequest {
  return { kind: "get", namespace, key: utf8(key), readMode };
}

/** The identity of a request that may be repeated. */
export function identityOf(client: string, requestSeq: number, ackedUpTo = 0) {
  return { clientId: clientId(client), requestSeq, ackedUpTo };
}
