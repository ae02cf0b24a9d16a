// The gauges of a node on /metrics. They are read at scrape time, unlike the counters.

import type { NodeDriver } from "../../driver/node.js";
import { warningKinds } from "../../driver/node-warnings.js";
import type { FlushStats } from "../../driver/shard/shard-flushes.js";
import type { NodeId } from "../../model/ids.js";
import { type LinkHealth, linkProblems } from "../../model/links.js";
import {
  type NamespaceCounts,
  type NamespaceStats,
  noCounts,
  sumOfCounts,
} from "../../model/statistics/namespace-stats.js";
import type { PrometheusMetrics } from "../../platform/prometheus-metrics.js";
import { TimeSlicer } from "../../platform/time-slicer.js";
import { importLosses, missedFlushes } from "../../service/admin/health-facts.js";
import { replicaStats } from "../../service/admin/namespace-statistics.js";
import { regionCountsOf } from "../../service/admin/region-statistics.js";
import type { CacheService } from "../../service/cache-service.js";
import type { Flushes } from "../../service/origin/flushes.js";

/** The metric's label for each cause of evictions. */
const evictionCauses = {
  evictedForBytes: "max_bytes",
  evictedForItems: "max_items",
  evictedByShrinking: "shrunk",
  evictedDead: "dead",
} as const;

/** The metric's label for each result of reads. */
const readResults = { hits: "hit", misses: "miss", stale: "stale", negative: "negative" } as const;

/** Totals of a namespace. `per` is how many of the counter's units make one of the metric's. */
const totals = [
  { name: "holdfast_expirations_total", count: "expirations", per: 1 },
  { name: "holdfast_invalidations_total", count: "invalidations", per: 1 },
  { name: "holdfast_evicted_age_seconds_total", count: "evictedAgeMs", per: 1000 },
] as const;

export type NodeGauges = {
  readonly cache: CacheService;
  readonly metrics: PrometheusMetrics;
  /** Whether each namespace has rows of its own. */
  readonly byNamespace: boolean;
};

const stateProblems = { import_loss: importLosses, missed_flush: missedFlushes };

export async function measureNode(
  node: NodeDriver,
  { cache, metrics, byNamespace }: NodeGauges,
): Promise<void> {
  const raft = node.raftStatus();
  metrics.gauge("holdfast_raft_term", raft.term);
  metrics.gauge("holdfast_raft_leader", raft.role === "leader" ? 1 : 0);
  metrics.gauge("holdfast_raft_commit_index", raft.commitIndex);
  metrics.gauge("holdfast_raft_applied_index", raft.appliedIndex);
  metrics.gauge("holdfast_map_version", node.state.mapVersion);
  metrics.gauge("holdfast_lease_held", node.holdsLease() ? 1 : 0);
  metrics.gauge("holdfast_time_seconds", node.options.ports.clock.wall() / 1000);
  metrics.gauge("holdfast_shards_serving", node.servingShards().length);
  metrics.gauge("holdfast_shards_copies", [...node.shardDrivers()].length);
  metrics.gauge("holdfast_requests_parked", cache.parked);
  metrics.gauge("holdfast_items_bytes", node.options.engine.bytesUsed());
  metrics.gauge("holdfast_items_held_bytes", node.options.engine.bytesHeld());
  metrics.gauge("holdfast_memory_bytes", node.options.memoryBytes);
  const { unsyncedMs, problem, journalFiles } = node.disk;
  const setAside = journalFiles.listSetAside().reduce((sum, { bytes }) => sum + bytes, 0);
  metrics.gauge("holdfast_disk_unsynced_seconds", unsyncedMs / 1000);
  metrics.gauge("holdfast_disk_healthy", problem === undefined ? 1 : 0);
  metrics.gauge("holdfast_journal_set_aside_bytes", setAside);
  const hot = node.hotKeys.list;
  metrics.gauge("holdfast_hot_keys", hot.length);
  metrics.gauge(
    "holdfast_hot_keys_weight",
    hot.reduce((sum, { weight }) => sum + weight, 0),
  );
  const warnings = node.warnings.list();
  for (const kind of warningKinds) {
    const count = warnings.filter((warning) => warning.kind === kind).length;
    metrics.gauge("holdfast_health_warnings", count, { kind });
  }
  // `cachectl health` derives these from the control state, which is the same on all nodes.
  for (const [kind, list] of Object.entries(stateProblems)) {
    const count = raft.role === "leader" ? list(node.state).length : 0;
    metrics.gauge("holdfast_health_warnings", count, { kind });
  }
  const { nodes } = node.state;
  metrics.removeSeries(({ peer, from }) => nodes.get((peer ?? from) as NodeId)?.state === "GONE");
  exportRegion(node, metrics);
  const slices = new TimeSlicer();
  const namespaces = [...(await countsByName(node, byNamespace, slices))];
  for (const publish of [exportContents, exportTotals]) {
    if (slices.shouldYield) await slices.pause();
    publish(namespaces, metrics);
  }
}

/** Measures unflushed write-behind data in the shards for which this node is primary. */
export function measureFlushes(flushes: Flushes, metrics: PrometheusMetrics): void {
  const stats = flushes.stats();
  const rows = (read: (one: (typeof stats)[number]) => number) =>
    stats.map((one) => ({ labels: { namespace: one.namespace }, value: read(one) }));
  for (const [name, read] of Object.entries(flushGauges)) {
    metrics.setRows({ name, kind: "gauge" }, rows(read));
  }
  const { done, failed } = flushes.counts;
  metrics.setRows({ name: "holdfast_flushes_total", kind: "counter" }, [
    { labels: { result: "done" }, value: done },
    { labels: { result: "failed" }, value: failed },
  ]);
}

/** Nodes report the lag, so that it keeps growing when the worker is down. */
export function measureLinks(links: readonly LinkHealth[], metrics: PrometheusMetrics): void {
  metrics.gauge("holdfast_health_warnings", linkProblems(links).length, { kind: "link_lagging" });
  const rows = (isIncoming: boolean) =>
    links
      .filter((link) => link.isIncoming === isIncoming)
      .map(({ name, lagMs }) => ({ labels: { link: name }, value: lagMs / 1000 }));
  metrics.setRows({ name: "holdfast_link_lag_seconds", kind: "gauge" }, rows(false));
  metrics.setRows({ name: "holdfast_link_incoming_lag_seconds", kind: "gauge" }, rows(true));
}

const flushGauges: Readonly<Record<string, (stats: FlushStats) => number>> = {
  holdfast_unflushed_items: ({ waiting }) => waiting,
  holdfast_unflushed_refused_items: ({ refused }) => refused,
  holdfast_unflushed_age_seconds: ({ oldestMs }) => oldestMs / 1000,
};

/** Exports this node's replica status and cross-region traffic, labelled with its region. */
function exportRegion(node: NodeDriver, metrics: PrometheusMetrics): void {
  const region = node.state.nodes.get(node.self)?.region;
  if (region === undefined) return;
  const { copyReads, stalenessMs, sentBytes } = regionCountsOf(node);
  const rows = (value: number | undefined) =>
    value === undefined ? [] : [{ labels: { region }, value }];
  metrics.setRows({ name: "holdfast_copy_reads_total", kind: "counter" }, rows(copyReads));
  const staleness = stalenessMs === undefined ? undefined : stalenessMs / 1000;
  metrics.setRows({ name: "holdfast_copy_staleness_seconds", kind: "gauge" }, rows(staleness));
  const sent = "holdfast_region_sent_bytes_total";
  metrics.setRows({ name: sent, kind: "counter" }, rows(sentBytes));
}

type NamespaceRow = readonly [namespace: string, counts: Record<Role, NamespaceCounts>];
type Role = "primary" | "backup";

function exportContents(namespaces: readonly NamespaceRow[], metrics: PrometheusMetrics): void {
  const byRole = (count: "items" | "bytes") =>
    namespaces.flatMap(([namespace, counts]) =>
      entriesOf(counts).map(([role, roleCounts]) => ({
        labels: { namespace, role },
        value: roleCounts[count],
      })),
    );
  metrics.setRows({ name: "holdfast_cached_items", kind: "gauge" }, byRole("items"));
  metrics.setRows({ name: "holdfast_cached_bytes", kind: "gauge" }, byRole("bytes"));
  const budgets = namespaces.map(([namespace, counts]) => {
    return { labels: { namespace }, value: sumRoles(counts).shareBytes };
  });
  metrics.setRows({ name: "holdfast_namespace_budget_bytes", kind: "gauge" }, budgets);
}

function exportTotals(namespaces: readonly NamespaceRow[], metrics: PrometheusMetrics): void {
  const rows = <Name extends keyof NamespaceCounts>(label: string, names: Record<Name, string>) =>
    namespaces.flatMap(([namespace, counts]) => {
      const both = sumRoles(counts);
      return entriesOf(names).map(([count, value]) => {
        return { labels: { namespace, [label]: value }, value: both[count] };
      });
    });
  metrics.setRows({ name: "holdfast_reads_total", kind: "counter" }, rows("result", readResults));
  metrics.setRows(
    { name: "holdfast_evictions_total", kind: "counter" },
    rows("cause", evictionCauses),
  );
  for (const { name, count, per } of totals) {
    const values = namespaces.map(([namespace, counts]) => {
      return { labels: { namespace }, value: sumRoles(counts)[count] / per };
    });
    metrics.setRows({ name, kind: "counter" }, values);
  }
}

function sumRoles({ primary, backup }: Record<Role, NamespaceCounts>): NamespaceCounts {
  return sumOfCounts(primary, backup);
}

function entriesOf<Name extends string, Value>(record: Readonly<Record<Name, Value>>) {
  return Object.entries(record) as [Name, Value][];
}

/**
 * The contents of the replicas by role, and the counters since the start, for each namespace, or
 * for all together under the name "".
 */
async function countsByName(
  node: NodeDriver,
  byNamespace: boolean,
  slices: TimeSlicer,
): Promise<Map<string, Record<Role, NamespaceCounts>>> {
  // Replicas of an unused namespace share one object, and most replicas are unused. So count the
  // occurrences of each object before summing.
  const occurrences = { primary: new Map<NamespaceStats, number>(), backup: new Map() } as const;
  for (const { isPrimary, stats } of replicaStats(node)) {
    const seen: Map<NamespaceStats, number> = occurrences[isPrimary ? "primary" : "backup"];
    seen.set(stats, (seen.get(stats) ?? 0) + 1);
    if (slices.shouldYield) await slices.pause();
  }
  const byName = new Map<string, Record<Role, NamespaceCounts>>();
  for (const [role, seen] of entriesOf<Role, Map<NamespaceStats, number>>(occurrences)) {
    for (const [stats, count] of seen) {
      const name = byNamespace ? stats.name : "";
      const counts = byName.get(name) ?? { primary: noCounts, backup: noCounts };
      counts[role] = sumOfCounts(counts[role], stats, count);
      byName.set(name, counts);
      if (slices.shouldYield) await slices.pause();
    }
  }
  return byName;
}
