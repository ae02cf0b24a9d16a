// Checks the invariants of the control plane's state and its transitions, such as one primary per
// epoch and one shard per slot (PROTOCOL §10: I5, I6, I12, I15). Only changed records are checked,
// which is cheap enough for every batch of commands.

import type { ControlState } from "../../src/core/control/state/control-state.js";
import { handOverOf, isInProgress } from "../../src/core/control/state/operation.js";
import { isCurrent, memberCount } from "../../src/core/control/state/registry.js";
import type { ShardId } from "../../src/model/ids.js";
import { limits } from "../../src/model/limits.js";
import {
  allReplicasOf,
  hasMember,
  isShardIdReused,
  lastRenumbering,
  type Member,
  memberText,
  replicasOf,
  type Shard,
} from "../../src/model/shard-map.js";
import { slotCount } from "../../src/model/slot.js";

/** Describes the first violated invariant; undefined if all hold. */
type Violation = string | undefined;

/**
 * Whether `after` may follow `before`, by one command or by several. Records that are the same
 * objects in both count as checked.
 */
export function findViolation(before: ControlState, after: ControlState): Violation {
  return (
    countersViolation(before, after) ??
    shardsViolation(before, after) ??
    slotsViolation(before.shards, after.shards) ??
    operationsViolation(before, after) ??
    namespacesViolation(before, after) ??
    nodesViolation(before, after) ??
    settingsViolation(after) ??
    boundsViolation(after)
  );
}

/** Checks a state without its history, for instance one read from a snapshot. */
export function findStateViolation(state: ControlState): Violation {
  for (const shard of state.shards) {
    const violation = shardViolation(state, shard);
    if (violation !== undefined) return violation;
  }
  return (
    slotsViolation([], state.shards) ??
    pendingViolation(state) ??
    settingsViolation(state) ??
    boundsViolation(state)
  );
}

/** The lease duration must not exceed the failover wait. */
function settingsViolation({ settings }: ControlState): Violation {
  const { leaseMs, leaseWaitMs, leaseGoalMs = leaseMs } = settings;
  if (leaseMs > leaseWaitMs) return "I7: the lease duration exceeds the failover wait";
  return leaseMs <= leaseGoalMs && leaseGoalMs <= leaseWaitMs
    ? undefined
    : "the target lease duration is inconsistent with the current lease settings";
}

function countersViolation(before: ControlState, after: ControlState): Violation {
  if (after.appliedIndex < before.appliedIndex) return "I5: appliedIndex fell";
  if (after.mapVersion < before.mapVersion) return "mapVersion fell";
  if (after.mapVersion > after.appliedIndex) return "mapVersion is ahead of appliedIndex";
  if (after.requestFloor < before.requestFloor) return "requestFloor fell";
  if (after.operationsBegun < before.operationsBegun) return "operationsBegun fell";
  if (before.clusterId !== undefined && after.clusterId !== before.clusterId) {
    return "clusterId changed";
  }
  const mapChanged = after.shards !== before.shards || after.nodes !== before.nodes;
  if (mapChanged !== after.mapVersion > before.mapVersion)
    return "mapVersion does not reflect the shard map's changes";
  return undefined;
}

function shardsViolation(before: ControlState, after: ControlState): Violation {
  if (after.shards === before.shards && after.nodes === before.nodes) return undefined;
  const hasMerged = () => lastRenumbering(after.shards) > before.appliedIndex;
  if (before.shards.length > after.shards.length && !hasMerged()) return "a shard vanished";
  for (const [id, shard] of after.shards.entries()) {
    const earlier = before.shards[id];
    if (shard === earlier && after.nodes === before.nodes) continue;
    const violation =
      shardViolation(after, shard) ??
      (earlier === undefined || earlier === shard
        ? undefined
        : transitionViolation(earlier, shard, {
            before: before.appliedIndex,
            after: after.appliedIndex,
          }));
    if (violation !== undefined) return `shard ${id}: ${violation}`;
  }
  return undefined;
}

/** Checks a shard's members: in-sync ones have replicas, and none is duplicated or stale (I15). */
function shardViolation(state: ControlState, shard: Shard): Violation {
  const replicas = replicasOf(shard);
  const holders = allReplicasOf(shard);
  const nodes = new Set(holders.map((member) => member.node));
  if (nodes.size !== holders.length) return "a node has two replicas of it";
  const stale = holders.find((member) => !isCurrent(state.nodes, member));
  if (stale !== undefined) return `I15: ${memberText(stale)} is stale`;
  if (shard.primary !== undefined && !hasMember(shard.inSync, shard.primary)) {
    return "the primary is not in its in-sync set";
  }
  const isComplete = (member: Member) =>
    hasMember(replicas, member) && !hasMember(shard.joining, member);
  const outside = shard.inSync.find((member) => !isComplete(member));
  if (outside !== undefined) return `${memberText(outside)} is in sync but has no complete replica`;
  if (new Set(shard.inSync.map(memberText)).size !== shard.inSync.length) {
    return "its in-sync set has a duplicate";
  }
  if ((shard.epoch === 0) !== (shard.ordinal === 0)) return "an epoch without ordinal";
  if (shard.epoch > shard.configVersion) return "its epoch is ahead of its configVersion";
  if ((shard.staleEpoch ?? 0) > shard.epoch) return "its staleEpoch is ahead of its epoch";
  const isColdEpoch = shard.coldEpoch === shard.epoch;
  if (shard.coldEpoch > shard.epoch || isColdEpoch !== (shard.beginning === "cold")) {
    return "its coldEpoch does not match its last empty start";
  }
  return undefined;
}

/** I6: epochs only grow, and (shard, epoch) has one primary. */
function transitionViolation(
  before: Shard,
  after: Shard,
  index: { before: number; after: number },
): Violation {
  const isInBatch = (version: number) => version > index.before && version <= index.after;
  if (!isInBatch(after.configVersion)) return "it changed without a new configVersion";
  const isSame = !isShardIdReused(before.epoch, after);
  if (isSame && after.coldEpoch < before.coldEpoch) return "its coldEpoch decreased";
  if (after.epoch === before.epoch) {
    if (after.ordinal !== before.ordinal) return "I6: an ordinal without an epoch";
    if (after.primary !== undefined && memberText(after.primary) !== memberText(before.primary)) {
      return `I6: epoch ${after.epoch} has a second primary`;
    }
    return undefined;
  }
  if (!isInBatch(after.epoch)) return `I6: epoch ${after.epoch} follows ${before.epoch}`;
  if (after.ordinal <= before.ordinal) return "I6: an epoch without a new ordinal";
  return undefined;
}

/** I12: the ranges partition the slots. */
function slotsViolation(before: readonly Shard[], after: readonly Shard[]): Violation {
  if (after === before || after.length === 0) return undefined;
  const same = after.every((shard, id) => shard.slots === before[id]?.slots);
  if (same && after.length === before.length) return undefined;
  let next = 0;
  for (const { id, slots } of after.toSorted((a, b) => a.slots.lo - b.slots.lo)) {
    if (slots.lo !== next || slots.hi < slots.lo) return `I12: shard ${id} begins at ${slots.lo}`;
    next = slots.hi + 1;
  }
  return next === slotCount ? undefined : `I12: the shards end at slot ${next - 1}`;
}

function operationsViolation(before: ControlState, after: ControlState): Violation {
  const isSame = after.operations === before.operations;
  if (after.shards === before.shards && isSame) return undefined;
  return (isSame ? undefined : inProgressViolation(after)) ?? pendingViolation(after);
}

/** Three places record whether an operation has ended; they must agree. */
function inProgressViolation({ operations, inProgress }: ControlState): Violation {
  let open = 0;
  for (const operation of operations.values()) {
    const { id, phase } = operation;
    const isOpen = phase === "releasing" || phase === "queued" || phase === "moving";
    if (isOpen !== isInProgress(operation))
      return `operation ${id} has an inconsistent phase: ${phase}`;
    if (!isOpen) continue;
    if (inProgress.get(id) !== operation)
      return `operation ${id} is missing from the running operations`;
    open++;
  }
  return open === inProgress.size ? undefined : "a finished operation is listed as running";
}

/** Handovers and their shards must refer to each other, and a shard has one move at a time. */
function pendingViolation(state: ControlState): Violation {
  let pending = 0;
  for (const shard of state.shards) {
    if (shard.pendingOp === undefined) continue;
    pending += 1;
    const operation = handOverOf(state.operations, shard);
    if (operation?.phase !== "releasing") return `shard ${shard.id}: its operation is not running`;
    if (operation.shard !== shard.id)
      return `shard ${shard.id}: its operation belongs to another shard`;
    if (operation.basis !== shard.epoch)
      return `shard ${shard.id}: its operation has another epoch`;
  }
  const moving = new Set<ShardId>();
  const splitting = new Set<ShardId>();
  for (const operation of state.inProgress.values()) {
    const { kind, phase, id } = operation;
    if (phase === "releasing") pending -= 1;
    if (kind === "split") {
      if (splitting.has(operation.shard))
        return `shard ${operation.shard} has two concurrent splits`;
      splitting.add(operation.shard);
    }
    if (kind !== "move") continue;
    if (moving.has(operation.shard)) return `shard ${operation.shard} has two concurrent moves`;
    moving.add(operation.shard);
    const shard = state.shards[operation.shard];
    if (phase === "moving" && shard !== undefined && !hasMember(replicasOf(shard), operation.to)) {
      return `operation ${id} is running without its target node`;
    }
  }
  const merges = [...state.inProgress.values()].filter(({ kind }) => kind === "merge").length;
  if (merges > (splitting.size === 0 ? 1 : 0))
    return "a merge overlaps with a split or another merge";
  return pending === 0 ? undefined : "no shard refers to a running operation";
}

function namespacesViolation(before: ControlState, after: ControlState): Violation {
  if (after.namespaces === before.namespaces) return undefined;
  const usedIds = Math.max(before.appliedIndex, before.namespaceIdFloor);
  const newIds = new Set<number>();
  for (const [name, namespace] of after.namespaces) {
    if (namespace.name !== name) return `namespace ${name} is called ${namespace.name}`;
    if (namespace.effectiveVersion > namespace.version) {
      return `namespace ${name} is effective before it is committed`;
    }
    const earlier = before.namespaces.get(name);
    if (earlier === undefined) {
      const isReused = namespace.id <= usedIds || newIds.has(namespace.id);
      if (isReused) return `namespace ${name} reuses an id`;
      newIds.add(namespace.id);
    }
    if (earlier === undefined || earlier === namespace) continue;
    if (namespace.id < earlier.id) return `namespace ${name} has an older id`;
    if (namespace.id > earlier.id) continue;
    const decreased =
      namespace.version < earlier.version ||
      namespace.generation < earlier.generation ||
      namespace.effectiveVersion < earlier.effectiveVersion;
    if (decreased) return `namespace ${name}: a version decreased`;
  }
  return undefined;
}

function nodesViolation(before: ControlState, after: ControlState): Violation {
  if (after.nodes === before.nodes) return undefined;
  for (const [id, earlier] of before.nodes) {
    const node = after.nodes.get(id);
    if (node === undefined) return `node ${id} vanished`;
    if (node.incarnation < earlier.incarnation) return `node ${id}: its incarnation decreased`;
  }
  return undefined;
}

function boundsViolation(state: ControlState): Violation {
  const { history, losses, requests, operations, shards, namespaces, nodes, users } = state;
  if (users.size > limits.usersMax) return "too many users";
  if (history.length > limits.historyRowsMax) return "too many history rows";
  if (losses.length > limits.lossRowsMax) return "too many loss records";
  if (requests.size > limits.adminRequestsMax) return "too many remembered requests";
  // At most a handover, a move and a split per shard, a drain per node, a rebalance and a merge.
  const openMax = 3 * shards.length + nodes.size + 2;
  if (operations.size > limits.operationRowsMax + openMax) return "too many operations";
  if (namespaces.size > limits.namespacesMax) return "too many namespaces";
  return memberCount(nodes) > limits.nodesMax ? "too many nodes" : undefined;
}
