// Queues tag revalidations that failed, for example during an outage, and retries them until the
// cluster has applied them.

import type { Durations } from "./revalidation-records.js";

type Apply = (tags: readonly string[], durations: Durations | undefined) => Promise<void>;

/** Milliseconds between attempts. */
const retryMs = 1000;
/** The maximum number of tags queued for the cluster. */
const queuedMax = 10_000;

export class RevalidationQueue {
  readonly #apply: Apply;
  /** Each call stores a new object, so that a retry in flight does not acknowledge a later call. */
  readonly #queued = new Map<string, Durations>();
  #retry: NodeJS.Timeout | undefined;

  constructor(apply: Apply) {
    this.#apply = apply;
  }

  hasAny(tags: readonly string[]): boolean {
    return tags.some((tag) => this.#queued.has(tag));
  }

  /**
   * Applies a revalidation, or queues it for a retry on failure.
   * @throws {CacheError} when it fails and the queue is full
   */
  async revalidate(tags: readonly string[], durations: Durations | undefined): Promise<void> {
    if (tags.length === 0) return;
    try {
      await this.#apply(tags, durations);
    } catch (error) {
      const added = tags.filter((tag) => !this.#queued.has(tag));
      if (this.#queued.size + added.length > queuedMax) throw error;
      const { expire = Number.POSITIVE_INFINITY } = durations ?? { expire: 0 };
      for (const tag of tags) {
        const shortest = Math.min(expire, this.#queued.get(tag)?.expire ?? expire);
        this.#queued.set(tag, { expire: shortest });
      }
      this.#retryLater();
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
