// Each namespace's default read mode and staleness bound, updated from topology messages.

import type { cache } from "../../gen/messages.js";
import type { ReadMode } from "../../model/namespace-config.js";
import { readModes } from "../../protocol/wire/read-modes.js";

export type ReadPolicy = {
  readonly mode: ReadMode;
  /** Milliseconds; for `bounded`. */
  readonly maxStalenessMs: number;
};

/** The policies of the namespaces that do not always read from the primary. */
export type ReadPolicies = ReadonlyMap<string, ReadPolicy>;

export const noPolicies: ReadPolicies = new Map();

/** Applies the changed and removed namespaces of a topology message. */
export function updatePolicies(
  before: ReadPolicies,
  changed: readonly cache.v1.NamespaceSummary.$Properties[] = [],
  removed: readonly string[] = [],
): ReadPolicies {
  if (changed.length + removed.length === 0) return before;
  const policies = new Map(before);
  for (const name of removed) policies.delete(name);
  for (const { name, readMode, maxStalenessMs } of changed) {
    const mode = modeOf(readMode ?? 0);
    if (mode === "linearizable") policies.delete(name ?? "");
    else policies.set(name ?? "", { mode, maxStalenessMs: maxStalenessMs ?? 0 });
  }
  return policies.size === 0 && before.size === 0 ? before : policies;
}

/** A mode that only newer clients support falls back to the strictest one. */
function modeOf(number: number): ReadMode {
  const [mode] = Object.entries(readModes).find(([, one]) => one === number) ?? [];
  return (mode as ReadMode | undefined) ?? "linearizable";
}
