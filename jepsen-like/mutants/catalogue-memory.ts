// Mutants of the rules for full caches (PROTOCOL §C2).

import { dropped } from "./change.js";
import type { Mutant } from "./mutant.js";

export const memoryMutants: readonly Mutant[] = [
  {
    name: "reads-stay-where-they-are-answered",
    rule: "§C2 replicas tell each other a sample of their reads",
    at: "reads-are-shared",
    change: dropped,
    scenarios: ["hot-items-after-failover"],
    seedsMax: 3,
  },
];
