// Briefly caches hot key responses from remote primaries. Clients spread such reads over all nodes,
// and a node without a replica would otherwise forward every one.

import { toHex } from "../base/bytes.js";
import type { Instant } from "../base/time.js";
import type { GetReply, GetRequest } from "../model/data-request.js";
import { limits } from "../model/limits.js";
import type { Shard } from "../model/shard-map.js";
import type { Clock } from "../ports/clock.js";

type Reply = {
  readonly reply: GetReply;
  /** The request time on both clocks, since the monotonic clock may stop during suspension. */
  readonly requestedAt: Instant;
  readonly sentWall: number;
};

/** A safety margin for clock drift. */
const driftShare = 0.98;
/** Longer keys are not cached: hot keys are short, and hex encoding doubles their size. */
const keyBytesMax = 1024;

export class HotReadCache {
  readonly #clock: Clock;
  /** Responses by namespace and key, oldest first. */
  readonly #responses = new Map<string, Reply>();
  #bytes = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the cached response, if it is fresh enough for the read. */
  find(request: GetRequest, shard: Shard, self: string): GetReply | undefined {
    const allowed = allowedMs(request);
    if (this.#responses.size === 0 || allowed === undefined || request.near) return undefined;
    if (shard.primary === undefined || shard.primary.node === self) return undefined;
    const response = this.#responses.get(cacheKeyOf(request));
    if (response === undefined || response.reply.fence.epoch !== shard.epoch) return undefined;
    const { reply, requestedAt, sentWall } = response;
    // The client may have written the key since.
    if ((request.atLeast ?? 0) > reply.fence.sequence) return undefined;
    const age = Math.max(this.#clock.now() - requestedAt, this.#clock.wall() - sentWall);
    const { ttlMs } = reply;
    // ⚑ cached-read-is-recent
    if (age > allowed || (ttlMs !== undefined && age >= ttlMs)) return undefined;
    const rounded = Math.ceil(age);
    return {
      ...reply,
      ttlMs: ttlMs === undefined ? undefined : Math.max(1, ttlMs - rounded),
      ageMs: reply.ageMs + Math.floor(age),
      servedBy: { node: self as GetReply["servedBy"]["node"], role: "backup", lagMs: rounded },
    };
  }

  /** Caches the primary's response. @param requested timestamps taken before the request */
  store(request: GetRequest, reply: GetReply, requested: Omit<Reply, "reply">): void {
    if (allowedMs(request) === undefined || reply.servedBy.role !== "primary") return;
    if (reply.status !== "HIT" || request.key.length > keyBytesMax) return;
    const name = cacheKeyOf(request);
    this.#evict(name);
    this.#responses.set(name, { reply: { ...reply, near: undefined }, ...requested });
    this.#bytes += reply.value.length;
    const { rememberedReadsMax, rememberedReadBytesMax } = limits;
    for (const oldest of this.#responses.keys()) {
      const isFull = this.#responses.size > rememberedReadsMax;
      if (!isFull && this.#bytes <= rememberedReadBytesMax) break;
      this.#evict(oldest);
    }
  }

  #evict(name: string): void {
    const response = this.#responses.get(name);
    if (response === undefined) return;
    this.#responses.delete(name);
    this.#bytes -= response.reply.value.length;
  }
}

/** The allowed staleness in milliseconds; undefined if the read specifies none. */
function allowedMs({ readMode, maxStalenessMs }: GetRequest): number | undefined {
  if (readMode !== "bounded" || maxStalenessMs === undefined) return undefined;
  return maxStalenessMs * driftShare;
}

function cacheKeyOf({ namespace, key }: GetRequest): string {
  return `${toHex(key)} ${namespace}`;
}
