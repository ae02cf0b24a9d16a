// Logs the leader's decisions, one line for each row of the history, so that the leader's log alone
// explains a failover.

import type { ControlState, HistoryRow } from "../core/control/state/control-state.js";
import { type HistoryKind, reportedKind } from "../core/control/state/history.js";
import { idRanges } from "../model/id-ranges.js";
import type { Logger } from "../ports/logger.js";

/** Decisions that need attention even if they record no loss. */
const warningKinds: ReadonlySet<string> = new Set<HistoryKind>([
  "fence",
  "failover",
  "loss",
  "hand-over-aborted",
  "move-aborted",
  "split-aborted",
  "merge-aborted",
  "recovery",
  "regions",
]);

/** Logs each decision in `after` that is not in `before`. */
export function logDecisions(after: ControlState, before: ControlState, logger: Logger): void {
  const { history, losses } = after;
  if (history === before.history) return;
  const lastLogged = history.findLastIndex(({ index }) => index <= before.appliedIndex);
  for (const row of history.slice(lastLogged + 1)) {
    const kind = reportedKind(row);
    const isWarning = warningKinds.has(kind) || losses.some(({ toEpoch }) => toEpoch === row.index);
    const level = isWarning ? "warn" : "info";
    logger[level](kind, fieldsOf(row));
  }
}

/** Decisions that start a new epoch for their shards. The epoch is the entry's index. */
const newEpochKinds: ReadonlySet<string> = new Set<HistoryKind>([
  "install",
  "renewal",
  "failover",
  "cold-start",
  "promotion",
  "hand-over",
  "hand-over-aborted",
  "split",
  "merge",
  "renumber",
]);

function fieldsOf({ kind, index, shards, from, to, reason }: HistoryRow) {
  return {
    ...(newEpochKinds.has(kind) ? { epoch: index } : { index }),
    ...(from === "" ? {} : { from }),
    ...(to === "" ? {} : { to }),
    ...(shards.length === 0 ? {} : { shards: idRanges(shards), shardCount: shards.length }),
    reason,
  };
}
