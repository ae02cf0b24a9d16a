// The client for runtimes that have `fetch` and no sockets: edge functions, workers and browsers'
// servers. It is small, needs none of Node's modules, and has the names and types of the SDK.

import type { Codec } from "./codec.js";
import { FetchCalls, type FetchOptions } from "./fetch/fetch-calls.js";
import { bytes } from "./fetch/fetch-codecs.js";
import { FetchNamespace } from "./fetch/fetch-namespace.js";
import type { InvalidateOptions } from "./invalidator.js";
import type { Receipt } from "./receipt.js";

export type { ErrorCode, Outcome } from "../model/cache-error.js";
export type { SetResult } from "./call/operation.js";
export type { CallOptions } from "./call-options.js";
export type { Codec } from "./codec.js";
export type { FetchOptions } from "./fetch/fetch-calls.js";
export { bytes, json, text } from "./fetch/fetch-codecs.js";
export { CacheError } from "./fetch/fetch-error.js";
export type { FetchNamespace } from "./fetch/fetch-namespace.js";
export type { InvalidateOptions } from "./invalidator.js";
export type { Key, Ttl } from "./item-fields.js";
export type { LoadContext, Loader, LoadOptions } from "./load/load-options.js";
export type { Receipt, ShardReceipt } from "./receipt.js";
export type { SetOptions } from "./set-fields.js";
export { tagHeaders } from "./tag-headers.js";

/** A client of one cluster. It holds no connection, so there is nothing to close. */
export class FetchCache {
  readonly #calls: FetchCalls;

  /** @internal */
  constructor(options: FetchOptions) {
    this.#calls = new FetchCalls(options);
  }

  /** A namespace with values of bytes. */
  namespace(name: string): FetchNamespace<Uint8Array>;
  /** A namespace with a codec that translates its values. */
  namespace<Value>(name: string, options: { readonly codec: Codec<Value> }): FetchNamespace<Value>;
  namespace<Value>(
    name: string,
    options?: { readonly codec: Codec<Value> },
  ): FetchNamespace<Value> | FetchNamespace<Uint8Array> {
    if (options?.codec === undefined) return new FetchNamespace(name, bytes, this.#calls);
    return new FetchNamespace(name, options.codec, this.#calls);
  }

  /**
   * Invalidates every item with one of these tags, in all namespaces that the user may see. The
   * receipt's id covers one namespace only.
   */
  async invalidateTags(tags: readonly string[], options: InvalidateOptions = {}): Promise<Receipt> {
    let whole: Receipt = { id: "", shards: [], appliedMs: {}, mapVersion: 0 };
    const listed = await this.#calls.call("AdminService/ListNamespaces", [], options);
    for (const one of listed.messages(1)) {
      const receipt = await this.namespace(one.text(1)).invalidateTags(tags, options);
      const appliedMs = { ...whole.appliedMs, ...receipt.appliedMs };
      whole = { ...receipt, appliedMs, shards: [...whole.shards, ...receipt.shards] };
    }
    return whole;
  }
}

/** @throws {CacheError} INVALID_ARGUMENT when an endpoint is no URL */
export function connect(options: FetchOptions): FetchCache {
  return new FetchCache(options);
}
