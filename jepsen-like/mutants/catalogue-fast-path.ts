// Mutation tests for the fast path of simple gets and sets (PROTOCOL §4, §5), which enforces some
// protocol rules itself.

import { alwaysFalse, alwaysTrue, dropped, valued } from "./change.js";
import type { Mutant } from "./mutant.js";

export const plainMutants: readonly Mutant[] = [
  {
    name: "plain-fill-without-lease",
    rule: "§C4 a fill needs its lease, on the fast path too",
    at: "plain-fill-needs-lease",
    change: dropped,
    test: "test/service/fast-path-loads.test.ts",
  },
  {
    name: "plain-fill-after-invalidation",
    rule: "§C4 a fill is refused after an invalidation, on the fast path too",
    at: "plain-fill-is-dated",
    change: dropped,
    test: "test/service/fast-path-loads.test.ts",
  },
  {
    name: "plain-lease-without-permit",
    rule: "§C4 a lease under an origin limit needs a permit, on the fast path too",
    at: "plain-lease-needs-no-permit",
    change: dropped,
    test: "test/service/fast-path-loads.test.ts",
  },
  {
    name: "plain-delete-before-the-in-sync-set",
    rule: "§5 a delete is acked when every in-sync member has it, on the fast path too",
    at: "plain-delete-awaits-replicas",
    change: dropped,
    test: "test/service/fast-path.test.ts",
  },
  {
    name: "plain-delete-before-a-paced-set",
    rule: "§C1 a sender's writes of one key keep their order, on the fast path too",
    at: "plain-delete-follows-paced-set",
    change: dropped,
    test: "test/service/fast-path.test.ts",
  },
  {
    name: "batch-without-last-lease-check",
    rule: "§4 check the lease last, once for a batch",
    at: "batch-ends-under-its-lease",
    change: alwaysTrue,
    // A simulated process pauses only between event loop turns.
    test: "test/service/fast-path.test.ts",
  },
  {
    name: "request-batch-without-lease",
    rule: "§4 check the lease last ⚑, also for a list of requests",
    at: "request-batch-needs-lease",
    change: alwaysTrue,
    test: "test/service/request-batch.test.ts",
  },
  {
    name: "long-mget-overtakes-a-command",
    rule: "§16 a connection's commands on one slot run in order, also in a long MGET",
    at: "batched-slots-follow-earlier-commands",
    change: alwaysFalse,
    test: "test/api/many-keys.test.ts",
  },
  {
    name: "batched-part-repeated",
    rule: "§16 a batched write without a response is retried with its identity, also in an MSET",
    at: "batched-part-keeps-identity",
    change: dropped,
    test: "test/api/many-keys.test.ts",
  },
  {
    name: "plain-requests-under-an-old-record",
    rule: "§4 only the primary that the log names serves",
    at: "new-record-is-judged-again",
    change: dropped,
    test: "test/service/fast-path.test.ts",
  },
  {
    name: "plain-requests-during-a-release",
    rule: "§6 I13: nothing is served once a release has begun",
    at: "release-ends-plain-requests",
    change: dropped,
    test: "test/service/fast-path.test.ts",
  },
  {
    name: "plain-read-without-its-dependency",
    rule: "§5 dependencies: a reply is sent once the records that it reveals are acked",
    at: "plain-read-waits-for-replicas",
    change: alwaysFalse,
    scenarios: ["replication-unacked-write", "replication-unacked-delete"],
    seedsMax: 12,
  },
  {
    name: "plain-ack-before-the-in-sync-set",
    rule: "§5 insync: acked when every in-sync member has it",
    at: "plain-ack-needs-replicas",
    change: valued("0"),
    scenarios: ["replication-unacked-write", "swarm"],
    seedsMax: 20,
  },
  {
    name: "plain-dedupe-beside-the-record",
    rule: "§5 at most once: the outcome is in the record itself, so it survives failover",
    at: "outcome-in-plain-record",
    change: valued("1"),
    test: "test/core/replication/plain-record.test.ts",
  },
];
