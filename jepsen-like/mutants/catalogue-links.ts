// Mutation tests for forwarding invalidations between clusters (PROTOCOL §20).

import {
  alwaysFalse,
  alwaysTrue,
  type Change,
  dropped,
  precededBy,
  replaced,
  valued,
} from "./change.js";
import type { Mutant } from "./mutant.js";

type Row = readonly [at: string, change: Change, scenario: string, rule: string];

const rows: Readonly<Record<string, Row>> = {
  "link-echoes": ["link-no-echo", dropped, "link-delivers", "linked changes are not forwarded"],
  "link-sends-fills": ["link-fills-stay", dropped, "link-delivers", "fills are not sent"],
  "link-omits-writes": ["link-sends-writes", alwaysTrue, "link-delivers", "`writes` sends sets"],
  "link-omits-absent-keys": [
    "link-sends-absent",
    precededBy("if (!evaluation.existed) request = { ...request, local: true };"),
    "link-delivers",
    "a delete is sent even if the source lacks the key",
  ],
  "link-merges-in-flight": [
    "link-sends-again",
    precededBy(
      "if ([...this.#inFlight.keys()].some((one) => one.names[0] === names.names[0])) return;",
    ),
    "link-in-flight",
    "a name that arrives during its own delivery is sent again",
  ],
  "link-drops-rejected": [
    "link-keeps-rejected",
    dropped,
    "link-rejected",
    "a rejected request is retried",
  ],
  "link-confirms-rejected": [
    "link-rejected-is-missing",
    dropped,
    "link-rejected",
    "a position does not confirm a rejected namespace",
  ],
  "link-confirms-skipped": [
    "link-skipped-is-missing",
    dropped,
    "link-flush-during-import",
    "a skipped flush completes no receipt",
  ],
  "link-confirms-spared": [
    "link-spared-is-missing",
    dropped,
    "link-gap-during-wait",
    "a gap that spares items completes no receipt",
  ],
  "link-confirms-early": [
    "link-confirms-after-receipt",
    dropped,
    "link-partition",
    "a link confirms only after the target's receipt",
  ],
  "link-saves-read-position": [
    "link-saves-backlog",
    valued("[]"),
    "link-killed-in-partition",
    "a position is saved with the unconfirmed invalidations before it",
  ],
  "link-forgets-backlog": [
    "link-resumes-backlog",
    dropped,
    "link-killed-in-partition",
    "a restarted worker delivers its predecessor's backlog",
  ],
  "link-overflow-dropped": [
    "link-overflow-is-whole",
    dropped,
    "link-partition",
    "a backlog overflow invalidates the whole namespace",
  ],
  "link-ignores-replay": [
    "link-waits-for-replay",
    valued("-1"),
    "link-lagging-replica",
    "a link invalidates after the target's database replicas have the change",
  ],
  "link-first-replica-only": [
    "link-every-replica",
    valued("this.#held.slice(0, 1)"),
    "link-lagging-replica",
    "a link waits for every database replica",
  ],
  "link-whole-skips-replicas": [
    "link-replicas-gate",
    replaced("this.#gate", 'if (names.kind !== "whole") this.#gate'),
    "link-lagging-replica",
    "invalidations of whole namespaces wait for replicas too",
  ],
  "link-region-ignores-self": [
    "link-region-awaits-self",
    valued("[]"),
    "link-lagging-replica",
    "`wait: region` includes the region's own database replicas",
  ],
  "link-position-too-early": [
    "link-position-after-batch",
    precededBy(
      "for (const one of this.#open.batches()) this.#closed?.add(one); " +
        "this.#open = new NameSet(this.#bytesMax);",
    ),
    "link-position",
    "the database's position is read after the batch is closed",
  ],
  "link-absent-confirms": [
    "link-absent-is-missing",
    replaced("return false", "return true"),
    "link-resharding",
    "a link without a worker does not confirm",
  ],
  "link-log-lost-in-split": [
    "halves-know-link-log",
    dropped,
    "link-resharding",
    "both halves of a split inherit the link log",
  ],
  "link-log-lost-in-move": [
    "tables-link-log",
    dropped,
    "link-resharding",
    "a new replica receives the link log",
  ],
  "link-freed-id-is-gap": [
    "link-split-keeps-history",
    valued("false"),
    "link-split-after-merge",
    "a split that reuses a shard id causes no gap",
  ],
  "link-stops-at-link-record": [
    "link-position-covers-change",
    valued("false"),
    "link-long-key",
    "a worker's position passes the change that follows a link record",
  ],
  "link-allows-merges": [
    "link-refuses-merges",
    alwaysFalse,
    "link-resharding",
    "a linked cluster does not merge shards",
  ],
  "link-reads-unacknowledged": [
    "link-reads-acknowledged",
    valued("replica.last()"),
    "link-failover",
    "a link reads only acknowledged records",
  ],
  "link-ignores-cold-start": [
    "link-lost-history-is-gap",
    alwaysTrue,
    "link-cold-start",
    "a source that restarted empty is a gap",
  ],
  "link-gap-sends-nothing": [
    "link-gap-is-whole",
    valued("[]"),
    "link-cold-start",
    "a gap invalidates the namespaces concerned",
  ],
  "link-trusts-no-position": [
    "link-log-proves-completeness",
    alwaysTrue,
    "link-no-state",
    "a start without a position is a gap if the shard has lost data",
  ],
  "link-new-is-gap": [
    "link-log-proves-completeness",
    alwaysFalse,
    "link-new-region",
    "a complete log needs no gap",
  ],
  "link-forgets-positions": [
    "link-stores-positions",
    dropped,
    "link-replaced-worker",
    "shards store the delivered positions",
  ],
  "link-ignores-stored": [
    "link-resumes-stored",
    valued("undefined"),
    "link-replaced-worker",
    "a new worker resumes at the stored position",
  ],
  "link-stores-past-rejected": [
    "link-position-stops-at-rejected",
    valued("report.sequence"),
    "link-replaced-while-rejected",
    "a stored position never passes a rejected entry",
  ],
  "link-gap-for-all": [
    "link-floor-by-namespace",
    alwaysTrue,
    "link-gap-of-one-namespace",
    "a gap spares namespaces that lost no entry",
  ],
  "link-gap-flushes": [
    "gap-spares-unevictable",
    dropped,
    "link-gap-spares",
    "a gap spares unevictable items",
  ],
  "link-gap-spares-all": [
    "gap-kills-expiring",
    dropped,
    "link-gap-spares",
    "a gap removes the items with a TTL",
  ],
  "link-outage-flushes": [
    "link-outage-is-gap",
    replaced("gap: true", "gap: false"),
    "link-gap-spares",
    "an outage of the source spares unevictable items too",
  ],
  "link-spared-dies": [
    "spared-survives-expire",
    alwaysFalse,
    "link-gap-spares",
    "a spared item survives getting a TTL",
  ],
  "link-trusts-rebuilt": [
    "link-rebuilt-source-is-gap",
    alwaysFalse,
    "link-rebuilt-source",
    "a rebuilt source is a gap",
  ],
  "link-renews-freely": [
    "link-bounds-renewals",
    alwaysTrue,
    "link-renewals",
    "a late link limits renewals",
  ],
  "link-never-renews": [
    "link-caught-up-allows-renewals",
    valued("state.writtenAt(item)"),
    "link-renewals",
    "a link that catches up allows renewals",
  ],
  "link-alive-is-caught-up": [
    "link-heartbeat-claims-caught-up",
    valued("0"),
    "link-renewals",
    "a heartbeat claims only what is delivered",
  ],
  "link-rejected-is-caught-up": [
    "link-rejected-is-behind",
    valued("writable"),
    "link-renewals",
    "a rejected namespace is not caught up",
  ],
  "link-unknown-is-caught-up": [
    "link-unknown-lag-is-infinite",
    replaced("Number.POSITIVE_INFINITY", "0"),
    "link-renewals",
    "a node without a heartbeat limits renewals",
  ],
  "link-log-without-floor": [
    "link-log-has-a-floor",
    dropped,
    "link-log-overflow",
    "invalidations that left the link log are a gap",
  ],
};

export const linkMutants: readonly Mutant[] = Object.entries(rows).map(
  ([name, [at, change, scenario, rule]]) => {
    return { name, rule: `§20 ${rule}`, at, change, scenarios: [scenario], seedsMax: 4 };
  },
);
