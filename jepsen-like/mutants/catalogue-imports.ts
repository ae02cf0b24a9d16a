// Mutation tests: a live migration never damages its source server.

import { alwaysFalse, alwaysTrue, dropped, replaced, valued } from "./change.js";
import type { Mutant } from "./mutant.js";

const control = "test/core/control/commands/import-losses.test.ts";
const reports = "test/driver/shard/import-loss-reports.test.ts";
const lostData = "test/workers/importer/lost-data.test.ts";
const reverseCopy = "test/workers/importer/reverse-copy.test.ts";
const stoppedCopy = "test/workers/importer/stopped-copy.test.ts";
const singleImport = "test/workers/importer/single-import.test.ts";
const fence = "test/workers/importer/source-fence.test.ts";

export const importMutants: readonly Mutant[] = [
  {
    name: "import-loss-unrecorded",
    rule: "§19 a cold start or promotion is recorded for an importing namespace",
    at: "import-loss-is-recorded",
    change: dropped,
    test: control,
  },
  {
    name: "phase-changes-after-loss",
    rule: "§19 a loss fails a phase change that was prepared before it",
    at: "import-loss-raises-version",
    change: replaced("version: draft.index, ", ""),
    test: control,
  },
  {
    name: "import-loss-served-early",
    rule: "§19 a primary serves only after its loss is recorded",
    at: "import-loss-precedes-reads",
    change: dropped,
    test: reports,
  },
  {
    name: "lost-write-counts-as-delete",
    rule: "§19 a key that is dropped for a lost write counts as lost",
    at: "lost-writes-are-import-losses",
    change: dropped,
    test: reports,
  },
  {
    name: "stale-item-counts-as-delete",
    rule: "§19 items that an outage makes stale count as lost",
    at: "stale-items-are-import-losses",
    change: dropped,
    test: lostData,
  },
  {
    name: "link-flush-reaches-source",
    rule: "§19 a link's flush counts as a loss",
    at: "link-flush-is-import-loss",
    change: replaced("everySlot", "[]"),
    test: "test/workers/importer/linked.test.ts",
  },
  {
    name: "loss-checked-before-read-only",
    rule: "§19 the importer checks for a loss between reading and writing",
    at: "lost-slots-are-not-copied",
    change: alwaysFalse,
    test: lostData,
  },
  {
    name: "rollback-ignores-loss",
    rule: "§19 a plain rollback refuses after a loss",
    at: "rollback-refuses-after-loss",
    change: alwaysFalse,
    test: lostData,
  },
  {
    name: "source-key-written-in-place",
    rule: "§19 only one infallible transaction writes a source key directly",
    at: "large-key-is-renamed",
    change: valued('this.#mode === "whole"'),
    test: reverseCopy,
  },
  {
    name: "large-key-evicts-others",
    rule: "§19 a large key is copied only if the source has room",
    at: "large-key-needs-room",
    change: alwaysFalse,
    test: reverseCopy,
  },
  {
    name: "failed-copy-deletes-source-key",
    rule: "§19 a failed copy leaves the old value",
    at: "failed-copy-keeps-old-value",
    change: alwaysFalse,
    test: reverseCopy,
  },
  {
    name: "gap-keeps-deleted-keys",
    rule: "§19 a pass removes the keys that were deleted",
    at: "pass-removes-deleted-keys",
    change: dropped,
    test: reverseCopy,
  },
  {
    name: "source-only-key-removed",
    rule: "§19 a key that the cluster never had stays",
    at: "source-only-keys-stay",
    change: alwaysFalse,
    test: reverseCopy,
  },
  {
    name: "one-side-sampled",
    rule: "§19 the comparison samples both sides",
    at: "both-sides-are-sampled",
    change: valued("[from]"),
    test: reverseCopy,
  },
  {
    name: "deposed-importer-reconnects",
    rule: "§19 a new connection confirms the claim",
    at: "connection-confirms-claim",
    change: dropped,
    test: fence,
  },
  {
    name: "old-connections-stay-open",
    rule: "§19 a successor closes the connections of older terms",
    at: "successor-closes-connections",
    change: dropped,
    test: fence,
  },
  {
    name: "lapsed-term-resumes",
    rule: "§19 a lapsed claim ends its term",
    at: "lapsed-claim-ends-term",
    change: alwaysFalse,
    test: fence,
  },
  {
    name: "interrupted-import-succeeds",
    rule: "§19 a one-time import repeats an interrupted pass",
    at: "interrupted-pass-is-repeated",
    change: alwaysTrue,
    test: "test/workers/importer/interrupted-import.test.ts",
  },
  {
    name: "denied-slots-mean-standalone",
    rule: "§19 a cluster that withholds its slot map is refused",
    at: "denied-slots-are-not-standalone",
    change: alwaysFalse,
    test: singleImport,
  },
  {
    name: "short-scan-succeeds",
    rule: "§19 a scan is compared with the key count",
    at: "scan-is-counted",
    change: alwaysTrue,
    test: "test/workers/importer/key-count.test.ts",
  },
  {
    name: "failed-part-is-renamed",
    rule: "§19 a collection is renamed only after its commands have succeeded",
    at: "rename-follows-replies",
    change: valued("isStaged"),
    test: reverseCopy,
  },
  {
    name: "stopped-copy-writes",
    rule: "§19 a stopped copy changes no key",
    at: "stopped-copy-writes-nothing",
    change: alwaysFalse,
    test: stoppedCopy,
  },
  {
    name: "emptied-source-empties-copy",
    rule: "§19 a source that returns without its keys stops the copy",
    at: "emptied-source-stops-copy",
    change: alwaysTrue,
    test: stoppedCopy,
  },
  {
    name: "used-source-is-overwritten",
    rule: "§19 clients on the source stop the copy to it",
    at: "used-source-stops-copy",
    change: alwaysFalse,
    test: stoppedCopy,
  },
  {
    name: "cutover-undoes-flush",
    rule: "§19 a cutover refuses after a skipped flush",
    at: "missed-flush-blocks-cutover",
    change: alwaysFalse,
    test: "test/workers/importer/linked.test.ts",
  },
];
