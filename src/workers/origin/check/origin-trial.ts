// The live tests of `holdfast origin check`, for what the catalog cannot show: connects as the
// worker would, creates a temporary slot, reads a row of each table, and writes one and rolls it
// back. Short timeouts keep it from blocking other sessions.

import type { ClientConfig, PoolClient } from "pg";
import { connectionConfig, type Database, describeDbError } from "../../postgres/database.js";
import type { Pg } from "../../postgres/packages.js";
import { isStatementPoolingError, sqlStateOf } from "../../postgres/server-errors.js";
import { inspectSession } from "../../postgres/session-settings.js";
import type { MappedTable, OriginSettings } from "../origin-options.js";
import { mayHideRows } from "../row-security.js";
import { fenceTablesSql } from "../sources/fence-tables.js";
import { candidateTables, reachableTables, type SourceTable } from "../sources/source-tables.js";
import { TableRows } from "../sources/table-rows.js";
import { type OriginFinding, quoted, quoteTable, recommendation, requirement } from "./finding.js";

export type DryRunDeps = {
  readonly pg: Pg;
  readonly database: Database;
  readonly url: string;
  /** The worker's user. */
  readonly role: string;
};

/** Timeouts for a lock, a statement and a slot. */
const lockMsMax = 1000;
const statementMsMax = 3000;
const slotMsMax = 5000;
const timeoutsSql =
  `SET LOCAL lock_timeout = ${lockMsMax}; ` + `SET LOCAL statement_timeout = ${statementMsMax}`;

/** Tests the replication connection. */
export async function replicationFindings(deps: DryRunDeps): Promise<OriginFinding[]> {
  const { pg, database, url } = deps;
  const findings: OriginFinding[] = [];
  const config = { ...connectionConfig(url), replication: "database" } as ClientConfig;
  const client = new pg.Client({ ...config, query_timeout: slotMsMax });
  client.on("error", () => undefined);
  try {
    await client.connect();
    // This fails if a pooler has put a shared session in place of the replication connection.
    await client.query("IDENTIFY_SYSTEM");
    await inspectSession(client);
    const slot = quoted(`holdfast_check_${process.pid}`);
    await client.query(
      `CREATE_REPLICATION_SLOT ${slot} TEMPORARY LOGICAL pgoutput NOEXPORT_SNAPSHOT`,
    );
  } catch (error) {
    const timedOut = sqlStateOf(error) === undefined && !client.connection.stream.destroyed;
    if (timedOut) {
      await database.disconnect(client);
      const [cause, fix] =
        (await database.replicaRun()) === undefined
          ? ["open transactions", "-- SELECT pid, xact_start, query FROM pg_stat_activity;"]
          : ["the primary", "-- on the primary: SELECT pg_log_standby_snapshot();"];
      const problem = `timed out creating a replication slot: PostgreSQL is waiting for ${cause}`;
      findings.push(recommendation(problem, fix));
    } else {
      const reason = describeDbError(error);
      const fix = (await database.isPooled())
        ? "-- set postgres to the database server itself, or use PgBouncer 1.23 or later"
        : "-- the worker needs a direct connection to the server with replication=database";
      findings.push(requirement(`cannot start logical replication: ${reason}`, fix));
    }
  }
  // The slot is dropped when its connection closes.
  await client.end().catch(() => undefined);
  return findings;
}

/**
 * Tries to read the tables, as loads and inspections do.
 * @param written namespaces whose items are also written; undefined means that nothing may be
 * written now
 */
export async function rowFindings(
  deps: DryRunDeps,
  settings: Pick<OriginSettings, "tables" | "services">,
  written: ReadonlySet<string> | undefined,
): Promise<OriginFinding[]> {
  const findings: OriginFinding[] = [];
  const sources = [...candidateTables(settings).values()].flatMap(reachableTables);
  for (const table of settings.tables) {
    const writes = sources.filter((one) => one.mapped === table && written?.has(one.namespace));
    const granted = await privilegesOf(deps, table);
    // Missing tables are reported elsewhere.
    if (granted === undefined) continue;
    const missing = privilegeFindings(deps, table, granted, writes);
    findings.push(...missing, ...indexFindings(table, granted, writes));
    if (await mayHideRows(deps.database, table))
      findings.push(rowSecurityFix(deps, table, writes.length > 0));
    else if (missing.length === 0) findings.push(...(await tryRow(deps, table, writes)));
  }
  return findings;
}

type Privileges = {
  readonly usage: boolean;
  readonly select: boolean;
  readonly insert: boolean;
  readonly update: boolean;
  readonly delete: boolean;
  /** The columns of each unique index that ON CONFLICT can use. */
  readonly unique: readonly (readonly string[])[];
};

async function privilegesOf(
  { database }: DryRunDeps,
  { schema, table }: MappedTable,
): Promise<Privileges | undefined> {
  const privilegeSql = (granted: string) =>
    `has_table_privilege(c.oid, '${granted}') AS ${granted}`;
  const [privileges] = await database.rows<Privileges>(
    `SELECT has_schema_privilege(n.oid, 'USAGE') AS usage,
       ${["select", "insert", "update", "delete"].map(privilegeSql).join(", ")},
       COALESCE((SELECT jsonb_agg(ARRAY(SELECT attname FROM pg_attribute
           WHERE attrelid = c.oid AND attnum = ANY ((i.indkey::int2[])[0 : i.indnkeyatts - 1])))
         FROM pg_index i WHERE indrelid = c.oid AND indisunique AND indimmediate AND indisvalid
           AND indpred IS NULL AND indexprs IS NULL), '[]') AS unique
     FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
     WHERE n.nspname = $1 AND c.relname = $2`,
    [schema, table],
  );
  return privileges;
}

function privilegeFindings(
  { role }: DryRunDeps,
  table: MappedTable,
  granted: Privileges,
  writes: readonly SourceTable[],
): OriginFinding[] {
  const findings: OriginFinding[] = [];
  const name = quoteTable(table);
  const grantee = `TO ${quoted(role)}; -- as the owner`;
  if (!granted.usage) {
    const schema = quoted(table.schema);
    const problem = `the worker's role lacks USAGE on schema ${schema}`;
    findings.push(requirement(problem, `GRANT USAGE ON SCHEMA ${schema} ${grantee}`));
  }
  const deletesRows = writes.some(({ onDelete }) => onDelete !== "clear");
  const needed = ["insert", "update", ...(deletesRows ? (["delete"] as const) : [])] as const;
  const changes = needed.filter((one) => !granted[one]);
  if (writes.length > 0 && changes.length > 0) {
    const all = [...(granted.select ? [] : ["select"]), ...changes].join(", ");
    const problem = `the worker's role lacks ${all.toUpperCase()} on ${name}, which writes require`;
    findings.push(requirement(problem, `GRANT ${all.toUpperCase()} ON ${name} ${grantee}`));
  } else if (!granted.select) {
    const problem = `the worker's role lacks SELECT on ${name}, which loads and inspections need`;
    findings.push(recommendation(problem, `GRANT SELECT ON ${name} ${grantee}`));
  }
  return findings;
}

function indexFindings(
  table: MappedTable,
  { unique }: Privileges,
  writes: readonly SourceTable[],
): OriginFinding[] {
  const name = quoteTable(table);
  const textOf = (columns: readonly string[]) => JSON.stringify([...new Set(columns)].sort());
  const uniqueTexts = new Set(unique.map(textOf));
  const fixes = writes.flatMap(({ key }) => {
    if (uniqueTexts.has(textOf(key.columns))) return [];
    return `CREATE UNIQUE INDEX ON ${name} (${[...new Set(key.columns)].map(quoted).join(", ")});`;
  });
  const problem = `${name} has no unique index on the key columns, which writes require`;
  return [...new Set(fixes)].map((fix) => requirement(problem, fix));
}

/** Runs `work` in a transaction that is rolled back. Returns the server's error, if any. */
async function errorOfDryRun(
  database: Database,
  work: (client: PoolClient) => Promise<unknown>,
): Promise<unknown> {
  const rollback = new Error("undone");
  const outcome = await database
    .transaction(
      async (client) => {
        await client.query(timeoutsSql);
        await work(client);
        throw rollback;
      },
      (error) => error,
    )
    .catch((error: unknown) => error);
  if (outcome === rollback) return undefined;
  if (sqlStateOf(outcome) === undefined && !(outcome instanceof RangeError)) throw outcome;
  return outcome;
}

function rowSecurityFix(
  { role }: DryRunDeps,
  table: MappedTable,
  isWritten: boolean,
): OriginFinding {
  const name = quoteTable(table);
  const problem = `row-level security may hide rows of ${name} from the worker's role`;
  const kind = isWritten ? "" : "FOR SELECT ";
  const checks = isWritten ? " WITH CHECK (true)" : "";
  const policy = `CREATE POLICY ${quoted(`holdfast_${role}`)} ON ${name}`;
  const fix = `${policy} ${kind}TO ${quoted(role)} USING (true)${checks};`;
  return requirement(`${problem}, so loading them fails`, fix);
}

/** Reads a row as the worker would and, if items are written, writes it back unchanged. */
async function tryRow(
  { pg, database }: DryRunDeps,
  table: MappedTable,
  writes: readonly SourceTable[],
): Promise<OriginFinding[]> {
  const name = quoteTable(table);
  const readSql = `SELECT FROM ${name} LIMIT 1`;
  let readError = await errorOfDryRun(database, (client) => client.query(readSql));
  if (isStatementPoolingError(readError)) {
    // Loads need no transaction.
    readError = await database.rows(readSql, [], AbortSignal.timeout(statementMsMax)).then(
      () => undefined,
      (error: unknown) => error,
    );
  }
  if (readError !== undefined) return [findingFor(`read ${name}`, readError)];
  for (const { namespace, ...source } of writes) {
    const rows = new TableRows(database, { pg, ...source });
    await rows.prepare();
    const writeError = await errorOfDryRun(database, (client) => rows.dryRun(client));
    // A missing index has already been reported.
    if (writeError === undefined || sqlStateOf(writeError) === "42P10") continue;
    return [findingFor(`write items of ${namespace} to ${name}`, writeError)];
  }
  return [];
}

/** Lock conflicts and overload are transient, so they yield only a recommendation. */
function findingFor(what: string, error: unknown): OriginFinding {
  const reason = error instanceof Error ? error.message : String(error);
  const isTransient = /^(?:40|53|55|57)/.test(sqlStateOf(error) ?? "");
  const problem = `the worker's role cannot ${what}: ${reason}`;
  if (isStatementPoolingError(error)) return requirement(problem, "-- use pool_mode = transaction");
  return isTransient
    ? recommendation(problem, "-- this may be temporary; run the check again later")
    : requirement(problem, "-- change the table or the mapping");
}

/** Checks that the worker can use or create the fencing tables that `write_behind` needs. */
export async function fenceFindings({ database, role }: DryRunDeps): Promise<OriginFinding[]> {
  const [row] = await database.rows<{ exist: boolean; usable: boolean }>(
    `WITH its AS (
       SELECT relname AS name, has_schema_privilege(relnamespace, 'USAGE')
         AND has_table_privilege(oid, 'SELECT') AND has_table_privilege(oid, 'INSERT')
         AND (relname = 'caches' OR has_table_privilege(oid, 'UPDATE')) AS usable
       FROM pg_class WHERE relnamespace = to_regnamespace('holdfast')
         AND relname IN ('caches', 'fence'))
     SELECT count(*) = 2 AS exist, COALESCE(bool_and(usable), true) AND (count(*) = 2
       -- Without a fence table, the worker creates the missing objects.
       OR NOT COALESCE(bool_or(name = 'fence'), false)
         AND has_database_privilege(current_database(), 'CREATE')
         AND COALESCE(has_schema_privilege(to_regnamespace('holdfast'), 'CREATE')
           AND has_schema_privilege(to_regnamespace('holdfast'), 'USAGE'), true)
       ) AS usable FROM its`,
  );
  if (row === undefined || row.usable) return [];
  const grantee = `TO ${quoted(role)};`;
  const grants = [
    `GRANT USAGE ON SCHEMA holdfast ${grantee}`,
    `GRANT SELECT, INSERT, UPDATE ON ALL TABLES IN SCHEMA holdfast ${grantee}`,
  ];
  const verb = row.exist ? "use" : "create";
  const problem = `the worker's role lacks privileges to ${verb} the write-behind tables`;
  return [requirement(problem, [fenceTablesSql, ...grants].join("\n"))];
}
