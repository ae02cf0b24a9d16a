// The importer's scenario.

import type { WorkerScenario } from "../model.js";

export const importScenario: WorkerScenario = {
  name: "migration",
  summary: "importers migrate from Redis, cut over and roll back under the worker faults",
  ownFaults: ["freeze-phase-change", "restart-nodes", "stop-cluster", "kill-node"],
  // The model is loaded on demand, since every run of the suite reads this definition.
  start: async (context) => (await import("./import-model.js")).ImportModel.start(context),
};
