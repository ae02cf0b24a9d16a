// Briefly caches hot key responses from remote primaries. Clients spread such reads over all nodes,
// and a node without a replica would otherwise forward every one.

import { toHex } from "../base/bytes.js";
import type { Instant } from "../base/time.js";
import type { GetReply, GetRequest } from "../model/data-request.js";
import { limits } from "../model/limits.js";
import type { Shard } from "../model/shard-map.js";
import type { Clock } from "../ports/clock.js";

type Answer = {
  readonly reply: GetReply;
  /** When the primary was asked, on both clocks: the monotonic one may stand still in a sleep. */
  readonly askedAt: Instant;
  readonly askedWall: number;
};

/** Clocks run at slightly different speeds. */
const driftShare = 0.98;
/** Longer keys are not remembered: hot keys are short, and a name costs twice their bytes. */
const keyBytesMax = 1024;

export class RememberedReads {
  readonly #clock: Clock;
  /** By namespace and key, the oldest first. */
  readonly #answers = new Map<string, Answer>();
  #bytes = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The answer to a read, if a remembered one is as new as the read demands. */
  find(request: GetRequest, shard: Shard, self: string): GetReply | undefined {
    const allowed = allowedMs(request);
    if (this.#answers.size === 0 || allowed === undefined || request.near) return undefined;
    if (shard.primary === undefined || shard.primary.node === self) return undefined;
    const answer = this.#answers.get(nameOf(request));
    if (answer === undefined || answer.reply.fence.epoch !== shard.epoch) return undefined;
    const { reply, askedAt, askedWall } = answer;
    // The client may have written the key since.
    if ((request.atLeast ?? 0) > reply.fence.sequence) return undefined;
    const age = Math.max(this.#clock.now() - askedAt, this.#clock.wall() - askedWall);
    const { ttlMs } = reply;
    // ⚑ remembered-is-recent
    if (age > allowed || (ttlMs !== undefined && age >= ttlMs)) return undefined;
    const rounded = Math.ceil(age);
    return {
      ...reply,
      ttlMs: ttlMs === undefined ? undefined : Math.max(1, ttlMs - rounded),
      ageMs: reply.ageMs + Math.floor(age),
      servedBy: { node: self as GetReply["servedBy"]["node"], role: "backup", lagMs: rounded },
    };
  }

  /** Remembers what the primary answered. @param asked the times from before the question */
  note(request: GetRequest, reply: GetReply, asked: Omit<Answer, "reply">): void {
    if (allowedMs(request) === undefined || reply.servedBy.role !== "primary") return;
    if (reply.status !== "HIT" || request.key.length > keyBytesMax) return;
    const name = nameOf(request);
    this.#forget(name);
    this.#answers.set(name, { reply: { ...reply, near: undefined }, ...asked });
    this.#bytes += reply.value.length;
    const { rememberedReadsMax, rememberedReadBytesMax } = limits;
    for (const oldest of this.#answers.keys()) {
      const isFull = this.#answers.size > rememberedReadsMax;
      if (!isFull && this.#bytes <= rememberedReadBytesMax) break;
      this.#forget(oldest);
    }
  }

  #forget(name: string): void {
    const answer = this.#answers.get(name);
    if (answer === undefined) return;
    this.#answers.delete(name);
    this.#bytes -= answer.reply.value.length;
  }
}

/** How old the answer may be in milliseconds; undefined = the read names no age. */
function allowedMs({ readMode, maxStalenessMs }: GetRequest): number | undefined {
  if (readMode !== "bounded" || maxStalenessMs === undefined) return undefined;
  return maxStalenessMs * driftShare;
}

function nameOf({ namespace, key }: GetRequest): string {
  return `${toHex(key)} ${namespace}`;
}
