// Checks, for `holdfast origin check`, whether a mapping from keys to table rows lets a read, set
// or delete reach other data than the user meant.

import { qualifiedName } from "../../../core/changes/schema-snapshot.js";
import type { AllRules } from "../../../sdk/map/namespace-rules.js";
import type { Database } from "../../postgres/database.js";
import type { OriginSettings } from "../origin-options.js";
import { accessesOf } from "../source-health.js";
import type { Access } from "../sources/source.js";
import {
  ambiguitiesOf,
  candidateTables,
  deleteAmbiguityOf,
  reachableTables,
  type SourceTable,
} from "../sources/source-tables.js";
import { columnsOf } from "../sources/table-columns.js";
import { type OriginFinding, quoted, quoteTable, requirement } from "./finding.js";

/**
 * An ambiguity is harmless only in a namespace that is known not to use its origin.
 * @param rules undefined if the cache did not respond
 */
export async function sourceFindings(
  database: Database,
  settings: OriginSettings,
  rules: AllRules | undefined,
): Promise<OriginFinding[]> {
  const findings: OriginFinding[] = [];
  for (const [namespace, candidates] of candidateTables(settings)) {
    const known = rules?.get(namespace);
    const accesses: readonly Access[] = known ? accessesOf(known) : ["read", "write"];
    for (const problem of ambiguitiesOf(candidates)) {
      const cure = `-- change the mapping; until then, ${namespace} gets no loads or writes`;
      findings.push({ problem, cure, isRequired: accesses.length > 0 });
    }
    for (const table of reachableTables(candidates)) {
      findings.push(...(await deleteFindings(database, table, accesses.includes("write"))));
    }
  }
  return findings;
}

async function deleteFindings(
  database: Database,
  table: SourceTable,
  isWritten: boolean,
): Promise<OriginFinding[]> {
  const { mapped, namespace, value, onDelete } = table;
  if (value === undefined || onDelete === "row") return [];
  const columns = await columnsOf(database, mapped);
  if (onDelete === "clear") {
    if (columns.get(value)?.isRequired !== true) return [];
    return [
      requirement(
        `on_delete: clear cannot set column ${value} of ${qualifiedName(mapped)} to NULL`,
        `ALTER TABLE ${quoteTable(mapped)} ALTER ${quoted(value)} DROP NOT NULL;`,
      ),
    ];
  }
  const problem = deleteAmbiguityOf(table, [...columns.keys()]);
  const cure = `-- change the mapping; until then, nothing of ${namespace} is written to the table`;
  return problem === undefined ? [] : [{ problem, cure, isRequired: isWritten }];
}
