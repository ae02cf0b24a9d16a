// The handler for `cacheHandlers` in next.config. It caches the results of functions and components
// with the "use cache" directive.

import type { CacheSource } from "../item-source.js";
import { NextItems, type NextOptions, nowMs, type ServableItem } from "./next-items.js";
import { RenderStarts } from "./render-starts.js";
import type { Durations } from "./revalidation-records.js";

/** A "use cache" entry as Next.js passes it. `stale`, `expire` and `revalidate` are seconds. */
export type UseCacheEntry = {
  value: ReadableStream<Uint8Array>;
  tags: string[];
  stale: number;
  /** When its render began, as Unix time in milliseconds. */
  timestamp: number;
  expire: number;
  revalidate: number;
};

/** The interface that Next.js expects of each of its `cacheHandlers`. */
export type UseCacheHandler = {
  /** Returns a cached entry, or undefined on a miss. */
  get(key: string, softTags: string[]): Promise<UseCacheEntry | undefined>;
  /** Stores an entry once it has been rendered. */
  set(key: string, pending: Promise<UseCacheEntry>): Promise<void>;
  /** Renews the stamp by which later renders are checked for invalidations. */
  refreshTags(): Promise<void>;
  /** Tells Next.js to leave the check of tags to `get`. */
  getExpiration(): Promise<number>;
  /** Invalidates the entries with these tags, for all instances. */
  updateTags(tags: string[], durations?: Durations): Promise<void>;
  /** Next.js 15 calls this instead of `updateTags`. */
  expireTags(...tags: string[]): Promise<void>;
};

type StoredEntry = {
  readonly bytes: Uint8Array;
  readonly stale: number;
  readonly expire: number;
  readonly revalidate: number;
};

/**
 * Creates a handler for `cacheHandlers` in next.config. Make it the default export of the file
 * named there.
 * @throws {CacheError} INVALID_ARGUMENT if `cache` is neither a client nor a function
 */
export function createUseCacheHandler(
  cache: CacheSource,
  options: NextOptions = {},
): UseCacheHandler {
  const items = new NextItems(cache, options);
  // A connect function must not be called before the first use.
  if (typeof cache !== "function") void items.refreshStamp();
  /** Results that this process is about to store. */
  const pending = new Map<string, Promise<void>>();
  const starts = new RenderStarts();
  const nameOf = (key: string): string => `next:use:${key}`;

  const store = async (key: string, pendingEntry: Promise<UseCacheEntry>): Promise<void> => {
    const { value, tags, timestamp, stale, expire, revalidate } = await pendingEntry;
    // Next.js never serves it from a cache.
    if (expire === 0) return;
    const start = starts.before(key, timestamp);
    const bytes = Buffer.from(await new Response(value).arrayBuffer());
    const content = { bytes, stale, expire, revalidate };
    await items.write<StoredEntry>(
      nameOf(key),
      { content, tags, beganAt: timestamp, expire },
      start,
    );
  };

  return {
    async get(key, softTags) {
      await pending.get(key);
      const { item, start } = await items.read<StoredEntry>(nameOf(key), softTags);
      if (item === undefined || needsRender(item)) starts.add(key, start);
      if (item === undefined) return undefined;
      const { bytes, stale, expire, revalidate } = item.content;
      return {
        value: new Blob([new Uint8Array(bytes)]).stream(),
        tags: [...item.tags],
        stale,
        timestamp: nowMs() - item.ageMs - item.renderMs,
        expire,
        // With a negative value, Next.js serves the entry once more and regenerates it.
        revalidate: item.isStale ? -1 : revalidate,
      };
    },

    async set(key, pendingEntry) {
      // A result that fails in flight is not stored. Next.js reports why.
      const stored = store(key, pendingEntry).catch(() => undefined);
      pending.set(key, stored);
      await stored;
      if (pending.get(key) === stored) pending.delete(key);
    },

    /** Next.js waits for it before the first render of a request, even if it skips `get`. */
    refreshTags: () => items.refreshStamp(),

    /** Infinity: `get` itself checks the tags of the page. */
    getExpiration: () => Promise.resolve(Number.POSITIVE_INFINITY),
    updateTags: (tags, durations) => items.revalidate(tags, durations),
    expireTags: (...tags) => items.revalidate(tags.flat()),
  };
}

/** Whether Next.js may render a new result after reading this one. It reads its clock later. */
function needsRender({ content, ageMs, renderMs, isStale }: ServableItem<StoredEntry>): boolean {
  return isStale || ageMs + renderMs + 1000 >= Math.min(content.revalidate, content.expire) * 1000;
}
