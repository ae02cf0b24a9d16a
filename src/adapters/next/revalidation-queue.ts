// Tracks tag revalidations until the cluster has applied them, and retries those that fail, for
// example during an outage.

import { within } from "../../sdk/load/deadlines.js";
import type { Durations } from "./revalidation-records.js";
import { callTimeout } from "./tag-guards.js";

type Apply = (tags: readonly string[], durations: Durations | undefined) => Promise<void>;

/** Milliseconds between attempts. */
const retryMs = 1000;
/** The maximum number of tags queued for the cluster. */
const queuedMax = 10_000;

export class RevalidationQueue {
  readonly #apply: Apply;
  /** Each call stores a new object, so that a retry in flight does not acknowledge a later call. */
  readonly #queued = new Map<string, Durations>();
  readonly #inFlight = new Map<Promise<void>, ReadonlySet<string>>();
  #retry: NodeJS.Timeout | undefined;

  constructor(apply: Apply) {
    this.#apply = apply;
  }

  /**
   * Whether the cluster has all of this instance's revalidations of the tags. It waits briefly for
   * those in flight, since Next.js sends its response before they end.
   */
  async areApplied(tags: readonly string[]): Promise<boolean> {
    const calls = [...this.#inFlight].flatMap(([call, own]) =>
      tags.some((tag) => own.has(tag)) ? [call] : [],
    );
    if (calls.length > 0) {
      const results = await within(callTimeout.timeoutMs, Promise.allSettled(calls));
      if (!results?.every(({ status }) => status === "fulfilled")) return false;
    }
    return !tags.some((tag) => this.#queued.has(tag));
  }

  /**
   * Applies a revalidation, or queues it for a retry on failure.
   * @throws {CacheError} when it fails and the queue is full
   */
  async revalidate(tags: readonly string[], durations: Durations | undefined): Promise<void> {
    if (tags.length === 0) return;
    const call = this.#apply(tags, durations);
    this.#inFlight.set(call, new Set(tags));
    try {
      await call;
    } catch (error) {
      const added = tags.filter((tag) => !this.#queued.has(tag));
      if (this.#queued.size + added.length > queuedMax) throw error;
      const { expire = Number.POSITIVE_INFINITY } = durations ?? { expire: 0 };
      for (const tag of tags) {
        const shortest = Math.min(expire, this.#queued.get(tag)?.expire ?? expire);
        this.#queued.set(tag, { expire: shortest });
      }
      this.#retryLater();
    } finally {
      this.#inFlight.delete(call);
    }
  }

  #retryLater(): void {
    this.#retry ??= setTimeout(async () => {
      await this.#flush().catch(() => undefined);
      this.#retry = undefined;
      if (this.#queued.size > 0) this.#retryLater();
    }, retryMs).unref();
  }

  async #flush(): Promise<void> {
    const queued = [...this.#queued];
    for (const expire of new Set(queued.map(([, durations]) => durations.expire))) {
      const batch = queued.filter(([, durations]) => durations.expire === expire);
      const tags = batch.map(([tag]) => tag);
      await this.#apply(tags, { expire });
      for (const [tag, durations] of batch) {
        if (this.#queued.get(tag) === durations) this.#queued.delete(tag);
      }
    }
  }
}
