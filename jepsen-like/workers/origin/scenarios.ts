// The origin worker's scenarios, one for each write policy.

import type { WorkerScenario } from "../model.js";
import type { WritePolicy } from "./setup.js";

/** The model is loaded on demand, since every run of the suite reads this list. */
function starterOf(policy: WritePolicy): WorkerScenario["start"] {
  return async (context) => {
    const { OriginModel } = await import("./origin-model.js");
    return OriginModel.start(policy, context);
  };
}

export const originScenarios: readonly WorkerScenario[] = [
  {
    name: "origin-write-behind",
    summary: "origin workers flush rows and counters to PostgreSQL under the worker faults",
    ownFaults: ["rejected-rows", "spare-cluster", "rival-cluster", "drop-fence"],
    start: starterOf("write_behind"),
  },
  {
    name: "origin-write-through",
    summary: "origin workers write rows through to PostgreSQL under the worker faults",
    start: starterOf("write_through"),
  },
];
