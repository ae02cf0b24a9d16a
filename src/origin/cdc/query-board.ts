// Builds the "board": a cache item that tells applications which tables and columns the change data
// capture worker tracks for query caching. It also configures the matching invalidation tags in the
// worker.

import { createHash, randomUUID } from "node:crypto";
import type { ChangeFeed } from "../../changes/change-feed.js";
import type { LogPosition } from "../../changes/log-position.js";
import { type QueriedColumn, QueriedRows } from "../../changes/queried-rows.js";
import {
  type Catalogue,
  gapOf,
  nameOf,
  type SchemaSnapshot,
} from "../../changes/schema-snapshot.js";
import { checkHint, type Database, databaseProblem } from "../../postgres/database.js";
import {
  type QueryBoard as Board,
  columnTag,
  type KeyColumn,
  type KeyKind,
  pausedReason,
  queriesName,
  rowTag,
  type TrackedTable,
  tableName,
  tableTag,
  tableWideTags,
  type ViewParts,
  valueTag,
  wholeTag,
} from "../../sdk/query-board.js";
import { isSameTable, type OriginSettings } from "../origin-options.js";
import { NewTables } from "./new-tables.js";
import { type Relation, relationsOf, writersOf } from "./relations.js";
import type { UnreadTables } from "./unread-tables.js";

export type QueryBoardParts = {
  readonly settings: Pick<OriginSettings, "queries" | "replicas">;
  readonly database: Database;
  readonly databaseId: string;
  readonly unread: UnreadTables;
  /** Reports a problem by its subject; undefined means resolved. */
  readonly onWaiting: (subject: string, reason: string | undefined) => void;
};

/** A snapshot of the system catalogs. */
type Description = {
  readonly catalogue: Catalogue;
  readonly relations: readonly Relation[];
  readonly writers: readonly string[];
  readonly settled: ReadonlySet<string>;
  readonly isStandby: boolean;
};

/** Changes that were read before a column had tags must be invalidated before it is announced. */
type TaggedColumn = QueriedColumn & { readonly usableAt: LogPosition };

const unlisted = "is not listed in the origin worker's queries option";
const isNew = "is new; caching starts once older transactions have ended";

const refreshMs = 2000;
/** The feed groups targets by namespace, so each table gets a name that no namespace can have. */
const feedPrefix = `${queriesName} of `;

/** The table whose tags the feed has under this name; undefined for a real namespace. */
export function tableOfFeedNamespace(namespace: string): string | undefined {
  return namespace.startsWith(feedPrefix) ? namespace.slice(feedPrefix.length) : undefined;
}

export class QueryBoard {
  readonly #parts: QueryBoardParts;
  /** Part of all cache keys: an earlier worker may have paused tables or tagged other columns. */
  readonly epoch: string = randomUUID();
  /** By table. No column is removed, since cached results may still have its tags. */
  readonly #columns = new Map<string, TaggedColumn[]>();
  #feed: ChangeFeed | undefined;
  #schemaInUse = "";
  #description: Description | undefined;
  #refreshAt = 0;
  #isRefreshing = false;
  #board: Board | undefined;
  /** The position at which the board gains a column. */
  #rebuildAt: LogPosition | undefined;
  readonly #newTables = new NewTables();

  constructor(parts: QueryBoardParts) {
    this.#parts = parts;
  }

  /** The tags of all results that read a table. */
  tagsOf(snapshot: SchemaSnapshot): readonly string[] {
    if (!this.#isWanted(snapshot)) return [];
    return tableWideTags(this.#parts.databaseId, tableName(snapshot.schema, snapshot.table));
  }

  /** How row changes invalidate a table's query results; undefined means they are not cached. */
  readonly queriedOf = (snapshot: SchemaSnapshot): QueriedRows | undefined => {
    if (!this.#isWanted(snapshot) || gapOf(snapshot) !== undefined) return undefined;
    const { databaseId } = this.#parts;
    const name = tableName(snapshot.schema, snapshot.table);
    return new QueriedRows({
      namespace: feedPrefix + name,
      any: tableTag(databaseId, name),
      all: wholeTag(databaseId, name),
      key: keyOf(snapshot).map(([column]) => column),
      tagOf: (key) => rowTag(databaseId, name, key),
      columns: this.#columnsOf(name),
    });
  };

  /** Sets the feed that receives changes. */
  setFeed(feed: ChangeFeed): void {
    this.#feed = feed;
  }

  /** Sets the schema with which the WAL is decoded. */
  setSchema({ text }: Catalogue): void {
    this.#schemaInUse = text;
  }

  /** Call regularly, once everything that the last schema change affected is invalidated. */
  async following(catalogue: Catalogue): Promise<void> {
    const { database, onWaiting } = this.#parts;
    const isSame = this.#description?.catalogue.text === catalogue.text && this.#newTables.isEmpty;
    if (this.#isRefreshing || (isSame && performance.now() < this.#refreshAt)) return;
    this.#isRefreshing = true;
    try {
      const names = catalogue.tables.map(({ schema, table }) => tableName(schema, table));
      const settled = await this.#newTables.settledOf(names, database);
      const [relations, writers] = [await relationsOf(database), await writersOf(database)];
      const isStandby = (await database.standbyRun()) !== undefined;
      this.#description = { catalogue, relations, writers, settled, isStandby };
      this.#refreshAt = performance.now() + refreshMs;
      onWaiting("queries", rejectedWritesIn(catalogue));
    } catch (error) {
      this.#description = undefined;
      onWaiting("queries", `query caching is unavailable: ${databaseProblem(error)}`);
    } finally {
      this.#board = undefined;
      this.#isRefreshing = false;
    }
  }

  /** Call after a table was paused or resumed. */
  statesChanged(): void {
    this.#board = undefined;
  }

  /** The board; undefined while it would not describe the schema in use. */
  current(): Board | undefined {
    const [description, feed] = [this.#description, this.#feed];
    if (feed === undefined || description?.catalogue.text !== this.#schemaInUse) return undefined;
    if (this.#rebuildAt !== undefined && feed.confirmed >= this.#rebuildAt) this.#board = undefined;
    this.#board ??= this.#build(description, feed);
    return this.#board;
  }

  #isWanted(snapshot: SchemaSnapshot): boolean {
    const { queries = [] } = this.#parts.settings;
    return queries === "all" || queries.some(isSameTable(snapshot));
  }

  #columnsOf(table: string): TaggedColumn[] {
    const columns = this.#columns.get(table) ?? [];
    this.#columns.set(table, columns);
    return columns;
  }

  #build(description: Description, feed: ChangeFeed): Board {
    const { catalogue, relations, writers, settled, isStandby } = description;
    const { unread, settings } = this.#parts;
    const tables: Record<string, TrackedTable | string> = {};
    const uncached: Record<string, TrackedTable["changes"]> = {};
    const views: Record<string, ViewParts> = {};
    const wanted = catalogue.tables.filter((one) => this.#isWanted(one));
    const snapshots = new Map(wanted.map((one) => [tableName(one.schema, one.table), one]));
    this.#rebuildAt = undefined;
    for (const relation of relations) {
      const { name, problem = unlisted, view, changes } = relation;
      if (view !== undefined) views[name] = view;
      const snapshot = snapshots.get(name);
      const gap = snapshot === undefined ? problem : gapOf(snapshot);
      if (gap !== undefined || unread.stateOf(name) === "paused") uncached[name] = changes;
      if (snapshot === undefined || gap !== undefined) tables[name] = gap ?? problem;
      else tables[name] = settled.has(name) ? this.#entryOf(relation, snapshot, feed) : isNew;
    }
    const schemaVersion = hashOf([catalogue.text, views]);
    const hasReplicas = isStandby || settings.replicas.length > 0;
    const standby = isStandby ? { followsStandby: true } : {};
    const fields = { schemaVersion, hasReplicas, ...standby, tables, uncached, views, writers };
    return { id: hashOf([this.epoch, fields]), epoch: this.epoch, ...fields };
  }

  #entryOf(relation: Relation, snapshot: SchemaSnapshot, feed: ChangeFeed): TrackedTable | string {
    const { name, changes, security, unique } = relation;
    const { unread } = this.#parts;
    if (unread.stateOf(name) !== "active") return pausedReason;
    const { oid, columns, key, shape, labels } = snapshot;
    return {
      version: hashOf([this.epoch, unread.generationOf(name), oid, columns, key, shape, labels]),
      key: keyOf(snapshot),
      columns: relation.columns.filter(([column]) => this.#tag(name, column, feed)),
      changes,
      ...(unique.length > 0 && { unique }),
      ...security,
    };
  }

  /** Tags changes with a column's values from now on. Returns whether results may rely on that. */
  #tag(table: string, name: string, feed: ChangeFeed): boolean {
    const columns = this.#columnsOf(table);
    let column = columns.find((one) => one.name === name);
    if (column === undefined) {
      const all = columnTag(this.#parts.databaseId, table, name);
      column = { name, all, tagOf: (value) => valueTag(all, value), usableAt: feed.barrier };
      columns.push(column);
    }
    if (feed.confirmed >= column.usableAt) return true;
    this.#rebuildAt = column.usableAt;
    return false;
  }
}

function hashOf(value: unknown): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("base64url").slice(0, 12);
}

/** Names a published table without a replica identity, which FOR ALL TABLES can cause. */
function rejectedWritesIn({ tables }: Catalogue): string | undefined {
  const table = tables.find(({ parts }) =>
    parts.some(({ loggedAs, identity }) => loggedAs !== null && identity?.length === 0),
  );
  const problem = "is published without a primary key, so PostgreSQL rejects UPDATE and DELETE";
  return table && `${nameOf(table)} ${problem}; ${checkHint}`;
}

/** Returns no key if its text could differ between a query and the WAL. */
function keyOf({ key }: SchemaSnapshot): readonly KeyColumn[] {
  const typed = key.filter(({ kind }) => kind !== null);
  if (typed.length < key.length) return [];
  return typed.map(({ name, kind }) => [name, kind as KeyKind]);
}
