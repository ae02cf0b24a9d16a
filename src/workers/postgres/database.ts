// The workers' PostgreSQL connection pool, with cancellable queries, transactions and
// replication slot helpers. All data is passed as query parameters.

import type { ClientBase, Pool, PoolClient, PoolConfig } from "pg";
import {
  type LogPosition,
  parseLsn,
  parseSnapshot,
  type Snapshot,
} from "../../core/changes/log-position.js";
import type { SlotState } from "../../core/changes/slot-start.js";
import type { Pg } from "./packages.js";
import { requestCancel, statementMsFor } from "./pooled-cancel.js";
import { isReadOnlyError, isStatementPoolingError, isUsableAfter } from "./server-errors.js";
import type { ServerRole } from "./server-role.js";
import {
  backendPidOf,
  beginWithSettingsSql,
  databaseZoneSql,
  inspectSession,
  type SessionFacts,
  sessionSettingsSql,
  trackedSettingsSql,
} from "./session-settings.js";

const applicationName = "holdfast-origin";
/** The advice for a WAL stream that omits changes. */
export const checkHint = 'run "holdfast origin check" for the SQL that fixes this';

const connectMsMax = 5000;
/**
 * Statement timeouts: on the server, which cancels it, and on the client, which drops the
 * connection.
 */
const statementMsMax = 25_000;
const queryMsMax = 30_000;
/** How long a transaction may wait for its worker. A working one pauses only for a round trip. */
const idleMsMax = 5000;
/** The greatest timeout that PostgreSQL accepts. */
const timeoutMsMax = 2 ** 31 - 1;
/** How long a connection is reused. Only a new one shows that the host name leads elsewhere. */
const lifetimeMs = { primary: 300_000, replica: 5000 };

/** Options of every connection. */
export function connectionConfig(url: string): PoolConfig {
  return {
    connectionString: url,
    application_name: applicationName,
    connectionTimeoutMillis: connectMsMax,
    keepAlive: true,
  };
}

/** The text to report for an error. Socket errors do not name the connection's target. */
export function describeDbError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const { syscall = "" } = error as NodeJS.ErrnoException;
  const isUnreachable = ["connect", "getaddrinfo"].includes(syscall);
  return isUnreachable ? `the database cannot be reached: ${error.message}` : error.message;
}

export type ListedSlot = SlotState & {
  readonly name: string;
  /** Whether a worker uses it. */
  readonly isActive: boolean;
  /** The backend process that holds it for the next worker after its own worker has exited. */
  readonly leftWith: number | undefined;
  readonly from: LogPosition;
};

type Session = SessionFacts & { readonly openedAt: number };

/** A connection checked out of the pool. */
type Checkout = {
  readonly isPooled: boolean;
  /** Resolves once no cancellation is pending. */
  readonly cancelSettled: () => Promise<void>;
  /** Whether the connection can be reused; if undefined, its error decides. */
  isReusable: boolean | undefined;
};

export class Database implements AsyncDisposable {
  readonly #pool: Pool;
  /** Cancels queries on the other connections. It connects on demand. */
  readonly #cancelPool: Pool;
  readonly #sessions = new WeakMap<ClientBase, Session>();
  readonly #role: ServerRole | undefined;
  #isStatementPooled = false;

  /**
   * @param connections the pool size
   * @param role keeps the pool away from a demoted primary
   */
  constructor(pg: Pg, url: string, connections: number, role?: ServerRole) {
    this.#role = role;
    this.#pool = new pg.Pool({
      ...connectionConfig(url),
      query_timeout: queryMsMax,
      max: connections,
      onConnect: (client) => this.#setUp(client),
    });
    this.#cancelPool = new pg.Pool({
      ...connectionConfig(url),
      query_timeout: connectMsMax,
      max: 1,
    });
    // An idle connection was lost. The next query opens another one.
    for (const pool of [this.#pool, this.#cancelPool]) pool.on("error", () => undefined);
  }

  /** @param signal also cancels the statement on the server */
  async rows<Row extends object>(
    text: string,
    values: readonly unknown[] = [],
    signal?: AbortSignal,
  ): Promise<Row[]> {
    const query = (client: PoolClient) => client.query<Row>(text, [...values]);
    const run = async (client: PoolClient, checkout: Checkout) => {
      if (!checkout.isPooled) return query(client);
      if (!this.#isStatementPooled) return transact(client, checkout, { work: query, signal });
      await client.query(trackedSettingsSql);
      signal?.throwIfAborted();
      return query(client);
    };
    const { rows } = await this.#withConnection(signal, run).catch((error: unknown) => {
      if (!isStatementPoolingError(error)) throw error;
      this.#isStatementPooled = true;
      return this.#withConnection(signal, run);
    });
    return rows;
  }

  async snapshot(): Promise<Snapshot> {
    const rows = await this.rows<{ text: string }>("SELECT pg_current_snapshot()::text AS text");
    return parseSnapshot(rows[0]?.text ?? "0:0:");
  }

  /** The end of the primary's log, or the position that a replica has replayed. */
  async logEnd(): Promise<LogPosition> {
    const rows = await this.rows<{ at: string }>(`SELECT CASE WHEN pg_is_in_recovery()
      THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END::text AS at`);
    return parseLsn(rows[0]?.at ?? "0/0");
  }

  /**
   * Identifies a replica's current run; undefined on a primary. Crash recovery keeps the start
   * time, but resets the statistics.
   */
  async replicaRun(): Promise<string | undefined> {
    const [row] = await this.rows<{ run: string }>(
      `SELECT concat_ws(' ', extract(epoch FROM pg_postmaster_start_time()),
         extract(epoch FROM stats_reset)) AS run FROM pg_stat_bgwriter WHERE pg_is_in_recovery()`,
    );
    return row?.run;
  }

  /** A replica's WAL replay position; undefined if the server is not a replica. */
  async replayed(signal?: AbortSignal): Promise<LogPosition | undefined> {
    const [row] = await this.rows<{ at: string | null }>(
      "SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() END AS at",
      [],
      signal,
    );
    return row?.at ? parseLsn(row.at) : undefined;
  }

  /**
   * Finds the first existing slot among these names, or else the most advanced slot of its lineage.
   * @param own the name of the workers' temporary slot, which is skipped
   */
  async slot(names: readonly string[], line: string, own: string): Promise<ListedSlot | undefined> {
    const [row] = await this.rows<{
      name: string;
      status: string | null;
      at: string | null;
      active: boolean;
      left: number | null;
    }>(
      `SELECT slot_name AS name, wal_status AS status, confirmed_flush_lsn AS at,
         active AND NOT temporary AS active, CASE WHEN temporary THEN active_pid END AS left
       FROM pg_replication_slots WHERE starts_with(slot_name, $2) AND slot_name <> $3
       ORDER BY array_position($1::text[], slot_name::text), wal_status = 'lost',
         confirmed_flush_lsn DESC LIMIT 1`,
      [names, line, own],
    );
    if (row === undefined) return undefined;
    const { name, status, at, active: isActive, left } = row;
    const holderPid = left ?? undefined;
    return {
      name,
      isActive,
      leftWith: holderPid,
      isLost: status === "lost",
      from: parseLsn(at ?? "0/0"),
    };
  }

  /** Whether a connection still has its slot. */
  async isServing(slot: string, connection: object): Promise<boolean> {
    const rows = await this.rows(
      "SELECT FROM pg_replication_slots WHERE slot_name = $1 AND active_pid = $2",
      [slot, backendPidOf(connection) ?? 0],
    );
    return rows.length > 0;
  }

  /**
   * A publication's unique identity, which differs even from earlier ones with the same name.
   * @throws {Error} when there is none
   */
  async publication(name: string): Promise<string> {
    const [row] = await this.rows<{ id: string }>(
      `SELECT concat(oid, ' in ', current_database()) AS id
       FROM pg_publication WHERE pubname = $1`,
      [name],
    );
    if (row !== undefined) return row.id;
    throw new Error(`publication ${name} does not exist; ${checkHint}`);
  }

  /** Whether the database limits the WAL that a slot retains. */
  async limitsSlots(): Promise<boolean> {
    const [row] = await this.rows<{ limited: boolean }>(
      `SELECT setting::bigint >= 0 AS limited
       FROM pg_settings WHERE name = 'max_slot_wal_keep_size'`,
    );
    return row?.limited ?? false;
  }

  /** Whether the connections go through a pooler. */
  isPooled(): Promise<boolean> {
    return this.#withConnection(undefined, async (_client, { isPooled }) => isPooled);
  }

  /** Copies a temporary slot to a persistent one with the given name. */
  async keepSlot(temporary: string, name: string): Promise<void> {
    await this.rows("SELECT pg_copy_logical_replication_slot($1, $2, false)", [temporary, name]);
  }

  async dropSlot(name: string): Promise<void> {
    await this.rows("SELECT pg_drop_replication_slot($1)", [name]);
  }

  /** Terminates a connection of the same user, even if it is blocked. */
  async disconnect(connection: object): Promise<void> {
    const pid = backendPidOf(connection);
    if (pid) await this.rows("SELECT pg_terminate_backend($1)", [pid]);
  }

  /** The session with the oldest open writing transaction; undefined means none. */
  async oldestWriter(): Promise<string | undefined> {
    const [row] = await this.rows<{ pid: number | null; source: string; state: string | null }>(
      `SELECT pid, concat_ws(' ', a.application_name, 'in database', a.datname) AS source, a.state
       FROM pg_locks l LEFT JOIN pg_stat_activity a USING (pid)
       WHERE l.locktype = 'transactionid' AND l.mode = 'ExclusiveLock' AND l.granted
       ORDER BY age(l.transactionid) DESC LIMIT 1`,
    );
    if (row === undefined) return undefined;
    const { pid, source, state } = row;
    if (pid === null) return "a prepared transaction (see pg_prepared_xacts)";
    return `process ${pid}, ${source.trim()}${state === null ? "" : `, ${state}`}`;
  }

  /** Lists this database's inactive persistent slots with a prefix, except the current one. */
  async unusedSlots(family: string, present: string): Promise<readonly string[]> {
    const rows = await this.rows<{ name: string }>(
      `SELECT slot_name AS name FROM pg_replication_slots
       WHERE starts_with(slot_name, $1) AND slot_name <> $2 AND NOT active AND NOT temporary
         AND database = current_database()`,
      [family, present],
    );
    return rows.map(({ name }) => name);
  }

  /**
   * Runs `work` in a transaction in the database's time zone, and rolls it back if `work` fails.
   * @param commitError maps the error of a failed commit
   * @param signal cancels the work's statements, except a commit, whose outcome would be unknown
   */
  transaction<Result>(
    work: (client: PoolClient) => Promise<Result>,
    commitError: (error: unknown) => unknown,
    signal?: AbortSignal,
  ): Promise<Result> {
    return this.#withConnection(signal, (client, checkout) =>
      transact(client, checkout, { work, commitError, signal, settings: [databaseZoneSql] }),
    );
  }

  async #setUp(client: ClientBase): Promise<void> {
    // The pool does not listen while the connection is checked out, and its query fails anyway.
    client.on("error", () => undefined);
    const facts = await (this.#role?.inspect(client) ?? inspectSession(client));
    this.#role?.admit(facts);
    if (!facts.isPooled) await client.query(sessionSettingsSql(timeoutSetting()));
    this.#sessions.set(client, { openedAt: performance.now(), ...facts });
  }

  /** Takes a connection from the pool, and closes those that are too old or on a former server. */
  async #connect(): Promise<{ readonly client: PoolClient; readonly isPooled: boolean }> {
    for (;;) {
      const client = await this.#pool.connect();
      const session = this.#sessions.get(client) as Session;
      const { isPooled, isReplica, openedAt } = session;
      const expiresAt = openedAt + lifetimeMs[isReplica ? "replica" : "primary"];
      const isSuperseded = this.#role?.isSuperseded(session, openedAt);
      if (!isSuperseded && performance.now() < expiresAt) return { client, isPooled };
      client.release(true);
    }
  }

  /**
   * Borrows a pooled connection. When the signal aborts, any running statement is cancelled on the
   * server; otherwise a locked table would exhaust the pool.
   */
  async #withConnection<Result>(
    signal: AbortSignal | undefined,
    work: (client: PoolClient, checkout: Checkout) => Promise<Result>,
  ): Promise<Result> {
    const { client, isPooled } = await this.#connect();
    let isReadOnly = false;
    let cancelling: Promise<unknown> | undefined;
    const cancel = (): void => {
      if (!isPooled) cancelling = this.#signalBackend(client, "pg_cancel_backend");
      // Only a transaction can have a statement timeout of its own.
      else if (this.#isStatementPooled) cancelling = requestCancel(client, connectMsMax);
    };
    const cancelSettled = async (): Promise<void> => {
      signal?.removeEventListener("abort", cancel);
      await cancelling;
    };
    const checkout: Checkout = { isPooled, cancelSettled, isReusable: undefined };
    try {
      signal?.throwIfAborted();
      signal?.addEventListener("abort", cancel, { once: true });
      const result = await work(client, checkout);
      checkout.isReusable = true;
      return result;
    } catch (error) {
      checkout.isReusable ??= isUsableAfter(error);
      isReadOnly = isReadOnlyError(error);
      throw error;
    } finally {
      await cancelSettled();
      // Closing only the client side would leave the statement running on the server.
      const isOpen = !client.connection.stream.destroyed;
      if (!checkout.isReusable && isOpen) void this.#signalBackend(client, "pg_terminate_backend");
      client.release(!checkout.isReusable || isReadOnly);
    }
  }

  /** Never rejects: on failure, the server's statement timeout still applies. */
  #signalBackend(
    client: PoolClient,
    signalFunction: "pg_cancel_backend" | "pg_terminate_backend",
  ): Promise<unknown> {
    const { processID } = client as { readonly processID?: number | null };
    // Behind a pooler, this process id may belong to any other connection.
    const own = "pg_stat_activity WHERE pid = $1 AND application_name = $2";
    const stop = `SELECT ${signalFunction}(pid) FROM ${own}`;
    return this.#cancelPool.query(stop, [processID, applicationName]).catch(() => undefined);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#pool.end(), this.#cancelPool.end()]);
  }
}

function timeoutSetting(signal?: AbortSignal): string {
  return `statement_timeout = ${Math.min(statementMsMax, statementMsFor(signal))}`;
}

/**
 * Has the server end the transaction of a worker that has frozen or vanished, since its locks would
 * block other workers and the application. A session that is in the middle of a message is not
 * idle; only `transaction_timeout` (PostgreSQL 17) covers that.
 */
function abandonmentSql(signal: AbortSignal | undefined): string {
  // ⚑ abandoned-transaction-ends
  const idle = `SET LOCAL idle_in_transaction_session_timeout = ${idleMsMax}`;
  const totalMs = statementMsFor(signal) + idleMsMax;
  if (totalMs > timeoutMsMax) return idle;
  return `${idle}; SELECT set_config('transaction_timeout', '${totalMs}', true)
    WHERE current_setting('server_version_num')::int >= 170000`;
}

type Transaction<Result> = {
  readonly work: (client: PoolClient) => Promise<Result>;
  readonly commitError?: (error: unknown) => unknown;
  readonly signal: AbortSignal | undefined;
  /** Commands that override the session's settings. */
  readonly settings?: readonly string[];
};

/** See {@link Database.transaction}. */
async function transact<Result>(
  client: PoolClient,
  checkout: Checkout,
  { work, commitError = (error) => error, signal, settings = [] }: Transaction<Result>,
): Promise<Result> {
  let result: Result;
  try {
    const begin = checkout.isPooled ? beginWithSettingsSql(timeoutSetting(signal)) : "BEGIN";
    await client.query([begin, ...settings, abandonmentSql(signal)].join("; "));
    // A pooler may have queued the statement.
    signal?.throwIfAborted();
    result = await work(client);
    await checkout.cancelSettled();
    signal?.throwIfAborted();
  } catch (error) {
    await checkout.cancelSettled();
    checkout.isReusable = await client.query("ROLLBACK").then(
      () => true,
      () => false,
    );
    throw error;
  }
  try {
    // A timeout would end the wait for a synchronous standby as if the standby had the change.
    await client.query("SET LOCAL statement_timeout = 0; COMMIT");
    return result;
  } catch (error) {
    checkout.isReusable = isUsableAfter(error);
    throw commitError(error);
  }
}
