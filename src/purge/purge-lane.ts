// What one cache in front has still to forget. Tags that come while a request is under way go
// together in the next one; what fails is repeated, and joined by what comes later. So a cache in
// trouble gets no more requests, and nothing is forgotten that it should forget.

import { setTimeout as delay } from "node:timers/promises";
import { RateBucket } from "../base/rate-bucket.js";
import { instant } from "../base/time.js";
import { type FrontCache, PurgeError } from "./front-cache.js";

/** Milliseconds in which tags gather: each shard tells of an invalidation by itself. */
const gatherMs = 20;
const requestMsMax = 10_000;
const pauseMsMin = 250;
const pauseMsMax = 30_000;
/** With more tags than this waiting, the whole cache forgets everything instead. */
const waitingMax = 50_000;

export type LaneReports = {
  /** Hears of requests that have failed, and of what the cache has forgotten. */
  readonly onFailure: (cache: string, error: unknown) => void;
  readonly onPurged: (cache: string, keys: readonly string[] | undefined, ms: number) => void;
};

type Waiting = { keys: Set<string> | undefined; readonly done: (() => void)[] };

export class PurgeLane {
  readonly #cache: FrontCache;
  readonly #reports: LaneReports;
  readonly #end = new AbortController();
  readonly #bucket = new RateBucket();
  #waiting: Waiting = { keys: new Set(), done: [] };
  #isRunning = false;
  /** Why the last request has failed; undefined = it has not. */
  trouble: string | undefined;

  constructor(cache: FrontCache, reports: LaneReports) {
    this.#cache = cache;
    this.#reports = reports;
    const { rate } = cache;
    if (rate !== undefined) this.#bucket.change(rate.perSecond, rate.burst, now());
  }

  get name(): string {
    return this.#cache.name;
  }

  /** Resolves once the cache has forgotten the pages. Undefined = all. Never rejects. */
  purge(keys: readonly string[] | undefined): Promise<void> {
    return new Promise((done) => {
      const waiting = this.#waiting;
      waiting.done.push(done);
      if (keys === undefined) waiting.keys = undefined;
      for (const key of keys ?? []) waiting.keys?.add(key);
      if ((waiting.keys?.size ?? 0) > waitingMax) waiting.keys = undefined;
      if (this.#isRunning) return;
      this.#isRunning = true;
      void this.#run();
    });
  }

  close(): void {
    this.#end.abort();
  }

  async #run(): Promise<void> {
    const { signal } = this.#end;
    while (this.#waiting.done.length > 0 && !signal.aborted) {
      await delay(gatherMs, undefined, { signal }).catch(() => undefined);
      const { keys, done } = this.#waiting;
      this.#waiting = { keys: new Set(), done: [] };
      const failed = await this.#forget(keys && [...keys]);
      if (failed === undefined) for (const one of done) one();
      else this.#putBack(failed.keys, done);
    }
    this.#isRunning = false;
  }

  /** Sends requests until one fails. Returns what is left then. */
  async #forget(
    keys: readonly string[] | undefined,
  ): Promise<{ readonly keys: readonly string[] | undefined } | undefined> {
    const { tagsMax } = this.#cache;
    const { signal } = this.#end;
    for (let from = 0; from < (keys?.length ?? 1) && !signal.aborted; from += tagsMax) {
      const some = keys?.slice(from, from + tagsMax);
      const begun = performance.now();
      try {
        await this.#turn();
        const late = AbortSignal.timeout(requestMsMax);
        await this.#cache.purge(some, AbortSignal.any([signal, late]));
        this.trouble = undefined;
        this.#pauseMs = pauseMsMin;
        this.#reports.onPurged(this.name, some, performance.now() - begun);
      } catch (error) {
        if (signal.aborted) return undefined;
        this.trouble = error instanceof Error ? error.message : String(error);
        this.#reports.onFailure(this.name, error);
        const wanted = error instanceof PurgeError ? error.retryAfterMs : undefined;
        const pauseMs = Math.min(pauseMsMax, wanted ?? this.#pauseMs);
        this.#pauseMs = Math.min(pauseMsMax, 2 * this.#pauseMs);
        await delay(pauseMs, undefined, { signal }).catch(() => undefined);
        return { keys: keys?.slice(from) };
      }
    }
    return undefined;
  }

  #pauseMs = pauseMsMin;

  /** Waits until the cache takes another request. */
  async #turn(): Promise<void> {
    if (this.#cache.rate === undefined) return;
    const { signal } = this.#end;
    for (let waitMs = this.#bucket.waitMs(now()); waitMs > 0; waitMs = this.#bucket.waitMs(now())) {
      await delay(Math.ceil(waitMs), undefined, { signal });
    }
    this.#bucket.take(now(), 1);
  }

  #putBack(keys: readonly string[] | undefined, done: readonly (() => void)[]): void {
    const waiting = this.#waiting;
    waiting.done.push(...done);
    if (keys === undefined) waiting.keys = undefined;
    else for (const key of keys) waiting.keys?.add(key);
  }
}

function now(): ReturnType<typeof instant> {
  return instant(performance.now());
}
