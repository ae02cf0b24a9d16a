// The list of worker scenarios.

import { importScenario } from "./import/scenarios.js";
import type { WorkerScenario } from "./model.js";
import { originScenarios } from "./origin/scenarios.js";

export const workerScenarios: readonly WorkerScenario[] = [...originScenarios, importScenario];

export function workerScenarioOf(name: string | undefined): WorkerScenario | undefined {
  return workerScenarios.find((scenario) => scenario.name === name);
}
