// Mutation tests for failovers and planned handovers (PROTOCOL §6, §7): which replica may take over
// and when, and how data loss is recorded. Some rules are enforced in several places, so removing
// one line does not break them: the rejection of out-of-sync candidates, of a former primary's
// proposals, of records from older epochs and of frames for an earlier process, and the wait after
// an aborted handover. An outdated position report is harmless, since an in-sync replica only
// advances within an epoch.

import {
  alwaysFalse,
  alwaysTrue,
  dropped,
  followedBy,
  replaced,
  valued,
  without,
} from "./change.js";
import type { Mutant } from "./mutant.js";

const handOver: readonly Mutant[] = [
  {
    name: "transfer-without-release",
    rule: "§7 only a leader that has received the Release proposes the Transfer",
    at: "release-first",
    change: replaced(";", " ?? { lastSequence: 0 };"),
    scenarios: ["hand-over-without-release"],
    seedsMax: 10,
  },
  {
    name: "release-of-another-epoch",
    rule: "§7 a Release counts for its own epoch and operation only",
    at: "release-of-this-epoch",
    change: without([2, 3], { of: 3 }),
    scenarios: ["hand-over-twice"],
    seedsMax: 10,
  },
  {
    name: "release-before-all-have-it",
    rule: "§7 a primary releases only once every in-sync replica has caught up",
    at: "release-when-all-have-it",
    change: without(1, { of: 2 }),
    scenarios: ["hand-over-behind"],
    seedsMax: 10,
  },
  {
    name: "release-during-the-takeover-wait",
    rule: "§6.4 a primary cannot release during its takeover wait, which a successor would skip",
    at: "release-after-wait",
    change: alwaysTrue,
    scenarios: ["hand-over-while-waiting"],
    seedsMax: 20,
  },
  {
    name: "serves-after-its-release",
    rule: "§7 after its release a primary never serves or acks at this epoch again (I13)",
    at: "released-serves-no-more",
    change: replaced("this.replica.isPrimary()", "this.#isPrimary()"),
    scenarios: ["hand-over-reads"],
    seedsMax: 10,
  },
  {
    name: "held-replies-leave-after-the-release",
    rule: "§7 nothing is acked at (shard, epoch) after its release (I13)",
    at: "released-shard-stops-responding",
    change: alwaysFalse,
    scenarios: ["hand-over-held-replies"],
    seedsMax: 20,
  },
  {
    name: "source-resumes-by-itself",
    rule: "§7 only a committed entry ends the pause, never the source's own timer",
    at: "source-waits-for-leader",
    change: followedBy(
      `if (this.#released !== undefined && now - (this.since ??= now) > 150) {
        this.#released = undefined;
        this.#releasing = undefined;
        this.beginRelease = () => {};
      }`,
    ),
    scenarios: ["hand-over-not-heard"],
    seedsMax: 10,
  },
  {
    name: "abort-keeps-the-epoch",
    rule: "§7 an Abort installs the old primary at a new epoch",
    at: "abort-begins-epoch",
    change: replaced(
      'withNewEpoch(shard, { index: draft.index, primary, takeover, beginning: "kept" })',
      "{ ...shard, pendingOp: undefined }",
    ),
    scenarios: ["hand-over-target-dies"],
    seedsMax: 5,
  },
  {
    name: "hand-over-never-given-up",
    rule: "§7 a handover whose target is gone is aborted",
    at: "hand-over-ends",
    change: alwaysFalse,
    scenarios: ["hand-over-target-dies"],
    seedsMax: 5,
  },
  {
    name: "hand-over-trusts-heartbeats",
    rule: "§7 the target of a handover must respond",
    at: "target-responds-first",
    change: alwaysTrue,
    scenarios: ["hand-over-to-a-dead-node-1000"],
    seedsMax: 2,
  },
  {
    name: "release-precedes-the-response",
    rule: "§7 a shard is served until the target of its handover has responded",
    at: "release-awaits-the-target",
    change: dropped,
    scenarios: ["hand-over-to-a-dead-node-1000"],
    seedsMax: 2,
  },
  {
    name: "old-response-confirms-target",
    rule: "§7 only a response to a query of this handover counts",
    at: "target-responds-anew",
    change: dropped,
    scenarios: ["hand-over-after-a-late-response"],
    seedsMax: 2,
  },
  {
    name: "first-placement-is-hasty",
    rule: "§6.7 the first placement waits longer for each missing node",
    at: "first-placement-awaits-missing-nodes",
    change: replaced("missing * ", ""),
    scenarios: ["first-placement-awaits-slow-nodes"],
    seedsMax: 1,
  },
  {
    name: "leaves-without-handing-over",
    rule: "§6 SIGTERM hands over every shard for which the node is primary",
    at: "leave-after-hand-over",
    change: valued("now >= 0"),
    scenarios: ["hand-over-planned-end"],
    seedsMax: 5,
  },
  {
    name: "leadership-for-a-replaced-store",
    rule: "§7 a stopping leader transfers leadership to a voter that can win the election",
    at: "successor-can-lead",
    change: without(2, { of: 2 }),
    test: "test/driver/departure.test.ts",
  },
];

const failover: readonly Mutant[] = [
  {
    name: "failed-operation-never-ends",
    rule: "§6 a failover supersedes the shard's operation",
    at: "failover-ends-operation",
    change: dropped,
    scenarios: ["failover-during-hand-over"],
    seedsMax: 5,
  },
  {
    name: "loss-not-recorded",
    rule: "§6.6 every data loss is recorded",
    at: "loss-is-recorded",
    change: alwaysFalse,
    scenarios: ["failover-loses-async"],
    seedsMax: 5,
  },
  {
    name: "cold-loss-not-recorded",
    rule: "§6.7 a cold start is always recorded as not clean",
    at: "loss-is-recorded",
    change: valued("!isFirst && !isResumption && !cold"),
    scenarios: ["failover-cold"],
    seedsMax: 5,
  },
  {
    name: "loss-claims-too-much-kept",
    rule: "§6.6 keptThrough is the new primary's last sequence",
    at: "loss-from-where",
    change: replaced("chosen.position", "chosen.position + 1"),
    scenarios: ["failover-loses-async"],
    seedsMax: 5,
  },
  {
    name: "cold-start-at-once",
    rule: "§6.7 a replica that may come back is awaited for coldAfterMs",
    at: "cold-start-waits",
    change: alwaysFalse,
    scenarios: ["failover-awaits-copies"],
    seedsMax: 5,
  },
  {
    name: "the-shorter-copy-follows",
    rule: "§6.2 the replica with the highest sequence is promoted",
    at: "longest-replica-follows",
    change: replaced(
      "b.report.position - a.report.position",
      "a.report.position - b.report.position",
    ),
    scenarios: ["failover-longest-copy"],
    seedsMax: 5,
  },
  {
    name: "dropped-before-the-entry",
    rule: "§7 data is dropped only after the removing entry (I14)",
    at: "drop-after-entry",
    change: valued("ready.released !== undefined && this.#dropAt.set(driver.shard, -1)"),
    scenarios: ["hand-over-reads"],
    seedsMax: 5,
  },
  {
    name: "dropped-at-once",
    rule: "§7 old replicas are dropped two leases after the entry",
    at: "drop-after-leases",
    change: replaced("after(now, 2 * state.settings.leaseWaitMs)", "now"),
    scenarios: ["hand-over-drops-late"],
    seedsMax: 5,
  },
  {
    name: "rounds-begin-anew",
    rule: "§7 a rejoining process continues the report numbers of its previous replica",
    at: "rounds-outlast-the-replica",
    change: dropped,
    scenarios: ["move-to-a-former-copy"],
    seedsMax: 3,
  },
  {
    name: "removed-copy-still-read",
    rule: "§7 a removed replica serves no reads while it awaits deletion",
    at: "removed-replica-is-silent",
    change: without(1, { of: 2 }),
    scenarios: ["hand-over-drops-late"],
    seedsMax: 5,
  },
];

export const failoverMutants: readonly Mutant[] = [...handOver, ...failover];
