// Tracks the WAL position up to which client-side (near) caches, too, have applied the
// invalidations of cached queries. Writers wait for that position, but later invalidations must
// not: one frozen client would delay them all. So only one request at a time waits for near caches.
// Each shard notifies them in order, so its response confirms all earlier invalidations as well.
// Tags that arrive meanwhile share the next such request (group commit), unless this one is slow.

import { setTimeout as delay } from "node:timers/promises";
import type { LogPosition } from "../../../core/changes/log-position.js";
import { failureOf } from "../../../sdk/call/call-failure.js";
import { within } from "../../../sdk/load/deadlines.js";

export type NearConfirmationDeps = {
  /** Invalidates with `wait: "all"`. */
  readonly invalidate: (tags: readonly string[], timeoutMs: number) => Promise<unknown>;
  readonly fencedNodes: () => readonly string[];
  readonly onConfirmed: (position: LogPosition) => void;
  readonly signal: AbortSignal;
};

/** No result has this tag. */
const barrierTag = "barrier";
/** After this long, the tags are sent again without waiting for near caches. */
const hedgeMs = 200;
/** The maximum time that other tags queue behind a running request. */
const queueMs = 25;
/** The values of an unresponsive near cache expire within this timeout. */
const timeoutMs = 3000;
/** A request may wait for a fenced node until it times out, so this timeout is short. */
const fencedTimeoutMs = 200;
const retryMs = 100;
/** Larger batches need the backpressure of the ordinary path. */
const tagsMax = 256;

type Queue = {
  readonly tags: string[];
  readonly callers: ((isConfirmed: boolean | Promise<boolean>) => void)[];
};

export class NearConfirmation {
  readonly #deps: NearConfirmationDeps;
  #invalidated: LogPosition = 0n;
  /** The position at which near caches were last known to be up to date. */
  #confirmed: LogPosition = 0n;
  /** Counts invalidations that did not wait for near caches; the first is the previous worker's. */
  #unconfirmed = 1;
  #isWaiting = false;
  /** The latest request, and until when {@link awaitApplied} waits for it. */
  #latest = { done: Promise.resolve(true), until: 0 };
  /** Open only at the start of a request. */
  #queue: Queue | undefined;

  constructor(deps: NearConfirmationDeps) {
    this.#deps = deps;
  }

  /**
   * Resolves once the in-sync replicas have applied the invalidation.
   * @param sendInSync the ordinary path, which retries and does not wait for near caches
   */
  async send(tags: readonly string[], sendInSync: () => Promise<void>): Promise<void> {
    if (await this.#sendToAll(tags)) return;
    await sendInSync();
    this.#unconfirmed++;
  }

  /** Waits briefly until near caches have what was sent so far. A slow request ends the wait. */
  async awaitApplied(): Promise<void> {
    // The running request may have begun before the last invalidation.
    for (let requests = 0; requests < 2 && this.#unconfirmed > 0; requests++) {
      this.onInvalidated(this.#invalidated);
      const { done, until } = this.#latest;
      if (!(await within(Math.max(0, until - performance.now()), done))) return;
    }
  }

  /** Every {@link send} for changes up to the position has resolved. */
  onInvalidated(position: LogPosition): void {
    this.#invalidated = position;
    if (this.#unconfirmed === 0) this.#advance(position);
    else if (!this.#isWaiting && !this.#deps.signal.aborted) void this.#confirm([barrierTag]);
  }

  /** Whether near caches, too, have applied the invalidation. If not, it may not have been sent. */
  #sendToAll(tags: readonly string[]): boolean | Promise<boolean> {
    const queue = this.#queue;
    const count = tags.length + (queue?.tags.length ?? 0);
    if (count > tagsMax || this.#deps.fencedNodes().length > 0) return false;
    if (queue === undefined) {
      return !this.#isWaiting && this.#unconfirmed === 0 && this.#confirmWithTimeout(tags);
    }
    queue.tags.push(...tags);
    return new Promise((resolve) => queue.callers.push(resolve));
  }

  #closeQueue(maySend: boolean): void {
    const queue = this.#queue;
    this.#queue = undefined;
    if (queue === undefined || queue.callers.length === 0) return;
    const result = maySend && this.#confirmWithTimeout([...new Set(queue.tags)]);
    for (const resolve of queue.callers) resolve(result);
  }

  #confirmWithTimeout(tags: readonly string[]): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, hedgeMs, false).unref();
      void this.#confirm(tags).then((isConfirmed) => {
        clearTimeout(timer);
        resolve(isConfirmed);
      });
    });
  }

  #confirm(tags: readonly string[]): Promise<boolean> {
    this.#latest = { done: this.#runRequest(tags), until: performance.now() + hedgeMs };
    return this.#latest.done;
  }

  async #runRequest(tags: readonly string[]): Promise<boolean> {
    this.#isWaiting = true;
    const [position, count] = [this.#invalidated, this.#unconfirmed];
    this.#queue = { tags: [], callers: [] };
    const timer = setTimeout(() => this.#closeQueue(false), queueMs).unref();
    const isConfirmed = await this.#request(tags);
    if (isConfirmed) {
      this.#unconfirmed -= count;
      this.#advance(position);
    } else await delay(retryMs, undefined, { ref: false });
    clearTimeout(timer);
    this.#isWaiting = false;
    this.#closeQueue(isConfirmed);
    this.onInvalidated(this.#invalidated);
    return isConfirmed;
  }

  async #request(tags: readonly string[]): Promise<boolean> {
    const fenced = this.#deps.fencedNodes();
    try {
      await this.#deps.invalidate(tags, fenced.length === 0 ? timeoutMs : fencedTimeoutMs);
      return true;
    } catch (error) {
      // Clients that reach only fenced nodes cannot read the heartbeat, and bypass the cache.
      const missing = failureOf(error)?.unreached.map((shard) => shard.missing) ?? [];
      const areFenced = (names: readonly string[]): boolean =>
        names.length > 0 && names.every((name) => fenced.includes(name));
      return missing.length > 0 && missing.every(areFenced);
    }
  }

  #advance(position: LogPosition): void {
    if (position <= this.#confirmed) return;
    this.#confirmed = position;
    this.#deps.onConfirmed(position);
  }
}
