// The items of a Next.js application. Nothing here rejects: what cannot be cached is rendered.

import { anyValue } from "../any-value.js";
import { type CacheSource, ItemSource, isAway } from "../item-source.js";
import { indexed, indexedMax, itemMsMax, TagMarks } from "./tag-marks.js";

/** Options of the handlers. */
export type NextOptions = {
  /** The namespace of the cluster. Default: `default`. */
  readonly namespace?: string | undefined;
};

/** The contents of an item. Times are durations, so the clocks of the instances need not agree. */
type Stored<Content> = {
  readonly content: Content;
  readonly tags: readonly string[];
  /** Milliseconds from the beginning of the work on the content until it was stored. */
  readonly madeInMs: number;
};

/** An item that may be served. */
export type ServableItem<Content> = Omit<Written<Content>, "expire"> & {
  /** Milliseconds since it was stored. */
  readonly ageMs: number;
  /** Whether one of its tags wants a new one, while this one may still be served. */
  readonly isStale: boolean;
};

/** The item that {@link NextItems.write} stores. */
export type Written<Content> = Stored<Content> & {
  /** Seconds after which it may no longer be served. Default: never. */
  readonly expire?: number | undefined;
};

/** Pages do not wait longer for the cache: making them anew is faster. */
const waiting = { timeoutMs: 1000 };

export class NextItems {
  readonly #source: ItemSource<unknown>;
  readonly marks: TagMarks;
  readonly #warned = new Set<string>();

  constructor(cache: CacheSource, { namespace = "default" }: NextOptions) {
    this.#source = new ItemSource(cache, { namespace, codec: anyValue });
    this.marks = new TagMarks(this.#source);
  }

  /** @param more tags that count for this reader, besides the item's own */
  async read<Content>(
    key: string,
    more: readonly string[],
  ): Promise<ServableItem<Content> | undefined> {
    return this.#quietly(`read ${key}`, async () => {
      const lookup = await (await this.#source.items()).lookup(key, waiting);
      if (lookup.status !== "HIT") return undefined;
      const { content, tags, madeInMs } = lookup.value as Stored<Content>;
      const { ageMs } = lookup;
      const state = await this.marks.judge([...tags, ...more], ageMs + madeInMs, waiting);
      if (state === "expired") return undefined;
      return { content, tags, madeInMs, ageMs, isStale: state === "stale" };
    });
  }

  async write<Content>(key: string, written: Written<Content>): Promise<void> {
    const { expire, ...stored } = written;
    const ttl = Math.min(itemMsMax, Math.ceil((expire ?? Number.POSITIVE_INFINITY) * 1000));
    const tags = indexed(written.tags).slice(0, indexedMax);
    await this.#quietly(`store ${key}`, async () => {
      const items = await this.#source.items();
      // Otherwise the old page would be served again and again, while each request makes a new one.
      await items.set(key, stored, { ttl, tags, orDelete: true, ...waiting });
    });
  }

  /** Tells once of each kind of error that does not pass by itself. */
  async #quietly<Result>(what: string, work: () => Promise<Result>): Promise<Result | undefined> {
    try {
      return await work();
    } catch (error) {
      const { code, message } = error as { code?: string; message?: string };
      if (isAway(error) || this.#warned.has(`${code}`)) return undefined;
      this.#warned.add(`${code}`);
      process.emitWarning(`the cache of Next.js cannot ${what}: ${message}`, "HoldfastWarning");
      return undefined;
    }
  }
}

/** Milliseconds since 1970 on the clock that Next.js compares with. */
export function clock(): number {
  return performance.timeOrigin + performance.now();
}
