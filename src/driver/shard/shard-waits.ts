// Queues blocking operations, such as BLPOP, on a shard's primary (PROTOCOL §16). When a key
// changes, they run again from the start in arrival order. After a primary change the callers'
// nodes resend them with the time already waited, which preserves that order.

import { appendTo } from "../../base/maps.js";
import { after, distantFuture, distantPast, earlier, type Instant } from "../../base/time.js";
import type { StepWait } from "../../model/atomic-operation.js";
import { type DataRecord, flattenRecord } from "../../model/data-record.js";
import type { RequestIdentity, StepRequest } from "../../model/data-request.js";
import type { NamespaceId } from "../../model/ids.js";
import type { ShardStore } from "../../model/shard-store.js";
import type { LoadWaiters } from "./load-waiters.js";
import { overloaded, primaryChangedError, ReplacedAttemptError } from "./refusals.js";
import type { ShardCall } from "./shard-call.js";

/**
 * Woken steps run before any other request, as in Redis, until they have taken this much time and
 * reached this count. The rest continue at the next tick, so that the node renews its lease in
 * between.
 */
const slice = { ms: 25, steps: 16 };

/**
 * The waiters whose callers are checked at each tick, in rotation. This only frees memory early,
 * since every waiter is checked before it runs.
 */
const checksPerTick = 16;

export type ShardWaitsOptions = {
  readonly store: Pick<ShardStore, "hashOf" | "resolve">;
  /** Shared by all shards of the process. */
  readonly waiters: LoadWaiters;
  /** Default: steps take no time. */
  readonly clock?: { now(): Instant };
  readonly mayServe: () => boolean;
  /** Runs a step. Returns false, without a response, when this replica may not serve now. */
  readonly run: (request: StepRequest, call: ShardCall) => boolean;
};

type StepIdentity = Pick<RequestIdentity, "clientId" | "requestSeq">;

type BlockedStep = {
  readonly request: StepRequest;
  readonly call: ShardCall;
  /** See {@link StepWait}. */
  readonly line: string;
  readonly nextLine: string | undefined;
  /** The hashes of its keys. */
  readonly hashes: readonly number[];
  /** When the caller first blocked, on this primary or an earlier one. */
  readonly since: Instant;
  readonly until: Instant;
};

export class ShardWaits {
  readonly #options: ShardWaitsOptions;
  /** Waiters by key hash, in arrival order. */
  readonly #queues = new Map<number, BlockedStep[]>();
  readonly #all = new Set<BlockedStep>();
  readonly #byIdentity = new Map<string, BlockedStep[]>();
  /** No waiter times out before this. */
  #dueAt: Instant = distantFuture;
  #unchecked: Iterator<BlockedStep, undefined> | undefined;
  /** Hashes of keys that have changed. */
  readonly #woken = new Set<number>();
  /** The blocked steps of each changed key that did not fit in its time slice, by hash. */
  readonly #unserved = new Map<number, readonly BlockedStep[]>();
  #sliceEnd: Instant = distantPast;
  #sliceSteps = 0;
  #isServing = false;
  /** The waiter that is being retried. It keeps its place if it has to keep waiting. */
  #retrying: BlockedStep | undefined;
  /** The most recently blocked call. */
  #latest: BlockedStep | undefined;
  #now: Instant = distantPast;

  constructor(options: ShardWaitsOptions) {
    this.#options = options;
  }

  get hasWaiters(): boolean {
    return this.#all.size > 0;
  }

  /** Blocks a step until one of the keys changes or it times out. */
  add(request: StepRequest, call: ShardCall, { keys, line, nextLine, msMax }: StepWait): void {
    const { store, waiters } = this.#options;
    const namespace = store.resolve(request.namespace)?.id;
    if (namespace === undefined || !waiters.tryAcquire()) {
      call.respond({ ok: false, error: overloaded() });
      return;
    }
    const hashes = [...new Set(keys.map((key) => store.hashOf({ namespace, key })))];
    // ⚑ resent-waiter-replaces-original
    const original = this.#retrying ?? this.#takeOriginal(request);
    const since = original?.since ?? after(call.now, -(request.waitedMs ?? 0));
    const until = after(call.now, Math.min(request.waitMs ?? 0, msMax ?? Number.POSITIVE_INFINITY));
    const waiter = { request, call, line, nextLine, hashes, since, until };
    this.#latest = waiter;
    this.#all.add(waiter);
    this.#dueAt = earlier(this.#dueAt, until);
    if (request.identity !== undefined) appendTo(this.#byIdentity, keyOf(request.identity), waiter);
    for (const hash of hashes) {
      const queue = this.#queues.get(hash) ?? [];
      let at = queue.length;
      // ⚑ first-come-first-served
      while (at > 0 && this.#isBehind(queue[at - 1], since)) at--;
      queue.splice(at, 0, waiter);
      this.#queues.set(hash, queue);
    }
  }

  /** Ends the wait of a resent step's earlier attempt, whose reply its node no longer expects. */
  #takeOriginal({ identity, waitedMs }: StepRequest): BlockedStep | undefined {
    if (identity === undefined || waitedMs === undefined) return undefined;
    const original = this.#byIdentity.get(keyOf(identity))?.[0];
    if (original === undefined) return undefined;
    this.#remove(original);
    original.call.respond({ ok: false, error: new ReplacedAttemptError() });
    return original;
  }

  /** Records the keys that have changed. */
  onRecords(records: readonly DataRecord[], now: Instant): void {
    if (this.#queues.size === 0) return;
    this.#now = now;
    for (const record of records.flatMap(flattenRecord)) {
      if (record.kind === "invalidate-namespace") this.#wakeNamespace(record.namespace);
      if (record.kind !== "set" && record.kind !== "delete" && record.kind !== "evict") continue;
      const hash = this.#options.store.hashOf(record);
      if (this.#queues.has(hash)) this.#woken.add(hash);
    }
  }

  /** The reader of a consumer group must learn that its stream is gone. */
  #wakeNamespace(namespace: NamespaceId): void {
    for (const { request, hashes } of this.#all) {
      if (this.#options.store.resolve(request.namespace)?.id !== namespace) continue;
      for (const hash of hashes) this.#woken.add(hash);
    }
  }

  /** Retries the waiters of changed keys. Call this before any other request runs. */
  serve(): void {
    if (this.#woken.size > 0) this.#serveSlice(false);
  }

  #serveSlice(resumes: boolean): void {
    if (this.#isServing || !this.#options.mayServe()) return;
    this.#isServing = true;
    this.#sliceEnd = after(this.#options.clock?.now() ?? this.#now, slice.ms);
    this.#sliceSteps = 0;
    try {
      for (const [hash, rest] of resumes ? [...this.#unserved] : []) {
        this.#unserved.delete(hash);
        this.#serveKey(hash, rest);
      }
      for (const hash of this.#woken) {
        if (this.#unserved.has(hash)) continue;
        this.#woken.delete(hash);
        this.#serveKey(hash, [...(this.#queues.get(hash) ?? [])]);
      }
    } finally {
      this.#isServing = false;
    }
  }

  /** Ends the wait of a caller that has disconnected. */
  end(identity: StepIdentity): void {
    for (const waiter of this.#byIdentity.get(keyOf(identity)) ?? []) this.#cancel(waiter);
  }

  #cancel(waiter: BlockedStep): void {
    this.#remove(waiter);
    waiter.call.respond({ ok: false, error: primaryChangedError() });
  }

  /** Responds to waiters that have timed out. Until then, their number costs nothing. */
  tick(now: Instant): void {
    this.#now = now;
    if (this.#unserved.size > 0) this.#serveSlice(true);
    this.#checkCallers();
    if (now < this.#dueAt) return;
    this.#dueAt = distantFuture;
    for (const waiter of this.#all) {
      if (waiter.until > now || this.#awaitsSlice(waiter, now)) {
        this.#dueAt = earlier(this.#dueAt, waiter.until);
      } else if (isDisconnected(waiter)) this.#cancel(waiter);
      else {
        this.#remove(waiter);
        this.#retry(waiter, 0);
      }
    }
  }

  /** A waiter that was woken before its timeout still runs in its slice. */
  #awaitsSlice({ call, hashes }: BlockedStep, now: Instant): boolean {
    return now < call.deadline && hashes.some((hash) => this.#unserved.has(hash));
  }

  #checkCallers(): void {
    for (let left = Math.min(checksPerTick, this.#all.size); left > 0; left--) {
      let waiter = this.#unchecked?.next().value;
      if (waiter === undefined) {
        this.#unchecked = this.#all.values();
        waiter = this.#unchecked.next().value;
      }
      if (waiter !== undefined && isDisconnected(waiter)) this.#cancel(waiter);
    }
    if (this.#all.size === 0) this.#unchecked = undefined;
  }

  /** Ends all waits, because the shard has moved. */
  demote(): void {
    const all = [...this.#all];
    for (const waiter of all) this.#remove(waiter);
    this.#woken.clear();
    this.#unserved.clear();
    for (const { call } of all) call.respond({ ok: false, error: primaryChangedError() });
  }

  #isSliceOver(): boolean {
    if (this.#sliceSteps++ < slice.steps) return false;
    return (this.#options.clock?.now() ?? distantPast) >= this.#sliceEnd;
  }

  #serveKey(hash: number, queue: readonly BlockedStep[]): void {
    /** Queues whose first waiter found nothing. */
    const empty = new Set<string>();
    let nextLine: string | undefined;
    for (const [at, waiter] of queue.entries()) {
      if (nextLine !== undefined && waiter.line !== nextLine) continue;
      if (!this.#all.has(waiter) || empty.has(waiter.line)) continue;
      if (this.#isSliceOver()) {
        this.#unserved.set(hash, queue.slice(at));
        return;
      }
      this.#remove(waiter);
      // ⚑ disconnected-waiter-pops-nothing
      if (isDisconnected(waiter)) {
        waiter.call.respond({ ok: false, error: primaryChangedError() });
        continue;
      }
      const isBlocked = this.#retry(waiter, Math.max(1, waiter.until - this.#now));
      if (isBlocked && waiter.line !== "") empty.add(waiter.line);
      if (isBlocked) nextLine = this.#latest?.nextLine;
    }
  }

  /**
   * Whether a waiter is queued behind one that began to wait at that time, or that is being
   * retried.
   */
  #isBehind(other: BlockedStep | undefined, since: Instant): boolean {
    if (other === undefined) return false;
    return this.#retrying === undefined ? other.since > since : other.since >= since;
  }

  /** Retries a step. Returns whether it is still blocked. */
  #retry(waiter: BlockedStep, waitMs: number): boolean {
    const { request, call, since } = waiter;
    const retried = { ...call, now: this.#now };
    const waitedMs = Math.max(1, this.#now - since);
    this.#retrying = waiter;
    const isAccepted = this.#options.run({ ...request, waitMs, waitedMs }, retried);
    this.#retrying = undefined;
    if (!isAccepted) call.respond({ ok: false, error: primaryChangedError() });
    return this.#latest?.call === retried;
  }

  #remove(waiter: BlockedStep): void {
    if (!this.#all.delete(waiter)) return;
    this.#options.waiters.release();
    if (waiter.request.identity !== undefined) {
      const key = keyOf(waiter.request.identity);
      const others = this.#byIdentity.get(key)?.filter((other) => other !== waiter) ?? [];
      if (others.length === 0) this.#byIdentity.delete(key);
      else this.#byIdentity.set(key, others);
    }
    for (const hash of waiter.hashes) {
      const queue = this.#queues.get(hash) ?? [];
      const at = queue.indexOf(waiter);
      if (at >= 0) queue.splice(at, 1);
      if (queue.length === 0) this.#queues.delete(hash);
    }
  }
}

function keyOf({ clientId, requestSeq }: StepIdentity): string {
  return `${requestSeq} ${clientId}`;
}

function isDisconnected({ call }: BlockedStep): boolean {
  return call.isAwaited?.() === false;
}
