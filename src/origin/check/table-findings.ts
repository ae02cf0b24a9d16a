// Checks that the mapped tables exist, are published and log their old values. Findings are ordered
// so that applying their SQL never makes PostgreSQL reject other sessions' writes.

import { nameOf } from "../../changes/schema-snapshot.js";
import type { Database } from "../../postgres/database.js";
import { snapshotOf } from "../catalogue.js";
import type { OriginSettings } from "../origin-options.js";
import { needed, type OriginFinding, quoted, tableInSql } from "./finding.js";
import { generatedOption, identityFindings, needsFullIdentity } from "./identity-findings.js";
import {
  mappedColumns,
  publicationOf,
  qualified,
  rootTableOf,
  type TableContext,
} from "./table-facts.js";

type Followed = Pick<OriginSettings, "publication" | "tables">;

const rootOption = "publish_via_partition_root = true";

export async function tableFindings(
  database: Database,
  { publication, tables }: Followed,
): Promise<readonly OriginFinding[]> {
  const pubSql = quoted(publication);
  const facts = await publicationOf(database, publication);
  const snapshots = (await snapshotOf(database, { publication, tables })).tables;
  const first: OriginFinding[] = [];
  const last: OriginFinding[] = [];
  const present: string[] = [];
  let hasGenerated = false;
  for (const [at, table] of tables.entries()) {
    const snapshot = snapshots[at];
    if (snapshot === undefined) continue;
    const top = await rootTableOf(database, table, { publication, snapshot });
    const context = { table, snapshot, top, publication: facts && { name: pubSql, ...facts } };
    hasGenerated ||= top.has_generated;
    const problem = missingTableFinding(context);
    if (problem !== undefined) {
      last.push(problem);
      continue;
    }
    present.push(tableInSql(table));
    first.push(...partlyPublished(context), ...identityFindings(context));
    // An unlogged table cannot be in a publication.
    (facts === undefined ? first : last).push(...unlogged(context));
    last.push(...publishedFindings(context));
  }
  if (facts === undefined) {
    const options = hasGenerated ? `${rootOption}, ${generatedOption}` : rootOption;
    const all = present.length === 0 ? "" : `FOR TABLE ${present.join(", ")} `;
    const fix = `CREATE PUBLICATION ${pubSql} ${all}WITH (${options});`;
    first.push(needed(`publication ${publication} does not exist`, fix));
  } else if (!facts.complete) {
    const fix = `ALTER PUBLICATION ${pubSql} SET (publish = 'insert, update, delete, truncate');`;
    first.push(needed(`publication ${publication} does not publish all kinds of changes`, fix));
  }
  // Several tables may need the same setting of the publication.
  const fixes = new Set<string>();
  return [...first, ...last].filter(({ cure }) => {
    const isNew = cure.startsWith("--") || !fixes.has(cure);
    fixes.add(cure);
    return isNew;
  });
}

function missingTableFinding({ table, snapshot, top }: TableContext): OriginFinding | undefined {
  const name = nameOf(table);
  if (snapshot.oid === null) {
    return needed(`table ${name} does not exist`, `-- create ${name}, or correct the mapping`);
  }
  if (top.kind === "r" || top.kind === "p") return undefined;
  const kind = { v: "a view", m: "a materialized view", f: "a foreign table" }[top.kind ?? ""];
  const fix =
    "-- map its underlying tables instead, with the namespace and tags of the cached items";
  return needed(
    `${name} is ${kind ?? "not a table"}, which logical replication does not cover`,
    fix,
  );
}

function unlogged({ snapshot }: TableContext): OriginFinding[] {
  return snapshot.parts
    .filter(({ kind, isLogged }) => kind === "r" && !isLogged)
    .map(({ name }) =>
      needed(`${name} is an unlogged table`, `ALTER TABLE ${qualified(name)} SET LOGGED;`),
    );
}

function missing(what: string): string {
  return `${what} is not in the publication, or only with some of its rows or columns`;
}

/** Reports a table that is only partly published, or lacks columns for REPLICA IDENTITY FULL. */
function partlyPublished(context: TableContext): OriginFinding[] {
  const { table, snapshot, top, publication } = context;
  if (publication === undefined) return [];
  const { listed } = top;
  const lacksColumns = mappedColumns(context).some((column) => listed?.includes(column) === false);
  const isPartial = lacksColumns || (listed !== null && needsFullIdentity(context));
  if (!isPartial && !snapshot.parts.some(({ isFiltered }) => isFiltered)) return [];
  const one = tableInSql(table);
  // In one transaction, so that no change is missed meanwhile.
  const steps = [`DROP TABLE ${one}`, `ADD TABLE ${one}`].map(
    (step) => `ALTER PUBLICATION ${publication.name} ${step};`,
  );
  return [needed(missing(nameOf(table)), `BEGIN; ${steps.join(" ")} COMMIT;`)];
}

function publishedFindings(context: TableContext): OriginFinding[] {
  const { table, snapshot, top, publication } = context;
  const name = nameOf(table);
  const wanted = mappedColumns(context);
  const unknown = wanted.filter((column) => !snapshot.columns.includes(column));
  const findings =
    unknown.length === 0
      ? []
      : [needed(`${name} has no column ${unknown.join(", ")}`, "-- correct the mapping")];
  if (publication === undefined) return findings;
  const { name: pubSql } = publication;
  if (partlyPublished(context).length === 0) {
    const omitted = snapshot.parts.filter(({ loggedAs }) => loggedAs === null);
    const isUnpublished = top.published !== true && omitted.length === snapshot.parts.length;
    const own = [{ label: name, one: tableInSql(table) }];
    const parts = omitted.map((part) => ({ label: part.name, one: qualified(part.name) }));
    for (const { label, one } of isUnpublished ? own : parts) {
      findings.push(needed(missing(label), `ALTER PUBLICATION ${pubSql} ADD TABLE ${one};`));
    }
  }
  if (top.kind === "p" && !publication.via_root) {
    const problem = `changes of ${name} are published under the names of its partitions`;
    findings.push(needed(problem, `ALTER PUBLICATION ${pubSql} SET (${rootOption});`));
  }
  return findings;
}
