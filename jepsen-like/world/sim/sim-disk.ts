// A simulated disk and the log store on it. Synced data survives every process; unsynced data is
// lost or survives, as the seed decides. It may be slow, hang, be full, tear a write, and corrupt
// data.

import { utf8 } from "../../../src/base/bytes.js";
import { hash32 } from "../../../src/base/hash.js";
import { Random } from "../../../src/base/random.js";
import { decodeSnapshot } from "../../../src/core/raft/record-codec.js";
import type { NodeId, StoreId } from "../../../src/model/ids.js";
import type { Checkpoints } from "../../../src/ports/checkpoints.js";
import type { LogStore, StoreBatch, StoredLog, StoreError } from "../../../src/ports/log-store.js";
import { type EventCounts, zeroEventCounts } from "./facts.js";
import type { Scheduler } from "./scheduler.js";
import { SimJournal } from "./sim-journal.js";
import type { SimProcess } from "./sim-process.js";

/** How a disk behaves; milliseconds. */
export type DiskConfig = {
  readonly syncMsMin: number;
  readonly syncMsMax: number;
  /** Sometimes a sync takes up to this long. */
  readonly slowSyncMs: number;
  /** The probability of a slow sync. */
  readonly slowSyncChance: number;
};

/** What happens to the writes in flight when a process dies. */
export type CrashMode =
  /** The first few survive, or none. */
  | "usual"
  /** None survives. */
  | "lost"
  /** No write survives intact; only part of the first record reaches the disk. */
  | "torn";

type PendingWrite = {
  readonly batch: StoreBatch;
  /** Completes the write when it is due. */
  readonly end: () => void;
  /** It was due before the previous write had ended. */
  overdue: boolean;
};

/** The original contents of a corrupted record. */
type Corruption = {
  readonly record: "hard state" | "snapshot" | number;
  readonly bytes: Uint8Array;
};

const diskFull: StoreError = { message: "no space left on device" };

/** The contents of one data directory, and the writes in flight to it. */
export class SimDisk {
  /** The parts of the checkpoints that were written for an operator. */
  readonly setAside: Uint8Array[][] = [];
  readonly storeId: StoreId;
  /** Backups and copies of the directory leave it out. */
  readonly journal: SimJournal;
  /** Milliseconds that a part of a checkpoint takes, at most. */
  partMsMax = 3;
  /** The space for a checkpoint. A quota shows only when a write fails. */
  checkpointRoom = { roomBytes: Number.POSITIVE_INFINITY, isQuota: false };
  /** Whether reading a checkpoint fails after its first part, although the file is intact. */
  failsCheckpointReads = false;
  /** When a fault last damaged the checkpoint, or replaced it with an older one. */
  checkpointTamperedAt = Number.NEGATIVE_INFINITY;
  /** How far the latest process has read the checkpoint. */
  checkpointRead: "nothing" | "some" | "all" = "nothing";
  readonly #scheduler: Scheduler;
  readonly #random: Random;
  readonly #config: DiskConfig;
  readonly #entries = new Map<number, Uint8Array>();
  #nodeId: NodeId | undefined;
  #hardState: Uint8Array | undefined;
  #snapshot: Uint8Array | undefined;
  #pending: PendingWrite[] = [];
  #busyUntil = 0;
  #hangsUntil = 0;
  #slowMs = 0;
  #full = false;
  #corruption: Corruption | undefined;
  /** The index of a partially written record. */
  #tornAt = 0;
  #syncs = 0;
  #snapshotsInstalled = 0;
  #checkpoint: { readonly parts: readonly Uint8Array[]; readonly damagedAt: number } = {
    parts: [],
    damagedAt: -1,
  };
  readonly #facts: EventCounts;

  constructor(options: {
    readonly storeId: StoreId;
    readonly scheduler: Scheduler;
    readonly random: Random;
    readonly config: DiskConfig;
    /** Counts crashes in the middle of a write. */
    readonly facts?: EventCounts;
  }) {
    this.#facts = options.facts ?? zeroEventCounts();
    this.storeId = options.storeId;
    this.#scheduler = options.scheduler;
    this.#random = options.random;
    this.#config = options.config;
    this.journal = new SimJournal(options.scheduler, new Random(hash32(utf8(options.storeId))));
  }

  /** Batches that became durable. */
  get syncs(): number {
    return this.#syncs;
  }

  /** Whether entries are being written. */
  get writing(): boolean {
    return this.#pending.some(({ batch }) => batch.entries.length > 0);
  }

  /** Snapshots that replaced the whole log here: the node was too far behind. */
  get snapshotsInstalled(): number {
    return this.#snapshotsInstalled;
  }

  /** The contents that a process finds when it opens the directory. */
  read(): StoredLog {
    const indexes = [...this.#entries.keys()].sort((a, b) => a - b);
    return {
      ...(this.#nodeId && { nodeId: this.#nodeId }),
      hardState: this.#hardState,
      snapshot: this.#snapshot,
      entries: indexes.map((index) => ({
        index,
        bytes: this.#entries.get(index) ?? new Uint8Array(0),
      })),
    };
  }

  /** Copies the contents. The returned function restores the copy, to this disk or another. */
  copy(): (to?: SimDisk) => void {
    const [entries, hardState, snapshot, checkpoint] = [
      new Map(this.#entries),
      this.#hardState,
      this.#snapshot,
      this.#checkpoint,
    ];
    return (to = this) => {
      to.#entries.clear();
      for (const [index, bytes] of entries) to.#entries.set(index, bytes);
      to.#nodeId = this.#nodeId;
      to.#hardState = hardState;
      to.#snapshot = snapshot;
      to.#checkpoint = checkpoint;
    };
  }

  /** Changes the directory as an external tool, while no process uses it. */
  put(batch: StoreBatch): void {
    this.#apply(batch);
  }

  /** Makes writes hang for this long. */
  hang(milliseconds: number): void {
    this.#hangsUntil = this.#scheduler.now + milliseconds;
  }

  /** From now on every write takes this much longer. */
  setLatency(extraMs: number): void {
    this.#slowMs = extraMs;
  }

  /** While it is full no write succeeds. */
  setFull(full: boolean): void {
    this.#full = full;
    this.journal.fault = full ? "full" : undefined;
  }

  /**
   * Flips a bit of a record, simulating media corruption, and returns where. A process must not
   * start on it. Returns undefined if there is no record to damage, or one is damaged already.
   */
  flipBit(): string | undefined {
    if (this.#corruption !== undefined) return undefined;
    const records = this.#neededRecords();
    if (records.length === 0) return undefined;
    const { record, bytes } = this.#random.pick(records);
    const corrupted = bytes.slice();
    const bit = this.#random.between(0, corrupted.length * 8 - 1);
    corrupted[bit >>> 3] = (corrupted[bit >>> 3] ?? 0) ^ (1 << (bit & 7));
    this.#corruption = { record, bytes };
    this.#put(record, corrupted);
    return `bit ${bit} of ${typeof record === "number" ? `entry ${record}` : `the ${record}`}`;
  }

  /** Whether a record that startup needs is corrupt. */
  get isCorrupt(): boolean {
    return this.#corruption !== undefined;
  }

  /** Repairs the damaged record. */
  repair(): void {
    if (this.#corruption !== undefined) this.#put(this.#corruption.record, this.#corruption.bytes);
    this.#corruption = undefined;
  }

  /** A log store for one process. */
  open(process: SimProcess): LogStore {
    return {
      write: (batch: StoreBatch, done: (error: StoreError | undefined) => void): void => {
        if (!process.alive) return;
        this.#enqueue(batch, (error) => {
          process.run("disk", () => {
            if (error !== undefined) process.markDiskFailed();
            done(error);
          });
        });
      },
    };
  }

  /** The checkpoint store, which holds the previous process's replicas and accepts new ones. */
  checkpoints(process: SimProcess): Checkpoints {
    const previous = this.#checkpoint;
    this.checkpointRead = "nothing";
    const defer = (step: () => void): void => {
      const durationMs = this.#random.float() * this.partMsMax;
      this.#scheduler.after(durationMs, () => process.run("disk", step));
    };
    return {
      summary: previous.parts.at(-1),
      read: (onPart, done) => {
        if (this.checkpointRead === "nothing") this.checkpointRead = "some";
        const step = (at: number): void => {
          const part = previous.parts[at];
          if (at === previous.damagedAt) done({ message: "a part is damaged" });
          else if (at > 0 && this.failsCheckpointReads)
            done({ message: "EIO", isUnreadable: true });
          else if (part === undefined || at === previous.parts.length - 1 || !onPart(part)) {
            this.checkpointRead = "all";
            done(undefined);
          } else defer(() => step(at + 1));
        };
        defer(() => step(0));
      },
      setAside: (contents) => {
        this.setAside.push(
          Array.from(contents.parts(Number.POSITIVE_INFINITY), (one) => one.slice()),
        );
      },
      write: (contents, done) => {
        const { roomBytes, isQuota } = this.checkpointRoom;
        const parts = contents.parts(isQuota ? Number.POSITIVE_INFINITY : roomBytes);
        const rest = parts[Symbol.iterator]();
        const written: Uint8Array[] = [];
        let bytes = 0;
        this.#checkpoint = { parts: [], damagedAt: -1 };
        const step = (): void => {
          const next = rest.next();
          if (next.done !== true && bytes + next.value.length <= roomBytes) {
            bytes += next.value.length;
            written.push(next.value.slice());
            defer(step);
            return;
          }
          written.push(contents.summary(written.length));
          if (!this.#full) this.#checkpoint = { parts: written, damagedAt: -1 };
          done(this.#full ? diskFull : undefined);
        };
        defer(step);
      },
    };
  }

  get checkpointParts(): readonly Uint8Array[] {
    return this.#checkpoint.parts;
  }

  /** Copies the checkpoint. The returned function restores it. */
  copyCheckpoint(): () => void {
    const checkpoint = this.#checkpoint;
    return () => {
      this.#checkpoint = checkpoint;
      this.checkpointTamperedAt = this.#scheduler.now;
    };
  }

  /** Corrupts the checkpoint. Returns false if there is none. */
  damageCheckpoint(where?: "last items"): boolean {
    const { parts } = this.#checkpoint;
    if (parts.length < 2) return false;
    // The last items are followed by their replica's end and by the summary.
    const damagedAt = where ? parts.length - 3 : this.#random.between(0, parts.length - 2);
    this.#checkpoint = { parts, damagedAt };
    this.checkpointTamperedAt = this.#scheduler.now;
    return true;
  }

  /** The process died: decides which writes in flight survive. */
  crash(outcome: CrashMode = "usual"): void {
    const pending = this.#pending;
    this.#pending = [];
    this.#busyUntil = 0;
    if (pending.length > 0 && outcome === "lost") this.#facts.lostTails++;
    if (outcome === "torn")
      this.#tearWrite(pending.find(({ batch }) => batch.entries.length > 0)?.batch);
    if (outcome !== "usual") return;
    const survivors = this.#random.chance(0.5) ? this.#random.between(0, pending.length) : 0;
    for (const { batch } of pending.slice(0, survivors)) this.#apply(batch);
  }

  /** A part of the first record reaches the disk; the rest of the batch does not. */
  #tearWrite(batch: StoreBatch | undefined): void {
    const first = batch?.entries[0];
    if (batch === undefined || first === undefined || batch.truncateFrom !== undefined) return;
    const length = this.#random.between(0, first.bytes.length - 1);
    this.#entries.set(first.index, first.bytes.slice(0, length));
    this.#tornAt = first.index;
    this.#facts.tornTails++;
  }

  /** The records that every start needs: without entries that the snapshot covers. */
  #neededRecords(): Corruption[] {
    const records: Corruption[] = [];
    if (this.#hardState !== undefined) {
      records.push({ record: "hard state", bytes: this.#hardState });
    }
    let covered = 0;
    if (this.#snapshot !== undefined) {
      records.push({ record: "snapshot", bytes: this.#snapshot });
      covered = decodeSnapshot(this.#snapshot).meta.lastIndex;
    }
    const isTorn = (index: number): boolean => index === this.#tornAt;
    for (const [index, bytes] of this.#entries) {
      if (index > covered && !isTorn(index)) records.push({ record: index, bytes });
    }
    return records;
  }

  #put(record: Corruption["record"], bytes: Uint8Array): void {
    if (record === "hard state") this.#hardState = bytes;
    else if (record === "snapshot") this.#snapshot = bytes;
    else this.#entries.set(record, bytes);
  }

  #enqueue(batch: StoreBatch, done: (error: StoreError | undefined) => void): void {
    const write: PendingWrite = { batch, end: () => this.#complete(write, done), overdue: false };
    this.#pending.push(write);
    const { syncMsMin, syncMsMax, slowSyncMs, slowSyncChance } = this.#config;
    const chance = this.#random.chance(slowSyncChance) ? this.#random.float() * slowSyncMs : 0;
    const slow = chance + this.#slowMs;
    const durationMs = syncMsMin + this.#random.float() * (syncMsMax - syncMsMin) + slow;
    this.#busyUntil = Math.max(this.#busyUntil, this.#scheduler.now) + durationMs;
    this.#scheduler.at(this.#busyUntil, write.end);
  }

  #complete(write: PendingWrite, done: (error: StoreError | undefined) => void): void {
    // The crash has already determined the write's outcome.
    if (!this.#pending.includes(write)) return;
    if (this.#pending[0] !== write) {
      write.overdue = true;
      return;
    }
    if (this.#scheduler.now < this.#hangsUntil) {
      this.#busyUntil = Math.max(this.#busyUntil, this.#hangsUntil);
      this.#scheduler.at(this.#hangsUntil, write.end);
      return;
    }
    this.#pending.shift();
    const [next] = this.#pending;
    if (next?.overdue) this.#scheduler.at(this.#scheduler.now, next.end);
    if (this.#full) {
      done(diskFull);
      return;
    }
    this.#apply(write.batch);
    done(undefined);
  }

  #apply(batch: StoreBatch): void {
    this.#syncs++;
    this.#tornAt = 0;
    this.#nodeId = batch.nodeId ?? this.#nodeId;
    const { truncateFrom, purgeTo } = batch;
    if (truncateFrom !== undefined || purgeTo !== undefined) {
      for (const index of [...this.#entries.keys()]) {
        const truncated = truncateFrom !== undefined && index >= truncateFrom;
        const purged = purgeTo !== undefined && index <= purgeTo;
        if (truncated || purged) this.#entries.delete(index);
      }
    }
    for (const { index, bytes } of batch.entries) this.#entries.set(index, bytes.slice());
    if (batch.snapshot !== undefined) {
      this.#snapshot = batch.snapshot.slice();
      if (truncateFrom !== undefined) this.#snapshotsInstalled++;
    }
    if (batch.hardState !== undefined) this.#hardState = batch.hardState.slice();
  }
}
