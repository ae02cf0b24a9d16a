// Publishes the WAL position (the watermark) that a database replica must have replayed before
// query results from it may be cached. It may be absent at any time, but must never be lower than a
// commit whose invalidation has begun.

import { formatLsn, type LogPosition } from "../../../core/changes/log-position.js";
import { CacheError } from "../../../model/cache-error.js";
import type { Watermark } from "../../../sdk/query-contract.js";
import type { ReloadableClient } from "../../../sdk/reloadable-client.js";

export type QueryWatermarkDeps = {
  readonly items: Pick<ReloadableClient<unknown>, "store">;
  readonly key: string;
  readonly epoch: string;
  /** Without readers on replicas, the item stays blank, which saves each write a round trip. */
  readonly isNeeded: () => boolean;
  /** Invalidates the key, with retries. */
  readonly remove: () => Promise<void>;
  readonly signal: AbortSignal;
};

/** A failover must not bring back an earlier value. */
const writeOptions = { writeConcern: "insync", ttl: "1d", timeoutMs: 1000 } as const;

export class QueryWatermark {
  readonly #deps: QueryWatermarkDeps;
  #target: LogPosition = 0n;
  #published: LogPosition = 0n;
  /** The version of the item, if this worker wrote it last. */
  #version: number | undefined;
  #isBlank = false;
  #writing: Promise<void> | undefined;

  constructor(deps: QueryWatermarkDeps) {
    this.#deps = deps;
  }

  /** Resolves once a lower watermark can no longer be read. */
  async raise(position: LogPosition): Promise<void> {
    if (position > this.#target) this.#target = position;
    while (!this.#isBlank && this.#published < position) await this.renew();
  }

  /** Call regularly, since the item may be evicted. */
  renew(): Promise<void> {
    this.#writing ??= this.#write(this.#target).finally(() => {
      this.#writing = undefined;
    });
    return this.#writing;
  }

  async #write(position: LogPosition): Promise<void> {
    const isNeeded = this.#deps.isNeeded();
    if (this.#isBlank && !isNeeded) return;
    this.#isBlank = false;
    const isSafe = await (isNeeded
      ? this.#store(position)
      : this.#writeBlank().then(() => true)
    ).catch((error) => error instanceof CacheError && error.code === "UNKNOWN_NAMESPACE");
    // A full namespace rejects writes, which must not stop invalidations.
    if (!isSafe) await this.#deps.remove();
    this.#published = position;
    this.#isBlank = !isNeeded;
  }

  /** Returns the item's version. */
  async #writeBlank(): Promise<number> {
    const { items, key, signal } = this.#deps;
    return (await items.store(key, {}, { signal, ...writeOptions })).version;
  }

  /** Positions are written conditionally, because a write that timed out may still arrive. */
  async #store(position: LogPosition): Promise<boolean> {
    const { items, key, epoch, signal } = this.#deps;
    const [options, lastVersion] = [{ signal, ...writeOptions }, this.#version];
    this.#version = undefined;
    const ifVersion = lastVersion ?? (await this.#writeBlank());
    const watermark: Watermark = { epoch, position: formatLsn(position) };
    const { stored, version } = await items.store(key, watermark, { ifVersion, ...options });
    if (stored) this.#version = version;
    return stored || (lastVersion !== undefined && this.#store(position));
  }
}
