// Mutation tests for the verification and repair of replicas (PROTOCOL §6.9).

import { alwaysFalse, dropped, whenTrueOnly, without } from "./change.js";
import type { Mutant } from "./mutant.js";

export const verificationMutants: readonly Mutant[] = [
  {
    name: "digest-counts-dead-items",
    rule: "§6.9 a digest omits the items that a replica has yet to free",
    at: "digest-omits-dead-items",
    change: dropped,
    test: "test/core/cache/range-digest.test.ts",
  },
  {
    name: "balancing-ignores-finding",
    rule: "§6.9 a failed verification pauses automatic balancing",
    at: "finding-pauses-balancing",
    change: alwaysFalse,
    scenarios: ["verify-pauses-balancing"],
    seedsMax: 3,
  },
  {
    name: "check-at-any-position",
    rule: "§6.9 a replica compares only at the primary's sequence",
    at: "check-needs-same-position",
    change: without(2, { of: 2 }),
    scenarios: ["verify-survives-lost-messages"],
    seedsMax: 3,
  },
  {
    name: "lost-check-is-forgotten",
    rule: "§6.9 a lost check is repeated",
    at: "lost-check-is-repeated",
    change: dropped,
    scenarios: ["verify-survives-lost-messages"],
    seedsMax: 3,
  },
  {
    name: "silence-is-equal",
    rule: "§6.9 silence never means equal",
    at: "silence-is-not-equal",
    change: whenTrueOnly,
    scenarios: ["verify-survives-lost-messages"],
    seedsMax: 3,
  },
  {
    name: "repair-keeps-items",
    rule: "§6.9 a repair reuses none of the replica's items",
    at: "repair-reuses-nothing",
    change: dropped,
    scenarios: ["verify-finds-damage"],
    seedsMax: 3,
  },
  {
    name: "repair-after-incomplete-pass",
    rule: "§6.9 a repair needs a complete pass",
    at: "repair-needs-complete-pass",
    change: dropped,
    scenarios: ["verify-survives-lost-messages"],
    seedsMax: 3,
  },
  {
    name: "repair-without-consent",
    rule: "§6.9 a repair discards protected items only on request",
    at: "repair-needs-consent",
    change: dropped,
    scenarios: ["repair-is-guarded"],
    seedsMax: 3,
  },
  {
    name: "repair-stops-writes",
    rule: "§6.9 a repair keeps min_in_sync",
    at: "repair-keeps-writes-available",
    change: dropped,
    scenarios: ["repair-is-guarded"],
    seedsMax: 3,
  },
  {
    name: "repair-after-outdated-pass",
    rule: "§6.9 a new epoch outdates a pass",
    at: "change-outdates-pass",
    change: dropped,
    scenarios: ["repair-is-guarded"],
    seedsMax: 3,
  },
];
