// Serves prerendered Next.js pages from disk until they are invalidated or replaced. To detect
// invalidations, each build records a shard's sequence number (its load stamp): any later
// invalidation applies to its pages. The first process that reaches the cluster records it.

import { clusterOf, earliestStamp, stripClusterMark } from "../../sdk/failover/cluster-marks.js";
import { AwaitedRenders } from "./awaited-renders.js";
import { BuildFiles } from "./build-files.js";
import { guardedTags, type NextItems, nowMs, type ServableItem } from "./next-items.js";
import { type RouteContent, tagsOf } from "./route-content.js";
import {
  areUnchanged,
  type Baseline,
  callTimeout,
  currentStamp,
  digest,
  type Items,
  slotPrefix,
  storedStamp,
} from "./tag-guards.js";

/** How long after its stamp the pages of a build are served. */
const buildTtlMs = 365 * 24 * 3_600_000;
/** Stored instead of a stamp that the cluster has lost, along with the invalidations after it. */
const lostMarker = "lost";
const pageKinds = ["APP_PAGE", "APP_ROUTE", "PAGES"];
/** Pages whose guards are written concurrently. */
const guardConcurrency = 16;

export class BuiltPages {
  readonly id: string;
  readonly renders: AwaitedRenders;
  readonly #entries: NextItems;
  readonly #files: BuildFiles;
  readonly #prefix: string;
  /** The first stamp that this process has read in each cluster. */
  readonly #stamps = new Map<number, unknown>();
  #registration: Promise<void> | undefined;

  constructor(entries: NextItems, id: string, serverDistDir: string) {
    this.id = id;
    this.#entries = entries;
    this.#files = new BuildFiles(serverDistDir);
    this.renders = new AwaitedRenders(this.#files, serverDistDir);
    this.#prefix = slotPrefix(`build:${id}`);
  }

  /**
   * Writes the guards of all pages in the background, once. The cluster remembers invalidations for
   * a few minutes only, and the first visit of a page may come much later.
   */
  register(): void {
    this.#registration ??= this.#entries
      .attempt("register the pages of the build", (items) => this.#writeGuards(items))
      .then((isDone) => {
        if (!isDone) this.#registration = undefined;
      });
  }

  /** @throws {CacheError} when the cluster does not respond */
  async read(
    items: Items,
    key: string,
    context: object,
  ): Promise<ServableItem<RouteContent> | undefined> {
    const page = await this.#files.read(key, context);
    const baseline = page && (await this.#baseline(items));
    if (page === undefined || baseline === undefined) return undefined;
    const { value, cacheControl, lastModified } = page;
    const tags = tagsOf(value);
    const ageMs = Math.max(0, nowMs() - lastModified);
    const tagLists = [[...tags, this.#tagOf(key)]];
    const candidate = { baseline, tagLists, ageMs, predatesBaseline: true };
    const freshness = await this.#entries.freshness(items, candidate);
    if (freshness === "expired") return undefined;
    const isStale = freshness === "stale";
    return { content: { value, cacheControl }, tags, renderMs: 0, ageMs, isStale };
  }

  isRevalidationToken(token: unknown): boolean {
    return token !== undefined && token === this.#files.revalidationToken;
  }

  wasNotFound(key: string): boolean {
    return this.#files.wasNotFound(key);
  }

  /** Records that a page was re-rendered, so that evicting it does not restore the prebuilt one. */
  async replace(key: string, context: object): Promise<void> {
    // A write does not reveal the prebuilt page's kind, since the new entry may be a redirect.
    const reads = pageKinds.map((kind) => this.#files.read(key, { ...context, kind }));
    if (!(await Promise.all(reads)).some(Boolean)) return;
    const tags = [this.#tagOf(key)];
    const isReplaced = await this.#entries.attempt("replace a built page", async (items) => {
      const baseline = await this.#baseline(items);
      return baseline === undefined || !(await areUnchanged(items, baseline, tags));
    });
    if (!isReplaced) await this.#entries.revalidate(tags);
  }

  #tagOf(key: string): string {
    return `next:built:${digest(`${this.id} ${key}`)}`;
  }

  async #writeGuards(items: Items): Promise<true> {
    const baseline = await this.#baseline(items);
    if (baseline === undefined || isBuilding()) return true;
    const pages = this.#files.list();
    const work = async (): Promise<void> => {
      for await (const { key, tags } of pages) {
        const lists = guardedTags([[...tags, this.#tagOf(key)]]);
        await Promise.all(lists.map((list) => areUnchanged(items, baseline, list)));
      }
    };
    await Promise.all(Array.from({ length: guardConcurrency }, work));
    return true;
  }

  /** Returns undefined if it is not known which pages are still valid. */
  async #baseline(items: Items): Promise<Baseline | undefined> {
    const prefix = this.#prefix;
    const key = `${prefix}build:${this.id}`;
    const options = { ttl: buildTtlMs, ...callTimeout };
    let record = await items.lookup(key, callTimeout);
    if (record.status === "MISS") {
      if (!this.#stamps.has(clusterOf(record.loadStamp))) {
        const first = { ifAbsent: true, ...options };
        await items.store(key, await this.#firstStamp(items), first);
      }
      record = await items.lookup(key, { readMode: "linearizable", ...callTimeout });
    }
    const hit = record.status === "HIT" ? record : undefined;
    const cluster = clusterOf(record.status === "HIT" ? record.version : record.loadStamp);
    if (hit && !this.#stamps.has(cluster)) this.#stamps.set(cluster, hit.value);
    // A new instance stores a new stamp if it finds none, without knowing that one was lost.
    if (hit?.value !== this.#stamps.get(cluster) && hit?.value !== lostMarker) {
      await items.store(key, lostMarker, options);
      return undefined;
    }
    if (typeof hit?.value !== "number") return undefined;
    return { prefix, stamp: storedStamp(hit.value, hit), ttlMs: buildTtlMs };
  }

  /**
   * After the build, the current stamp is valid only together with the records of the revalidations
   * in between. Under a `ttl_max` these may have expired, or be in another region, so every
   * invalidation in the cluster's history has to count.
   */
  async #firstStamp(items: Items): Promise<number> {
    if (items.rules?.ttlMaxMs !== undefined && !isBuilding()) return earliestStamp;
    return stripClusterMark(await currentStamp(items, this.#prefix));
  }
}

function isBuilding(): boolean {
  return process.env["NEXT_PHASE"] === "phase-production-build";
}
