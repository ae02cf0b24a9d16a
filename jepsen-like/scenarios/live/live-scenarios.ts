// Lists all faults (nemeses) for tests against real processes, and those that each scenario uses.
// They run one at a time, in an order that the seed shuffles every round.

import type { Scenario } from "../scenarios.js";
import { workloadNamespaces } from "../workload.js";
import { controlNemeses } from "./control-nemeses.js";
import { diskNemeses } from "./disk-nemeses.js";
import { linkNemeses } from "./link-nemeses.js";
import { loadNemeses } from "./load-nemeses.js";
import type { Nemesis, RegisterContext } from "./nemesis.js";
import { processNemeses } from "./process-nemeses.js";

export const nemeses = {
  ...processNemeses,
  ...linkNemeses,
  ...diskNemeses,
  ...controlNemeses,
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
};

const allNemeses = Object.keys(nemeses) as NemesisName[];
const allNamespaces = workloadNamespaces.map(({ name }) => name);

export function liveScenarioOf({ namespaces, faults, live }: Scenario): LiveScenario {
  return {
    ...(live ?? { nodes: 3, shards: 12 }),
    namespaces: namespaces ?? allNamespaces,
    nemeses: allNemeses.filter((name) => faults?.test(name) ?? true),
  };
}
