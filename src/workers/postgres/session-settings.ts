// The settings of a worker's PostgreSQL sessions. A pooler such as PgBouncer lends one session to
// many clients, so behind it they may only be set for a transaction.

import type { ClientBase } from "pg";

/** PgBouncer keeps these for each client. */
const tracked = ["TimeZone = 'UTC'", "DateStyle = 'ISO'"];

const settings = [
  // These format values identically in the WAL and in queries, on any server.
  ...tracked,
  "IntervalStyle = 'postgres'",
  "extra_float_digits = 1",
  "bytea_output = 'hex'",
  // For short queries, compilation takes a hundred times as long as execution.
  "jit = off",
];
/** At a higher level, a write that waits for another write to its row would fail. */
const isolation = "read committed";

/** Configures a session that no other client uses. @param timeout a further setting */
export function sessionSettingsSql(timeout: string): string {
  const all = [...settings, `default_transaction_isolation = '${isolation}'`, timeout];
  return all.map((setting) => `SET ${setting}`).join("; ");
}

/** Begins a transaction with the same settings, which end with it. */
export function beginWithSettingsSql(timeout: string): string {
  const local = [...settings, timeout].map((setting) => `SET LOCAL ${setting}`);
  return [`BEGIN ISOLATION LEVEL ${isolation}`, ...local].join("; ");
}

/** Defaults and triggers depend on the time zone, so writes run in the database's own. */
export const databaseZoneSql = "SET LOCAL TimeZone TO DEFAULT";

/**
 * Has such a transaction format a select list in UTC, which saves a second statement. PostgreSQL
 * evaluates a list from left to right, and runs no trigger meanwhile.
 */
export function inUtcSql(selectList: string): string {
  const zone = (value: string): string => `set_config('TimeZone', ${value}, true)`;
  return `${zone("'UTC'")} AS utc, ${selectList}, ${zone("NULL")} AS zone`;
}

/** All that can be set behind a PgBouncer that allows no transactions. */
export const trackedSettingsSql = tracked.map((setting) => `SET ${setting}`).join("; ");

export type SessionFacts = {
  readonly isPooled: boolean;
  readonly isReplica: boolean;
  readonly isReadOnly: boolean;
  /** The server's start time. Its address and system identifier may be those of another server. */
  readonly server: string;
  /** The server's current time. Both times are in seconds since 1970. */
  readonly time: number;
};

const backendPids = new WeakMap<object, number | undefined>();

/** The server process of a connection that has a session of its own, even behind a pooler. */
export function backendPidOf(connection: object): number | undefined {
  return backendPids.get(connection) ?? (connection as { readonly processID?: number }).processID;
}

/** Changes nothing. A pooler is detected because it reports other process ids than the server. */
export async function inspectSession(client: ClientBase): Promise<SessionFacts> {
  type Row = { pid: number; replica: boolean; readOnly: boolean; server: string; time: string };
  const { rows } = await client.query<Row>(
    `SELECT pg_backend_pid() AS pid, pg_is_in_recovery() AS replica,
       current_setting('transaction_read_only')::boolean AS "readOnly",
       extract(epoch FROM pg_postmaster_start_time())::text AS server,
       extract(epoch FROM now())::text AS time`,
  );
  const { processID } = client as { readonly processID?: number | null };
  const { pid, replica: isReplica = false, readOnly = false, server = "", time } = rows[0] ?? {};
  backendPids.set(client, pid);
  return {
    isPooled: pid !== processID,
    isReplica,
    isReadOnly: readOnly,
    server,
    time: Number(time),
  };
}

/** A replacement changes the system identifier, and a point-in-time recovery the timeline. */
export type ServerHistory = {
  readonly system?: string | undefined;
  readonly timeline?: string | undefined;
};

/** Reads what the primary `server` reveals. Hosted databases may forbid or lack the functions. */
export async function inspectHistory(client: ClientBase, server: string): Promise<ServerHistory> {
  const read = async (expression: string): Promise<string | undefined> => {
    try {
      const { rows } = await client.query<{ value: string; server: string }>(
        `SELECT ${expression}::text AS value,
           extract(epoch FROM pg_postmaster_start_time())::text AS server`,
      );
      // A pooler may send each query to another server.
      return rows[0]?.server === server ? rows[0].value : undefined;
    } catch (error) {
      // If the connection itself is lost, the next one must try again.
      const { severity, code = "" } = error as { severity?: string; code?: string };
      if (severity === undefined || /^(?:08|57P)/.test(code)) throw error;
      return undefined;
    }
  };
  return {
    system: await read("(pg_control_system()).system_identifier"),
    // The control file has the former timeline until the next checkpoint.
    timeline: await read("left(pg_walfile_name(pg_current_wal_lsn()), 8)"),
  };
}
