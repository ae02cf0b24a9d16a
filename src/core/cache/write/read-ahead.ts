// Prefetches items for a long script or command that runs in the background thread. A round trip to
// the main thread costs as much as hundreds of reads, so a read that follows a pattern also fetches
// what is likely to come next.

import { byteText } from "../../../base/bytes.js";
import { CacheError } from "../../../model/cache-error.js";
import {
  type Fetch,
  type FetchResult,
  fetchRequest,
  fetchResponse,
} from "../../../model/long-steps/messages.js";

/** Bytes that one operation may copy to the thread. */
const fetchedBytesMax = 256 * 1024 * 1024;
const expectedMax = 256 * 1024;
const itemsPerBatch = 256;
const pagesPerBatch = 64;

export class ReadAhead {
  /** Whether the reads count as uses for eviction. */
  areUses = true;
  readonly #roundTrip: (request: Uint8Array) => Uint8Array;
  #bytes = 0;
  /** Prefetched responses that have not been consumed. */
  readonly #prefetched = new Map<string, FetchResult>();
  readonly #requested = new Set<string>();
  /** For each expected key, the list that last included it and its index there. */
  readonly #expected = new Map<string, readonly [keys: readonly Uint8Array[], at: number]>();
  /** Round trips for the pages of each key. */
  readonly #pageMisses = new Map<string, number>();

  /** @param roundTrip blocks until the primary has responded */
  constructor(roundTrip: (request: Uint8Array) => Uint8Array) {
    this.#roundTrip = roundTrip;
  }

  expect(keys: readonly Uint8Array[]): void {
    if (keys.length < 2) return;
    if (this.#expected.size + keys.length > expectedMax) this.#expected.clear();
    for (const [at, key] of keys.slice(0, expectedMax).entries())
      this.#expected.set(byteText(key), [keys, at]);
  }

  /** @throws {CacheError} on a conflict, or when the operation reads too much */
  readonly fetch = (request: Fetch): FetchResult => {
    const name = nameOf(request);
    const prefetched = this.#prefetched.get(name);
    if (prefetched !== undefined && this.#prefetched.delete(name)) return prefetched;
    const requests = [request];
    this.#requested.add(name);
    for (const next of this.#prefetchFor(request)) {
      const nextName = nameOf(next);
      if (!this.#requested.has(nextName)) requests.push(next);
    }
    const response = this.#roundTrip(fetchRequest.encode({ requests, areUses: this.areUses }));
    this.#bytes += response.length;
    if (this.#bytes > fetchedBytesMax) {
      const text = `the operation reads more than ${fetchedBytesMax} bytes`;
      throw new CacheError("ITEM_TOO_LARGE", text);
    }
    const [first, ...others] = fetchResponse.decode(response);
    if (first === undefined)
      throw new CacheError("INTERNAL", "the main thread did not respond to a read");
    if (first.kind === "error") throw new CacheError(first.code, first.message);
    for (const [at, one] of others.entries()) {
      const nextName = nameOf(requests[at + 1] ?? request);
      this.#requested.add(nextName);
      this.#prefetched.set(nextName, one);
    }
    return first;
  };

  #prefetchFor(request: Fetch): Fetch[] {
    if (request.kind === "item") {
      const [keys, at] = this.#expected.get(byteText(request.key)) ?? [[], 0];
      return keys.slice(at + 1, at + itemsPerBatch).map((key) => ({ kind: "item", key }));
    }
    if (request.kind !== "page") return [];
    // Prefetch more pages as misses accumulate. Pages are numbered in creation order.
    const misses = this.#pageMisses.get(byteText(request.key)) ?? 0;
    this.#pageMisses.set(byteText(request.key), misses + 1);
    const length = Math.min(misses >> 3, pagesPerBatch);
    const first = request.page - (request.page % (length || 1));
    return Array.from({ length }, (_, at) => ({ ...request, page: first + at }));
  }
}

function nameOf(request: Fetch): string {
  if (request.kind === "keys") return "";
  return `${request.kind === "page" ? request.page : request.kind} ${byteText(request.key)}`;
}
