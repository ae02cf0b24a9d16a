// A mutant: a marked place of the source code, and a change there that removes one rule of the
// protocol.

import type { Change } from "./change.js";

export type Mutant = {
  readonly name: string;
  /** The rule that it removes, by the protocol's section: "§4 freeze". */
  readonly rule: string;
  /** The marker above the code that keeps the rule: "lease-last" for `// ⚑ lease-last`. */
  readonly at: string;
  readonly change: Change;
} & (ScenarioProof | TestProof);

/** The simulated cluster notices that the rule is missing. */
type ScenarioProof = {
  /** Names of directed scenarios, tried in this order; `swarm` comes last, if at all. */
  readonly scenarios: readonly string[];
  /** It must be killed within this many runs. */
  readonly seedsMax: number;
};

/** Only a unit test surely notices: the simulated cluster comes to the rule rarely, or never. */
type TestProof = {
  /** A file of tests: "test/near/near-table.test.ts". */
  readonly test: string;
};

/** A mutant that directed scenarios must kill. */
export type ScenarioMutant = Mutant & ScenarioProof;

/** The scenario of random seeds. */
export const swarm = "swarm";

/** Seeds of each directed scenario that are tried, from 1. */
export const directedSeeds = 6;
