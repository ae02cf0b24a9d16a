// Reads the status that the CDC worker publishes for a database: the tables that it tracks, and the
// WAL position up to which it has invalidated. The status expires unless the worker renews it.

import { json, type Lookup, type NamespaceClient } from "../../sdk/index.js";
import { boardKey, positionKey, type QueryBoard, queriesName } from "../../sdk/query-board.js";
import { accessWarner } from "../access-errors.js";
import type { CacheSource } from "../item-source.js";
import { ItemSource } from "../item-source.js";

/** The worker creates the namespace. */
export const queriesSource = { namespace: queriesName, isCreatedElsewhere: true };

/** Milliseconds between two looks at the board. */
const lookMs = 1000;

export type CachedBoard = QueryBoard & {
  /** Whether the worker has stopped renewing it. */
  readonly isOver: boolean;
};

export class FollowedTables {
  readonly #source: ItemSource<unknown>;
  /** Without access, it would seem that no worker runs. */
  readonly warnIfDenied = accessWarner(queriesName);
  #database = "";
  #board: CachedBoard | undefined;
  #until = 0;
  #lookedAt = Number.NEGATIVE_INFINITY;
  #looking: Promise<void> | undefined;

  constructor(cache: CacheSource) {
    this.#source = new ItemSource(cache, { ...queriesSource, codec: json<unknown>() });
  }

  /**
   * Returns a promise only if no valid status is cached; undefined if no worker has published one.
   */
  get(database: string): CachedBoard | undefined | Promise<CachedBoard | undefined> {
    const now = performance.now();
    if (this.#database !== database) {
      this.#database = database;
      this.#board = undefined;
      this.#lookedAt = Number.NEGATIVE_INFINITY;
    }
    if (now - this.#lookedAt > lookMs) this.#looking ??= this.#look(database);
    if (now < this.#until || this.#looking === undefined) return this.#boardAt(now);
    return this.#looking.then(() => this.#boardAt(performance.now()));
  }

  /** The WAL position (LSN) up to which changes are invalidated; undefined if unknown. */
  async position(database: string): Promise<string | undefined> {
    const items = await this.#source.items();
    return (await items.get(positionKey(database))) as string | undefined;
  }

  #boardAt(now: number): CachedBoard | undefined {
    const isOver = now >= this.#until;
    if (this.#board?.isOver === !isOver) this.#board = { ...this.#board, isOver };
    return this.#board;
  }

  async #look(database: string): Promise<void> {
    const askedAt = performance.now();
    try {
      const items: NamespaceClient<unknown> = await this.#source.items();
      const lookup: Lookup<unknown> = await items.lookup(boardKey(database), { timeoutMs: lookMs });
      if (database !== this.#database) return;
      if (lookup.status === "HIT") {
        this.#board = { ...(lookup.value as QueryBoard), isOver: false };
        this.#until = askedAt + (lookup.ttlMs ?? 0);
      } else this.#until = 0;
    } catch (error) {
      // The cached status stays valid until its TTL ends.
      this.warnIfDenied(error);
    } finally {
      this.#lookedAt = performance.now();
      this.#looking = undefined;
    }
  }
}
