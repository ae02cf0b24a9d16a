// Convergence: no tracking client keeps a value that was changed, evicted or expired, and the
// cluster serves nothing that was removed or invalidated.

import { countCheck } from "../../../src/drill/checkers/violation.js";
import { type Call, succeeded } from "../call.js";
import type { Reply } from "../ports.js";
import { type Finding, finding } from "./finding.js";

/** An entry of a client's cache, for which no invalidation has arrived. */
export type CachedValue = {
  /** How the client read it, and what happened to the key afterwards. */
  readonly form: string;
  readonly change: string;
  readonly value: Reply;
  readonly calls: readonly Call[];
};

export function checkCachedValue(cached: CachedValue, current: Call): Finding[] {
  countCheck("convergence");
  const { form, change, value, calls } = cached;
  if (value === current.reply) return [];
  const message = `a tracking client still caches ${value} after its ${change}`;
  return [finding(`convergence/${form}-read-misses-${change}`, message, [...calls, current])];
}

/** `calls` end with the removal of something that is never written again. */
export type Removal = { readonly form: string; readonly calls: readonly Call[] };

/** @param read returns 0 if it is absent */
export function checkRemoval({ form, calls }: Removal, read: Call): Finding[] {
  if (!calls.every(succeeded)) return [];
  countCheck("convergence");
  if (read.reply === 0) return [];
  const message = "data is still served after its removal was acknowledged";
  return [finding(`convergence/survives-${form}`, message, [...calls, read])];
}
