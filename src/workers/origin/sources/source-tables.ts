// Decides which tables are the sources of a namespace's items, and in which order a key tries them.

import { appendTo } from "../../../base/maps.js";
import type { Template } from "../../../model/template.js";
import type { MappedTable, OriginSettings, SourceMapping } from "../origin-options.js";

export type SourceTable = SourceMapping & { readonly key: Template; readonly mapped: MappedTable };

/** The mappings that may be sources, by namespace. Declared sources come first. */
export function candidateTables({
  tables,
  services,
}: Pick<OriginSettings, "tables" | "services">): ReadonlyMap<string, readonly SourceTable[]> {
  const all = tables.flatMap((mapped) =>
    mapped.mappings.flatMap(({ key, ...mapping }) => {
      const isExcluded = mapping.isSource === false || services.has(mapping.namespace);
      return key === undefined || isExcluded ? [] : { ...mapping, key, mapped };
    }),
  );
  const candidates = new Map<string, SourceTable[]>();
  for (const one of all.filter(({ isSource }) => isSource))
    appendTo(candidates, one.namespace, one);
  for (const one of all.filter(({ isSource }) => !isSource))
    appendTo(candidates, one.namespace, one);
  return candidates;
}

/** The candidates of one namespace that some key reaches. */
export function reachableTables(candidates: readonly SourceTable[]): readonly SourceTable[] {
  return candidates.filter(({ key }, at) => {
    return !candidates.slice(0, at).some((earlier) => earlier.key.covers(key));
  });
}
