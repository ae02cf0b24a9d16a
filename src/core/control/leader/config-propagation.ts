// Detects when a change of namespace settings is in effect everywhere (PROTOCOL §8): the current
// primary of every shard has applied it, and no former primary can still serve.

import type { NamespaceId, ShardId } from "../../../model/ids.js";
import { sameMember } from "../../../model/shard-map.js";
import type { PrimaryReport } from "../lease/message.js";
import type { ControlState } from "../state/control-state.js";
import type { ProposalTracker } from "./proposals.js";
import type { LeaderView } from "./roster.js";
import type { ServeTimes } from "./serve-times.js";

/**
 * Proposes Effective for every namespace whose newest version is applied by all shards, and again
 * when its write-behind backlog is gone. No caller waits for that, so the periodic pass suffices.
 */
export function planEffective(
  cluster: LeaderView,
  times: ServeTimes,
  proposals: ProposalTracker,
): void {
  const namespaces = [...cluster.state.namespaces.values()];
  const isFlushed = namespaces.some((one) => one.mayHaveBacklog) && areAllFlushed(cluster);
  if (!(isFlushed || isReportAwaited(cluster.state)) || proposals.isTopicBusy("effective")) return;
  const applied = minAppliedVersion(cluster, times);
  const items: { namespace: NamespaceId; version: number }[] = [];
  for (const { id, version, effectiveVersion, mayHaveBacklog } of namespaces) {
    const isDue = effectiveVersion < version || (isFlushed && mayHaveBacklog);
    if (isDue && version <= applied) items.push({ namespace: id, version });
  }
  if (items.length === 0) return;
  const command = { kind: "effective", items, ...(isFlushed && { isFlushed }) } as const;
  proposals.propose(command, { shards: [], nodes: [], topic: "effective" });
}

function areAllFlushed(cluster: LeaderView): boolean {
  const reports = reportsOf(cluster);
  return cluster.state.shards.every(({ id, epoch }) => {
    const report = reports.get(id);
    // ⚑ backlog-outlives-policy
    return report?.epoch === epoch && !report.hasDirty;
  });
}

/** Caches, per namespace table, whether any change is not yet known to be in effect. */
const pending = new WeakMap<ControlState["namespaces"], boolean>();

/** Whether the leader awaits reports from primaries, on which a caller may be waiting. */
export function isReportAwaited({ namespaces }: ControlState): boolean {
  const cached = pending.get(namespaces);
  if (cached !== undefined) return cached;
  const isAwaited = [...namespaces.values()].some((one) => one.effectiveVersion < one.version);
  pending.set(namespaces, isAwaited);
  return isAwaited;
}

/** The greatest index up to which every shard has applied all namespace changes. */
function minAppliedVersion(cluster: LeaderView, times: ServeTimes): number {
  const reports = reportsOf(cluster);
  let applied = Number.POSITIVE_INFINITY;
  for (const shard of cluster.state.shards) {
    // A deposed primary may serve under an older config until its lease ends, whatever the new one
    // reports meanwhile ⚑.
    const deposedMayServe = shard.takeover === "fenced" || shard.primary === undefined;
    if (deposedMayServe && !cluster.time.hasPassed(times.notBefore(shard.id))) return 0;
    // Without a primary nothing is served, and the next one first logs every config below its
    // epoch.
    if (shard.primary === undefined) continue;
    const report = reports.get(shard.id);
    if (report?.epoch !== shard.epoch) return 0;
    // ⚑ effective-at-all
    applied = Math.min(applied, report.namespacesVersion);
  }
  return applied;
}

function reportsOf({ state, roster }: LeaderView): ReadonlyMap<ShardId, PrimaryReport> {
  const reports = new Map<ShardId, PrimaryReport>();
  for (const { member, heartbeat } of roster.all) {
    for (const report of heartbeat?.reports ?? []) {
      const isPrimary = sameMember(state.shards[report.shard]?.primary, member);
      if (isPrimary) reports.set(report.shard, report);
    }
  }
  return reports;
}
