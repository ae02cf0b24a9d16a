// Mutants of the rules that keep start-up flags and recoveries from splitting a cluster.

import { alwaysFalse, alwaysTrue, dropped, valued } from "./change.js";
import type { Mutant } from "./mutant.js";

export const identityMutants: readonly Mutant[] = [
  {
    name: "flags-replace-voters",
    rule: "§3 R13",
    at: "member-keeps-its-voters",
    change: valued("{ voters: configured.length > 0 ? configured : voters }"),
    scenarios: ["restart-without-voters", "swarm"],
    seedsMax: 5,
  },
  {
    name: "flags-replace-node-id",
    rule: "§3 R13",
    at: "member-keeps-its-id",
    change: alwaysTrue,
    scenarios: ["restart-under-another-id"],
    seedsMax: 5,
  },
  {
    name: "overwritten-voters-are-trusted",
    rule: "§3 R13",
    at: "overwritten-voters-are-not-used",
    change: alwaysFalse,
    scenarios: ["restart-with-overwritten-voters"],
    seedsMax: 5,
  },
  {
    name: "unknown-voters-are-compacted",
    rule: "§3 R13",
    at: "unknown-voters-are-not-compacted",
    change: dropped,
    scenarios: ["restart-with-overwritten-voters"],
    seedsMax: 5,
  },
  {
    name: "forked-log-starts",
    rule: "§3 R13",
    at: "forked-log-is-refused",
    change: alwaysFalse,
    test: "test/driver/raft/start-decision.test.ts",
  },
  {
    name: "missing-flags-end-agreement",
    rule: "§3 R13",
    at: "agreement-outlasts-flags",
    change: alwaysFalse,
    test: "test/driver/raft/start-decision.test.ts",
  },
  {
    name: "sole-founder-follows",
    rule: "§3 R13",
    at: "sole-founder-follows-nobody",
    change: dropped,
    scenarios: ["emptied-node-without-flags"],
    seedsMax: 5,
  },
  {
    name: "bootstrap-beside-a-member",
    rule: "§3 R13",
    at: "no-bootstrap-beside-a-member",
    change: alwaysTrue,
    scenarios: ["new-voters-beside-a-member"],
    seedsMax: 5,
  },
  {
    name: "replaced-cluster-serves",
    rule: "§11 a replaced cluster stops",
    at: "successor-stops-old-cluster",
    change: alwaysFalse,
    scenarios: ["recovery-old-quorum"],
    seedsMax: 5,
  },
  {
    name: "replaced-quorum-is-removed",
    rule: "§11 a replaced cluster keeps its data",
    at: "superseded-quorum-is-not-removed",
    change: dropped,
    scenarios: ["recovery-old-quorum"],
    seedsMax: 5,
  },
  {
    name: "rehearsal-stops-production",
    rule: "§11 only a node's own dial counts",
    at: "only-own-dial-supersedes",
    change: dropped,
    test: "test/driver/foreign-clusters.test.ts",
  },
];
