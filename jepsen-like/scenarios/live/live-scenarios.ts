// Lists all faults (nemeses) for tests against real processes, and those that each scenario uses.
// They run one at a time, in an order that the seed shuffles every round.

import { isDefining, isLive, type Scenario, scenarioOf } from "../scenarios.js";
import { workloadNamespaces } from "../workload.js";
import { changeNemeses } from "./change-nemeses.js";
import { controlNemeses } from "./control-nemeses.js";
import { diskNemeses } from "./disk-nemeses.js";
import { grayNemeses } from "./gray-nemeses.js";
import { linkNemeses } from "./link-nemeses.js";
import { HarnessFailure } from "./live-report.js";
import { loadNemeses } from "./load-nemeses.js";
import { maintenanceNemeses } from "./maintenance-nemeses.js";
import type { Nemesis, RegisterContext } from "./nemesis.js";
import { policyNemeses } from "./policy-nemeses.js";
import { processNemeses } from "./process-nemeses.js";

export const nemeses = {
  ...processNemeses,
  ...maintenanceNemeses,
  ...linkNemeses,
  ...grayNemeses,
  ...diskNemeses,
  ...controlNemeses,
  ...changeNemeses,
  ...policyNemeses,
  ...loadNemeses,
} as const satisfies Record<string, Nemesis<RegisterContext>>;

export type NemesisName = keyof typeof nemeses;

/** The live world's part of a scenario. */
export type LiveScenario = {
  readonly nodes: number;
  readonly shards: number;
  /** Namespaces of the workload that are used. */
  readonly namespaces: readonly string[];
  readonly nemeses: readonly NemesisName[];
  /** Those that run first in each round. */
  readonly defining: readonly NemesisName[];
  /** Replaces the `max_bytes` of the namespaces that must not evict, for small nodes. */
  readonly namespaceBytes?: string;
};

const allNemeses = Object.keys(nemeses) as NemesisName[];
const allNamespaces = workloadNamespaces.map(({ name }) => name);

export function liveScenarioOf(scenario: Scenario): LiveScenario {
  const { namespaces, faults, live } = scenario;
  const chosen = allNemeses.filter((name) => faults?.test(name) ?? true);
  return {
    ...(live ?? { nodes: 3, shards: 12 }),
    namespaces: namespaces ?? allNamespaces,
    nemeses: chosen,
    defining: chosen.filter((name) => isDefining(scenario, name)),
  };
}

/** @throws {HarnessFailure} if the live world has no such scenario */
export function liveScenarioNamed(name: string): LiveScenario {
  const scenario = scenarioOf(name);
  if (scenario !== undefined && isLive(scenario)) return liveScenarioOf(scenario);
  throw new HarnessFailure(`there is no live scenario "${name}"`);
}
