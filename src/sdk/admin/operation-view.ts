// Long-running operations and planned moves as operators see them, as plain values.

import type { cache } from "../../gen/messages.js";

/** The progress of an operation, as the nodes involved report it. */
export type ProgressView = {
  /** Finished moves, out of all moves of the operation. */
  readonly moves: number;
  readonly movesTotal: number;
  /** Copied so far, out of all that is known to need copying. */
  readonly items: number;
  readonly itemsTotal: number;
  readonly bytes: number;
  readonly bytesTotal: number;
};

export type OperationView = {
  readonly id: number;
  /** `hand-over`, `move`, `split`, `merge`, `drain` or `rebalance`. */
  readonly kind: string;
  /** null for operations on more than one shard. */
  readonly shard: number | null;
  readonly from: string | null;
  readonly to: string | null;
  /** The node being drained. */
  readonly node: string | null;
  /** For a split: the first slot of the new shard, and the new shard's id once it exists. */
  readonly at: number | null;
  readonly into: number | null;
  /** Only for a merge: the shard that is taken in, and the former id of the one that got its id. */
  readonly other?: number;
  readonly renumbered?: number | null;
  /** The drain, rebalance or merge that this operation belongs to. */
  readonly parent: number | null;
  /** `queued`, `moving` or `releasing`, and finally `done`, `aborted` or `superseded`. */
  readonly phase: string;
  /** The current step, in words. */
  readonly step: string;
  readonly reason: string;
  /** Why it did not end as requested. Empty when it did, or is still running. */
  readonly outcome: string;
  readonly underWay: boolean;
  readonly progress: ProgressView;
};

/** One move of a plan. */
export type PlannedMoveView = {
  readonly shard: number;
  readonly from: string;
  readonly to: string;
  /** `copy`, or `role` when only the primary's role moves. */
  readonly what: string;
  readonly items: number;
  readonly bytes: number;
};

/** The plan of a rebalance. */
export type RebalanceView = {
  readonly moves: readonly PlannedMoveView[];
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
