// Requests that wait for a serving owner of their shard, limited in number, size and time.

import type { Instant } from "../base/time.js";
import { valueBytesOf } from "../model/data-request.js";
import type { ShardId } from "../model/ids.js";
import { limits } from "../model/limits.js";
import type { RequestContext } from "./request-context.js";

/** The waiting requests of one node, by shard; `undefined` = before there are shards. */
export class Parking {
  readonly #byShard = new Map<ShardId | undefined, RequestContext[]>();
  #length = 0;
  #bytes = 0;

  get length(): number {
    return this.#length;
  }

  has(shard: ShardId): boolean {
    return this.#byShard.has(shard);
  }

  /** Parks a request. Returns false when too many wait. */
  add(ongoing: RequestContext, shard: ShardId | undefined): boolean {
    const bytes = valueBytesOf(ongoing.request);
    if (this.#length >= limits.parkedRequestsMax) return false;
    if (this.#length > 0 && this.#bytes + bytes > limits.parkedBytesMax) return false;
    const waiting = this.#byShard.get(shard);
    if (waiting === undefined) this.#byShard.set(shard, [ongoing]);
    else waiting.push(ongoing);
    this.#length++;
    this.#bytes += bytes;
    return true;
  }

  /**
   * Removes and returns up to `max` requests of `open` shards that are `ready`, in order. Requests
   * of other shards are not even looked at.
   */
  take(
    open: (shard: ShardId | undefined) => boolean,
    ready: (ongoing: RequestContext, shard: ShardId | undefined) => boolean = () => true,
    max = Number.POSITIVE_INFINITY,
  ): RequestContext[] {
    return this.#takeWhere(open, ready, max);
  }

  /** Removes and returns all requests that have waited too long. */
  expired(now: Instant): RequestContext[] {
    return this.#takeWhere(
      () => true,
      (ongoing) => ongoing.ownerDeadline <= now,
      Number.POSITIVE_INFINITY,
    );
  }

  #takeWhere(
    open: (shard: ShardId | undefined) => boolean,
    wanted: (ongoing: RequestContext, shard: ShardId | undefined) => boolean,
    max: number,
  ): RequestContext[] {
    const taken: RequestContext[] = [];
    for (const [shard, waiting] of this.#byShard) {
      if (taken.length >= max) break;
      if (!open(shard)) continue;
      const rest: RequestContext[] = [];
      for (const ongoing of waiting) {
        (taken.length < max && wanted(ongoing, shard) ? taken : rest).push(ongoing);
      }
      if (rest.length === 0) this.#byShard.delete(shard);
      else if (rest.length < waiting.length) this.#byShard.set(shard, rest);
    }
    this.#length -= taken.length;
    for (const ongoing of taken) this.#bytes -= valueBytesOf(ongoing.request);
    return taken;
  }
}
