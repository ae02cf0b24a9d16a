// Mutation tests for the rules that keep a slow node or an overload from becoming an outage.

import { alwaysFalse, alwaysTrue, dropped, valued } from "./change.js";
import type { Mutant } from "./mutant.js";

export const overloadMutants: readonly Mutant[] = [
  {
    name: "rebuild-evicts",
    rule: "§6.8 a rebuild that would evict waits for the absent node",
    at: "rebuild-evicts-nothing",
    change: alwaysTrue,
    scenarios: ["full-cache-outlasts-an-absence"],
    seedsMax: 3,
  },
  {
    name: "unevictable-rebuild-waits",
    rule: "§6.8 a shard with unevictable items is rebuilt at once",
    at: "unevictable-is-rebuilt-at-once",
    change: dropped,
    scenarios: ["full-cache-with-sessions"],
    seedsMax: 3,
  },
  {
    name: "unevictable-starts-cold",
    rule: "§6.7 a shard that may hold unevictable items waits for recovery_timeout",
    at: "unevictable-is-awaited",
    change: alwaysFalse,
    scenarios: ["last-replica-of-sessions-stalls"],
    seedsMax: 3,
  },
  {
    name: "votes-stay-in-one-zone",
    rule: "§3 R11 voters are spread evenly across zones",
    at: "votes-leave-crowded-zones",
    change: valued("homeSwap"),
    scenarios: ["voters-begin-in-one-zone"],
    seedsMax: 3,
  },
  {
    name: "four-voters-stay",
    rule: "§3 R11 an even group sheds the vote that makes it depend on one zone",
    at: "surplus-vote-is-dropped",
    change: valued("swap?.remove"),
    scenarios: ["four-voters-in-three-zones"],
    seedsMax: 3,
  },
  {
    name: "idle-namespace-keeps-its-share",
    rule: "§C2 an idle namespace releases its memory",
    at: "idle-namespace-pays",
    change: valued("weight > 0"),
    scenarios: ["sessions-beside-a-scan"],
    seedsMax: 3,
  },
  {
    name: "outrun-backup-stays-in-sync",
    rule: "§5 a backup leaves the in-sync set if writers do not slow down for it",
    at: "outrun-backup-leaves",
    change: alwaysFalse,
    scenarios: ["writers-do-not-slow-down"],
    seedsMax: 3,
  },
  {
    name: "writers-ignore-a-slow-backup",
    rule: "§5 a slow backup slows asynchronous writers down",
    at: "slow-backup-slows-writers",
    change: alwaysTrue,
    scenarios: ["writers-outrun-a-backup"],
    seedsMax: 3,
  },
];
