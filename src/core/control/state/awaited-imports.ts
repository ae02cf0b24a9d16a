// The namespaces that a disaster recovery has closed until their items are imported (PROTOCOL §11).
// A delete that was acknowledged before the import would be undone by it.

import { isUnevictable } from "../../../model/namespace-config.js";
import type { ControlState, NamespaceRecord } from "./control-state.js";

/** Cached, since requests need this and there may be thousands of namespaces. */
const cache = new WeakMap<ControlState["namespaces"], readonly string[]>();

export function namespacesAwaitingImport({
  namespaces,
}: Pick<ControlState, "namespaces">): readonly string[] {
  let names = cache.get(namespaces);
  if (names === undefined) {
    names = [...namespaces.values()].flatMap(({ name, awaitsImport }) =>
      awaitsImport ? name : [],
    );
    cache.set(namespaces, names);
  }
  return names;
}

/**
 * Whether only an import can bring back the namespace's items after a recovery.
 * @param hasJournal whether the new cluster starts with a journal of the lost one
 */
export function needsImport({ config }: NamespaceRecord, hasJournal: boolean): boolean {
  // An origin, or the source of a live migration, has the current values.
  const hasOrigin = config.origin !== "none" || config.writePolicy !== "cache";
  if (hasOrigin || config.import === "following") return false;
  return isUnevictable(config) && !(config.durable && hasJournal);
}

/** What a closed namespace reports, without a trailing period. */
export function awaitedImportText(name: string): string {
  return (
    `namespace ${name} is closed until its items are restored: run \`cachectl import FILE\`, or ` +
    `\`cachectl namespace recover ${name}\` to open it without them`
  );
}
