// The records of long-running operations, such as moves, splits and drains, which take more than
// one log entry. A record holds the goal; the progress follows from the shards themselves, so any
// leader can continue the work (PROTOCOL §7).

import {
  counter,
  enumOf,
  flag,
  joined,
  kindSince,
  omittable,
  optional,
  since,
  struct,
  text,
  union,
  type ValueOf,
} from "../../../base/schema.js";
import { SortedMap } from "../../../base/sorted-map.js";
import type { Epoch, NodeId, ShardId, Slot } from "../../../model/ids.js";
import { choice, member, type Shard, sameMember } from "../../../model/shard-map.js";

const head = struct({
  /** Sequential, starting at 1. */
  id: counter(),
  /** Log index of the entry that started the operation. */
  beganAt: counter(),
});

/** The trailing fields common to all kinds. */
const commonFields = {
  /** Why the operation was started. */
  reason: text(),
  /** Log index of the entry that ended the operation. */
  endedAt: optional(counter()),
  /** Why the operation was aborted; empty while in progress and after success. */
  outcome: text(),
};
const shardFields = {
  ...commonFields,
  shard: counter<ShardId>(),
  /** The shard's epoch when the operation was requested. */
  basis: counter<Epoch>(),
};

/** A long-running operation. Add new kinds at the end: each is encoded as its index. */
export const operation = joined(
  head,
  union({
    /**
     * Transfers the primary role to another in-sync replica. The shard refers to it in `pendingOp`.
     */
    "hand-over": struct({
      ...shardFields,
      to: member,
      phase: enumOf(["releasing", "done", "aborted", "superseded"]),
      /** The primary choice to store in the shard's record; undefined if none was requested. */
      chosen: omittable(since(3, optional(choice), undefined), undefined),
    }),
    /**
     * Moves a replica of a shard between processes, and the primary's role if `from` has it. Queued
     * until the leader lets `to` join; done once `to` is in sync and `from` holds nothing. If `to`
     * already has an in-sync replica, only the primary's role moves, and `from` keeps its replica.
     */
    move: struct({
      ...shardFields,
      from: member,
      to: member,
      what: enumOf(["copy", "role"]),
      /** The drain, rebalance or merge that it is part of; 0 means none. */
      parent: counter(),
      phase: enumOf(["queued", "moving", "done", "aborted"]),
    }),
    /** Moves all replicas off a node. */
    drain: struct({
      ...commonFields,
      node: text<NodeId>(),
      phase: enumOf(["moving", "done", "aborted"]),
    }),
    /** Moves that were planned together. */
    rebalance: struct({
      ...commonFields,
      /** The initial number of moves. */
      moves: counter(),
      phase: enumOf(["moving", "done", "aborted"]),
    }),
    /**
     * Splits a shard at a slot. Queued until the primary has paused the shard (a handover to
     * itself), which may take several attempts; then one log entry creates both shards.
     */
    split: struct({
      ...shardFields,
      /** The first slot of the new shard. */
      at: counter<Slot>(),
      /** The new shard, once it exists. */
      into: optional(counter<ShardId>()),
      phase: enumOf(["queued", "done", "aborted"]),
      isAutomatic: omittable(since(3, optional(flag), undefined), undefined),
    }),
    /**
     * Merges two adjacent shards. Queued while `other` moves to the nodes of `shard`, and until
     * their primary has paused both. `shard` has the lower id, and keeps it.
     */
    merge: kindSince(
      3,
      struct({
        ...shardFields,
        other: counter<ShardId>(),
        /** The previous id of the shard that took over the id of `other`. */
        renumbered: optional(counter<ShardId>()),
        phase: enumOf(["queued", "done", "aborted"]),
      }),
    ),
  }),
);

export type OperationRecord = ValueOf<typeof operation>;
type OperationOf<Kind extends OperationRecord["kind"]> = Extract<OperationRecord, { kind: Kind }>;
export type HandOverRecord = OperationOf<"hand-over">;
export type MoveRecord = OperationOf<"move">;
export type SplitOperation = OperationOf<"split">;
export type MergeOperation = OperationOf<"merge">;
export type DrainRecord = OperationOf<"drain">;
export type RebalanceRecord = OperationOf<"rebalance">;

/** Operations by id, in the order of their ids. */
export type Operations = ReadonlyMap<number, OperationRecord>;

type WithoutProgress<T> = T extends OperationRecord
  ? Omit<T, "id" | "beganAt" | "endedAt" | "outcome">
  : never;

/** The fields that the initiator of an operation provides. */
export type NewOperation = WithoutProgress<OperationRecord>;

export function isInProgress(operation: OperationRecord): boolean {
  return operation.endedAt === undefined;
}

export function inProgressOf(operations: Operations): Operations {
  return SortedMap.of([...operations].filter(([, operation]) => isInProgress(operation)));
}

/** The moves in progress, by shard: at most one each. */
export function movesByShard(inProgress: Operations): ReadonlyMap<ShardId, MoveRecord> {
  const moves = new Map<ShardId, MoveRecord>();
  for (const one of inProgress.values()) if (one.kind === "move") moves.set(one.shard, one);
  return moves;
}

/** The splits in progress, by shard: at most one each. */
export function splitsByShard(inProgress: Operations): ReadonlyMap<ShardId, SplitOperation> {
  const splits = new Map<ShardId, SplitOperation>();
  for (const one of inProgress.values()) if (one.kind === "split") splits.set(one.shard, one);
  return splits;
}

/** The slot at which to split a shard, while it is paused for the split. */
export function splitSlotOf(inProgress: Operations, shard: Shard | undefined): Slot | undefined {
  if (shard === undefined || pauseOf(inProgress, shard) === undefined) return undefined;
  return splitsByShard(inProgress).get(shard.id)?.at;
}

/** Returns the merge in progress. There is at most one, and no concurrent split. */
export function activeMerge(inProgress: Operations): MergeOperation | undefined {
  for (const one of inProgress.values()) if (one.kind === "merge") return one;
  return undefined;
}

/**
 * The shards that pause for a merge: the merged pair, and the last shard, which gets the freed id.
 */
export function shardsPausedBy(merge: MergeOperation, shards: readonly Shard[]): readonly Shard[] {
  const ids = new Set([merge.shard, merge.other, shards.length - 1]);
  return [...ids].flatMap((id) => shards[id] ?? []);
}

/** The handover of a shard to its own primary, for a split or a merge. */
export function pauseOf(inProgress: Operations, shard: Shard): HandOverRecord | undefined {
  const handOver = handOverOf(inProgress, shard);
  return sameMember(handOver?.to, shard.primary) ? handOver : undefined;
}

/** The drain of a node that is in progress. */
export function drainOf(inProgress: Operations, node: NodeId): DrainRecord | undefined {
  for (const one of inProgress.values()) {
    if (one.kind === "drain" && one.node === node) return one;
  }
  return undefined;
}

/** The handover that a shard's `pendingOp` refers to. */
export function handOverOf(
  operations: Operations,
  shard: { readonly pendingOp: number | undefined },
): HandOverRecord | undefined {
  if (shard.pendingOp === undefined) return undefined;
  const pending = operations.get(shard.pendingOp);
  return pending?.kind === "hand-over" ? pending : undefined;
}
