// Clients that write rows through the cache, and one that reads them. Each row has one writer,
// which numbers its writes, so that a reader knows whether it got an older row than was
// acknowledged.

import { setTimeout as delay } from "node:timers/promises";
import { type CacheClient, CacheError, json } from "../../../src/sdk/index.js";
import { accountsName, type Scene } from "./scene.js";

type Account = { readonly id: number; readonly turn: number };

/** The write history of a row. */
type Row = {
  turn: number;
  /** The number of the last acknowledged write. */
  acknowledged: number;
  /** The numbers of the writes that deleted the row. */
  readonly deletes: Set<number>;
  /** Writes with an indeterminate outcome, which may take effect at any time. */
  readonly doubtful: Set<number>;
  /** Writes that were rejected and had no effect. */
  readonly refused: Set<number>;
};

/** The number of write-through rows. Every eighth write to a row is a delete. */
export const throughRows = 400;
const deletedEvery = 8;
const pauseMs = 2;

export class ThroughWriters {
  readonly #scene: Scene;
  readonly #rows = Array.from({ length: throughRows }, (): Row => {
    const sets = { deletes: new Set([0]), doubtful: new Set<number>(), refused: new Set<number>() };
    return { turn: 0, acknowledged: 0, ...sets };
  });
  #isStopped = false;
  /** Counts of writes by outcome, and of reads. */
  readonly counts = { written: 0, doubtful: 0, refused: 0, read: 0 };
  /** How often writers received each error. */
  readonly errors = new Map<string, number>();
  /** Incorrect values that readers received. */
  readonly wrong: string[] = [];

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Writes and reads until {@link stop}. */
  async run(): Promise<void> {
    const { clients, cluster } = this.#scene;
    const writing = clients.map((client, at) => this.#write(client, at, clients.length));
    await Promise.all([...writing, this.#read(cluster.client), this.#read(cluster.client)]);
  }

  /** Compares the table itself with what was acknowledged. */
  async verifyTable(): Promise<void> {
    const { rows } = await this.#scene.rows.query<Account>("SELECT id, turn FROM accounts");
    const turns = new Map(rows.map((row) => [row.id, row.turn]));
    this.#rows.forEach((row, id) => {
      this.#check(id, row.acknowledged, turns.get(id), "table");
    });
  }

  async #write(client: CacheClient, first: number, step: number): Promise<void> {
    const accounts = client.namespace(accountsName, { codec: json<Account>() });
    while (!this.#isStopped) {
      const id = first + step * Math.floor((Math.random() * throughRows) / step);
      const row = this.#rows[id];
      if (row === undefined) continue;
      const turn = ++row.turn;
      const isDelete = turn % deletedEvery === 0;
      if (isDelete) row.deletes.add(turn);
      try {
        if (isDelete) await accounts.delete(`${id}`);
        else await accounts.set(`${id}`, { id, turn });
        row.acknowledged = turn;
        this.counts.written++;
      } catch (error) {
        const isRefused = error instanceof CacheError && error.outcome === "refused";
        row[isRefused ? "refused" : "doubtful"].add(turn);
        this.counts[isRefused ? "refused" : "doubtful"]++;
        const text = error instanceof CacheError ? `${error.code}: ${error.message}` : `${error}`;
        this.errors.set(text, 1 + (this.errors.get(text) ?? 0));
      }
      await delay(pauseMs);
    }
  }

  async #read(client: CacheClient): Promise<void> {
    const accounts = client.namespace(accountsName, { codec: json<Account>() });
    while (!this.#isStopped) {
      const id = Math.floor(Math.random() * throughRows);
      const acknowledged = this.#rows[id]?.acknowledged ?? 0;
      try {
        const cached = await accounts.get(`${id}`);
        this.counts.read++;
        this.#check(id, acknowledged, cached?.turn, "cache");
      } catch {
        // A read may fail while its node or all workers are dead.
      }
      await delay(pauseMs);
    }
  }

  /** @param acknowledged the last write that was acknowledged when the read began */
  #check(id: number, acknowledged: number, turn: number | undefined, where: string): void {
    const row = this.#rows[id];
    if (row === undefined) return;
    const isPossible = (one: number): boolean => {
      return !row.refused.has(one) && (one >= acknowledged || row.doubtful.has(one));
    };
    const isValid = turn === undefined ? [...row.deletes].some(isPossible) : isPossible(turn);
    if (isValid) return;
    const isRefused = turn !== undefined && row.refused.has(turn);
    const got = turn === undefined ? "no row" : `turn ${turn}${isRefused ? " (refused)" : ""}`;
    this.wrong.push(`${where}: account ${id} has ${got} after ${acknowledged} was acknowledged`);
  }
}
