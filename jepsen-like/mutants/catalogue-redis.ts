// Mutation tests for the Redis engine (PROTOCOL §16, §18).

import { dropped, replaced, valued, whenTrueOnly } from "./change.js";
import type { Mutant } from "./mutant.js";

export const redisMutants: readonly Mutant[] = [
  {
    name: "long-step-commits-stale-reads",
    rule: "§16 a long operation commits only if what it has read is unchanged",
    at: "long-step-validates-reads",
    change: dropped,
    scenarios: ["long-step-validated"],
    seedsMax: 3,
  },
  {
    name: "long-step-starves",
    rule: "§16 writes to the keys of a long operation wait for it",
    at: "long-step-locks-keys",
    change: valued("false"),
    scenarios: ["long-step-contended"],
    seedsMax: 3,
  },
  {
    name: "long-step-outlives-epoch",
    rule: "§16 a long operation ends with its primary's epoch",
    at: "long-steps-end-with-epoch",
    change: dropped,
    scenarios: ["long-step-through-split"],
    seedsMax: 3,
  },
  {
    name: "queued-steps-overtake",
    rule: "§16 a queued step starts after its predecessor has a response",
    at: "queue-runs-one-at-a-time",
    change: dropped,
    scenarios: ["queued-steps-in-order"],
    seedsMax: 3,
  },
  {
    name: "batch-without-identities",
    rule: "§16 a repeated batch takes effect once",
    at: "batch-has-identities",
    change: dropped,
    scenarios: ["queued-steps-in-order"],
    seedsMax: 3,
  },
  {
    name: "failed-script-keeps-its-writes",
    rule: "§16 a script that fails has no effect, and the rest of its transaction runs once",
    at: "failed-script-is-undone",
    change: dropped,
    scenarios: ["redis-through-changes"],
    seedsMax: 3,
  },
  {
    name: "rejection-is-a-reply",
    rule: "§16 a rejection that Redis would not make undoes the whole step",
    at: "own-limit-undoes-step",
    change: whenTrueOnly,
    scenarios: ["redis-through-changes"],
    seedsMax: 3,
  },
  {
    name: "item-forgets-its-pages",
    rule: "§18 whoever changes pages also writes their item with them",
    at: "pages-are-written-with-their-item",
    change: replaced(", pages: trees.pages", ""),
    scenarios: ["redis-through-changes"],
    seedsMax: 3,
  },
  {
    name: "group-delivers-again",
    rule: "§16 a consumer group gets each new entry once",
    at: "group-delivers-once",
    change: dropped,
    scenarios: ["redis-through-changes"],
    seedsMax: 3,
  },
  {
    name: "blocking-pop-returns-at-once",
    rule: "§16 a blocking pop that finds nothing waits for its keys",
    at: "blocking-pop-waits",
    change: dropped,
    scenarios: ["wait-goes-with-its-shard"],
    seedsMax: 3,
  },
];
