// Mutation tests for rolling upgrades (PROTOCOL §2): which nodes must support the next cluster
// version before it is enabled, and that no node receives entries that it cannot decode. Also
// for the migration, before which nothing else may happen.

import { alwaysFalse, alwaysTrue, replaced, without } from "./change.js";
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
    rule: "§2 cluster version: no node receives entries that it cannot decode",
    at: "log-for-readers",
    change: alwaysTrue,
    scenarios: ["upgrade-meets-who-goes-back", "upgrade-withdrawn"],
    seedsMax: 10,
  },
  {
    name: "registration-precedes-migration",
    rule: "§2 migration: the leader accepts no command before it",
    at: "commands-await-migration",
    change: alwaysFalse,
    scenarios: ["migration-without-a-node"],
    seedsMax: 3,
  },
  {
    name: "registration-precedes-replay",
    rule: "§2 migration: a leader that has not applied its log accepts no command",
    at: "commands-await-migration",
    change: replaced(
      "machine.version <",
      "machine.state.clusterId !== undefined && machine.version <",
    ),
    scenarios: ["migration-races-replay"],
    seedsMax: 3,
  },
  {
    name: "coordinator-precedes-migration",
    rule: "§2 migration: the leader fences no node before it",
    at: "coordinator-awaits-migration",
    change: without(2, { of: 2 }),
    scenarios: ["migration-without-a-node"],
    seedsMax: 3,
  },
  {
    name: "migration-outruns-old-nodes",
    rule: "§2 migration: an older member gets the time to make itself known",
    at: "migration-awaits-old-nodes",
    change: alwaysFalse,
    scenarios: ["migration-beside-older-learners"],
    seedsMax: 3,
  },
  {
    name: "migration-ignores-old-member",
    rule: "§2 migration: a node that meets an older member exits",
    at: "old-member-stops-migration",
    change: alwaysFalse,
    scenarios: ["migration-beside-older-learners"],
    seedsMax: 3,
  },
];
