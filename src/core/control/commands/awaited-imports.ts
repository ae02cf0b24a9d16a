// Closes the namespaces of a recovered cluster that await an import, and opens them (PROTOCOL §11).

import { introducedIn } from "../../../model/feature-versions.js";
import { needsImport } from "../state/awaited-imports.js";
import type { ControlState, NamespaceRecord } from "../state/control-state.js";
import { Draft } from "../state/draft.js";
import type { CommandResult } from "./command.js";
import { done } from "./outcome.js";
import { applyRaiseVersion } from "./versions.js";

/**
 * Completes the initial state of a recovered cluster. An older one is upgraded at once, since it
 * would be too late after its start. If an operator holds its version, nothing can be closed.
 */
export function withAwaitedImports(
  state: ControlState,
  { hasJournal, at }: { readonly hasJournal: boolean; readonly at: number },
): ControlState {
  const to = introducedIn.awaitedImports;
  if (state.clusterVersion < to) {
    const isNeeded = [...state.namespaces.values()].some((one) => needsImport(one, hasJournal));
    if (!isNeeded || !state.settings.autoUpgrade) return state;
  }
  const draft = new Draft(state, { index: state.appliedIndex, time: at, basisIndex: 0 });
  if (state.clusterVersion < to) {
    applyRaiseVersion(draft, { kind: "raise-version", to, reason: "the cluster was recovered" });
  }
  for (const namespace of draft.namespaces.values()) {
    // ⚑ recovery-awaits-the-import
    if (!needsImport(namespace, hasJournal)) continue;
    draft.putNamespace({ ...namespace, awaitsImport: true });
  }
  return draft.finish();
}

/** The new version lets the caller wait until every primary serves the namespace. */
export function openNamespace(draft: Draft, namespace: NamespaceRecord): CommandResult {
  draft.putNamespace({ ...namespace, version: draft.index, awaitsImport: undefined });
  draft.record({ kind: "namespace-set", to: namespace.name, reason: "opened after the recovery" });
  return done(draft, draft.shards.length);
}
