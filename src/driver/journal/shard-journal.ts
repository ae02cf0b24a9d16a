// The write-ahead log (journal) of one replica (PROTOCOL §21). It appends the records of durable
// namespaces to a file, and tells replication how far it may acknowledge. Each new file also gets a
// snapshot (its base) in the background. Until that is complete, recovery needs the preceding
// files; without those, the journal is not ready. Hot path: `npm run bench -- durable`.

import { assert } from "../../base/assert.js";
import { Backoff } from "../../base/backoff.js";
import type { StreamRecord } from "../../core/replication/message.js";
import type { JournaledReplica, ReplicaJournal } from "../../core/replication/replica-journal.js";
import type { DataRecord } from "../../model/data-record.js";
import type { NamespaceId, Sequence } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { JournalMode } from "../../model/settings.js";
import { isWithin, type Shard } from "../../model/shard-map.js";
import type { Clock } from "../../ports/clock.js";
import type { StoreError } from "../../ports/log-store.js";
import type { Timer, Timers } from "../../ports/timers.js";
import type { Background } from "../background.js";
import type { Catalog, Segment } from "./catalog.js";
import type { DiskSpace } from "./disk-space.js";
import type { Position, SegmentHeader } from "./segment-format.js";
import { SegmentWriter } from "./segment-writer.js";

/** How a new segment inherits earlier items without waiting for its base. */
export type SegmentAncestry = Pick<SegmentHeader, "parents" | "merge"> & {
  /**
   * The mode that all parents were written in; undefined if the new segment must await its first
   * sync.
   */
  readonly mode: JournalMode | undefined;
  /** The namespaces with items that the parents do not have. */
  readonly lacking: ReadonlySet<NamespaceId>;
};

export type JournalTuning = {
  /** A segment is replaced once it exceeds twice its live data by this many bytes. */
  readonly slackBytes: number;
  /** The size of a base's chunks, and the pause between them. */
  readonly chunkBytes: number;
  readonly chunkPauseMs: number;
};

/** Dependencies shared by all journals of a process. */
export type JournalEnvironment = {
  readonly catalog: Catalog;
  readonly space: Pick<DiskSpace, "isLow" | "isCompacting" | "refresh" | "reserve">;
  readonly clock: Clock;
  /** The time from which a recovery measures the downtime. */
  readonly wall: () => number;
  readonly timers: Timers;
  readonly background: Pick<Background, "defer">;
  readonly writer: Pick<SegmentHeader, "storeId" | "incarnation">;
  readonly pace: JournalTuning;
  /** Whether one of these namespaces would be emptied if a power failure lost any of its writes. */
  readonly needsSyncs: (namespaces: readonly NamespaceId[]) => boolean;
  /** Called when segments may have become obsolete. */
  readonly onClosed: () => void;
  readonly onError: (error: StoreError) => void;
};

const noPending = Number.POSITIVE_INFINITY as Sequence;
const diskFull = "the disk is nearly full";
/** The sync interval of `journal=written`. */
const syncMs = 1000;
/** How often a large segment is compared with its live data, which may shrink without writes. */
const shrinkCheckMs = 10_000;
/** The initial and maximum backoff before a failed journal restarts. */
const retryMs = { first: 1000, max: 8000 };
/**
 * A base scans all items of the shard, so each non-durable item delays compaction by this many
 * bytes.
 */
const slackPerItem = 16;
/** The maximum number of chunks that a base writes in one turn to keep up with the records. */
const chunksPerTurnMax = 32;
/** The size of a chunk while the base keeps up, which makes it one step of background work. */
const stepBytes = 16 * 1024;

export class ShardJournal implements ReplicaJournal {
  /** Whether the disk failed, and no later segment is ready yet. */
  hasFailed = false;
  /** True during the call of `onChange` that reports the first of a series of failures. */
  hasJustFailed = false;
  isClosed = false;
  /** Whether the disk is so full that the replica's durable namespaces must not grow. */
  isShortOfSpace = false;
  /** Whether items that have just become durable are not on disk yet. */
  isEnabling = false;
  readonly #parts: JournalEnvironment;
  readonly #onChange: () => void;
  #attached: JournaledReplica | undefined;
  #shard: Shard | undefined;
  #mode: JournalMode = "off";
  #writer: SegmentWriter | undefined;
  #inheritance: SegmentAncestry | undefined;
  /** Closed segments that must be synced before the open one counts as synced. */
  #predecessors: Segment[] = [];
  /** Whether older files could be mistaken for this replica's log; undefined until checked. */
  #hasOutdatedLog: boolean | undefined;
  /** The size limit of the open segment when it began. */
  #firstLimit = 0;
  /** The size of the last closed segment with a base; unknown for segments of earlier processes. */
  #replacedBytes = Number.POSITIVE_INFINITY;
  #shrinkTimer: Timer | undefined;
  /** Whether acknowledgements wait for syncs. */
  #acksAwaitSync = false;
  /** The sequences just before the first buffered, unsynced and currently syncing record. */
  #buffered = noPending;
  #unsynced = noPending;
  #syncing = noPending;
  #isSyncing = false;
  #isDirty = false;
  /** The latest TIME record, which is written only once a record of a durable namespace follows. */
  #pendingTime: StreamRecord | undefined;
  #nextCheckBytes = 0;
  #syncTimer: Timer | undefined;
  #retryTimer: Timer | undefined;
  readonly #backoff = new Backoff(retryMs);

  /** @param onChange called when `isReady`, `hasFailed` or `safeThrough` changes asynchronously */
  constructor(parts: JournalEnvironment, onChange: () => void, inheritance?: SegmentAncestry) {
    this.#parts = parts;
    this.#onChange = onChange;
    this.#inheritance = inheritance;
  }

  attach(replica: JournaledReplica): void {
    this.#attached = replica;
  }

  /** Call this before the replica gets the shard's new record. */
  configure(shard: Shard, mode: JournalMode): void {
    const before = this.#shard;
    if (before !== undefined && before.coldEpoch !== shard.coldEpoch) {
      // ⚑ closing-retains-the-data
      this.retain();
      this.abandon();
    } else if (before !== undefined && !isWithin(before.slots, shard.slots)) this.handOff();
    this.#shard = shard;
    this.changeMode(mode);
  }

  changeMode(mode: JournalMode): void {
    this.#mode = mode;
    this.#rotateIfNeeded();
  }

  get isReady(): boolean {
    // ⚑ off-marker-is-awaited
    if (this.#needsOffMarker()) return false;
    const writer = this.#writer;
    if (writer !== undefined) return !writer.header.needsBase || writer.segment.hasSyncedBase;
    return (this.#targetMode() ?? "off") === "off";
  }

  /** Whether acknowledgements wait for the disk. Buffered records only await the turn's end. */
  get awaitsSync(): boolean {
    return !this.isReady || this.#unsynced !== noPending || this.#syncing !== noPending;
  }

  safeThrough(last: Sequence): Sequence {
    return Math.min(last, this.#buffered, this.#unsynced, this.#syncing) as Sequence;
  }

  onApplied(entry: StreamRecord, previous: Sequence): void {
    const { record } = entry;
    const isBoundary = record.kind === "epoch" || record.kind === "durable";
    if (isBoundary) this.#rotateIfNeeded();
    if (record.kind === "durable") this.isEnabling = !this.isReady && record.namespaces.length > 0;
    const writer = this.#writer;
    if (writer === undefined) {
      this.#inheritance = undefined;
      return;
    }
    if (record.kind === "time") {
      this.#pendingTime = { sequence: entry.sequence, time: entry.time, record };
      return;
    }
    if (!isBoundary) {
      if (!affects(record, writer.header.namespaces)) return;
      if (this.#pendingTime !== undefined) writer.add(this.#pendingTime);
      this.#pendingTime = undefined;
      writer.add(entry);
    }
    if (this.#buffered === noPending) this.#buffered = previous;
  }

  flush(): void {
    const writer = this.#writer;
    if (writer === undefined) this.#rotateIfNeeded();
    else if (this.#buffered !== noPending && this.#tryWrite(() => this.#writeBuffered(writer))) {
      if (writer.segment.bytes >= this.#nextCheckBytes) this.#compactIfLarge(writer);
      this.#parts.space.refresh();
    }
  }

  /** Call this when disk space becomes low, periodically while it is, and when it recovers. */
  onSpaceChange(): void {
    const { store } = this.#replica();
    const writer = this.#writer;
    const isShort = this.#parts.space.isLow && (this.#targetMode() ?? "off") !== "off";
    // Set this on every call, since a split or resynchronization replaces the store's state.
    // ⚑ full-disk-stops-growth
    store.setDiskFull(isShort);
    if (isShort !== this.isShortOfSpace) {
      this.isShortOfSpace = isShort;
      this.#onChange();
    }
    if (!isShort || writer === undefined) return;
    if (writer.segment.hasSyncedBase) this.#compactIfLarge(writer);
    if (this.#mustProtectReserve() && !this.#parts.space.isCompacting)
      this.#fail({ message: diskFull });
  }

  liveBytes(): number {
    const { store } = this.#replica();
    const stats = store.durable.length === 0 ? [] : store.stats();
    const durable = stats.filter(({ namespace }) => store.durable.includes(namespace));
    return durable.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** Whether a new base would replace much larger files. */
  #wouldShrink(): boolean {
    return this.#replacedBytes > this.liveBytes() + this.#parts.pace.slackBytes;
  }

  /** A backup cannot refuse growth, so it leaves the in-sync set before it uses up the reserve. */
  #mustProtectReserve(): boolean {
    const { space, writer } = this.#parts;
    const primary = this.#shard?.primary;
    return space.isLow && primary !== undefined && primary.incarnation !== writer.incarnation;
  }

  /** With `journal=off`, writes a whole base synchronously before the data leaves memory. */
  retain(): void {
    const { store } = this.#replica();
    if (this.#targetMode() !== "off" || store.durable.length === 0) return;
    this.#closeSegment();
    this.#tryWrite(() => {
      const writer = this.#openSegment("off", undefined);
      writer.begin(store);
      while (!writer.hasBase) writer.writeChunk(store, this.#parts.pace.chunkBytes);
    });
    this.#closeSegment();
  }

  abandon(): void {
    this.#hasOutdatedLog = undefined;
    this.#inheritance = undefined;
    const writer = this.#writer;
    // The sync of a closed segment may still be awaited, and an incomplete replica opens no other.
    if (writer === undefined && this.safeThrough(noPending) === noPending) return;
    if (writer !== undefined) {
      this.#tryWrite(() => {
        this.#writeBuffered(writer);
        writer.end();
      });
    }
    this.#closeSegment();
    this.#parts.catalog.sync(this.#predecessors.splice(0), () => undefined);
    this.#clearPending();
  }

  /** Closes the segment, and returns how another one can continue it after a split or merge. */
  handOff(): SegmentAncestry | undefined {
    if (this.#inheritance !== undefined || this.hasFailed) return this.#inheritance;
    const lacking = new Set(this.#replica().store.populatedNamespaces());
    const writer = this.#writer;
    const isUsable = writer !== undefined && writer.header.mode !== "off" && this.isReady;
    if (writer !== undefined && !this.#tryWrite(() => this.#writeBuffered(writer)))
      return undefined;
    this.#closeSegment();
    this.#inheritance = { parents: [], merge: undefined, mode: undefined, lacking };
    if (!isUsable) return this.#inheritance;
    const { header, segment } = writer;
    for (const id of header.namespaces) lacking.delete(id);
    const parent = { file: segment.file, bytes: segment.bytes, slots: header.slots, behindMs: 0 };
    // If the parent's first sync is still pending, the new segment must await a sync too.
    const mode = this.#acksAwaitSync ? undefined : header.mode;
    this.#inheritance = { parents: [parent], merge: undefined, mode, lacking };
    return this.#inheritance;
  }

  /** Call this when the replica is dropped or the process stops. */
  close(): void {
    this.abandon();
    this.isClosed = true;
    this.#retryTimer?.cancel();
  }

  #replica(): JournaledReplica {
    assert(this.#attached !== undefined, "a journal belongs to a replica");
    return this.#attached;
  }

  /** Returns undefined if the replica is incomplete, or from before the shard's last cold start. */
  #targetMode(): JournalMode | undefined {
    const { complete, lineage, store } = this.#replica();
    // ⚑ journal-follows-valid-data
    const isValid = complete && lineage[0]?.epoch === (this.#shard?.coldEpoch ?? -1);
    if (!isValid || this.isClosed) return undefined;
    if (store.durable.length === 0) return "off";
    // ⚑ on-loss-empty-syncs
    if (this.#mode === "written" && this.#parts.needsSyncs(store.durable)) return "synced";
    return this.#mode;
  }

  /**
   * Whether an empty segment must record that writes are no longer logged. A replica that was
   * absent at the change to `journal=off` has none yet, so its old log would appear to be complete.
   */
  #needsOffMarker(): boolean {
    // `journal=off` must keep working on a failed disk.
    if (this.#mode !== "off" || this.hasFailed || this.#shard === undefined) return false;
    if (this.#targetMode() === undefined || this.#replica().store.durable.length === 0)
      return false;
    this.#hasOutdatedLog ??= this.#parts.catalog.mayHaveLog(this.#shard.slots);
    return this.#hasOutdatedLog;
  }

  /** Starts a new segment if the open one does not match the mode and the namespaces. */
  #rotateIfNeeded(): void {
    const { durable } = this.#replica().store;
    const header = this.#writer?.header;
    const isInherited = (this.#inheritance?.parents.length ?? 0) > 0;
    // A split can close a segment whose sync is awaited. Only the next segment's sync ends that.
    const needsSegment = isInherited || this.hasFailed || this.safeThrough(noPending) < noPending;
    if (header === undefined && durable.length === 0 && !needsSegment) return;
    const mode = this.#targetMode();
    if (mode === undefined || this.#retryTimer !== undefined) return;
    if (header === undefined && mode === "off" && !needsSegment && !this.#needsOffMarker()) return;
    const isSame = header?.mode === mode && (mode === "off" || header.namespaces === durable);
    if (!isSame) this.#rotate(mode);
  }

  #rotate(mode: JournalMode): void {
    const { store } = this.#replica();
    const inherited = this.handOff();
    this.#inheritance = undefined;
    if (this.#retryTimer !== undefined) return;
    // ⚑ new-namespace-needs-base
    const isContinued = store.durable.every((id) => inherited?.lacking.has(id) === false);
    // Otherwise a power failure could leave only an earlier segment, which would wrongly appear to
    // have all acknowledged writes.
    // ⚑ first-sync-is-awaited
    this.#acksAwaitSync = mode === "synced" || inherited?.mode !== mode || !isContinued;
    const empty = { parents: [], merge: undefined };
    this.#tryWrite(() => {
      const from = mode === "off" ? empty : isContinued ? inherited : undefined;
      const writer = this.#openSegment(mode, from);
      writer.begin(mode === "off" ? undefined : store);
      this.#afterWrite(this.#replica().last);
      if (mode !== "off") this.#beginBase(writer);
    });
    this.#parts.timers.soon(this.#onChange);
  }

  #openSegment(
    mode: JournalMode,
    from?: Pick<SegmentAncestry, "parents" | "merge">,
  ): SegmentWriter {
    const { catalog, writer } = this.#parts;
    assert(this.#shard !== undefined, "a journal has its shard's record");
    const header: SegmentHeader = {
      ...writer,
      bootId: catalog.files.bootId,
      mode,
      slots: this.#shard.slots,
      namespaces: this.#replica().store.durable,
      needsBase: from === undefined,
      parents: from?.parents ?? [],
      merge: from?.merge,
    };
    this.#nextCheckBytes = 0;
    this.#firstLimit = this.#sizeLimit();
    this.#pendingTime = undefined;
    this.#writer = new SegmentWriter(catalog, header, this.#position);
    return this.#writer;
  }

  readonly #position = (): Position => {
    const { clock, wall } = this.#parts;
    const replica = this.#replica();
    return { last: replica.last, time: replica.clock.now(clock.now()), wall: wall() };
  };

  #closeSegment(): void {
    const writer = this.#writer;
    if (writer === undefined) return;
    const { catalog, onClosed } = this.#parts;
    this.#writer = undefined;
    this.#shrinkTimer?.cancel();
    this.#shrinkTimer = undefined;
    this.#syncTimer?.cancel();
    this.#syncTimer = undefined;
    this.#isSyncing = false;
    this.#unsynced = Math.min(this.#unsynced, this.#syncing) as Sequence;
    this.#syncing = noPending;
    catalog.close(writer.segment);
    if (writer.segment.hasSyncedBase) this.#replacedBytes = writer.segment.bytes;
    if (writer.header.needsBase && !writer.hasBase) catalog.remove(writer.segment);
    else this.#predecessors.push(writer.segment);
    onClosed();
  }

  #writeBuffered(writer: SegmentWriter): void {
    const previous = this.#buffered;
    if (previous === noPending) return;
    writer.flush();
    this.#buffered = noPending;
    this.#afterWrite(previous);
  }

  #afterWrite(previous: Sequence): void {
    this.#isDirty = true;
    // ⚑ synced-ack-awaits-sync
    if (this.#acksAwaitSync && previous < this.#unsynced) this.#unsynced = previous;
    this.#scheduleSync();
  }

  /** @throws {Error} if the segment is useless without a base, and no space is about to be freed */
  #beginBase(writer: SegmentWriter): void {
    const { space, timers } = this.#parts;
    if (this.#writer !== writer) return;
    if (this.hasFailed && this.#mustProtectReserve() && !this.#wouldShrink())
      throw new Error(diskFull);
    if (space.reserve(writer, this.liveBytes())) this.#continueBase(writer);
    else if (writer.header.needsBase && !space.isCompacting) throw new Error(diskFull);
    else timers.after(retryMs.first, () => this.#tryWrite(() => this.#beginBase(writer)));
  }

  #continueBase(writer: SegmentWriter): void {
    const { timers, background, pace } = this.#parts;
    const write = (): void => {
      if (this.#writer !== writer) return;
      this.#tryWrite(() => {
        // Write buffered records first: the chunk includes their effects, and page edits are not
        // idempotent.
        this.#writeBuffered(writer);
        const { store } = this.#replica();
        writer.writeChunk(store, Math.min(stepBytes, pace.chunkBytes));
        for (let chunks = 1; writer.isBaseBehind && chunks < chunksPerTurnMax; chunks++)
          writer.writeChunk(store, pace.chunkBytes);
        this.#afterWrite(noPending);
        if (!writer.hasBase) this.#continueBase(writer);
      });
    };
    const priority = writer.header.needsBase || writer.isBaseBehind ? "urgent" : "normal";
    if (pace.chunkPauseMs === 0) background.defer(priority, write);
    else timers.after(pace.chunkPauseMs, write);
  }

  #compactIfLarge(writer: SegmentWriter): void {
    const { slackBytes } = this.#parts.pace;
    const { header, segment, baseBytes } = writer;
    this.#nextCheckBytes = segment.bytes + slackBytes / 8;
    if (segment.bytes <= slackBytes) return;
    const limit = this.#sizeLimit();
    // The live data may be underestimated by at most one deferred record.
    if (this.#replica().store.hasDeferred && segment.bytes <= limit + 2 * limits.longStepBytesMax) {
      this.#nextCheckBytes = segment.bytes;
      this.#watchSize(writer);
      return;
    }
    if (!segment.hasSyncedBase) {
      // No segment can be deleted yet, so only backpressure bounds the disk use.
      // ⚑ writes-await-a-slow-base
      if (segment.bytes > limit) this.#acksAwaitSync = true;
      return;
    }
    const isWorthwhile = segment.bytes - baseBytes >= slackBytes || 2 * limit < this.#firstLimit;
    const bytesMax = this.isShortOfSpace ? this.liveBytes() + slackBytes : limit;
    if (isWorthwhile && segment.bytes > bytesMax) this.#rotate(header.mode);
    else this.#watchSize(writer);
  }

  #watchSize(writer: SegmentWriter): void {
    this.#shrinkTimer ??= this.#parts.timers.after(shrinkCheckMs, () => {
      this.#shrinkTimer = undefined;
      this.#compactIfLarge(writer);
    });
  }

  #sizeLimit(): number {
    const { store } = this.#replica();
    let limit = this.#parts.pace.slackBytes;
    for (const { namespace, bytes, items } of store.stats()) {
      limit += store.durable.includes(namespace) ? 2 * bytes : slackPerItem * items;
    }
    return limit;
  }

  #scheduleSync(): void {
    const writer = this.#writer;
    if (writer === undefined || this.#isSyncing || !this.#isDirty) return;
    if (this.#acksAwaitSync || (writer.hasBase && !writer.segment.hasSyncedBase))
      this.#sync(writer);
    else this.#syncTimer ??= this.#parts.timers.after(syncMs, () => this.#sync(writer));
  }

  #sync(writer: SegmentWriter): void {
    const { hasBase, segment } = writer;
    this.#syncTimer?.cancel();
    this.#syncTimer = undefined;
    this.#isSyncing = true;
    this.#isDirty = false;
    this.#syncing = this.#unsynced;
    this.#unsynced = noPending;
    this.#parts.catalog.sync([...this.#predecessors, segment], (error) => {
      if (this.#writer !== writer) return;
      if (error === undefined) this.#onSynced(writer, hasBase);
      else {
        this.#fail(error);
        segment.state = "failed";
      }
    });
  }

  #onSynced(writer: SegmentWriter, hasBase: boolean): void {
    const { header, segment } = writer;
    const isNewBase = hasBase && !segment.hasSyncedBase;
    const isAwaited = this.#acksAwaitSync || isNewBase;
    segment.hasSyncedBase = hasBase;
    // The base lets older files be deleted, but the backup must not rejoin before there is room.
    // ⚑ low-disk-stays-out
    if (isNewBase && header.needsBase && this.#mustProtectReserve()) {
      this.#fail({ message: diskFull });
      return;
    }
    this.#predecessors = [];
    this.#isSyncing = false;
    this.#syncing = noPending;
    this.#acksAwaitSync = header.mode === "synced";
    if (!this.#acksAwaitSync) this.#unsynced = noPending;
    if (hasBase || !header.needsBase) this.#hasOutdatedLog = false;
    if (this.isReady) {
      this.hasFailed = false;
      this.isEnabling = false;
      this.#backoff.reset();
    }
    if (header.mode === "off") {
      this.#closeSegment();
      this.#clearPending();
    }
    this.#scheduleSync();
    if (isNewBase && header.mode !== "off") this.#watchSize(writer);
    if (isNewBase || this.#parts.space.isLow) this.#parts.onClosed();
    if (isAwaited) this.#onChange();
  }

  /** Returns whether the writes succeeded. */
  #tryWrite(write: () => void): boolean {
    try {
      write();
      return true;
    } catch (error) {
      this.#fail({ message: error instanceof Error ? error.message : String(error) });
      return false;
    }
  }

  /**
   * The segment retains all acknowledged writes, since no durable write is acknowledged after this.
   */
  #fail(error: StoreError): void {
    this.hasJustFailed = !this.hasFailed;
    this.#closeSegment();
    this.#clearPending();
    this.#inheritance = undefined;
    this.hasFailed = true;
    this.#parts.onError(error);
    const pauseMs = this.#backoff.next();
    this.#retryTimer ??= this.#parts.timers.after(pauseMs, () => {
      this.#retryTimer = undefined;
      this.#rotateIfNeeded();
    });
    this.#onChange();
    this.hasJustFailed = false;
  }

  #clearPending(): void {
    this.#buffered = noPending;
    this.#unsynced = noPending;
    this.#predecessors = [];
  }
}

/** Whether a record may change the items of these namespaces, apart from the passing of time. */
export function affects(record: DataRecord, namespaces: readonly NamespaceId[]): boolean {
  if ("namespace" in record) return namespaces.includes(record.namespace);
  if (record.kind === "distrust-expiring" || record.kind === "distrust-copies") {
    return record.namespaces.some((id) => namespaces.includes(id));
  }
  return record.kind === "distrust" || record.kind === "distrust-loaded";
}
