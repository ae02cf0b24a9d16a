// Checks that the mapped tables exist, are published and log their old values. Findings are ordered
// so that applying their SQL never makes PostgreSQL reject other sessions' writes.

import { qualifiedName } from "../../../core/changes/schema-snapshot.js";
import type { Database } from "../../postgres/database.js";
import { querySchema } from "../catalogue.js";
import type { OriginSettings } from "../origin-options.js";
import { type OriginFinding, quoted, quoteTable, requirement } from "./finding.js";
import { createPublicationSql } from "./generated-findings.js";
import { identityFindings, isUnpublishable, needsFullIdentity } from "./identity-findings.js";
import {
  mappedColumns,
  publicationOf,
  qualify,
  rootTableOf,
  type TableContext,
} from "./table-facts.js";

type TableSettings = Pick<OriginSettings, "publication" | "tables">;

const rootOption = "publish_via_partition_root = true";

export async function tableFindings(
  database: Database,
  { publication, tables }: TableSettings,
  version: number,
): Promise<readonly OriginFinding[]> {
  const pubSql = quoted(publication);
  const existing = await publicationOf(database, publication);
  const snapshots = (await querySchema(database, { publication, tables })).tables;
  const first: OriginFinding[] = [];
  const last: OriginFinding[] = [];
  const present: string[] = [];
  for (const [at, table] of tables.entries()) {
    const snapshot = snapshots[at];
    if (snapshot === undefined) continue;
    const root = await rootTableOf(database, table, { publication, snapshot });
    const context = {
      table,
      snapshot,
      root,
      publication: existing && { name: pubSql, ...existing },
    };
    const problem = missingTableFinding(context);
    if (problem !== undefined) {
      last.push(problem);
      continue;
    }
    first.push(...partialFindings(context), ...identityFindings(context));
    if (isUnpublishable(context)) continue;
    present.push(quoteTable(table));
    // An unlogged table cannot be in a publication.
    (existing === undefined ? first : last).push(...unloggedFindings(context));
    last.push(...publishedFindings(context));
  }
  if (existing === undefined) {
    const fix = createPublicationSql(publication, present, version);
    first.push(requirement(`publication ${publication} does not exist`, fix));
  } else if (!existing.complete) {
    const fix = `ALTER PUBLICATION ${pubSql} SET (publish = 'insert, update, delete, truncate');`;
    first.push(
      requirement(`publication ${publication} does not publish all kinds of changes`, fix),
    );
  }
  return [...first, ...last];
}

function missingTableFinding({ table, snapshot, root }: TableContext): OriginFinding | undefined {
  const name = qualifiedName(table);
  if (snapshot.oid === null) {
    return requirement(`table ${name} does not exist`, `-- create ${name}, or correct the mapping`);
  }
  if (root.kind === "r" || root.kind === "p") return undefined;
  const kind = { v: "a view", m: "a materialized view", f: "a foreign table" }[root.kind ?? ""];
  const fix =
    "-- map its underlying tables instead, with the namespace and tags of the cached items";
  return requirement(
    `${name} is ${kind ?? "not a table"}, which logical replication does not cover`,
    fix,
  );
}

function unloggedFindings({ snapshot }: TableContext): OriginFinding[] {
  return snapshot.parts
    .filter(({ kind, isLogged }) => kind === "r" && !isLogged)
    .map(({ name }) =>
      requirement(`${name} is an unlogged table`, `ALTER TABLE ${qualify(name)} SET LOGGED;`),
    );
}

function notPublishedText(what: string): string {
  return `${what} is not in the publication, or only with some of its rows or columns`;
}

/** Reports a table that is only partly published, or lacks columns for REPLICA IDENTITY FULL. */
function partialFindings(context: TableContext): OriginFinding[] {
  const { table, snapshot, root, publication } = context;
  if (publication === undefined) return [];
  const { listed } = root;
  const lacksColumns = mappedColumns(context).some((column) => listed?.includes(column) === false);
  const isPartial = lacksColumns || (listed !== null && needsFullIdentity(context));
  if (!isPartial && !snapshot.parts.some(({ isFiltered }) => isFiltered)) return [];
  const one = quoteTable(table);
  // In one transaction, so that no change is missed meanwhile.
  const steps = [`DROP TABLE ${one}`, `ADD TABLE ${one}`].map(
    (step) => `ALTER PUBLICATION ${publication.name} ${step};`,
  );
  return [requirement(notPublishedText(qualifiedName(table)), `BEGIN; ${steps.join(" ")} COMMIT;`)];
}

function publishedFindings(context: TableContext): OriginFinding[] {
  const { table, snapshot, root, publication } = context;
  const name = qualifiedName(table);
  const required = mappedColumns(context);
  const unknown = required.filter((column) => !snapshot.columns.includes(column));
  const findings =
    unknown.length === 0
      ? []
      : [requirement(`${name} has no column ${unknown.join(", ")}`, "-- correct the mapping")];
  if (publication === undefined) return findings;
  const { name: pubSql } = publication;
  if (partialFindings(context).length === 0) {
    const omitted = snapshot.parts.filter(({ loggedAs }) => loggedAs === null);
    const isUnpublished = root.published !== true && omitted.length === snapshot.parts.length;
    const own = [{ label: name, one: quoteTable(table) }];
    const parts = omitted.map((part) => ({ label: part.name, one: qualify(part.name) }));
    for (const { label, one } of isUnpublished ? own : parts) {
      findings.push(
        requirement(notPublishedText(label), `ALTER PUBLICATION ${pubSql} ADD TABLE ${one};`),
      );
    }
  }
  if (root.kind === "p" && !publication.via_root) {
    const problem = `changes of ${name} are published under the names of its partitions`;
    findings.push(requirement(problem, `ALTER PUBLICATION ${pubSql} SET (${rootOption});`));
  }
  return findings;
}
