// Exports a stopped node's data directory: its shutdown checkpoint, and its journal for the slots
// that the checkpoint lacks. A folder of journal files that were set aside is read the same way.

import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { createCacheEngine } from "../../core/cache/cache-engine.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { durableIdsIn } from "../../core/control/state/durable-namespaces.js";
import { CheckpointReader } from "../../core/replication/checkpoint-reader.js";
import { Background } from "../../driver/background.js";
import { Catalog, type Segment, slotsOf } from "../../driver/journal/catalog.js";
import { Replay } from "../../driver/journal/replay.js";
import { overlapOf, withoutRange } from "../../driver/journal/slot-ranges.js";
import { Scanner } from "../../driver/journal/survey.js";
import { runToCompletion, type Task } from "../../driver/journal/task.js";
import { replayStoredLog } from "../../driver/raft/recover-cluster.js";
import { checkpointSummary } from "../../driver/restart.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import type { Slot, StoreId } from "../../model/ids.js";
import { newNamespaceConfig } from "../../model/namespace-config.js";
import type { SlotRange } from "../../model/shard-map.js";
import { slotCount } from "../../model/slot.js";
import { openCheckpoints } from "../../platform/checkpoint-file.js";
import type { DataDirectoryError } from "../../platform/data-directory-error.js";
import { JournalDirectory } from "../../platform/journal-directory.js";
import { nodeTimers } from "../../platform/node-timers.js";
import { readLogStore } from "../../platform/read-log-store.js";
import { systemClock } from "../../platform/system-clock.js";
import type { StoreError } from "../../ports/log-store.js";
import { inferOneSlot, type RdbExport, type ShardImage } from "./rdb-export.js";

type Metadata = { readonly state: ControlState; readonly storeId: StoreId };

const recoveringWarning =
  "some shards were recovering, so another node's journal may have newer data";

export class DataExport {
  readonly #directory: string;
  readonly #target: RdbExport;
  readonly #allowsDamage: boolean;
  readonly #engine = createCacheEngine();
  /** The slots that were not found yet. */
  #missingSlots: SlotRange[] = [{ lo: 0 as Slot, hi: (slotCount - 1) as Slot }];
  #slotsDone = 0;
  #metadata: Metadata | undefined;

  constructor(directory: string, target: RdbExport, allowsDamage: boolean) {
    this.#directory = directory;
    this.#target = target;
    this.#allowsDamage = allowsDamage;
  }

  /** @throws {CacheError} if the directory is in use, is damaged, or has no items */
  async run(): Promise<void> {
    const directory = this.#directory;
    if (!existsSync(directory) || !statSync(directory).isDirectory()) {
      throw invalid(`${directory} is not a directory`);
    }
    if (existsSync(join(directory, "raft"))) await this.#readMetadata();
    await this.#readCheckpoint();
    const checkpointed = this.#slotsDone;
    await this.#readJournal();
    const done = this.#slotsDone;
    if (done === 0) {
      throw new CacheError("NOT_FOUND", `${directory} has no usable checkpoint or journal`);
    }
    const { warnings } = this.#target;
    if (done > checkpointed) warnings.add("a journal has only the durable namespaces");
    if (done < slotCount) warnings.add(`${directory} has data of ${done} of ${slotCount} slots`);
    this.#target.requireAllDeclared();
  }

  async #readMetadata(): Promise<void> {
    try {
      const { stored, storeId } = await readLogStore(this.#directory, this.#target.scratch);
      this.#metadata = { state: replayStoredLog(stored).state, storeId };
    } catch (error) {
      const { message, problem } = error as Partial<DataDirectoryError>;
      if (problem === "locked") {
        throw invalid(`${message}; stop the node, or omit --from-data`);
      }
      this.#reportDamage(`cannot read the Raft log: ${message}`);
    }
    this.#target.declare([...(this.#metadata?.state.namespaces.values() ?? [])]);
  }

  /** The checkpoint's shards are interleaved, so all are loaded into memory at once. */
  async #readCheckpoint(): Promise<void> {
    const checkpoint = await openCheckpoints(this.#directory);
    if (checkpoint.damage !== undefined) this.#reportDamage(`the checkpoint: ${checkpoint.damage}`);
    if (checkpoint.summary === undefined) return;
    const { wall, copies } = checkpointSummary.decode(checkpoint.summary);
    const { state, storeId } = this.#metadata ?? {};
    const node = [...(state?.nodes.values() ?? [])].find((one) => one.storeId === storeId);
    // A later process may have changed the data.
    if (node !== undefined && node.incarnation > copies.incarnation) return;
    const sealed = new Map(copies.copies.map((replica) => [replica.shard, replica]));
    const images: ShardImage[] = [];
    const reader = new CheckpointReader(
      (shard) => (sealed.has(shard) ? this.#engine.open(shard) : undefined),
      (store, { time, last, isPartial }) => {
        if (isPartial) {
          store.dropEvictableCollections();
          this.#target.warnings.add("the checkpoint lacks some evictable items");
        }
        store.complete(last);
        images.push({ store, slots: sealed.get(store.shard) as SlotRange, last, time, wall });
      },
      () => true,
    );
    const onPart = (part: Uint8Array): boolean => {
      reader.addPart(part);
      return !this.#target.options.signal.aborted;
    };
    const error = await new Promise<StoreError | undefined>((done) =>
      checkpoint.read(onPart, done),
    );
    if (error !== undefined) this.#reportDamage(`the checkpoint: ${error.message}`);
    reader.finish();
    for (const image of images) {
      const { store, slots } = image;
      // A shard that awaits recovery has its durable items only in the journal.
      const isClosed = store.durable.length === 0 && state && durableIdsIn(state, slots).length > 0;
      if (isClosed) this.#target.warnings.add(recoveringWarning);
      else await this.#add(image);
    }
  }

  async #readJournal(): Promise<void> {
    const own = join(this.#directory, "journal");
    const files = new JournalDirectory(this.#directory, 0, existsSync(own) ? own : this.#directory);
    const catalog = new Catalog(files, undefined);
    await runTask(catalog.load());
    const storeId = this.#metadata?.storeId;
    const segments = catalog
      .newestFirst()
      .filter(({ header }) => !header || !storeId || header.storeId === storeId);
    const scanner = new Scanner(catalog);
    // A partial snapshot is the last resort, since the shard was never in that state.
    for (const isSalvaged of [false, true]) {
      for (const segment of segments) {
        for (const slots of this.#missingSlots.flatMap(
          (one) => overlapOf(one, slotsOf(segment)) ?? [],
        )) {
          await this.#readSegment(segment, { slots, isSalvaged }, scanner, files);
        }
      }
    }
  }

  async #readSegment(
    { file }: Segment,
    part: Pick<ShardImage, "slots" | "isSalvaged">,
    scanner: Scanner,
    files: JournalDirectory,
  ): Promise<void> {
    const verdict = await runTask(scanner.evaluate(file, part.slots));
    if (scanner.damage !== undefined) this.#reportDamage(scanner.damage);
    const scan = scanner.scans.get(file);
    if (scan?.position === undefined) return;
    if (verdict === "broken" && scan.header.mode !== "off" && scanner.damage === undefined) {
      this.#reportDamage(`journal file ${files.pathOf(file)} continues one that is missing`);
    }
    const isBroken = scan.damage !== undefined || verdict === "broken";
    if (part.isSalvaged ? !isBroken || !this.#allowsDamage : verdict !== "usable") return;
    const scans = part.isSalvaged
      ? new Map([[file, { ...scan, baseEndOffset: 0 }]])
      : scanner.scans;
    const parts = { engine: this.#engine, files, timers: nodeTimers, isFull: () => false };
    const background = new Background({ clock: systemClock, timers: nodeTimers });
    const replay = new Replay({ ...parts, background, scratch: { opened: 0 } }, scans);
    const store = await runTask(replay.buildStore({ file, bytes: scan.bytes, slots: part.slots }));
    await this.#add({ store, ...part, ...scan.position });
  }

  async #add(image: ShardImage): Promise<void> {
    const target = this.#target;
    if (this.#metadata === undefined) this.#declareFrom(image);
    await target.add(image);
    this.#engine.drop(image.store.shard);
    while (this.#engine.maintain());
    this.#missingSlots = withoutRange(this.#missingSlots, image.slots);
    this.#slotsDone += image.slots.hi + 1 - image.slots.lo;
    target.options.onProgress(this.#slotsDone, target.keys);
  }

  /** Without the Raft log, only the settings that a shard needs are known. */
  #declareFrom(image: ShardImage): void {
    const target = this.#target;
    for (const namespace of image.store.namespaces()) {
      const { name, id } = namespace;
      const oneSlot = target.names.includes(name) ? undefined : inferOneSlot(image, namespace);
      if (oneSlot === undefined) continue;
      const durable = image.store.durable.includes(id);
      const config = { ...newNamespaceConfig, ...namespace.config, oneSlot, durable };
      target.declare([{ name, config }]);
      target.warnings.add("without a Raft log, database numbers are new and one_slot is inferred");
    }
  }

  #reportDamage(what: string): void {
    if (this.#allowsDamage) this.#target.warnings.add(`the export is incomplete: ${what}`);
    else throw new CacheError("CORRUPT", `${what}; --allow-incomplete exports what is intact`);
  }
}

function runTask<T>(task: Task<T>): Promise<T> {
  return new Promise((resolve, reject) => runToCompletion(task, resolve, reject));
}
