// Mutation tests for the invalidations that links repeat, and for the rules that keep regions
// consistent where links alone would not (PROTOCOL §20).

import { alwaysFalse, type Change, dropped, replaced, valued } from "./change.js";
import type { Mutant } from "./mutant.js";

type Row = readonly [at: string, change: Change, proof: string, rule: string];

const laneTest = "test/workers/link/lane.test.ts";

const rows: Readonly<Record<string, Row>> = {
  "link-drops-failed": ["link-retries", dropped, laneTest, "a failed request is retried"],
  "link-repeats-too-early": [
    "link-repeats-after-backlog",
    dropped,
    laneTest,
    "a backlog is repeated only after it has drained",
  ],
  "link-backlog-never-ends": [
    "link-repeats-in-rounds",
    replaced("continues = true", "closedAt = distantFuture"),
    laneTest,
    "a lasting backlog is repeated in rounds",
  ],
  "link-repeats-before-retry": [
    "link-round-awaits-retry",
    dropped,
    laneTest,
    "a round includes the retries of its requests",
  ],
  "link-confirms-before-repeat": [
    "link-confirms-after-repeat",
    valued("undefined"),
    "link-order-partition",
    "a backlog is confirmed only after its repeat",
  ],
  "link-ignores-backlog": [
    "link-notices-backlog",
    dropped,
    "link-order-burst",
    "invalidations that wait to be sent are a backlog",
  ],
  "link-ignores-delay": [
    "link-notices-delay",
    dropped,
    "link-order-partition",
    "a request that fails or is delayed begins a backlog",
  ],
  "link-ignores-release": [
    "link-release-is-backlog",
    dropped,
    laneTest,
    "invalidations that a replica releases together are a backlog",
  ],
  "link-ignores-late-source": [
    "link-notices-late-source",
    valued("undefined"),
    "link-order-restart",
    "logs that are read late are a backlog",
  ],
  "failover-keeps-ttl": [
    "failover-caps-ttl",
    valued("{ ttlMs: 3_600_000, graceMs, tags }"),
    "link-failover-lag",
    "a failed-over client caps the TTL of what it loads",
  ],
  "cap-stays-inside": [
    "cap-spreads-outward",
    valued("false"),
    "link-failover-lag",
    "a value that is built from a capped one is capped too",
  ],
  "link-withholds-cdc": [
    "link-forwards-cdc",
    alwaysFalse,
    "link-cdc-forwarded",
    "a region without an origin worker gets the invalidations of CDC",
  ],
  "link-duplicates-cdc": [
    "link-spares-cdc-target",
    valued("link !== selfLink"),
    "link-cdc-forwarded",
    "a region with an origin worker does not",
  ],
  "link-always-logs-cdc": [
    "link-logs-cdc-on-demand",
    alwaysFalse,
    "link-cdc-everywhere",
    "they are logged only if a link needs them",
  ],
  "link-forwards-cdc-flush": [
    "link-cdc-flush-is-gap",
    valued("target.tags"),
    "link-cdc-flush",
    "the flush of an origin worker is forwarded as a gap",
  ],
  "link-trusts-retired-cdc": [
    "link-retired-cdc-is-gap",
    dropped,
    "link-cdc-retired",
    "a region whose CDC job is forgotten gets a gap",
  ],
  "link-trusts-older-report": [
    "link-ignores-older-report",
    valued("true"),
    "test/workers/link/cdc-targets.test.ts",
    "a worker's outdated list of CDC jobs causes no gap",
  ],
  "link-confirms-one-way": [
    "one-way-link-is-missing",
    valued("[]"),
    "test/workers/link/one-way-links.test.ts",
    "a wait for all fails if the namespace is linked only towards this cluster",
  ],
  "wait-skips-absent-purger": [
    "absent-purger-is-missing",
    valued("[]"),
    "test/workers/purge/absent-purger.test.ts",
    "a wait for all fails while a registered purge worker is absent",
  ],
  "link-repeat-drops-write": [
    "link-repeat-spares-writes",
    alwaysFalse,
    "link-own-writes",
    "the repeat of a write spares written values",
  ],
  "link-repeat-spares-load": [
    "link-marks-loads",
    valued("false"),
    "link-own-writes",
    "the repeat of a write drops loaded values, with or without tags",
  ],
};

export const linkRepeatMutants: readonly Mutant[] = Object.entries(rows).map(
  ([name, [at, change, proof, rule]]) => {
    const killedBy = proof.endsWith(".test.ts")
      ? { test: proof }
      : { scenarios: [proof], seedsMax: 8 };
    return { name, rule: `§20 ${rule}`, at, change, ...killedBy };
  },
);
