// The change data capture worker's side of query caching: turns changes into invalidations, and
// publishes its progress, as a heartbeat for readers and a WAL position for writers.

import { setTimeout as delay } from "node:timers/promises";
import type { ChangeFeed } from "../../../core/changes/change-feed.js";
import { formatLsn, type LogPosition, parseLsn } from "../../../core/changes/log-position.js";
import { Targets } from "../../../core/changes/targets.js";
import type { CacheClient } from "../../../sdk/cache-client.js";
import { json } from "../../../sdk/codec.js";
import {
  type QueryBoard as Board,
  databaseIdQuery,
  heartbeatKey,
  positionKey,
  queriesNamespace,
  readersKey,
  replicaReadersKey,
  tableWideTags,
  watermarkKey,
  writersKey,
} from "../../../sdk/query-contract.js";
import { type ReloadableClient, reloadableClient } from "../../../sdk/reloadable-client.js";
import { type Database, describeDbError } from "../../postgres/database.js";
import type { OriginSettings } from "../origin-options.js";
import { NearConfirmation } from "./near-confirmation.js";
import { afterQueries } from "./queries-first.js";
import { QueryBoard, tableOfFeedNamespace } from "./query-board.js";
import { boardTtlMs, QueryHeartbeat, visibleEndQuery } from "./query-heartbeat.js";
import { QueryWatermark } from "./query-watermark.js";
import { claimDatabaseId, DatabaseIdTaken } from "./server-claim.js";
import { UnreadTables } from "./unread-tables.js";

export type QueryInvalidatorDeps = {
  readonly settings: Pick<OriginSettings, "queries" | "replicas" | "maxStalenessMs">;
  readonly database: Database;
  readonly client: CacheClient;
  readonly invalidate: (targets: Targets, signal: AbortSignal) => Promise<void>;
  /** Counts tags that were invalidated without `invalidate`. */
  readonly onInvalidated: (tags: number) => void;
  /** Reports a problem by its subject; undefined means resolved. */
  readonly onWaiting: (subject: string, reason: string | undefined) => void;
};

const pollIntervalMs = 1000;
/**
 * Unrelated WAL advances the position too. While no writer waits, it is published at this interval.
 */
const idleIntervalMs = 200;

export class QueryInvalidator implements Disposable {
  readonly board: QueryBoard;
  readonly #deps: QueryInvalidatorDeps;
  readonly #databaseId: string;
  readonly #items: ReloadableClient<unknown>;
  readonly #unreadTables: UnreadTables;
  readonly #near: NearConfirmation;
  readonly #watermark: QueryWatermark;
  readonly #abort = new AbortController();
  /** The WAL position up to which the in-sync replicas have applied all invalidations. */
  #invalidated: LogPosition = 0n;
  /** The position up to which near caches have applied them too. */
  #confirmed: LogPosition = 0n;
  #published: LogPosition = 0n;
  #publishedAt = 0;
  #tagsSent: Promise<void> = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;
  #isStarted = false;
  #hasTakenOver = false;
  #isPublishing = false;
  /** Until this time, a writer may be waiting whose hint has not been read yet. */
  #urgentUntil = 0;
  #hasWriters = false;
  #hasReplicaReaders = false;
  #hasReplicas = false;
  /** The server for which this worker has claimed the database ID. */
  #server: string | undefined;
  #isDisplaced = false;

  private constructor(deps: QueryInvalidatorDeps, id: string) {
    const { client, settings } = deps;
    const { signal } = this.#abort;
    this.#deps = deps;
    this.#databaseId = id;
    this.#items = reloadableClient(client.namespace(queriesNamespace, { codec: json<unknown>() }));
    // A heartbeat's TTL starts when it arrives, which may take another `max_staleness`.
    this.#unreadTables = new UnreadTables(Math.max(boardTtlMs, 2 * settings.maxStalenessMs));
    this.board = new QueryBoard({ ...deps, databaseId: id, unread: this.#unreadTables });
    const key = watermarkKey(id);
    const remove = (): Promise<void> => {
      const targets = new Targets();
      targets.addKey(queriesNamespace, key);
      return deps.invalidate(targets, signal);
    };
    const isNeeded = (): boolean => this.#hasReplicaReaders || this.#hasReplicas;
    const { epoch } = this.board;
    this.#watermark = new QueryWatermark({
      items: this.#items,
      key,
      epoch,
      isNeeded,
      remove,
      signal,
    });
    this.#near = new NearConfirmation({
      invalidate: (tags, timeoutMs) =>
        this.#items.invalidateTags(tags, { wait: "all", local: true, timeoutMs, signal }),
      fencedNodes: () =>
        [...client.map.nodes].flatMap(([node, { state }]) => (state === "FENCED" ? node : [])),
      onConfirmed: (position) => this.#confirm(position),
      signal,
    });
  }

  /** Returns undefined if query caching is not configured. */
  static async open(deps: QueryInvalidatorDeps): Promise<QueryInvalidator | undefined> {
    if (deps.settings.queries === undefined) return undefined;
    const [row] = await deps.database.rows<Record<string, string>>(databaseIdQuery);
    return new QueryInvalidator(deps, Object.values(row ?? {})[0] ?? "");
  }

  /**
   * Sends a batch of the feed. Changes to paused tables are dropped only here, once they are
   * visible, so a result that is loaded after the pause includes them.
   * @param end a position after all its commits
   */
  async send(batch: Targets, end: LogPosition, signal: AbortSignal): Promise<void> {
    const [mapped, tags] = [new Targets(), [] as string[]];
    for (const [namespace, targets] of batch.entries()) {
      const table = tableOfFeedNamespace(namespace);
      if (table === undefined) mapped.addEntry(namespace, targets);
      else if (this.#unreadTables.recordChange(table)) {
        tags.push(...(targets.isWhole ? tableWideTags(this.#databaseId, table) : targets.tags));
      }
    }
    // An earlier batch may have the queries of the same transaction.
    const sent = Promise.all([this.#tagsSent, this.#sendTags(tags, end, signal)]).then(
      () => undefined,
    );
    this.#tagsSent = sent.catch(() => undefined);
    if (mapped.size === 0) return sent;
    const applied = sent.then(() => this.#near.awaitApplied());
    await afterQueries(applied, () => this.#deps.invalidate(mapped, signal));
  }

  /** Invalidates what a schema change or a gap in the WAL may have affected. */
  async clear(suspect: Targets, send: (targets: Targets) => Promise<void>): Promise<void> {
    await this.#raiseWatermark();
    const [mapped, queries] = [new Targets(), new Targets()];
    for (const [namespace, targets] of suspect.entries()) {
      (namespace === queriesNamespace ? queries : mapped).addEntry(namespace, targets);
    }
    if (mapped.size === 0 || queries.size === 0) return send(suspect);
    await afterQueries(send(queries), () => send(mapped));
  }

  /**
   * Raises the watermark to the end of the WAL, for changes that no batch covers: schema changes,
   * changes to paused tables, and those before this worker started.
   */
  async #raiseWatermark(): Promise<void> {
    const [row] = await this.#deps.database.rows<{ at: string }>(visibleEndQuery);
    await this.#watermark.raise(parseLsn(`${row?.at}`));
  }

  /** Call whenever the feed may have advanced. Only the worker that holds the slot has one. */
  onAdvance(feed: ChangeFeed): void {
    if (!this.#isStarted) this.#start();
    this.#invalidated = feed.invalidated;
    if (this.#hasTakenOver) this.#near.onInvalidated(feed.invalidated);
  }

  [Symbol.dispose](): void {
    this.#abort.abort();
  }

  #start(): void {
    const { database, client, settings, onWaiting } = this.#deps;
    this.#isStarted = true;
    void this.#pollReadersLoop();
    void new QueryHeartbeat({
      database,
      databaseId: this.#databaseId,
      items: this.#items,
      maxStalenessMs: settings.maxStalenessMs,
      board: () => this.board.current(),
      invalidated: () => this.#invalidated,
      onNewBoard: (board) => this.#prepareFor(board),
      claim: ({ server }) => this.#claim(server),
      createNamespace: () => client.admin.createNamespace(queriesNamespace, {}),
      onError: (error) => {
        const reason = `query caching is unavailable: ${describeDbError(error)}`;
        onWaiting("heartbeat", error === undefined ? undefined : reason);
      },
      signal: this.#abort.signal,
    }).run();
  }

  async #claim(server: string | undefined): Promise<void> {
    try {
      await claimDatabaseId(this.#items, this.#databaseId, server, this.#abort.signal);
      this.#server = server;
      this.#isDisplaced = false;
    } catch (error) {
      this.#isDisplaced ||= error instanceof DatabaseIdTaken;
      throw error;
    }
  }

  async #prepareFor({ tables, hasReplicas }: Board): Promise<void> {
    this.#hasReplicas = hasReplicas;
    const { signal } = this.#abort;
    await this.#raiseWatermark();
    // The namespace may not have existed before.
    await this.#watermark.renew();
    if (this.#hasTakenOver) return;
    // Readers may still use the last worker's results, and changes had no column tags until the
    // board was built. So writers get no position before those results are gone.
    const options = { readMode: "linearizable", signal } as const;
    if ((await this.#items.get(heartbeatKey(this.#databaseId), options)) !== undefined) {
      const tracked = Object.keys(tables).filter((name) => typeof tables[name] === "object");
      const tags = tracked.flatMap((table) => tableWideTags(this.#databaseId, table));
      await this.#sendTags(tags, this.#invalidated, signal);
    }
    this.#hasTakenOver = true;
    this.#near.onInvalidated(this.#invalidated);
  }

  async #sendTags(tags: readonly string[], end: LogPosition, signal: AbortSignal): Promise<void> {
    if (tags.length === 0) return;
    await this.#watermark.raise(end);
    const targets = new Targets();
    await this.#near.send(tags, () => {
      for (const tag of tags) targets.addTag(queriesNamespace, tag);
      return this.#deps.invalidate(targets, signal);
    });
    if (targets.size === 0) this.#deps.onInvalidated(tags.length);
    this.#urgentUntil = performance.now() + idleIntervalMs;
  }

  async #pollReadersLoop(): Promise<void> {
    const { signal } = this.#abort;
    while (!signal.aborted) {
      // The heartbeat reports an unavailable cache.
      await this.#pollReaders().catch(() => undefined);
      await delay(pollIntervalMs, undefined, { ref: false });
    }
  }

  async #pollReaders(): Promise<void> {
    const { signal } = this.#abort;
    // A worker that is behind publishes no board, but must not lose its claim to a clone.
    if (this.#server !== undefined) await this.#claim(this.#server);
    // The last update may have failed or been evicted, with no change after it.
    this.#published = 0n;
    void this.#publishPosition();
    const tables = this.#unreadTables.candidates();
    const keys = [
      writersKey(this.#databaseId),
      replicaReadersKey(this.#databaseId),
      ...tables.map((table) => readersKey(this.#databaseId, table)),
    ];
    const [writers, replicaReaders, ...readers] = await this.#items.getMany(keys, { signal });
    this.#hasWriters = writers !== undefined;
    this.#hasReplicaReaders = replicaReaders !== undefined;
    this.#watermark.renew().catch(() => undefined);
    const unread = new Set(tables.filter((_table, at) => readers[at] === undefined));
    const changed = this.#unreadTables.updateStates(unread, performance.now());
    if (changed.length > 0) this.board.onStatesChanged();
    // Frees the memory of results that will never be used again.
    const paused = changed.filter((table) => this.#unreadTables.stateOf(table) === "paused");
    const tags = paused.flatMap((table) => tableWideTags(this.#databaseId, table));
    if (tags.length > 0) await this.#items.invalidateTags(tags, { local: true, signal });
  }

  #confirm(position: LogPosition): void {
    this.#confirmed = position;
    void this.#publishPosition();
  }

  async #publishPosition(): Promise<void> {
    const { signal } = this.#abort;
    if (this.#isPublishing || signal.aborted || this.#isDisplaced) return;
    if (this.#published >= this.#confirmed) return;
    const now = performance.now();
    const isAwaited = this.#hasWriters || now < this.#urgentUntil;
    const waitMs = isAwaited ? 0 : this.#publishedAt + idleIntervalMs - now;
    clearTimeout(this.#timer);
    if (waitMs > 0) {
      this.#timer = setTimeout(() => void this.#publishPosition(), waitMs).unref();
      return;
    }
    this.#isPublishing = true;
    this.#published = this.#confirmed;
    this.#publishedAt = performance.now();
    const [key, value] = [positionKey(this.#databaseId), formatLsn(this.#confirmed)];
    await this.#items.store(key, value, { ttl: "1d", signal }).catch(() => undefined);
    this.#isPublishing = false;
    void this.#publishPosition();
  }
}
