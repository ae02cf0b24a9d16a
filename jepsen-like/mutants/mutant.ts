// A mutant is an edit at a marked source location that removes one protocol rule.

import type { Change } from "./change.js";

export type Mutant = {
  readonly name: string;
  /** The rule that it removes, by the protocol's section: "§4 freeze". */
  readonly rule: string;
  /** The marker above the code that enforces the rule: "lease-last" for `// ⚑ lease-last`. */
  readonly at: string;
  readonly change: Change;
} & (ScenarioProof | TestProof);

/** A mutant that simulation scenarios detect. */
type ScenarioProof = {
  /** Names of directed scenarios, tried in this order; `swarm` comes last, if at all. */
  readonly scenarios: readonly string[];
  /** It must be killed within this many runs. */
  readonly seedsMax: number;
};

/** A mutant that only a unit test detects reliably, because simulations rarely reach the rule. */
type TestProof = {
  /** The test file: "test/protocol/near/near-table.test.ts". */
  readonly test: string;
};

/** A mutant that directed scenarios must kill. */
export type ScenarioMutant = Mutant & ScenarioProof;

/** The protocol section with which the mutant's rule begins, such as "§6.10". */
export function sectionOf({ rule }: Mutant): string | undefined {
  return /^§C?[\d.]+/.exec(rule)?.[0];
}

/** The randomized scenario. */
export const swarm = "swarm";

/** Seeds of a directed scenario that are tried, from 1, before the next scenario. */
export const directedSeeds = 6;
