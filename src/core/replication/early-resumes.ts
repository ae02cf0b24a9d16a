// Buffers requests to start replication (resume messages) from replicas that the primary does not
// know yet. A new replica often applies the map change first, and would otherwise have to wait for
// its retry.

import { after, type Duration, type Instant } from "../../base/time.js";
import { type Member, sameMember } from "../../model/shard-map.js";
import type { Resume } from "./message.js";

/** The limit on waiting replicas, which exceeds the number that join a shard at once. */
const waitingMax = 16;

type EarlyResume = { readonly from: Member; readonly resume: Resume; readonly until: Instant };

/** The latest report of each process that is not yet a known replica. */
export class EarlyResumes {
  #waiting: readonly EarlyResume[] = [];

  /** Holds a report until the replica is due to repeat it. Returns false if the table is full. */
  hold(from: Member, resume: Resume, now: Instant, retainedMs: Duration): boolean {
    const others = this.#waiting.filter((one) => now < one.until && !sameMember(one.from, from));
    if (others.length >= waitingMax) return false;
    this.#waiting = [...others, { from, resume, until: after(now, retainedMs) }];
    return true;
  }

  /** Returns the reports of members that are now replicas. The others keep waiting. */
  take(isReplica: (member: Member) => boolean, now: Instant): readonly EarlyResume[] {
    if (this.#waiting.length === 0) return this.#waiting;
    const unexpired = this.#waiting.filter(({ until }) => now < until);
    this.#waiting = unexpired.filter(({ from }) => !isReplica(from));
    return unexpired.filter(({ from }) => isReplica(from));
  }
}
