// The list of worker scenarios.

import type { WorkerScenario } from "./model.js";
import { originScenarios } from "./origin/scenarios.js";

export const workerScenarios: readonly WorkerScenario[] = [...originScenarios];

export function workerScenarioOf(name: string | undefined): WorkerScenario | undefined {
  return workerScenarios.find((scenario) => scenario.name === name);
}
