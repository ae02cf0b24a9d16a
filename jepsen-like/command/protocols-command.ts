// `npm run chaos -- --scenario protocols`: runs seeds against real processes, one after another,
// and separates new failures from the expected ones.

import { type CheckCounts, takeCheckCounts } from "../../src/drill/checkers/violation.js";
import { counted, hasPassed, type RunOutcome, sumOf } from "../../src/drill/report/verdict.js";
import {
  type FaultName,
  type ProtocolPlan,
  possibleFaults,
  protocolPlanOf,
} from "../scenarios/live/protocols/plan.js";
import { runProtocols } from "../scenarios/live/protocols/protocol-run.js";
import { type Options, seedsFrom, UsageError } from "./options.js";
import { type CommandResult, faultLines, guaranteeLines, replayLines } from "./print.js";
import { failuresOf, failureText, type ProtocolFailure } from "./protocol-failures.js";

/** A failure of the suite itself: no verdict on the cluster, but no clean run either. */
type HarnessError = { readonly seed: number; readonly message: string };

/** The object of `--json`. */
type ProtocolSummary = {
  readonly world: "live";
  readonly scenario: "protocols";
  readonly seeds: number;
  readonly seconds: number;
  readonly operations: number;
  readonly faults: Readonly<Record<string, number>>;
  readonly checks: CheckCounts;
  readonly failures: readonly ProtocolFailure[];
  readonly expectedFailures: readonly ProtocolFailure[];
  readonly harnessErrors: readonly HarnessError[];
  readonly inconclusive: readonly ProtocolFailure[];
};

export async function protocolsCommand(options: Options): Promise<CommandResult> {
  const { firstSeed, minutes = Number.POSITIVE_INFINITY, basePort, json, verbose, trace } = options;
  const log = (line: string): void => void process[json ? "stderr" : "stdout"].write(`${line}\n`);
  const start = performance.now();
  const found: ProtocolFailure[] = [];
  const faults: Record<string, number> = {};
  const harnessErrors: HarnessError[] = [];
  let [seeds, operations] = [0, 0];
  takeCheckCounts();
  for (const seed of seedsFrom(firstSeed, options.seeds)) {
    if (performance.now() - start > minutes * 60_000) break;
    const plan = planOf(seed, options.faults);
    seeds++;
    const position = Number.isFinite(options.seeds) ? ` (${seeds} of ${options.seeds})` : "";
    log(
      `seed ${seed}${position}: ${Object.entries(plan.settings)
        .map((one) => one.join("="))
        .join(" ")}`,
    );
    try {
      for await (const round of runProtocols(plan, { basePort, log })) {
        operations += round.calls;
        if (round.injected !== undefined) faults[round.fault] = (faults[round.fault] ?? 0) + 1;
        for (const failure of failuresOf(round)) {
          found.push(failure);
          if (failure.bug === undefined || verbose || trace) log(failureText(failure));
        }
      }
    } catch (error) {
      // One seed's failed setup must not discard the results of the others.
      const message = error instanceof Error ? (error.stack ?? error.message) : String(error);
      harnessErrors.push({ seed, message });
      log(`seed ${seed} could not be run: ${message}`);
    }
  }
  const summary: ProtocolSummary = {
    world: "live",
    scenario: "protocols",
    seeds,
    seconds: Math.round((performance.now() - start) / 1000),
    operations,
    faults,
    checks: takeCheckCounts(),
    failures: found.filter(({ status }) => status === "new"),
    expectedFailures: found.filter(({ status }) => status === "expected"),
    harnessErrors,
    inconclusive: found.filter(({ status }) => status === "inconclusive"),
  };
  if (!json) log(summaryText(summary, verbose));
  const outcome = outcomeOf(summary);
  return { code: hasPassed(outcome) ? 0 : 1, summary, outcome };
}

function outcomeOf(summary: ProtocolSummary): RunOutcome {
  const faults = sumOf(summary.faults);
  // These findings do not fail the run, but their guarantees were not verified either.
  const doubts = [...summary.expectedFailures, ...summary.inconclusive];
  const isVerified = (id: string): boolean => doubts.every(({ invariant }) => invariant !== id);
  return {
    operations: summary.operations,
    faults,
    checks: Object.fromEntries(Object.entries(summary.checks).filter(([id]) => isVerified(id))),
    failedBy: summary.failures.map(({ invariant }) => invariant),
    gaps: [
      ...summary.harnessErrors.map(({ seed }) => `seed ${seed} could not be run`),
      ...(faults === 0 ? ["no fault was injected"] : []),
    ],
  };
}

function planOf(seed: number, names: readonly string[] | undefined): ProtocolPlan {
  const possible = possibleFaults(seed);
  const faultOf = (name: string): FaultName => {
    const fault = possible.find((one) => one === name);
    if (fault !== undefined) return fault;
    throw new UsageError(
      `--faults of seed ${seed} must be of ${possible.join(", ")}, not "${name}"`,
    );
  };
  return protocolPlanOf(seed, names?.map(faultOf));
}

function summaryText(summary: ProtocolSummary, verbose: boolean): string {
  const { seeds, seconds, operations, failures, expectedFailures: expected } = summary;
  const failedBy = [...failures, ...expected].map(({ invariant }) => invariant);
  const suspect = new Set(summary.inconclusive.map(({ replay }) => `  ${replay}`));
  const replays = new Map(expected.map(({ bug, replay }) => [bug, replay]));
  return [
    "",
    `${counted(seeds, "seed")} of protocols in ${seconds} s: ` +
      `${operations.toLocaleString("en-US")} commands to real processes`,
    ...faultLines(summary.faults),
    ...guaranteeLines({ ...outcomeOf(summary), checks: summary.checks, failedBy }, verbose),
    "",
    ...(replays.size === 0 ? [] : ["Known bugs that occurred (jepsen-like/expected-failures.ts):"]),
    ...[...replays].flatMap(([bug, replay]) => [`  ${bug}`, `    ${replay} --verbose`]),
    ...(suspect.size === 0 ? [] : ["Inconclusive, since the machine was saturated; repeat them:"]),
    ...suspect,
    ...replayLines(failures),
  ].join("\n");
}
