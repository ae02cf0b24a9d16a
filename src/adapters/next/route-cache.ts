// The handler for `cacheHandler` in next.config: pages, route handlers, images, and the results of
// `fetch` and `unstable_cache`.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { CacheSource } from "../item-source.js";
import { clock, NextItems, type NextOptions, type ServableItem } from "./next-items.js";
import type { Durations } from "./tag-marks.js";

/** The options that Next.js gives a new handler, as far as they matter here. */
export type HandlerContext = {
  /** The folder `server` of the build. */
  readonly serverDistDir?: string | undefined;
};

type CacheControl = {
  /** Seconds; false = never. */
  readonly revalidate: number | false;
  readonly expire?: number | undefined;
};

/** A value of Next.js; `kind` says of which type. */
type Content = {
  readonly kind: string;
  readonly headers?: Readonly<Record<string, unknown>> | undefined;
  readonly revalidate?: number | undefined;
};

type ReadContext = {
  readonly kind?: string | undefined;
  readonly revalidate?: number | false | undefined;
  readonly tags?: readonly string[] | undefined;
  readonly softTags?: readonly string[] | undefined;
};

type WriteContext = {
  readonly tags?: readonly string[] | undefined;
  readonly cacheControl?: CacheControl | undefined;
};

/** An answer to Next.js. */
export type RouteEntry = {
  // biome-ignore lint/suspicious/noExplicitAny: each version of Next.js has its own type for it.
  readonly value: any;
  readonly lastModified: number;
  readonly cacheControl?: CacheControl;
};

/** The interface that Next.js expects of a `cacheHandler`. */
export type RouteCacheHandler = {
  get(key: string, context?: ReadContext): Promise<RouteEntry | null>;
  set(key: string, content: unknown, context?: WriteContext): Promise<void>;
  revalidateTag(tags: string | string[], durations?: Durations): Promise<void>;
  resetRequestCache(): void;
};

type Kept = {
  readonly value: Content | null;
  readonly cacheControl?: CacheControl | undefined;
};

/** Lists the tags of a page. */
const tagsHeader = "x-next-cache-tags";

/**
 * Creates the class for `cacheHandler` in next.config: the default export of the file named there.
 * @throws {CacheError} INVALID_ARGUMENT when `cache` is neither a client nor a function
 */
export function createCacheHandler(
  cache: CacheSource,
  options: NextOptions = {},
): new (
  context?: HandlerContext,
) => RouteCacheHandler {
  const items = new NextItems(cache, options);
  const builds = new Builds();

  /** Next.js creates one for every request. */
  return class HoldfastCacheHandler implements RouteCacheHandler {
    readonly #build: string | undefined;
    /** When this request first asked for a key: the work on its content began after that. */
    readonly #askedAt = new Map<string, number>();

    constructor({ serverDistDir }: HandlerContext = {}) {
      this.#build = builds.idOf(serverDistDir);
    }

    async get(key: string, context: ReadContext = {}): Promise<RouteEntry | null> {
      const name = this.#nameOf(key, context.kind === "FETCH");
      if (name === undefined) return null;
      if (!this.#askedAt.has(key)) this.#askedAt.set(key, clock());
      const more = [...(context.tags ?? []), ...(context.softTags ?? [])];
      const item = await items.read<Kept>(name, more);
      if (item === undefined) return null;
      const { value, cacheControl } = item.content;
      if (item.isStale) return staleEntry(item, context);
      const lastModified = clock() - item.ageMs;
      return { value, lastModified, ...(cacheControl && { cacheControl }) };
    }

    async set(key: string, content: unknown, context: WriteContext = {}): Promise<void> {
      const value = (content ?? null) as Content | null;
      const name = this.#nameOf(key, value?.kind === "FETCH");
      if (name === undefined) return;
      const now = clock();
      const madeInMs = Math.ceil(now - (this.#askedAt.get(key) ?? now));
      this.#askedAt.delete(key);
      const { cacheControl } = context;
      await items.write<Kept>(name, {
        content: { value, cacheControl },
        tags: [...new Set([...(context.tags ?? []), ...tagsOf(value)])],
        madeInMs,
        expire: cacheControl?.expire,
      });
    }

    async revalidateTag(tags: string | string[], durations?: Durations): Promise<void> {
      await items.marks.revalidate(typeof tags === "string" ? [tags] : tags, durations);
      // Items made from here on are new.
      this.#askedAt.clear();
    }

    resetRequestCache(): void {}

    /** Pages belong to a build, whose scripts they load. Data is shared by all builds. */
    #nameOf(key: string, isData: boolean): string | undefined {
      if (isData) return `next:data:${key}`;
      return this.#build && `next:page:${this.#build}:${key}`;
    }
  };
}

/** The ids of builds by their folders. */
class Builds {
  readonly #ids = new Map<string, string>();

  /** undefined while there is none: Next.js is building, and keeps its pages in files. */
  idOf(serverDistDir: string | undefined): string | undefined {
    if (serverDistDir === undefined) return undefined;
    const cached = this.#ids.get(serverDistDir);
    if (cached !== undefined) return cached;
    try {
      const id = readFileSync(join(serverDistDir, "..", "BUILD_ID"), "utf8").trim();
      this.#ids.set(serverDistDir, id);
      return id;
    } catch {
      return undefined;
    }
  }
}

function tagsOf(value: Content | null): string[] {
  const listed = value?.headers?.[tagsHeader];
  return typeof listed === "string" ? listed.split(",").filter((tag) => tag !== "") : [];
}

/**
 * An answer that Next.js serves while it makes a new one. It has no field for that, so the entry is
 * given an age above its time to revalidate.
 */
function staleEntry(
  { content, ageMs }: ServableItem<Kept>,
  { revalidate }: ReadContext,
): RouteEntry {
  const { value, cacheControl } = content;
  const now = clock();
  if (value?.kind === "FETCH") {
    const seconds = Math.max(revalidate || 0, value.revalidate ?? 0);
    return { value, lastModified: now - ageMs - (seconds + 1) * 1000 };
  }
  const soon = { ...cacheControl, revalidate: 1 };
  return { value, cacheControl: soon, lastModified: now - Math.max(ageMs, 2000) };
}
