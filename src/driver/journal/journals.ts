// Manages a node's write-ahead log (journal) for durable namespaces (PROTOCOL §21): opens a log for
// each replica, deletes obsolete files, takes part in recoveries, and hands a shard to another
// primary if its log cannot be written.

import { after, distantPast, type Instant } from "../../base/time.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { durableNamespaces } from "../../core/control/state/durable-namespaces.js";
import type { Replica } from "../../core/replication/replica.js";
import type { ShardId, StoreId } from "../../model/ids.js";
import {
  allReplicasOf,
  hasMember,
  type Merge,
  type MergedPart,
  type Shard,
  type SlotRange,
} from "../../model/shard-map.js";
import type { ShardStore } from "../../model/shard-store.js";
import type { JournalFiles } from "../../ports/journal-files.js";
import type { Metrics } from "../../ports/metrics.js";
import type { Timer } from "../../ports/timers.js";
import { Catalog } from "./catalog.js";
import { DiskSpace } from "./disk-space.js";
import { SegmentCleaner } from "./disposal.js";
import { Recoveries, type RecoveriesDeps } from "./recoveries.js";
import {
  type JournalEnvironment,
  type JournalTuning,
  type SegmentAncestry,
  ShardJournal,
} from "./shard-journal.js";
import { overlapOf } from "./slot-ranges.js";
import { runTask, type Task } from "./task.js";

/** The part of a shard's driver that the journals use. */
type JournaledShard = {
  readonly shard: ShardId;
  readonly record: Shard | undefined;
  readonly store: ShardStore;
  readonly replica: Replica;
  readonly journal: ShardJournal;
  readonly fastPath: { invalidate(): void };
};

export type JournalsOptions = Omit<RecoveriesDeps, "catalog" | "onProgress"> & {
  readonly storeId: StoreId;
  readonly files: JournalFiles;
  readonly metrics: Metrics;
  readonly pace: JournalTuning | undefined;
  readonly drivers: ReadonlyMap<ShardId, JournaledShard>;
};

const defaultPace = { slackBytes: 8 * 1024 * 1024, chunkBytes: 256 * 1024, chunkPauseMs: 0 };
/** Milliseconds between passes while there is work. */
const maintenanceMs = 250;
/** How long a node avoids durable shards after a journal error. It exceeds the retry interval. */
const avoidMs = 10_000;

export class Journals {
  readonly recoveries: Recoveries;
  readonly #options: JournalsOptions;
  readonly #catalog: Catalog;
  readonly #cleaner: SegmentCleaner;
  readonly #space: DiskSpace;
  readonly #environment: JournalEnvironment;
  readonly #cancelLoad: () => void;
  #timer: Timer | undefined;
  #lastError = "";
  #avoidedUntil: Instant = distantPast;
  #isScheduled = false;
  #isStopped = false;

  constructor(options: JournalsOptions) {
    const { self, storeId, files, clock, timers, logger, metrics } = options;
    this.#options = options;
    const catalog = new Catalog(files, storeId);
    this.#catalog = catalog;
    this.#cleaner = new SegmentCleaner({ catalog, clock, logger });
    this.recoveries = new Recoveries({
      ...options,
      catalog,
      onProgress: this.#scheduleMaintenance,
    });
    const journals = (): ShardJournal[] =>
      Array.from(options.drivers.values(), (one) => one.journal);
    this.#space = new DiskSpace({ files, clock, journals, onChange: this.#scheduleMaintenance });
    this.#environment = {
      space: this.#space,
      catalog,
      clock,
      wall: () => options.clocks.stopTime(),
      timers,
      background: options.background,
      writer: { storeId, incarnation: self.incarnation },
      pace: options.pace ?? defaultPace,
      needsSyncs: (ids) =>
        durableNamespaces(options.state()).some(({ id, config }) => {
          return config.onLoss === "empty" && ids.includes(id);
        }),
      onClosed: this.#scheduleMaintenance,
      onError: ({ message: reason }) => {
        this.#lastError = reason;
        this.#avoidedUntil = after(clock.now(), avoidMs);
        metrics.count("holdfast_journal_errors_total");
        logger.error("cannot write the journal (write-ahead log); retrying", { reason });
        this.#scheduleMaintenance();
      },
    };
    this.#cancelLoad = catalog.isLoaded ? () => undefined : runTask(this.#load());
  }

  /** A journal for a replica; see {@link ShardJournal}. */
  open(onChange: () => void, inheritance: SegmentAncestry | undefined): ShardJournal {
    return new ShardJournal(this.#environment, onChange, inheritance);
  }

  /** Why a local journal is not accepting all writes. */
  get problem(): string | undefined {
    for (const { journal } of this.#options.drivers.values()) {
      if (journal.hasFailed) return `cannot write its journal: ${this.#lastError}`;
    }
    return this.#lacksRoom() ? "has a nearly full disk, so durable data cannot grow" : undefined;
  }

  /** Whether replicas of durable shards should be placed on other nodes. */
  get hasBadDisk(): boolean {
    return this.#lacksRoom() || this.#options.clock.now() < this.#avoidedUntil;
  }

  /** This outlasts the node's durable replicas, which move away from a nearly full disk. */
  #lacksRoom(): boolean {
    return this.#space.isLow && this.#isInUse();
  }

  /** The free disk space below which durable data cannot grow. */
  get reservedBytes(): number {
    return this.#isInUse() ? this.#space.neededBytes : 0;
  }

  #isInUse(): boolean {
    const state = this.#options.state();
    return state.settings.journal !== "off" && durableNamespaces(state).length > 0;
  }

  /** Whether any local primary's replies are waiting for the disk. */
  get isHoldingReplies(): boolean {
    return [...this.#options.drivers.values()].some(({ replica, journal }) => {
      return replica.role() === "primary" && journal.awaitsSync;
    });
  }

  /** Call this after the replicas have received a new control state. */
  reconfigure(state: ControlState, before: ControlState, now: Instant): void {
    if (state.shards !== before.shards || state.nodes !== before.nodes)
      this.recoveries.reconfigure(state, now);
    if (this.recoveries.isBusy || this.#space.isLow) this.#scheduleMaintenance();
    if (state.namespaces === before.namespaces) return;
    for (const { journal } of this.#options.drivers.values()) {
      journal.changeMode(state.settings.journal);
    }
  }

  /** Calls back once the closed segments are synced, or cannot be. */
  syncClosed(done: () => void): void {
    const closed = this.#catalog.newestFirst().filter(({ state }) => state === "closed");
    this.#catalog.sync(closed, done);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#cancelLoad();
    this.#cleaner.stop();
    this.recoveries.stop();
  }

  *#load(): Task<void> {
    yield* this.#catalog.load();
    this.#scheduleMaintenance();
  }

  readonly #scheduleMaintenance = (): void => {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.timers.soon(() => {
      this.#isScheduled = false;
      this.#maintain();
    });
  };

  #maintain(): void {
    if (this.#isStopped) return;
    const { clock, timers, state } = this.#options;
    const catalog = this.#catalog;
    this.recoveries.maintain(clock.now());
    if (catalog.isLoaded) {
      const obsolete = catalog.findObsolete((slots) => this.#neededSlots(slots, state()));
      this.#cleaner.dispose(obsolete, state().shards);
    }
    this.#onSpaceChange();
    const hasProblem = this.problem !== undefined || this.#space.isCompacting;
    if (!hasProblem && !this.recoveries.isBusy && !catalog.hasClosed) return;
    this.#timer ??= timers.after(maintenanceMs, () => {
      this.#timer = undefined;
      this.#handOverFailed();
      this.#maintain();
    });
  }

  #onSpaceChange(): void {
    this.#space.refresh();
    for (const { journal, fastPath } of this.#options.drivers.values()) {
      journal.onSpaceChange();
      if (journal.isShortOfSpace) fastPath.invalidate();
    }
  }

  #handOverFailed(): void {
    for (const { shard, record, replica, journal } of this.#options.drivers.values()) {
      const isStuck = journal.isShortOfSpace && !this.#space.isCompacting;
      const cannotWrite = isStuck || (journal.hasFailed && !journal.isReady);
      if (!cannotWrite || !replica.isPrimary()) continue;
      if (record === undefined || record.inSync.length < 2 || record.pendingOp) continue;
      const reason = `${this.#options.self.node} cannot write its journal`;
      // ⚑ failed-primary-hands-over
      this.#options.submit({ kind: "hand-over-shard", shard, to: undefined, reason }, false);
    }
  }

  #neededSlots(slots: SlotRange, state: ControlState): SlotRange[] {
    return state.shards.flatMap((shard) => {
      const shared = overlapOf(shard.slots, slots);
      return shared !== undefined && this.#mayRecover(shard, state) ? [shared] : [];
    });
  }

  /** Whether a recovery of the shard may need the older segments of this node. */
  #mayRecover(shard: Shard, { settings }: ControlState): boolean {
    const { self, drivers } = this.#options;
    const { recovery, recoverySet, inSync } = shard;
    if (recovery !== undefined) return true;
    // The replica may know of a durable namespace before this node's control state does.
    const isDurable = (drivers.get(shard.id)?.store.durable.length ?? 0) > 0;
    if (recoverySet === undefined && !isDurable) return false;
    if (settings.journal === "off" && hasMember(inSync, self) && drivers.has(shard.id))
      return false;
    const isMember = recoverySet?.some(({ node }) => node === self.node) ?? false;
    return isMember || hasMember(allReplicasOf(shard), self) || inSync.length < settings.copies;
  }
}

/** Closes the journals of a merge's parts; undefined if the merged replica needs a base first. */
export function mergedInheritance(
  { last, time }: Merge,
  parts: readonly (MergedPart & { readonly driver: JournaledShard })[],
): SegmentAncestry | undefined {
  const all = parts.flatMap(({ driver, slots, behindMs }) => {
    const own = driver.journal.handOff();
    if (own === undefined || own.merge !== undefined) return [];
    return [{ ...own, parents: own.parents.map((parent) => ({ ...parent, slots, behindMs })) }];
  });
  if (all.length < parts.length) return undefined;
  const parents = all.flatMap((one) => one.parents);
  const lacking = new Set(all.flatMap((one) => [...one.lacking]));
  return { parents, merge: { last, time }, mode: undefined, lacking };
}
