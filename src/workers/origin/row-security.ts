// Detects row-level security that could hide rows from the worker. PostgreSQL omits such rows
// silently, so the worker would report them as missing.

import type { Database } from "../postgres/database.js";

/** Whether row-level security may hide rows of the table from the current role. */
export async function mayHideRows(
  database: Database,
  { schema, table }: { readonly schema: string; readonly table: string },
): Promise<boolean> {
  const [row] = await database.rows<{ hides: boolean }>(
    `WITH policy AS (
       SELECT polrelid, polpermissive, pg_get_expr(polqual, polrelid) AS shows FROM pg_policy
       WHERE polcmd IN ('r', '*') AND EXISTS (
         SELECT FROM unnest(polroles) AS role WHERE role = 0 OR pg_has_role(role, 'USAGE')))
     SELECT row_security_active(c.oid) AND (
       NOT EXISTS (SELECT FROM policy WHERE polrelid = c.oid AND polpermissive AND shows = 'true')
       OR EXISTS (SELECT FROM policy WHERE polrelid = c.oid AND NOT polpermissive)) AS hides
     FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
     WHERE nspname = $1 AND relname = $2`,
    [schema, table],
  );
  return row?.hides ?? false;
}

export const hiddenRowsMessage =
  "row-level security may hide rows from the worker's role, so they would appear to be missing";
