// Publishes query caching metadata to applications: which tables the worker follows, and the WAL
// position up to which changes are invalidated. The metadata expires unless a worker renews it, so
// applications fall back to the database soon after the last worker stops.

import { createHash } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { type LogPosition, positionText } from "../../changes/log-position.js";
import { QueriedRows } from "../../changes/queried-rows.js";
import { type Catalogue, gapOf, type SchemaSnapshot } from "../../changes/schema-snapshot.js";
import { CacheError } from "../../model/cache-error.js";
import type { CacheClient } from "../../sdk/cache-client.js";
import { json } from "../../sdk/codec.js";
import type { NamespaceClient } from "../../sdk/namespace-client.js";
import {
  type QueryBoard as Board,
  boardKey,
  databaseIdQuery,
  type FollowedTable,
  type KeyKind,
  positionKey,
  queriesName,
  rowTag,
  tableName,
  tableTag,
  type ViewParts,
  wholeTag,
} from "../../sdk/query-board.js";
import { type Database, databaseTrouble } from "../database.js";
import { isAt, type OriginSettings } from "../origin-options.js";
import { relationsOf, writersOf } from "./relations.js";

export type QueryBoardParts = {
  readonly settings: Pick<OriginSettings, "queries" | "replicas">;
  readonly database: Database;
  readonly client: CacheClient;
  /** Why applications cannot cache anything; undefined = they can. */
  readonly onWaiting: (reason: string | undefined) => void;
};

/** Milliseconds for which a board is valid, and after which it is renewed. */
const validMs = 10_000;
const renewMs = 2000;
/** Milliseconds between two notes of the position. */
const positionMs = 5;

export class QueryBoard {
  readonly #parts: QueryBoardParts;
  readonly #id: string;
  readonly #items: NamespaceClient<unknown>;
  #written = { version: "", at: Number.NEGATIVE_INFINITY };
  #isWriting = false;
  /** Tables that applications may know; undefined = none were told yet. */
  #listed: Set<string> | undefined;
  /** Others, with the transaction that was next when they were found. */
  readonly #new = new Map<string, bigint>();
  #position: LogPosition = 0n;
  #isTelling = false;

  private constructor(parts: QueryBoardParts, id: string) {
    this.#parts = parts;
    this.#id = id;
    this.#items = parts.client.namespace(queriesName, { codec: json<unknown>() });
  }

  /** Returns undefined if no results of queries are to be invalidated. */
  static async open(parts: QueryBoardParts): Promise<QueryBoard | undefined> {
    if (parts.settings.queries === undefined) return undefined;
    const [row] = await parts.database.rows<Record<string, string>>(databaseIdQuery);
    return new QueryBoard(parts, Object.values(row ?? {})[0] ?? "");
  }

  /** The tags of all results that read a table. */
  tagsOf(picture: SchemaSnapshot): readonly string[] {
    if (!this.#isWanted(picture)) return [];
    const name = tableName(picture.schema, picture.table);
    return [tableTag(this.#id, name), wholeTag(this.#id, name)];
  }

  /** How a change of a table's rows reaches the results; undefined = nobody caches them. */
  readonly queriedOf = (picture: SchemaSnapshot): QueriedRows | undefined => {
    if (!this.#isWanted(picture) || gapOf(picture) !== undefined) return undefined;
    const name = tableName(picture.schema, picture.table);
    return new QueriedRows({
      namespace: queriesName,
      any: tableTag(this.#id, name),
      all: wholeTag(this.#id, name),
      key: keyOf(picture).map(([column]) => column),
      tagOf: (key) => rowTag(this.#id, name, key),
    });
  };

  /** Nothing is outdated that changed before, and changes of these tables arrive. */
  async following(catalogue: Catalogue): Promise<void> {
    const isDue = performance.now() - this.#written.at > renewMs;
    if (this.#isWriting || (this.#written.version === catalogue.text && !isDue)) return;
    this.#isWriting = true;
    try {
      const board = await this.#describe(catalogue);
      await this.#write(board);
      // The last note of the position may have failed, or been lost, with no change after it.
      if (!this.#isTelling) void this.#tell();
      const isWhole = this.#new.size === 0;
      this.#written = { version: isWhole ? catalogue.text : "", at: performance.now() };
      this.#parts.onWaiting(undefined);
    } catch (error) {
      this.#parts.onWaiting(`query caching is unavailable: ${databaseTrouble(error)}`);
    } finally {
      this.#isWriting = false;
    }
  }

  /** Everything up to the position is invalidated. */
  finished(position: LogPosition): void {
    if (position <= this.#position) return;
    this.#position = position;
    if (!this.#isTelling) void this.#tell();
  }

  async #tell(): Promise<void> {
    this.#isTelling = true;
    for (let published = 0n; published < this.#position; ) {
      published = this.#position;
      // It counts only while the board is valid, and is told again with the next board.
      const value = positionText(published);
      await this.#items.set(positionKey(this.#id), value, { ttl: "1d" }).catch(() => undefined);
      await delay(positionMs);
    }
    this.#isTelling = false;
  }

  #isWanted(picture: SchemaSnapshot): boolean {
    const { queries = [] } = this.#parts.settings;
    return queries === "all" || queries.some(isAt(picture));
  }

  async #describe(catalogue: Catalogue): Promise<Board> {
    const tables: Record<string, FollowedTable | string> = {};
    const views: Record<string, ViewParts> = {};
    const pictures = new Map(
      catalogue.tables.map((one) => [tableName(one.schema, one.table), one]),
    );
    const settled = await this.#settledOf([...pictures.keys()]);
    for (const { name, trouble, view, ...facts } of await relationsOf(this.#parts.database)) {
      if (view !== undefined) views[name] = view;
      const picture = pictures.get(name);
      if (picture === undefined || !this.#isWanted(picture)) {
        tables[name] = trouble ?? "is not listed in the origin worker's queries option";
      } else if (!settled.has(name)) {
        tables[name] = "is new; caching starts once older transactions have ended";
      } else
        tables[name] = gapOf(picture) ?? {
          key: keyOf(picture),
          version: versionOf(picture),
          ...facts,
        };
    }
    const writers = await writersOf(this.#parts.database);
    return { hasReplicas: this.#parts.settings.replicas.length > 0, tables, views, writers };
  }

  /**
   * The tables of which nothing is on its way that the log was read without. A new one was not
   * followed at first.
   */
  async #settledOf(names: readonly string[]): Promise<ReadonlySet<string>> {
    this.#listed ??= new Set(names);
    const listed = this.#listed;
    for (const name of listed) if (!names.includes(name)) listed.delete(name);
    const others = names.filter((name) => !listed.has(name));
    if (others.length === 0) return listed;
    const { oldest, next } = await this.#parts.database.snapshot();
    for (const name of others) {
      const since = this.#new.get(name) ?? next;
      if (oldest >= since) listed.add(name);
      if (oldest >= since) this.#new.delete(name);
      else this.#new.set(name, since);
    }
    return listed;
  }

  async #write(board: Board): Promise<void> {
    const write = () => this.#items.set(boardKey(this.#id), board, { ttl: validMs });
    try {
      await write();
    } catch (error) {
      if (!(error instanceof CacheError) || error.code !== "UNKNOWN_NAMESPACE") throw error;
      await this.#parts.client.admin.createNamespace(queriesName, {});
      await write();
    }
  }
}

/** Another one = the same query has another result, whatever the rows are. */
function versionOf({ oid, columns, key, shape, labels }: SchemaSnapshot): string {
  const text = JSON.stringify([oid, columns, key, shape, labels]);
  return createHash("sha256").update(text).digest("base64url").slice(0, 8);
}

/** Nothing, if a value of the key could look different in a query and in the log. */
function keyOf({ key }: SchemaSnapshot): readonly (readonly [string, KeyKind])[] {
  const typed = key.filter(({ kind }) => kind !== null);
  if (typed.length < key.length) return [];
  return typed.map(({ name, kind }) => [name, kind as KeyKind]);
}
