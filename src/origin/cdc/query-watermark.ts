// Publishes the watermark, against which applications check results from standbys. It may be absent
// at any time, but must never be lower than a commit whose invalidation has begun.

import { type LogPosition, positionText } from "../../changes/log-position.js";
import { CacheError } from "../../model/cache-error.js";
import type { NamespaceClient } from "../../sdk/namespace-client.js";
import type { Watermark } from "../../sdk/query-board.js";

export type QueryWatermarkParts = {
  readonly items: Pick<NamespaceClient<unknown>, "set">;
  readonly key: string;
  readonly epoch: string;
  /** Without readers on standbys, the item stays blank, which saves each write a round trip. */
  readonly isNeeded: () => boolean;
  /** Invalidates the key, with retries. */
  readonly remove: () => Promise<void>;
  readonly signal: AbortSignal;
};

/** A failover must not bring back an earlier value. */
const replicated = { writeConcern: "insync", ttl: "1d", timeoutMs: 1000 } as const;

export class QueryWatermark {
  readonly #parts: QueryWatermarkParts;
  #wanted: LogPosition = 0n;
  #covered: LogPosition = 0n;
  /** The version of the item, if this worker wrote it last. */
  #version: number | undefined;
  #isBlank = false;
  #writing: Promise<void> | undefined;

  constructor(parts: QueryWatermarkParts) {
    this.#parts = parts;
  }

  /** Resolves once a lower watermark can no longer be read. */
  async raise(position: LogPosition): Promise<void> {
    if (position > this.#wanted) this.#wanted = position;
    while (!this.#isBlank && this.#covered < position) await this.renew();
  }

  /** Call regularly, since the item may be evicted. */
  renew(): Promise<void> {
    this.#writing ??= this.#write(this.#wanted).finally(() => {
      this.#writing = undefined;
    });
    return this.#writing;
  }

  async #write(position: LogPosition): Promise<void> {
    const isNeeded = this.#parts.isNeeded();
    if (this.#isBlank && !isNeeded) return;
    this.#isBlank = false;
    const isSafe = await (isNeeded ? this.#store(position) : this.#blank().then(() => true)).catch(
      (error) => error instanceof CacheError && error.code === "UNKNOWN_NAMESPACE",
    );
    // A full namespace rejects writes, which must not stop invalidations.
    if (!isSafe) await this.#parts.remove();
    this.#covered = position;
    this.#isBlank = !isNeeded;
  }

  /** Returns the item's version. */
  async #blank(): Promise<number> {
    const { items, key, signal } = this.#parts;
    return (await items.set(key, {}, { signal, ...replicated })).version;
  }

  /** Positions are written conditionally, because a write that timed out may still arrive. */
  async #store(position: LogPosition): Promise<boolean> {
    const { items, key, epoch, signal } = this.#parts;
    const [options, known] = [{ signal, ...replicated }, this.#version];
    this.#version = undefined;
    const ifVersion = known ?? (await this.#blank());
    const watermark: Watermark = { epoch, position: positionText(position) };
    const { stored, version } = await items.set(key, watermark, { ifVersion, ...options });
    if (stored) this.#version = version;
    return stored || (known !== undefined && this.#store(position));
  }
}
