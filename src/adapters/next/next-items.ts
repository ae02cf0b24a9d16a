// Reads, writes and revalidates the cache entries of both Next.js handlers. Reads and writes never
// reject: on failure, Next.js renders instead. Entries of earlier releases have different keys and
// no record of when their render began, and are never read.

import { replacesValue, stripClusterMark } from "../../sdk/failover/cluster-marks.js";
import { checkOptions } from "../../sdk/unknown-options.js";
import { anyValue } from "../any-value.js";
import {
  type CacheSource,
  ItemSource,
  isUnavailable,
  type ReloadableSource,
} from "../item-source.js";
import { RecentStamps } from "./recent-stamps.js";
import { RevalidationQueue } from "./revalidation-queue.js";
import {
  applyLegacyRecords,
  applyRevalidation,
  type Durations,
  entryMsMax,
  type Freshness,
  freshnessByAge,
  hasExpiredEarlier,
  isOverdue,
  readRecords,
} from "./revalidation-records.js";
import {
  areUnchanged,
  type Baseline,
  callTimeout,
  currentStamp,
  digest,
  expiryTag,
  type Items,
  isLinked,
  slotPrefix,
  staleTag,
  storedStamp,
  tagsPerItemMax,
  writeGuards,
} from "./tag-guards.js";

/** Options of the Next.js cache handlers. */
export type NextOptions = {
  /** The Holdfast namespace. Default: `default`. */
  readonly namespace?: string | undefined;
};

/** The contents of an item. Times are durations, so the clocks of the instances need not agree. */
type StoredEntry<Content> = {
  readonly content: Content;
  readonly tags: readonly string[];
  /** Milliseconds from the beginning of the render until it was stored. */
  readonly renderMs: number;
  readonly baseline: Baseline;
};

/** An entry that may be served. */
export type ServableItem<Content> = Pick<StoredEntry<Content>, "content" | "tags" | "renderMs"> & {
  /** Milliseconds since it was stored. */
  readonly ageMs: number;
  /** Whether one of its tags was revalidated, while it may still be served. */
  readonly isStale: boolean;
};

/** State that a read passes to the write of the following render. */
export type RenderStart = {
  /** Undefined means the read failed, so the result cannot be validated. */
  readonly stamp: number | undefined;
  readonly readerTags: readonly string[];
  /** When the read ended, by {@link nowMs}. */
  readonly at: number;
};

export type Read<Content> = {
  readonly item: ServableItem<Content> | undefined;
  readonly start: RenderStart;
};

/** The entry that {@link NextItems.write} stores. */
export type NewEntry<Content> = Pick<StoredEntry<Content>, "content" | "tags"> & {
  /** The earliest time at which its render can have begun, by {@link nowMs}. */
  readonly beganAt: number;
  /** Seconds after which it may no longer be served. Default: never. */
  readonly expire?: number | undefined;
};

/** Content whose freshness must be checked. */
export type Candidate = {
  readonly baseline: Baseline;
  /** Its own tags and the reader's. Each list has its own guards: all readers share the first. */
  readonly tagLists: readonly (readonly string[])[];
  /** Milliseconds since its render began. */
  readonly ageMs: number;
  /** Whether it may have been rendered before the baseline. */
  readonly predatesBaseline?: boolean;
};

/** The prefix of the tags that Next.js derives from paths. */
const pathTag = "_N_T_";
/** In the revalidation queue, this prefix marks the name of an entry instead of a tag. */
const entryMarker = "\0entry:";
/** This tag is never invalidated, so only a namespace invalidation rejects its guard. */
const namespaceTag = "next:namespace";
/** {@link NextItems.refreshStamp} reuses a stamp that is younger than this. */
const refreshMs = 1000;
/** The cluster retains invalidations only this long, and may have been replaced since. */
const stampMsMax = 10 * 60_000;

export class NextItems {
  readonly #source: ReloadableSource<unknown>;
  readonly #queue: RevalidationQueue;
  readonly #warned = new Set<string>();
  readonly #stamps = new RecentStamps();
  #refresh: Promise<unknown> | undefined;
  #hasFailed = false;

  constructor(cache: CacheSource, options: NextOptions) {
    checkOptions("the cache handler", options, { namespace: true });
    const { namespace = "default" } = options;
    this.#source = new ItemSource(cache, { namespace, codec: anyValue });
    this.#queue = new RevalidationQueue(async (queued, durations) => {
      const tags = queued.filter((one) => !one.startsWith(entryMarker));
      const keys = queued
        .filter((one) => one.startsWith(entryMarker))
        .map((one) => one.slice(entryMarker.length))
        .map((name) => keyOf(slotPrefix(name), name));
      try {
        const items = await this.#source.reloadables();
        if (tags.length > 0) await applyRevalidation(items, tags, durations);
        if (keys.length > 0) await items.invalidateKeys(keys, callTimeout);
      } catch (error) {
        this.#warn("revalidate tags", error);
        throw error;
      }
      // All earlier stamps would invalidate the renders that this revalidation triggers.
      await this.#takeAnyStamp();
    });
  }

  /** Takes a stamp for renders that begin without a read, unless there is a recent one. */
  async refreshStamp(): Promise<void> {
    const now = nowMs();
    if (now - (this.#stamps.before(now)?.at ?? 0) < refreshMs) return;
    this.#refresh ??= this.#takeAnyStamp().finally(() => {
      this.#refresh = undefined;
    });
    await this.#refresh;
  }

  /** Ignores errors, since reads and writes report them. */
  async #takeAnyStamp(): Promise<void> {
    try {
      await this.#takeStamp(await this.#source.reloadables(), slotPrefix(`${nowMs()}`));
    } catch {
      this.#hasFailed = true;
    }
  }

  async #takeStamp(items: Items, prefix: string): Promise<number> {
    const stamp = await currentStamp(items, prefix);
    this.#stamps.add({ prefix, stamp, at: nowMs() });
    return stamp;
  }

  /**
   * @param readerTags tags that apply to this reader, besides the entry's own
   * @param fallback a fallback lookup for when the cluster has no entry
   */
  async read<Content>(
    name: string,
    readerTags: readonly string[],
    fallback?: (items: Items) => Promise<ServableItem<Content> | undefined>,
  ): Promise<Read<Content>> {
    const prefix = slotPrefix(name);
    const result = await this.attempt(`read ${name}`, async (items) => {
      if (!(await this.#queue.areApplied([entryMarker + name]))) return { item: undefined };
      const [lookup, stamp] = await Promise.all([
        items.lookup(keyOf(prefix, name), callTimeout),
        this.#takeStamp(items, prefix),
      ]);
      let item: ServableItem<Content> | undefined;
      // An entry that this runtime cannot read is rendered again. The fallback would be older.
      if (lookup.status !== "HIT") item = await fallback?.(items);
      else if (typeof lookup.value === "object") {
        const { content, tags, renderMs, baseline } = lookup.value as StoredEntry<Content>;
        const freshness = await this.freshness(items, {
          baseline: { ...baseline, stamp: storedStamp(baseline.stamp, lookup) },
          tagLists: [tags, readerTags],
          ageMs: lookup.ageMs + renderMs,
        });
        const isStale = freshness === "stale";
        if (freshness !== "expired")
          item = { content, tags, renderMs, ageMs: lookup.ageMs, isStale };
      }
      // The invalidation that was just found, or applied, may be later than the first stamp.
      const isOutdated = item === undefined ? lookup.status === "HIT" : item.isStale;
      return { item, stamp: isOutdated ? await this.#takeStamp(items, prefix) : stamp };
    });
    this.#hasFailed ||= result === undefined;
    return { item: result?.item, start: { stamp: result?.stamp, readerTags, at: nowMs() } };
  }

  /**
   * Stores an entry, unless one of its tags has expired since its render began.
   * @param start undefined means Next.js has rendered it without a read
   * @returns false if the write, or the read before it, has failed
   */
  async write<Content>(
    name: string,
    newEntry: NewEntry<Content>,
    start: RenderStart | undefined,
  ): Promise<boolean> {
    if (start !== undefined && start.stamp === undefined) return false;
    const { expire, content, tags, beganAt } = newEntry;
    const prefix = slotPrefix(name);
    const key = keyOf(prefix, name);
    const ttlMs = Math.min(entryMsMax, Math.ceil((expire ?? Number.POSITIVE_INFINITY) * 1000));
    const isDone = await this.attempt(`store ${name}`, async (items) => {
      const stamp = start?.stamp ?? (await this.#takeStamp(items, prefix));
      const baseline =
        start === undefined
          ? await this.#borrowBaseline(items, name, newEntry, ttlMs)
          : { prefix, stamp, ttlMs };
      if (baseline === undefined) {
        await items.invalidateKeys([key], { local: true, ...callTimeout });
        return true;
      }
      const renderMs = Math.max(0, Math.ceil(nowMs() - beganAt));
      const storedBaseline = { ...baseline, stamp: stripClusterMark(baseline.stamp) };
      const stored: StoredEntry<Content> = { content, tags, renderMs, baseline: storedBaseline };
      const guards = guardedTags([tags, start?.readerTags ?? []]).map((list) =>
        writeGuards(items, baseline, list),
      );
      // On-demand revalidation replaces an entry without reading or invalidating it.
      const replacing = start === undefined && { [replacesValue]: true };
      const stamped = { tags: itemTags(tags), loadStamp: stamp, ignoreDeletes: true, ...replacing };
      // Without `orDelete`, the old page would be served while each request renders a new one.
      const entry = items.store(key, stored, {
        ttl: ttlMs,
        orDelete: true,
        ...stamped,
        ...callTimeout,
      });
      await Promise.all([...guards, entry]);
      return true;
    });
    return isDone === true;
  }

  /** Invalidates one entry, with the retries of {@link revalidate}. */
  expire(name: string): Promise<void> {
    return this.revalidate([entryMarker + name]);
  }

  /** The baseline of a render that followed no read; undefined means its result may be outdated. */
  async #borrowBaseline(
    items: Items,
    name: string,
    { tags, beganAt }: NewEntry<unknown>,
    ttlMs: number,
  ): Promise<Baseline | undefined> {
    await this.#refresh;
    // Next.js waits for a read or for `refreshTags` before it renders anything. So unless that has
    // failed, the first stamp of the process is early enough for its first request.
    const first = this.#hasFailed ? undefined : this.#stamps.first;
    const taken = this.#stamps.before(beganAt) ?? first;
    if (taken === undefined || beganAt - taken.at > stampMsMax) return undefined;
    if (taken.at > beganAt) {
      const records = await readRecords(items, tags, true);
      if (freshnessByAge(records, nowMs() - beganAt) !== "fresh") return undefined;
    }
    const baseline = { prefix: `${taken.prefix}${digest(name)}:`, stamp: taken.stamp, ttlMs };
    return (await areUnchanged(items, baseline, [namespaceTag])) ? baseline : undefined;
  }

  /**
   * Makes all entries with one of the tags stale, or expires them if no durations are given.
   * @throws {CacheError} when the cluster is unavailable and the retry queue is full
   */
  revalidate(tags: readonly string[], durations?: Durations): Promise<void> {
    return this.#queue.revalidate(tags, durations);
  }

  /** @throws {CacheError} when the cluster does not respond */
  async freshness(items: Items, candidate: Candidate): Promise<Freshness> {
    const { baseline, tagLists, ageMs, predatesBaseline = false } = candidate;
    const tags = tagLists.flat();
    if (!(await this.#queue.areApplied(tags))) return "expired";
    const isUnchanged = async (clusterTag: (tag: string) => string, lists = tagLists) => {
      const results = lists.map((list) => areUnchanged(items, baseline, list.map(clusterTag)));
      return (await Promise.all(results)).every(Boolean);
    };
    const check = () => Promise.all([isUnchanged(expiryTag), isUnchanged(staleTag)]);
    const [first, records] = await Promise.all([
      check(),
      readRecords(items, tags, predatesBaseline),
    ]);
    const hasApplied = await applyLegacyRecords(items, records, ageMs);
    const [isUnexpired, isFresh] = hasApplied ? await check() : first;
    const earlier = predatesBaseline ? freshnessByAge(records, ageMs) : "fresh";
    if (!isUnexpired || earlier === "expired") return "expired";
    if (isFresh) return earlier;
    // Without a record, it is not known for how long the entry may be served.
    const soft = records.filter(({ kind }) => kind === "stale");
    if (soft.every(isOverdue)) return "expired";
    if (soft.some((record) => hasExpiredEarlier(record, ageMs))) return "expired";
    const overdue = soft.filter(isOverdue).map(({ tag }) => [tag]);
    // A revalidation in another region leaves no record here.
    if (isLinked(items)) overdue.push(tags.filter((tag) => !soft.some((one) => one.tag === tag)));
    return (await isUnchanged(staleTag, overdue)) ? "stale" : "expired";
  }

  /** Runs a cache operation. Returns undefined if it fails. */
  async attempt<Result>(
    what: string,
    work: (items: Items) => Promise<Result>,
  ): Promise<Result | undefined> {
    try {
      return await work(await this.#source.reloadables());
    } catch (error) {
      this.#warn(what, error);
      return undefined;
    }
  }

  /** Warns once of each kind of error that is not an outage. */
  #warn(what: string, error: unknown): void {
    const { code, message } = error as { code?: string; message?: string };
    if (isUnavailable(error) || this.#warned.has(`${code}`)) return;
    this.#warned.add(`${code}`);
    process.emitWarning(`the Next.js cache cannot ${what}: ${message}`, "HoldfastWarning");
  }
}

/** The lists of the cluster's tags that {@link NextItems.freshness} needs guards for. */
export function guardedTags(tagLists: Candidate["tagLists"]): string[][] {
  return tagLists.flatMap((list) => [list.map(expiryTag), list.map(staleTag)]);
}

/** The prefix identifies the entry; the name is there for operators. */
function keyOf(prefix: string, name: string): string {
  return (
    prefix +
    name
      .replace(/^next:/, "")
      .slice(0, 200)
      .toWellFormed()
  );
}

/** The entry's own item has as many tags as fit, so that an invalidation frees its memory. */
function itemTags(tags: readonly string[]): string[] {
  const ownFirst = new Set([...tags.filter((tag) => !tag.startsWith(pathTag)), ...tags]);
  return [...ownFirst].slice(0, tagsPerItemMax).map(expiryTag);
}

/** Unix time in milliseconds on the clock that Next.js compares with. */
export function nowMs(): number {
  return performance.timeOrigin + performance.now();
}
