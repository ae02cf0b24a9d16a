// Batches and retries the write-behind flushes of one namespace and shard (PROTOCOL §14). The queue
// exists only on the primary; a new primary resends all dirty items.

import { Backoff } from "../../../base/backoff.js";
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
  /**
   * The batch was written, except for permanently rejected items, listed by index with a reason,
   * and deferred items.
   */
  | {
      readonly kind: "written";
      readonly refused: ReadonlyMap<number, string>;
      readonly delayed?: ReadonlySet<number>;
      /** Items that the origin had no time for, with their next stage. */
      readonly postponed?: ReadonlyMap<number, number>;
      /** Items that the origin stored with other values. */
      readonly altered?: readonly number[];
      /** Whether rows that the rejected items may reference are missing until the next batch. */
      readonly awaitsInserts?: boolean;
      /** Whether rows that the rejected items may depend on are still postponed. */
      readonly awaitsPostponed?: boolean;
      /** Whether such rows may be among those that did not fit into the transaction. */
      readonly isPartial?: boolean;
      /** Whether the batch's fence has left some slots to another cluster. */
      readonly hasYielded?: boolean;
    }
  /** Nothing was written, for a reason unrelated to this batch. */
  | { readonly kind: "again" }
  /** Nothing was written, or the outcome is unknown. */
  | { readonly kind: "failed" };

type Batch = {
  /** The sequence of its `flush` record. */
  readonly name: Sequence;
  readonly items: readonly BatchItem[];
  isSent: boolean;
};

type RejectedWrite = { readonly version: Sequence; readonly message: string };

type StageEntry = {
  readonly stage: number;
  readonly version: Sequence;
  /** For a failed item, when this version first failed. */
  readonly since: Instant;
};

/** The initial and maximum retry backoff. */
const backoffMs = { first: 100, max: 10_000 };
/** The retry delay for an item that the origin could not accept. */
const delayMs = 2000;
/** How long partial transactions retry a rejected item. Many bad items keep them partial. */
const partialRetryMs = 60_000;

export class FlushQueue {
  /** Whether an idle fence has left slots to another cluster. It is not repeated. */
  hasYielded = false;
  /** Whether a write waits for the fence, which may then take another cluster's slots. */
  isFenceNeeded = false;
  #batch: Batch | undefined;
  #backoffUntil: Instant = distantPast;
  readonly #backoff = new Backoff(backoffMs);
  /** Permanently rejected writes, by key. A newer change of the item is tried again. */
  readonly #refused = new Map<string, RejectedWrite>();
  /** The end of the backoff for each key whose row was locked in the origin. */
  readonly #delayed = new Map<string, Instant>();
  /** The keys whose last rejection was not final, because of `awaitsInserts`. */
  readonly #retried = new Set<string>();
  /** The items that are no longer fresh, by key. */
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
   * the later stages, so that neither kind can fill the batch. The caller takes as many as fit.
   */
  choose<Dirty extends Item>(dirty: Iterable<Dirty>, now: Instant): readonly Dirty[] {
    const stages: Dirty[][] = [[], [], []];
    const [fresh = [], postponed = [], failed = []] = stages;
    for (const item of dirty) {
      if (this.#stages.size === 0 && fresh.length > limits.flushItemsMax) break;
      const isDue = this.refusalOf(item) === undefined && !this.#isBackingOff(item, now);
      if (isDue) stages[this.stageOf(item)]?.push(item);
    }
    return alternate(fresh, [...postponed, ...failed]);
  }

  /**
   * One of {@link flushStages}. A new change makes a failed item fresh again. A postponed one stays
   * postponed, since rejected rows may depend on it.
   */
  stageOf({ key, version }: Item): number {
    const entry = this.#stages.size === 0 ? undefined : this.#stages.get(byteText(key));
    if (entry === undefined) return flushStages.fresh;
    const isReplaced = entry.stage === flushStages.failed && entry.version !== version;
    return isReplaced ? flushStages.fresh : entry.stage;
  }

  /** Records that a batch was logged with the current values of these items. */
  begin(name: Sequence, items: readonly BatchItem[]): void {
    this.#batch = { name, items, isSent: false };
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
    if (outcome.kind === "failed") {
      this.#backoffUntil = after(now, this.#backoff.next());
      return [];
    }
    this.#backoff.reset();
    return batch.items.filter((item, at) => {
      const wasFresh = this.stageOf(item) === flushStages.fresh;
      const failedAt = this.#failedAt(item) ?? now;
      if (this.#stages.size > 0) this.#stages.delete(byteText(item.key));
      const awaitsRest = outcome.isPartial === true && now - failedAt < partialRetryMs;
      // ⚑ rejection-awaits-postponed
      const isTentative =
        (outcome.awaitsPostponed === true || awaitsRest) && outcome.refused.has(at);
      const stage = isTentative ? flushStages.failed : outcome.postponed?.get(at);
      if (stage !== undefined) {
        this.#setStage(item, stage, failedAt);
        return false;
      }
      const wasRetried = this.#retried.size > 0 && this.#retried.delete(byteText(item.key));
      const isRetried = outcome.awaitsInserts && outcome.refused.has(at) && !wasRetried;
      if (isRetried) this.#retried.add(byteText(item.key));
      if (isRetried || outcome.delayed?.has(at)) {
        this.#delayed.set(byteText(item.key), after(now, delayMs));
        if (!wasFresh) this.#setStage(item, flushStages.failed, failedAt);
        return false;
      }
      const message = outcome.refused.get(at);
      if (this.#oldest?.name === byteText(item.key)) this.#oldest = undefined;
      // ⚑ refused-stays-dirty
      if (message === undefined) return true;
      this.#refused.set(byteText(item.key), { version: item.version, message });
      return false;
    });
  }

  /** Why the origin rejected the item's current version; undefined if it did not. */
  refusalOf({ key, version }: Item): string | undefined {
    if (this.#refused.size === 0) return undefined;
    const name = byteText(key);
    const refused = this.#refused.get(name);
    if (refused === undefined || refused.version === version) return refused?.message;
    this.#refused.delete(name);
    return undefined;
  }

  #setStage({ key, version }: Item, stage: number, since: Instant): void {
    this.#stages.set(byteText(key), { stage: Math.min(stage, flushStages.failed), version, since });
  }

  /** Since when this version of the item has been in the failed stage, if it is. */
  #failedAt(item: Item): Instant | undefined {
    if (this.stageOf(item) !== flushStages.failed) return undefined;
    return this.#stages.get(byteText(item.key))?.since;
  }

  #isBackingOff({ key }: Item, now: Instant): boolean {
    if (this.#delayed.size === 0) return false;
    const name = byteText(key);
    const until = this.#delayed.get(name);
    if (until === undefined || now < until) return until !== undefined;
    this.#delayed.delete(name);
    return false;
  }

  /** Call this when the item is due for a retry or has been dropped. */
  forget(key: Uint8Array): void {
    this.#refused.delete(byteText(key));
  }
}

function alternate<T>(first: readonly T[], second: readonly T[]): readonly T[] {
  const pairs = Math.min(first.length, second.length);
  const mixed = first.slice(0, pairs).flatMap((one, at) => [one, second[at] as T]);
  return [...mixed, ...first.slice(pairs), ...second.slice(pairs)];
}
