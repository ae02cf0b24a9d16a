// Checks a database for query caching on all tables: finds tables that are not published, or whose
// updates PostgreSQL would reject once they are.

import { pictureOf } from "../catalogue.js";
import type { Database } from "../database.js";
import { better, needed, type OriginFinding, quoted, tableInSql } from "./finding.js";

type TableRow = {
  readonly schema: string;
  readonly table: string;
  /** Whether the log can say which row was updated or deleted. */
  readonly hasIdentity: boolean;
  readonly oid: string;
  /** Partitions are published under the name of their table. */
  readonly isPart: boolean;
};

const everyTable = `
  SELECT nspname AS schema, relname AS "table", c.oid::text AS oid,
    relkind = 'p' OR relreplident = 'f' OR CASE relreplident
      WHEN 'd' THEN EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary
        AND indimmediate)
      WHEN 'i' THEN EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisreplident)
      ELSE false END AS "hasIdentity",
    relispartition AS "isPart"
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
  WHERE relkind IN ('r', 'p') AND relpersistence = 'p'
    AND nspname <> ALL (ARRAY['information_schema', 'holdfast']) AND NOT nspname ^@ 'pg_'
  ORDER BY nspname, relname`;

/** Findings in an order in which their SQL never makes PostgreSQL refuse a write of others. */
export async function queryFindings(
  database: Database,
  publication: string,
): Promise<readonly OriginFinding[]> {
  const tables = await database.rows<TableRow>(everyTable);
  const { tables: pictures } = await pictureOf(database, {
    publication,
    tables: [],
    queries: "all",
  });
  // A partitioned table is published by its partitions, or they by it.
  const unpublished = new Set(
    pictures.flatMap(({ oid, parts }) => {
      const lacking = parts.filter(({ loggedAs, isLogged }) => isLogged && loggedAs === null);
      return lacking.length === 0 ? [] : [oid, ...lacking.map((part) => part.oid)];
    }),
  );
  const exists = "SELECT FROM pg_publication WHERE pubname = $1";
  const isThere = (await database.rows(exists, [publication])).length > 0;
  const findings = tables
    .filter(({ hasIdentity }) => !hasIdentity)
    .map((one) => {
      const effect = "so PostgreSQL rejects its updates and deletes once it is published";
      const cure = `ALTER TABLE ${tableInSql(one)} REPLICA IDENTITY FULL;`;
      const finding = isThere && unpublished.has(one.oid) ? better : needed;
      return finding(`${tableInSql(one)} has no primary key, ${effect}`, cure);
    });
  if (!isThere) {
    const all = "FOR ALL TABLES WITH (publish_via_partition_root = true)";
    const cure = `CREATE PUBLICATION ${quoted(publication)} ${all};`;
    return [...findings, needed(`publication ${publication} does not exist`, cure)];
  }
  const left = tables.filter((one) => unpublished.has(one.oid) && !one.isPart).map(tableInSql);
  if (left.length === 0) return findings;
  const problem = `queries that read ${left.join(", ")} are not cached: not in the publication`;
  const cure = `ALTER PUBLICATION ${quoted(publication)} ADD TABLE ${left.join(", ")};`;
  return [...findings, better(problem, cure)];
}
