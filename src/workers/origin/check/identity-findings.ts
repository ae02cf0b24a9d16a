// Checks that a table's replica identity puts the required old column values in the WAL. REPLICA
// IDENTITY FULL logs them all, but PostgreSQL rejects updates of such a table while any publication
// omits some of its columns.

import { qualifiedName } from "../../../core/changes/schema-snapshot.js";
import { type OriginFinding, quoted, quoteTable, recommendation, requirement } from "./finding.js";
import { omissionFinding, virtualFinding } from "./generated-findings.js";
import { mappedColumns, plain, qualify, type TableContext } from "./table-facts.js";

type MissingIdentity = {
  readonly table: string;
  readonly problem: string;
  readonly isRequired: boolean;
};

/** Whether the WAL has all old column values of the table, or of some of its partitions. */
function hasFullIdentity({ snapshot, root }: TableContext): boolean {
  return root.is_full === true || snapshot.parts.some(({ identity }) => identity === null);
}

function missingIdentities(context: TableContext): readonly MissingIdentity[] {
  return [...missingInPartitions(context), ...missingInRoot(context)];
}

/** Whether the table has, or should have, REPLICA IDENTITY FULL. */
export function needsFullIdentity(context: TableContext): boolean {
  return hasFullIdentity(context) || missingIdentities(context).length > 0;
}

/** Whether publishing the table would make its updates fail, even after the suggested SQL. */
export function isUnpublishable(context: TableContext): boolean {
  const isKeyless = context.snapshot.parts.some(({ identity }) => identity?.length === 0);
  return context.root.virtual.length > 0 && (isKeyless || hasFullIdentity(context));
}

/** The findings' SQL can be run in this order while the table is being written. */
export function identityFindings(context: TableContext): OriginFinding[] {
  const { root, publication } = context;
  const findings: OriginFinding[] = [];
  const name = qualifiedName(context.table);
  const rejects = `PostgreSQL rejects updates of ${name} with REPLICA IDENTITY FULL`;
  const sqlName = quoteTable(context.table);
  if (publication?.lacks_generated && needsFullIdentity(context)) {
    findings.push(omissionFinding(publication.name, sqlName, root.has_generated));
  }
  if (root.virtual.length > 0 && hasFullIdentity(context)) {
    findings.push(virtualFinding(sqlName, root.virtual));
  }
  const partial = root.narrow.map(quoted).join(", ");
  if (partial !== "" && hasFullIdentity(context)) {
    const problem = `${rejects} while publication ${partial} omits columns`;
    findings.push(requirement(problem, `-- make ${partial} publish all columns of the table`));
  }
  const conditions = root.virtual.map(
    (column) => `the generated column ${quoted(column)} is STORED`,
  );
  if (partial !== "") conditions.push(`${partial} publishes all columns of the table`);
  const precondition = conditions.length === 0 ? "" : `-- once ${conditions.join(" and ")}: `;
  for (const { table, problem, isRequired } of missingIdentities(context)) {
    const fix = `${precondition}ALTER TABLE ${table} REPLICA IDENTITY FULL;`;
    findings.push({ problem, cure: fix, isRequired });
  }
  const unlogged = mappedColumns(context).filter((column) => root.unlogged.includes(column));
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
    const isRequired = identity.length === 0;
    const effect = isRequired
      ? "so PostgreSQL rejects its updates and deletes once it is published"
      : "so each update or delete invalidates the whole namespace";
    const problem = `the replica identity of ${plain(name)} lacks ${missing.join(", ")}, ${effect}`;
    return { table: qualify(name), problem, isRequired };
  });
}

/**
 * For changes published under the table's own name, its replica identity determines the old values
 * in the WAL.
 */
function missingInRoot(context: TableContext): MissingIdentity[] {
  const { table, snapshot, root, publication } = context;
  const isViaRoot = root.kind === "p" && (publication?.via_root ?? true);
  if (!isViaRoot || root.is_full !== false) return [];
  const published = loggableColumns(context);
  const isEnough = snapshot.parts.every(({ identity }) => {
    return identity !== null && published.every((column) => identity.includes(column));
  });
  if (isEnough && snapshot.parts.length > 0) return [];
  const effect = "so updates of its partitions may invalidate the whole namespace";
  const problem = `the replica identity of ${qualifiedName(table)} itself is not FULL, ${effect}`;
  return [{ table: quoteTable(table), problem, isRequired: false }];
}

/** The requested columns that exist and can appear in the WAL. */
function loggableColumns(context: TableContext): readonly string[] {
  const { snapshot, root } = context;
  return mappedColumns(context).filter((column) => {
    return snapshot.columns.includes(column) && !root.unlogged.includes(column);
  });
}
