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
  /** The name of the type that is left once domains and arrays are resolved. */
  readonly scalar: string;
  /** The declared dimensions of an array, which PostgreSQL does not enforce; otherwise 0. */
  readonly dimensions: number;
  /**
   * Whether its values are known to be read back from their JSON, apart from details that the
   * operator `=` ignores, array bounds and JSON null. False for composite types, for example.
   */
  readonly isComparable: boolean;
  /** Whether its text may depend on the session's time zone. */
  readonly isZoned: boolean;
};

const scalarSql = `
  WITH RECURSIVE chain (id, depth, dimensions, plain) AS (
    SELECT atttypid, 0, 0, true
    UNION ALL SELECT CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END, depth + 1,
      CASE typtype WHEN 'd' THEN GREATEST(dimensions, typndims)
        ELSE GREATEST(dimensions, attndims, 1) END,
      plain AND (typtype = 'd' OR typinput = 'array_in'::regproc AND depth = 0)
    FROM chain JOIN pg_type ON oid = id WHERE typtype = 'd' OR typcategory = 'A')
  SELECT typname::text AS scalar, dimensions,
    plain AND typtype <> 'c' AND CASE WHEN typname IN ('json', 'jsonb')
      THEN typname = 'jsonb' AND depth = 0
      ELSE NOT EXISTS (SELECT FROM pg_cast WHERE castsource = id AND casttarget = 'json'::regtype)
    END AS "isComparable",
    typname = 'timestamptz' OR typtype <> 'b' OR typnamespace <> 'pg_catalog'::regnamespace
      AS "isZoned"
  FROM chain JOIN pg_type ON oid = id ORDER BY depth DESC LIMIT 1`;

export async function columnsOf(
  database: Database,
  { schema, table }: { readonly schema: string; readonly table: string },
): Promise<ReadonlyMap<string, Column>> {
  const rows = await database.rows<Column>(
    `SELECT attname AS name, s.*, scalar IN ('json', 'jsonb') AND dimensions = 0 AS "isJson",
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
       CROSS JOIN LATERAL (${scalarSql}) s
     WHERE nspname = $1 AND relname = $2 AND attnum > 0 AND NOT attisdropped ORDER BY attnum`,
    [schema, table],
  );
  return new Map(rows.map((column) => [column.name, column]));
}
