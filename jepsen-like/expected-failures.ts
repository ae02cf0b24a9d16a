// The checks that fail because of known bugs. `npm run chaos` reports them without failing, and
// test/fault-suite/live-protocols.test.ts fails once an entry no longer occurs: delete it then.

import type { FaultName } from "./scenarios/live/protocols/plan.js";

export type ExpectedFailure = {
  readonly bug: string;
  readonly checks: RegExp;
  /** The faults under which these checks may fail. Default: all. */
  readonly faults?: readonly FaultName[];
  /** A seed and fault that show the bug in nearly every run. */
  readonly witness: readonly [seed: number, fault: FaultName];
};

export const expectedFailures: readonly ExpectedFailure[] = [];

export function explains(entry: ExpectedFailure, check: string, fault: FaultName): boolean {
  return entry.checks.test(check) && (entry.faults?.includes(fault) ?? true);
}
