// The namespace client of `holdfast/fetch`: get, set, delete, `getOrLoad` and tag invalidation.

import * as pb from "../../gen/fields.js";
import type { SetResult } from "../call/operation.js";
import type { CallOptions } from "../call-options.js";
import type { Codec, TextFor } from "../codec.js";
import type { InvalidateOptions } from "../invalidator.js";
import type { Key } from "../item-fields.js";
import type { Loader, LoadOptions } from "../load/load-options.js";
import {
  callOptionNames,
  commonSetOptionNames,
  contextNames,
  ignoring,
  loadNames,
} from "../option-names.js";
import type { Receipt } from "../receipt.js";
import type { SetOptions as SdkSetOptions } from "../set-fields.js";
import type { FetchCalls } from "./fetch-calls.js";
import { decodeValue, encodeValue } from "./fetch-codecs.js";
import { invalid } from "./fetch-error.js";
import {
  checkInteger,
  checkKey,
  checkOptions,
  checkTags,
  concernOf,
  conditionOf,
  graceOf,
  ttlFields,
} from "./fetch-fields.js";
import { FetchInvalidation } from "./fetch-invalidation.js";
import { FetchLoad } from "./fetch-load.js";
import { encodeMessage, type ProtoField, type ProtoMessage } from "./proto-bytes.js";

/** Options of `set`, with at most one condition. */
export type SetOptions = Omit<SdkSetOptions, "orDelete" | "keep">;

/**
 * Numbers this process's writes so that retries are deduplicated. The id is generated on the first
 * write, because some runtimes provide no randomness outside a request.
 */
const identity = { clientId: "", last: 0, running: new Set<number>() };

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
    checkKeyOptions("get", options);
    const item = checkKey(key);
    const reply = await this.#calls.writes.read(item, [], (fields) =>
      this.#calls.call(
        "CacheService/Get",
        [[pb.GetRequest_namespace, this.name], [pb.GetRequest_key, item], ...fields],
        options,
      ),
    );
    const status = reply.number(pb.GetResponse_status);
    return status === pb.GetResponse_Status_HIT || status === pb.GetResponse_Status_STALE
      ? decodeValue(this.#codec, reply.bytes(pb.GetResponse_value))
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
    checkOptions("getOrLoad", options, loadNames);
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
    checkOptions("set", options, ignoring(contextNames, commonSetOptionNames));
    const { tags = [], ttlJitterPct, loadStamp } = options;
    const item = checkKey(key);
    const condition = conditionOf(options);
    const fields: ProtoField[] = [
      [pb.SetRequest_namespace, this.name],
      [pb.SetRequest_key, item],
      [pb.SetRequest_value, encodeValue(this.#codec, value)],
      ...ttlFields(options.ttl, pb.SetRequest_ttlMs),
      [pb.SetRequest_ttlJitterPct, checkInteger("ttlJitterPct", ttlJitterPct, 100)],
      [pb.SetRequest_tags, checkTags(tags)],
      [pb.SetRequest_graceMs, graceOf(options)],
      [pb.SetRequest_condition, condition && encodeMessage([condition])],
      [pb.SetRequest_writeConcern, concernOf(options)],
      [pb.SetRequest_loadStamp, checkInteger("loadStamp", loadStamp)],
      [pb.SetRequest_ignoreDeletes, options.ignoreDeletes || undefined],
    ];
    const reply = await this.#write("CacheService/Set", fields, options);
    this.#calls.writes.record(item, reply, pb.SetResponse_fence);
    const isStored = reply.number(pb.SetResponse_status) === pb.SetResponse_Status_STORED;
    return {
      stored: isStored,
      version: reply.number(pb.SetResponse_version),
      achieved: reply.number(pb.SetResponse_achieved),
    };
  }

  /** Removes an item and invalidates running loads of its key. Returns whether it existed. */
  async delete(key: Key, options: CallOptions = {}): Promise<boolean> {
    checkKeyOptions("delete", options);
    const item = checkKey(key);
    const fields: ProtoField[] = [
      [pb.DeleteRequest_namespace, this.name],
      [pb.DeleteRequest_key, item],
    ];
    const reply = await this.#write("CacheService/Delete", fields, options);
    this.#calls.writes.record(item, reply, pb.DeleteResponse_fence);
    return reply.number(pb.DeleteResponse_existed) === 1;
  }

  /** Invalidates every item in this namespace that has one of these tags. */
  async invalidateTags(tags: readonly string[], options: InvalidateOptions = {}): Promise<Receipt> {
    return new FetchInvalidation(this.#calls, tags, options).inNamespace(this.name);
  }

  async #write(
    method: string,
    fields: readonly ProtoField[],
    options: CallOptions,
  ): Promise<ProtoMessage> {
    identity.clientId ||= `fetch.${crypto.randomUUID()}`;
    const number = ++identity.last;
    // A set iterates in insertion order, so this is the oldest write in flight.
    const [oldest = number] = identity.running.add(number);
    // A delete has the same field numbers.
    const dedupFields: ProtoField[] = [
      [pb.SetRequest_clientId, identity.clientId],
      [pb.SetRequest_requestSeq, number],
      [pb.SetRequest_ackedUpTo, oldest - 1],
    ];
    try {
      return await this.#calls.call(method, [...fields, ...dedupFields], options);
    } finally {
      identity.running.delete(number);
    }
  }
}

function checkKeyOptions(method: string, options: unknown): void {
  // `keys.map(get)` passes an index.
  if (typeof options !== "number")
    checkOptions(method, options, ignoring(loadNames, callOptionNames));
}
