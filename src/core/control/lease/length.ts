// Changes the lease duration of a running cluster safely (PROTOCOL §4). A failover must wait at
// least as long as any outstanding lease. So to lengthen leases, one Raft entry raises that wait
// and a second raises the duration. To shorten them, the duration falls first, and the wait a full
// lease later.

import {
  after,
  type Duration,
  distantFuture,
  distantPast,
  type Instant,
} from "../../../base/time.js";
import { maxLeaseDuration, type Settings, settingsForLease } from "../../../model/settings.js";

/** The settings after a request to change the lease duration. */
export function withLeaseGoal(settings: Settings, goal: Duration): Settings {
  const request = { ...settings, leaseGoalMs: goal };
  // ⚑ failover-wait-rises-first
  if (goal > settings.leaseWaitMs) return { ...request, leaseWaitMs: goal };
  return goal < settings.leaseMs ? withLeaseDuration(request, goal) : request;
}

/**
 * Like {@link withLeaseGoal}, but also extends the replica timeouts as much as the lease.
 * @param baseMs the usual lease while it is extended for a slow machine; otherwise undefined
 */
export function withAdaptiveLease(
  settings: Settings,
  goal: Duration,
  baseMs: Duration | undefined,
): Settings {
  const { leaseMs, leaseGoalMs = leaseMs, leaseUsualMs = leaseGoalMs } = settings;
  const inSyncTimeoutMs =
    ((settings.inSyncTimeoutMs * leaseUsualMs) / leaseGoalMs) * (goal / (baseMs ?? goal));
  return withLeaseGoal({ ...settings, inSyncTimeoutMs, leaseUsualMs: baseMs }, goal);
}

/** The settings after the next step; unchanged if no change is in progress. */
export function nextLeaseStep(settings: Settings): Settings {
  const { leaseGoalMs: goal, leaseMs } = settings;
  if (goal === undefined) return settings;
  // Invariant: leaseMs ≤ goal ≤ leaseWaitMs.
  return leaseMs < goal
    ? withLeaseDuration(settings, goal)
    : { ...settings, leaseWaitMs: goal, leaseGoalMs: undefined };
}

function withLeaseDuration(settings: Settings, leaseMs: Duration): Settings {
  return { ...settings, leaseMs, heartbeatMs: settingsForLease(leaseMs).heartbeatMs };
}

/** Determines when the leader should take the next step of a lease change. */
export class LeaseChange {
  #settings: Settings | undefined;
  /** When this leader began granting leases with the current settings. */
  #since: Instant = distantPast;

  /** When to take the next step; `distantFuture` if no change is in progress. */
  dueAt(settings: Settings, now: Instant): Instant {
    if (settings !== this.#settings) {
      this.#settings = settings;
      this.#since = now;
    }
    const { leaseMs, leaseGoalMs } = settings;
    if (leaseGoalMs === undefined) return distantFuture;
    // ⚑ failover-wait-falls-last
    return leaseMs < leaseGoalMs ? distantPast : after(this.#since, maxLeaseDuration(settings));
  }
}
