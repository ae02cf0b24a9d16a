// Mutation tests for changing the lease duration of a running cluster (PROTOCOL §4).

import { alwaysFalse, whenTrueOnly, without } from "./change.js";
import type { Mutant } from "./mutant.js";

export const leaseChangeMutants: readonly Mutant[] = [
  {
    name: "longer-lease-not-waited-for",
    rule: "§4 the takeover wait grows before a longer lease is granted",
    at: "failover-wait-rises-first",
    change: alwaysFalse,
    scenarios: ["lease-raised"],
    seedsMax: 5,
  },
  {
    name: "shorter-wait-at-once",
    rule: "§4 a shorter lease is granted before the takeover wait shrinks",
    at: "failover-wait-falls-last",
    change: whenTrueOnly,
    scenarios: ["lease-lowered"],
    seedsMax: 10,
  },
  {
    name: "healthy-judged-by-new-lease",
    rule: "§4 failure detection uses a new lease duration only once the node has received it",
    at: "silence-counts-again",
    change: alwaysFalse,
    scenarios: ["lease-lowered-under-the-healthy"],
    seedsMax: 10,
  },
  {
    name: "dead-node-unfenced",
    rule: "§4 only a heartbeat that is newer than the fence unfences a node",
    at: "return-follows-the-fence",
    change: without(3, { of: 3 }),
    scenarios: ["lease-raised-after-a-fence"],
    seedsMax: 3,
  },
];
