// Reads the column metadata of a table that writes need.

import type { Database } from "../../postgres/database.js";

export type Column = {
  readonly name: string;
  readonly isJson: boolean;
  /** Whether the database always computes the value: a generated or identity column. */
  readonly isComputed: boolean;
  /** Whether it is an identity column, whose value an INSERT can override. */
  readonly isNumbered: boolean;
  /** Whether it is NOT NULL. */
  readonly isRequired: boolean;
  /** Its type in SQL, without a length or scale. */
  readonly type: string;
  /** The category of its type, of a domain's base type, or of an array's elements. */
  readonly kind: "number" | "time" | "duration" | "uuid" | "other";
  /** Whether the type is a domain, which may have its own constraints. */
  readonly isDomain: boolean;
  /** Whether rows record the transaction that wrote them. False for views. */
  readonly isStored: boolean;
};

export async function columnsOf(
  database: Database,
  { schema, table }: { readonly schema: string; readonly table: string },
): Promise<ReadonlyMap<string, Column>> {
  const rows = await database.rows<Column>(
    `SELECT attname AS name,
       COALESCE(NULLIF(t.typbasetype, 0), t.oid) IN ('json'::regtype, 'jsonb'::regtype) AS "isJson",
       attgenerated <> '' OR attidentity = 'a' AS "isComputed", attidentity = 'a' AS "isNumbered",
       attnotnull AS "isRequired",
       format_type(atttypid, -1) AS type, t.typtype = 'd' AS "isDomain",
       CASE WHEN e.typcategory = 'N' THEN 'number' WHEN e.typcategory = 'D' THEN 'time'
         WHEN e.typcategory = 'T' THEN 'duration'
         WHEN e.typoutput = 'uuid_out'::regproc THEN 'uuid' ELSE 'other' END AS kind,
       c.relkind IN ('r', 'p') AS "isStored"
     FROM pg_attribute a JOIN pg_class c ON c.oid = attrelid
       JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_type t ON t.oid = atttypid
       LEFT JOIN pg_type e ON e.oid = CASE t.typcategory WHEN 'A' THEN t.typelem ELSE t.oid END
     WHERE nspname = $1 AND relname = $2 AND attnum > 0 AND NOT attisdropped`,
    [schema, table],
  );
  return new Map(rows.map((column) => [column.name, column]));
}
