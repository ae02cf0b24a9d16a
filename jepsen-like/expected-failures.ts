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
    bug: "Health checks ignore overload, slow links, and hung or full disks",
    checks: /^health\/(?:healthy-while-failing|cause-not-named)/,
    faults: ["read-overload", "write-overload", "latency", "narrow-link", "hung-disk", "full-disk"],
    witness: [1761, "hung-disk"],
  },
  {
    bug: "A node with a hung disk keeps its shards",
    checks: /^recovery\/errors/,
    faults: ["hung-disk"],
    witness: [1761, "hung-disk"],
  },
];

export function explains(entry: ExpectedFailure, check: string, fault: FaultName): boolean {
  return entry.checks.test(check) && (entry.faults?.includes(fault) ?? true);
}
