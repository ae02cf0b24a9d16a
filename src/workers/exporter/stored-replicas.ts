// Finds and loads the replicas in a stopped node's data directory: those of its shutdown checkpoint
// and of its journal. A folder that was set aside is read the same way.

import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { assert } from "../../base/assert.js";
import type { ControlState, NodeRecord } from "../../core/control/state/control-state.js";
import { durableIdsIn } from "../../core/control/state/durable-namespaces.js";
import { CheckpointReader } from "../../core/replication/checkpoint-reader.js";
import { Background } from "../../driver/background.js";
import { checkpointSummary } from "../../driver/checkpoint-summary.js";
import { Catalog, type Segment, slotsOf } from "../../driver/journal/catalog.js";
import { Replay } from "../../driver/journal/replay.js";
import { overlapOf, withoutRange } from "../../driver/journal/slot-ranges.js";
import { Scanner } from "../../driver/journal/survey.js";
import { runToCompletion, type Task } from "../../driver/journal/task.js";
import { replayStoredLog } from "../../driver/raft/recover-cluster.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import type { ClusterId, NamespaceId, NodeId, Sequence, Slot, StoreId } from "../../model/ids.js";
import type { SlotRange } from "../../model/shard-map.js";
import type { CacheEngine } from "../../model/shard-store.js";
import { slotCount } from "../../model/slot.js";
import { openCheckpoints } from "../../platform/checkpoint-file.js";
import type { DataDirectoryError } from "../../platform/data-directory-error.js";
import { JournalDirectory } from "../../platform/journal-directory.js";
import { nodeTimers } from "../../platform/node-timers.js";
import { readLogStore } from "../../platform/read-log-store.js";
import { systemClock } from "../../platform/system-clock.js";
import type { StoreError } from "../../ports/log-store.js";
import type { RdbExport, ShardImage } from "./rdb-export.js";

/** A replica on disk, without its items. */
export type StoredReplica = {
  readonly slots: SlotRange;
  readonly last: Sequence;
  /** The namespaces whose items it has. */
  readonly namespaces: readonly NamespaceId[];
  /** Undefined without a Raft log. */
  readonly node: NodeId | undefined;
  /** Undefined for a checkpoint. */
  readonly journalFile?: number;
  /** Whether it lacks some evictable items. */
  readonly isPartial?: boolean;
  /** See {@link ShardImage}. */
  readonly isSalvaged?: boolean;
  /** Whether a later process of its node may have changed the data. */
  readonly isSuperseded?: boolean;
};

type ReadOptions = {
  readonly target: RdbExport;
  /** Shared by all directories, which are read in turn. */
  readonly engine: CacheEngine;
  readonly allowsDamage: boolean;
};

type LoadedReplica = { readonly replica: StoredReplica; readonly image: ShardImage };
type RaftLog = { readonly state: ControlState; readonly lastTerm: number };

export class StoredReplicas {
  readonly directory: string;
  readonly replicas: StoredReplica[] = [];
  log: RaftLog | undefined;
  clusterId: ClusterId | undefined;
  storeId: StoreId | undefined;
  node: NodeRecord | undefined;
  readonly #target: RdbExport;
  readonly #allowsDamage: boolean;
  readonly #engine: CacheEngine;
  readonly #files: JournalDirectory;
  readonly #catalog: Catalog;
  readonly #scanner: Scanner;

  /** @throws {CacheError} if there is no such directory */
  constructor(directory: string, { target, engine, allowsDamage }: ReadOptions) {
    if (!existsSync(directory) || !statSync(directory).isDirectory()) {
      throw invalid(`${directory} is not a directory`);
    }
    this.directory = directory;
    this.#target = target;
    this.#engine = engine;
    this.#allowsDamage = allowsDamage;
    const own = join(directory, "journal");
    this.#files = new JournalDirectory(directory, 0, existsSync(own) ? own : directory);
    this.#catalog = new Catalog(this.#files, undefined);
    this.#scanner = new Scanner(this.#catalog);
  }

  /**
   * Verifies the files, and fills in the public fields.
   * @throws {CacheError} if the directory is in use or damaged
   */
  async survey(): Promise<void> {
    if (existsSync(join(this.directory, "raft"))) await this.#readLog();
    let journaled: SlotRange[] = [{ lo: 0 as Slot, hi: (slotCount - 1) as Slot }];
    for (const { replica, image } of await this.#readCheckpoint(() => true)) {
      this.replicas.push(replica);
      const isCurrent = this.log !== undefined && !replica.isSuperseded;
      if (isCurrent && this.#closedIn(image).length === 0) {
        journaled = withoutRange(journaled, replica.slots);
      }
      this.#release(image);
    }
    await this.#surveyJournal(journaled);
  }

  /** Loads some of the replicas. An image is valid until the next one is requested. */
  async *load(wanted: readonly StoredReplica[]): AsyncIterable<LoadedReplica> {
    const sealed = wanted.filter(({ journalFile }) => journalFile === undefined);
    const bySlot = new Map(sealed.map((replica) => [replica.slots.lo, replica]));
    for (const { image } of await this.#readCheckpoint(({ lo }) => bySlot.has(lo))) {
      yield { replica: bySlot.get(image.slots.lo) as StoredReplica, image };
      this.#release(image);
    }
    for (const replica of wanted) {
      if (replica.journalFile === undefined) continue;
      const image = await this.#replay(replica.journalFile, replica);
      yield { replica, image };
      this.#release(image);
    }
  }

  async #readLog(): Promise<void> {
    try {
      const { stored, storeId } = await readLogStore(this.directory, this.#target.scratch);
      this.log = replayStoredLog(stored);
      this.storeId = storeId;
      this.clusterId = this.log.state.clusterId;
      this.node = [...this.log.state.nodes.values()].find((one) => one.storeId === storeId);
    } catch (error) {
      const { message, problem } = error as Partial<DataDirectoryError>;
      if (problem === "locked") {
        throw invalid(`${message}; stop the node, or omit --from-data`);
      }
      this.#reportDamage(`cannot read the Raft log: ${message}`);
    }
  }

  /** The checkpoint's shards are interleaved, so all are loaded into memory at once. */
  async #readCheckpoint(isWanted: (slots: SlotRange) => boolean): Promise<LoadedReplica[]> {
    const checkpoint = await openCheckpoints(this.directory);
    const name = `the checkpoint in ${this.directory}`;
    if (checkpoint.damage !== undefined) this.#reportDamage(`${name}: ${checkpoint.damage}`);
    if (checkpoint.summary === undefined) return [];
    const { wall, copies, clusterId } = checkpointSummary.decode(checkpoint.summary);
    this.clusterId ??= clusterId;
    const sealed = new Map(copies.copies.filter(isWanted).map((one) => [one.shard, one]));
    if (clusterId !== this.clusterId || sealed.size === 0) return [];
    const lastWriter = this.node?.checkpoint?.writer ?? this.node?.incarnation ?? 0;
    const isSuperseded = lastWriter > copies.incarnation;
    const loaded: LoadedReplica[] = [];
    const reader = new CheckpointReader(
      (shard) => (sealed.has(shard) ? this.#engine.open(shard) : undefined),
      (store, { time, last, isPartial }) => {
        if (isPartial) store.dropEvictableCollections();
        store.complete(last);
        const slots = sealed.get(store.shard) as SlotRange;
        const image = { store, slots, last, time, wall };
        const closed = this.#closedIn(image);
        const namespaces = [...store.namespaces()].flatMap(({ id }) =>
          closed.includes(id) ? [] : id,
        );
        const replica = { slots, last, namespaces, node: this.node?.id, isPartial, isSuperseded };
        loaded.push({ replica, image });
      },
    );
    const { signal } = this.#target.options;
    const onPart = (part: Uint8Array): boolean => {
      reader.addPart(part);
      return !signal.aborted;
    };
    const error = await new Promise<StoreError | undefined>((done) =>
      checkpoint.read(onPart, done),
    );
    signal.throwIfAborted();
    if (error !== undefined) this.#reportDamage(`${name}: ${error.message}`);
    reader.finish();
    // A replica that damage has cut short still has its store.
    for (const { image } of loaded) sealed.delete(image.store.shard);
    for (const shard of sealed.keys()) this.#engine.drop(shard);
    return loaded;
  }

  /** A shard that awaits recovery has the items of its durable namespaces only in the journal. */
  #closedIn({ store, slots }: ShardImage): NamespaceId[] {
    return store.durable.length === 0 && this.log ? durableIdsIn(this.log.state, slots) : [];
  }

  async #surveyJournal(wanted: readonly SlotRange[]): Promise<void> {
    await runTask(this.#catalog.load());
    const { storeId } = this;
    const segments = this.#catalog
      .newestFirst()
      .filter(({ header }) => !header || !storeId || header.storeId === storeId);
    this.storeId ??= segments.find(({ header }) => header)?.header?.storeId;
    let missing = wanted;
    // A partial snapshot is the last resort, since the shard was never in that state.
    for (const isSalvaged of [false, true]) {
      for (const segment of segments) {
        for (const slots of missing.flatMap((one) => overlapOf(one, slotsOf(segment)) ?? [])) {
          this.#target.options.signal.throwIfAborted();
          const replica = await this.#surveySegment(segment, slots, isSalvaged);
          if (replica === undefined) continue;
          this.replicas.push(replica);
          missing = withoutRange(missing, slots);
        }
      }
    }
  }

  async #surveySegment(
    { file }: Segment,
    slots: SlotRange,
    isSalvaged: boolean,
  ): Promise<StoredReplica | undefined> {
    const scanner = this.#scanner;
    const verdict = await runTask(scanner.evaluate(file, slots));
    if (scanner.damage !== undefined) this.#reportDamage(scanner.damage);
    const scan = scanner.scans.get(file);
    if (scan?.position === undefined) return undefined;
    if (verdict === "broken" && scan.header.mode !== "off" && scanner.damage === undefined) {
      this.#reportDamage(`journal file ${this.#files.pathOf(file)} continues one that is missing`);
    }
    const isBroken = scan.damage !== undefined || verdict === "broken";
    if (isSalvaged ? !isBroken || !this.#allowsDamage : verdict !== "usable") return undefined;
    const { namespaces } = scan.header;
    const { last } = scan.position;
    return { slots, last, namespaces, node: this.node?.id, journalFile: file, isSalvaged };
  }

  async #replay(file: number, { slots, isSalvaged = false }: StoredReplica): Promise<ShardImage> {
    const scan = this.#scanner.scans.get(file);
    assert(scan?.position !== undefined, "the journal file was not surveyed");
    const scans = isSalvaged
      ? new Map([[file, { ...scan, baseEndOffset: 0 }]])
      : this.#scanner.scans;
    const parts = {
      engine: this.#engine,
      files: this.#files,
      timers: nodeTimers,
      isFull: () => false,
    };
    const background = new Background({ clock: systemClock, timers: nodeTimers });
    const replay = new Replay({ ...parts, background, scratch: { opened: 0 } }, scans);
    const store = await runTask(replay.buildStore({ file, bytes: scan.bytes, slots }));
    return { store, slots, isSalvaged, ...scan.position };
  }

  #release({ store }: ShardImage): void {
    this.#engine.drop(store.shard);
    while (this.#engine.maintain());
  }

  #reportDamage(what: string): void {
    if (this.#allowsDamage) this.#target.warnings.add(`the export is incomplete: ${what}`);
    else throw new CacheError("CORRUPT", `${what}; --allow-incomplete exports what is intact`);
  }
}

function runTask<T>(task: Task<T>): Promise<T> {
  return new Promise((resolve, reject) => runToCompletion(task, resolve, reject));
}
