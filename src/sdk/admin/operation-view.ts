// Result types of the admin API for long-running operations (move, split, merge, drain, rebalance)
// and rebalance plans.

import type { cache } from "../../gen/messages.js";

/** The progress of an operation, as reported by the nodes involved. */
export type ProgressView = {
  /** Completed moves, out of `movesTotal`. */
  readonly moves: number;
  readonly movesTotal: number;
  /** Items copied so far. The totals cover what is known to need copying. */
  readonly items: number;
  readonly itemsTotal: number;
  readonly bytes: number;
  readonly bytesTotal: number;
};

/** A long-running cluster operation. */
export type OperationView = {
  readonly id: number;
  /** `handover`, `move`, `split`, `merge`, `drain` or `rebalance`. */
  readonly kind: string;
  /** null for operations on more than one shard. */
  readonly shard: number | null;
  /** The id of the source node, if any. */
  readonly from: string | null;
  /** The id of the target node, if any. */
  readonly to: string | null;
  /** The node being drained. */
  readonly node: string | null;
  /** For a split: the first slot of the new shard, and the new shard's id once it exists. */
  readonly at: number | null;
  readonly into: number | null;
  /**
   * For a merge: the absorbed shard. `renumbered` is the former id of the shard that took its id.
   */
  readonly other?: number;
  readonly renumbered?: number | null;
  /** The drain, rebalance or merge that this operation belongs to. */
  readonly parent: number | null;
  /** `queued`, `moving` or `releasing`, and finally `done`, `aborted` or `superseded`. */
  readonly phase: string;
  /** A description of the current stage, such as `copying`. */
  readonly step: string;
  readonly reason: string;
  /** Why the operation did not complete. Empty if it completed or is still running. */
  readonly outcome: string;
  /** Whether the operation is still running. */
  readonly underWay: boolean;
  readonly progress: ProgressView;
};

/** One move of a rebalance plan. */
export type PlannedMoveView = {
  readonly shard: number;
  readonly from: string;
  readonly to: string;
  /** `copy` if a replica moves, or `role` if only the primary role does. */
  readonly what: string;
  readonly items: number;
  readonly bytes: number;
};

/** The plan of a rebalance. */
export type RebalanceView = {
  readonly moves: readonly PlannedMoveView[];
  /** Each node's number of replicas and primaries before and after the moves. */
  readonly nodes: readonly {
    readonly node: string;
    readonly copies: readonly [before: number, after: number];
    readonly primaries: readonly [before: number, after: number];
  }[];
};

export function operationViewOf(operation: cache.v1.Operation.$Properties): OperationView {
  const { progress, shard, parent, other, renumbered = null } = operation;
  return {
    id: operation.id ?? 0,
    kind: operation.kind ?? "",
    shard: shard ?? null,
    from: operation.from?.node || null,
    to: operation.to?.node || null,
    node: operation.node || null,
    at: operation.at ?? null,
    into: operation.into ?? null,
    ...(typeof other === "number" ? { other, renumbered } : {}),
    parent: parent || null,
    phase: operation.phase ?? "",
    step: operation.step ?? "",
    reason: operation.reason ?? "",
    outcome: operation.outcome ?? "",
    underWay: (operation.endedAt ?? 0) === 0,
    progress: {
      moves: progress?.moves ?? 0,
      movesTotal: progress?.movesTotal ?? 0,
      items: progress?.items ?? 0,
      itemsTotal: progress?.itemsTotal ?? 0,
      bytes: progress?.bytes ?? 0,
      bytesTotal: progress?.bytesTotal ?? 0,
    },
  };
}

export function rebalanceViewOf(plan: cache.v1.PlanRebalanceResponse): RebalanceView {
  return {
    moves: plan.moves.map((move) => ({
      shard: move.shard ?? 0,
      from: move.from ?? "",
      to: move.to ?? "",
      what: move.what ?? "",
      items: move.items ?? 0,
      bytes: move.bytes ?? 0,
    })),
    nodes: plan.nodes.map((node) => ({
      node: node.node ?? "",
      copies: [node.copiesBefore ?? 0, node.copiesAfter ?? 0],
      primaries: [node.primariesBefore ?? 0, node.primariesAfter ?? 0],
    })),
  };
}
