// Mutation tests for shard splits (PROTOCOL §7, ADR 15): which state each half inherits, when the
// split may commit, and which replicas may continue. Two adjacent lines make a replica split its
// store before it uses the new shard map; the mutant removes that split instead of swapping them.

import { alwaysFalse, dropped, replaced, valued, without } from "./change.js";
import type { Mutant } from "./mutant.js";

export const splitMutants: readonly Mutant[] = [
  {
    name: "split-without-release",
    rule: "§7 there are two shards only once every in-sync replica has the SPLIT record",
    at: "release-first",
    change: replaced(";", " ?? (sameMember(to, shard.primary) ? { lastSequence: 0 } : undefined);"),
    scenarios: ["split-writes"],
    seedsMax: 5,
  },
  {
    name: "new-shard-begins-empty",
    rule: "§7 a replica splits at its current position before it uses the new map",
    at: "fork-before-map",
    change: alwaysFalse,
    scenarios: ["split-carries-all"],
    seedsMax: 5,
  },
  {
    name: "halves-go-on-from-before-the-split",
    rule: "§7 a replica that lacks the SPLIT record is caught up in full",
    at: "split-ends-common-history",
    change: without(2, { of: 2 }),
    scenarios: ["split-behind"],
    seedsMax: 20,
  },
  {
    name: "halves-forget-requests",
    rule: "§5 both halves inherit the deduplication table",
    at: "halves-know-requests",
    change: dropped,
    scenarios: ["split-carries-all"],
    seedsMax: 5,
  },
  {
    name: "halves-forget-invalidations",
    rule: "§7 both halves have all stamps",
    at: "halves-know-stamps",
    change: dropped,
    scenarios: ["split-carries-all"],
    seedsMax: 5,
  },
  {
    name: "invalidation-misses-the-other-half",
    rule: "§9 a fan-out is done when acks cover all slots, each under the epoch that owned them",
    at: "invalidate-both-halves",
    change: valued("undefined"),
    scenarios: ["split-during-invalidation"],
    seedsMax: 5,
  },
];
