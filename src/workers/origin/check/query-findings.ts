// Checks a database for query caching: finds tables that are not published, whose updates
// PostgreSQL rejects while they are, or whose old values the WAL lacks. No suggested SQL makes
// PostgreSQL reject a write, on a current table or a later one.

import type { Database } from "../../postgres/database.js";
import { querySchema } from "../catalogue.js";
import { taggedColumnsSql } from "../cdc/relations.js";
import { isSameTable, type OriginSettings } from "../origin-options.js";
import { type OriginFinding, quoted, quoteTable, recommendation, requirement } from "./finding.js";
import { createPublicationSql, omissionFinding, virtualFinding } from "./generated-findings.js";
import { publicationOf } from "./table-facts.js";

type TableRow = {
  readonly schema: string;
  readonly table: string;
  readonly oid: string;
  /** The root of its partition tree, or the table itself. */
  readonly root: string;
  readonly isPartitioned: boolean;
  readonly hasPrimaryKey: boolean;
  /** The columns whose old values are in the WAL; null means all. */
  readonly identity: readonly string[] | null;
  /** The columns by which results are invalidated. */
  readonly tagged: readonly string[];
  /** REPLICA IDENTITY FULL blocks updates while a publication omits a column. */
  readonly mayBeFull: boolean;
  /** Its virtual generated columns, if it has REPLICA IDENTITY FULL. */
  readonly unpublishable: readonly string[];
};

const allTablesSql = `
  SELECT nspname AS schema, relname AS "table", c.oid::text AS oid,
    COALESCE(pg_partition_root(c.oid)::oid, c.oid)::text AS root, relkind = 'p' AS "isPartitioned",
    EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary AND indimmediate)
      AS "hasPrimaryKey",
    CASE WHEN relreplident <> 'f' THEN ARRAY(SELECT attname::text FROM pg_index JOIN pg_attribute
        ON attrelid = c.oid AND attnum = ANY ((indkey::int2[])[0 : indnkeyatts - 1])
      WHERE indrelid = c.oid AND indimmediate AND CASE relreplident
        WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END) END AS identity,
    ARRAY(SELECT name FROM (${taggedColumnsSql}) t) AS tagged,
    ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = c.oid AND attgenerated = 'v'
      AND NOT attisdropped AND relreplident = 'f') AS unpublishable,
    NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attgenerated <> ''
        AND current_setting('server_version_num')::int >= 180000)
      AND NOT EXISTS (SELECT FROM pg_publication_rel r WHERE to_jsonb(r) ->> 'prattrs' IS NOT NULL
        AND prrelid IN (c.oid, pg_partition_root(c.oid)::oid)) AS "mayBeFull"
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
  WHERE relkind IN ('r', 'p') AND relpersistence = 'p'
    AND nspname <> ALL (ARRAY['information_schema', 'holdfast']) AND NOT nspname ^@ 'pg_'
  ORDER BY nspname, relname`;

/** The findings, in the order in which their SQL must run. */
export async function queryFindings(
  database: Database,
  { publication, queries }: Pick<OriginSettings, "publication" | "queries">,
  version: number,
): Promise<readonly OriginFinding[]> {
  if (queries === undefined) return [];
  const tables = await database.rows<TableRow>(allTablesSql);
  const isCached = (one: TableRow): boolean => queries === "all" || queries.some(isSameTable(one));
  const roots = new Set(tables.filter(isCached).map(({ oid }) => oid));
  const cached = tables.filter(({ root }) => roots.has(root));
  // The publication is checked for listed and mapped tables together.
  const findings =
    queries === "all" ? await publicationFindings(database, publication, tables, version) : [];
  findings.push(...cached.flatMap(oldValueFindings));
  const fixes = new Set(findings.map(({ cure }) => cure));
  const full = cached.find((one) => one.identity === null || fixes.has(fullIdentitySql(one)));
  if (full && (await publicationOf(database, publication))?.lacks_generated) {
    findings.unshift(omissionFinding(quoted(publication), quoteTable(full), false));
  }
  return findings;
}

async function publicationFindings(
  database: Database,
  publication: string,
  tables: readonly TableRow[],
  version: number,
): Promise<OriginFinding[]> {
  const catalogue = await querySchema(database, { publication, tables: [], queries: "all" });
  const parts = new Map(catalogue.tables.map((one) => [one.oid, one.parts]));
  const published = new Set(
    [...parts.values()].flat().flatMap(({ oid, loggedAs }) => (loggedAs === null ? [] : oid)),
  );
  // A later partition inherits a primary key, but no replica identity.
  const unsafe = new Set(
    tables.flatMap((one) => {
      const isSafe = one.isPartitioned ? one.hasPrimaryKey : !isKeyless(one) || one.mayBeFull;
      return isSafe && one.unpublishable.length === 0 ? [] : one.oid;
    }),
  );
  const findings = tables.flatMap((one) => {
    const name = quoteTable(one);
    if (one.unpublishable.length > 0) {
      return { ...virtualFinding(name, one.unpublishable), isRequired: published.has(one.oid) };
    }
    if (published.has(one.oid) && isKeyless(one)) {
      const problem = `${name} has no primary key, so PostgreSQL rejects its updates and deletes`;
      return requirement(
        problem,
        one.mayBeFull ? fullIdentitySql(one) : `-- give ${name} a primary key`,
      );
    }
    const problem = `${name} has no primary key, so it cannot be published as it is`;
    if (unsafe.has(one.oid)) return recommendation(problem, `-- give ${name} a primary key`);
    return isKeyless(one) && !unsafe.has(one.root)
      ? recommendation(problem, fullIdentitySql(one))
      : [];
  });
  const exists = "SELECT FROM pg_publication WHERE pubname = $1";
  const isPresent = (await database.rows(exists, [publication])).length > 0;
  const missing = tables.filter(({ oid, root }) => {
    const own = parts.get(oid) ?? [];
    if (oid !== root || unsafe.has(oid) || own.some((part) => unsafe.has(part.oid))) return false;
    return !isPresent || own.some((part) => part.isLogged && !published.has(part.oid));
  });
  const list = missing.map(quoteTable).join(", ");
  if (!isPresent) {
    const fix = createPublicationSql(publication, missing.map(quoteTable), version);
    // A user who applies only the required fixes must not publish a table without a replica
    // identity.
    const first = findings.map((one) => ({ ...one, isRequired: !one.cure.startsWith("--") }));
    return [...first, requirement(`publication ${publication} does not exist`, fix)];
  }
  if (missing.length === 0) return findings;
  const problem = `queries that read ${list} are not cached: the publication omits these tables`;
  const fix = `ALTER PUBLICATION ${quoted(publication)} ADD TABLE ${list};`;
  return [...findings, recommendation(problem, fix)];
}

function oldValueFindings(table: TableRow): OriginFinding[] {
  const { identity, tagged, mayBeFull } = table;
  const lacking = identity?.length ? tagged.filter((name) => !identity.includes(name)) : [];
  if (lacking.length === 0) return [];
  const problem =
    `the WAL lacks the old values of ${lacking.join(", ")} in ${quoteTable(table)}, ` +
    "so each update or delete invalidates all queries that select by them";
  const byIndex =
    "-- create a unique index with these columns and the primary key, for REPLICA IDENTITY";
  return [recommendation(problem, mayBeFull ? fullIdentitySql(table) : byIndex)];
}

function isKeyless({ isPartitioned, identity }: TableRow): boolean {
  return !isPartitioned && identity?.length === 0;
}

function fullIdentitySql(table: TableRow): string {
  return `ALTER TABLE ${quoteTable(table)} REPLICA IDENTITY FULL;`;
}
