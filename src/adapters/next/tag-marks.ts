// When tags were revalidated, for all instances of a Next.js application. Each revalidation leaves
// a mark in the cache, and an item counts as old if its making began before the mark. Both ages
// come from the cluster, so the clocks of the instances do not matter. Beside that, the cluster
// removes items by the tags that it has indexed. Marks are needed for the others: an item may have
// more tags than the cluster indexes, Next.js adds tags of the reading page, and stale items stay
// a while.

import type { CallOptions } from "../../sdk/index.js";
import type { ItemSource } from "../item-source.js";

/** For how long items of a revalidated tag may be served while new ones are made. */
export type Durations = {
  /** Seconds. Default: as long as the item itself. */
  readonly expire?: number | undefined;
};

type State = "fresh" | "stale" | "expired";

/** No item lives longer. */
export const itemMsMax = 30 * 24 * 3_600_000;
/** Marks outlive every item that is older than them. */
const markMs = itemMsMax + 24 * 3_600_000;

/** Milliseconds between attempts to pass on what could not be told to the cluster. */
const retryMs = 1000;
/** The most tags that wait for the cluster. */
const owedMax = 10_000;

/** The most tags of an item that the cluster indexes. */
export const indexedMax = 16;
const indexedBytesMax = 256;
/** Begins the tags that Next.js derives from paths. */
const pathTag = "_N_T_";

const expiredKey = (tag: string): string => `next:expired:${tag}`;
const staleKey = (tag: string): string => `next:stale:${tag}`;

export class TagMarks {
  readonly #source: ItemSource<unknown>;
  /** Revalidations that the cluster has not heard of. */
  readonly #owed = new Map<string, Durations | undefined>();
  #retry: NodeJS.Timeout | undefined;

  constructor(source: ItemSource<unknown>) {
    this.#source = source;
  }

  /**
   * Whether an item may be served.
   * @param ageMs milliseconds since the work on its content began
   * @throws {CacheError} when the marks cannot be read
   */
  async judge(tags: readonly string[], ageMs: number, options: CallOptions = {}): Promise<State> {
    const all = [...new Set(tags)];
    if (all.some((tag) => this.#owed.has(tag))) return "expired";
    const items = await this.#source.items();
    const states = all.map(async (tag): Promise<State> => {
      const [expired, stale] = await Promise.all([
        items.lookup(expiredKey(tag), options),
        items.lookup(staleKey(tag), options),
      ]);
      if (expired.status === "HIT" && expired.ageMs <= ageMs) return "expired";
      if (stale.status !== "HIT" || stale.ageMs > ageMs) return "fresh";
      const { expire = Number.POSITIVE_INFINITY } = stale.value as Durations;
      return stale.ageMs >= expire * 1000 ? "expired" : "stale";
    });
    const distinct = new Set(await Promise.all(states));
    if (distinct.has("expired")) return "expired";
    return distinct.has("stale") ? "stale" : "fresh";
  }

  /**
   * Makes all items with one of the tags stale, or removes them if no durations are given. While
   * the cluster is away, this process remembers the tags and tells it later.
   * @throws {CacheError} when too many tags wait already
   */
  async revalidate(tags: readonly string[], durations?: Durations): Promise<void> {
    if (tags.length === 0) return;
    try {
      await this.#mark(tags, durations);
    } catch (error) {
      if (this.#owed.size + tags.length > owedMax) throw error;
      for (const tag of tags) {
        // An item that is to be removed is not merely stale.
        if (!this.#owed.has(tag) || durations === undefined) this.#owed.set(tag, durations);
      }
      this.#retryLater();
    }
  }

  async #mark(tags: readonly string[], durations: Durations | undefined): Promise<void> {
    const items = await this.#source.items();
    const options = { ttl: markMs };
    if (durations !== undefined && durations.expire !== 0) {
      const { expire } = durations;
      await Promise.all(tags.map((tag) => items.set(staleKey(tag), { expire }, options)));
      return;
    }
    await Promise.all(tags.map((tag) => items.set(expiredKey(tag), {}, options)));
    await items.invalidateTags(indexed(tags));
  }

  #retryLater(): void {
    this.#retry ??= setTimeout(async () => {
      for (const [tag, durations] of [...this.#owed]) {
        try {
          await this.#mark([tag], durations);
        } catch {
          break;
        }
        if (this.#owed.get(tag) === durations) this.#owed.delete(tag);
      }
      this.#retry = undefined;
      if (this.#owed.size > 0) this.#retryLater();
    }, retryMs).unref();
  }
}

/** The tags that the cluster can index, those of the application first. */
export function indexed(tags: readonly string[]): string[] {
  const own = tags.filter((tag) => !tag.startsWith(pathTag));
  const all = new Set([...own, ...tags]);
  return [...all].filter((tag) => tag !== "" && Buffer.byteLength(tag) <= indexedBytesMax);
}
