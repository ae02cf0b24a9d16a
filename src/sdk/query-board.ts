// The contract between the PostgreSQL CDC worker and the query cache adapters: the tag names for
// tables and rows, and the "board", a cache item in which the worker publishes the tables that it
// tracks.

/** The namespace of the results and of the boards. */
export const queriesName = "queries";

/** How the values of a key's column become text: only such columns give rows tags of their own. */
export type KeyKind = "number" | "text" | "uuid";

export type FollowedTable = {
  /** Changes when the table's columns or row visibility change. */
  readonly version: string;
  /** The columns of the primary key; none = its rows have no tags of their own. */
  readonly key: readonly (readonly [column: string, kind: KeyKind])[];
  /**
   * With row-level security: the tables that its policies read, or "any" if they call functions.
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
  /** Changes when the view is redefined. */
  readonly version: string;
};

/** The tables of a database. It expires when no worker renews it. */
export type QueryBoard = {
  /** Whether the worker also waits for replicas. */
  readonly hasReplicas: boolean;
  /** By {@link tableName}. A string is the reason why that table cannot be tracked. */
  readonly tables: Readonly<Record<string, FollowedTable | string>>;
  readonly views: Readonly<Record<string, ViewParts>>;
  /** The names of the database's own functions that may write: the VOLATILE ones. */
  readonly writers: readonly string[];
};

/** Identifies a database among those that share the cache. Worker and application both run it. */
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

/** The tag of results that depend on any row of a table. */
export function tableTag(database: string, table: string): string {
  return `${database} ${table}`;
}

/** The tag of results that otherwise have only row tags, for changes to the whole table. */
export function wholeTag(database: string, table: string): string {
  return `${tableTag(database, table)} *`;
}

/** The tag of results that depend on one row. */
export function rowTag(database: string, table: string, key: readonly string[]): string {
  return `${tableTag(database, table)} =${key.join("/")}`;
}
