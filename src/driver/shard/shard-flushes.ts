// Drives write-behind for one shard: logs batches of dirty items, submits each once all in-sync
// replicas have it, and logs which items were flushed (PROTOCOL §14).

import { getOrCreate } from "../../base/maps.js";
import type { Instant } from "../../base/time.js";
import {
  type BatchItem,
  type FlushOutcome,
  FlushQueue,
} from "../../core/control/origin/flush-queue.js";
import type { Replica } from "../../core/replication/replica.js";
import { CacheError } from "../../model/cache-error.js";
import type { DataRecord } from "../../model/data-record.js";
import type { RejectedWritesReply, RejectedWritesRequest } from "../../model/data-request.js";
import { type FlushPart, type FlushRow, flushBytesOf, flushStages } from "../../model/flush.js";
import type { NamespaceId, Sequence } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { flushRowOf } from "../../model/pending-changes.js";
import type { SlotRange } from "../../model/shard-map.js";
import type {
  DirtyItem,
  StoreDirtyItems,
  StoreExport,
  StoreNamespaces,
} from "../../model/shard-store.js";

/** A batch that is ready to send to the origin. */
export type ReadyFlush = FlushPart & {
  readonly namespace: string;
  /** The slots of its shard. */
  readonly slots: SlotRange;
  /** Whether a write waits for its fence, or was rejected for lack of it. */
  readonly isAwaited: boolean;
  /** Reports the outcome of the flush. Call it exactly once. */
  readonly onComplete: (outcome: FlushOutcome, now: Instant) => void;
};

type BatchContent = Pick<ReadyFlush, "rows"> & { readonly items: readonly BatchItem[] };

/** Statistics on a namespace's dirty items in this shard. */
export type FlushStats = {
  readonly namespace: string;
  readonly waiting: number;
  /** The number of these that the origin has rejected for a minute. */
  readonly refused: number;
  /** The age of the oldest unflushed write, in milliseconds. */
  readonly oldestMs: number;
};

/** Whether a namespace's changes in one shard reach the origin. */
export type FlushBacklog = {
  readonly namespace: string;
  /** Whether the origin has rejected any for a minute. */
  readonly hasRefused: boolean;
  /** How long the oldest of those that are not rejected has waited for a flush. */
  readonly waitedMs: number;
};

/** By namespace: the cluster's registration in the origin, as far as this node knows it. */
export type Registrations = ReadonlyMap<string, { readonly registration: string }>;

export type ShardFlushesOptions = {
  readonly store: StoreNamespaces & StoreDirtyItems & StoreExport;
  readonly replica: Replica;
  readonly slots: () => SlotRange;
  readonly mayServe: () => boolean;
  readonly log: (records: readonly DataRecord[], now: Instant) => Sequence;
};

/** The maximum displayed length of an origin's error message. */
const messageMax = 500;

/** The bytes of rejected rows in a batch, which would otherwise keep other shards' batches out. */
const retryBytesMax = limits.flushBytesMax / 8;

const noFlushes: readonly ReadyFlush[] = [];

export class ShardFlushes {
  readonly #options: ShardFlushesOptions;
  readonly #queues = new Map<NamespaceId, FlushQueue>();
  /** The values of batches that are not sent yet. */
  readonly #ready = new Map<FlushQueue, Omit<ReadyFlush, "batch" | "onComplete">>();

  constructor(options: ShardFlushesOptions) {
    this.#options = options;
  }

  /** Call this when the replica's epoch as primary starts or ends. Dirty items are resent. */
  restart(): void {
    this.#queues.clear();
    this.#ready.clear();
  }

  /**
   * Begins batches, and returns those that may be sent.
   * @param writeBehind the write-behind namespaces
   */
  takeReady(
    writeBehind: ReadonlySet<NamespaceId>,
    now: Instant,
    registrations?: Registrations,
  ): readonly ReadyFlush[] {
    const { store, mayServe, replica } = this.#options;
    if ((writeBehind.size === 0 && !store.hasDirty()) || !mayServe()) return noFlushes;
    const ready: ReadyFlush[] = [];
    for (const id of new Set([...store.dirtyNamespaces(), ...writeBehind])) {
      const queue = this.#queueOf(id);
      if (queue.canBegin(now)) this.#begin(id, writeBehind.has(id), now, registrations);
      const batch = queue.takeDueBatch(replica.acked());
      const flush = this.#ready.get(queue);
      if (batch === undefined || flush === undefined) continue;
      this.#ready.delete(queue);
      const isFence = flush.fence !== undefined;
      const onComplete = (outcome: FlushOutcome, at: Instant): void => {
        this.#onFlushDone({ id, queue, batch, isFence, rows: flush.rows }, outcome, at);
      };
      ready.push({ ...flush, batch, onComplete });
    }
    return ready;
  }

  /** Call this when a write has to wait for the origin's current value. */
  onBaseNeeded(namespace: string): void {
    const { store } = this.#options;
    const id = store.resolve(namespace)?.id;
    if (id !== undefined && !store.isFenced(id)) this.#queueOf(id).isFenceNeeded = true;
  }

  /** Why a write must be rejected: it could never be flushed. */
  blocker(namespace: string): CacheError | undefined {
    const queue = this.#existingQueueOf(namespace);
    if (queue?.isTaken !== true) return undefined;
    queue.isFenceNeeded = true;
    const text =
      `another cluster has the write-behind of namespace ${namespace} in its database; ` +
      'to take it from that cluster, run "cachectl origin reclaim" on this one';
    return new CacheError("ORIGIN_BUSY", text);
  }

  /** Call this when the whole namespace is invalidated, as `origin reclaim` does last. */
  onNamespaceInvalidated(namespace: string): void {
    const queue = this.#existingQueueOf(namespace);
    if (queue !== undefined) queue.mayBeReclaimed = true;
  }

  /**
   * Lists and resolves the reported writes, or the rejected one with this key. Returns the sequence
   * that the response depends on.
   */
  resolveRefused(
    id: NamespaceId,
    { action, key }: Pick<RejectedWritesRequest, "action" | "key">,
    now: Instant,
  ): { readonly items: RejectedWritesReply["items"]; readonly requiredSequence: Sequence } {
    const { store, log, replica } = this.#options;
    const queue = this.#queueOf(id);
    const items: RejectedWritesReply["items"][number][] = [];
    const dropped: Pick<DirtyItem, "key" | "version">[] = [];
    const time = replica.shardTime(now);
    for (const item of key === undefined ? store.dirtyItems(id) : this.#dirtyItemsOf(id, key)) {
      const message = queue.rejectionOf(item);
      if (message === undefined || (key === undefined && !queue.isReported(item, now))) continue;
      // ⚑ untried-change-is-kept
      if (action !== "list" && !queue.isRejected(item)) continue;
      if (items.length >= limits.flushItemsMax) break;
      const ageMs = Math.max(0, Math.floor(time - item.since));
      items.push({ key: item.key, message: message.slice(0, messageMax), ageMs });
      if (action === "retry") queue.retry(item.key);
      if (action !== "drop") continue;
      queue.forget(item.key);
      dropped.push({ key: item.key, version: item.version });
    }
    if (dropped.length === 0) return { items, requiredSequence: 0 as Sequence };
    const record = { kind: "clean", namespace: id, items: dropped, isDropped: true } as const;
    return { items, requiredSequence: log([record], now) };
  }

  stats(now: Instant): readonly FlushStats[] {
    const { store, replica } = this.#options;
    const time = replica.shardTime(now);
    return store.dirtyNamespaces().flatMap((id) => {
      const namespace = store.configOf(id)?.name;
      if (namespace === undefined) return [];
      const queue = this.#queues.get(id);
      let [waiting, refused, oldestMs] = [0, 0, 0];
      for (const item of store.dirtyItems(id)) {
        waiting++;
        if (queue?.isReported(item, now)) refused++;
        oldestMs = Math.max(oldestMs, time - item.since);
      }
      return { namespace, waiting, refused, oldestMs };
    });
  }

  /** Unlike {@link stats}, this reads at most one batch of items that are not rejected. */
  backlogs(now: Instant): readonly FlushBacklog[] {
    const { store } = this.#options;
    return store.dirtyNamespaces().flatMap((id) => {
      const namespace = store.configOf(id)?.name;
      if (namespace === undefined) return [];
      const queue = this.#queueOf(id);
      let oldest: DirtyItem | undefined;
      let [hasRefused, pending] = [false, 0];
      for (const item of store.dirtyItems(id)) {
        if (queue.isReported(item, now)) hasRefused = true;
        else if (!queue.isRejected(item) && pending++ === 0) oldest = item;
        if (pending > (hasRefused ? 0 : limits.flushItemsMax)) break;
      }
      return { namespace, hasRefused, waitedMs: queue.waitedMs(oldest, now) };
    });
  }

  #dirtyItemsOf(id: NamespaceId, key: Uint8Array): readonly DirtyItem[] {
    const item = this.#options.store.dirtyItem({ namespace: id, key });
    return item === undefined ? [] : [item];
  }

  #existingQueueOf(namespace: string): FlushQueue | undefined {
    const id = this.#options.store.resolve(namespace)?.id;
    return id === undefined ? undefined : this.#queues.get(id);
  }

  #queueOf(id: NamespaceId): FlushQueue {
    return getOrCreate(this.#queues, id, () => new FlushQueue());
  }

  #begin(id: NamespaceId, isWriteBehind: boolean, now: Instant, known?: Registrations): void {
    const { store, log, slots } = this.#options;
    const queue = this.#queueOf(id);
    const namespace = store.configOf(id)?.name;
    if (namespace === undefined) return;
    // The other cluster has changed rows, so reclaimed slots need a new fence.
    const isFenced = (store.isFenced(id) && !queue.isTaken) || !isWriteBehind;
    const { items, rows } = this.#nextBatch(id, queue, now);
    // A spare cluster that kept asking would get the slots if the origin lost its fence.
    // ⚑ idle-shard-yields
    const isSpare = queue.isTaken && !queue.isFenceNeeded && !queue.mayBeReclaimed;
    if (rows.length === 0 && (isFenced || isSpare)) return;
    queue.mayBeReclaimed = false;
    queue.begin(log([{ kind: "flush" }], now), items);
    this.#ready.set(queue, {
      namespace,
      rows,
      slots: slots(),
      fence: isFenced ? undefined : slots(),
      isAwaited: queue.isFenceNeeded,
      // Taken now, and not when it is sent: by then, another primary may have overtaken the batch.
      // ⚑ batch-has-registration
      registration: known?.get(namespace)?.registration ?? "",
    });
  }

  /** The first due items that are within a batch's limits. */
  #nextBatch(id: NamespaceId, queue: FlushQueue, now: Instant): BatchContent {
    const due = queue.choose(this.#options.store.dirtyItems(id), now);
    const items: BatchItem[] = [];
    const rows: FlushRow[] = [];
    let [bytes, retryBytes] = [0, 0];
    for (const item of due) {
      if (rows.length >= limits.flushItemsMax) break;
      const isRetry = queue.isRejected(item);
      const row = isRetry && retryBytes >= retryBytesMax ? undefined : this.#rowOf(id, item);
      if (row === undefined) continue;
      bytes += flushBytesOf(row);
      if (rows.length > 0 && bytes > limits.flushBytesMax) break;
      if (isRetry) retryBytes += flushBytesOf(row);
      items.push({ key: item.key, version: item.version, isDelete: row.value === undefined });
      const stage = queue.stageOf(item);
      rows.push(stage === flushStages.fresh ? row : { stage, ...row });
    }
    return { items, rows };
  }

  #rowOf(namespace: NamespaceId, { key, isGone, pending }: DirtyItem): FlushRow | undefined {
    if (isGone) return { key, value: undefined };
    // The delete gets a batch before the set. Repeating both together would delete the new row.
    if (pending?.deletedAt) return { key, value: undefined, precedesSet: true };
    const value = this.#options.store.copyOf({ namespace, key })?.value.slice();
    return value && flushRowOf(key, value, pending);
  }

  /**
   * A delete does not flush the set that waits for it.
   * Nothing was inserted since the batch deleted a row, so it also stands for later deletes.
   * Otherwise a key that is deleted and set all the time would never get its row.
   */
  #flushedVersion(namespace: NamespaceId, { key, version, isDelete }: BatchItem): Sequence {
    if (!isDelete) return version;
    return this.#options.store.dirtyItem({ namespace, key })?.pending?.deletedAt || version;
  }

  #onFlushDone(
    flush: {
      readonly id: NamespaceId;
      readonly queue: FlushQueue;
      readonly batch: Sequence;
      readonly isFence: boolean;
      readonly rows: readonly FlushRow[];
    },
    outcome: FlushOutcome,
    now: Instant,
  ): void {
    const { id, queue, batch, isFence, rows } = flush;
    const dropped = queue.droppedItems();
    const clean = queue.end(batch, outcome, now);
    if (outcome.kind === "written" || outcome.kind === "taken") {
      queue.isTaken = outcome.kind === "taken" || outcome.hasYielded === true;
      queue.isFenceNeeded = false;
    } else if (queue.isTaken) queue.mayBeReclaimed = true;
    // If the primary has changed, the new one resends the items.
    if (this.#queues.get(id) !== queue || !this.#options.mayServe()) return;
    const records: DataRecord[] = [];
    if (this.#options.store.configOf(id) === undefined) return;
    // The retry of a dropped change may have replaced a row that was loaded since.
    for (const { key } of dropped) records.push({ kind: "delete", namespace: id, key });
    // As with CDC, an invalidated item stays until it is clean.
    for (const at of outcome.kind === "written" ? (outcome.altered ?? []) : []) {
      const key = rows[at]?.key;
      if (key !== undefined) records.push({ kind: "delete", namespace: id, key });
    }
    if (clean.length > 0) {
      const items = clean.map((item) => ({
        key: item.key,
        version: this.#flushedVersion(id, item),
      }));
      records.push({ kind: "clean", namespace: id, items, isDropped: false });
    }
    // ⚑ fence-after-origin-ack
    if (isFence && outcome.kind === "written") {
      // ⚑ yielded-is-not-fenced
      if (!queue.isTaken) records.push({ kind: "fence", namespace: id });
    }
    if (records.length > 0) this.#options.log(records, now);
  }
}
