// The handler for `cacheHandlers` in next.config: results of functions and components with the
// directive "use cache".

import type { CacheSource } from "../item-source.js";
import { clock, NextItems, type NextOptions } from "./next-items.js";
import type { Durations } from "./tag-marks.js";

/** A result as Next.js hands it over. Times are seconds, but for `timestamp`. */
export type UseCacheEntry = {
  value: ReadableStream<Uint8Array>;
  tags: string[];
  stale: number;
  /** When the work on it began, in milliseconds since 1970. */
  timestamp: number;
  expire: number;
  revalidate: number;
};

/** The interface that Next.js expects of each of its `cacheHandlers`. */
export type UseCacheHandler = {
  get(key: string, softTags: string[]): Promise<UseCacheEntry | undefined>;
  set(key: string, pending: Promise<UseCacheEntry>): Promise<void>;
  refreshTags(): Promise<void>;
  getExpiration(): Promise<number>;
  updateTags(tags: string[], durations?: Durations): Promise<void>;
  /** Next.js 15 calls this instead of `updateTags`. */
  expireTags(...tags: string[]): Promise<void>;
};

type Kept = {
  readonly bytes: Uint8Array;
  readonly stale: number;
  readonly expire: number;
  readonly revalidate: number;
};

/**
 * Creates a handler for `cacheHandlers` in next.config: the default export of the file named there.
 * @throws {CacheError} INVALID_ARGUMENT when `cache` is neither a client nor a function
 */
export function createUseCacheHandler(
  cache: CacheSource,
  options: NextOptions = {},
): UseCacheHandler {
  const items = new NextItems(cache, options);
  /** Results that this process is about to store. */
  const pending = new Map<string, Promise<void>>();
  const nameOf = (key: string): string => `next:use:${key}`;

  const store = async (key: string, coming: Promise<UseCacheEntry>): Promise<void> => {
    const { value, tags, timestamp, stale, expire, revalidate } = await coming;
    // Next.js never serves it from a cache.
    if (expire === 0) return;
    const bytes = Buffer.from(await new Response(value).arrayBuffer());
    const madeInMs = Math.max(0, Math.ceil(clock() - timestamp));
    const content = { bytes, stale, expire, revalidate };
    await items.write<Kept>(nameOf(key), { content, tags, madeInMs, expire });
  };

  return {
    async get(key, softTags) {
      await pending.get(key);
      const item = await items.read<Kept>(nameOf(key), softTags);
      if (item === undefined) return undefined;
      const { bytes, stale, expire, revalidate } = item.content;
      return {
        value: new Blob([new Uint8Array(bytes)]).stream(),
        tags: [...item.tags],
        stale,
        timestamp: clock() - item.ageMs - item.madeInMs,
        expire,
        // Below zero, Next.js serves it once more and makes a new one.
        revalidate: item.isStale ? -1 : revalidate,
      };
    },

    async set(key, coming) {
      // A result that fails on its way is not stored. Next.js reports why.
      const stored = store(key, coming).catch(() => undefined);
      pending.set(key, stored);
      await stored;
      if (pending.get(key) === stored) pending.delete(key);
    },

    async refreshTags() {},

    /** Infinity: `get` itself looks at the tags of the page. */
    getExpiration: () => Promise.resolve(Number.POSITIVE_INFINITY),
    updateTags: (tags, durations) => items.marks.revalidate(tags, durations),
    expireTags: (...tags) => items.marks.revalidate(tags.flat()),
  };
}
