// Prints the results of a run of seeds: as text, or as one JSON object on one line.

import { guarantees, labelOf } from "../../src/drill/checkers/guarantees.js";
import { type Quantiles, quantilesOf } from "../../src/drill/report/gaps.js";
import {
  counted,
  guaranteeResults,
  type RunOutcome,
  sumOf,
  verdictText,
} from "../../src/drill/report/verdict.js";
import type { SeedReport } from "../scenarios/seed-report.js";
import type { Failure, Totals } from "./totals.js";

/** The exit code of a run, its object for `--json`, and the basis of its verdict. */
export type CommandResult = {
  readonly code: number;
  readonly summary: object;
  readonly outcome: RunOutcome;
};

/** Prints the verdict, or else the object, and returns the exit code. */
export function finish({ code, summary, outcome }: CommandResult, json: boolean): number {
  const verdict = `${code === 130 ? "Interrupted. Result so far: " : ""}${verdictText(outcome)}`;
  process.stdout.write(`${json ? JSON.stringify(summary) : verdict}\n`);
  return code;
}

/** Events printed before a failure; `--trace` prints all. */
const eventsShown = 60;

/** A failing seed as text. */
export function failureText({ seed, failure, lastEvents, traceHash }: SeedReport): string {
  return [
    `seed ${seed} failed by ${labelOf(failure?.by ?? "")} (trace ${traceHash})`,
    ...lastEvents.slice(-eventsShown).map((line) => `  ${line}`),
    failure?.message ?? "",
    "",
  ].join("\n");
}

/** The results of a run, as the object of `--json`. */
export function summaryObject(totals: Totals, more: Readonly<Record<string, unknown>>): object {
  const { slowest } = totals;
  return {
    world: "sim",
    scenario: totals.scenario,
    seeds: totals.seeds,
    failures: totals.failures,
    seedsPerMinute: totals.seedsPerMinute,
    faults: totals.faults,
    checks: totals.checks,
    coverage: totals.coverage ?? {},
    overlaps: totals.overlaps,
    availability: availabilityObject(totals),
    missing: totals.missing(),
    seconds: Math.round(totals.seconds * 10) / 10,
    virtualSeconds: Math.round(totals.virtualMs / 1000),
    steps: totals.steps,
    operations: totals.operations,
    slowestSeed: { seed: slowest.seed, milliseconds: Math.round(slowest.milliseconds) },
    ...more,
  };
}

function availabilityObject({ availability }: Totals): object {
  const { failoverMs, crashFailoverMs, handOverMs, ...rest } = availability;
  return {
    ...rest,
    failover: quantilesOf(failoverMs),
    crashFailover: quantilesOf(crashFailoverMs),
    handOver: quantilesOf(handOverMs),
  };
}

/** The results of a run as text. */
export function summaryText(totals: Totals, verbose: boolean): string {
  const { seeds, seconds, scenario, failures } = totals;
  return [
    `${counted(seeds, "seed")} of ${scenario} in ${seconds.toFixed(1)} s: ` +
      `${grouped(totals.operations)} client operations ` +
      `in ${grouped(Math.round(totals.virtualMs / 1000))} simulated seconds`,
    ...faultLines(totals.faults),
    ...guaranteeLines(totals.outcome, verbose),
    ...availabilityLines(totals),
    ...(verbose ? counterLines(totals) : []),
    "",
    ...replayLines(failures),
    "",
  ].join("\n");
}

export function faultLines(faults: Readonly<Record<string, number>>): string[] {
  const rows = Object.entries(faults).sort(([, a], [, b]) => b - a);
  if (rows.length === 0) return [];
  const list = wrapped(rows.map(([name, count]) => `${name} ${count}`));
  return ["", `Faults injected: ${grouped(sumOf(faults))}. By kind:`, ...list];
}

type Failed = Pick<Failure, "invariant" | "replay">;

export function guaranteeLines(outcome: RunOutcome, verbose: boolean): string[] {
  const lines = ["", "Guarantees, and how often each was checked:"];
  const unchecked: string[] = [];
  for (const { label, statement, count, result } of guaranteeResults(outcome)) {
    if (count === 0) unchecked.push(label);
    else
      lines.push(`  ${result.padEnd(8)} ${grouped(count).padStart(11)}  ${statement} [${label}]`);
  }
  if (unchecked.length === 0) return lines;
  const others = `This run did not evaluate ${counted(unchecked.length, "other guarantee")}`;
  if (!verbose) return [...lines, `${others}; --verbose lists them.`];
  return [...lines, `${others} (see docs/reference/invariants.md):`, ...wrapped(unchecked)];
}

/** Each failure with the command that replays it. */
export function replayLines(failures: readonly Failed[]): string[] {
  if (failures.length === 0) return [];
  const details = failures.flatMap(({ invariant, replay }) => {
    const statement = guarantees.get(invariant);
    const what =
      statement === undefined ? invariant : `violated ${labelOf(invariant)}: ${statement}`;
    return [`  ${what}`, `    ${replay}`];
  });
  return [`${counted(failures.length, "failure")}:`, ...details];
}

function availabilityLines({ availability }: Totals): string[] {
  const { failoverMs, crashFailoverMs, handOverMs } = availability;
  if (failoverMs.length + handOverMs.length === 0) return [];
  const row = (label: string, samples: readonly number[]): string[] =>
    samples.length === 0 ? [] : [`  ${label.padEnd(32)}${quantilesText(quantilesOf(samples))}`];
  return [
    "",
    "How long requests waited for a new primary (near 0 if the shard was idle meanwhile):",
    ...row("failover, one crash, 1 s lease", crashFailoverMs),
    ...row("failover, any faults", failoverMs),
    ...row("planned failover, any faults", handOverMs),
    "  The published failover time (npm run bench -- failover) is for one crash " +
      "in a healthy cluster.",
    "  Here faults overlap, leases last up to 2.5 s, and a shard that has lost the Raft quorum or",
    "  all its replicas waits for the faults to end, so the p99 mostly measures their duration.",
  ];
}

function counterLines(totals: Totals): string[] {
  const { availability, slowest, steps, seedsPerMinute } = totals;
  const gaps = Object.entries(availability.longestGapMsByFault).sort(([, a], [, b]) => b - a);
  return [
    "",
    "Coverage counters:",
    ...wrapped(Object.entries(totals.coverage ?? {}).map(([name, count]) => `${name} ${count}`)),
    ...wrapped(Object.entries(totals.overlaps).map(([name, count]) => `${name} ${count}`)),
    "Longest outage per fault, in ms:",
    ...wrapped(gaps.map(([name, ms]) => `${name} ${Math.round(ms)}`)),
    `${steps} steps, ${availability.redirects} redirects, ${seedsPerMinute} seeds/min; ` +
      `slowest: seed ${slowest.seed}, ${slowest.milliseconds.toFixed(0)} ms`,
  ];
}

/** An indented, comma-separated list within 100 columns. */
function wrapped(items: readonly string[]): string[] {
  return (items.join(", ").match(/\S.{0,95}(?:,|$)/g) ?? []).map((line) => `  ${line}`);
}

function grouped(count: number): string {
  return count.toLocaleString("en-US");
}

export function quantilesText(quantiles: Quantiles | undefined): string {
  if (quantiles === undefined) return "was not measured";
  const { count, p50, p99, max } = quantiles;
  return `p50 ${p50} ms, p99 ${p99} ms, max ${max} ms (${count} samples)`;
}

export function countsText(counts: Readonly<Record<string, number>>): string {
  const rows = Object.entries(counts).map(([name, count]) => `${name} ${count}`);
  return rows.length === 0 ? "none" : rows.join(", ");
}
