// Mutation tests for the rounds of tag invalidations and the shards that they skip (PROTOCOL §C3).

import { dropped } from "./change.js";
import type { Mutant } from "./mutant.js";

export const tagMutants: readonly Mutant[] = [
  {
    name: "call-joins-running-round",
    rule: "C3 an invalidation joins only a round that has not started",
    at: "running-round-is-closed",
    change: dropped,
    test: "test/service/rounds.test.ts",
  },
];
