// Lengthens the cluster's leases while the leader is starved of CPU. This needs real process
// measurements, so it is not part of the simulated node.

import { after, type Duration, distantPast, type Instant } from "../../base/time.js";
import { LagMonitor } from "../../core/control/lease/lag-monitor.js";
import type { NodeDriver } from "../../driver/node.js";
import { isValidLease } from "../../model/cluster-settings.js";
import type { Clock } from "../../ports/clock.js";
import type { AdminService } from "../../service/admin/admin-service.js";

/**
 * The ticks of an idle node are too far apart to measure delays. Once one is `suspectMs` late, a
 * timer on the leader fires every `pollMs`, until nothing has been that late for `watchMs`.
 */
const suspectMs = 25;
const pollMs = 50;
const watchMs = 10_000;
/** The timeout of a settings change. */
const changeTimeoutMs = 5000;

/** Watches this process until the returned function is called. */
export function adaptLeases(
  node: Pick<NodeDriver, "leader" | "onTick" | "self" | "state">,
  admin: Pick<AdminService, "change">,
  clock: Clock,
): () => void {
  const slowness = new LagMonitor();
  let timer: NodeJS.Timeout | undefined;
  let dueAt: Instant = distantPast;
  let watchUntil: Instant = distantPast;
  let isChanging = false;
  let isStopped = false;
  const record = (lateMs: Duration, now: Instant): void => {
    slowness.record(lateMs, now);
    if (lateMs >= suspectMs) watchUntil = after(now, watchMs);
  };
  const scheduleCheck = (now: Instant): void => {
    dueAt = after(now, pollMs);
    const isWatching = now < watchUntil && node.leader === node.self;
    timer = isWatching ? setTimeout(check, pollMs).unref() : undefined;
  };
  const check = (): void => {
    const now = clock.now();
    record(Math.max(0, now - dueAt), now);
    scheduleCheck(now);
    adjust(now);
  };
  const adjust = (now: Instant): void => {
    const { settings } = node.state;
    if (isChanging || node.leader !== node.self) return;
    // No timer was late, and there is no baseline lease to restore.
    if (now >= watchUntil && settings.leaseUsualMs === undefined) return;
    const desired = slowness.targetLease(settings, now);
    if (desired === undefined || !isValidLease(desired.leaseMs)) return;
    isChanging = true;
    const change = { ...desired, copies: undefined, autoUpgrade: undefined };
    const changeOptions = { requestId: "", basisIndex: 0, deadline: after(now, changeTimeoutMs) };
    admin.change({ kind: "change-settings", change }, changeOptions, () => {
      isChanging = false;
    });
  };
  node.onTick((now, lateMs) => {
    if (isStopped || timer !== undefined) return;
    record(lateMs, now);
    scheduleCheck(now);
    adjust(now);
  });
  return () => {
    isStopped = true;
    clearTimeout(timer);
  };
}
