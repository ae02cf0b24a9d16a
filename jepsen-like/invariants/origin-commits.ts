// Checks a table's commit history against the calls that wrote through to it (I16): a call commits
// at most once, never if it was rejected, and never after it was acknowledged.

import { demand } from "../../src/drill/checkers/violation.js";
import type { SetResult } from "../../src/sdk/call/operation.js";
import type { SdkCall } from "../world/sim/sim-sdk.js";
import type { Commit } from "../world/sim/sim-write-workers.js";

/** A set or delete. No other call has the same key and value, so they identify its commits. */
export type OriginCall = Omit<Commit, "at"> & { readonly call: SdkCall<SetResult | boolean> };

export function checkOriginCommits(calls: readonly OriginCall[], commits: readonly Commit[]): void {
  for (const { key, value, call } of calls) {
    const { result, error, endedAt = 0 } = call;
    const own = commits.filter((one) => one.key === key && one.value === value);
    const check = (holds: boolean, problem: string): void =>
      demand(holds, "I16", () => {
        const name = value === undefined ? `delete of ${key}` : `set of ${key} to ${value}`;
        const times = own.map(({ at }) => at.toFixed(1)).join(", ");
        return `the ${name} ${problem}: ended at ${endedAt.toFixed(1)}, commits at [${times}]`;
      });
    check(own.length <= 1, "committed more than once");
    if (error?.outcome === "refused" || (typeof result === "object" && !result.stored)) {
      check(own.length === 0, "was rejected, but committed");
    } else if (result !== undefined) {
      check(
        own.some(({ at }) => at <= endedAt),
        "was acknowledged before it committed",
      );
    }
  }
}
