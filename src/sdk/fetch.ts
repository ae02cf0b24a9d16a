// `holdfast/fetch`: a small HTTP client for runtimes that have `fetch` but no sockets, such as edge
// functions. It uses no Node.js modules and mirrors the SDK's names and types.

import type { Codec } from "./codec.js";
import { FetchCalls, type FetchOptions } from "./fetch/fetch-calls.js";
import { bytes } from "./fetch/fetch-codecs.js";
import { checkOptions } from "./fetch/fetch-fields.js";
import { FetchInvalidation } from "./fetch/fetch-invalidation.js";
import { FetchNamespace } from "./fetch/fetch-namespace.js";
import type { InvalidateOptions } from "./invalidator.js";
import type { Receipt } from "./receipt.js";

export type { ErrorCode, Outcome } from "../model/cache-error.js";
export type { SetResult } from "./call/operation.js";
export type { CallOptions } from "./call-options.js";
export type { Codec, TextFor } from "./codec.js";
export type { FetchOptions } from "./fetch/fetch-calls.js";
export { bytes, json, text } from "./fetch/fetch-codecs.js";
export { CacheError } from "./fetch/fetch-error.js";
export type { FetchNamespace, SetOptions } from "./fetch/fetch-namespace.js";
export type { InvalidateOptions } from "./invalidator.js";
export type { Key, Ttl } from "./item-fields.js";
export type { LoadContext, Loader, LoadOptions, LoadStatus } from "./load/load-options.js";
export type { Receipt, ShardReceipt } from "./receipt.js";
export { tagHeaders } from "./tag-headers.js";

/** An HTTP client of one cluster. It holds no connections, so it needs no closing. */
export class FetchCache {
  readonly #calls: FetchCalls;

  /** @internal */
  constructor(options: FetchOptions) {
    this.#calls = new FetchCalls(options);
  }

  /** Returns a client for a namespace with byte values. */
  namespace(name: string): FetchNamespace<Uint8Array>;
  /** Returns a client for a namespace whose values are serialized by `codec`. */
  namespace<Value>(name: string, options: { readonly codec: Codec<Value> }): FetchNamespace<Value>;
  namespace<Value>(
    name: string,
    options?: { readonly codec: Codec<Value> },
  ): FetchNamespace<Value> | FetchNamespace<Uint8Array> {
    checkOptions("namespace", options ?? {}, { codec: true });
    if (options?.codec === undefined) return new FetchNamespace(name, bytes, this.#calls);
    return new FetchNamespace(name, options.codec, this.#calls);
  }

  /**
   * Invalidates every item that has one of these tags, wherever the user may invalidate.
   * The receipt lists the `namespaces` covered, reports others by `skipped` and `hasHidden`, and
   * its `id` traces only one namespace.
   * @throws {CacheError} PERMISSION_DENIED if that is nowhere, or if one of these denies it
   */
  async invalidateTags(tags: readonly string[], options: InvalidateOptions = {}): Promise<Receipt> {
    return new FetchInvalidation(this.#calls, tags, options).everywhere();
  }
}

/**
 * Creates an HTTP client. Sends no request.
 * @throws {CacheError} INVALID_ARGUMENT if an endpoint is not an HTTP or HTTPS URL
 */
export function connect(options: FetchOptions): FetchCache {
  return new FetchCache(options);
}
