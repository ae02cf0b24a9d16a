// Checks generated columns. From version 18, PostgreSQL rejects UPDATE and DELETE on a table while
// any of its publications omits a generated column of its replica identity. REPLICA IDENTITY FULL
// includes the columns that a later migration adds, and virtual ones cannot be published at all.

import type { Database } from "../../postgres/database.js";
import { type OriginFinding, quoted, quoteTable, recommendation, requirement } from "./finding.js";

export const generatedVersionMin = 180_000;
const generatedOption = "publish_generated_columns = stored";

/** Whether publication `p` has table `c`. The view pg_publication_tables would wait for locks. */
const publishesSql = `(puballtables OR EXISTS (SELECT FROM pg_class t
  WHERE t.oid = ANY (ARRAY(SELECT c.oid UNION SELECT relid FROM pg_partition_ancestors(c.oid)))
    AND (t.oid IN (SELECT prrelid FROM pg_publication_rel WHERE prpubid = p.oid)
      OR t.relnamespace IN (SELECT pnnspid FROM pg_publication_namespace WHERE pnpubid = p.oid))))`;

const columnsSql = (kind: string): string => `ARRAY(SELECT attname::text FROM pg_attribute
  WHERE attrelid = c.oid AND attgenerated = '${kind}' AND NOT attisdropped
    AND (relreplident = 'f' OR EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid
      AND attnum = ANY ((indkey::int2[])[0 : indnkeyatts - 1])
      AND CASE relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END)))`;

type PublishedTable = {
  readonly schema: string;
  readonly table: string;
  readonly isFull: boolean;
  /** The generated columns of its replica identity. */
  readonly stored: readonly string[];
  readonly virtual: readonly string[];
  /** Its publications that omit generated columns. */
  readonly omitting: readonly string[];
};

const publishedSql = `
  SELECT nspname AS schema, relname AS "table", relreplident = 'f' AS "isFull",
    ${columnsSql("s")} AS stored, ${columnsSql("v")} AS virtual,
    ARRAY(SELECT pubname::text FROM pg_publication p
      WHERE pubgencols = 'n' AND (pubupdate OR pubdelete) AND ${publishesSql}
        AND NOT EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid
          AND prrelid IN (c.oid, pg_partition_root(c.oid)::oid) AND prattrs IS NOT NULL)
      ORDER BY pubname) AS omitting
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
  WHERE relkind = 'r' AND relpersistence = 'p'
    AND EXISTS (SELECT FROM pg_publication p WHERE pubname = $1 AND ${publishesSql})
  ORDER BY nspname, relname`;

/** Finds the published tables whose writes fail, or will after a stored column is added. */
export async function generatedFindings(
  database: Database,
  publication: string,
): Promise<OriginFinding[]> {
  const tables = await database.rows<PublishedTable>(publishedSql, [publication]);
  return tables.flatMap((table) => {
    const { isFull, stored, virtual, omitting } = table;
    const name = quoteTable(table);
    const findings = (isFull || stored.length > 0 ? omitting : []).map((one) => {
      const finding = omissionFinding(quoted(one), name, stored.length > 0);
      if (one === publication) return finding;
      return { ...finding, cure: `-- if its subscribers accept these columns: ${finding.cure}` };
    });
    return virtual.length === 0 ? findings : [...findings, virtualFinding(name, virtual)];
  });
}

/** @param publication its name in SQL syntax */
export function omissionFinding(
  publication: string,
  table: string,
  hasGenerated: boolean,
): OriginFinding {
  const cause = `publication ${publication} omits generated columns, so PostgreSQL`;
  const fix = `ALTER PUBLICATION ${publication} SET (${generatedOption});`;
  return hasGenerated
    ? requirement(`${cause} rejects updates of ${table} while its replica identity has one`, fix)
    : recommendation(`${cause} may reject updates of ${table} once a migration adds one`, fix);
}

export function virtualFinding(table: string, columns: readonly string[]): OriginFinding {
  return requirement(
    `PostgreSQL rejects updates of ${table} while it is published, since REPLICA IDENTITY FULL ` +
      `includes its virtual generated columns: ${columns.join(", ")}`,
    `-- recreate them as STORED, or give ${table} a primary key and REPLICA IDENTITY DEFAULT`,
  );
}

/** @param tables their names in SQL syntax */
export function createPublicationSql(
  name: string,
  tables: readonly string[],
  version: number,
): string {
  // FOR ALL TABLES would include later tables that have no primary key.
  const list = tables.length === 0 ? "" : `FOR TABLE ${tables.join(", ")} `;
  const generated = version < generatedVersionMin ? "" : `, ${generatedOption}`;
  const options = `publish_via_partition_root = true${generated}`;
  return `CREATE PUBLICATION ${quoted(name)} ${list}WITH (${options});`;
}
