// Mutation tests for values that are built from other cached values (PROTOCOL §C4).

import { alwaysFalse, dropped, valued } from "./change.js";
import type { Mutant } from "./mutant.js";

const sdkTest = "test/sdk/load/nested-loads.test.ts";

export const nestedLoadMutants: readonly Mutant[] = [
  {
    name: "nested-read-unrecorded",
    rule: "PROTOCOL §C4 a loader's read makes its fill derived",
    at: "read-makes-derived",
    change: alwaysFalse,
    test: sdkTest,
  },
  {
    name: "nested-get-from-near-cache",
    rule: "PROTOCOL §C4 a tagged loader's plain reads go to the primary",
    at: "nested-get-reads-primary",
    change: alwaysFalse,
    test: sdkTest,
  },
  {
    name: "nested-get-trusts-near-cache",
    rule: "PROTOCOL §C4 a near cache's value is a stale input",
    at: "weak-get-is-stale-input",
    change: dropped,
    test: sdkTest,
  },
  {
    name: "nested-load-without-fallback",
    rule: "PROTOCOL §C4 a nested load prefers the primary, within a time limit",
    at: "nested-load-reads-primary",
    change: alwaysFalse,
    test: sdkTest,
  },
  {
    name: "nested-load-takes-stale",
    rule: "PROTOCOL §C4 a nested load waits for its own refresh",
    at: "nested-load-awaits-refresh",
    change: valued("settings.softMs"),
    test: sdkTest,
  },
  {
    name: "nested-load-ignores-refresh",
    rule: "PROTOCOL §C4 a nested load waits for another caller's refresh",
    at: "nested-load-awaits-others",
    change: alwaysFalse,
    test: sdkTest,
  },
  {
    name: "nested-stale-input-stored",
    rule: "PROTOCOL §C4 a tagged value with a stale input is not stored",
    at: "stale-input-is-not-stored",
    change: alwaysFalse,
    test: sdkTest,
  },
  {
    name: "nested-staleness-stays-inside",
    rule: "PROTOCOL §C4 a stale input affects all enclosing loads",
    at: "staleness-spreads-outward",
    change: dropped,
    test: sdkTest,
  },
  {
    name: "nested-staleness-misses-joiners",
    rule: "PROTOCOL §C4 a stale input affects all callers that share the load",
    at: "staleness-reaches-joiners",
    change: alwaysFalse,
    test: sdkTest,
  },
  {
    name: "nested-fallback-trusted",
    rule: "PROTOCOL §C4 a value loaded without the cache is a stale input",
    at: "fallback-is-stale-input",
    change: dropped,
    test: sdkTest,
  },
  {
    name: "nested-fill-without-lease",
    rule: "PROTOCOL §C4 a derived value is stored only with a lease",
    at: "derived-needs-lease",
    change: alwaysFalse,
    test: sdkTest,
  },
];
