// Checks, for `holdfast origin check`, whether a mapping from keys to table rows lets a read, set
// or delete reach other data than the user meant.

import { qualifiedName } from "../../../core/changes/schema-snapshot.js";
import type { Database } from "../../postgres/database.js";
import type { OriginSettings } from "../origin-options.js";
import { candidateTables, reachableTables, type SourceTable } from "../sources/source-tables.js";
import { columnsOf } from "../sources/table-columns.js";
import { type OriginFinding, quoted, quoteTable, recommendation, requirement } from "./finding.js";

export async function sourceFindings(
  database: Database,
  settings: OriginSettings,
): Promise<OriginFinding[]> {
  const findings: OriginFinding[] = [];
  for (const candidates of candidateTables(settings).values()) {
    findings.push(...ambiguityFindings(candidates));
    for (const table of reachableTables(candidates)) {
      findings.push(...(await deleteFindings(database, table)));
    }
  }
  return findings;
}

function ambiguityFindings(candidates: readonly SourceTable[]): OriginFinding[] {
  const reachable = reachableTables(candidates);
  return candidates.flatMap((loser, at) => {
    const earlier = candidates.slice(0, at).filter((one) => reachable.includes(one));
    const winner = earlier.find(({ key, isSource }) => {
      const isDecided = isSource === true && loser.isSource !== true;
      return !isDecided && key.overlaps(loser.key);
    });
    const isReplaced = earlier.some(({ key, isSource }) => isSource && key.covers(loser.key));
    if (winner === undefined || (isReplaced && loser.isSource !== true)) return [];
    return recommendation(
      `the source of namespace ${loser.namespace} is ambiguous: reads, sets and deletes of keys ` +
        `that match both ${describe(winner)} and ${describe(loser)} go to the former`,
      "-- set source: true in only one of the two mappings, or source: false in the other",
    );
  });
}

function describe({ mapped, key }: SourceTable): string {
  return `${qualifiedName(mapped)} (${key.text})`;
}

async function deleteFindings(database: Database, table: SourceTable): Promise<OriginFinding[]> {
  const { mapped, namespace, key, value, onDelete } = table;
  if (value === undefined || onDelete === "row") return [];
  const columns = await columnsOf(database, mapped);
  const name = qualifiedName(mapped);
  if (onDelete === "clear") {
    if (columns.get(value)?.isRequired !== true) return [];
    const problem = `on_delete: clear cannot set column ${value} of ${name} to NULL`;
    return [
      requirement(
        problem,
        `ALTER TABLE ${quoteTable(mapped)} ALTER ${quoted(value)} DROP NOT NULL;`,
      ),
    ];
  }
  const others = [...columns.keys()].filter((one) => one !== value && !key.columns.includes(one));
  if (others.length === 0) return [];
  return [
    recommendation(
      `with write-through or write-behind, deleting an item of ${namespace} deletes its whole ` +
        `row of ${name}, including ${others.join(", ")}`,
      `-- set on_delete: clear in the mapping to clear only ${value}, or on_delete: row`,
    ),
  ];
}
