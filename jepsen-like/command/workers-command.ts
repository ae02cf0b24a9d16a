// `npm run chaos` with a worker scenario: runs its seeds against real processes, one after another.

import { takeCheckCounts } from "../../src/drill/checkers/violation.js";
import { counted, hasPassed, type RunOutcome, sumOf } from "../../src/drill/report/verdict.js";
import { linkedFaultNames, runLinkedSeed } from "../linked/run-seed.js";
import { linkedScenario } from "../scenarios/scenarios.js";
import type { WorkerScenario } from "../workers/model.js";
import { faultNamesOf, faultsOfSeed } from "../workers/plan.js";
import { runWorkerSeed, type SeedOptions, type WorkerReport } from "../workers/run-seed.js";
import { type Options, seedsFrom, UsageError } from "./options.js";
import { type CommandResult, faultLines, guaranteeLines, replayLines } from "./print.js";

type Failure = {
  readonly seed: number;
  readonly invariant: string;
  readonly message: string;
  readonly replay: string;
};

/** A scenario that runs one round for each fault. */
type Rounds = {
  readonly name: string;
  readonly faultNames: readonly string[];
  readonly faultsOf: (seed: number) => readonly string[];
  readonly run: (options: SeedOptions) => Promise<WorkerReport>;
};

export function workersCommand(options: Options, scenario: WorkerScenario): Promise<CommandResult> {
  return roundsCommand(options, {
    name: scenario.name,
    faultNames: faultNamesOf(scenario),
    faultsOf: (seed) => faultsOfSeed(scenario, seed),
    run: (seedOptions) => runWorkerSeed(scenario, seedOptions),
  });
}

export function linkedCommand(options: Options): Promise<CommandResult> {
  const [faultNames, run] = [linkedFaultNames, runLinkedSeed];
  const faultsOf = (): readonly string[] => faultNames;
  return roundsCommand(options, { name: linkedScenario.name, faultNames, faultsOf, run });
}

async function roundsCommand(options: Options, scenario: Rounds): Promise<CommandResult> {
  const { firstSeed, minutes = Number.POSITIVE_INFINITY, basePort, json, verbose } = options;
  checkFaultNames(scenario.faultNames, options.faults ?? []);
  const log = (line: string): void => void process[json ? "stderr" : "stdout"].write(`${line}\n`);
  const start = performance.now();
  const failures: Failure[] = [];
  const faults: Record<string, number> = {};
  const gaps: string[] = [];
  let [seeds, operations] = [0, 0];
  takeCheckCounts();
  for (const seed of seedsFrom(firstSeed, options.seeds)) {
    if (performance.now() - start > minutes * 60_000) break;
    const planned = options.faults ?? scenario.faultsOf(seed);
    seeds++;
    log(`seed ${seed}: ${planned.join(", ")}`);
    try {
      const report = await scenario.run({ seed, faults: planned, basePort, log });
      operations += report.requests;
      for (const name of report.injected) faults[name] = (faults[name] ?? 0) + 1;
      if (report.violation === undefined) continue;
      const { invariant, message } = report.violation;
      const flags = `--world live --scenario ${scenario.name} --seed ${seed} --faults ${planned}`;
      const replay = `npm run chaos -- ${flags}`;
      failures.push({ seed, invariant, message, replay });
      log(`seed ${seed} failed by ${message}`);
    } catch (error) {
      // One seed's failed setup must not discard the results of the others.
      gaps.push(`seed ${seed} could not be run`);
      log(`${gaps.at(-1)}: ${error instanceof Error ? error.stack : error}`);
    }
  }
  const checks = takeCheckCounts();
  const failedBy = failures.map(({ invariant }) => invariant);
  const outcome: RunOutcome = { operations, faults: sumOf(faults), checks, failedBy, gaps };
  const seconds = Math.round((performance.now() - start) / 1000);
  if (!json) {
    const title = `${counted(seeds, "seed")} of ${scenario.name} in ${seconds} s`;
    const details = [...faultLines(faults), ...guaranteeLines(outcome, verbose)];
    log(["", title, ...details, "", ...replayLines(failures)].join("\n"));
  }
  const totals = { seeds, seconds, operations, faults, checks, failures, gaps };
  const summary = { world: "live", scenario: scenario.name, ...totals };
  return { code: hasPassed(outcome) ? 0 : 1, summary, outcome };
}

function checkFaultNames(known: readonly string[], names: readonly string[]): void {
  const unknown = names.find((name) => !known.includes(name));
  if (unknown === undefined) return;
  throw new UsageError(`--faults must be of ${known.join(", ")}, not "${unknown}"`);
}
