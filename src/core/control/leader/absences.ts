// Decides when an absent node's replicas are rebuilt elsewhere (PROTOCOL §6.8, §12): after
// `return_wait` if it shut down gracefully, and otherwise after a short delay, unless that would
// evict items (placement/rebuild-cost.ts).

import { after } from "../../../base/time.js";
import type { NodeId } from "../../../model/ids.js";
import type { NodeRecord } from "../state/control-state.js";
import type { LeaderView } from "./roster.js";

/** A snapshot of the absent nodes. */
export type AbsentNodes = {
  /** Nodes whose replicas no longer count. */
  readonly lost: ReadonlySet<NodeId>;
  /** The subset that failed less than `return_wait` ago, and were not drained. */
  readonly mayReturn: ReadonlySet<NodeId>;
  /** Nodes that are stopping or down, and expected to return. */
  readonly awaited: ReadonlySet<NodeId>;
  /** All nodes that are stopping or recently went down, for any reason. */
  readonly away: ReadonlySet<NodeId>;
};

export function absentNodes({ state, roster, time, returns }: LeaderView): AbsentNodes {
  const [lost, awaited, away] = [new Set<NodeId>(), new Set<NodeId>(), new Set<NodeId>()];
  const mayReturn = new Set<NodeId>();
  for (const { record, live, heartbeat, missing } of roster.all) {
    const { id } = record;
    if (record.state === "GONE") lost.add(id);
    const isLeaving = live && heartbeat?.leaving === true;
    if (record.state === "GONE" || (live && !isLeaving)) continue;
    // A new leader has received no heartbeats yet, so their absence proves nothing.
    const isAbsent = isLeaving || missing || record.state === "FENCED";
    if (isLeaving && !isExpectedBack(record)) {
      away.add(id);
      continue;
    }
    // ⚑ return-is-awaited-briefly
    const isRecent = !time.hasPassed(returns.deadlineOf(id, time.now));
    const rebuildAt = after(returns.absentSince(id, time.now), state.settings.restoreAfterMs);
    if (isRecent && isAbsent) away.add(id);
    if (isRecent && isExpectedBack(record)) awaited.add(id);
    else if (!live && time.hasPassed(rebuildAt)) lost.add(id);
    if (isRecent && lost.has(id) && !record.drained) mayReturn.add(id);
  }
  return { lost, mayReturn, awaited, away };
}

/** Whether the node announced its return, and has not been drained since. */
export function isExpectedBack({ leftAt, drained }: NodeRecord): boolean {
  // ⚑ drain-ends-the-wait
  return leftAt !== undefined && !drained;
}
