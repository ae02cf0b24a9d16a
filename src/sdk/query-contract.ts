// The contract between the PostgreSQL CDC worker and the query cache adapters: the tag names for
// tables and rows, and the cache items through which they communicate. One is the "board", in which
// the worker publishes the tables that it tracks.

export { queriesNamespace } from "../model/queries-namespace.js";

/** How a key column's values are formatted as text. Only such columns yield per-row tags. */
export type KeyKind = "number" | "text" | "uuid";

/** SQL for the {@link KeyKind} of a pg_attribute row; NULL if equal values may differ as text. */
export const keyKindSql = `CASE
  WHEN atttypid IN ('int2'::regtype, 'int4'::regtype, 'int8'::regtype) THEN 'number'
  WHEN atttypid = 'uuid'::regtype THEN 'uuid'
  WHEN atttypid IN ('text'::regtype, 'varchar'::regtype)
    AND (SELECT collisdeterministic FROM pg_collation WHERE oid = attcollation) THEN 'text' END`;

export type KeyColumn = readonly [column: string, kind: KeyKind];

export type TrackedTable = {
  /** Changes when the table's columns or row visibility change. */
  readonly version: string;
  /** The primary key columns; empty if the table has no per-row tags. */
  readonly key: readonly KeyColumn[];
  /** Other columns whose values have tags, the most selective first. */
  readonly columns: readonly KeyColumn[];
  /** The {@link columns} that have a single-column unique index. */
  readonly unique?: readonly string[];
  /** With row-level security: the table's owner, if the policies do not apply to that role. */
  readonly exemptOwner?: string | null;
  /**
   * With row-level security: the tables that its policies read, or "any" if they call functions.
   */
  readonly guards?: readonly string[] | "any";
  /** The functions that its row-level security calls. */
  readonly calls?: readonly string[];
  /**
   * Other tables that a write changes as well, by cascades; null means any, by triggers or rules.
   */
  readonly changes: readonly string[] | null;
};

/** A view's dependencies: tables, other views and function names. */
export type ViewParts = {
  readonly reads: readonly string[];
  readonly calls: readonly string[];
  /** Changes when the view is redefined. */
  readonly version: string;
};

/** The tables of a database. It expires when no worker renews it. */
export type QueryBoard = {
  /** A hash of the other fields. */
  readonly id: string;
  /** Changes with the definition of any table or view. */
  readonly schemaVersion: string;
  /** Tables that have no cached results, with their {@link TrackedTable.changes}. */
  readonly uncached: Readonly<Record<string, TrackedTable["changes"]>>;
  /** Whether the worker also waits for replicas. */
  readonly hasReplicas: boolean;
  /** Identifies the worker's {@link Watermark}. */
  readonly epoch: string;
  /**
   * Whether the worker follows a replica, so that its heartbeat proves nothing about the primary.
   */
  readonly followsStandby?: boolean;
  /** The result of {@link serverIdQuery} on the primary that the worker follows. */
  readonly server?: string;
  /** Keyed by {@link tableName}. A string is the reason why that table cannot be tracked. */
  readonly tables: Readonly<Record<string, TrackedTable | string>>;
  readonly views: Readonly<Record<string, ViewParts>>;
  /** The names of the database's own functions that may write: the VOLATILE ones. */
  readonly writers: readonly string[];
};

/** Entries of {@link QueryBoard.tables} that adapters act on. */
export const pausedReason = "changes often and had no readers; caching resumes in a few seconds";
export const partitionReason = "is a partition; query its parent table instead";

/** While this item exists, all commits older than `maxStalenessMs` are invalidated. */
export type Heartbeat = {
  /**
   * The id of the current board; null means writers must wait, but readers may not use the cache.
   */
  readonly board: string | null;
  readonly maxStalenessMs: number;
};

/**
 * A WAL position after every commit whose invalidation has begun. A replica's result may be cached
 * only if the replica had replayed that far.
 */
export type Watermark = { readonly epoch: string; readonly position: string };

/** How often the heartbeat is written, and read. */
export const heartbeatMs = 250;

/** A position after every commit so far, including asynchronous ones. */
export const walEndQuery = "SELECT pg_current_wal_insert_lsn()::text AS at";

/**
 * Commits an empty message unless the WAL is flushed up to `$1`. PostgreSQL streams only what is
 * flushed, and a quiet server may not flush for many seconds. The worker must not wait for a
 * replica, whereas an application's setting is never weakened.
 */
export function flushWalQuery(by: "worker" | "application"): string {
  const isLocal = by === "worker" ? "true" : "current_setting('synchronous_commit') = 'off'";
  return `SELECT pg_logical_emit_message(true, 'holdfast', '')::text AS at,
    CASE WHEN ${isLocal} THEN set_config('synchronous_commit', 'local', true) END AS mode
    WHERE pg_current_wal_flush_lsn() < $1::text::pg_lsn`;
}

/** Identifies a database among those that share the cache. Worker and application both run it. */
export const databaseIdQuery = `SELECT system_identifier::text || '.' || (
  SELECT oid FROM pg_database WHERE datname = current_database()) FROM pg_control_system()`;

/**
 * Tells a primary from its clones, which have the same database ID. NULL on a replica. A restart
 * changes it too.
 */
export const serverIdQuery = `SELECT CASE WHEN NOT pg_is_in_recovery() THEN
  to_char(pg_postmaster_start_time() AT TIME ZONE 'UTC', 'YYYYMMDDHH24MISSUS') END AS server`;

/** The keys of a database's board and of its invalidated WAL position. */
export function boardKey(database: string): string {
  return `tables of ${database}`;
}
export function positionKey(database: string): string {
  return `position of ${database}`;
}
export function watermarkKey(database: string): string {
  return `watermark of ${database}`;
}
export function serverKey(database: string): string {
  return `server of ${database}`;
}
export function heartbeatKey(database: string): string {
  return `heartbeat of ${database}`;
}

/**
 * Keys that applications renew while they cache queries on a table or a replica, or wait for the
 * position. They only affect performance.
 */
export function readersKey(database: string, table: string): string {
  return `readers of ${database} ${table}`;
}
export function replicaReadersKey(database: string): string {
  return `standby readers of ${database}`;
}
export function writersKey(database: string): string {
  return `writers of ${database}`;
}

export function tableName(schema: string, table: string): string {
  return `${schema}.${table}`;
}

/** The tag of results that depend on any row of a table. */
export function tableTag(database: string, table: string): string {
  return `${database} ${table}`;
}

/** The tag of results that otherwise have only row tags, for changes to the whole table. */
export function wholeTableTag(database: string, table: string): string {
  return `${tableTag(database, table)} *`;
}

/** The tag of results that depend on one row. */
export function rowTag(database: string, table: string, key: readonly string[]): string {
  return `${tableTag(database, table)} =${key.join("/")}`;
}

/** The tag of all results that select by a column, for changes whose old value the WAL lacks. */
export function columnTag(database: string, table: string, column: string): string {
  return `${tableTag(database, table)} ${column}`;
}

/** The tag of results that select one value. @param column its {@link columnTag} */
export function valueTag(column: string, value: string): string {
  return `${column}=${value}`;
}

/** Every result that reads the table has one of these tags. */
export function tableWideTags(database: string, table: string): readonly string[] {
  return [tableTag(database, table), wholeTableTag(database, table)];
}
