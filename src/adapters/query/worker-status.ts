// Reads, for the query cache, what the change data capture (CDC) worker publishes about a database:
// its heartbeat, the tracked tables, and the WAL position up to which it has invalidated.

import { setTimeout as delay } from "node:timers/promises";
import { notAnInput } from "../../sdk/call-options.js";
import { type Cache, type CacheClient, CacheError, json } from "../../sdk/index.js";
import {
  boardKey,
  type Heartbeat,
  heartbeatKey,
  heartbeatMs,
  positionKey,
  type QueryBoard,
  queriesNamespace,
  type Watermark,
  watermarkKey,
} from "../../sdk/query-contract.js";
import { accessWarner } from "../access-errors.js";
import { type CacheSource, ItemSource, type ReloadableSource } from "../item-source.js";

/** The worker creates the namespace. */
export const queriesSource = { namespace: queriesNamespace, isCreatedElsewhere: true };

/** A near cache or a partitioned replica could return an outdated status. */
const fromPrimary = { readMode: "linearizable", timeoutMs: 1000, [notAnInput]: true } as const;
const hintTtlMs = 30_000;
const hintRenewalMs = 5000;
/** Notifications may be missing: a stream can break, and a namespace can turn them off. */
const recheckMs = 20;

type Progress = {
  /** The WAL position (LSN) up to which changes are invalidated; 0 if unknown. */
  readonly position: bigint;
  /** Resolves when a newer status may be available. */
  readonly outdated: Promise<void>;
};

/** PostgreSQL writes a position as two hexadecimal numbers: "16/B374D848". */
export function parseLsn(text: string): bigint {
  const [high = "0", low = "0"] = text.split("/");
  return (BigInt(`0x${high}`) << 32n) | BigInt(`0x${low}`);
}

export class WorkerStatus {
  /** An access error would otherwise look as if no worker were running. */
  readonly warnIfDenied = accessWarner(queriesNamespace);
  /** The latest list of tracked tables. Unless {@link isLive}, cached results may be stale. */
  board: QueryBoard | undefined;
  maxStalenessMs = 1000;
  readonly #source: ReloadableSource<unknown>;
  #database = "";
  #liveUntil = 0;
  #lastRead = {
    startedAt: 0,
    endedAt: Number.NEGATIVE_INFINITY,
    heartbeat: "present" as HeartbeatState,
  };
  #reading: Promise<void> | undefined;
  #progress: Promise<Progress> | undefined;
  /** When each hint is due for renewal. */
  readonly #hints = new Map<string, number>();

  constructor(cache: CacheSource) {
    this.#source = new ItemSource(cache, { ...queriesSource, codec: json<unknown>() });
  }

  /** Whether the worker's heartbeat is recent, so that cached results may be served. */
  get isLive(): boolean {
    return performance.now() < this.#liveUntil;
  }

  /** Whether the last read of the status failed, which says nothing about the worker. */
  get isUnknown(): boolean {
    return this.#lastRead.heartbeat === "unknown";
  }

  /** The last known heartbeat covers all commits before this `performance.now()` time. */
  get heartbeatAt(): number {
    return this.#liveUntil - this.maxStalenessMs;
  }

  /** Reads the status if that is due. Returns a promise only if the caller should await it. */
  refresh(database: string): Promise<void> | undefined {
    const hasSwitched = this.#database !== database;
    if (hasSwitched) {
      this.#database = database;
      this.board = undefined;
      this.#liveUntil = 0;
    }
    const { endedAt, heartbeat } = this.#lastRead;
    if (hasSwitched || performance.now() - endedAt > heartbeatMs) this.#reading ??= this.#read();
    return this.isLive || heartbeat === "unknown" ? undefined : this.#reading;
  }

  /** Whether there was a heartbeat at some time after `since`. Without one, no hits are served. */
  async heartbeatSince(since: number): Promise<HeartbeatState> {
    await this.refresh(this.#database);
    if (this.isLive) return "present";
    while (this.#lastRead.heartbeat === "absent" && this.#lastRead.startedAt < since) {
      this.#reading ??= this.#read();
      await this.#reading;
    }
    return this.#lastRead.heartbeat;
  }

  /** All waiting writers share one read for each update of the position. */
  progress(): Promise<Progress> {
    this.#progress ??= this.#readProgress(positionKey(this.#database));
    return this.#progress;
  }

  /** The current watermark of the worker with this epoch; undefined if unknown. */
  async watermark(epoch: string): Promise<bigint | undefined> {
    const item = await this.#get(watermarkKey(this.#database)).catch(() => undefined);
    const watermark = item as Watermark | undefined;
    return watermark?.epoch === epoch ? parseLsn(watermark.position) : undefined;
  }

  /** Renews a key that signals application demand to the worker. */
  renewHint(key: string, now: number): void {
    if (now < (this.#hints.get(key) ?? 0)) return;
    this.#hints.set(key, now + hintRenewalMs);
    this.#source
      .reloadables()
      .then((items) => items.store(key, true, { ttl: hintTtlMs }))
      .catch(() => undefined);
  }

  async #readProgress(key: string): Promise<Progress> {
    const cache: (Cache & Partial<Pick<CacheClient, "nextChange">>) | undefined = await this.#source
      .cache()
      .catch(() => undefined);
    // Watching starts before the read, so that no update falls between them.
    const changed =
      cache?.nextChange?.(queriesNamespace, key, recheckMs) ??
      delay(recheckMs, undefined, { ref: false });
    const position = await this.#get(key)
      .then((text) => parseLsn(`${text ?? "0/0"}`))
      .catch(() => 0n);
    const outdated = changed.then(() => {
      this.#progress = undefined;
    });
    return { position, outdated };
  }

  async #get(key: string): Promise<unknown> {
    return (await this.#source.reloadables()).get(key, fromPrimary);
  }

  async #read(): Promise<void> {
    const startedAt = performance.now();
    // After an error, the last heartbeat stays valid until it expires.
    const heartbeat = await this.#readHeartbeat(this.#database).catch((error): HeartbeatState => {
      this.warnIfDenied(error);
      const isMissing = error instanceof CacheError && error.code === "UNKNOWN_NAMESPACE";
      return isMissing ? "absent" : "unknown";
    });
    this.#lastRead = { startedAt, endedAt: performance.now(), heartbeat };
    this.#reading = undefined;
  }

  async #readHeartbeat(database: string): Promise<HeartbeatState> {
    const items = await this.#source.reloadables();
    const requestedAt = performance.now();
    const options = { ...fromPrimary, timeoutMs: Math.max(1000, this.maxStalenessMs) };
    const lookup = await items.lookup(heartbeatKey(database), options);
    if (lookup.status !== "HIT") return "absent";
    const { board: id, maxStalenessMs } = lookup.value as Heartbeat;
    this.maxStalenessMs = maxStalenessMs;
    let { board } = this;
    if (id !== null && id !== board?.id) {
      board = (await items.get(boardKey(database), options)) as QueryBoard | undefined;
    }
    if (board?.id === id && database === this.#database) {
      this.board = board;
      this.#liveUntil = requestedAt + (lookup.ttlMs ?? 0);
    }
    return "present";
  }
}

/** `unknown` means that the cache cannot be reached. */
type HeartbeatState = "present" | "absent" | "unknown";
