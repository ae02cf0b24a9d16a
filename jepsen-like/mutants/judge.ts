// Runs scenarios against one build, mutated or not, and reports the first failure.

import { AssertionError } from "../../src/base/assert.js";
import { planOf } from "../scenarios/plan.js";
import { runScenario } from "../scenarios/run-scenario.js";
import { runPlan } from "../scenarios/run-seed.js";
import type { SeedReport } from "../scenarios/seed-report.js";
import { swarm } from "./mutant.js";

/** One run of one scenario. */
export type Trial = { readonly scenario: string; readonly seed: number };

/** The result of a list of trials. */
export type Verdict = {
  /** The number of trials up to the first kill; all of them if the mutant survived. */
  readonly runs: number;
  /** The trial that failed; undefined when none did. */
  readonly killer: (Trial & { readonly by: string; readonly message: string }) | undefined;
  /** Trials that ended without a verdict, and why. */
  readonly void: readonly string[];
};

/** The duration of fault injection in a swarm seed, in virtual milliseconds. */
const faultsMs = 9000;

/** Runs trials until a checker or an assertion stops one. */
export async function runTrials(trials: readonly Trial[]): Promise<Verdict> {
  const inconclusive: string[] = [];
  for (const [index, trial] of trials.entries()) {
    const { failure } = await run(trial);
    if (failure === undefined) continue;
    const by = killedBy(failure);
    if (by === undefined) inconclusive.push(`${trial.scenario} ${trial.seed}: ${failure.message}`);
    else {
      const { message } = failure;
      return { runs: index + 1, killer: { ...trial, by, message }, void: inconclusive };
    }
  }
  return { runs: trials.length, killer: undefined, void: inconclusive };
}

function run({ scenario, seed }: Trial): SeedReport | Promise<SeedReport> {
  if (scenario === swarm) return runPlan(planOf(seed, { faultsMs }));
  return runScenario(scenario, seed);
}

/**
 * The checker that killed the mutant, if any. An incomplete scenario or a plain crash does not
 * count as a kill.
 */
export function killedBy({ by, message }: NonNullable<SeedReport["failure"]>): string | undefined {
  if (by === AssertionError.name)
    return `assertion ${/\b[IR]\d+\b/.exec(message)?.[0] ?? ""}`.trim();
  if (by === "stage" || /Error$/.test(by) || by === "error") return undefined;
  return by;
}
