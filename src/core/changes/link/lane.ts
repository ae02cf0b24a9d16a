// Delivers one cluster's invalidations to the cluster of another region (PROTOCOL §20).
// Invalidations can be repeated, so many requests are in flight and a failed one simply rejoins
// the pending set. Pure: the caller performs the tasks that `ready` returns, and reports each
// result once.

import { pauseAfter } from "../../../base/backoff.js";
import { after, distantFuture, distantPast, type Instant } from "../../../base/time.js";
import type { LogPosition } from "../log-position.js";
import { BacklogRepeats } from "./backlog-repeats.js";
import {
  type Arrival,
  asRepeat,
  type Batch,
  bytesIn,
  earlierArrival,
  NameSet,
  type Names,
} from "./name-set.js";
import { ReplicaGate } from "./replica-gate.js";

export type LaneOptions = {
  /** The number of database replicas that the target's loaders read from. */
  readonly replicas: number;
  /** Whether the target is the source, which needs nothing before its replicas have caught up. */
  readonly isSelf: boolean;
  /** The memory limit of a set of names. Default: 32 MiB. */
  readonly bytesMax?: number | undefined;
};

export type LaneTask =
  /** Invalidate in the target, and wait for its in-sync replicas. Result: {@link Lane.onSent}. */
  | { readonly kind: "send"; readonly batch: Batch }
  /** Read the primary database's position. Result: {@link Lane.onPosition}. */
  | { readonly kind: "position" }
  /** Read a database replica's replay position. Result: {@link Lane.onReplayed}. */
  | { readonly kind: "replayed"; readonly replica: number };

/** A node processes one request without yielding, so requests stay small. */
const requestMax = { names: 256, bytes: 64 * 1024 };
/** At this interval, `inFlightMax` covers a 500 ms round trip for two namespaces. */
const roundIntervalMs = 4;
const inFlightMax = 256;
/** Large backlogs are sent a few requests at a time, so that the target keeps serving. */
const namesInFlightMax = 8192;
/**
 * The limit on bytes in flight grows while responses are quick, and shrinks while they are slow.
 * Otherwise all requests on a low-bandwidth link would time out together.
 */
const windowBytes = { min: 128 * 1024, max: 4 * 1024 * 1024 };
const slowMs = 1000;
/** A delay of this length may reorder invalidations that the application made in order. */
const reorderMs = 150;
const pollMs = 10;
const backoffMs = { first: 50, max: 500 };

/** A database query that is repeated while it is needed. */
type Poll = { isRunning: boolean; notBefore: Instant };

type Request = { readonly sentAt: Instant; readonly isRepeat: boolean };

export class Lane {
  readonly #isSelf: boolean;
  readonly #pending: NameSet;
  /** The batches in flight, oldest first. */
  readonly #inFlight = new Map<Batch, Request>();
  readonly #repeats: BacklogRepeats;
  readonly #gate: ReplicaGate | undefined;
  readonly #replicaPolls: readonly Poll[];
  #positionAt: Instant = distantPast;
  #namesInFlight = 0;
  #bytesInFlight = 0;
  #window = windowBytes.min;
  #received = 0;
  #sendAt: Instant = distantPast;
  /** 0 while requests succeed. */
  #failures = 0;
  /** The response time without a delay. It rises slowly, in case the route has changed. */
  #usualMs = Number.POSITIVE_INFINITY;

  constructor({ replicas, isSelf, bytesMax = 32 * 1024 * 1024 }: LaneOptions) {
    this.#isSelf = isSelf;
    this.#repeats = new BacklogRepeats(bytesMax, () => this.#firstRequests().map(([one]) => one));
    this.#pending = new NameSet(bytesMax);
    this.#gate = replicas === 0 ? undefined : new ReplicaGate({ replicas, bytesMax });
    this.#replicaPolls = Array.from({ length: replicas }, () => {
      return { isRunning: false, notBefore: distantPast };
    });
  }

  /** The number of calls of {@link add} so far. */
  get received(): number {
    return this.#received;
  }

  /** The number of {@link add} calls, from the first on, that the target has confirmed. */
  get confirmed(): number {
    const oldest = this.#oldest();
    return oldest === undefined ? this.#received : oldest.ticket - 1;
  }

  /** The age of the oldest unconfirmed invalidation. */
  lagMs(now: Instant): number {
    return now - (this.#oldest()?.at ?? now);
  }

  /** About how many keys, tags and namespaces are unconfirmed. */
  get size(): number {
    return this.#sets().reduce((sum, { size }) => sum + size, this.#namesInFlight);
  }

  /** The namespaces that have unconfirmed invalidations. */
  get namespaces(): string[] {
    const sent = Array.from(this.#inFlight.keys(), ({ namespace }) => namespace);
    return [...new Set([...sent, ...this.#sets().flatMap((set) => set.namespaces)])];
  }

  /** Everything that is unconfirmed, for a successor to {@link add}. */
  unconfirmed(): Names[] {
    return [...this.#inFlight.keys(), ...this.#sets().flatMap((set) => set.batches())];
  }

  add(names: Names, now: Instant): void {
    // ⚑ link-sends-again
    const batch = { ...names, oldest: { ticket: ++this.#received, at: now } };
    // ⚑ link-replicas-gate
    this.#gate?.add(asRepeat(batch));
    // Sent at once as well, so that a slow or unreachable database only delays the confirmation.
    if (!this.#isSelf) this.#pending.add(batch);
  }

  /** See {@link BacklogRepeats.onSourceLate}. */
  onSourceLate(since: Instant | undefined, now: Instant): void {
    this.#repeats.onSourceLate(since, now);
  }

  /** The tasks to start now. Call this after every input, and at {@link wakeAt}. */
  ready(now: Instant): LaneTask[] {
    const tasks: LaneTask[] = [];
    if (now >= this.#sendAt && this.#canSend()) {
      this.#sendAt = after(
        now,
        this.#failures > 0 ? pauseAfter(this.#failures, backoffMs) : roundIntervalMs,
      );
      while (this.#canSend()) tasks.push(...this.#send(now));
      // ⚑ link-notices-backlog
      if (!this.#pending.isEmpty) this.#repeats.onBacklog(now);
    }
    if (this.#pending.isEmpty)
      this.#repeats.onAllSent(() => this.#firstRequests()[0]?.[1].sentAt, now);
    if (this.#gate?.needsPosition && now >= this.#positionAt) {
      this.#gate.close();
      this.#positionAt = after(now, roundIntervalMs);
      tasks.push({ kind: "position" });
    }
    for (const [replica, poll] of this.#replicaPolls.entries()) {
      if (!this.#needsPoll(replica) || now < poll.notBefore) continue;
      poll.isRunning = true;
      tasks.push({ kind: "replayed", replica });
    }
    return tasks;
  }

  /** When {@link ready} next has a task without another input. */
  get wakeAt(): Instant {
    return Math.min(
      this.#canSend() ? this.#sendAt : distantFuture,
      this.#gate?.needsPosition ? this.#positionAt : distantFuture,
      ...this.#replicaPolls.map((poll, at) =>
        this.#needsPoll(at) ? poll.notBefore : distantFuture,
      ),
    ) as Instant;
  }

  /** @param isConfirmed false means that it failed, or its outcome is unknown */
  onSent(batch: Batch, isConfirmed: boolean, now: Instant): void {
    const bytes = bytesIn(batch);
    const { sentAt = now, isRepeat = false } = this.#inFlight.get(batch) ?? {};
    const tookMs = now - sentAt;
    const isDelayed = !isConfirmed || tookMs > this.#usualMs + reorderMs;
    // ⚑ link-notices-delay
    if (isDelayed && !isRepeat) this.#repeats.onBacklog(sentAt);
    // The window that the current rate would deliver in `slowMs`, approached a request at a time.
    const growth = bytes * (Math.min(4, slowMs / Math.max(1, tookMs)) - 1);
    const isLimiting = 2 * this.#bytesInFlight >= this.#window || this.#hasUnsent();
    const window = isConfirmed ? this.#window + (isLimiting ? growth : 0) : 0;
    this.#window = Math.min(windowBytes.max, Math.max(windowBytes.min, window));
    this.#bytesInFlight -= bytes;
    this.#inFlight.delete(batch);
    this.#namesInFlight -= Math.max(1, batch.names.length);
    if (isConfirmed) {
      if (this.#failures > 0) this.#sendAt = now;
      this.#failures = 0;
      this.#usualMs = Math.min(tookMs, this.#usualMs + (isDelayed ? 1 : 0));
      if (!isRepeat) this.#repeats.onConfirmed(batch, now);
      return;
    }
    // ⚑ link-round-awaits-retry
    if (!isRepeat) this.#repeats.onFailure(sentAt);
    // ⚑ link-retries
    (isRepeat ? this.#repeats.due : this.#pending).add(batch);
    this.#sendAt = after(now, pauseAfter(++this.#failures, backoffMs));
  }

  /** @param position undefined means the read failed */
  onPosition(position: LogPosition | undefined, now: Instant): void {
    this.#gate?.onPosition(position);
    if (position === undefined) this.#positionAt = after(now, backoffMs.max);
  }

  /** @param position undefined means the read failed */
  onReplayed(replica: number, position: LogPosition | undefined, now: Instant): void {
    const poll = this.#replicaPolls[replica];
    if (poll === undefined) return;
    poll.isRunning = false;
    poll.notBefore = after(now, position === undefined ? backoffMs.max : pollMs);
    if (position === undefined) return;
    const { batches = [], spanMs = 0 } = this.#gate?.release(replica, position) ?? {};
    // ⚑ link-release-is-backlog
    if (batches.length > 0 && spanMs > reorderMs) this.#repeats.onBacklog(now);
    for (const batch of batches) this.#pending.addRepeat(batch);
  }

  /** A failing target gets one request at a time. */
  #canSend(): boolean {
    const hasCapacity = this.#inFlight.size < (this.#failures > 0 ? 1 : inFlightMax);
    const isOpen = this.#namesInFlight < namesInFlightMax && this.#bytesInFlight < this.#window;
    return hasCapacity && isOpen && this.#hasUnsent();
  }

  #hasUnsent(): boolean {
    return !this.#pending.isEmpty || !this.#repeats.due.isEmpty;
  }

  #firstRequests(): [Batch, Request][] {
    return [...this.#inFlight].filter(([, { isRepeat }]) => !isRepeat);
  }

  /** The names leave the pending set, so one that arrives again meanwhile is sent again. */
  #send(now: Instant): LaneTask[] {
    // Repeats wait, so that they delay no invalidation that the target has yet to get.
    const isRepeat = this.#pending.isEmpty;
    const batch = (isRepeat ? this.#repeats.due : this.#pending).take(requestMax);
    if (batch === undefined) return [];
    if (!isRepeat) this.#repeats.onSend(batch);
    this.#inFlight.set(batch, { sentAt: now, isRepeat });
    this.#bytesInFlight += bytesIn(batch);
    this.#namesInFlight += Math.max(1, batch.names.length);
    return [{ kind: "send", batch }];
  }

  #needsPoll(replica: number): boolean {
    return this.#replicaPolls[replica]?.isRunning === false && !!this.#gate?.waitsFor(replica);
  }

  #sets(): NameSet[] {
    return [this.#pending, ...this.#repeats.sets(), ...(this.#gate?.sets() ?? [])];
  }

  #oldest(): Arrival | undefined {
    let oldest = earlierArrival(this.#pending.oldest, this.#gate?.oldest);
    oldest = earlierArrival(oldest, this.#repeats.oldest);
    // ⚑ link-confirms-after-receipt
    for (const batch of this.#inFlight.keys()) oldest = earlierArrival(oldest, batch.oldest);
    return oldest;
  }
}
