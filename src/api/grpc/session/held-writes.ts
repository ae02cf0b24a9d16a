// Delays the responses to an SDK client's deletes and `insync` writes until the shard's replicas
// have acknowledged them. They are rows of parallel arrays, to avoid allocation. Writes that one
// acknowledgement completes get their responses in one frame. Hot path: `npm run bench -- sdk`.

import { pooledCopy } from "../../../base/byte-pool.js";
import { distantPast, type Instant } from "../../../base/time.js";
import type { ShardFastPath } from "../../../driver/shard/fast-path.js";
import type { Waiter } from "../../../driver/shard/held-replies.js";
import type { CacheError } from "../../../model/cache-error.js";
import type { DataReply } from "../../../model/data-request.js";
import type { Sequence, ShardId } from "../../../model/ids.js";
import type { MeteredRequests } from "../../../service/traffic/request-meter.js";
import type { ConnectedClient } from "../../admission/connected-clients.js";

/** `absent` is the result of a delete that found no item. Other writes build their own reply. */
export type WriteResult = "stored" | "deleted" | "absent" | ((sequence: Sequence) => DataReply);

export type HeldWritesDeps = {
  readonly client?: ConnectedClient | undefined;
  readonly now: () => Instant;
  readonly onAcknowledged: (
    tag: number,
    result: WriteResult,
    sequence: Sequence,
    shard: ShardFastPath,
  ) => void;
  readonly onFailed: (tag: number, error: CacheError, shard: ShardId) => void;
};

/** The sentinel tag of a row that has no waiter. */
const noTag = -1;

export class HeldWrites implements Waiter {
  /** The number of writes that the client is still waiting for. */
  pendingCount = 0;
  readonly #deps: HeldWritesDeps;
  /**
   * Parallel arrays, indexed by ticket. A row remains until its write completes, even if cancelled.
   */
  readonly #tags: number[] = [];
  readonly #results: WriteResult[] = [];
  /** For the slow log. Copying the key of every set would cost too much. */
  readonly #keys: (Uint8Array | undefined)[] = [];
  readonly #startedAt: Instant[] = [];
  readonly #shards: (ShardFastPath | undefined)[] = [];
  readonly #meters: (MeteredRequests | undefined)[] = [];
  readonly #freeTickets: number[] = [];

  constructor(deps: HeldWritesDeps) {
    this.#deps = deps;
  }

  /** Returns the ticket to give to the shard. */
  add(
    tag: number,
    result: WriteResult,
    shard: ShardFastPath,
    meter: MeteredRequests | undefined,
    startedAt: Instant,
  ): number {
    const ticket = this.#freeTickets.pop() ?? this.#tags.length;
    this.#tags[ticket] = tag;
    this.#results[ticket] = result;
    this.#keys[ticket] = undefined;
    this.#startedAt[ticket] = startedAt;
    this.#shards[ticket] = shard;
    this.#meters[ticket] = meter;
    this.pendingCount++;
    return ticket;
  }

  /** Names the write with this ticket in the slow log. */
  setKey(ticket: number, key: Uint8Array): void {
    this.#keys[ticket] = pooledCopy(key, 0, key.length);
  }

  release(sequence: Sequence, ticket: number): void {
    const shard = this.#shards[ticket];
    const result = this.#results[ticket] as WriteResult;
    const tag = this.#complete(ticket, undefined);
    if (tag === noTag || shard === undefined) return;
    this.#deps.onAcknowledged(tag, result, sequence, shard);
  }

  fail(error: CacheError, ticket: number): void {
    const shard = this.#shards[ticket];
    const tag = this.#complete(ticket, error);
    if (tag !== noTag && shard !== undefined) this.#deps.onFailed(tag, error, shard.shard);
  }

  /** Cancels a held write, freeing its tag. Returns false if no write has this tag. */
  cancel(tag: number): boolean {
    const ticket = this.#tags.indexOf(tag);
    if (ticket < 0) return false;
    this.#tags[ticket] = noTag;
    this.pendingCount--;
    return true;
  }

  /** Call this when all callers have disconnected. */
  abandon(): void {
    this.#tags.fill(noTag);
    this.pendingCount = 0;
  }

  /** Records a write's metrics, removes it, and returns its tag. */
  #complete(ticket: number, error: CacheError | undefined): number {
    const { client, now } = this.#deps;
    const ms = now() - (this.#startedAt[ticket] ?? distantPast);
    const meter = this.#meters[ticket];
    meter?.add(ms, error?.code);
    const key = this.#keys[ticket];
    this.#keys[ticket] = undefined;
    if (client?.isSlow(ms))
      client.logSlow(
        meter?.namespace || undefined,
        key ? [meter?.operation ?? "", key] : ["set"],
        ms,
      );
    const tag = this.#tags[ticket] ?? noTag;
    this.#tags[ticket] = noTag;
    // A stream may outlive the replica of a shard, and the frame of a request.
    this.#shards[ticket] = undefined;
    this.#results[ticket] = "stored";
    this.#freeTickets.push(ticket);
    if (tag !== noTag) this.pendingCount--;
    return tag;
  }
}
