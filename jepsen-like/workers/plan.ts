// Chooses the faults of a seed.

import { Random } from "../../src/base/random.js";
import { workerFaults } from "./faults.js";
import type { WorkerScenario } from "./model.js";

export function faultNamesOf({ ownFaults = [] }: WorkerScenario): readonly string[] {
  return [...Object.keys(workerFaults), ...ownFaults];
}

/** Consecutive seeds take the faults in turn, so that they cover all. Some begin with another. */
export function faultsOfSeed(scenario: WorkerScenario, seed: number): readonly string[] {
  const names = faultNamesOf(scenario);
  const turn = (seed >>> 0) % names.length;
  const random = new Random(seed);
  const earlier = random.chance(1 / 4) ? [random.pick(names)] : [];
  return [...earlier, ...names.slice(turn, turn + 1)];
}
