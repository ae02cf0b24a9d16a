// Mutation tests for the handling of hot keys (PROTOCOL §15).

import { alwaysFalse, alwaysTrue, replaced } from "./change.js";
import type { Mutant } from "./mutant.js";

export const hotKeyMutants: readonly Mutant[] = [
  {
    name: "near-reads-forgotten",
    rule: "§15 near cache hits count as reads, or a hot key would look cold and flap",
    at: "near-reads-count",
    change: replaced(" + use.nearReads", ""),
    scenarios: ["hot-key-lasts"],
    seedsMax: 3,
  },
  {
    name: "rewritten-key-kept",
    rule: "§15 a key that is written as often as it is read is not near-cached",
    at: "rewritten-is-not-kept",
    change: alwaysTrue,
    scenarios: ["hot-key-rewritten"],
    seedsMax: 3,
  },
  {
    name: "strict-read-from-kept-value",
    rule: "§15 a cached value serves only reads that allow staleness",
    at: "hot-key-read-allows-age",
    change: replaced("return undefined", "options = {}"),
    scenarios: ["hot-key-read-strictly"],
    seedsMax: 3,
  },
  {
    name: "remembered-for-ever",
    rule: "§15 a cached response respects the reader's staleness bound",
    at: "cached-read-is-recent",
    change: alwaysFalse,
    scenarios: ["remembered-read-age"],
    seedsMax: 3,
  },
];
