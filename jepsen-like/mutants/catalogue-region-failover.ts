// Mutation tests for a client's failover between linked clusters (PROTOCOL §20).

import { alwaysTrue, type Change, dropped, replaced, valued } from "./change.js";
import type { Mutant } from "./mutant.js";

type Row = readonly [name: string, at: string, change: Change, rule: string];

const byScenario: Readonly<Record<string, readonly Row[]>> = {
  "client-replays-reach-third-region": [
    [
      "client-replays-locally",
      "replay-reaches-other-regions",
      valued("true"),
      "links forward replayed invalidations",
    ],
  ],
  "client-repeats-changes": [
    ["client-reads-at-once", "failover-repeats-first", dropped, "a client replays before it reads"],
    [
      "client-overtakes-repetition",
      "failover-awaits-repetition",
      dropped,
      "calls wait for replayed invalidations in flight",
    ],
    [
      "client-repeats-once",
      "failover-retries-repetition",
      alwaysTrue,
      "a failed replay is retried",
    ],
    [
      "client-confirms-sets",
      "failover-confirms-forwarded",
      dropped,
      "a link confirms only what it forwards",
    ],
    [
      "client-confirms-later",
      "failover-confirms-earlier",
      dropped,
      "a link confirms nothing newer than its lag",
    ],
  ],
  "client-record-overflows": [
    [
      "client-ignores-overflow",
      "failover-notes-overflow",
      dropped,
      "an overflow degrades the namespace",
    ],
    [
      "client-reads-any-key",
      "only-renewed-keys-are-read",
      valued("[]"),
      "a degraded namespace serves only renewed keys",
    ],
  ],
  "client-fails-back": [
    [
      "client-returns-at-once",
      "failback-when-stable",
      valued("this.#servingSince"),
      "a client fails back only to a stable cluster",
    ],
    [
      "client-skips-barrier",
      "failback-after-barrier",
      alwaysTrue,
      "a client fails back only after a barrier",
    ],
  ],
  "client-trusts-lag": [
    [
      "link-proves-unreplicated",
      "link-proof-awaits-replication",
      alwaysTrue,
      "a link is not caught up with entries that it cannot read yet",
    ],
  ],
  "client-stays": [
    [
      "client-leaves-at-once",
      "failover-needs-outage",
      replaced("isLong && this.#failures > 1", "true"),
      "a short outage causes no failover",
    ],
  ],
};

const byTest: readonly Row[] = [
  [
    "client-trusts-old-renewal",
    "renewal-follows-the-overflow",
    alwaysTrue,
    "a renewal counts only if it is newer than the forgotten changes",
  ],
  [
    "client-keeps-renewals",
    "renewals-end-at-a-switch",
    dropped,
    "a renewal counts only in its own cluster",
  ],
  [
    "client-returns-to-empty-cluster",
    "rebuilt-cluster-is-awaited",
    valued("[]"),
    "a client returns to a rebuilt cluster only once its namespaces are linked",
  ],
];

const simulated: readonly Mutant[] = Object.entries(byScenario).flatMap(([scenario, rows]) =>
  rows.map(([name, at, change, rule]) => {
    return { name, rule: `§20 ${rule}`, at, change, scenarios: [scenario], seedsMax: 4 };
  }),
);

export const regionFailoverMutants: readonly Mutant[] = [
  ...simulated,
  ...byTest.map(([name, at, change, rule]) => {
    return { name, rule: `§20 ${rule}`, at, change, test: "test/sdk/region-failover.test.ts" };
  }),
];
