// The namespace client of `holdfast/fetch`: get, set, delete, `getOrLoad` and tag invalidation.

import type { SetResult } from "../call/operation.js";
import type { CallOptions } from "../call-options.js";
import type { Codec, TextFor } from "../codec.js";
import type { InvalidateOptions } from "../invalidator.js";
import type { Key } from "../item-fields.js";
import type { Loader, LoadOptions } from "../load/load-options.js";
import type { Receipt, ShardReceipt } from "../receipt.js";
import type { SetOptions } from "../set-fields.js";
import type { FetchCalls } from "./fetch-calls.js";
import { decodeValue, encodeValue } from "./fetch-codecs.js";
import { invalid } from "./fetch-error.js";
import {
  checkInteger,
  checkKey,
  checkTags,
  concernOf,
  conditionOf,
  parseMs,
  ttlFields,
} from "./fetch-fields.js";
import { FetchLoad } from "./fetch-load.js";
import { encodeMessage, type ProtoField, type ProtoMessage } from "./proto-bytes.js";

const linearizable = 1;
const hit = 1;
const stored = 1;
const staleValue = 2;
const waitLevels: readonly unknown[] = [undefined, "primary", "in-sync", "region", "all"];
const outcomes = ["REFUSED", "DONE", "REFUSED", "INDETERMINATE"] as const;
/** Keys or tags in one request. */
const targetsMax = 1024;

/**
 * Numbers this process's writes so that retries are deduplicated. The id is generated on the first
 * write, because some runtimes provide no randomness outside a request.
 */
const identity = { clientId: "", last: 0, running: 0 };

/** Reads and writes the items of one namespace over HTTP. */
export class FetchNamespace<Value> {
  /** The namespace's name. */
  readonly name: string;
  readonly #calls: FetchCalls;
  readonly #codec: Codec<Value>;

  /** @internal */
  constructor(name: string, codec: Codec<Value>, calls: FetchCalls) {
    if (typeof name !== "string" || name === "")
      throw invalid("a namespace name must be a non-empty string");
    this.name = name;
    this.#codec = codec;
    this.#calls = calls;
  }

  /** Returns the value of a key, or undefined on a miss. */
  async get(key: Key, options: CallOptions = {}): Promise<Value | undefined> {
    const mode = this.#calls.written.has(this.name) ? linearizable : undefined;
    const fields: ProtoField[] = [
      [1, this.name],
      [2, checkKey(key)],
      [3, mode],
    ];
    const reply = await this.#calls.call("CacheService/Get", fields, options);
    const status = reply.number(1);
    return status === hit || status === staleValue
      ? decodeValue(this.#codec, reply.bytes(2))
      : undefined;
  }

  /**
   * Returns the cached value, or on a miss calls `loader` and caches the result (cache-aside).
   * Prevents cache stampedes: of all concurrent callers in all processes, one loads the value and
   * the others receive its result.
   */
  async getOrLoad(
    key: Key,
    loader: Loader<Value>,
    options: LoadOptions<Value> = {},
  ): Promise<Value | undefined> {
    return new FetchLoad(
      { name: this.name, codec: this.#codec, calls: this.#calls },
      key,
      loader,
      options,
    ).run();
  }

  /** Without a codec, writes a string as UTF-8. */
  set(key: Key, value: Value | TextFor<Value>, options?: SetOptions): Promise<SetResult>;
  /** Writes an item. Retries never apply the write twice. */
  set(key: Key, value: Value, options?: SetOptions): Promise<SetResult>;
  async set(key: Key, value: Value, options: SetOptions = {}): Promise<SetResult> {
    const { tags = [], graceMs, ttlJitterPct, loadStamp } = options;
    const condition = conditionOf(options);
    const fields: ProtoField[] = [
      [1, this.name],
      [2, checkKey(key)],
      [3, encodeValue(this.#codec, value)],
      ...ttlFields(options.ttl, 4),
      [6, checkInteger("ttlJitterPct", ttlJitterPct, 100)],
      [7, checkTags(tags)],
      [8, graceMs === undefined ? undefined : parseMs("graceMs", graceMs)],
      [9, condition && encodeMessage([condition])],
      [10, concernOf(options)],
      [11, checkInteger("loadStamp", loadStamp)],
    ];
    const reply = await this.#write("CacheService/Set", fields, options);
    const isStored = reply.number(1) === stored;
    return { stored: isStored, version: reply.number(2), achieved: reply.number(3) };
  }

  /** Removes an item and invalidates running loads of its key. Returns whether it existed. */
  async delete(key: Key, options: CallOptions = {}): Promise<boolean> {
    this.#calls.written.add(this.name);
    const fields: ProtoField[] = [
      [1, this.name],
      [2, checkKey(key)],
    ];
    return (await this.#calls.call("CacheService/Delete", fields, options)).number(1) === 1;
  }

  /** Invalidates every item in this namespace that has one of these tags. */
  async invalidateTags(tags: readonly string[], options: InvalidateOptions = {}): Promise<Receipt> {
    let receipt: Receipt = { id: "", shards: [], appliedMs: {}, mapVersion: 0 };
    const { soft, wait } = options;
    const waitLevel = waitLevels.indexOf(wait);
    if (waitLevel < 0) throw invalid(`wait must be primary, in-sync, region or all, not ${wait}`);
    checkTags(tags, Number.POSITIVE_INFINITY);
    for (let from = 0; from < tags.length; from += targetsMax) {
      this.#calls.written.add(this.name);
      const fields: ProtoField[] = [
        [1, this.name],
        [3, tags.slice(from, from + targetsMax)],
        [4, soft || undefined],
        [5, waitLevel || undefined],
      ];
      const reply = await this.#calls.call("CacheService/Invalidate", fields, options);
      receipt = receiptOf(reply, receipt.shards);
    }
    return receipt;
  }

  async #write(
    method: string,
    fields: readonly ProtoField[],
    options: CallOptions,
  ): Promise<ProtoMessage> {
    this.#calls.written.add(this.name);
    identity.clientId ||= `fetch.${crypto.randomUUID()}`;
    // All earlier results are known to have arrived only if no other write is in flight.
    const acked = identity.running++ === 0 ? identity.last : undefined;
    const dedupFields: ProtoField[] = [
      [12, identity.clientId],
      [13, ++identity.last],
      [14, acked],
    ];
    try {
      return await this.#calls.call(method, [...fields, ...dedupFields], options);
    } finally {
      identity.running--;
    }
  }
}

function receiptOf(reply: ProtoMessage, before: readonly ShardReceipt[]): Receipt {
  const shards = reply.messages(1).map((part) => {
    const [slots] = part.messages(2);
    return {
      shard: part.number(1),
      slots: { lo: slots?.number(1) ?? 0, hi: slots?.number(2) ?? 0 },
      epoch: part.number(3),
      sequence: part.number(4),
      achieved: part.number(5),
      outcome: outcomes[part.number(6)] ?? "REFUSED",
      missing: part.texts(7),
    } as unknown as ShardReceipt;
  });
  const times = reply.messages(2).map((entry) => [entry.text(1), entry.number(2)]);
  return {
    id: reply.text(4),
    shards: [...before, ...shards],
    appliedMs: Object.fromEntries(times) as Record<string, number>,
    mapVersion: reply.number(3),
  };
}
