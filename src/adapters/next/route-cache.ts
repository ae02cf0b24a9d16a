// The `cacheHandler` for next.config. It caches pages (ISR), route handlers, images, and the
// results of `fetch` and `unstable_cache`.

import type { CacheSource } from "../item-source.js";
import { buildIdOf } from "./build-files.js";
import { BuiltPages } from "./built-pages.js";
import {
  NextItems,
  type NextOptions,
  nowMs,
  type RenderStart,
  type ServableItem,
} from "./next-items.js";
import type { Durations } from "./revalidation-records.js";
import { type CacheControl, type Content, type RouteContent, tagsOf } from "./route-content.js";

/** The subset of Next.js's constructor options that this handler uses. */
export type HandlerContext = {
  /** The build's `server` directory. */
  readonly serverDistDir?: string | undefined;
  /** The request's headers, which identify `res.revalidate()`. */
  readonly _requestHeaders?: Readonly<Record<string, unknown>> | undefined;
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

/** A cache entry as returned to Next.js. */
export type RouteEntry = {
  // biome-ignore lint/suspicious/noExplicitAny: each version of Next.js has its own type for it.
  readonly value: any;
  /** Unix time in milliseconds. */
  readonly lastModified: number;
  readonly cacheControl?: CacheControl;
};

/** The interface that Next.js expects of a `cacheHandler`. */
export type RouteCacheHandler = {
  /** Returns a cached route or fetch result, or null on a miss. */
  get(key: string, context?: ReadContext): Promise<RouteEntry | null>;
  /** Stores a result, unless it was invalidated while it was rendered. */
  set(key: string, content: unknown, context?: WriteContext): Promise<void>;
  /** Invalidates the entries with these tags, for all instances. */
  revalidateTag(tags: string | string[], durations?: Durations): Promise<void>;
  /** Called by Next.js between requests. */
  resetRequestCache(): void;
};

/** The renders of one key that may be in flight. */
type Renders = {
  /**
   * The start of the earliest render, since a write does not identify the read that preceded it.
   */
  readonly start: RenderStart;
  /** Reads that found nothing fresh and are still awaiting their write. */
  pending: number;
};

/** The maximum keys that a handler tracks. The image handler lives as long as the process. */
const rendersMax = 10_000;
/** A render that has not been stored after this time has failed. */
const renderMsMax = 10 * 60_000;
/**
 * Makes Next.js render a page for which a miss would restore the build's 404. If the render fails,
 * Next.js stores this value again, so it differs from the `null` of a real 404.
 */
const expiredNotFound: RouteEntry = { value: false, lastModified: -1 };

/**
 * Creates the handler class for `cacheHandler` in next.config. Make it the default export of the
 * file named there.
 * @throws {CacheError} INVALID_ARGUMENT if `cache` is neither a client nor a function
 */
export function createCacheHandler(
  cache: CacheSource,
  options: NextOptions = {},
): new (
  context?: HandlerContext,
) => RouteCacheHandler {
  const items = new NextItems(cache, options);
  const builds = new Builds(items);
  return class HoldfastCacheHandler extends RequestHandler {
    constructor({ serverDistDir, _requestHeaders }: HandlerContext = {}) {
      super(items, builds.get(serverDistDir), _requestHeaders?.["x-prerender-revalidate"]);
    }
  };
}

/** Next.js creates one for every request. */
class RequestHandler implements RouteCacheHandler {
  readonly #items: NextItems;
  readonly #build: BuiltPages | undefined;
  readonly #isOnDemand: boolean;
  readonly #renders = new Map<string, Renders>();
  /** No render of this request begins earlier. */
  readonly #createdAt = nowMs();

  constructor(items: NextItems, build: BuiltPages | undefined, token: unknown) {
    this.#isOnDemand = build?.isRevalidationToken(token) ?? false;
    this.#items = items;
    this.#build = build;
    void items.refreshStamp();
    build?.register();
  }

  async get(key: string, context: ReadContext = {}): Promise<RouteEntry | null> {
    const isData = context.kind === "FETCH";
    const name = this.#nameOf(key, isData);
    if (name === undefined) return null;
    const build = isData ? undefined : this.#build;
    const tags = [...(context.tags ?? []), ...(context.softTags ?? [])];
    const { item, start } = await this.#items.read<RouteContent>(
      name,
      tags,
      build && ((items) => build.read(items, key, context)),
    );
    const wasNotFound = item === undefined && build?.wasNotFound(key) === true;
    if (this.#isOnDemand) build?.renders.record(key);
    const rendered = wasNotFound && !this.#isOnDemand && (await build.renders.render(key));
    if (rendered) return { ...rendered, lastModified: nowMs() } as RouteEntry;
    this.#beginRender(name, start, item === undefined || needsRender(item, context));
    if (item === undefined) return wasNotFound ? expiredNotFound : null;
    if (item.isStale) return staleEntry(item, context);
    const { value, cacheControl } = item.content;
    return { value, lastModified: nowMs() - item.ageMs, ...(cacheControl && { cacheControl }) };
  }

  async set(key: string, content: unknown, context: WriteContext = {}): Promise<void> {
    const value = (content ?? null) as Content | null;
    const isData = value?.kind === "FETCH";
    const name = this.#nameOf(key, isData);
    if (name === undefined) return;
    const start = this.#endRender(name);
    if (content === expiredNotFound.value) return;
    const { cacheControl } = context;
    const written = {
      content: { value, cacheControl },
      tags: [...new Set([...(context.tags ?? []), ...tagsOf(value)])],
      beganAt: start?.at ?? this.#createdAt,
      expire: cacheControl?.expire,
    };
    if (this.#isOnDemand) this.#build?.renders.record(key, written.content);
    const isWritten = await this.#items.write<RouteContent>(name, written, start);
    if (isData) return;
    if (!isWritten && this.#isOnDemand) await this.#items.expire(name);
    // A page that was rendered only because the cluster was unavailable replaces nothing.
    else if (start !== undefined && start.stamp === undefined) return;
    await this.#build?.replace(key, context);
  }

  async revalidateTag(tags: string | string[], durations?: Durations): Promise<void> {
    await this.#items.revalidate(typeof tags === "string" ? [tags] : tags, durations);
  }

  resetRequestCache(): void {}

  /** A fresh entry is remembered too: on-demand revalidation reads it, and then renders. */
  #beginRender(name: string, start: RenderStart, willRender: boolean): void {
    const earlier = this.#renders.get(name);
    const isInFlight = earlier?.pending && start.at - earlier.start.at < renderMsMax;
    const renders = isInFlight ? earlier : { start, pending: 0 };
    if (willRender) renders.pending++;
    this.#renders.delete(name);
    this.#renders.set(name, renders);
    const [oldest = ""] = this.#renders.keys();
    if (this.#renders.size > rendersMax) this.#renders.delete(oldest);
  }

  #endRender(name: string): RenderStart | undefined {
    const renders = this.#renders.get(name);
    if (renders !== undefined && --renders.pending <= 0) this.#renders.delete(name);
    return renders?.start;
  }

  /** Pages belong to a build, whose scripts they load. Data is shared by all builds. */
  #nameOf(key: string, isData: boolean): string | undefined {
    if (isData) return `next:data:${key}`;
    return this.#build && `next:page:${this.#build.id}:${key}`;
  }
}

/** The builds, keyed by directory. */
class Builds {
  readonly #items: NextItems;
  readonly #builds = new Map<string, BuiltPages>();

  constructor(items: NextItems) {
    this.#items = items;
  }

  /** Undefined while the folder has no build, as in development. */
  get(serverDistDir: string | undefined): BuiltPages | undefined {
    if (serverDistDir === undefined) return undefined;
    const cached = this.#builds.get(serverDistDir);
    if (cached !== undefined) return cached;
    try {
      const build = new BuiltPages(this.#items, buildIdOf(serverDistDir), serverDistDir);
      this.#builds.set(serverDistDir, build);
      return build;
    } catch {
      return undefined;
    }
  }
}

/** Whether Next.js will render a new entry after reading this one. */
function needsRender(
  { content, ageMs, isStale }: ServableItem<RouteContent>,
  read: ReadContext,
): boolean {
  const seconds = read.revalidate || content.value?.revalidate || content.cacheControl?.revalidate;
  return isStale || (typeof seconds === "number" && ageMs >= seconds * 1000);
}

/**
 * A response that Next.js serves while it renders a new one. Next.js has no field for that, so the
 * entry is given an age above its revalidation time.
 */
function staleEntry(
  { content, ageMs }: ServableItem<RouteContent>,
  { revalidate }: ReadContext,
): RouteEntry {
  const { value, cacheControl } = content;
  const now = nowMs();
  if (value?.kind === "FETCH") {
    const seconds = Math.max(revalidate || 0, value.revalidate ?? 0);
    return { value, lastModified: now - ageMs - (seconds + 1) * 1000 };
  }
  const expiring = { ...cacheControl, revalidate: 1 };
  return { value, cacheControl: expiring, lastModified: now - Math.max(ageMs, 2000) };
}
