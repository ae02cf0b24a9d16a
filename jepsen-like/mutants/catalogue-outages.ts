// Mutants of the rules for outages that outlast a failover.

import { alwaysFalse, alwaysTrue, dropped, replaced } from "./change.js";
import type { Mutant } from "./mutant.js";

export const outageMutants: readonly Mutant[] = [
  {
    name: "outage-waits",
    rule: "§5 requests for an unavailable shard fail at once",
    at: "outage-fails-fast",
    change: alwaysFalse,
    scenarios: ["outage-without-quorum"],
    seedsMax: 3,
  },
  {
    name: "failover-fails-fast",
    rule: "§5 a failover is waited out",
    at: "failover-is-no-outage",
    change: replaced("this.#thresholdMs()", "0"),
    scenarios: ["outage-without-quorum"],
    seedsMax: 3,
  },
  {
    name: "patient-caller-fails-fast",
    rule: "§5 patient callers wait during an outage",
    at: "patient-caller-waits",
    change: alwaysTrue,
    scenarios: ["outage-without-quorum"],
    seedsMax: 3,
  },
  {
    name: "outage-without-probes",
    rule: "§5 a primary that responds to probes is available",
    at: "suspect-primary-is-probed",
    change: dropped,
    scenarios: ["outage-of-one-lease"],
    seedsMax: 3,
  },
  {
    name: "lost-home-stops-reads",
    rule: "§13 a lost home region is like a partition",
    at: "lost-home-is-a-partition",
    change: alwaysFalse,
    scenarios: ["outage-of-home"],
    seedsMax: 3,
  },
  {
    name: "hang-stays-trusted",
    rule: "§12 a long hang makes items stale",
    at: "long-hang-is-distrusted",
    change: dropped,
    scenarios: ["outage-hang-of-all"],
    seedsMax: 3,
  },
  {
    name: "successor-forgets-hang",
    rule: "§12 backups remember an interruption",
    at: "successor-remembers-hang",
    change: alwaysTrue,
    scenarios: ["outage-then-failover"],
    seedsMax: 3,
  },
  {
    name: "lone-hang-distrusts",
    rule: "§12 the hang of one node is no outage",
    at: "lone-hang-is-no-outage",
    change: dropped,
    scenarios: ["outage-hang-of-one"],
    seedsMax: 3,
  },
  {
    name: "late-tag-removes-data",
    rule: "§14 a late tag invalidation spares only copies",
    at: "late-tag-spares-only-copies",
    change: dropped,
    scenarios: ["outage-late-invalidations"],
    seedsMax: 3,
  },
];
