// Catalog queries about a mapped table and its publication, for `holdfast origin check`.

import type { SchemaSnapshot } from "../../../core/changes/schema-snapshot.js";
import type { Database } from "../../postgres/database.js";
import type { MappedTable } from "../origin-options.js";

export type Publication = {
  /** The name in SQL syntax. */
  readonly name: string;
  readonly complete: boolean;
  readonly via_root: boolean;
  /** Whether the publication omits generated columns that it could include. */
  readonly lacks_generated: boolean;
};

/** The mapped table itself, which may have no rows of its own. */
export type RootTable = {
  readonly kind: string | null;
  /** Whether the WAL has all old values for changes published under the table's own name. */
  readonly is_full: boolean | null;
  readonly published: boolean | null;
  /** The published columns; null means all. */
  readonly listed: readonly string[] | null;
  /** Whether the table or a descendant has generated columns that could appear in the WAL. */
  readonly has_generated: boolean;
  /** Generated columns that this server cannot publish. */
  readonly unlogged: readonly string[];
  /** Virtual generated columns, which are incompatible with REPLICA IDENTITY FULL. */
  readonly virtual: readonly string[];
  /** Other publications with column lists, which are incompatible with REPLICA IDENTITY FULL. */
  readonly narrow: readonly string[];
};

export type TableContext = {
  readonly table: MappedTable;
  readonly snapshot: SchemaSnapshot;
  readonly root: RootTable;
  readonly publication: Publication | undefined;
};

/** The columns that the mappings of a table need. */
export function mappedColumns({ table }: Pick<TableContext, "table">): readonly string[] {
  const templates = table.mappings.flatMap(({ key, tags }) => (key ? [key, ...tags] : tags));
  return [...new Set(templates.flatMap(({ columns }) => columns))];
}

/** Qualifies a name with the schema `public`, which schema snapshots omit. */
export function qualify(name: string): string {
  return /^"(?:[^"]|"")*"$/.test(name) ? `"public".${name}` : name;
}

/** Removes unnecessary quotes from identifiers. */
export function plain(name: string): string {
  return name.replace(/"([a-z_][a-z0-9_]*)"/g, "$1");
}

const missingTable: RootTable = {
  ...{ kind: null, is_full: null, published: null, listed: null },
  ...{ has_generated: false, unlogged: [], virtual: [], narrow: [] },
};

/**
 * Avoids pg_publication_tables, which blocks while any published table is locked. Catalog columns
 * that older servers lack are read from the row as JSON.
 */
const rootTableSql = `
  WITH top AS (
    SELECT c.* FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE n.nspname = $1 AND c.relname = $2 AND c.relkind IN ('r', 'p', 'v', 'm', 'f')
  ), family AS (
    SELECT oid FROM top UNION SELECT unnest($4::oid[])
    UNION SELECT relid FROM top CROSS JOIN LATERAL pg_partition_ancestors(top.oid) a (relid)
  ), generated AS (
    SELECT attrelid, attname, attgenerated, attgenerated = 's'
      AND current_setting('server_version_num')::int >= 180000 AS "isLogged" FROM pg_attribute
    WHERE attrelid IN (SELECT oid FROM family) AND attgenerated <> '' AND NOT attisdropped
  ), publication AS (
    SELECT p.*, to_jsonb(p) ->> 'pubgencols' AS generated, EXISTS (
      SELECT FROM pg_depend its JOIN pg_depend entry ON entry.classid = its.classid
        AND entry.objid = its.objid AND entry.refclassid = 'pg_namespace'::regclass
      WHERE its.refclassid = 'pg_publication'::regclass AND its.refobjid = p.oid
        AND its.classid = to_regclass('pg_catalog.pg_publication_namespace')
        AND entry.refobjid IN (SELECT relnamespace FROM pg_class WHERE oid IN (
          SELECT oid FROM family))) AS "hasSchema"
    FROM pg_publication p
  ), entry AS (
    SELECT prpubid, prrelid, to_jsonb(r) ->> 'prattrs' AS list
    FROM pg_publication_rel r WHERE prrelid IN (SELECT oid FROM family)
  )
  SELECT relkind AS kind, relreplident = 'f' AS is_full,
    EXISTS (SELECT FROM publication p WHERE pubname = $3 AND (puballtables OR "hasSchema"
      OR EXISTS (SELECT FROM entry WHERE prpubid = p.oid AND prrelid = top.oid))) AS published,
    (SELECT array_agg(attname::text ORDER BY attnum) FROM pg_attribute
      JOIN entry ON prrelid = attrelid JOIN pg_publication p ON p.oid = prpubid
      WHERE attrelid = top.oid AND pubname = $3
        AND attnum::text = ANY (regexp_split_to_array(list, '[^0-9]+'))) AS listed,
    EXISTS (SELECT FROM generated WHERE "isLogged") AS has_generated,
    ARRAY(SELECT attname::text FROM generated
      WHERE attrelid = top.oid AND NOT "isLogged") AS unlogged,
    ARRAY(SELECT DISTINCT attname::text FROM generated WHERE attgenerated = 'v') AS virtual,
    ARRAY(SELECT pubname::text FROM publication p WHERE pubname <> $3 AND (pubupdate OR pubdelete)
      AND (EXISTS (SELECT FROM entry WHERE prpubid = p.oid AND list IS NOT NULL)
        OR generated = 'n' AND EXISTS (SELECT FROM generated WHERE "isLogged")
          AND (puballtables OR "hasSchema" OR EXISTS (SELECT FROM entry WHERE prpubid = p.oid)))
      ORDER BY pubname) AS narrow
  FROM top`;

export async function rootTableOf(
  database: Database,
  { schema, table }: MappedTable,
  { publication, snapshot }: { readonly publication: string; readonly snapshot: SchemaSnapshot },
): Promise<RootTable> {
  const parts = snapshot.parts.map(({ oid }) => oid);
  const [root] = await database.rows<RootTable>(rootTableSql, [schema, table, publication, parts]);
  return root ?? missingTable;
}

/** The publication's properties that matter to a worker. */
export async function publicationOf(
  database: Database,
  name: string,
): Promise<Omit<Publication, "name"> | undefined> {
  const [row] = await database.rows<Omit<Publication, "name">>(
    `SELECT pubviaroot AS via_root,
       pubinsert AND pubupdate AND pubdelete AND pubtruncate AS complete,
       COALESCE(to_jsonb(p) ->> 'pubgencols' = 'n', false) AS lacks_generated
     FROM pg_publication p WHERE pubname = $1`,
    [name],
  );
  return row;
}
