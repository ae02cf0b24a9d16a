// The change data capture state machine for one database (PROTOCOL §14). It emits batches of
// invalidations once their commits are visible, and advances the confirmed WAL position as the
// cache acknowledges them.

import { EarlyTargets } from "./early-targets.js";
import { isVisibleIn, type LogPosition, type Snapshot } from "./log-position.js";
import { ReplicaWait } from "./replica-wait.js";
import { Targets } from "./targets.js";

/** Targets to invalidate together. */
export type Batch = { readonly id: number; readonly targets: Targets };

/** A transaction in the log, or with `id` undefined only a position. */
type Transaction = {
  readonly id: number | undefined;
  /** The transaction's targets, held until it is visible to readers. */
  hidden: Targets;
  isVisible: boolean;
  /** Targets for the second invalidation, once the replicas have the transaction. */
  readonly retained: Targets | undefined;
  /** The targets seen so far, while they are few. Each covers all later changes to that target. */
  named: Targets | undefined;
  /** The number of targets in each namespace. */
  readonly counts: Map<string, number>;
  /** Namespaces in which one full invalidation covers all of the transaction's changes. */
  readonly covered: Set<string>;
  /** Undefined while the transaction is still being read. */
  end: LogPosition | undefined;
  /** The last batch that contains one of its targets; 0 if none. */
  batch: number;
  /** The first such batch, as of its last change. */
  firstBatch: number;
};

export type ChangeFeedOptions = {
  /** Everything before this position has been processed. */
  readonly from: LogPosition;
  /** How many replicas loaders read from. */
  readonly replicas: number;
  /** Whether another worker may continue from the confirmed position. Default: true */
  readonly hasSuccessors?: boolean;
};

/** Targets in a full batch. */
const batchMax = 4096;
/** A transaction with fewer targets in a namespace invalidates each individually. */
const coveredMin = 4096;
const seenMax = 4096;
/** Reading the WAL pauses above this many unsent targets. */
const unsentMax = 20_000;
/** Above this many targets, a transaction's second invalidation covers whole namespaces. */
const retainedMax = 10_000;

export class ChangeFeed {
  readonly #replicas: readonly ReplicaWait[];
  readonly #transactions: Transaction[] = [];
  readonly #fullBatches: Batch[] = [];
  #openBatch: Batch = { id: 1, targets: new Targets() };
  /** The number of targets in transactions that are not yet visible. */
  #hiddenCount = 0;
  /** The item counts of the namespaces that the last transaction changes. */
  readonly #itemCounts = new Map<string, number>();
  /** Belongs to the transaction that is being read. */
  #early = new EarlyTargets();
  #awaitedItems: string | undefined;
  /** All batches up to this id are acknowledged. Later acknowledged ones are in `#ackedAhead`. */
  #ackedThrough = 0;
  readonly #ackedAhead = new Set<number>();
  readonly #hasSuccessors: boolean;
  #confirmed: LogPosition;
  /**
   * The WAL position up to which all changes are invalidated for readers of the primary database.
   */
  #invalidated: LogPosition;
  #readPosition: LogPosition;

  constructor({ from, replicas, hasSuccessors = true }: ChangeFeedOptions) {
    this.#hasSuccessors = hasSuccessors;
    this.#confirmed = from;
    this.#invalidated = from;
    this.#readPosition = from;
    this.#replicas = Array.from({ length: replicas }, () => new ReplicaWait(from));
  }

  /** The WAL position up to which all changes are invalidated for all readers. */
  get confirmed(): LogPosition {
    return this.#confirmed;
  }

  /**
   * The WAL position up to which all changes are invalidated for readers of the primary database.
   */
  get invalidated(): LogPosition {
    return this.#invalidated;
  }

  /**
   * The position that {@link confirmed} must reach to cover every transaction read so far, even in
   * part.
   */
  get barrier(): LogPosition {
    const last = this.#transactions.at(-1);
    return last !== undefined && last.end === undefined
      ? this.#readPosition + 1n
      : this.#readPosition;
  }

  /** The position up to which the database may discard its WAL. */
  get discardable(): LogPosition {
    // This worker tracks the changes that await a replica. If no successor can resume from here, a
    // dead replica must not fill the primary's disk.
    return this.#hasSuccessors ? this.#confirmed : this.#invalidated;
  }

  /** The last known end of the WAL. A lower end later indicates a different history. */
  get readPosition(): LogPosition {
    return this.#readPosition;
  }

  /** The id of the last transaction in the log. */
  get transaction(): number | undefined {
    return this.#transactions.at(-1)?.id;
  }

  /** The bytes of WAL that have been read but not fully processed. */
  get lag(): bigint {
    return this.#readPosition > this.#confirmed ? this.#readPosition - this.#confirmed : 0n;
  }

  /** Whether reading the WAL should pause. */
  get isFull(): boolean {
    let unsent = this.#hiddenCount + this.#openBatch.targets.size;
    for (const { targets } of this.#fullBatches) unsent += targets.size;
    return unsent > unsentMax;
  }

  /** A namespace whose item count the feed needs, if any. */
  get awaitedItems(): string | undefined {
    return this.#awaitedItems;
  }

  /** Whether any changes are waiting to become visible in a snapshot. */
  get awaitsSnapshot(): boolean {
    return this.#hiddenCount > 0;
  }

  /** The position that a replica has to reach next; undefined means none. */
  awaitedReplay(replica: number): LogPosition | undefined {
    return this.#replicas[replica]?.awaited;
  }

  /** Starts the transaction with this 32-bit id. Its commit is at a later WAL position. */
  begin(id: number, commit: LogPosition): void {
    this.#push(id, undefined);
    this.#itemCounts.clear();
    this.#awaitedItems = undefined;
    if (commit > this.#readPosition) this.#readPosition = commit;
  }

  /** Supplies a namespace's item count; see {@link awaitedItems}. */
  setItemCount(namespace: string, items: number): void {
    if (this.#awaitedItems !== namespace) return;
    this.#awaitedItems = undefined;
    this.#itemCounts.set(namespace, items);
  }

  /** Whether further changes of the last transaction in this namespace are already covered. */
  isCovered(namespace: string): boolean {
    return this.#transactions.at(-1)?.covered.has(namespace) ?? false;
  }

  /**
   * Records a change in the last transaction. `add` adds its targets, and may be called several
   * times.
   * @param isInput whether loaders may build the transaction's other targets from these items
   */
  change(namespace: string, add: (to: Targets) => void, isInput = false): void {
    const transaction = this.#transactions.at(-1);
    if (transaction === undefined || transaction.end !== undefined) return;
    if (transaction.covered.has(namespace)) return;
    if (transaction.retained !== undefined) {
      add(transaction.retained);
      transaction.retained.limitTo(retainedMax);
    }
    const { named } = transaction;
    if (named !== undefined) {
      const before = named.additions;
      add(named);
      if (named.additions === before) return;
      if (named.size > seenMax) transaction.named = undefined;
    }
    this.#trackOrder(transaction, add, isInput);
    const count = 1 + (transaction.counts.get(namespace) ?? 0);
    transaction.counts.set(namespace, count);
    const items = this.#itemCounts.get(namespace);
    if (items === undefined && count >= coveredMin) this.#awaitedItems ??= namespace;
    // At this point, invalidating individual keys has cost as much as reloading everything.
    if (items !== undefined && count >= items) {
      if (!isInput) this.#early.add((to) => to.addNamespace(namespace));
      this.#cover(transaction, namespace);
      return;
    }
    if (transaction.isVisible) {
      this.#addToBatch(transaction, add);
      return;
    }
    const before = transaction.hidden.size;
    add(transaction.hidden);
    this.#hiddenCount += transaction.hidden.size - before;
  }

  /** Ends the current transaction at this WAL position. */
  commit(end: LogPosition): void {
    const transaction = this.#transactions.at(-1);
    if (transaction !== undefined && transaction.end === undefined) {
      transaction.end = end;
      transaction.named = undefined;
      for (const add of this.#early.additions()) this.#addToBatch(transaction, add);
      this.#early = new EarlyTargets();
    }
    this.#readPosition = end;
    this.#advanceConfirmed();
  }

  /** Advances to this WAL position, before which there are no further changes. */
  advanceTo(end: LogPosition): void {
    const last = this.#transactions.at(-1);
    // The position counts once the transaction before it has ended.
    if (last !== undefined && last.end === undefined) return;
    if (last?.id === undefined && last !== undefined) last.end = end;
    else this.#push(undefined, end);
    this.#readPosition = end;
    this.#advanceConfirmed();
  }

  /** Handles a snapshot from the primary database. */
  onSnapshot(snapshot: Snapshot): void {
    for (const transaction of this.#transactions) {
      const { id, isVisible, hidden } = transaction;
      if (isVisible || id === undefined) continue;
      // A commit reaches the WAL before readers see it. A reader that misses the cache in between
      // would load the old row again, and nothing would invalidate that ⚑.
      // ⚑ invalidate-what-is-visible
      if (!isVisibleIn(snapshot, id)) continue;
      transaction.isVisible = true;
      transaction.hidden = new Targets();
      this.#hiddenCount -= hidden.size;
      if (hidden.size > 0) transaction.batch = this.#send(hidden);
    }
    this.#advanceConfirmed();
  }

  /** Records a database replica's replay position. */
  onReplayed(replica: number, position: LogPosition): void {
    // Track replicas separately: another may lag or be down while this one serves old rows ⚑.
    // ⚑ each-replica-for-itself
    const tracker = this.#replicas[replica];
    tracker?.onReplayed(position, (targets) => this.#send(targets));
  }

  /** The next batch to invalidate. */
  take(): Batch | undefined {
    const full = this.#fullBatches.shift();
    if (full !== undefined) return full;
    const { id, targets } = this.#openBatch;
    if (targets.size === 0) return undefined;
    this.#openBatch = { id: id + 1, targets: new Targets() };
    return { id, targets };
  }

  /** Records that the cache has acknowledged a batch. */
  acknowledge({ id }: Batch): void {
    this.#ackedAhead.add(id);
    while (this.#ackedAhead.delete(this.#ackedThrough + 1)) this.#ackedThrough++;
    this.#advanceConfirmed();
  }

  #push(id: number | undefined, end: LogPosition | undefined): void {
    const retained = this.#replicas.length === 0 || id === undefined ? undefined : new Targets();
    const isVisible = id === undefined;
    const named = id === undefined ? undefined : new Targets();
    const seen = { named, counts: new Map<string, number>(), covered: new Set<string>() };
    this.#transactions.push({
      id,
      hidden: new Targets(),
      isVisible,
      retained,
      end,
      batch: 0,
      firstBatch: 0,
      ...seen,
    });
  }

  /**
   * Invalidates everything in the namespace for all changes of the transaction, past and future.
   */
  #cover(transaction: Transaction, namespace: string): void {
    transaction.covered.add(namespace);
    transaction.retained?.addNamespace(namespace);
    // Until the transaction is visible, readers may reload the old rows ⚑.
    // ⚑ cover-what-is-visible
    if (!transaction.isVisible) {
      this.#hiddenCount -= transaction.hidden.size;
      transaction.hidden.addNamespace(namespace);
      this.#hiddenCount += transaction.hidden.size;
      return;
    }
    // Queued batches hold only visible changes, so they can be widened too.
    for (const { targets } of this.#fullBatches) targets.addNamespace(namespace);
    this.#openBatch.targets.addNamespace(namespace);
    transaction.batch = this.#openBatch.id;
  }

  #trackOrder(transaction: Transaction, add: (to: Targets) => void, isInput: boolean): void {
    transaction.firstBatch ||= transaction.batch;
    const { firstBatch } = transaction;
    if (!isInput) this.#early.add(add);
    else if (firstBatch !== 0 && firstBatch !== this.#openBatch.id) this.#early.onLateInput();
  }

  #addToBatch(transaction: Transaction, add: (to: Targets) => void): void {
    add(this.#openBatch.targets);
    // The target may have been in the batch already.
    if (this.#openBatch.targets.size > 0) transaction.batch = this.#openBatch.id;
    this.#closeIfFull();
  }

  #send(targets: Targets): number {
    const { id } = this.#openBatch;
    this.#openBatch.targets.addAll(targets);
    this.#closeIfFull();
    return id;
  }

  #closeIfFull(): void {
    const { id, targets } = this.#openBatch;
    if (targets.size < batchMax) return;
    this.#fullBatches.push(this.#openBatch);
    this.#openBatch = { id: id + 1, targets: new Targets() };
  }

  /** Advances the confirmed position past all fully processed transactions. */
  #advanceConfirmed(): void {
    const isAcked = (batch: number): boolean => {
      // The database discards confirmed WAL. If the worker then crashed before the invalidation was
      // acknowledged, the old value would stay in the cache forever ⚑.
      // ⚑ confirm-after-receipts
      return this.#ackedThrough >= batch;
    };
    let done = 0;
    for (const { end, hidden, batch, retained } of this.#transactions) {
      if (end === undefined || hidden.size > 0 || !isAcked(batch)) break;
      done++;
      // ⚑ replicas-need-a-second-time
      const secondPass = retained ?? new Targets();
      for (const replica of this.#replicas) replica.add(end, secondPass);
      this.#invalidated = end;
      if (this.#replicas.length === 0) this.#confirmed = end;
    }
    this.#transactions.splice(0, done);
    for (const replica of this.#replicas) replica.dropAcked(isAcked);
    const [first, ...others] = this.#replicas.map((replica) => replica.done);
    if (first === undefined) return;
    let min = first;
    for (const done of others) if (done < min) min = done;
    this.#confirmed = min;
  }
}
