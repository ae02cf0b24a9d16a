// A child process of seed-pool.ts. Runs simulations sequentially and exits with its parent.

import { takeCheckCounts } from "../../src/drill/checkers/violation.js";
import { runScenario } from "../scenarios/run-scenario.js";
import { runPlan } from "../scenarios/run-seed.js";
import type { FinishedJob, SeedJob } from "./seed-pool.js";

/** Rejections create many errors, so stack traces are enabled only to rerun a failing seed. */
const framesShown = 10;

async function run(job: SeedJob): Promise<FinishedJob> {
  const startedAt = performance.now();
  const go = () => ("plan" in job ? runPlan(job.plan) : runScenario(job.scenario, job.seed));
  Error.stackTraceLimit = 0;
  takeCheckCounts();
  let report = await go();
  const checks = takeCheckCounts();
  const milliseconds = performance.now() - startedAt;
  Error.stackTraceLimit = framesShown;
  if (report.failure !== undefined) report = await go();
  return { ...report, checks, milliseconds };
}

process.on("message", async (job: SeedJob) => {
  const finished = await run(job);
  // If the parent has died meanwhile, "disconnect" ends this process.
  process.send?.(finished, undefined, undefined, () => undefined);
});
// Ctrl-C and the signal of `timeout` reach the whole process group; the parent ends the run after
// the current seeds.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => undefined);
process.on("disconnect", () => process.exit());
process.send?.("ready");
