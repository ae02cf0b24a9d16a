// Mutation tests for the rules that keep counters and tables bounded over the years.

import { alwaysFalse, alwaysTrue, dropped } from "./change.js";
import type { Mutant } from "./mutant.js";

export const ageMutants: readonly Mutant[] = [
  {
    name: "epoch-is-never-renewed",
    rule: "§1 a primary gets a new epoch before its sequences run out",
    at: "epoch-is-renewed",
    change: alwaysTrue,
    scenarios: ["epoch-renewal", "swarm"],
    seedsMax: 3,
  },
  {
    name: "renewal-fails-held-writes",
    rule: "§1 a renewal waits for the writes that await replicas",
    at: "renewal-awaits-held-replies",
    change: alwaysFalse,
    scenarios: ["epoch-renewal"],
    seedsMax: 6,
  },
  {
    name: "outcomes-never-expire",
    rule: "§5 outcomes expire although their client stays active",
    at: "outcomes-expire",
    change: dropped,
    scenarios: ["outcomes-expire"],
    seedsMax: 1,
  },
  {
    name: "outcomes-have-no-budget",
    rule: "§5 the outcomes of a node's primaries fit a budget",
    at: "outcomes-fit-budget",
    change: alwaysFalse,
    scenarios: ["outcomes-over-budget", "swarm"],
    seedsMax: 1,
  },
];
