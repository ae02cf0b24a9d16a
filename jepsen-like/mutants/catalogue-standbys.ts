// Mutation tests for standbys (PROTOCOL §6.10).

import {
  alwaysFalse,
  alwaysTrue,
  type Change,
  dropped,
  replaced,
  valued,
  without,
} from "./change.js";
import type { Mutant } from "./mutant.js";

type Row = readonly [name: string, at: string, change: Change, rule: string];

const nothing = valued("[]");

const byScenario: Readonly<Record<string, readonly Row[]>> = {
  "standby-takes-over": [
    ["no-standby", "last-backup-stands-by", alwaysTrue, "the last backup becomes a standby"],
    ["notes-start-late", "notes-start-at-acked", valued("data.last"), "notes cover the stall"],
    [
      "notes-omit-sets",
      "sets-are-noted",
      valued('record.kind === "set" && !record.insync ? [] : [ofKey(record)]'),
      "asynchronous sets are noted",
    ],
    ["notes-omit-steps", "steps-are-noted", nothing, "atomic operations are noted"],
    ["notes-omit-tags", "tags-are-noted", nothing, "tag invalidations are noted"],
    [
      "standby-ignores-notes",
      "promoted-standby-logs-the-notes",
      replaced("takeover.records", "[]"),
      "a promoted standby logs the notes",
    ],
  ],
  "standby-drops-evicted": [
    ["notes-omit-evictions", "evictions-are-noted", nothing, "evictions are noted"],
  ],
  "standby-drops-expired": [
    ["standby-keeps-its-time", "standby-adopts-the-time", dropped, "the notes carry the time"],
  ],
  "standby-has-caught-up": [
    [
      "standby-drops-what-it-has",
      "applied-notes-are-ignored",
      replaced("note.sequence > this.keptThrough", "true"),
      "a standby ignores the notes of records that it has",
    ],
  ],
  "standby-was-primary": [
    [
      "standby-keeps-diverged-keys",
      "standby-drops-its-own-changes",
      dropped,
      "a standby drops the keys of its diverged records",
    ],
    [
      "standby-keeps-diverged-outcomes",
      "standby-drops-its-own-outcomes",
      dropped,
      "a standby discards the outcomes of its diverged writes",
    ],
  ],
  "standby-refuses-retries": [
    ["notes-omit-requests", "requests-are-noted", dropped, "each client's last request is noted"],
  ],
  "standby-lacks-in-sync-touch": [
    [
      "touch-is-not-in-sync",
      "touches-store-in-sync",
      replaced("return true", "return false"),
      "a renewed value counts as stored",
    ],
  ],
  "standby-misses-early-notes": [
    ["primary-hides-gap", "notes-admit-their-gaps", valued("this.acked"), "a batch names its base"],
    [
      "standby-crosses-gap",
      "standby-reaches-the-notes",
      without(2, { of: 2 }),
      "a standby needs every record that precedes the notes",
    ],
  ],
  "standby-misses-later-notes": [
    ["keeper-hides-gap", "keeper-admits-gaps", valued("before.base"), "a gap raises the base"],
  ],
  "standby-notes-overflow": [
    [
      "overflow-is-forgotten",
      "overflow-drops-the-namespace",
      dropped,
      "an overflow invalidates its namespace",
    ],
    [
      "overflow-is-promoted-at-once",
      "costly-promotion-awaits-the-primary",
      alwaysTrue,
      "after an overflow, the primary is awaited",
    ],
  ],
  "standby-lacks-in-sync-set": [
    [
      "in-sync-values-are-dropped-at-once",
      "in-sync-values-await-the-primary",
      dropped,
      "the primary of an in-sync value is awaited",
    ],
  ],
  "standby-keeps-sessions": [
    [
      "sessions-are-promoted-at-once",
      "standby-waits-for-unevictable",
      valued("!isReachable"),
      "the wait for unevictable items stays",
    ],
    ["standby-keeps-locks", "promotion-drops-locks", dropped, "a promotion drops locks"],
    [
      "standby-grants-lost-locks",
      "promotion-awaits-lost-locks",
      replaced("withLockWait(draft, promoted)", "promoted"),
      "a promoted standby waits for lost locks to expire",
    ],
  ],
  "standby-keeps-unchanged-queues": [
    ["standby-keeps-queues", "promotion-drops-queues", dropped, "a promotion drops changed queues"],
    [
      "standby-drops-every-queue",
      "promotion-keeps-untouched-slots",
      alwaysTrue,
      "a promotion keeps the queues of unchanged slots",
    ],
  ],
  "standby-drops-queues-after-a-tag": [
    [
      "tags-touch-no-slot",
      "keyless-note-touches-all-slots",
      dropped,
      "a note without a key touches every slot",
    ],
  ],
  "standby-keeps-queues-whole": [
    [
      "returning-primary-tears-queues",
      "returning-primary-tears-no-queue",
      alwaysTrue,
      "a returning primary invalidates no part of a queue",
    ],
  ],
  "standby-of-two-backups": [
    [
      "stalled-backup-keeps-notes",
      "lagging-node-keeps-no-notes",
      dropped,
      "an out-of-sync backup is the last choice of keeper",
    ],
  ],
  "standby-delays-a-split": [
    ["split-ends-standby", "split-awaits-the-standby", dropped, "a split waits for the standby"],
  ],
  "standby-follows-an-outage": [
    [
      "standby-trusts-any-outage",
      "standby-measures-interruptions",
      alwaysFalse,
      "a standby measures how long its shard was unavailable",
    ],
  ],
  "standby-promotion-is-a-gap": [
    ["promotion-streams-deletes", "promotion-is-a-gap", dropped, "subscribers get a gap"],
    ["promotion-spares-links", "promotion-is-a-link-gap", dropped, "linked clusters get a gap"],
  ],
  "standby-outlasts-its-primary": [
    [
      "returning-primary-flushes",
      "returning-primary-flushes-nothing",
      alwaysFalse,
      "a returning primary invalidates only keys",
    ],
  ],
  "standby-keeper-is-late": [
    [
      "keeper-is-not-awaited",
      "primary-awaits-the-keeper",
      valued("own"),
      "writes await the keeper",
    ],
    [
      "batches-skip-the-keeper",
      "standby-delays-batched-replies",
      without(3, { of: 3 }),
      "batched replies await the keeper",
    ],
    ["keeper-is-awaited-forever", "late-keeper-ends-standby", dropped, "the keeper has a deadline"],
    [
      "timeout-ends-standby",
      "late-keeper-ends-standby",
      replaced("this.#outbox.endStandby(this.#notes.standby)", "this.#notes = undefined"),
      "only a committed entry ends the wait for the keeper",
    ],
  ],
  "standby-keeper-dies": [
    [
      "fenced-keeper-is-awaited",
      "fenced-keeper-ends-standby",
      valued("undefined"),
      "the keeper's fence ends the standby",
    ],
  ],
  "standby-ends-with-its-epoch": [
    ["standby-outlives-epoch", "new-epoch-ends-standby", dropped, "a begun split ends the standby"],
  ],
  "standby-outlasts-an-aborted-handover": [
    [
      "abort-ends-standby",
      "aborted-handover-keeps-standby",
      valued("false"),
      "an aborted handover keeps the standby",
    ],
  ],
  "standby-spares-journals": [
    [
      "journals-get-standby",
      "journaled-shard-has-no-standby",
      alwaysTrue,
      "a shard with durable data gets no standby",
    ],
  ],
  "standby-seals-the-notes": [
    ["notes-stay-open", "fetched-notes-are-sealed", dropped, "fetching the notes seals them"],
  ],
  "standby-yields-to-its-primary": [
    [
      "sealed-standby-remains",
      "returned-primary-ends-standby",
      dropped,
      "the primary's return ends the standby",
    ],
  ],
  "standby-proposal-is-late": [
    [
      "late-proposal-promotes",
      "promotion-names-its-standby",
      replaced("applyIfCurrent(item.expect", "shard(item.expect.shard"),
      "a proposal counts only for its own standby",
    ],
  ],
  "standby-is-resynchronizing": [
    [
      "incomplete-standby-takes-over",
      "standby-is-complete",
      valued('"fetching"'),
      "only a complete standby takes over",
    ],
  ],
  "standby-ignores-its-primary": [
    [
      "standby-resynchronizes",
      "takeover-freezes-the-replica",
      dropped,
      "a standby that takes over begins no resynchronization",
    ],
  ],
  "standby-precedes-cold-start": [
    [
      "cold-start-overtakes-standby",
      "cold-start-awaits-the-standby",
      dropped,
      "a cold start waits for the standby",
    ],
  ],
  "standby-restarts-when-promoted": [
    [
      "standby-serves-without-notes",
      "promotion-without-notes-drops-all",
      dropped,
      "without its notes, a promoted standby drops everything",
    ],
    [
      "standby-without-notes-keeps-outcomes",
      "promotion-without-notes-drops-outcomes",
      dropped,
      "without its notes, a promoted standby discards all outcomes",
    ],
  ],
};

export const standbyMutants: readonly Mutant[] = [
  ...Object.entries(byScenario).flatMap(([scenario, rows]) =>
    rows.map(([name, at, change, rule]) => {
      return { name, rule: `§6.10 ${rule}`, at, change, scenarios: [scenario], seedsMax: 2 };
    }),
  ),
  {
    name: "any-process-keeps-notes",
    rule: "§6.10 only the keeper's own process responds",
    at: "only-the-keeper-responds",
    change: alwaysTrue,
    test: "test/driver/note-calls.test.ts",
  },
];
