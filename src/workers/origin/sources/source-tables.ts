// Decides which tables are the sources of a namespace's items, in which order a key tries them, and
// whether a mapping leaves open what a request would change.

import { appendTo } from "../../../base/maps.js";
import { qualifiedName } from "../../../core/changes/schema-snapshot.js";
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

/** Describes each pair of tables between which only their order in the file would decide. */
export function ambiguitiesOf(candidates: readonly SourceTable[]): string[] {
  const reachable = reachableTables(candidates);
  return candidates.flatMap((loser, at) => {
    const earlier = candidates.slice(0, at).filter((one) => reachable.includes(one));
    const winner = earlier.find(({ key, isSource }) => {
      const isDecided = isSource === true && loser.isSource !== true;
      return !isDecided && key.overlaps(loser.key);
    });
    const isReplaced = earlier.some(({ key, isSource }) => isSource && key.covers(loser.key));
    if (winner === undefined || (isReplaced && loser.isSource !== true)) return [];
    return (
      `the source of namespace ${loser.namespace} is ambiguous, since a key can match both ` +
      `${describe(winner)} and ${describe(loser)}; add \`source: true\` to only the mapping ` +
      "whose table has the items, or `source: false` to the other"
    );
  });
}

function describe({ mapped, key }: SourceTable): string {
  return `${qualifiedName(mapped)} (${key.text})`;
}

type DeletedTable = Pick<SourceTable, "mapped" | "key" | "value" | "onDelete">;

/** Whether the mapping leaves open what a delete does to the other columns, if there are any. */
export function lacksDeleteRule({ value, onDelete }: DeletedTable): boolean {
  return value !== undefined && onDelete === undefined;
}

/** Describes the columns that a delete would take along although the mapping does not say so. */
export function deleteAmbiguityOf(
  table: DeletedTable,
  columns: readonly string[],
): string | undefined {
  const { mapped, key, value } = table;
  // A missing value column is another error.
  if (!lacksDeleteRule(table) || !columns.some((one) => one === value)) return undefined;
  const others = columns.filter((one) => one !== value && !key.columns.includes(one));
  if (others.length === 0) return undefined;
  return (
    `deleting an item would delete its whole row of ${qualifiedName(mapped)}, including ` +
    `${others.join(", ")}; add \`on_delete: clear\` to the mapping to clear only ${value}, ` +
    "or `on_delete: row`"
  );
}
