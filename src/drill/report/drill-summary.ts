// Puts the result of a drill into words. The terminal and the HTML report share them, so they
// cannot disagree.

import { labelOf } from "../checkers/guarantees.js";
import type { EventLine } from "./cluster-events.js";
import { type Disruption, slowMs } from "./disruptions.js";
import { type DrillRecord, type DrillResult, runEventsOf, type Tally } from "./drill-result.js";
import { escapeHtml, tableHtml, verdictHtml } from "./page.js";
import { runPage } from "./run-page.js";
import { counted } from "./verdict.js";

type Row = readonly [string, string];

export function drillVerdict({ verdict, violations, doubts, faults }: DrillResult): string {
  if (verdict === "inconclusive") return `Inconclusive: ${doubts.join("; ")}`;
  if (verdict === "failed") {
    const labels = new Set(violations.map(({ by }) => labelOf(by)));
    return `Failed: violation of ${[...labels].join(", ")}`;
  }
  const extent = faults.length === 0 ? ", but the cluster reported no node failure" : "";
  return `Passed: no guarantee was broken${extent}`;
}

export function summaryRows(result: DrillResult): Row[] {
  const { settings, operations, errors, durationMs, unchangedItems, faults } = result;
  const { writeConcern, minInSync, readMode, eviction } = settings;
  const { kept, total } = unchangedItems;
  const share = `${Math.floor((1000 * kept) / total) / 10}% (${kept} of ${total})`;
  const faultRows = faults.map(({ name, node, fromMs, untilMs }, at): Row => {
    const end = untilMs === null ? "the end" : seconds(untilMs);
    return [at === 0 ? "faults" : "", `${node}: ${name}, about ${seconds(fromMs)} to ${end}`];
  });
  const consistency = `write_concern=${writeConcern} min_in_sync=${minInSync}`;
  const work = `${operations.toLocaleString("en-US")} in ${seconds(durationMs)}`;
  return [
    ["settings", `${consistency} read_mode=${readMode} eviction=${eviction}`],
    ["operations", `${work}, ${counted(errors, "error")}`],
    ["stale reads", tallyText(result.staleReads, result)],
    ["lost writes", tallyText(result.lostWrites, result)],
    ["unchanged items kept", total === 0 ? "unknown" : share],
    ...faultRows,
  ];
}

/** Says where the verdict trusts the cluster. */
export function relianceText({ staleReads, lostWrites }: DrillResult): string {
  const has = (...excuses: (keyof Tally)[]): boolean =>
    excuses.some((excuse) => excuse in staleReads || excuse in lostWrites);
  const sources = [
    has("write-concern", "replicas-lost", "read-mode") && "loss records (`cachectl losses`)",
    has("eviction") && "eviction counters",
  ].filter(Boolean);
  if (sources.length === 0) return "No finding was excused by the cluster's own loss records.";
  return `What counts as allowed relies on the cluster's own ${sources.join(" and ")}.`;
}

/** The periods of errors and the cluster's events, in the order of time. */
export function timelineRows({ disruptions, otherEvents }: DrillResult): Row[] {
  const eventRow = ({ at, kind, text }: EventLine, indent = ""): Row => [
    `${indent}${seconds(at)}`,
    `${indent}${kind} ${text}`,
  ];
  const entries = [
    ...otherEvents.map((event) => ({ at: event.at, rows: [eventRow(event)] })),
    ...disruptions.map((period) => ({
      at: period.fromMs,
      rows: [disruptionRow(period), ...period.events.map((event) => eventRow(event, "  "))],
    })),
  ];
  return entries.sort((a, b) => a.at - b.at).flatMap(({ rows }) => rows);
}

export function drillPage(record: DrillRecord, result: DrillResult): string {
  const { verdict, operations, checks, violations: failures, startedAt } = result;
  const timeline = timelineRows(result).map((row) => [...row]);
  const summary = [
    verdictHtml(verdict === "passed", drillVerdict(result)),
    tableHtml(
      ["Finding", "Result"],
      summaryRows(result).map((row) => [...row]),
    ),
    `<p>${escapeHtml(relianceText(result))}</p>`,
    ...(timeline.length === 0
      ? []
      : ["<h2>Errors and cluster events</h2>", tableHtml(["Time", "Event"], timeline)]),
  ];
  const outcome = { operations, faults: 0, checks, failedBy: failures.map(({ by }) => by) };
  const title = `Drill of ${new Date(startedAt).toISOString().slice(0, 19).replace("T", " ")} UTC`;
  const run = { title, history: record.history, events: runEventsOf(record), outcome, failures };
  return runPage(run, summary.join("\n"));
}

function disruptionRow({ fromMs, untilMs, errors, slow, longestMs }: Disruption): Row {
  const codes = Object.entries(errors).map(([code, count]) => `${count} ${code}`);
  const delays = `${counted(slow, "operation")} took ${seconds(slowMs)} to ${seconds(longestMs)}`;
  const parts = [codes.length === 0 ? "no errors" : `errors: ${codes.join(", ")}`];
  return [
    `${seconds(fromMs)}–${seconds(untilMs)}`,
    [...parts, ...(slow ? [delays] : [])].join("; "),
  ];
}

function tallyText(tally: Tally, { settings }: DrillResult): string {
  const causes: Required<Record<keyof Tally, string>> = {
    violation: "NOT allowed",
    unknown: "unexplained",
    "write-concern": `allowed by write_concern=${settings.writeConcern}`,
    "read-mode": `allowed by read_mode=${settings.readMode}`,
    "replicas-lost": "allowed, since no in-sync replica was left",
    eviction: "allowed, since the namespace evicted items",
  };
  const parts = Object.entries(causes).flatMap(([cause, text]) => {
    const count = tally[cause as keyof Tally];
    return count === undefined ? [] : `${count} ${text}`;
  });
  return parts.join("; ") || "0";
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)}s`;
}
