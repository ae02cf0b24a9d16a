// Checks that a table's replica identity puts the required old column values in the WAL. REPLICA
// IDENTITY FULL logs them all, but PostgreSQL rejects updates of such a table while any publication
// omits some of its columns.

import { nameOf } from "../../changes/schema-snapshot.js";
import { needed, type OriginFinding, quoted, recommendation, tableInSql } from "./finding.js";
import { mappedColumns, plain, qualified, type TableContext } from "./table-facts.js";

export const generatedOption = "publish_generated_columns = stored";

type MissingIdentity = {
  readonly table: string;
  readonly problem: string;
  readonly isNeeded: boolean;
};

/** Whether the WAL has all old column values of the table, or of some of its partitions. */
function isFull({ snapshot, top }: TableContext): boolean {
  return top.is_full === true || snapshot.parts.some(({ identity }) => identity === null);
}

function missingIdentities(context: TableContext): readonly MissingIdentity[] {
  return [...missingInPartitions(context), ...missingInRoot(context)];
}

/** Whether the table has, or should have, REPLICA IDENTITY FULL. */
export function needsFullIdentity(context: TableContext): boolean {
  return isFull(context) || missingIdentities(context).length > 0;
}

/** The findings' SQL can be run in this order while the table is being written. */
export function identityFindings(context: TableContext): OriginFinding[] {
  const { top, publication } = context;
  const findings: OriginFinding[] = [];
  const name = nameOf(context.table);
  const rejects = `PostgreSQL rejects updates of ${name} with REPLICA IDENTITY FULL`;
  if (publication?.lacks_generated && top.has_generated && needsFullIdentity(context)) {
    const problem = `${rejects} while publication ${publication.name} omits its generated columns`;
    const fix = `ALTER PUBLICATION ${publication.name} SET (${generatedOption});`;
    findings.push(needed(problem, fix));
  }
  const narrow = top.narrow.map(quoted).join(", ");
  if (narrow !== "" && isFull(context)) {
    const problem = `${rejects} while publication ${narrow} omits columns`;
    findings.push(needed(problem, `-- make ${narrow} publish all columns of the table`));
  }
  const first = narrow === "" ? "" : `-- once ${narrow} publishes all columns of the table: `;
  for (const { table, problem, isNeeded } of missingIdentities(context)) {
    const fix = `${first}ALTER TABLE ${table} REPLICA IDENTITY FULL;`;
    findings.push({ problem, cure: fix, isNeeded });
  }
  const unlogged = mappedColumns(context).filter((column) => top.unlogged.includes(column));
  if (unlogged.length > 0) {
    const problem = `generated columns of ${name} are not replicated: ${unlogged.join(", ")}`;
    const fix = "-- map the columns that they are generated from instead";
    findings.push(recommendation(`${problem}; each change invalidates the whole namespace`, fix));
  }
  return findings;
}

function missingInPartitions(context: TableContext): MissingIdentity[] {
  const { snapshot } = context;
  const published = loggableColumns(context);
  return snapshot.parts.flatMap(({ name, identity }) => {
    const missing =
      identity === null ? [] : published.filter((column) => !identity.includes(column));
    if (identity === null || missing.length === 0) return [];
    const isNeeded = identity.length === 0;
    const effect = isNeeded
      ? "so PostgreSQL rejects its updates and deletes once it is published"
      : "so each update or delete invalidates the whole namespace";
    const problem = `the replica identity of ${plain(name)} lacks ${missing.join(", ")}, ${effect}`;
    return { table: qualified(name), problem, isNeeded };
  });
}

/**
 * For changes published under the table's own name, its replica identity determines the old values
 * in the WAL.
 */
function missingInRoot(context: TableContext): MissingIdentity[] {
  const { table, snapshot, top, publication } = context;
  const isViaRoot = top.kind === "p" && (publication?.via_root ?? true);
  if (!isViaRoot || top.is_full !== false) return [];
  const published = loggableColumns(context);
  const isEnough = snapshot.parts.every(({ identity }) => {
    return identity !== null && published.every((column) => identity.includes(column));
  });
  if (isEnough && snapshot.parts.length > 0) return [];
  const effect = "so updates of its partitions may invalidate the whole namespace";
  const problem = `the replica identity of ${nameOf(table)} itself is not FULL, ${effect}`;
  return [{ table: tableInSql(table), problem, isNeeded: false }];
}

/** The requested columns that exist and can appear in the WAL. */
function loggableColumns(context: TableContext): readonly string[] {
  const { snapshot, top } = context;
  return mappedColumns(context).filter((column) => {
    return snapshot.columns.includes(column) && !top.unlogged.includes(column);
  });
}
