// `npm run fuzz -- engine --steps 10000000 --seed 1`: random operations of all kinds on the cache
// engine against a naive model. Exits with 1 and a line that replays the failure, shrunk, if one is
// found.

import { inspect, parseArgs } from "node:util";
import { Episode, shrink } from "./engine/episode.js";

/** Steps per seed, few enough to replay a failure in seconds. */
const episodeSteps = 200_000;
const reportEveryMs = 10_000;

const { values } = parseArgs({
  options: {
    steps: { type: "string", default: "1000000" },
    seed: { type: "string", default: "1" },
    every: { type: "string", default: "5000" },
  },
});

function numberOf(name: keyof typeof values): number {
  const value = Number(values[name]);
  if (Number.isSafeInteger(value) && value > 0) return value;
  process.stderr.write(`--${name}: "${values[name]}" is not a whole number above 0\n`);
  process.exit(2);
}

function fuzz(steps: number, firstSeed: number, every: number): boolean {
  const begin = performance.now();
  let reportedAt = begin;
  for (let done = 0, seed = firstSeed; done < steps; seed++) {
    const length = Math.min(episodeSteps, steps - done);
    const failure = new Episode(seed).run(length, every);
    if (failure !== undefined) {
      process.stdout.write(
        `seed ${seed} failed at step ${failure.step}: ${failure.error.message}\n`,
      );
      process.stdout.write("looking for the first step at which it shows\n");
      const { step, error, request } = shrink(seed, failure, every);
      process.stdout.write(`step ${step}, ${inspect(request, { breakLength: 100 })}\n`);
      process.stdout.write(`${error.stack}\n\n`);
      process.stdout.write(
        `npm run fuzz -- engine --seed ${seed} --steps ${step} --every ${step}\n`,
      );
      return false;
    }
    done += length;
    const now = performance.now();
    if (now - reportedAt < reportEveryMs && done < steps) continue;
    reportedAt = now;
    const rate = Math.round((1000 * done) / (now - begin));
    process.stdout.write(`${done} steps clean, ${rate} a second, seeds ${firstSeed} to ${seed}\n`);
  }
  return true;
}

process.exitCode = fuzz(numberOf("steps"), numberOf("seed"), numberOf("every")) ? 0 : 1;
