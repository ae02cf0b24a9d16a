// The clock of the Raft leader's failover and placement planners. When a planner tests a deadline
// that has not yet passed, the next planning pass is scheduled for that time.

import { distantFuture, earlier, type Instant } from "../../../base/time.js";

/** The current time for one planning pass. Records the deadlines that the pass waits for. */
export class PlanTime {
  /**
   * For recording start times. Test deadlines with `hasPassed`, or no planning pass is scheduled.
   */
  readonly now: Instant;
  #nextDeadline: Instant = distantFuture;

  constructor(now: Instant) {
    this.now = now;
  }

  /** Whether this time has been reached. If not, the leader plans again when it is. */
  hasPassed(deadline: Instant): boolean {
    if (this.now >= deadline) return true;
    // ⚑ plan-wakes-in-time
    this.#nextDeadline = earlier(this.#nextDeadline, deadline);
    return false;
  }

  /** The earliest deadline that the plan waits for. */
  get nextDeadline(): Instant {
    return this.#nextDeadline;
  }
}
