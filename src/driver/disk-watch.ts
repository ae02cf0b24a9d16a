// Watches the progress of a node's disk, for the Raft log and the journals alike (PROTOCOL §21).
// `disk-failover.ts` decides what the node does when it hangs.

import { Latencies } from "../base/latencies.js";
import { after, type Duration, type Instant } from "../base/time.js";
import type { JournalFiles } from "../ports/journal-files.js";
import type { LogStore, StoreError } from "../ports/log-store.js";
import type { Journals } from "./journal/journals.js";
import type { NodePorts } from "./node-options.js";

type DiskPorts = Pick<NodePorts, "clock" | "logger" | "logStore" | "journalFiles">;
type SyncCallback = (error: StoreError | undefined) => void;
type Unsynced = { readonly since: Instant; bytes: number };
type Sync = {
  readonly of: "Raft log" | "journal";
  readonly since: Instant;
  /** The time after which the operation counts as hung. */
  readonly dueAt: Instant;
  readonly covers: Unsynced | undefined;
};

/**
 * A sync counts as hung after this time, plus an allowance for the unsynced bytes on a slow disk.
 */
const hangMs: Duration = 1500;
const slowBytesPerMs = 20_000;
/** The extra time for a sync that delays no reply. */
const backgroundMs: Duration = 8000;
/** A disk fails its test this long before it counts as hung, since peers notice a stall in turn. */
const testMarginMs: Duration = 500;
/** An append that blocks the event loop for this long is logged. */
const blockedMs: Duration = 1000;

export class DiskWatch {
  /** The node's storage ports, wrapped to measure their latency. */
  readonly logStore: LogStore;
  readonly journalFiles: JournalFiles;
  readonly journalSyncs = new Latencies();
  /** The journals of the registered process. */
  journals: Pick<Journals, "problem" | "isHoldingReplies"> | undefined;
  readonly #ports: DiskPorts;
  readonly #syncs = new Set<Sync>();
  /** For each open file, the appends not yet covered by a started sync. */
  readonly #unsynced = new Map<number, Unsynced>();
  #unsyncedBytes = 0;
  /** The sync that was reported as hung. */
  #hanging: Sync | undefined;

  constructor(ports: DiskPorts) {
    const { logStore, journalFiles: files } = ports;
    this.#ports = ports;
    this.logStore = {
      write: (batch, done) => logStore.write(batch, this.#trackSync("Raft log", done)),
    };
    this.journalFiles = {
      bootId: files.bootId,
      checksum: (bytes) => files.checksum(bytes),
      list: () => files.list(),
      create: () => files.create(),
      append: (file, bytes) => this.#append(file, bytes),
      sync: (file, done) =>
        files.sync(file, this.#trackSync("journal", done, this.#takeUnsynced(file))),
      close: (file) => {
        this.#unsyncedBytes -= this.#takeUnsynced(file)?.bytes ?? 0;
        files.close(file);
      },
      read: (file, range, done) => files.read(file, range, done),
      remove: (file) => files.remove(file),
      syncedBytes: (file, done) => files.syncedBytes(file, done),
      setAside: (ids, name, done) => files.setAside(ids, name, done),
      listSetAside: () => files.listSetAside(),
      freeBytes: () => files.freeBytes(),
      pathOf: (file) => files.pathOf(file),
    };
  }

  /** Describes the disk problem, as a phrase that follows the node's name. */
  get problem(): string | undefined {
    const now = this.#ports.clock.now();
    const sync = this.#findHanging(now);
    if (sync === undefined) return this.journals?.problem;
    const { failure } = this.#ports.logStore;
    if (failure !== undefined) return `cannot write its Raft log, and retries: ${failure}`;
    const seconds = Math.round((now - sync.since) / 1000);
    return `has waited ${seconds} s for its disk to sync the ${sync.of}`;
  }

  /** The age of the oldest write that a power cut would lose. */
  get unsyncedMs(): Duration {
    const now = this.#ports.clock.now();
    const running = Array.from(this.#syncs, (sync) => sync.covers ?? sync);
    const all = [...running, ...this.#unsynced.values()];
    return all.reduce((oldest, { since }) => Math.max(oldest, now - since), 0);
  }

  /** Whether a sync hangs. If so, the disk counts as hung until that sync ends. */
  isHanging(now: Instant): boolean {
    const sync = this.#findHanging(now);
    if (sync !== undefined && this.#hanging === undefined) {
      const { logger, logStore } = this.#ports;
      const { failure: reason } = logStore;
      if (reason === undefined) logger.error("the disk hangs", { of: sync.of });
      else logger.error("cannot write the Raft log; retrying", { reason });
    }
    this.#hanging = sync;
    return sync !== undefined;
  }

  /** Syncs an empty batch, since an idle node cannot know otherwise whether its disk works. */
  test(done: (isWorking: boolean) => void): void {
    const { clock } = this.#ports;
    const dueAt = after(clock.now(), hangMs);
    this.logStore.write({ entries: [] }, (error) => {
      const soon = after(clock.now(), testMarginMs);
      done(error === undefined && [{ dueAt }, ...this.#syncs].every((one) => soon < one.dueAt));
    });
  }

  #findHanging(now: Instant): Sync | undefined {
    if (this.#hanging !== undefined) return this.#hanging;
    for (const sync of this.#syncs) {
      if (now < sync.dueAt) continue;
      const isBlocking = sync.of === "Raft log" || this.journals?.isHoldingReplies === true;
      if (isBlocking || now >= after(sync.dueAt, backgroundMs)) return sync;
    }
    return undefined;
  }

  #append(file: number, bytes: Uint8Array): void {
    const { clock, logger, journalFiles } = this.#ports;
    const since = clock.now();
    journalFiles.append(file, bytes);
    const unsynced = this.#unsynced.get(file);
    if (unsynced === undefined) this.#unsynced.set(file, { since, bytes: bytes.length });
    else unsynced.bytes += bytes.length;
    this.#unsyncedBytes += bytes.length;
    const tookMs = Math.round(clock.now() - since);
    if (tookMs >= blockedMs) logger.error("a journal write blocked the event loop", { tookMs });
  }

  #takeUnsynced(file: number): Unsynced | undefined {
    const unsynced = this.#unsynced.get(file);
    this.#unsynced.delete(file);
    return unsynced;
  }

  #trackSync(of: Sync["of"], done: SyncCallback, covers?: Unsynced): SyncCallback {
    const { clock, logger } = this.#ports;
    const since = clock.now();
    const dueAt = after(since, hangMs + this.#unsyncedBytes / slowBytesPerMs);
    const sync = { of, since, dueAt, covers };
    this.#syncs.add(sync);
    return (error) => {
      const tookMs = clock.now() - since;
      this.#syncs.delete(sync);
      this.#unsyncedBytes -= covers?.bytes ?? 0;
      if (of === "journal") this.journalSyncs.add(tookMs);
      if (this.#hanging === sync) {
        this.#hanging = undefined;
        logger.info("the disk responds again", { tookMs: Math.round(tookMs) });
      }
      done(error);
    };
  }
}
