// `cachectl namespace stats [name]`: item counts, memory usage, hit ratios and evictions per
// namespace.

import type { Command } from "commander";
import type { NamespaceStatsView, RegionStatsView } from "../../src/sdk/index.js";
import { durationText, sizeText, table } from "../output/table.js";
import type { RegisterVerb } from "../verb.js";

type StatsOption = { byShard?: boolean };

export function addNamespaceStats(namespace: Command, register: RegisterVerb): void {
  const stats = namespace
    .command("stats")
    .description("show namespace usage, and counters since the nodes started")
    .argument("[name]", "show only this namespace")
    .option("--by-shard", "add a row for each shard");
  register<StatsOption>(stats, async (context, call) => {
    const request = { name: call.args[0], byShard: call.options.byShard };
    const report = await context.query("statistics", (admin, options) =>
      admin.namespaceStats(request, options),
    );
    return context.emit(report, () => {
      const { silentNodes, stats, regions } = report;
      const tables = [statsTable(stats), ...(regions.length > 0 ? [regionTable(regions)] : [])];
      const shown = tables.join("\n\n");
      if (silentNodes.length === 0) return shown;
      const missing = `No response from ${silentNodes.join(", ")}; statistics are incomplete.`;
      return `${context.colours.red(missing)}\n\n${shown}`;
    });
  });
}

function regionTable(regions: readonly RegionStatsView[]): string {
  const right = (head: string) => ({ head, align: "right" }) as const;
  return table(
    [
      { head: "REGION" },
      ...["NODES", "REPLICA READS", "MAX STALENESS", "CROSS-REGION BYTES"].map(right),
    ],
    regions.map(({ region, nodes, copyReads, stalenessMs, sentBytes }) => [
      region,
      nodes,
      copyReads,
      stalenessMs === null ? "–" : durationText(stalenessMs),
      sizeText(sentBytes),
    ]),
  );
}

function statsTable(rows: readonly NamespaceStatsView[]): string {
  const right = (head: string) => ({ head, align: "right" }) as const;
  return table(
    [
      { head: "NAMESPACE" },
      ...["SHARD", "ITEMS", "BYTES", "LIMIT", "HITS", "MISSES", "HIT RATIO"].map(right),
      ...["STALE", "NEGATIVE", "EVICTED", "EVICTION AGE", "EXPIRED", "INVALIDATIONS"].map(right),
    ],
    rows.map((row) => [
      row.namespace,
      row.shard ?? "all",
      row.items,
      sizeText(row.bytes),
      sizeText(row.budgetBytes),
      row.hits,
      row.misses,
      row.hitRatio === null ? "–" : row.hitRatio.toFixed(4),
      row.stale,
      row.negative,
      row.evictions.maxBytes + row.evictions.maxItems + row.evictions.shrunk,
      row.evictionAgeMs === null ? "–" : durationText(row.evictionAgeMs),
      row.expirations,
      row.invalidations,
    ]),
  );
}
