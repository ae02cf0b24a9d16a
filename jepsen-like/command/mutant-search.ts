// Searches for a seed that exposes a deliberately injected bug (a mutant). mutant-command.ts builds
// and runs this program, with a comma-separated list of scenarios and the options of `npm run
// chaos`.

import { killedBy, type Trial } from "../mutants/judge.js";
import { directedSeeds, swarm } from "../mutants/mutant.js";
import { runScenario } from "../scenarios/run-scenario.js";
import { readOptions, seedsFrom } from "./options.js";
import { finish } from "./print.js";
import { Progress } from "./progress.js";
import { simCommand } from "./sim-command.js";

const [names = "", ...args] = process.argv.slice(2);
const options = readOptions(args);
const survivedCode = 3;

/** Directed scenarios are much shorter than the swarm, so their first seeds come first. */
function* trials(): Generator<Trial> {
  const { firstSeed, seeds } = options;
  const scenarios = names.split(",");
  const firstSeeds = [...seedsFrom(firstSeed, Math.min(seeds, directedSeeds))];
  for (const scenario of scenarios) {
    if (scenario !== swarm) yield* firstSeeds.map((seed) => ({ scenario, seed }));
  }
  for (const seed of seedsFrom(firstSeed, seeds)) {
    for (const scenario of scenarios) {
      if (scenario === swarm || !firstSeeds.includes(seed)) yield { scenario, seed };
    }
  }
}

/** Returns the first run that catches the mutant, or else the last one. */
async function search(): Promise<Trial & { readonly runs: number; readonly isCaught: boolean }> {
  const deadline = performance.now() + (options.minutes ?? Number.POSITIVE_INFINITY) * 60_000;
  let last = { scenario: "", seed: 0, runs: 0, isCaught: false };
  const progress = new Progress();
  for (const { scenario, seed } of trials()) {
    progress.show(`run ${last.runs + 1}: ${scenario}, seed ${seed}`);
    const { failure } = await runScenario(scenario, seed);
    const isCaught = failure !== undefined && killedBy(failure) !== undefined;
    last = { scenario, seed, runs: last.runs + 1, isCaught };
    if (isCaught || performance.now() >= deadline) break;
  }
  progress.clear();
  return last;
}

const { scenario, seed, runs, isCaught } = await search();
const result = await simCommand({ ...options, firstSeed: seed, seeds: 1 }, scenario, {
  aborted: false,
});
const code = finish(result, options.json);
process.stderr.write(
  isCaught
    ? `the mutant was caught in run ${runs}: ${scenario}, seed ${seed}\n`
    : `the mutant SURVIVED ${runs} run(s); search further with --seeds N\n`,
);
process.exitCode = isCaught ? code : survivedCode;
