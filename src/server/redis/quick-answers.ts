// GET and plain SET of keys that this node leads: they are answered while their request is being
// read, straight from its bytes, and without anything that only waiting needs. Hot path:
// bench:resp.

import type { ReadSink } from "../../driver/shard-driver.js";
import { limits } from "../../model/limits.js";
import { PlainSet } from "../../model/plain-set.js";
import type { ReadResult } from "../../model/shard-store.js";
import { errorReply } from "../../resp/reply.js";
import type { ReplyWriter } from "../../resp/reply-writer.js";
import type { RequestParser } from "../../resp/request-parser.js";
import type { CacheService } from "../../service/cache-service.js";
import type { OwnPast } from "../../service/own-past.js";
import type { Caller, DoorGuard } from "../security/guard.js";
import { kindOf } from "./collections.js";
import { errorOf } from "./data.js";
import { boundedTtl } from "./items.js";
import { wrongType } from "./words.js";
import type { WrittenShards } from "./written-shards.js";

export type QuickOptions = {
  readonly cache: Pick<CacheService, "readInto" | "setNow">;
  readonly guard: Pick<DoorGuard, "mayDo">;
  readonly writer: ReplyWriter;
};

/** Reusable arrays for short keys, by length. */
const shortKeys = Array.from({ length: 257 }, (_, length) => new Uint8Array(length));
/** Digits of a time to live. More are left to the general path, which knows all limits. */
const digitsMax = 10;

export class QuickAnswers implements ReadSink {
  readonly #cache: QuickOptions["cache"];
  readonly #guard: QuickOptions["guard"];
  readonly #writer: ReplyWriter;
  readonly #set = new PlainSet();

  constructor({ cache, guard, writer }: QuickOptions) {
    this.#cache = cache;
    this.#guard = guard;
    this.#writer = writer;
  }

  /** Answers the parser's GET. False = it needs the general path, and nothing was written. */
  get({ count, bytes, starts, ends }: RequestParser, caller: Caller, namespace: string): boolean {
    const start = starts[1] ?? 0;
    const length = (ends[1] ?? 0) - start;
    if (count !== 2 || length === 0 || length > limits.keyBytesMax) return false;
    if (this.#guard.mayDo(caller, "read", namespace) !== undefined) return false;
    const key = shortKeys[length] ?? new Uint8Array(length);
    for (let at = 0; at < length; at++) key[at] = bytes[start + at] ?? 0;
    return this.#cache.readInto(this, namespace, key, 0);
  }

  /**
   * Carries out the parser's SET, which may have a time to live. False = it needs the general path,
   * and nothing was written.
   * @param past of the client's connection, where copies may answer its reads
   */
  set(
    request: RequestParser,
    caller: Caller,
    namespace: string,
    past: OwnPast | undefined,
    written: WrittenShards,
  ): boolean {
    const { count, bytes, starts, ends } = request;
    const ttl = count === 3 ? "default" : count === 5 ? ttlIn(request) : undefined;
    const start = starts[1] ?? 0;
    const end = ends[1] ?? 0;
    if (ttl === undefined || start === end) return false;
    if (this.#guard.mayDo(caller, "write", namespace) !== undefined) return false;
    // Views are enough: the shard copies what it keeps while it carries out the request.
    const set = this.#set;
    set.namespace = namespace;
    set.key = bytes.subarray(start, end);
    set.value = bytes.subarray(starts[2], ends[2]);
    set.ttl = ttl;
    // A caller that names a time means it.
    set.ttlJitterPct = ttl === "default" ? undefined : 0;
    const done = this.#cache.setNow(set, 0);
    if (done === undefined) return false;
    if (done.ok) {
      past?.answered(set, done.reply);
      if ("fence" in done.reply) written.note(namespace, done.reply.fence);
      this.#writer.ok();
    }
    // It may have taken effect, so it must not run again.
    else this.#writer.reply(errorOf(done.error));
    return true;
  }

  hit({ bytes, start, length }: ReadResult): void {
    const isText = kindOf(bytes, start, start + length) === "string";
    if (isText) this.#writer.bulk(bytes, start, length);
    else this.#writer.reply(errorReply(wrongType));
  }

  miss(): void {
    this.#writer.null();
  }
}

/**
 * The time to live of `SET key value EX seconds`, or PX; undefined = the words say something else.
 */
function ttlIn({ bytes, starts, ends }: RequestParser): number | undefined {
  const unit = starts[3] ?? 0;
  const start = starts[4] ?? 0;
  const end = ends[4] ?? 0;
  if ((ends[3] ?? 0) - unit !== 2 || end - start > digitsMax) return undefined;
  const letter = (bytes[unit] ?? 0) | 0x20;
  if (((bytes[unit + 1] ?? 0) | 0x20) !== 0x78) return undefined;
  if (letter !== 0x65 && letter !== 0x70) return undefined;
  let time = 0;
  for (let at = start; at < end; at++) {
    const digit = (bytes[at] ?? 0) - 0x30;
    if (digit < 0 || digit > 9 || (at === start && digit === 0)) return undefined;
    time = 10 * time + digit;
  }
  return time === 0 ? undefined : boundedTtl(letter === 0x65 ? 1000 * time : time);
}
