// Prints the results of a run of seeds: as text, or as one JSON object on one line.

import { guaranteeOf, guarantees } from "../invariants/guarantees.js";
import { type Quantiles, quantilesOf } from "../scenarios/live/availability.js";
import type { SeedReport } from "../scenarios/seed-report.js";
import type { Failure, Totals } from "./totals.js";

/** The exit code of a run, and its object for `--json`. */
export type CommandResult = { readonly code: number; readonly summary: object };

/** Prints the object if it was requested, and returns the exit code. */
export function finish({ code, summary }: CommandResult, json: boolean): number {
  if (json) process.stdout.write(`${JSON.stringify(summary)}\n`);
  return code;
}

/** Events printed before a failure; `--trace` prints all. */
const eventsShown = 60;

/** A failing seed as text. */
export function failureText({ seed, failure, lastEvents, traceHash }: SeedReport): string {
  return [
    `seed ${seed} failed by ${failure?.by} (trace ${traceHash})`,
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
  const missing = totals.missing();
  return [
    `${seeds} ${seeds === 1 ? "seed" : "seeds"} of ${scenario} in ${seconds.toFixed(1)} s: ` +
      `${grouped(totals.operations)} client operations ` +
      `in ${grouped(Math.round(totals.virtualMs / 1000))} simulated seconds`,
    ...faultLines(totals.faults),
    ...guaranteeLines(totals.checks, failures),
    ...availabilityLines(totals),
    ...(verbose ? counterLines(totals) : []),
    "",
    ...(missing.length === 0 ? [] : [`never happened, so the run does not count: ${missing}`]),
    ...verdictLines(failures),
    "",
  ].join("\n");
}

export function faultLines(faults: Readonly<Record<string, number>>): string[] {
  const rows = Object.entries(faults).sort(([, a], [, b]) => b - a);
  if (rows.length === 0)
    return ["", "No random faults; --trace shows those of a directed scenario."];
  const total = rows.reduce((sum, [, count]) => sum + count, 0);
  const list = wrapped(rows.map(([name, count]) => `${name} ${count}`));
  return ["", `Faults injected: ${grouped(total)}. By kind:`, ...list];
}

type Failed = Pick<Failure, "invariant" | "replay">;

export function guaranteeLines(
  checks: Partial<Record<string, number>>,
  failures: readonly Failed[],
): string[] {
  const lines = ["", "Guarantees, and how often each was checked:"];
  const unchecked: string[] = [];
  for (const name of Object.keys({ ...guarantees, ...checks })) {
    const text = guaranteeOf(name) ?? "see PROTOCOL §10";
    const violations = failures.filter(({ invariant }) => invariant === name).length;
    const count = Math.max(checks[name] ?? 0, violations);
    const verdict = violations > 0 ? "VIOLATED" : "held";
    if (count === 0) unchecked.push(name);
    else lines.push(`  ${verdict.padEnd(8)} ${grouped(count).padStart(11)}  ${text} [${name}]`);
  }
  if (unchecked.length === 0) return lines;
  return [...lines, "Not counted in this run (see jepsen-like/README.md):", ...wrapped(unchecked)];
}

export function verdictLines(failures: readonly Failed[]): string[] {
  if (failures.length === 0) return ["no failures"];
  const details = failures.flatMap(({ invariant, replay }) => {
    const guarantee = guaranteeOf(invariant);
    const what = guarantee === undefined ? invariant : `violated ${invariant}: ${guarantee}`;
    return [`  ${what}`, `    ${replay}`];
  });
  return [`${failures.length} ${failures.length === 1 ? "failure" : "failures"}:`, ...details];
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
    "  The published failover time (npm run bench:failover) is for one crash in a healthy cluster.",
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
