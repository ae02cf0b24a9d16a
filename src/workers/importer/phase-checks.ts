// The conditions of a cutover and of a rollback, besides the verification of the keys. A check that
// cannot run refuses too, and each refusal names the one flag that overrides it.

import { importLossProblem } from "../../model/import-losses.js";
import { missedFlushProblem } from "../../model/links.js";
import type { NamespaceView } from "../../sdk/admin/admin-view.js";
import type { Overrides } from "./import-state-store.js";
import type { SourceClients } from "./source-clients.js";
import { evictionHint, evictionProblem } from "./source-eviction.js";
import type { SourceGuard } from "./source-guard.js";
import { incompleteHint } from "./verification.js";

export type PhaseFacts = {
  /** As it is now. */
  readonly namespace: NamespaceView;
  readonly clients: SourceClients;
  /** The source's `maxmemory-policy`; undefined if it is unknown. */
  readonly sourcePolicy: string | undefined;
  /** Why a database cannot be migrated. */
  readonly databaseProblem: string | undefined;
  /** Why a relayed script would fail after the cutover. */
  readonly scriptProblem: string | undefined;
  /** Why the connections of a replaced importer cannot be closed. */
  readonly fenceProblem: string | undefined;
};

const clientsHint = "; use --ignore-clients if no application uses the source directly";

/** Returns why the cutover is refused, if it is. */
export function cutoverBlocker(facts: PhaseFacts, overrides: Overrides): string | undefined {
  const { namespace, clients, scriptProblem } = facts;
  // ⚑ missed-flush-blocks-cutover
  if (namespace.hasMissedFlush) return missedFlushProblem(namespace.name);
  const eviction = evictionProblem(namespace, facts.sourcePolicy);
  if (eviction !== undefined && !overrides.allowEviction) return `${eviction}${evictionHint}`;
  if (!overrides.ignoreClients) {
    if (clients.denial !== undefined) return `${clients.denial}${clientsHint}`;
    if (clients.examples.length > 0) {
      const problem = "clients are still using the source server directly";
      const remedy = "move them, or use --ignore-clients if Holdfast need not see their writes";
      return `${problem}: ${clients.examples.join(", ")}; ${remedy}`;
    }
  }
  if (scriptProblem !== undefined && !overrides.ignoreScripts)
    return `${scriptProblem}, or use --ignore-scripts`;
  return incompleteBlocker(facts.databaseProblem, overrides);
}

/** Returns why the rollback is refused, if it is. */
export function rollbackBlocker(
  { namespace, clients, fenceProblem, databaseProblem }: PhaseFacts,
  guard: SourceGuard,
  overrides: Overrides,
): string | undefined {
  if (!overrides.keepSource) {
    const lost = guard.stoppedSlots;
    // ⚑ rollback-refuses-after-loss
    if (lost.length > 0) return importLossProblem(namespace.name, lost);
    const problem = guard.rollbackProblem;
    if (problem !== undefined) return `${problem}; use --force to keep them all`;
  }
  if (!overrides.ignoreClients) {
    if (clients.denial !== undefined) return `${clients.denial}${clientsHint}`;
    if (fenceProblem !== undefined) {
      const problem = `the connections of a replaced importer cannot be closed (${fenceProblem})`;
      return `${problem}; grant its user +client|kill, or stop it and use --ignore-clients`;
    }
  }
  const untracked = "changes to the namespace cannot be tracked with near_allowed=false";
  return incompleteBlocker(namespace.config.nearAllowed ? databaseProblem : untracked, overrides);
}

function incompleteBlocker(problem: string | undefined, overrides: Overrides): string | undefined {
  return problem === undefined || overrides.allowIncomplete ? undefined : problem + incompleteHint;
}
