// Chooses the faults of a seed.

import { Random } from "../../src/base/random.js";
import { workerFaults } from "./faults.js";
import type { WorkerScenario } from "./model.js";

export function faultNamesOf({ ownFaults = [] }: WorkerScenario): readonly string[] {
  return [...Object.keys(workerFaults), ...ownFaults];
}

/** A random fault, then one that consecutive seeds take in turn, so that they cover all. */
export function faultsOfSeed(scenario: WorkerScenario, seed: number): readonly string[] {
  const names = faultNamesOf(scenario);
  const turn = (seed >>> 0) % names.length;
  return [new Random(seed).pick(names), ...names.slice(turn, turn + 1)];
}
