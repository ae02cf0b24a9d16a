// Replays verified write-ahead log files into temporary stores during recovery (PROTOCOL §21).
// Shard splits and merges are repeated with the engine's own operations, so each store sees only
// the invalidations of the shard that it represents.

import { assert } from "../../base/assert.js";
import { Reader } from "../../base/binary.js";
import { decodeStreamRecord } from "../../core/replication/stream-record.js";
import type { ShardId } from "../../model/ids.js";
import { itemRun } from "../../model/item-run.js";
import { limits } from "../../model/limits.js";
import { isWithin, type SlotRange } from "../../model/shard-map.js";
import type { CacheEngine, ShardStore } from "../../model/shard-store.js";
import type { JournalFiles } from "../../ports/journal-files.js";
import type { Timers } from "../../ports/timers.js";
import type { Background } from "../background.js";
import { type Frame, frameKinds, type Parent } from "./segment-format.js";
import { readSegment } from "./segment-reader.js";
import { overlapOf } from "./slot-ranges.js";
import type { Scan } from "./survey.js";
import type { Task } from "./task.js";

export type ReplayDeps = {
  readonly engine: CacheEngine;
  readonly files: JournalFiles;
  readonly timers: Timers;
  readonly background: Pick<Background, "defer">;
  /** Whether the node's items fill its memory. Caches are then being evicted for the replay. */
  readonly isFull: () => boolean;
  /** Counts the scratch stores of this process. */
  readonly scratch: { opened: number };
};

/** The number of items moved, and the bytes replayed, in one step of background work. */
const movesPerStep = 256;
const bytesPerStep = 8192;
/**
 * A replay that is out of memory polls at this interval, and continues anyway after this many
 * checks.
 */
const memoryWait = { everyMs: 20, pollsMax: 150 };

export class Replay {
  readonly #deps: ReplayDeps;
  readonly #scans: ReadonlyMap<number, Scan>;
  readonly #stores = new Map<ShardId, ShardStore>();
  #waitsForMemory = true;

  constructor(deps: ReplayDeps, scans: ReadonlyMap<number, Scan>) {
    this.#deps = deps;
    this.#scans = scans;
  }

  /**
   * A store with the items of exactly these slots.
   * @throws {Error} when a file has changed, or memory runs out
   */
  *buildStore({ file, bytes, slots }: Omit<Parent, "behindMs">): Task<ShardStore> {
    const scan = this.#scans.get(file);
    assert(scan !== undefined, "a replayed segment was surveyed");
    const usesBase = scan.baseEndOffset <= bytes;
    const store = usesBase ? this.#open() : yield* this.#replayParents(scan, slots);
    let read = 0;
    let yieldedAt = 0;
    yield* readSegment({
      files: this.#deps.files,
      file,
      bytesMax: bytes,
      onFrame: (frame, end) => {
        read = end;
        if (this.#waitsForMemory && this.#deps.isFull())
          return this.#applyLater(store, frame, usesBase);
        applyFrame(store, frame, usesBase);
        if (end - yieldedAt < bytesPerStep) return undefined;
        yieldedAt = end;
        return this.#endStep();
      },
    });
    if (read < bytes) throw new Error(`journal segment ${file} is damaged at byte ${read}`);
    // ⚑ replay-keeps-its-slots
    if (!isWithin(scan.header.slots, slots)) this.#deps.engine.fork(store.shard, slots, []);
    yield* this.#finishMoves(store);
    return store;
  }

  /** Frees the stores that were not merged into a shard. */
  discard(): void {
    for (const id of this.#stores.keys()) this.#deps.engine.drop(id);
    this.#stores.clear();
  }

  /** The size of the items so far. */
  bytes(): number {
    let bytes = 0;
    for (const store of this.#stores.values()) bytes += store.usage().bytes;
    return bytes;
  }

  *#applyLater(store: ShardStore, frame: Frame, usesBase: boolean): Task<void> {
    const { isFull, timers } = this.#deps;
    for (let polls = 0; polls < memoryWait.pollsMax && isFull(); polls++) {
      yield (resume) => timers.after(memoryWait.everyMs, resume);
    }
    this.#waitsForMemory = !isFull();
    applyFrame(store, frame, usesBase);
  }

  *#replayParents({ header }: Scan, wanted: SlotRange): Task<ShardStore> {
    const parts: (Parent & { readonly store: ShardStore })[] = [];
    for (const parent of header.parents) {
      const slots = overlapOf(parent.slots, wanted);
      if (slots === undefined) continue;
      parts.push({ ...parent, slots, store: yield* this.buildStore({ ...parent, slots }) });
    }
    const [first] = parts;
    if (first === undefined || header.merge === undefined) return first?.store ?? this.#open();
    const histories = parts.map(({ store, slots, behindMs }) => {
      return { shard: store.shard, slots, behindMs, lost: [] };
    });
    const merged = this.#deps.engine.merge(this.#nextId(), histories, header.merge);
    for (const { shard } of histories) this.#stores.delete(shard);
    this.#stores.set(merged.shard, merged);
    merged.setPrimary(false);
    yield* this.#finishMoves(merged);
    return merged;
  }

  *#finishMoves(store: ShardStore): Task<void> {
    while (!store.movePendingItems(movesPerStep)) yield* this.#endStep();
  }

  *#endStep(): Task<void> {
    yield (resume) => this.#deps.background.defer("urgent", resume);
  }

  #open(): ShardStore {
    const store = this.#deps.engine.open(this.#nextId());
    this.#stores.set(store.shard, store);
    store.setPrimary(false);
    return store;
  }

  #nextId(): ShardId {
    return (limits.shardsMax + this.#deps.scratch.opened++) as ShardId;
  }
}

/**
 * A base is read like a full resynchronization: each chunk is ordered among the records around it.
 */
export function applyFrame(
  store: ShardStore,
  { kind, body, last }: Pick<Frame, "kind" | "body" | "last">,
  usesBase: boolean,
): void {
  if (kind === frameKinds.tables) store.importTables(body.slice());
  else if (kind === frameKinds.items && usesBase) store.seed(itemRun.read(new Reader(body)));
  else if (kind === frameKinds.baseEnd && usesBase) store.complete(last);
  else if (kind === frameKinds.records) {
    for (const reader = new Reader(body); reader.offset < body.length; ) {
      const { sequence, record, time } = decodeStreamRecord(reader);
      store.apply(sequence, record, time);
    }
    // Replaced collections and expired items would otherwise take more memory than they did
    // originally.
    store.sweep(last, 8 + (body.length >>> 6));
  }
}
