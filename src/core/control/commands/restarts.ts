// The control plane's side of warm restarts (PROTOCOL §12). A restarted node registers with the
// replicas in its shutdown checkpoint, and activates them once they are loaded. After that, the
// checkpoint cannot be used again.

import type { Duration } from "../../../base/time.js";
import { introducedIn } from "../../../model/feature-versions.js";
import type { Incarnation, NodeId, ShardId } from "../../../model/ids.js";
import { firstSequence } from "../../../model/sequence.js";
import {
  followersOf,
  hasMember,
  type Member,
  memberText,
  type Shard,
  withFollowers,
} from "../../../model/shard-map.js";
import { checkpointSourcesOf } from "../state/checkpoint-sources.js";
import type { NodeRecord } from "../state/control-state.js";
import type { Draft } from "../state/draft.js";
import { currentRecord } from "../state/registry.js";
import type {
  Activate,
  CommandResult,
  Register,
  SealedReplicas,
  SettleReturns,
} from "./command.js";
import { done, refused } from "./outcome.js";
import { withoutNode } from "./shard-change.js";

/** It takes at least this many failed starts to use up `return_wait`. */
const failedStartsMin = 4;

/** A checkpoint that a registering process may load. */
export type UsableCheckpoint = SealedReplicas & {
  readonly blockedMs: Duration;
  /** Whether the previous process died while loading it. */
  readonly hasFailed: boolean;
};

/**
 * The registration's checkpoint, if no process has activated replicas since it was written ⚑. Any
 * other, whether restored from a backup or used twice, may lack acknowledged writes and deletes.
 */
export function usableCheckpoint(
  draft: Draft,
  before: NodeRecord | undefined,
  { sealed, storeId }: Register,
): UsableCheckpoint | undefined {
  if (sealed === undefined || before?.storeId !== storeId) return undefined;
  // ⚑ last-process-sealed
  const isLatest = sealed.incarnation === before.incarnation;
  if (isLatest) return { ...sealed, blockedMs: 0, hasFailed: false };
  const { checkpoint, leftAt = draft.time } = before;
  // ⚑ checkpoint-outlives-its-load
  if (checkpoint?.writer !== sealed.incarnation) return undefined;
  const { returnWaitMs } = draft.settings;
  // The end of a crashed process is unknown, and the next start may be days later.
  const lastedMs = Math.max(0, Math.min(leftAt, draft.time) - checkpoint.registeredAt);
  const blockedMs = checkpoint.blockedMs + Math.min(lastedMs, returnWaitMs / failedStartsMin);
  const hasFailed = before.leftAt === undefined;
  // Without any wait, a stop on request is still no reason to discard data.
  const isBounded = hasFailed || returnWaitMs > 0;
  // ⚑ failed-starts-are-bounded
  if (isBounded && blockedMs >= returnWaitMs) return undefined;
  return { ...sealed, blockedMs, hasFailed };
}

/** The fields that a registration with this checkpoint adds to its node's record. */
export function restartFields(
  { clusterVersion, time }: Draft,
  usable: UsableCheckpoint | undefined,
): Pick<NodeRecord, "checkpoint" | "hasReturned"> {
  if (usable === undefined || clusterVersion < introducedIn.activation) return {};
  const { incarnation: writer, blockedMs } = usable;
  return { hasReturned: true, checkpoint: { writer, registeredAt: time, blockedMs } };
}

/**
 * Removes the node's processes from every shard, or substitutes the new process where it has their
 * data. Returns the shards that lost their primary.
 */
export function removeReplicas(draft: Draft, node: NodeId, usable?: UsableCheckpoint): ShardId[] {
  const orphaned: ShardId[] = [];
  for (const shard of draft.shards) {
    const removed = withoutNode(shard, node);
    if (removed === shard) continue;
    putReplicas(draft, shard, usable ? withNewIncarnation(node, shard, usable, draft) : removed);
    if (shard.primary?.node === node) orphaned.push(shard.id);
  }
  return orphaned;
}

function putReplicas(draft: Draft, shard: Shard, updated: Shard): void {
  const losesPrimary = shard.primary !== updated.primary;
  // Keep a handover that lost only its target: its primary may have released, and only an entry
  // (AbortHandOver) ends that. If the primary is gone, a failover follows.
  if (losesPrimary) draft.endHandOver(shard, "superseded");
  draft.putShard(losesPrimary ? { ...updated, pendingOp: undefined } : updated);
}

/** Returns the shard with a node's new process in place of its previous one. */
function withNewIncarnation(
  node: NodeId,
  shard: Shard,
  { copies, hasFailed }: UsableCheckpoint,
  { index, clusterVersion }: Draft,
): Shard {
  const removed = withoutNode(shard, node);
  const { primary, backups, inSync } = shard;
  const isOnNode = (member: Member | undefined): boolean => member?.node === node;
  const wasInSync = inSync.some(isOnNode);
  const wasReplica = isOnNode(primary) || backups.some(isOnNode);
  const wasReadReplica = followersOf(shard).some(isOnNode);
  const followsResharding = wasInSync && clusterVersion >= introducedIn.activation;
  const sources = checkpointSourcesOf(shard, copies, followsResharding);
  // A replica that no shard depends on is not worth another crash.
  if (sources === undefined || (hasFailed && !wasInSync)) return removed;
  const { last } = sources;
  // The shard has since been assigned a cold start on this process, which exited before starting
  // it.
  // ⚑ sealed-before-a-cold-start
  const isAbandoned = shard.beginning === "cold" && last < firstSequence(shard.ordinal);
  // Likewise after a recovery: if promoted, the replica would silently lack the restored data.
  const isSuperseded = last < (shard.restored?.start ?? 0);
  if (!(wasReplica || wasReadReplica) || isAbandoned || isSuperseded) return removed;
  const next = { node, incarnation: index as Incarnation };
  if (wasReadReplica) return withFollowers(removed, [...followersOf(removed), next]);
  // A handover can commit after its target has sealed. The old primary has then released the shard,
  // and the target has all its records.
  // ⚑ sealed-before-its-promotion
  const isClean = clusterVersion >= introducedIn.sealedSuccessors && shard.takeover === "clean";
  const wasAlone = sources.replicas.every(({ alone }) => alone);
  return {
    ...removed,
    backups: [...removed.backups, next],
    inSync: wasInSync ? [...removed.inSync, next] : removed.inSync,
    // ⚑ sealed-alone
    ...(isOnNode(primary) && (wasAlone || isClean) ? { sealedAt: last } : {}),
  };
}

/** Uses up the process's checkpoint, and removes the in-sync replicas that it could not load. */
export function applyActivate(draft: Draft, { node, copies }: Activate): CommandResult {
  const record = currentRecord(draft.nodes, node);
  if (record?.checkpoint === undefined) {
    return refused(draft, "CONFLICT", `${memberText(node)} is not loading a checkpoint`);
  }
  draft.putNode({ ...record, checkpoint: undefined });
  for (const shard of draft.shards) {
    if (!hasMember(shard.inSync, node) || checkpointSourcesOf(shard, copies, true)) continue;
    putReplicas(draft, shard, withoutNode(shard, node.node));
  }
  return done(draft);
}

export function applySettleReturns(draft: Draft, command: SettleReturns): CommandResult {
  for (const member of command.returned) {
    const record = currentRecord(draft.nodes, member);
    if (record !== undefined) draft.putNode({ ...record, hasReturned: undefined });
  }
  for (const member of command.missing) {
    const record = currentRecord(draft.nodes, member);
    // ⚑ unrecorded-stop-is-awaited
    if (record?.state === "FENCED") draft.putNode({ ...record, isAwaited: true });
  }
  return done(draft);
}
