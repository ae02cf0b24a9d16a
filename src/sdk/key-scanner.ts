// Scans the keys of a namespace page by page. Any node can serve a page, so a failed request is
// retried at another node.

import { cacheServiceDefinition } from "../gen/services.js";
import { assertValid, numberProblem } from "../model/argument-check.js";
import { CacheError } from "../model/cache-error.js";
import { limits } from "../model/limits.js";
import { failureOf } from "./call/call-failure.js";
import { nextDelay } from "./call/retry-policy.js";
import { callUnary } from "./call/unary-call.js";
import { type CallOptions, timeoutOf } from "./call-options.js";
import type { InvalidatorParts } from "./invalidator.js";
import { type Key, keyBytes } from "./item-fields.js";

/** Options of `keys`. */
export type KeysOptions = CallOptions & {
  /** Lists only keys with this prefix. Default: all keys. */
  readonly prefix?: Key | undefined;
  /**
   * Lists only keys that match this glob: `*` matches any bytes, `?` one byte, and `[a-c]` one byte
   * of a set. Default: all keys.
   */
  readonly pattern?: Key | undefined;
  /** The approximate number of keys per request, at most 10,000. Default: 1,000. */
  readonly pageSize?: number | undefined;
};

export type KeyPage = { readonly keys: readonly Uint8Array[]; readonly cursor: number };

export type PageRequest = {
  readonly namespace: string;
  readonly cursor: number;
  readonly count: number;
  readonly prefix: Uint8Array;
  readonly pattern: Uint8Array;
};

const noBytes = new Uint8Array(0);
const pageSizeDefault = 1000;

/** The first page's request. @throws {CacheError} INVALID_ARGUMENT naming the invalid option */
export function firstPageRequest(namespace: string, options: KeysOptions): PageRequest {
  const { prefix, pattern, pageSize: count = pageSizeDefault } = options;
  assertValid(numberProblem("pageSize", count, 1, limits.scanKeysMax));
  const bytesOf = (text: Key | undefined) => {
    return text === undefined || text.length === 0 ? noBytes : keyBytes(text);
  };
  return { namespace, cursor: 0, count, prefix: bytesOf(prefix), pattern: bytesOf(pattern) };
}

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Returns a key as a string, or as bytes if it is not valid text. */
export function decodeKey(bytes: Uint8Array): Key {
  try {
    return decoder.decode(bytes);
  } catch {
    return bytes;
  }
}

export class KeyScanner {
  readonly #parts: InvalidatorParts;

  constructor(parts: InvalidatorParts) {
    this.#parts = parts;
  }

  /** @throws {CacheError} the last error */
  async page(request: PageRequest, options: CallOptions): Promise<KeyPage> {
    const { now, sleep, settings, pool, router, backoff } = this.#parts;
    const deadline = now() + (timeoutOf(options) ?? settings.timeoutMs);
    const tried = new Set<string>();
    for (let attempt = 1; ; attempt++) {
      const address = router.pickAny(tried, now());
      try {
        const target = { pool, address, timeoutMs: deadline - now(), signal: options.signal };
        return await callUnary(cacheServiceDefinition.scan, request, target);
      } catch (error) {
        if (!(error instanceof CacheError)) throw error;
        const input = { attempt, attemptsMax: settings.attemptsMax, now: now(), deadline };
        const shouldRetry = error.retryable && failureOf(error) !== undefined;
        const delay =
          shouldRetry && !options.signal?.aborted ? nextDelay(input, backoff) : undefined;
        if (delay === undefined) throw error;
        tried.add(address);
        await sleep(delay, options.signal);
      }
    }
  }
}
