// Reassembles replicas from the parts of a shutdown checkpoint (PROTOCOL §12).

import { AssertionError } from "../../base/assert.js";
import { DecodeError } from "../../base/binary.js";
import { concatBytes } from "../../base/bytes.js";
import type { Epoch, ShardId } from "../../model/ids.js";
import type { ItemRun } from "../../model/item-run.js";
import { noSequence } from "../../model/sequence.js";
import type { ShardStore } from "../../model/shard-store.js";
import {
  checkpointPart,
  type LogPart,
  type ReplicaHeader,
  type RestoredReplica,
} from "./sealed-replica.js";

/** A partially read replica. */
type PartialReplica = {
  readonly head: ReplicaHeader;
  readonly store: ShardStore;
  tables: Uint8Array[];
  log: LogPart;
  items: number;
  dropped: number;
  /** Whether only evictable items are still to come. */
  isUsable: boolean;
  isPartial: boolean;
  finalEpoch?: Epoch;
};

export class CheckpointReader {
  /** The out-of-memory error after which evictable items are skipped, if any. */
  memoryError: string | undefined;
  readonly #open: (shard: ShardId) => ShardStore | undefined;
  readonly #onRestored: (store: ShardStore, replica: RestoredReplica) => void;
  readonly #onTooLarge: ((shard: ShardId) => void) | undefined;
  readonly #usable = new Map<ShardId, PartialReplica>();
  #current: PartialReplica | undefined;

  /**
   * @param open an empty store for the shard; undefined means its replica is not wanted
   * @param onRestored receives every restored replica
   * @param onTooLarge frees a replica whose unevictable items do not fit. By default, that throws
   */
  constructor(
    open: (shard: ShardId) => ShardStore | undefined,
    onRestored: (store: ShardStore, replica: RestoredReplica) => void,
    onTooLarge?: (shard: ShardId) => void,
  ) {
    this.#open = open;
    this.#onRestored = onRestored;
    this.#onTooLarge = onTooLarge;
  }

  /**
   * Processes the next part without retaining its bytes.
   * @throws {DecodeError} when the part is malformed or out of order
   */
  addPart(encoded: Uint8Array): void {
    const next = checkpointPart.decode(encoded);
    const partial = this.#current;
    if (next.kind === "copy" || next.kind === "resume") {
      if (partial !== undefined) throw new DecodeError("the replica's checkpoint is truncated");
      this.#current = next.kind === "copy" ? this.#begin(next) : this.#usable.get(next.shard);
      return;
    }
    if (partial === undefined) return;
    if (next.kind === "tables") partial.tables.push(next.bytes.slice());
    else if (next.kind === "final") partial.finalEpoch = next.epoch;
    else if (next.kind === "items") this.#seed(partial, next.items);
    else if (next.kind === "records")
      partial.log = checkpointPart.decode(encoded.slice()) as LogPart;
    else if (partial.items + partial.dropped !== next.items) {
      throw new DecodeError("the replica's checkpoint is missing items");
    } else if (next.kind === "pause") this.#pause(partial, next.isPartial);
    else this.#end(partial);
  }

  /** Call this after the last part. Restores the replicas that lack only evictable items. */
  finish(): void {
    for (const partial of this.#usable.values()) {
      partial.isPartial = true;
      this.#end(partial);
    }
  }

  #begin(head: ReplicaHeader): PartialReplica | undefined {
    const store = this.#open(head.shard);
    const log: LogPart = { kind: "records", floor: noSequence, records: [] };
    const progress = { items: 0, dropped: 0, isUsable: false, isPartial: false };
    return store && { head, store, tables: [], log, ...progress };
  }

  #seed(partial: PartialReplica, items: ItemRun): void {
    // Import the tables first, since they define the items' namespaces.
    if (partial.tables.length > 0) partial.store.importTables(concatBytes(partial.tables));
    partial.tables = [];
    partial.items += items.length;
    partial.dropped += items.dropped;
    if (items.length === 0) return;
    try {
      if (this.memoryError === undefined) partial.store.seed(items);
    } catch (error) {
      const isOutOfMemory = !(error instanceof DecodeError || error instanceof AssertionError);
      if (!isOutOfMemory) throw error;
      if (!partial.isUsable) {
        if (this.#onTooLarge === undefined) throw error;
        this.#current = undefined;
        this.#onTooLarge(partial.head.shard);
        return;
      }
      this.memoryError = error instanceof Error ? error.message : String(error);
    }
    partial.isPartial ||= this.memoryError !== undefined;
  }

  #pause(partial: PartialReplica, isPartial: boolean): void {
    partial.isUsable = true;
    partial.isPartial = isPartial;
    this.#usable.set(partial.head.shard, partial);
    this.#current = undefined;
  }

  #end({ head, store, log, dropped, isPartial, finalEpoch }: PartialReplica): void {
    this.#current = undefined;
    this.#usable.delete(head.shard);
    this.#onRestored(store, { ...head, log, dropped, isPartial, finalEpoch });
  }
}
