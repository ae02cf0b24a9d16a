// The HTML report of one run: the verdict, the offending key, latency and throughput, the timeline
// of every key, and how long shards were unavailable.

import { guarantees, labelOf } from "../checkers/guarantees.js";
import { chartsSvg, resourcesSvg } from "./charts.js";
import { escapeHtml, pageText, tableHtml, verdictHtml } from "./page.js";
import { availabilityOfRun, type ReportInput, type RunData, runData } from "./run-data.js";
import { counted, guaranteeResults, hasPassed, verdictText } from "./verdict.js";

const legend = { ok: "ok", fail: "failed", info: "indeterminate", fault: "fault" };
/** How many operations before a violation are listed. */
const contextOperations = 8;

/** @param summaryHtml replaces the verdict */
export function runPage(run: ReportInput, summaryHtml?: string): string {
  const data = runData(run);
  const { operations } = run.history;
  const timings = [...operations, ...(run.calls ?? [])];
  const main = [
    summaryHtml ?? verdictHtml(hasPassed(run.outcome), verdictText(run.outcome)),
    offenderHtml(data),
    ...run.failures.map(failureHtml),
    ...(run.resources === undefined ? [] : ["<h2>Resources</h2>", resourcesSvg(run.resources)]),
    "<h2>Latency and throughput</h2>",
    timings.length === 0
      ? "<p>This run recorded no history of individual operations.</p>"
      : `<p>${legendHtml(legend)}</p>\n${chartsSvg(data, timings)}`,
    "<h2>Timeline</h2>",
    controlsHtml(
      data.shards.map(({ id }) => id),
      data.illegalAt !== null,
    ),
    '<div id="timeline"></div>',
    ...(operations.length === 0 ? [] : ["<h2>Availability</h2>", availabilityHtml(run)]),
    "<h2>Guarantees</h2>",
    guaranteesHtml(run),
  ].join("\n");
  return pageText({ title: run.title, main, data });
}

/** The last operations on the offending key, or on the shard if the failure names no key. */
function offenderHtml({ offender, shards, named, illegalAt, to }: RunData): string {
  if (offender === null) return "";
  const { shard, key } = offender;
  const bars = shards
    .flatMap(({ id, keys }) =>
      keys.filter(({ name }) => (key === null ? id === shard : name === key)),
    )
    .flatMap(({ operations }) => operations)
    .sort((a, b) => a.id - b.id);
  const recent = bars.filter(({ at }) => at <= (illegalAt ?? to)).slice(-contextOperations);
  const lines = bars.flatMap((bar) => {
    if (named.includes(bar.id)) return `<mark>${escapeHtml(bar.text)}</mark>`;
    return recent.includes(bar) ? escapeHtml(bar.text) : [];
  });
  const subject = key === null ? `shard: ${shard}` : `key: ${key}`;
  const heading = `<h2>Offending ${escapeHtml(subject)}</h2>`;
  if (lines.length === 0) return heading;
  return [
    heading,
    "<p>Its last operations up to the violation: number, client, start and end in ms, key,",
    "request, outcome, response, version and epoch.</p>",
    `<pre>${lines.join("\n")}</pre>`,
  ].join("\n");
}

function failureHtml({ by, message }: ReportInput["failures"][number]): string {
  const statement = guarantees.get(by);
  const [first, ...rest] = escapeHtml(message).split("\n");
  const details = `<details><summary>Details</summary><pre>${rest.join("\n")}</pre></details>`;
  return [
    `<h2>${statement === undefined ? "Error" : "Violated"}: ${escapeHtml(labelOf(by))}</h2>`,
    ...(statement === undefined ? [] : [`<p>Expected: ${escapeHtml(statement)}.</p>`]),
    `<pre>${first}</pre>`,
    ...(rest.length === 0 ? [] : [details]),
  ].join("\n");
}

function guaranteesHtml({ outcome }: ReportInput): string {
  const rows = guaranteeResults(outcome)
    .filter(({ count }) => count > 0)
    .map(({ label, statement, count, result }) => [result, label, statement, count]);
  return tableHtml(["Result", "Name", "Guarantee", "Checks"], rows);
}

function legendHtml(kinds: Readonly<Record<string, string>>): string {
  const items = Object.entries(kinds).map(([kind, text]) => `<span class="${kind}"></span>${text}`);
  return `<span class="key">${items.join("")}</span>`;
}

function controlsHtml(shards: readonly number[], hasIllegal: boolean): string {
  const button = (id: string, text: string): string => `<button id="${id}">${text}</button>`;
  const options = shards.map((id) => {
    return `<option value="${id}">${id < 0 ? "no shard" : `shard ${id}`}</option>`;
  });
  return [
    '<div class="controls">',
    button("earlier", "← Earlier"),
    button("later", "Later →"),
    button("zoomIn", "Zoom in"),
    button("zoomOut", "Zoom out"),
    button("whole", "Whole run"),
    ...(hasIllegal ? [button("illegal", "First violation")] : []),
    `<select id="shard"><option value="">All shards</option>${options.join("")}</select>`,
    legendHtml({ ...legend, serving: "primary" }),
    "</div>",
    "<p>One row per key. Hover for details; double-click to zoom. Green bars show the primary,",
    "dashed lines new epochs.</p>",
  ].join("\n");
}

function availabilityHtml(run: ReportInput): string {
  const { faults, failovers } = availabilityOfRun(run);
  const head = [
    "Fault",
    "Count",
    "Longest outage (ms)",
    "Failovers",
    "p50 (ms)",
    "p99 (ms)",
    "Max (ms)",
  ];
  const rows = faults.map(({ name, times, longestGapMs, failovers: failoverStats }) => {
    const { count = 0, p50 = "–", p99 = "–", max = "–" } = failoverStats ?? {};
    return [name, times, longestGapMs, count, p50, p99, max];
  });
  const sum =
    failovers === undefined
      ? "No request waited for a failover."
      : `Requests waited for ${counted(failovers.count, "failover")}: ` +
        `p50 ${failovers.p50} ms, p99 ${failovers.p99} ms.`;
  return [
    "<p>An outage lasts from a blocked request to the next success on its shard. It counts for",
    "every fault that was active, or had just ended, when it began.</p>",
    tableHtml(head, rows),
    `<p>${sum}</p>`,
  ].join("\n");
}
