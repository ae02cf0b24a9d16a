// Connects the change data capture state machine to I/O: polls PostgreSQL for transaction
// visibility and replica replay, sends invalidation batches to the cache, and confirms WAL
// positions.

import { setMaxListeners } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import { pauseAfter } from "../../../base/backoff.js";
import type { Batch, ChangeFeed } from "../../../core/changes/change-feed.js";
import type { LogPosition, Snapshot } from "../../../core/changes/log-position.js";
import type { Targets } from "../../../core/changes/targets.js";

export type FeedPorts = {
  readonly snapshot: () => Promise<Snapshot>;
  /** How many replicas loaders read from. */
  readonly replicas: number;
  /** Returns a replica's replay position, or undefined if it is unreachable. */
  readonly replayed: (replica: number) => Promise<LogPosition | undefined>;
  readonly invalidate: (targets: Targets, signal: AbortSignal) => Promise<void>;
  /** Counts the cached items of a namespace. */
  readonly countItems: (namespace: string) => Promise<number>;
  /** Tells the database that it may discard WAL up to a position. */
  readonly confirm: (position: LogPosition) => void;
  /** Sends a keepalive to the database and requests a reply. */
  readonly ping: () => void;
  /** Whether the database is still serving this stream. */
  readonly isServed: () => Promise<boolean>;
  /** Called whenever the feed's positions may have advanced. */
  readonly onAdvance?: (() => void) | undefined;
  /** Pauses or resumes reading the WAL. */
  readonly pause: (isPaused: boolean) => void;
};

/** The maximum number of invalidation targets in flight. The rest wait in the feed. */
const inFlightMax = 50_000;
/** Milliseconds between checks for a change that readers do not see yet. */
const pollMs = { first: 1, max: 20 };
/** The retry delay for an unresponsive replica. */
const replicaRetryMs = 500;
const confirmMs = 200;
/** The ping interval, and the idle time after which another connection checks on the database. */
const pingMs = 1000;
const idleMsMax = 5000;
const responseMsMax = 5000;

export class FeedDriver {
  readonly #feed: ChangeFeed;
  readonly #ports: FeedPorts;
  readonly #abort = new AbortController();
  /** Targets in flight. */
  #inFlight = 0;
  #isPolling = false;
  /** Replicas with a position query in flight. */
  readonly #pollingReplicas = new Set<number>();
  #isCounting = false;
  #isScheduled = false;
  #isPaused = false;
  #confirmed: LogPosition;
  #lastContactAt = performance.now();
  #pingedAt = performance.now();

  constructor(feed: ChangeFeed, ports: FeedPorts) {
    this.#feed = feed;
    this.#ports = ports;
    this.#confirmed = feed.discardable;
    setMaxListeners(0, this.#abort.signal);
  }

  /** Aborted when the driver stops. */
  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  /** Runs until something fails or {@link stop} is called. @throws the failure */
  async run(): Promise<void> {
    const { signal } = this.#abort;
    const timer = setInterval(() => this.#tick(), confirmMs);
    try {
      await new Promise<void>((resolve) => {
        signal.addEventListener("abort", () => resolve(), { once: true });
        if (signal.aborted) resolve();
      });
    } finally {
      clearInterval(timer);
    }
    if (signal.reason !== undefined && signal.reason !== stopReason) throw signal.reason;
    if (this.#feed.discardable > this.#confirmed) this.#confirm();
  }

  stop(): void {
    this.#abort.abort(stopReason);
  }

  fail(reason: unknown): void {
    this.#abort.abort(reason);
  }

  /** Call it after each input to the feed. */
  schedule(): void {
    this.#lastContactAt = performance.now();
    if (this.#feed.isFull !== this.#isPaused) this.#throttle();
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    // Handle the inputs of one event loop turn as a batch.
    setImmediate(() => {
      this.#isScheduled = false;
      this.#process();
    });
  }

  #process(): void {
    if (this.#abort.signal.aborted) return;
    if (this.#feed.awaitsSnapshot) this.#startTask("look");
    if (this.#feed.awaitedItems !== undefined) this.#startTask("count");
    for (let replica = 0; replica < this.#ports.replicas; replica++) {
      if (this.#feed.awaitedReplay(replica) === undefined || this.#pollingReplicas.has(replica))
        continue;
      this.#awaitReplica(replica).catch((error: unknown) => this.fail(error));
    }
    while (this.#inFlight < inFlightMax) {
      const batch = this.#feed.take();
      if (batch === undefined) break;
      this.#send(batch);
    }
    this.#ports.onAdvance?.();
    if (this.#feed.isFull !== this.#isPaused) this.#throttle();
  }

  #send(batch: Batch): void {
    const { size } = batch.targets;
    this.#inFlight += size;
    this.#ports.invalidate(batch.targets, this.#abort.signal).then(
      () => {
        this.#inFlight -= size;
        this.#feed.acknowledge(batch);
        this.#process();
      },
      (error: unknown) => this.fail(error),
    );
  }

  #startTask(task: "look" | "count" | "ask"): void {
    const tasks = { look: this.#pollSnapshot, count: this.#countItems, ask: this.#checkLiveness };
    tasks[task].call(this).catch((error: unknown) => this.fail(error));
  }

  /**
   * While the database reads a large transaction that concerns no published table, it sends nothing
   * and ignores pings. A new connection would begin with the same transaction again.
   */
  async #checkLiveness(): Promise<void> {
    const timeout = this.#sleep(responseMsMax).then(() => false);
    const isServed = await Promise.race([this.#ports.isServed(), timeout]);
    if (!isServed) throw new Error("the database dropped the replication stream");
  }

  async #countItems(): Promise<void> {
    const namespace = this.#feed.awaitedItems;
    if (this.#isCounting || namespace === undefined) return;
    this.#isCounting = true;
    // Without the count, keys are invalidated individually, which is slower but still correct.
    const items = await this.#ports.countItems(namespace).catch(() => Number.POSITIVE_INFINITY);
    this.#isCounting = false;
    this.#feed.setItemCount(namespace, items);
  }

  async #pollSnapshot(): Promise<void> {
    if (this.#isPolling) return;
    this.#isPolling = true;
    for (let polls = 1; this.#feed.awaitsSnapshot; polls++) {
      this.#feed.onSnapshot(await this.#ports.snapshot());
      this.#process();
      if (!this.#feed.awaitsSnapshot) break;
      await this.#sleep(pauseAfter(polls, pollMs));
    }
    this.#isPolling = false;
  }

  async #awaitReplica(replica: number): Promise<void> {
    this.#pollingReplicas.add(replica);
    while (this.#feed.awaitedReplay(replica) !== undefined) {
      const position = await this.#ports.replayed(replica);
      if (position !== undefined) this.#feed.onReplayed(replica, position);
      this.#process();
      if (this.#feed.awaitedReplay(replica) === undefined) break;
      await this.#sleep(position === undefined ? replicaRetryMs : pollMs.max);
    }
    this.#pollingReplicas.delete(replica);
  }

  #sleep(ms: number): Promise<void> {
    return delay(ms, undefined, { signal: this.#abort.signal });
  }

  #throttle(): void {
    this.#isPaused = this.#feed.isFull;
    this.#ports.pause(this.#isPaused);
  }

  #tick(): void {
    const now = performance.now();
    // Nothing is received while reading is paused.
    if (this.#isPaused) this.#lastContactAt = now;
    if (now - this.#lastContactAt > idleMsMax) {
      this.#lastContactAt = now;
      this.#startTask("ask");
    }
    if (this.#feed.discardable > this.#confirmed) this.#confirm();
    if (now - this.#pingedAt < pingMs) return;
    this.#pingedAt = now;
    this.#ports.ping();
  }

  #confirm(): void {
    this.#confirmed = this.#feed.discardable;
    this.#ports.confirm(this.#confirmed);
  }
}

const stopReason = new Error("stopped");
