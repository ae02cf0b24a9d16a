// Converts long-running operations (moves, splits, merges, drains), their progress, and rebalance
// plans to AdminService messages.

import { loadsOf } from "../../../core/control/leader/placement/rebalance.js";
import type { ControlState } from "../../../core/control/state/control-state.js";
import {
  isInProgress,
  type MoveRecord,
  type OperationRecord,
} from "../../../core/control/state/operation.js";
import type { cache } from "../../../gen/messages.js";
import type { ShardId } from "../../../model/ids.js";
import { flagIfUnconfirmed, type StateAge } from "../../../service/admin/control-reader.js";
import { type RebalancePlan, stepOf } from "../../../service/admin/resharding.js";
import type { ShardReport } from "../../../service/admin/transfer-report.js";
import { requestError } from "../request-fields.js";

type Reports = ReadonlyMap<ShardId, ShardReport>;
type Progress = cache.v1.OperationProgress.$Properties;

type OperationFilter = Pick<cache.v1.ListOperationsRequest, "ids" | "ended">;

/**
 * The requested operations by id.
 * @throws {CacheError} NOT_FOUND naming the missing id; NO_LEADER if the state may be behind
 */
export function operationMessages(
  filter: OperationFilter,
  state: ControlState,
  reports: Reports,
  asOf: StateAge = { confirmed: true, leaderlessMs: 0 },
): cache.v1.Operation.$Properties[] {
  for (const id of filter.ids) {
    if (state.operations.has(id)) continue;
    throw flagIfUnconfirmed(requestError(`operation ${id} not found`, "NOT_FOUND"), asOf);
  }
  return selectOperations(state, filter).map((one) => operationMessage(one, state, reports));
}

/** The shards whose reports {@link operationMessages} reads. */
export function requiredShards(filter: OperationFilter, state: ControlState): ReadonlySet<ShardId> {
  const ids = new Set(selectOperations(state, filter).map(({ id }) => id));
  const shards = new Set<ShardId>();
  for (const one of state.operations.values()) {
    if (one.kind === "move" && (ids.has(one.id) || ids.has(one.parent))) shards.add(one.shard);
  }
  return shards;
}

function selectOperations(
  state: ControlState,
  { ids, ended }: OperationFilter,
): readonly OperationRecord[] {
  const matches = (one: OperationRecord): boolean => {
    if (ids.length === 0) return ended || isInProgress(one);
    return ids.includes(one.id) || (one.kind === "move" && ids.includes(one.parent));
  };
  return [...state.operations.values()].filter(matches);
}

function operationMessage(
  operation: OperationRecord,
  state: ControlState,
  reports: Reports,
): cache.v1.Operation.$Properties {
  const { id, kind, phase, reason, outcome, beganAt, endedAt = 0 } = operation;
  const step = stepOf(operation, state);
  const head = { id, kind, phase, reason, outcome, beganAt, endedAt, step };
  switch (kind) {
    case "hand-over":
      return { ...head, shard: operation.shard, to: operation.to };
    case "move": {
      const { shard, from, to, parent } = operation;
      return { ...head, shard, from, to, parent, progress: progressOf([operation], reports) };
    }
    case "split": {
      const { shard, at, into } = operation;
      return { ...head, shard, at, ...(into === undefined ? {} : { into }) };
    }
    case "merge": {
      const { shard, other, renumbered = null } = operation;
      return {
        ...head,
        shard,
        other,
        renumbered,
        progress: progressOf(childMoves(id, state), reports),
      };
    }
    case "drain":
    case "rebalance": {
      const node = kind === "drain" ? operation.node : "";
      return { ...head, node, progress: progressOf(childMoves(id, state), reports) };
    }
  }
}

function childMoves(id: number, { operations }: ControlState): readonly MoveRecord[] {
  const moves = [...operations.values()].filter((one) => one.kind === "move");
  return moves.filter(({ parent }) => parent === id);
}

/** The progress of all parts together, using their primaries' reports. */
function progressOf(parts: readonly MoveRecord[], reports: Reports): Progress {
  const sum = { moves: 0, movesTotal: 0, items: 0, itemsTotal: 0, bytes: 0, bytesTotal: 0 };
  for (const { shard, to, phase, what } of parts) {
    if (phase === "aborted") continue;
    sum.movesTotal += 1;
    if (phase === "done") sum.moves += 1;
    const report = reports.get(shard);
    if (report === undefined || what === "role") continue;
    sum.itemsTotal += report.items;
    sum.bytesTotal += report.bytes;
    // A replica that is not being sent is either queued or complete.
    const sent = report.transfers.find((one) => one.to === to.node);
    if (phase === "queued") continue;
    sum.items += Math.min(report.items, sent?.items ?? report.items);
    sum.bytes += Math.min(report.bytes, sent?.bytes ?? report.bytes);
  }
  return sum;
}

/** A plan, with the size of each move and the balance before and after. */
export function planMessage(plan: RebalancePlan): cache.v1.PlanRebalanceResponse.$Properties {
  const { state, moves, reports } = plan;
  const before = loadsOf(state);
  const after = loadsOf(state, moves);
  return {
    moves: moves.map(({ shard, from, to, what }) => {
      const size = what === "copy" ? reports.get(shard) : undefined;
      const [items, bytes] = [size?.items ?? 0, size?.bytes ?? 0];
      return { shard, from: from.node, to: to.node, what, items, bytes };
    }),
    nodes: [...before].map(([node, load]) => ({
      node,
      copiesBefore: load.copies,
      copiesAfter: after.get(node)?.copies ?? 0,
      primariesBefore: load.primaries,
      primariesAfter: after.get(node)?.primaries ?? 0,
    })),
  };
}
