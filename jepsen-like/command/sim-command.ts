// `npm run chaos` in the simulator: runs seeds on all cores, or one saved fault plan, reports
// failures and coverage, and shrinks the first failure.

import { takeCheckCounts } from "../../src/drill/checkers/violation.js";
import { runPage } from "../../src/drill/report/run-page.js";
import { counted, hasPassed, sumOf } from "../../src/drill/report/verdict.js";
import { type FinishedJob, runSeeds } from "../pool/seed-pool.js";
import { type Plan, planOf } from "../scenarios/plan.js";
import { planOfScenario } from "../scenarios/registry.js";
import { runScenario } from "../scenarios/run-scenario.js";
import { runPlan } from "../scenarios/run-seed.js";
import { scenarioOf } from "../scenarios/scenarios.js";
import type { RunWatch, SeedReport } from "../scenarios/seed-report.js";
import { shrinkPlan } from "../shrink.js";
import { Recording } from "../world/sim/recording.js";
import { readPlan, savePlan, writeRun, writeText } from "./files.js";
import { type Options, seedsFrom } from "./options.js";
import { type CommandResult, failureText, summaryObject, summaryText } from "./print.js";
import { Progress } from "./progress.js";
import { replayLine, Totals } from "./totals.js";

/** Ends the run early when aborted. */
export type Stop = Pick<AbortSignal, "aborted">;

/** Exit codes: 0 clean, 1 something was found, 130 interrupted. */
export async function simCommand(
  options: Options,
  scenario: string,
  stop: Stop,
): Promise<CommandResult> {
  const { task, file, firstSeed, seeds, json, mutant, verbose } = options;
  const plan = task === "plan" ? readPlan(file) : undefined;
  const totals =
    plan === undefined
      ? new Totals(scenario, (seed) => replayLine(scenario, seed, mutant))
      : new Totals("plan", () => `npm run chaos -- --plan ${file} --trace`);
  const run: SeedRun = (seed, watch) =>
    plan === undefined ? runScenario(scenario, seed, watch) : runPlan(plan, watch);
  /** The seed whose history or page was requested. */
  let shown = firstSeed;
  const progress = new Progress();
  const receive = (report: FinishedJob): void => {
    totals.add(report);
    const { failure, seed } = report;
    if (totals.failures.length === (failure === undefined ? 0 : 1)) shown = seed;
    const out = json ? process.stderr : process.stdout;
    progress.clear();
    if (failure !== undefined) out.write(failureText(report));
    if (seeds > 1) progress.show(progressText(totals, options));
  };
  if (seeds === 1) {
    const report = await runInProcess(options, totals.scenario, (watch) => run(firstSeed, watch));
    receive(report);
    if (!json) process.stdout.write(`trace ${report.traceHash}\n`);
  } else {
    progress.show(progressText(totals, options));
    await runMany(options, scenario, stop, receive);
    progress.clear();
    if (isRecorded(options)) await runInProcess(options, scenario, (watch) => run(shown, watch));
  }
  // A shrunk plan could not be replayed with the mutant.
  const minimal = stop.aborted || mutant !== "" ? undefined : minimize(totals, plan);
  const more = { ...(minimal ?? {}), ...(stop.aborted ? { interrupted: true } : {}) };
  if (!json) process.stdout.write(summaryText(totals, verbose) + minimalText(minimal));
  const { outcome } = totals;
  const code = hasPassed(outcome) ? 0 : 1;
  return { code: stop.aborted ? 130 : code, summary: summaryObject(totals, more), outcome };
}

function progressText(totals: Totals, options: Options): string {
  const { scenario, seeds, seconds, operations, failures } = totals;
  const { seeds: goal, minutes = Number.POSITIVE_INFINITY } = options;
  const secondsLeft = Math.min((seconds / seeds) * (goal - seeds), minutes * 60 - seconds);
  return [
    `${scenario}: ${seeds}${Number.isFinite(goal) ? `/${goal}` : ""} seeds`,
    `${failures.length} failed`,
    counted(operations, "operation"),
    ...(seeds > 0 && secondsLeft > 0 ? [`about ${Math.ceil(secondsLeft)} s left`] : []),
  ].join(", ");
}

type SeedRun = (seed: number, watch: RunWatch) => SeedReport | Promise<SeedReport>;

async function runMany(
  options: Options,
  scenario: string,
  stop: Stop,
  receive: (report: FinishedJob) => void,
): Promise<void> {
  const { firstSeed, seeds, minutes = Number.POSITIVE_INFINITY } = options;
  const deadline = performance.now() + minutes * 60_000;
  function* seedsToRun(): Generator<number> {
    for (const seed of seedsFrom(firstSeed, seeds)) {
      if (stop.aborted || performance.now() >= deadline) return;
      yield seed;
    }
  }
  await runSeeds({ scenario, seeds: seedsToRun() }, receive);
}

function isRecorded({ history, report }: Options): boolean {
  return history !== undefined || report !== undefined;
}

/** Runs one seed in this process, with all requested observers. */
async function runInProcess(
  options: Options,
  scenario: string,
  run: (watch: RunWatch) => SeedReport | Promise<SeedReport>,
): Promise<FinishedJob> {
  const { history: path, report: page, trace, json, mutant } = options;
  const recording = isRecorded(options) ? new Recording() : undefined;
  const out = json ? process.stderr : process.stdout;
  const print = trace ? (line: string): void => void out.write(`${line}\n`) : undefined;
  takeCheckCounts();
  const startedAt = performance.now();
  const report = await run({ print, recording });
  const milliseconds = performance.now() - startedAt;
  const checks = takeCheckCounts();
  if (recording !== undefined) {
    const { history, events, calls } = recording;
    const { failure, seed, operations, virtualMs: at } = report;
    const failures = failure === undefined ? [] : [{ ...failure, at }];
    const failedBy = failures.map(({ by }) => by);
    const outcome = { operations, faults: sumOf(report.faults), checks, failedBy };
    const title = `${scenario}, seed ${seed}${mutant === "" ? "" : `, with the mutant ${mutant}`}`;
    if (path !== undefined) writeRun(path, { history, events });
    if (page !== undefined)
      writeText(page, runPage({ title, history, events, calls, failures, outcome }));
  }
  return { ...report, checks, milliseconds };
}

type Minimal = {
  readonly minimal: {
    readonly seed: number;
    readonly runs: number;
    readonly complete: boolean;
    readonly faults: Plan["faults"];
    readonly replay: string;
  };
};

/** Shrinks the first failure to a minimal set of faults. */
function minimize(totals: Totals, given: Plan | undefined): Minimal | undefined {
  const [failure] = totals.failures;
  const scenario = scenarioOf(totals.scenario);
  if (failure === undefined || (scenario === undefined && given === undefined)) return undefined;
  const { seed, invariant } = failure;
  const plan = given ?? (scenario === undefined ? planOf(seed) : planOfScenario(scenario, seed));
  process.stderr.write(`Minimizing the faults of seed ${seed}, for up to a minute\n`);
  const { plan: small, runs, complete } = shrinkPlan(plan, invariant);
  const replay = `npm run chaos -- --plan ${savePlan(small)} --trace`;
  return { minimal: { seed, runs, complete, faults: small.faults, replay } };
}

function minimalText(minimal: Minimal | undefined): string {
  if (minimal === undefined) return "";
  const { seed, runs, complete, faults, replay } = minimal.minimal;
  return [
    `seed ${seed} needs ${counted(faults.length, "fault")} ` +
      `(${runs} runs${complete ? "" : "; stopped early"}):`,
    ...faults.map(({ name, at, duration }) => {
      return `  ${name} at ${Math.round(at)} ms for ${Math.round(duration)} ms`;
    }),
    `replay: ${replay}`,
    "",
  ].join("\n");
}
