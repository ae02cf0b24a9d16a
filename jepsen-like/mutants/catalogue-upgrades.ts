// Mutation tests for rolling upgrades (PROTOCOL §2): which nodes must support the next cluster
// version before it is enabled, and that no node receives entries that it cannot decode.

import { alwaysFalse, alwaysTrue, replaced } from "./change.js";
import type { Mutant } from "./mutant.js";

export const upgradeMutants: readonly Mutant[] = [
  {
    name: "raise-without-the-missing",
    rule: "§2 cluster version: a missing node blocks the upgrade",
    at: "raise-waits-for-missing",
    change: replaced('"down"', "undefined"),
    scenarios: ["upgrade-waits-for-who-is-down"],
    seedsMax: 5,
  },
  {
    name: "raise-before-all-speak-it",
    rule: "§2 cluster version: every node must support it",
    at: "raise-waits-for-old",
    change: alwaysFalse,
    scenarios: ["upgrade-one-by-one"],
    seedsMax: 5,
  },
  {
    name: "entry-for-who-cannot-read-it",
    rule: "§2 cluster version: no node receives entries that it cannot decode ⚑",
    at: "log-for-readers",
    change: alwaysTrue,
    scenarios: ["upgrade-meets-who-goes-back", "upgrade-withdrawn"],
    seedsMax: 10,
  },
];
