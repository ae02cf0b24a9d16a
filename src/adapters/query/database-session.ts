// Determines the database, role and session settings that query results depend on, for use in cache
// keys. All connections of a pool are assumed to be identical until a statement changes one.

import { databaseIdQuery, serverIdQuery } from "../../sdk/query-contract.js";
import { type Decoders, decodingColumns, decodingHash } from "./decoding.js";
import { codeChangesSettings, setCommand } from "./sql-lexer.js";

export type Rows = readonly Readonly<Record<string, unknown>>[];
export type Statement = readonly [sql: string, values?: readonly string[]];

/** Runs SQL on one of the application's connections. */
export type RunSql = (...statement: Statement) => Promise<Rows>;
/** Runs statements in one transaction. Drivers over HTTP need all of them in advance. */
export type Batch = (statements: readonly Statement[]) => Promise<readonly Rows[]>;

export async function runEach(runSql: RunSql, statements: readonly Statement[]): Promise<Rows[]> {
  const results: Rows[] = [];
  for (const statement of statements) results.push(await runSql(...statement));
  return results;
}

export type SessionState = {
  /** The database id, as workers compute it. */
  readonly database: string;
  /** The search path for unqualified table names. */
  readonly schemas: readonly string[];
  readonly isReplica: boolean;
  /** Tells a primary from its clones; undefined on a replica. */
  readonly server: string | undefined;
  readonly role: string;
  readonly bypassesRowSecurity: boolean;
  /** The serialized session state, for comparison. It excludes `decoding`. */
  readonly text: string;
  /** Identifies how this process encodes dates and decodes rows. */
  readonly decoding: string;
};

/** Settings that change what a query returns for the same rows. */
const settings = [
  ...["TimeZone", "DateStyle", "IntervalStyle", "extra_float_digits", "bytea_output", "role"],
  ...["lc_monetary", "lc_numeric", "lc_time", "default_text_search_config", "search_path"],
  ...["transform_null_equals", "xmlbinary", "xmloption", "timezone_abbreviations", "row_security"],
];

/** A PostgreSQL regular expression that matches function code that may change a setting. */
const mayChangeSetting = `set_config|${setCommand.replaceAll("\\b", "\\y")}`;
/**
 * The body of a function. One in standard SQL (RETURN, BEGIN ATOMIC) has no `prosrc`. The SET
 * clauses of its definition end with the call.
 */
const functionBody = String.raw`CASE WHEN prosrc <> '' THEN prosrc
  ELSE regexp_replace(pg_get_functiondef(oid), $re$\n SET [^\n]*$re$, '', 'g') END`;
/** Objects with lower ids belong to PostgreSQL itself. */
export const firstUserOid = 16_384;

const query = `SELECT (${databaseIdQuery}) AS "id", pg_is_in_recovery()::text AS "replica",
  (${serverIdQuery}) AS "server",
  array_to_json(current_schemas(false))::text AS "schemas", current_user::text AS "role",
  (SELECT rolsuper OR rolbypassrls FROM pg_roles WHERE rolname = current_user)::text AS "exempt",
  concat_ws(' ', current_user, session_user, (SELECT string_agg(name || '=' || setting, ' ' ORDER BY
    name) FROM pg_settings WHERE name IN (${settings.map((name) => `'${name}'`).join(", ")})))
    AS "state", (SELECT json_agg(json_build_array(lower(proname), body))::text
    FROM (SELECT proname, ${functionBody} AS body FROM pg_proc WHERE oid >= ${firstUserOid}) AS own
    WHERE body ~* $re$${mayChangeSetting}$re$) AS "setters",
  ${decodingColumns}`;

/** The refresh interval, and the retry delay after a failure. */
const refreshMs = 10_000;
const retryMs = 1000;
/** How long caching is disabled after connections are found to differ. */
const mismatchPauseMs = 60_000;

const calledMax = 1000;

/** Function names, retained until their effects are known. */
export class CalledFunctions extends Set<string> {
  override add(name: string): this {
    return this.size < calledMax ? super.add(name) : this;
  }
}

export class DatabaseSession {
  readonly #runSql: RunSql;
  readonly #decoders: () => Decoders;
  #state: SessionState | undefined;
  /** Earlier results, and when each was replaced. */
  readonly #history = new Map<string, number>();
  #pendingQuery: Promise<void> | undefined;
  #refreshAt = 0;
  #refreshedAt = 0;
  readonly #called = new CalledFunctions();
  /** Functions of the database that change the settings of their connection. */
  #setters: readonly string[] = [];
  /** The reason why caching was disabled. */
  #disabledReason: string | undefined;
  #problem: { readonly text: string; readonly until: number } | undefined;

  constructor(runSql: RunSql, decoders: () => Decoders = () => ({})) {
    this.#decoders = decoders;
    this.#runSql = runSql;
  }

  /**
   * Returns the session state or a failure reason. Asynchronous only if it must query the database.
   */
  get(): SessionState | string | Promise<SessionState | string> {
    const now = performance.now();
    if (now >= this.#refreshAt) this.#pendingQuery ??= this.#refresh(now);
    const state = this.#stateAt(now);
    if (state !== undefined || this.#pendingQuery === undefined)
      return state ?? "the database session's settings are not known yet";
    return this.#pendingQuery.then(
      () => this.#stateAt(performance.now()) ?? "the database session's settings are not known yet",
    );
  }

  /** Reads the state again unless it is very recent. Returns whether the server has changed. */
  async hasNewServer({ server }: SessionState): Promise<boolean> {
    const now = performance.now();
    if (now >= this.#refreshedAt + retryMs) this.#pendingQuery ??= this.#refresh(now);
    await this.#pendingQuery;
    return this.#state?.server !== server;
  }

  /** Disables caching: one connection's settings have changed, and any caller may get it next. */
  disableCaching(text: string): void {
    this.#disabledReason = text;
  }

  /** Records that these functions were called on some connection. */
  recordCalls(names: Iterable<string>): void {
    for (const name of names) {
      this.#called.add(name);
      if (this.#setters.includes(name)) {
        this.disableCaching(`settings of pooled connections may differ after a call to ${name}()`);
      }
    }
  }

  #stateAt(now: number): SessionState | string | undefined {
    if (this.#disabledReason !== undefined) return this.#disabledReason;
    if (this.#problem !== undefined && now < this.#problem.until) return this.#problem.text;
    return this.#state;
  }

  async #refresh(now: number): Promise<void> {
    this.#refreshedAt = now;
    try {
      const [row = {}] = await this.#runSql(query);
      const { id, server, replica, schemas, state, role, exempt } = row;
      const bodies = JSON.parse(`${row["setters"] ?? "[]"}`) as [name: string, body: string][];
      this.#setters = bodies.filter(([, body]) => codeChangesSettings(body)).map(([name]) => name);
      this.recordCalls(this.#called);
      const text = JSON.stringify([id, replica, schemas, state, exempt]);
      if (this.#state === undefined) this.#problem = undefined;
      if (this.#state !== undefined && this.#state.text !== text) this.#recordChange(text, now);
      this.#state = {
        database: `${id}`,
        schemas: JSON.parse(`${schemas}`) as string[],
        isReplica: replica === "true",
        server: typeof server === "string" ? server : undefined,
        role: `${role}`,
        bypassesRowSecurity: exempt === "true",
        text,
        decoding: decodingHash(row, this.#decoders()),
      };
      this.#refreshAt = now + refreshMs;
    } catch (error) {
      // Keep the previous state: it cannot change while the database is down.
      this.#refreshAt = performance.now() + retryMs;
      if (this.#state === undefined) {
        const reason = error instanceof Error ? error.message : String(error);
        this.#problem = {
          text: `cannot read the database session's settings: ${reason}`,
          until: this.#refreshAt,
        };
      }
    } finally {
      this.#pendingQuery = undefined;
    }
  }

  /**
   * Settings may change permanently. If an earlier value returns, the pool's connections differ.
   */
  #recordChange(text: string, now: number): void {
    const { text: previous = "" } = this.#state ?? {};
    const replacedAt = this.#history.get(text) ?? Number.NEGATIVE_INFINITY;
    this.#history.clear();
    this.#history.set(previous, now);
    if (now - replacedAt > mismatchPauseMs) return;
    const reason = "pooled database connections have different session settings";
    this.#problem = { text: reason, until: now + mismatchPauseMs };
  }
}
