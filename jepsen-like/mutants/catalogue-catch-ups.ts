// Mutants of the rules that make a replica an exact copy once it has caught up.

import { dropped, without } from "./change.js";
import type { Mutant } from "./mutant.js";

export const catchUpMutants: readonly Mutant[] = [
  {
    name: "scan-resumed-across-a-split",
    rule: "§7 a replica that is split during its scan starts again",
    at: "split-restarts-the-scan",
    change: dropped,
    scenarios: ["split-restarts-the-scan"],
    seedsMax: 5,
  },
  {
    name: "restored-store-at-sequence-zero",
    rule: "§18 a rewind after a restart keeps the pages that it does not fetch",
    at: "complete-store-knows-its-sequence",
    change: dropped,
    scenarios: ["rewind-after-restart-keeps-pages"],
    seedsMax: 5,
  },
  {
    name: "rewind-over-lost-dirty-state",
    rule: "§6.5 a replica that lost a change of a write-behind key resynchronizes",
    at: "rewind-avoids-dirty-state",
    change: without(1, { of: 2 }),
    scenarios: ["rewind-keeps-unflushed-items"],
    seedsMax: 5,
  },
  {
    name: "rewind-replays-clean",
    rule: "§6.5 a rewind replays no write-behind flush against abandoned invalidations",
    at: "rewind-avoids-dirty-state",
    change: without(2, { of: 2 }),
    scenarios: ["rewind-undoes-lost-flush"],
    seedsMax: 5,
  },
  {
    name: "policy-change-revives-locks",
    rule: "§17 a change of the eviction policy neither revives nor removes a flushed lock",
    at: "policy-change-settles-flushes",
    change: dropped,
    scenarios: ["policy-change-revives-no-lock"],
    seedsMax: 5,
  },
];
