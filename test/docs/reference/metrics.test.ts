// Generates docs/reference/metrics.md, and compares its types and labels with a running node.
// test/platform/logs-and-metrics.test.ts checks that `metricHelp` has every name in the source.
import { expect, it } from "vitest";
import { metricHelp } from "../../../src/platform/metric-help.js";
import { startOneNode } from "../../server/one-node.js";
import { code, expectSection, table } from "../generated.js";

const page = "docs/reference/metrics.md";

/** The label names of the metrics that have any. All names omit the prefix `holdfast_`. */
const metricsByLabels: Readonly<Record<string, readonly string[]>> = {
  "door namespace operation": ["request_seconds", "request_failures_total"],
  namespace: [
    ...["namespace_budget_bytes", "expirations_total", "invalidations_total"],
    ...["evicted_age_seconds_total", "unflushed_items", "unflushed_refused_items"],
    ...["unflushed_age_seconds", "import_complete", "import_different_keys"],
    ...["import_pending_keys", "import_skipped_keys"],
  ],
  "namespace role": ["cached_bytes", "cached_items"],
  "namespace result": ["reads_total"],
  "cause namespace": ["evictions_total"],
  "node version": ["build_info"],
  "lane peer": ["peer_sent_bytes_total", "peer_sent_frames_total"],
  "lane peer reason": ["peer_dropped_messages_total"],
  region: ["copy_reads_total", "copy_staleness_seconds", "region_sent_bytes_total"],
  link: [
    "link_delivered_total",
    "link_gaps_total",
    "link_incoming_lag_seconds",
    "link_lag_seconds",
  ],
  kind: ["cluster_events_total", "delay_seconds", "health_warnings", "replication_events_total"],
  reason: ["logins_refused_total", "redis_rejections_total", "replication_dropped_total"],
  result: ["flushes_total"],
  outcome: ["lease_confirmations_total"],
  from: ["malformed_messages_total"],
  to: ["replication_lag_records"],
};

/** The page leaves these to their descriptions in /metrics. */
function isForDebugging(name: string): boolean {
  const raft = /_(?:raft_(?:\w+_index|snapshots|syncs|term)|map_version|lease_confirmations)/;
  const replication = /_(?:peer_sent_frames|replication_(?:events|dropped)|rewind|verified_ranges)/;
  return raft.test(name) || replication.test(name);
}

function labelsOf(name: string): string[] {
  const short = name.replace("holdfast_", "");
  const [labels] = Object.entries(metricsByLabels).find(([, names]) => names.includes(short)) ?? [];
  return labels?.split(" ") ?? [];
}

/** The rule that the page states. */
function typeOf(name: string): string {
  if (/_(?:request|sync)_seconds$/.test(name)) return "histogram";
  return name.endsWith("_total") ? "counter" : "gauge";
}

function programOf(name: string): string {
  if (/^holdfast_(?:origin|import)_/.test(name)) return "origin worker";
  if (/^holdfast_link_.*_total/.test(name)) return "link worker";
  return name.startsWith("holdfast_purge") ? "purge worker" : "node";
}

it.each(["node", "origin worker", "purge worker", "link worker"])(
  "lists the metrics of the %s",
  (program) => {
    const rows = Object.keys(metricHelp)
      .filter((name) => programOf(name) === program && !isForDebugging(name))
      .toSorted()
      .map((name) => {
        const labels = labelsOf(name).join();
        return [code(labels === "" ? name : `${name}{${labels}}`), metricHelp[name] ?? ""];
      });
    expectSection(page, program, table(["Metric and labels", "Meaning"], rows));
  },
);

it("has every metric of a running node, with its type and labels", async () => {
  await using node = await startOneNode();
  const key = Buffer.from("k");
  await node.call("CacheService.Set", { namespace: "default", key, value: key });
  await node.call("CacheService.Get", { namespace: "default", key });
  const text = await (await fetch(`http://${node.httpAddress}/metrics`)).text();
  const families = [...text.matchAll(/^# TYPE (holdfast_\w+) (\w+)$/gm)];
  const names = families.map(([, name = ""]) => name);
  expect(names).toEqual(expect.arrayContaining(["holdfast_cached_items", "holdfast_reads_total"]));
  for (const [, name = "", type] of families) {
    expect(metricHelp, `${name} is not documented`).toHaveProperty(name);
    expect([name, type, programOf(name)]).toEqual([name, typeOf(name), "node"]);
    const sample = new RegExp(`^${name}(?:_count)?[{ ].*`, "m").exec(text)?.[0];
    if (sample === undefined) continue;
    const labels = sample.match(/\w+(?==")/g) ?? [];
    expect([name, ...labels.toSorted()]).toEqual([name, ...labelsOf(name)]);
  }
});
