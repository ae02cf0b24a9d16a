// Creates the tables that keep a delayed write-behind batch from overwriting a newer one
// (fence.ts), and registers a cluster in them.

import type { Database } from "../../postgres/database.js";

/** The fencing tables. A generation identifies the cluster that has a slot. */
export const fenceTablesSql = `CREATE SCHEMA IF NOT EXISTS holdfast;
CREATE TABLE IF NOT EXISTS holdfast.caches (
  id text PRIMARY KEY, generation bigint GENERATED ALWAYS AS IDENTITY);
CREATE TABLE IF NOT EXISTS holdfast.fence (
  namespace text, slot int, generation bigint NOT NULL, batch bigint NOT NULL,
  PRIMARY KEY (namespace, slot));`;

/** PostgreSQL's insufficient_privilege error code. */
const noPrivilege = "42501";

/** Explains what an operator can do if the worker may not create its tables. */
function rethrowWithHint(error: unknown): never {
  const { code } = (error ?? {}) as { readonly code?: unknown };
  if (code !== noPrivilege) throw error;
  const grants =
    "grant the worker USAGE on the schema, and SELECT, INSERT and UPDATE on its tables";
  const advice = `Run this SQL as a privileged role, and ${grants}: ${fenceTablesSql}`;
  const text = `the worker's role lacks privileges to create the write-behind tables. ${advice}`;
  throw new Error(text.replaceAll(/\s+/g, " "), { cause: error });
}

/** An arbitrary advisory lock id that no other application uses. */
const advisoryLockId = 7401_0014;

/**
 * The generation and the registration of the cluster $1. Generations start again in new tables, so
 * they cannot serve as registrations. The version of the row and the file of the table never repeat
 * while the server runs.
 */
export const registrationSql = `
  SELECT generation, concat_ws(' ', extract(epoch FROM pg_postmaster_start_time()),
    pg_relation_filenode('holdfast.fence'), xmin) AS registration
  FROM holdfast.caches WHERE id = $1`;

/** Creates whatever is missing, and returns the cluster's registration. */
export function register(database: Database, cacheId: string): Promise<string> {
  return database.transaction(
    async (client) => {
      await client.query("SELECT pg_advisory_xact_lock($1)", [advisoryLockId]);
      const found = await client.query(
        `SELECT WHERE to_regclass('holdfast.fence') IS NOT NULL
           AND to_regclass('holdfast.caches') IS NOT NULL`,
      );
      if (found.rows.length === 0) await client.query(fenceTablesSql).catch(rethrowWithHint);
      const add = "INSERT INTO holdfast.caches (id) VALUES ($1) ON CONFLICT DO NOTHING";
      await client.query(add, [cacheId]);
      const { rows } = await client.query<{ registration: string }>(registrationSql, [cacheId]);
      return rows[0]?.registration ?? "";
    },
    (error) => error,
  );
}
