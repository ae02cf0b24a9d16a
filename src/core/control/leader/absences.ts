// Decides when an absent node's replicas are rebuilt elsewhere (PROTOCOL §6.8, §12): after
// `return_wait` if it shut down gracefully, and otherwise after a short delay, unless that would
// evict items (placement/rebuild-cost.ts).

import { after, type Instant } from "../../../base/time.js";
import type { NodeId } from "../../../model/ids.js";
import { type Member, memberText } from "../../../model/shard-map.js";
import type { ControlState, NodeRecord } from "../state/control-state.js";
import { memberOf } from "../state/registry.js";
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

/**
 * Records when this process learned that nodes would restart. It outlasts leader changes and uses
 * only the local clock, since two leaders' clocks may differ by more than the whole wait.
 */
export class RestartNotices {
  #learnedAt = new Map<string, Instant>();

  onApplied({ nodes }: ControlState, before: ControlState, now: Instant): void {
    if (nodes === before.nodes) return;
    const learnedAt = new Map<string, Instant>();
    for (const record of nodes.values()) {
      if (record.leftAt === undefined) continue;
      const name = memberText(memberOf(record));
      learnedAt.set(name, this.#learnedAt.get(name) ?? now);
    }
    this.#learnedAt = learnedAt;
  }

  announcedAt(member: Member): Instant | undefined {
    return this.#learnedAt.get(memberText(member));
  }
}

/** Tracks absent nodes for one leader term. */
export class AbsenceTracker {
  readonly #announcements: RestartNotices;
  /** When each process stopped being live or began shutting down. */
  readonly #since = new Map<string, Instant>();

  constructor(announcements: RestartNotices) {
    this.#announcements = announcements;
  }

  at({ state, roster, time }: LeaderView): AbsentNodes {
    const { restoreAfterMs, returnWaitMs } = state.settings;
    const [lost, awaited, away] = [new Set<NodeId>(), new Set<NodeId>(), new Set<NodeId>()];
    const mayReturn = new Set<NodeId>();
    const seen = new Set<string>();
    for (const { record, member, live, heartbeat, missing } of roster.all) {
      if (record.state === "GONE") lost.add(record.id);
      const isLeaving = live && heartbeat?.leaving === true;
      if (record.state === "GONE" || (live && !isLeaving)) continue;
      // A new leader has received no heartbeats yet, so their absence proves nothing.
      const isAbsent = isLeaving || missing || record.state === "FENCED";
      if (isLeaving && !isExpectedBack(record)) {
        away.add(record.id);
        continue;
      }
      const name = memberText(member);
      seen.add(name);
      // ⚑ wait-outlives-its-leader
      const since = this.#since.get(name) ?? this.#announcements.announcedAt(member) ?? time.now;
      this.#since.set(name, since);
      // ⚑ return-is-awaited-briefly
      const isRecent = !time.hasPassed(after(since, returnWaitMs));
      if (isRecent && isAbsent) away.add(record.id);
      if (isRecent && isExpectedBack(record)) awaited.add(record.id);
      else if (!live && time.hasPassed(after(since, restoreAfterMs))) lost.add(record.id);
      if (isRecent && lost.has(record.id) && !record.drained) mayReturn.add(record.id);
    }
    for (const name of this.#since.keys()) if (!seen.has(name)) this.#since.delete(name);
    return { lost, mayReturn, awaited, away };
  }
}

/** Whether the node announced its return, and has not been drained since. */
function isExpectedBack({ leftAt, drained }: NodeRecord): boolean {
  // ⚑ drain-ends-the-wait
  return leftAt !== undefined && !drained;
}
