// Decides when the leader runs its failover and placement planners. A pass visits every shard, so
// it runs only when an input has changed or a deadline from the previous pass is due.

import { after, type Duration, earlier, type Instant, longAgo } from "../../base/time.js";
import type { Heartbeat } from "../lease/message.js";
import type { ControlState } from "../state/control-state.js";
import { isReportAwaited } from "./effective.js";
import type { PlanTime } from "./plan-time.js";
import type { Roster, RosterEntry } from "./roster.js";

/** The longest interval between planning passes, so that a missed change cannot persist. */
const pauseMsMax: Duration = 30_000;

/** All inputs of the planners, other than time and their own state. */
export type PlanBasis = {
  readonly state: ControlState;
  readonly roster: Roster;
  /** Counts the changes of the proposals in flight. */
  readonly proposals: number;
};

/** Tracks the last planning pass of one leader term. */
export class Replanning {
  /** Undefined forces another pass. */
  #basis: PlanBasis | undefined;
  #next: Instant = longAgo;

  /** Whether the inputs have changed or a deadline has passed since the last pass. */
  isDue(basis: PlanBasis, now: Instant): boolean {
    const last = this.#basis;
    if (last === undefined || now >= this.#next) return true;
    // ⚑ plan-follows-changes
    return (
      !isAlike(basis.state, last.state) ||
      basis.proposals !== last.proposals ||
      !basis.roster.all.every((entry, at) => {
        return isUnchanged(entry, last.roster.all[at], isReportAwaited(basis.state));
      })
    );
  }

  /**
   * Records that a planning pass has run.
   * @param basis captured before the pass, so that its own proposals count as changes
   */
  planned(basis: PlanBasis, time: PlanTime): void {
    this.#basis = basis;
    this.#next = earlier(time.next, after(time.now, pauseMsMax));
  }

  /** Reports another change that affects planning, such as a response or a sent request. */
  changed(): void {
    this.#basis = undefined;
  }
}

/** @param areReportsRead whether the node's reports of its shards matter */
function isUnchanged(
  entry: RosterEntry,
  last: RosterEntry | undefined,
  areReportsRead: boolean,
): boolean {
  return (
    last !== undefined &&
    entry.live === last.live &&
    entry.returned === last.returned &&
    entry.missing === last.missing &&
    entry.gaveUp === last.gaveUp &&
    (entry.heartbeat === last.heartbeat ||
      (!areReportsRead && isRepeat(entry.heartbeat, last.heartbeat)))
  );
}

function isRepeat(heartbeat: Heartbeat | undefined, last: Heartbeat | undefined): boolean {
  return (
    heartbeat !== undefined &&
    last !== undefined &&
    heartbeat.leaving === last.leaving &&
    heartbeat.gaveUpThrough === last.gaveUpThrough &&
    heartbeat.released.length + last.released.length === 0
  );
}

/** Whether the states are equivalent for planning. Many entries change only the request table. */
function isAlike(state: ControlState, last: ControlState): boolean {
  if (state === last) return true;
  const { appliedIndex, requests, requestFloor } = state;
  const changed = { ...last, appliedIndex, requests, requestFloor };
  const fields = Object.keys(state) as (keyof ControlState)[];
  return fields.every((field) => changed[field] === state[field]);
}
