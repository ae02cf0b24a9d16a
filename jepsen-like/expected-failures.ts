// The checks that fail because of known bugs. `npm run chaos` reports them without failing, and
// test/simulation/live-protocols.test.ts fails once an entry no longer occurs: delete it then.

import type { FaultName } from "./scenarios/live/protocols/plan.js";

export type ExpectedFailure = {
  readonly bug: string;
  readonly checks: RegExp;
  /** The faults under which these checks may fail. Default: all. */
  readonly faults?: readonly FaultName[];
  /** A seed and fault that show the bug in nearly every run. */
  readonly witness: readonly [seed: number, fault: FaultName];
};

export const expectedFailures: readonly ExpectedFailure[] = [
  {
    bug: "WATCH does not protect a transaction that is split into parts",
    checks: /^order\/lost-update-(?:after-|in-keyless-script)/,
    witness: [24, "none"],
  },
  {
    bug: "Commands that a node has received are dropped when their client closes",
    checks: /^order\/dropped-at-close/,
    witness: [24, "none"],
  },
  {
    bug: "Tracking clients are not notified of evictions",
    checks: /^convergence\/(?:plain|broadcast|opt-in|script|transaction)-read-misses-eviction/,
    witness: [24, "none"],
  },
  {
    bug: "Some reads are not tracked",
    checks: /^convergence\/(?:opt-out|undeclared-key|writing-transaction)-read-misses/,
    witness: [24, "none"],
  },
  {
    bug: "RENAME and COPY drop a value's tags",
    checks: /^convergence\/survives-invalidation-after/,
    witness: [24, "none"],
  },
  {
    bug: "Recovery deletes a journal that holds the only copy of some writes",
    checks: /^loss\/durable/,
    faults: ["flipped-bit", "truncated-journal", "older-journal", "late-boot"],
    witness: [24, "flipped-bit"],
  },
  {
    bug: "INFO reports loading:0 before the journal is replayed",
    checks: /^health\/ready-while-loading/,
    witness: [24, "flipped-bit"],
  },
  {
    bug: "An overloaded node completes almost no request in time",
    checks: /^recovery\/goodput/,
    faults: ["read-overload"],
    witness: [24, "read-overload"],
  },
  {
    bug: "Health checks ignore overload, slow links, and hung or full disks",
    checks: /^health\/(?:healthy-while-failing|cause-not-named)/,
    faults: ["read-overload", "write-overload", "latency", "narrow-link", "hung-disk", "full-disk"],
    witness: [1761, "hung-disk"],
  },
  {
    bug: "A forwarded read that is declined runs again after later commands",
    checks: /^order\/(?:reads-go-back|later-write-seen)/,
    witness: [1761, "reset-connections"],
  },
  {
    bug: "A DEL is applied twice when it is sent again",
    checks: /^order\/delete-repeated/,
    witness: [1761, "reset-connections"],
  },
  {
    bug: "A node with a hung disk keeps its shards",
    checks: /^recovery\/errors/,
    faults: ["hung-disk"],
    witness: [1761, "hung-disk"],
  },
  {
    bug: "A failover undoes the removal of an element, and a shortened TTL",
    checks: /^convergence\/survives-(?:element-removal|expiry)/,
    witness: [1761, "lag-and-kill"],
  },
  {
    bug: "Replication starves other requests on its link",
    checks: /^recovery\/(?:errors|goodput)|job-lost$/,
    faults: ["write-overload"],
    witness: [268, "write-overload"],
  },
];

export function explains(entry: ExpectedFailure, check: string, fault: FaultName): boolean {
  return entry.checks.test(check) && (entry.faults?.includes(fault) ?? true);
}
