// Queries the PostgreSQL system catalogs for a schema snapshot of the mapped tables, and for a
// fingerprint that detects schema changes.

import type { Catalogue } from "../../core/changes/schema-snapshot.js";
import { keyKindSql } from "../../sdk/query-contract.js";
import type { Database } from "../postgres/database.js";
import type { MappedTable, OriginSettings } from "./origin-options.js";

export type CatalogueQuery = {
  readonly publication: string;
  readonly tables: readonly Pick<MappedTable, "schema" | "table">[];
  /** With `all`, the catalogue also lists all other tables, after these. */
  readonly queries?: OriginSettings["queries"];
};

/**
 * An aggregate over the rows of table `m`, as JSON. All groups are computed once, since a
 * correlated subquery would scan a whole CTE for each table.
 */
function perTable(aggregate: string, from: string): string {
  return `((SELECT jsonb_object_agg(place, value) FROM (
    SELECT place, ${aggregate} AS value FROM ${from} GROUP BY place) groups) -> m.place::text)`;
}

const compositeFields = perTable(
  "string_agg(concat(attrelid, '.', attnum, ':', a.xmin), ',' ORDER BY attrelid, attnum)",
  `type JOIN pg_type t ON t.oid = type.oid AND t.typtype = 'c'
    JOIN pg_attribute a ON attrelid = t.typrelid AND attnum > 0`,
);
const enumLabels = perTable(
  "jsonb_agg(concat(e.oid, ':', e.enumlabel) ORDER BY e.oid)",
  "type JOIN pg_enum e ON enumtypid = type.oid",
);
const storedParts = perTable("jsonb_agg(to_jsonb(s) - 'place' ORDER BY s.oid::bigint)", "stored s");
const members = perTable("jsonb_agg(oid)", "member");

/**
 * One row for each mapped table. `shape` has the versions (xmin) of all catalog rows that describe
 * its columns, and of its row-level security, which decides what a loader sees. The query must not
 * wait for table locks, so it avoids the view pg_publication_tables, which locks published tables.
 */
const snapshotsSql = `
  WITH RECURSIVE mapped AS (
    SELECT w.place, w.schema, w.name AS "table", c.oid,
      -- The owner bypasses row-level security unless it is forced.
      CASE WHEN c.relrowsecurity THEN concat_ws(' ', true, c.relforcerowsecurity, c.relowner)
        ELSE concat(c.relrowsecurity) END AS security
    FROM (
      SELECT * FROM unnest($1::text[], $2::text[]) WITH ORDINALITY
      UNION ALL
      -- A sort position that is stable when other tables are created or dropped.
      SELECT nspname, relname, 1000000 + t.oid::bigint FROM pg_class t
        JOIN pg_namespace s ON s.oid = relnamespace
      WHERE $4 AND relkind IN ('r', 'p') AND relpersistence <> 't' AND NOT relispartition
        AND nspname <> ALL (ARRAY['information_schema', 'holdfast']) AND NOT nspname ^@ 'pg_'
        AND (nspname::text, relname::text) NOT IN (SELECT * FROM unnest($1::text[], $2::text[]))
    ) AS w (schema, name, place)
    LEFT JOIN pg_namespace n ON n.nspname = w.schema
    LEFT JOIN pg_class c ON c.relnamespace = n.oid AND c.relname = w.name
      AND c.relkind IN ('r', 'p', 'f', 'v', 'm')
  ), member (place, oid) AS (
    SELECT place, oid FROM mapped WHERE oid IS NOT NULL
    UNION SELECT place, inhrelid FROM member JOIN pg_inherits ON inhparent = member.oid
  ), publication AS MATERIALIZED (
    SELECT oid, concat_ws(' ', oid, xmin) AS version, puballtables AS "hasAll",
      pubviaroot AS "isViaRoot",
      pubinsert AND pubupdate AND pubdelete AND pubtruncate AS "isComplete"
    FROM pg_publication WHERE pubname = $3
  ), published_schema AS MATERIALIZED (
    -- Before PostgreSQL 15, neither these entries nor their catalog table exist.
    SELECT entry.objid AS entry, entry.refobjid AS oid
    FROM publication p JOIN pg_depend its ON its.refobjid = p.oid
      AND its.refclassid = 'pg_publication'::regclass
      AND its.classid = to_regclass('pg_catalog.pg_publication_namespace')
    JOIN pg_depend entry ON entry.classid = its.classid AND entry.objid = its.objid
      AND entry.refclassid = 'pg_namespace'::regclass
  ), type (place, oid) AS (
    SELECT place, atttypid FROM mapped JOIN pg_attribute ON attrelid = mapped.oid
    WHERE attnum > 0 AND NOT attisdropped
    UNION
    SELECT place, part.type FROM type JOIN pg_type t ON t.oid = type.oid
      CROSS JOIN LATERAL (SELECT t.typelem UNION ALL SELECT t.typbasetype
        UNION ALL SELECT atttypid FROM pg_attribute
          WHERE attrelid = t.typrelid AND t.typtype = 'c' AND attnum > 0 AND NOT attisdropped
      ) AS part (type) WHERE part.type <> 0
  ), stored AS (
    SELECT member.place, c.oid::text AS oid, c.relkind AS kind,
      c.relpersistence = 'p' AS "isLogged",
      concat(CASE n.nspname WHEN 'public' THEN '' ELSE quote_ident(n.nspname) || '.' END,
        '"', replace(c.relname, '"', '""'), '"') AS name,
      log.oid::text AS "loggedAs",
      COALESCE((SELECT to_jsonb(r) ->> 'prqual' IS NOT NULL
        FROM pg_publication_rel r JOIN publication p ON p.oid = prpubid JOIN pg_class t
          ON t.oid = prrelid
        WHERE prrelid = log.oid AND NOT p."hasAll"
          AND t.relnamespace NOT IN (SELECT oid FROM published_schema)), false) AS "isFiltered",
      CASE WHEN c.relreplident <> 'f' THEN ARRAY(
        SELECT a.attname::text FROM pg_index i JOIN pg_attribute a ON a.attrelid = c.oid
          AND a.attnum = ANY ((i.indkey::int2[])[0 : i.indnkeyatts - 1])
        WHERE i.indrelid = c.oid AND i.indimmediate AND CASE c.relreplident
          WHEN 'd' THEN i.indisprimary WHEN 'i' THEN i.indisreplident ELSE false END
        ORDER BY a.attnum) END AS identity,
      -- An explicitly published table cannot be made unlogged, even temporarily.
      CASE WHEN log.oid <> c.oid OR NOT EXISTS (SELECT FROM pg_publication_rel r
          JOIN publication p ON p.oid = prpubid WHERE prrelid = c.oid)
        THEN c.relfilenode::text END AS file,
      (SELECT string_agg(i.xmin::text, ' ' ORDER BY inhrelid, inhseqno) FROM pg_inherits i
        WHERE inhrelid = ANY (ARRAY(SELECT c.oid UNION
          SELECT relid FROM pg_partition_ancestors(c.oid) a (relid)))) AS joined
    FROM member JOIN pg_class c ON c.oid = member.oid JOIN pg_namespace n ON n.oid = c.relnamespace
      LEFT JOIN LATERAL (SELECT CASE WHEN p."isViaRoot" THEN t.oid ELSE c.oid END AS oid
        FROM publication p CROSS JOIN (SELECT c.oid, 0 AS level UNION ALL
          SELECT * FROM pg_partition_ancestors(c.oid) WITH ORDINALITY) a (oid, level)
          JOIN pg_class t ON t.oid = a.oid
        WHERE c.relkind = 'r' AND c.relpersistence = 'p' AND (p."hasAll"
          OR t.relnamespace IN (SELECT oid FROM published_schema)
          OR EXISTS (SELECT FROM pg_publication_rel WHERE prrelid = t.oid AND prpubid = p.oid))
        ORDER BY a.level DESC LIMIT 1) log ON true
    WHERE c.relkind <> 'p'
  ), picture AS (
    SELECT m.place, m.schema, m."table", m.oid::text AS oid,
      ARRAY(SELECT attname::text FROM pg_attribute
        WHERE attrelid = m.oid AND attnum > 0 AND NOT attisdropped ORDER BY attnum) AS columns,
      COALESCE((SELECT jsonb_agg(jsonb_build_object('name', attname, 'kind', ${keyKindSql})
          ORDER BY k.place)
        FROM pg_index i CROSS JOIN LATERAL
            unnest((indkey::int2[])[0 : indnkeyatts - 1]) WITH ORDINALITY k (number, place)
          JOIN pg_attribute a ON attrelid = indrelid AND attnum = k.number
        WHERE indrelid = m.oid AND indisprimary), '[]') AS key,
      concat_ws(' ', m.security,
        (SELECT string_agg(concat(attnum, ':', xmin), ',' ORDER BY attnum) FROM pg_attribute
          WHERE attrelid = m.oid AND attnum > 0),
        (SELECT string_agg(d.oid::text, ',' ORDER BY d.oid) FROM pg_attrdef d JOIN pg_attribute a
          ON attrelid = adrelid AND attnum = adnum AND attgenerated <> '' WHERE adrelid = m.oid),
        (SELECT string_agg(concat(oid, ':', xmin), ',' ORDER BY oid) FROM pg_policy
          WHERE polrelid = m.oid),
        ${compositeFields} #>> '{}'
      ) AS shape,
      ARRAY(SELECT jsonb_array_elements_text(${enumLabels})) AS labels,
      (SELECT concat_ws(' ', p.version, (SELECT string_agg(entry::text, ',' ORDER BY entry)
          FROM (SELECT r.oid FROM pg_publication_rel r
              WHERE prpubid = p.oid AND prrelid = ANY (its.tables)
            UNION SELECT s.entry FROM published_schema s JOIN pg_class t ON relnamespace = s.oid
              WHERE t.oid = ANY (its.tables)) e (entry)))
        FROM publication p) AS publication,
      COALESCE((SELECT "isComplete" FROM publication), true) AS "isComplete",
      COALESCE(${storedParts}, '[]') AS parts
    FROM mapped m CROSS JOIN LATERAL (SELECT ARRAY(
      SELECT relid FROM pg_partition_ancestors(m.oid) a (relid)
      UNION SELECT jsonb_array_elements_text(${members})::oid) AS tables OFFSET 0) its
  )`;

const fingerprintSql =
  "COALESCE(md5(string_agg(p::text, ' ' ORDER BY place)), '') AS text FROM picture p";

const queryParameters = ({ tables, publication, queries }: CatalogueQuery) => [
  tables.map(({ schema }) => schema),
  tables.map(({ table }) => table),
  publication,
  queries === "all",
];

/** Reads the current schema from the catalog, even if the publication does not exist. */
export async function querySchema(database: Database, context: CatalogueQuery): Promise<Catalogue> {
  const text = `${snapshotsSql} 
    SELECT COALESCE(jsonb_agg(to_jsonb(p) ORDER BY place), '[]') AS tables, ${fingerprintSql}`;
  const [row] = await database.rows<Catalogue>(text, queryParameters(context));
  if (row === undefined) throw new Error("the catalog query returned no rows");
  return row;
}

/**
 * Reads the current state of the catalog.
 * @throws {Error} when there is no such publication
 */
export async function readCatalogue(
  database: Database,
  context: CatalogueQuery,
): Promise<Catalogue> {
  const snapshot = await querySchema(database, context);
  // PostgreSQL itself would report a missing publication only at the next change.
  if (!snapshot.tables[0]?.publication) await database.publication(context.publication);
  return snapshot;
}

/** Returns only the fingerprint of {@link readCatalogue}, for when it is probably unchanged. */
export async function fingerprintOf(database: Database, context: CatalogueQuery): Promise<string> {
  const text = `${snapshotsSql} SELECT ${fingerprintSql}`;
  const [row] = await database.rows<Pick<Catalogue, "text">>(text, queryParameters(context));
  return row?.text ?? "";
}

/** Finds the tables that have never had a row: their size is zero, and was zero at creation. */
export async function findAlwaysEmptyTables(
  database: Database,
  tables: readonly string[],
): Promise<ReadonlySet<string>> {
  if (tables.length === 0) return new Set();
  const rows = await database.rows<{ oid: string }>(
    `SELECT oid::text AS oid FROM pg_class WHERE oid = ANY ($1::oid[])
       AND relfilenode = oid AND pg_relation_size(oid) = 0`,
    [tables],
  );
  return new Set(rows.map(({ oid }) => oid));
}
