// The temporary keys under which an import builds large collections. Their TTL is a lease that the
// import renews, so those of an interrupted import expire soon. No import deletes another's.

import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { concatBytes } from "../../base/bytes.js";
import { slotOf, tagOf } from "../../model/slot.js";
import { errorTextOf } from "../../protocol/resp/reply-parser.js";
import { isUnfinishedCopy } from "../../redis/rdb/unfinished-copy.js";
import type { Command } from "./connection.js";
import type { RedisServer, RunOptions } from "./redis-server.js";

/** Longer than an import retries while the cluster is unavailable. */
export const leaseMs = 30_000;
export const renewalMs = 1000;
/** The time allowed for freeing the memory of an expired collection. */
const reclaimMs = 5000;
const pollMs = 250;

/** A temporary key name in the same slot. */
export function tempKeyOf(key: Uint8Array): Uint8Array {
  const tag = Uint8Array.of(0x7b, ...tagOf(slotOf(key)), 0x7d);
  return concatBytes([tag, Buffer.from(`import:${randomUUID()}`)]);
}

/** Repeats the writes that find a namespace full, once abandoned temporary keys have expired. */
export class RoomAwaitingWriter {
  readonly #server: RedisServer;
  readonly #onWait: () => void;
  #expiry: Promise<void> | undefined;
  /** For a write that began after this time, the namespace is really full. */
  #retryUntil = Number.POSITIVE_INFINITY;

  constructor(server: RedisServer, onWait: () => void) {
    this.#server = server;
    this.#onWait = onWait;
  }

  /** See {@link RedisServer.run}. */
  async run(
    key: Uint8Array,
    commands: readonly Command[],
    options?: RunOptions,
  ): Promise<readonly Uint8Array[]> {
    for (;;) {
      const startedAt = performance.now();
      const replies = await this.#server.run(key, commands, options);
      const isRefused = replies.every((reply) => errorTextOf(reply)?.startsWith("OOM "));
      if (!isRefused || startedAt > this.#retryUntil) return replies;
      // The search scans the namespace, so it runs only once.
      this.#expiry ??= this.#awaitExpiry().catch((error: unknown) => {
        this.#expiry = undefined;
        throw error;
      });
      await this.#expiry;
      await delay(pollMs);
    }
  }

  async #awaitExpiry(): Promise<void> {
    const keys = await this.#findKeys();
    let isAnnounced = false;
    const onAbandoned = (): void => {
      if (!isAnnounced) this.#onWait();
      isAnnounced = true;
    };
    const expired = await Promise.all(keys.map((key) => this.#expires(key, onAbandoned)));
    this.#retryUntil = performance.now() + (expired.includes(true) ? reclaimMs : 0);
  }

  async #findKeys(): Promise<Uint8Array[]> {
    const keys: Uint8Array[] = [];
    let cursor = 0n;
    do {
      const page = await this.#server.scan(cursor, "MATCH", "{*}import:*", "COUNT", 10_000);
      keys.push(...page.keys.filter(isUnfinishedCopy));
      cursor = page.cursor;
    } while (cursor !== 0n);
    return keys;
  }

  /** Waits until the key is gone (true), or proves to be renewed or not to be a lease (false). */
  async #expires(key: Uint8Array, onAbandoned: () => void): Promise<boolean> {
    const deadline = performance.now() + leaseMs + reclaimMs;
    for (let previous = leaseMs; performance.now() < deadline; await delay(pollMs)) {
      const ttlMs = Number(await this.#server.call(key, "PTTL", key));
      if (ttlMs < 0 || ttlMs > previous) return ttlMs === -2;
      if (ttlMs < leaseMs - 3 * renewalMs) onAbandoned();
      previous = ttlMs;
    }
    return false;
  }
}
