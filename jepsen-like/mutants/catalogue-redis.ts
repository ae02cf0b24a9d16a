// Mutants of the Redis engine (PROTOCOL §16, §18).

import { dropped, replaced, whenTrueOnly } from "./change.js";
import type { Mutant } from "./mutant.js";

export const redisMutants: readonly Mutant[] = [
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
