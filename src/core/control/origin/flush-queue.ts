// Batches and retries the write-behind flushes of one namespace and shard (PROTOCOL §14). The queue
// exists only on the primary; a new primary resends all dirty items.
//
// Every rejected row is retried, since the row that it needs may still be on another node. A retry
// is an ordinary part of a new batch, with the item's current value, so it undoes no later one.

import { Backoff, pauseAfter } from "../../../base/backoff.js";
import { byteText } from "../../../base/bytes.js";
import { after, type Duration, distantPast, type Instant } from "../../../base/time.js";
import { flushStages } from "../../../model/flush.js";
import type { Sequence } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import type { DirtyItem } from "../../../model/shard-store.js";

type Item = Pick<DirtyItem, "key" | "version">;
export type BatchItem = Item & { readonly isDelete?: boolean };

/** The outcome of a batch. */
export type FlushOutcome =
  /** The batch was written, except for rejected and deferred items, which are listed by index. */
  | {
      readonly kind: "written";
      readonly refused: ReadonlyMap<number, string>;
      readonly delayed?: ReadonlySet<number>;
      /** Items that the origin had no time for, with their next stage. */
      readonly postponed?: ReadonlyMap<number, number>;
      /** Items that the origin stored with other values. */
      readonly altered?: readonly number[];
      /** Whether a worker of 1.0.0-rc.3 has left some of the fence to another cluster. */
      readonly hasYielded?: boolean;
    }
  /** Nothing was written, because another cluster has slots of the batch. */
  | { readonly kind: "taken" }
  /** Nothing was written, for a reason unrelated to this batch. */
  | { readonly kind: "again" }
  /** Nothing was written, or the outcome is unknown. */
  | { readonly kind: "failed" };

type Written = Extract<FlushOutcome, { kind: "written" }>;

type Batch = {
  /** The sequence of its `flush` record. */
  readonly name: Sequence;
  readonly items: readonly BatchItem[];
  isSent: boolean;
  /** The keys whose change an operator has dropped since the batch began. */
  readonly dropped: Set<string>;
};

/** The rejections of a key since it was last written. */
type Rejection = {
  readonly message: string;
  readonly since: Instant;
  readonly count: number;
  /** The version that was rejected last. Undefined if an operator has asked for a retry. */
  readonly version: Sequence | undefined;
  readonly retryAt: number;
};

type StageEntry = { readonly stage: number; readonly version: Sequence };

/** The initial and maximum retry backoff. */
const backoffMs = { first: 100, max: 10_000 };
/** The retry delay for an item that the origin could not accept. */
const delayMs = 2000;
/** The pause between the batches of a shard whose slots another cluster has. */
const takenMs = 1000;
/** The pauses between the attempts of a rejected item. Each divides the next. */
const retryMs = { first: 60_000 / 64, max: 60_000 };
/** How long a key is rejected before it is reported. */
const reportMs = 60_000;
/** A full batch has one rejected item for this many others. */
const othersPerRetry = 16;

export class FlushQueue {
  /** Whether another cluster has the shard's slots, according to the origin's last answer. */
  isTaken = false;
  /** Whether a write has needed the fence since that answer. */
  isFenceNeeded = false;
  /** Whether the slots may have been reclaimed since that answer. */
  mayBeReclaimed = false;
  #batch: Batch | undefined;
  #backoffUntil: Instant = distantPast;
  readonly #backoff = new Backoff(backoffMs);
  readonly #rejections = new Map<string, Rejection>();
  /** The end of the backoff for each key whose row was locked in the origin. */
  readonly #delayed = new Map<string, Instant>();
  /** The items for which a flush had too little time, by key. */
  readonly #stages = new Map<string, StageEntry>();
  /** The key of the oldest dirty item, and since when it has been that without being written. */
  #oldest: { readonly name: string; readonly since: Instant } | undefined;

  /**
   * How long the oldest dirty item has waited, as far as calls of this method have seen. Its age
   * says nothing, since a key that changes during every flush stays dirty.
   */
  waitedMs(oldest: Item | undefined, now: Instant): Duration {
    const name = oldest && byteText(oldest.key);
    if (name !== this.#oldest?.name) {
      this.#oldest = name === undefined ? undefined : { name, since: now };
    }
    return now - (this.#oldest?.since ?? now);
  }

  /**
   * Whether a batch may begin: one at a time, since a later one must see the earlier one's outcome.
   */
  canBegin(now: Instant): boolean {
    return this.#batch === undefined && now >= this.#backoffUntil;
  }

  /**
   * Orders the items for the next batch, oldest changes first. Fresh items alternate with those of
   * the later stages, so that neither kind can fill the batch. Rejected items get a small share, in
   * the order in which they became due. The caller takes as many as fit.
   */
  choose<Dirty extends Item>(dirty: Iterable<Dirty>, now: Instant): readonly Dirty[] {
    const stages: Dirty[][] = [[], [], []];
    const [fresh = [], postponed = [], failed = []] = stages;
    const retries: { readonly item: Dirty; readonly retryAt: number }[] = [];
    const areAllFresh = this.#stages.size + this.#rejections.size === 0;
    for (const item of dirty) {
      if (areAllFresh && fresh.length > limits.flushItemsMax) break;
      if (this.#isBackingOff(item, now)) continue;
      const retryAt = this.#currentRejection(item)?.retryAt;
      if (retryAt === undefined) stages[this.stageOf(item)]?.push(item);
      // ⚑ rejected-row-is-retried
      if (retryAt !== undefined && retryAt <= now) retries.push({ item, retryAt });
    }
    const rejected = retries.sort((a, b) => a.retryAt - b.retryAt).map(({ item }) => item);
    return interleave(interleave(fresh, [...postponed, ...failed], 1), rejected, othersPerRetry);
  }

  /** One of {@link flushStages}. A new change makes an item fresh again. */
  stageOf(item: Item): number {
    if (this.isRejected(item)) return flushStages.failed;
    const entry = this.#stages.size === 0 ? undefined : this.#stages.get(byteText(item.key));
    return entry?.version === item.version ? entry.stage : flushStages.fresh;
  }

  /** Records that a batch was logged with the current values of these items. */
  begin(name: Sequence, items: readonly BatchItem[]): void {
    this.#batch = { name, items, isSent: false, dropped: new Set() };
  }

  /**
   * The id of the batch to send now. Until all in-sync replicas have its record, its values may be
   * lost with this primary, and the origin must not have them.
   */
  takeDueBatch(acked: Sequence): Sequence | undefined {
    const batch = this.#batch;
    if (batch === undefined || batch.isSent) return undefined;
    // ⚑ flush-waits-for-replicas
    if (batch.name > acked) return undefined;
    batch.isSent = true;
    return batch.name;
  }

  /** Completes the batch. Returns the items that are clean, unless they were changed meanwhile. */
  end(name: Sequence, outcome: FlushOutcome, now: Instant): readonly BatchItem[] {
    const batch = this.#batch;
    if (batch?.name !== name) return [];
    this.#batch = undefined;
    if (outcome.kind === "again") return [];
    if (outcome.kind === "taken") {
      this.#backoffUntil = after(now, takenMs);
      return [];
    }
    if (outcome.kind === "failed") {
      this.#backoffUntil = after(now, this.#backoff.next());
      return [];
    }
    this.#backoff.reset();
    return batch.items.filter((item, at) => {
      if (batch.dropped.size > 0 && batch.dropped.has(byteText(item.key))) return false;
      return this.#settle(item, at, outcome, now);
    });
  }

  /** Returns whether the item was written. */
  #settle(item: Item, at: number, outcome: Written, now: Instant): boolean {
    const { key, version } = item;
    const wasFresh = this.stageOf(item) === flushStages.fresh;
    if (this.#stages.size > 0) this.#stages.delete(byteText(key));
    const isDelayed = outcome.delayed?.has(at) === true;
    if (isDelayed) this.#delayed.set(byteText(key), after(now, delayMs));
    const stage = isDelayed && !wasFresh ? flushStages.failed : outcome.postponed?.get(at);
    if (stage !== undefined) {
      this.#stages.set(byteText(key), { stage: Math.min(stage, flushStages.failed), version });
    }
    if (isDelayed || stage !== undefined) return false;
    const message = outcome.refused.get(at);
    if (message !== undefined) this.#reject(item, message, now);
    else if (this.#rejections.size > 0) this.#rejections.delete(byteText(key));
    if (this.#oldest?.name === byteText(key)) this.#oldest = undefined;
    // ⚑ refused-stays-dirty
    return message === undefined;
  }

  #reject({ key, version }: Item, message: string, now: Instant): void {
    const name = byteText(key);
    const before = this.#rejections.get(name);
    const count = before?.version === version ? before.count + 1 : 1;
    const pause = pauseAfter(count, retryMs);
    // Rows that can only be written together, such as those of a swap, become due together.
    const retryAt = (Math.floor(now / pause) + 1) * pause;
    this.#rejections.set(name, { message, since: before?.since ?? now, count, version, retryAt });
  }

  /** Whether the origin has rejected the item's current version. */
  isRejected(item: Item): boolean {
    return this.#currentRejection(item) !== undefined;
  }

  /** The origin's last error for a key that it has not accepted since. */
  rejectionOf({ key }: Item): string | undefined {
    return this.#rejections.get(byteText(key))?.message;
  }

  /** Whether the origin has rejected the key for a minute, however often it has changed. */
  isReported({ key }: Item, now: Instant): boolean {
    const rejection = this.#rejections.size === 0 ? undefined : this.#rejections.get(byteText(key));
    return rejection !== undefined && now - rejection.since >= reportMs;
  }

  #currentRejection({ key, version }: Item): Rejection | undefined {
    const rejection = this.#rejections.size === 0 ? undefined : this.#rejections.get(byteText(key));
    return rejection?.version === version ? rejection : undefined;
  }

  #isBackingOff({ key }: Item, now: Instant): boolean {
    if (this.#delayed.size === 0) return false;
    const name = byteText(key);
    const until = this.#delayed.get(name);
    if (until === undefined || now < until) return until !== undefined;
    this.#delayed.delete(name);
    return false;
  }

  /** Makes a rejected item fresh. It stays reported until it is written. */
  retry(key: Uint8Array): void {
    const name = byteText(key);
    const rejection = this.#rejections.get(name);
    if (rejection !== undefined) this.#rejections.set(name, { ...rejection, version: undefined });
    this.#stages.delete(name);
  }

  /** Call this when the item has been dropped. */
  forget(key: Uint8Array): void {
    const name = byteText(key);
    for (const entries of [this.#rejections, this.#stages, this.#delayed]) entries.delete(name);
    this.#batch?.dropped.add(name);
  }

  /** The dropped items that the current batch may nevertheless write. */
  droppedItems(): readonly Item[] {
    const batch = this.#batch;
    if (batch === undefined || batch.dropped.size === 0) return [];
    return batch.items.filter(({ key }) => batch.dropped.has(byteText(key)));
  }
}

/** Puts one of `second` after every `count` of `first`, until either runs out. */
function interleave<T>(first: readonly T[], second: readonly T[], count: number): readonly T[] {
  const groups = Math.min(Math.floor(first.length / count), second.length);
  const mixed = second
    .slice(0, groups)
    .flatMap((one, at) => [...first.slice(at * count, (at + 1) * count), one]);
  return [...mixed, ...first.slice(groups * count), ...second.slice(groups)];
}
