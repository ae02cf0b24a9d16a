// Publishes the list of tracked tables (the board) and the heartbeat that allows applications to
// serve cached queries. The worker notes the time and the end of the WAL, waits until it has
// invalidated that far, and then publishes a heartbeat that expires `max_staleness` after the noted
// time. A worker that is behind therefore publishes nothing, just like a dead one.

import { setTimeout as delay } from "node:timers/promises";
import { type LogPosition, parseLsn } from "../../../core/changes/log-position.js";
import { CacheError } from "../../../model/cache-error.js";
import {
  boardKey,
  flushWalQuery,
  type Heartbeat,
  heartbeatKey,
  heartbeatMs,
  type QueryBoard,
  walEndQuery,
} from "../../../sdk/query-contract.js";
import type { ReloadableClient } from "../../../sdk/reloadable-client.js";
import type { Database } from "../../postgres/database.js";

export type QueryHeartbeatDeps = {
  readonly database: Pick<Database, "rows">;
  readonly databaseId: string;
  readonly items: ReloadableClient<unknown>;
  readonly maxStalenessMs: number;
  /** Undefined while a schema change is being handled. */
  readonly board: () => QueryBoard | undefined;
  readonly invalidated: () => LogPosition;
  /** Awaited before readers may use a board with other contents. */
  readonly onNewBoard?: (board: QueryBoard) => Promise<void>;
  /** Rejects if the board must not be published. */
  readonly claim?: (board: QueryBoard) => Promise<void>;
  readonly createNamespace: () => Promise<unknown>;
  /** Called after each attempt; with undefined if it succeeded. */
  readonly onError: (error: unknown) => void;
  readonly signal: AbortSignal;
};

export const boardTtlMs = 3000;
const boardRenewalMs = 1500;
/** Readers of a replica see only what it has replayed, however far the primary is ahead. */
export const visibleEndQuery = `SELECT pg_is_in_recovery() AS "isReplica",
  CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn()::text
  ELSE (${walEndQuery}) END AS at`;
const pollMs = 10;
const flushAfterMs = 50;
/** Overrides the namespace's settings, which are meant for results. */
const exactTtl = { ttlJitterPct: 0, grace: 0 };

export class QueryHeartbeat {
  readonly #deps: QueryHeartbeatDeps;
  #publishedId: string | undefined;
  #renewAt = 0;

  constructor(deps: QueryHeartbeatDeps) {
    this.#deps = deps;
  }

  /** Runs until the signal is aborted. Never rejects. */
  async run(): Promise<void> {
    const { signal, board, onError } = this.#deps;
    while (!signal.aborted) {
      const isReady = board() !== undefined;
      const next = delay(isReady ? heartbeatMs : pollMs, undefined, { ref: false });
      try {
        if (isReady && (await this.#sendHeartbeat()) === "announced") await this.#sendHeartbeat();
        onError(undefined);
      } catch (error) {
        if (!signal.aborted) onError(error);
      }
      await next;
    }
  }

  async #sendHeartbeat(): Promise<"announced" | undefined> {
    const { items, databaseId, maxStalenessMs, signal } = this.#deps;
    const expiresAt = performance.now() + maxStalenessMs;
    const board = (await this.#catchUp(expiresAt)) ? this.#deps.board() : undefined;
    if (board === undefined) return undefined;
    await this.#publish(board);
    const ttl = Math.floor(expiresAt - performance.now());
    if (ttl <= 0) return undefined;
    const key = heartbeatKey(databaseId);
    const heartbeat: Heartbeat = { board: board.id, maxStalenessMs };
    const options = { ttl: `${ttl}ms`, timeoutMs: maxStalenessMs, signal, ...exactTtl };
    if ((await items.store(key, heartbeat, { ifPresent: true, ...options })).stored)
      return undefined;
    // Writers do not wait while there is no heartbeat. So readers may only rely on a WAL position
    // that was noted after writers could see one again.
    await items.store(key, { ...heartbeat, board: null }, options);
    return "announced";
  }

  /** Whether everything committed before this call was invalidated by the deadline. */
  async #catchUp(deadline: number): Promise<boolean> {
    const { database, invalidated, signal } = this.#deps;
    const [row] = await database.rows<{ at: string; isReplica: boolean }>(visibleEndQuery);
    if (row === undefined) return false;
    const end = parseLsn(row.at);
    let flushAt = row.isReplica ? deadline : performance.now() + flushAfterMs;
    while (invalidated() < end) {
      if (performance.now() >= deadline) return false;
      if (performance.now() >= flushAt) {
        flushAt = deadline;
        // Without the privilege for it, the next commit flushes the WAL.
        await database.rows(flushWalQuery("worker"), [row.at]).catch(() => undefined);
      }
      await delay(pollMs, undefined, { signal });
    }
    return true;
  }

  async #publish(board: QueryBoard): Promise<void> {
    const { items, databaseId, createNamespace, signal } = this.#deps;
    if (board.id === this.#publishedId && performance.now() < this.#renewAt) return;
    const key = boardKey(databaseId);
    const options = { ttl: `${Math.max(boardTtlMs, this.#deps.maxStalenessMs)}ms`, signal };
    const write = async (): Promise<void> => {
      await this.#deps.claim?.(board);
      await items.store(key, board, { ...options, ...exactTtl });
    };
    const isNew = board.id !== this.#publishedId;
    this.#publishedId = undefined;
    try {
      await write();
    } catch (error) {
      if (!(error instanceof CacheError) || error.code !== "UNKNOWN_NAMESPACE") throw error;
      await createNamespace();
      await write();
    }
    if (isNew) await this.#deps.onNewBoard?.(board);
    this.#publishedId = board.id;
    this.#renewAt = performance.now() + boardRenewalMs;
  }
}
