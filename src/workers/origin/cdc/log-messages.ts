// Translates decoded PostgreSQL logical replication (pgoutput) messages into events of the change
// feed.

import type { Pgoutput } from "pg-logical-replication";
import type { ChangeFeed } from "../../../core/changes/change-feed.js";
import { parseLsn } from "../../../core/changes/log-position.js";
import type { QueriedRows } from "../../../core/changes/queried-rows.js";
import type { SchemaSnapshot } from "../../../core/changes/schema-snapshot.js";
import { addInvalidations, type TableMapping } from "../../../core/changes/table-mapping.js";
import type { Row } from "../../../model/template.js";
import type { MappedTable } from "../origin-options.js";

/** How changes to a replicated table map to invalidations. */
type LoggedTable = {
  readonly mappings: TableMapping[];
  /** The tags of cached queries that read the table, or one of its parent tables. */
  readonly queried: QueriedRows[];
  /** The columns that they need. */
  readonly columns: Set<string>;
  /** The columns whose old values are logged for every row, in all partitions. */
  identity: ReadonlySet<string>;
};

/** Keyed by table OID, since names can change. */
export type LoggedTables = ReadonlyMap<number, LoggedTable>;

/**
 * @param tables the mapped tables
 * @param snapshots their schemas, in the same order, followed by those of other tables
 * @param queriedOf returns how a table's cached query results are invalidated, if it has any
 */
export function loggedTables(
  tables: readonly MappedTable[],
  snapshots: readonly SchemaSnapshot[],
  queriedOf: (snapshot: SchemaSnapshot) => QueriedRows | undefined = () => undefined,
): LoggedTables {
  const logged = new Map<number, LoggedTable>();
  for (const [at, snapshot] of snapshots.entries()) {
    const mappings = tables[at]?.mappings ?? [];
    const queried = queriedOf(snapshot);
    const templates = mappings.flatMap(({ key, tags }) => (key ? [key, ...tags] : tags));
    const needed = templates.flatMap(({ columns }) => columns);
    if (queried !== undefined) needed.push(...snapshot.columns);
    const names = new Set<string>();
    for (const { loggedAs, identity } of snapshot.parts) {
      if (loggedAs === null || (mappings.length === 0 && queried === undefined)) continue;
      const number = Number(loggedAs);
      const entry = logged.get(number) ?? newTable();
      logged.set(number, entry);
      for (const column of needed) entry.columns.add(column);
      if (!names.has(loggedAs)) {
        entry.mappings.push(...mappings);
        if (queried !== undefined) entry.queried.push(queried);
      }
      names.add(loggedAs);
      if (identity === null) continue;
      const { identity: before } = entry;
      entry.identity = new Set(
        identity.filter((name) => before === allColumns || before.has(name)),
      );
    }
  }
  return logged;
}

function newTable(): LoggedTable {
  return { mappings: [], queried: [], columns: new Set(), identity: allColumns };
}

/** A sentinel that means all columns. */
const allColumns: ReadonlySet<string> = new Set();

/** The first bytes of messages that describe one row: insert, update and delete. */
const rowMessageTypes: ReadonlySet<number | undefined> = new Set(
  [..."IUD"].map((c) => c.charCodeAt(0)),
);

/**
 * Checks whether decoding can be skipped, because the table is unmapped or its namespaces are fully
 * invalidated. If so, returns the number of changed rows in mapped tables, else undefined.
 */
export function skippedRows(
  feed: ChangeFeed,
  tables: LoggedTables,
  bytes: Buffer,
): number | undefined {
  if (!rowMessageTypes.has(bytes[0])) return undefined;
  const table = tables.get(bytes.readUInt32BE(1));
  if (table === undefined) return 0;
  if (!table.mappings.every(({ namespace }) => feed.isCovered(namespace))) return undefined;
  return table.queried.every((queried) => queried.isCovered(feed)) ? 1 : undefined;
}

/** Passes a message to the feed. Returns the number of changed rows in mapped tables. */
export function notifyFeed(
  feed: ChangeFeed,
  tables: LoggedTables,
  message: Pgoutput.Message,
): number {
  const tableOf = ({ relationOid }: Pgoutput.MessageRelation) => tables.get(relationOid >>> 0);
  switch (message.tag) {
    case "begin":
      // The decoder reads the transaction ID as a signed integer.
      feed.begin(message.xid >>> 0, parseLsn(message.commitLsn ?? "0/0"));
      return 0;
    case "commit":
      feed.commit(parseLsn(message.commitEndLsn ?? "0/0"));
      return 0;
    case "relation":
      // Keys use PostgreSQL's text representation, so values must not be parsed.
      for (const column of message.columns) column.parser = asText;
      // A partition may log more of an old row than the table under whose name it is published.
      message.keyColumns = message.columns.map(({ name }) => name);
      return 0;
    case "truncate": {
      const truncated = message.relations.flatMap((relation) => tableOf(relation)?.mappings ?? []);
      for (const { namespace } of truncated) {
        feed.change(namespace, (targets) => targets.addNamespace(namespace));
      }
      const queried = message.relations.flatMap((relation) => tableOf(relation)?.queried ?? []);
      for (const one of queried) one.invalidateAll(feed);
      return truncated.length + queried.length;
    }
    case "insert":
    case "update":
    case "delete": {
      const table = tableOf(message.relation);
      if (table === undefined) return 0;
      const change = { before: rowBefore(message, table), after: rowAfter(message, table) };
      for (const mapping of table.mappings) {
        feed.change(mapping.namespace, (targets) => addInvalidations(targets, mapping, change));
      }
      for (const queried of table.queried) queried.onChange(feed, change);
      return 1;
    }
    default:
      return 0;
  }
}

function asText(text: string): string {
  return text;
}

type RowMessage = Pgoutput.MessageInsert | Pgoutput.MessageUpdate | Pgoutput.MessageDelete;

function rowBefore(message: RowMessage, { columns, identity }: LoggedTable): Row | undefined {
  if (message.tag === "insert") return undefined;
  const old: Row | null = message.old ?? message.key;
  // Without an old row in the log, nothing has changed in the columns of the replica identity.
  const unchanged: Row = message.tag === "update" && old === null ? message.new : {};
  const oldValue = (name: string): string | null | undefined => {
    const value = old?.[name];
    if (typeof value === "string") return value;
    // A column that is not logged looks like NULL ⚑.
    // ⚑ null-may-be-unknown
    if (identity !== allColumns && !identity.has(name)) return undefined;
    return old !== null && name in old ? null : unchanged[name];
  };
  return Object.fromEntries([...columns].map((name) => [name, oldValue(name)]));
}

function rowAfter(message: RowMessage, { columns }: LoggedTable): Row | undefined {
  if (message.tag === "delete") return undefined;
  const row: Row = message.new;
  const old: Row | null = message.tag === "update" ? (message.old ?? message.key) : null;
  // TOASTed values are logged only when they change.
  const newValue = (name: string) => (row[name] === undefined ? old?.[name] : row[name]);
  return Object.fromEntries([...columns].map((name) => [name, newValue(name)]));
}
