// The clock of the Raft leader's failover and placement planners. When a planner tests a deadline
// that has not yet passed, the next planning pass is scheduled for that time.

import { earlier, type Instant, never } from "../../base/time.js";

/** The present as one plan sees it. It notes the moments that the plan waits for. */
export class PlanTime {
  /** For notes of when something began. Compare moments by `hasCome`, or nobody wakes the plan. */
  readonly now: Instant;
  #next: Instant = never;

  constructor(now: Instant) {
    this.now = now;
  }

  /** Whether this moment has come. If not, the leader plans anew when it does. */
  hasCome(moment: Instant): boolean {
    if (this.now >= moment) return true;
    // ⚑ plan-wakes-in-time
    this.#next = earlier(this.#next, moment);
    return false;
  }

  /** The first moment that the plan waits for. */
  get next(): Instant {
    return this.#next;
  }
}
