// Decides when the leader runs its failover and placement planners. A pass visits every shard, so
// it runs only when an input has changed or a deadline from the previous pass is due.

import { after, type Duration, distantPast, earlier, type Instant } from "../../../base/time.js";
import type { Heartbeat } from "../lease/message.js";
import type { ControlState } from "../state/control-state.js";
import { isReportAwaited } from "./config-propagation.js";
import type { PlanTime } from "./plan-time.js";
import type { Roster, RosterEntry } from "./roster.js";

/** The longest interval between planning passes, so that a missed change cannot persist. */
const intervalMsMax: Duration = 30_000;

/** All inputs of the planners, other than time and their own state. */
export type PlanInputs = {
  readonly state: ControlState;
  readonly roster: Roster;
  /** Counts the changes of the proposals in flight. */
  readonly proposals: number;
};

/** Tracks the last planning pass of one leader term. */
export class ReplanTrigger {
  /** Undefined forces another pass. */
  #lastInputs: PlanInputs | undefined;
  #nextPassAt: Instant = distantPast;

  /** Whether the inputs have changed or a deadline has passed since the last pass. */
  isDue(inputs: PlanInputs, now: Instant): boolean {
    const last = this.#lastInputs;
    if (last === undefined || now >= this.#nextPassAt) return true;
    // ⚑ plan-follows-changes
    return (
      !isEquivalent(inputs.state, last.state) ||
      inputs.proposals !== last.proposals ||
      !inputs.roster.all.every((entry, at) => {
        return isUnchanged(entry, last.roster.all[at], isReportAwaited(inputs.state));
      })
    );
  }

  /**
   * Records that a planning pass has run.
   * @param inputs captured before the pass, so that its own proposals count as changes
   */
  recordPass(inputs: PlanInputs, time: PlanTime): void {
    this.#lastInputs = inputs;
    this.#nextPassAt = earlier(time.nextDeadline, after(time.now, intervalMsMax));
  }

  /** Reports another change that affects planning, such as a response or a sent request. */
  invalidate(): void {
    this.#lastInputs = undefined;
  }
}

/** @param comparesReports whether the node's reports of its shards matter */
function isUnchanged(
  entry: RosterEntry,
  last: RosterEntry | undefined,
  comparesReports: boolean,
): boolean {
  return (
    last !== undefined &&
    entry.live === last.live &&
    entry.returned === last.returned &&
    entry.missing === last.missing &&
    entry.gaveUp === last.gaveUp &&
    (entry.heartbeat === last.heartbeat ||
      (!comparesReports && isRepeat(entry.heartbeat, last.heartbeat)))
  );
}

function isRepeat(heartbeat: Heartbeat | undefined, last: Heartbeat | undefined): boolean {
  return (
    heartbeat !== undefined &&
    last !== undefined &&
    heartbeat.leaving === last.leaving &&
    heartbeat.hasBadDisk === last.hasBadDisk &&
    silentNodesOf(heartbeat) === silentNodesOf(last) &&
    heartbeat.hasFailedVerification === last.hasFailedVerification &&
    heartbeat.gaveUpThrough === last.gaveUpThrough &&
    heartbeat.released.length + last.released.length === 0
  );
}

function silentNodesOf({ silentBackups }: Heartbeat): string | undefined {
  return silentBackups?.map(({ node }) => node).join();
}

/** Whether the states are equivalent for planning. Many entries change only the request table. */
function isEquivalent(state: ControlState, last: ControlState): boolean {
  if (state === last) return true;
  const { appliedIndex, requests, requestFloor } = state;
  const changed = { ...last, appliedIndex, requests, requestFloor };
  const fields = Object.keys(state) as (keyof ControlState)[];
  return fields.every((field) => changed[field] === state[field]);
}
