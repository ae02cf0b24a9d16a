// Builds the "board": a cache item that tells applications which tables and columns the change data
// capture worker tracks for query caching. It also configures the matching invalidation tags in the
// worker.

import { createHash, randomUUID } from "node:crypto";
import { getOrCreate } from "../../../base/maps.js";
import type { ChangeFeed } from "../../../core/changes/change-feed.js";
import type { LogPosition } from "../../../core/changes/log-position.js";
import { type QueriedColumn, QueriedRows } from "../../../core/changes/queried-rows.js";
import {
  type Catalogue,
  qualifiedName,
  replicationProblem,
  type SchemaSnapshot,
} from "../../../core/changes/schema-snapshot.js";
import {
  type QueryBoard as Board,
  columnTag,
  type KeyColumn,
  type KeyKind,
  pausedReason,
  queriesNamespace,
  rowTag,
  serverIdQuery,
  type TrackedTable,
  tableName,
  tableTag,
  tableWideTags,
  type ViewParts,
  valueTag,
  wholeTableTag,
} from "../../../sdk/query-contract.js";
import { checkHint, type Database, describeDbError } from "../../postgres/database.js";
import { isSameTable, type OriginSettings } from "../origin-options.js";
import { NewTables } from "./new-tables.js";
import { type Relation, relationsOf, volatileFunctionsOf } from "./relations.js";
import type { UnreadTables } from "./unread-tables.js";

export type QueryBoardDeps = {
  readonly settings: Pick<OriginSettings, "queries" | "replicas">;
  readonly database: Database;
  readonly databaseId: string;
  readonly unread: UnreadTables;
  /** Reports a problem by its subject; undefined means resolved. */
  readonly onWaiting: (subject: string, reason: string | undefined) => void;
};

/** A snapshot of the system catalogs. */
type CatalogState = {
  readonly catalogue: Catalogue;
  readonly relations: readonly Relation[];
  readonly writers: readonly string[];
  readonly settled: ReadonlySet<string>;
  readonly isReplica: boolean;
  readonly server: string | undefined;
};

/** Changes that were read before a column had tags must be invalidated before it is announced. */
type TaggedColumn = QueriedColumn & { readonly usableAt: LogPosition };

const unlistedReason = "is not listed in the origin worker's queries option";
const newTableReason = "is new; caching starts once older transactions have ended";

const refreshMs = 2000;
/** The feed groups targets by namespace, so each table gets a name that no namespace can have. */
const feedPrefix = `${queriesNamespace} of `;

/** The table whose tags the feed has under this name; undefined for a real namespace. */
export function tableOfFeedNamespace(namespace: string): string | undefined {
  return namespace.startsWith(feedPrefix) ? namespace.slice(feedPrefix.length) : undefined;
}

export class QueryBoard {
  readonly #deps: QueryBoardDeps;
  /** Part of all cache keys: an earlier worker may have paused tables or tagged other columns. */
  readonly epoch: string = randomUUID();
  /** By table. No column is removed, since cached results may still have its tags. */
  readonly #columns = new Map<string, TaggedColumn[]>();
  #feed: ChangeFeed | undefined;
  #schemaInUse = "";
  #catalogState: CatalogState | undefined;
  #refreshAt = 0;
  #isRefreshing = false;
  #board: Board | undefined;
  /** The position at which the board gains a column. */
  #rebuildAt: LogPosition | undefined;
  readonly #newTables = new NewTables();

  constructor(deps: QueryBoardDeps) {
    this.#deps = deps;
  }

  /** The tags of all results that read a table. */
  tagsOf(snapshot: SchemaSnapshot): readonly string[] {
    if (!this.#isConfigured(snapshot)) return [];
    return tableWideTags(this.#deps.databaseId, tableName(snapshot.schema, snapshot.table));
  }

  /** How row changes invalidate a table's query results; undefined means they are not cached. */
  readonly queriedRowsOf = (snapshot: SchemaSnapshot): QueriedRows | undefined => {
    if (!this.#isConfigured(snapshot) || replicationProblem(snapshot) !== undefined)
      return undefined;
    const { databaseId } = this.#deps;
    const name = tableName(snapshot.schema, snapshot.table);
    return new QueriedRows({
      namespace: feedPrefix + name,
      any: tableTag(databaseId, name),
      all: wholeTableTag(databaseId, name),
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
  async refresh(catalogue: Catalogue): Promise<void> {
    const { database, onWaiting } = this.#deps;
    const isSame = this.#catalogState?.catalogue.text === catalogue.text && this.#newTables.isEmpty;
    if (this.#isRefreshing || (isSame && performance.now() < this.#refreshAt)) return;
    this.#isRefreshing = true;
    try {
      const names = catalogue.tables.map(({ schema, table }) => tableName(schema, table));
      const settled = await this.#newTables.filterCacheable(names, database);
      const [relations, writers] = [
        await relationsOf(database),
        await volatileFunctionsOf(database),
      ];
      const isReplica = (await database.replicaRun()) !== undefined;
      const [row] = await database.rows<{ server: string | null }>(serverIdQuery);
      const server = row?.server ?? undefined;
      this.#catalogState = { catalogue, relations, writers, settled, isReplica, server };
      this.#refreshAt = performance.now() + refreshMs;
      onWaiting("queries", rejectedWritesIn(catalogue));
    } catch (error) {
      this.#catalogState = undefined;
      onWaiting("queries", `query caching is unavailable: ${describeDbError(error)}`);
    } finally {
      this.#board = undefined;
      this.#isRefreshing = false;
    }
  }

  /** Call after a table was paused or resumed. */
  onStatesChanged(): void {
    this.#board = undefined;
  }

  /** The board; undefined while it would not describe the schema in use. */
  current(): Board | undefined {
    const [description, feed] = [this.#catalogState, this.#feed];
    if (feed === undefined || description?.catalogue.text !== this.#schemaInUse) return undefined;
    if (this.#rebuildAt !== undefined && feed.confirmed >= this.#rebuildAt) this.#board = undefined;
    this.#board ??= this.#build(description, feed);
    return this.#board;
  }

  #isConfigured(snapshot: SchemaSnapshot): boolean {
    const { queries = [] } = this.#deps.settings;
    return queries === "all" || queries.some(isSameTable(snapshot));
  }

  #columnsOf(table: string): TaggedColumn[] {
    return getOrCreate(this.#columns, table, () => []);
  }

  #build(description: CatalogState, feed: ChangeFeed): Board {
    const { catalogue, relations, writers, settled, isReplica, server } = description;
    const { unread, settings } = this.#deps;
    const tables: Record<string, TrackedTable | string> = {};
    const uncached: Record<string, TrackedTable["changes"]> = {};
    const views: Record<string, ViewParts> = {};
    const configured = catalogue.tables.filter((one) => this.#isConfigured(one));
    const snapshots = new Map(configured.map((one) => [tableName(one.schema, one.table), one]));
    this.#rebuildAt = undefined;
    for (const relation of relations) {
      const { name, problem = unlistedReason, view, changes } = relation;
      if (view !== undefined) views[name] = view;
      const snapshot = snapshots.get(name);
      const gap = snapshot === undefined ? problem : replicationProblem(snapshot);
      if (gap !== undefined || unread.stateOf(name) === "paused") uncached[name] = changes;
      if (snapshot === undefined || gap !== undefined) tables[name] = gap ?? problem;
      else
        tables[name] = settled.has(name) ? this.#entryOf(relation, snapshot, feed) : newTableReason;
    }
    const schemaVersion = hashOf([catalogue.text, views, relations.map(({ access }) => access)]);
    const hasReplicas = isReplica || settings.replicas.length > 0;
    const source = { ...(isReplica && { followsStandby: true }), ...(server && { server }) };
    const fields = { schemaVersion, hasReplicas, ...source, tables, uncached, views, writers };
    return { id: hashOf([this.epoch, fields]), epoch: this.epoch, ...fields };
  }

  #entryOf(relation: Relation, snapshot: SchemaSnapshot, feed: ChangeFeed): TrackedTable | string {
    const { name, changes, security, unique, access } = relation;
    const { unread } = this.#deps;
    if (unread.stateOf(name) !== "active") return pausedReason;
    const { oid, columns, key, shape, labels } = snapshot;
    const definition = [oid, columns, key, shape, labels, access];
    return {
      version: hashOf([this.epoch, unread.generationOf(name), definition]),
      key: keyOf(snapshot),
      columns: relation.columns.filter(([column]) => this.#trackColumn(name, column, feed)),
      changes,
      ...(unique.length > 0 && { unique }),
      ...security,
    };
  }

  /** Tags changes with a column's values from now on. Returns whether results may rely on that. */
  #trackColumn(table: string, name: string, feed: ChangeFeed): boolean {
    const columns = this.#columnsOf(table);
    let column = columns.find((one) => one.name === name);
    if (column === undefined) {
      const all = columnTag(this.#deps.databaseId, table, name);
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
  return table && `${qualifiedName(table)} ${problem}; ${checkHint}`;
}

/** Returns no key if its text could differ between a query and the WAL. */
function keyOf({ key }: SchemaSnapshot): readonly KeyColumn[] {
  const typed = key.filter(({ kind }) => kind !== null);
  if (typed.length < key.length) return [];
  return typed.map(({ name, kind }) => [name, kind as KeyKind]);
}
