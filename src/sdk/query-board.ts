// The contract between the PostgreSQL CDC worker and the query cache adapters: the tag names for
// tables and rows, and the "board", a cache item in which the worker publishes the tables that it
// tracks.

/** The namespace of the results and of the boards. */
export const queriesName = "queries";

/** How the values of a key's column become text: only such columns give rows tags of their own. */
export type KeyKind = "number" | "text" | "uuid";

export type FollowedTable = {
  /** Another one = its columns, or who sees which rows, are not what they were. */
  readonly version: string;
  /** The columns of the primary key; none = its rows have no tags of their own. */
  readonly key: readonly (readonly [column: string, kind: KeyKind])[];
  /**
   * The tables that its row-level security looks at, if that decides who sees which rows: any, if
   * there are functions in it.
   */
  readonly guards?: readonly string[] | "any";
  /** The functions that its row-level security calls. */
  readonly calls?: readonly string[];
  /** Other tables that a write changes as well, by cascades; null = any, by triggers or rules. */
  readonly changes: readonly string[] | null;
};

/** What a view is made of: tables and other views, and the names of functions. */
export type ViewParts = {
  readonly reads: readonly string[];
  readonly calls: readonly string[];
  /** Another one = it was defined anew. */
  readonly version: string;
};

/** The tables of a database. It expires when no worker renews it. */
export type QueryBoard = {
  /** Whether the worker also waits for replicas. */
  readonly hasReplicas: boolean;
  /** By their names, as {@link tableName} gives them. A text says why one cannot be followed. */
  readonly tables: Readonly<Record<string, FollowedTable | string>>;
  readonly views: Readonly<Record<string, ViewParts>>;
  /** The names of the database's own functions that may write: the VOLATILE ones. */
  readonly writers: readonly string[];
};

/** Names a database among all those that share the cache. The worker and the application ask it. */
export const databaseIdQuery = `SELECT system_identifier::text || '.' || (
  SELECT oid FROM pg_database WHERE datname = current_database()) FROM pg_control_system()`;

/** The key of a database's board, and of how far its changes are invalidated. */
export function boardKey(database: string): string {
  return `tables of ${database}`;
}
export function positionKey(database: string): string {
  return `position of ${database}`;
}

export function tableName(schema: string, table: string): string {
  return `${schema}.${table}`;
}

/** On each result that may change with any row of a table. */
export function tableTag(database: string, table: string): string {
  return `${database} ${table}`;
}

/** On each result that has only tags of single rows, for changes that concern all of them. */
export function wholeTag(database: string, table: string): string {
  return `${tableTag(database, table)} *`;
}

/** On each result that changes only with one row. */
export function rowTag(database: string, table: string, key: readonly string[]): string {
  return `${tableTag(database, table)} =${key.join("/")}`;
}
