// Mutation tests for the isolation of transactions across slots (PROTOCOL §16).

import { alwaysFalse, alwaysTrue, type Change, dropped, valued, without } from "./change.js";
import type { Mutant } from "./mutant.js";

/** A row without a fault of `redis-transactions` is detected by the unit test. */
type Row = readonly [at: string, change: Change, rule: string, fault?: string];

const rows: Readonly<Record<string, Row>> = {
  "held-key-is-taken-again": [
    "held-key-is-not-taken",
    valued("hold === undefined"),
    "a transaction runs only once it holds all its keys",
    "none",
  ],
  "opposite-transactions-deadlock": [
    "transaction-holds-in-key-order",
    valued("[...byName.keys()]"),
    "transactions take their holds in key order",
    "none",
  ],
  "waiter-keeps-later-keys": [
    "waiter-drops-later-keys",
    dropped,
    "a transaction that waits for a key holds no later one",
    "none",
  ],
  "transaction-reads-held-key": [
    "transaction-awaits-held-key",
    dropped,
    "a transaction on one slot waits for the held keys that it reads",
  ],
  "write-reads-held-key": [
    "write-awaits-key-it-reads",
    alwaysFalse,
    "a write waits for the held keys that it reads",
  ],
  "pipeline-overtakes-holder": [
    "holder-is-not-queued",
    without(2, { of: 2 }),
    "a connection's next request waits for its transaction across slots",
    "none",
  ],
  "transaction-outlasts-holds": [
    "transaction-renews-holds",
    dropped,
    "a running transaction renews its holds",
  ],
  "lost-hold-succeeds": ["lost-hold-fails-exec", alwaysTrue, "EXEC fails if a hold was lost"],
  "interrupted-transaction-succeeds": [
    "failed-slot-fails-exec",
    dropped,
    "EXEC fails if a failure has interrupted it",
  ],
  "restored-hold-counts": [
    "restored-hold-is-lost",
    without(1, { of: 2 }),
    "a hold that a delayed request restores counts as lost",
  ],
  "repeated-release-fails": [
    "repeated-release-succeeds",
    dropped,
    "a repeated release gets the first one's result",
    "lost-replies",
  ],
  "handover-ends-transactions": [
    "handover-awaits-transactions",
    alwaysFalse,
    "a handover waits for the transactions on its shard",
    "reshard",
  ],
};

export const transactionMutants: readonly Mutant[] = Object.entries(rows).map(
  ([name, [at, change, rule, fault]]) => ({
    name,
    rule: `§16 ${rule}`,
    at,
    change,
    ...(fault === undefined
      ? { test: "test/api/resp/transaction-holds.test.ts" }
      : { scenarios: [`redis-transactions:${fault}`], seedsMax: 6 }),
  }),
);
