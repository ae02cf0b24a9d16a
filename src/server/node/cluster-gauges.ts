// Gauges for cluster-wide state as this node sees it, and for the remote replicas of its shards.

import type { HistoryRow } from "../../core/control/state/control-state.js";
import { reportedKind } from "../../core/control/state/history.js";
import type { NodeDriver } from "../../driver/node.js";
import { healthOf } from "../../model/cluster-health.js";
import { counterOf, ordinalOf } from "../../model/sequence.js";
import { replicasOf } from "../../model/shard-map.js";
import type { PrometheusMetrics } from "../../platform/prometheus-metrics.js";
import type { DelayMeter } from "../../service/admin/delay-meter.js";
import { lastLossTime } from "../../service/health/recorded-losses.js";
import { localHealthFacts } from "./readiness.js";

/** The history events that are exported as counters. */
const countedEvents = ["failover", "cold-start", "promotion", "loss", "hand-over", "move", "fence"];

export class ClusterGauges {
  readonly #node: NodeDriver;
  readonly #delays: DelayMeter;
  readonly #events = new Map(countedEvents.map((kind) => [kind, 0]));
  #lastEventIndex = 0;

  constructor(node: NodeDriver, delays: DelayMeter) {
    this.#delays = delays;
    this.#node = node;
    node.machine.listen(({ history }, before) => {
      if (history === before.history) return;
      // Events from before this process knew the cluster are not counted.
      if (before.clusterId !== undefined) this.#count(history);
      this.#lastEventIndex = history.at(-1)?.index ?? 0;
    });
  }

  measure(metrics: PrometheusMetrics): void {
    const { losses } = this.#node.state;
    this.#measureHealth(metrics);
    const { eventLoopMs, queueMs, replicationMs, isShedding } = this.#delays.report();
    metrics.gauge("holdfast_delay_seconds", eventLoopMs / 1000, { kind: "event_loop" });
    metrics.gauge("holdfast_delay_seconds", queueMs / 1000, { kind: "queue" });
    metrics.gauge("holdfast_delay_seconds", replicationMs / 1000, { kind: "replication" });
    metrics.gauge("holdfast_shedding", Number(isShedding));
    let lost = 0;
    let unknown = 0;
    for (const { lostCount, staleIn } of losses) {
      if (staleIn !== undefined) continue;
      if (lostCount === "unknown") unknown++;
      else lost += lostCount;
    }
    metrics.gauge("holdfast_lost_writes", lost);
    metrics.gauge("holdfast_losses_unknown", unknown);
    metrics.gauge("holdfast_last_loss_time_seconds", lastLossTime(this.#node.state) / 1000);
    const events = [...this.#events].map(([kind, value]) => ({ labels: { kind }, value }));
    metrics.setRows({ name: "holdfast_cluster_events_total", kind: "counter" }, events);
    metrics.setRows({ name: "holdfast_replication_lag_records", kind: "gauge" }, this.#lags());
  }

  /** A node excluded from its cluster has only stale data, which would raise false alarms. */
  #measureHealth(metrics: PrometheusMetrics): void {
    const facts = localHealthFacts(this.#node);
    const { total, serving, underReplicated } = facts.shards;
    const { isHealthy } = healthOf(facts);
    const missing = new Set([...facts.silentVoters, ...facts.lostVotes]);
    const gauges = [
      ["holdfast_shards", total],
      ["holdfast_shards_lacking_copies", underReplicated],
      ["holdfast_shards_without_primary", total - serving],
      ["holdfast_voters_missing", missing.size],
      ["holdfast_namespaces_closed", facts.recovering?.filter((one) => !one.locksOnly).length ?? 0],
      ["holdfast_healthy", isHealthy ? 1 : 0],
    ] as const;
    for (const [name, value] of gauges) {
      metrics.setRows({ name, kind: "gauge" }, facts.hasLeader ? [{ labels: {}, value }] : []);
    }
  }

  #count(history: readonly HistoryRow[]): void {
    for (let at = history.length - 1; at >= 0; at--) {
      const row = history[at];
      if (row === undefined || row.index <= this.#lastEventIndex) break;
      const kind = reportedKind(row);
      const count = this.#events.get(kind);
      if (count !== undefined) this.#events.set(kind, count + 1);
    }
  }

  /** For each peer, the maximum replication lag in records behind the local primaries. */
  #lags(): { readonly labels: { readonly to: string }; readonly value: number }[] {
    const lags = new Map<string, number>();
    const { shards } = this.#node.state;
    for (const { replica, shard } of this.#node.shardDrivers()) {
      if (replica.role() !== "primary") continue;
      const { last, replicas } = replica.status();
      const record = shards[shard];
      const members = record === undefined ? [] : replicasOf(record).map(({ node }) => node);
      for (const { member, acked } of replicas) {
        if (!members.includes(member.node)) continue;
        // Sequences of different epochs cannot be subtracted.
        const behind = ordinalOf(acked) === ordinalOf(last) ? last - acked : counterOf(last);
        lags.set(member.node, Math.max(lags.get(member.node) ?? 0, behind));
      }
    }
    return [...lags].map(([to, value]) => ({ labels: { to }, value }));
  }
}
