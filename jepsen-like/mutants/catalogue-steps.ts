// Mutation tests for atomic operations and key scans (PROTOCOL §16, §9).

import { dropped, replaced } from "./change.js";
import type { Mutant } from "./mutant.js";

/** Mutants of steps and scans. */
export const stepMutants: readonly Mutant[] = [
  {
    name: "group-applied-in-part",
    rule: "§16 a copy applies a group whole or not at all",
    at: "group-fits-whole",
    change: dropped,
    test: "test/cache/write/steps.test.ts",
  },
  {
    name: "step-forgotten",
    rule: "§16 a step's outcome is in its record, so that a retry after a failover finds it",
    at: "step-is-remembered",
    change: dropped,
    scenarios: ["step-repeated"],
    seedsMax: 3,
  },
  {
    name: "rewind-forgets-a-group",
    rule: "§16 a copy that gives up a step asks for all its keys",
    at: "rewind-names-whole-group",
    change: replaced("recordsIn(entry.record)", "[entry.record]"),
    scenarios: ["step-rewound"],
    seedsMax: 3,
  },
  {
    name: "rewind-forgets-pages",
    rule: "§18 a copy that gives up a step asks for all pages that it changed",
    at: "rewind-names-pages",
    change: dropped,
    scenarios: ["pages-rewound"],
    seedsMax: 3,
  },
  {
    name: "kept-pages-freed-for-a-lost-delete",
    rule: "§18 pages that a copy takes back wait for their item, whatever became of it there",
    at: "kept-pages-await-their-item",
    change: replaced("isContinued && ", ""),
    test: "test/cache/pages.test.ts",
  },
  {
    name: "pages-freed-at-once",
    rule: "§18 pages are freed only when nobody can take back the record that removed their item",
    at: "pages-outlive-their-item",
    change: dropped,
    scenarios: ["pages-kept-for-return"],
    seedsMax: 3,
  },
  {
    name: "step-reveals-unacked",
    rule: "§16 a step is answered when what it read is acknowledged, too",
    at: "step-waits-for-what-it-read",
    change: replaced("evaluation.step?.reveals ?? 0", "0"),
    scenarios: ["step-reads-unacked"],
    seedsMax: 3,
  },
  {
    name: "wait-stays-behind",
    rule: "§16 who waits at a primary is served by the next one",
    at: "waits-end-with-epoch",
    change: dropped,
    scenarios: ["wait-goes-with-its-shard"],
    seedsMax: 3,
  },
  {
    name: "last-come-first-served",
    rule: "§16 who has waited longest is served first, whichever primary it was at",
    at: "first-come-first-served",
    change: dropped,
    test: "test/driver/shard/shard-waits.test.ts",
  },
  {
    name: "gone-caller-takes",
    rule: "§16 a caller that has left takes nothing",
    at: "who-left-takes-nothing",
    change: replaced("hasLeft(one)", "false"),
    test: "test/driver/shard/shard-waits.test.ts",
  },
  {
    name: "gone-caller-is-sent-on",
    rule: "§16 a caller that leaves during a failover takes nothing from the next primary",
    at: "who-left-is-not-sent-on",
    change: dropped,
    test: "test/service/parked-requests.test.ts",
  },
  {
    name: "scan-reveals-unacked",
    rule: "§9 a scan reveals only keys whose in-sync writes are acknowledged",
    at: "scan-waits-for-copies",
    change: dropped,
    scenarios: ["scan-reads-unacked"],
    seedsMax: 3,
  },
  {
    name: "near-cache-hears-half-a-step",
    rule: "§16 near caches hear of all changes of a step at once",
    at: "near-hears-whole-step",
    change: replaced("recordsIn(", "Array.of("),
    test: "test/service/invalidation/subscriptions.test.ts",
  },
];
