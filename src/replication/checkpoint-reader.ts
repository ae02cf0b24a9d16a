// Reassembles replicas from the parts of a shutdown checkpoint (PROTOCOL §12).

import { AssertionError } from "../base/assert.js";
import { DecodeError } from "../base/binary.js";
import { concatBytes } from "../base/bytes.js";
import type { ShardId } from "../model/ids.js";
import type { ItemRun } from "../model/item-run.js";
import { noSequence } from "../model/sequence.js";
import type { ShardStore } from "../model/shard-store.js";
import { type Head, part, type Records, type RestoredReplica } from "./sealed-replica.js";

/** A partially read replica. */
type PartialReplica = {
  readonly head: Head;
  readonly store: ShardStore;
  tables: Uint8Array[];
  log: Records;
  items: number;
  dropped: number;
  /** Whether only evictable items are still to come. */
  isUsable: boolean;
  isPartial: boolean;
};

export class CheckpointReader {
  /** The out-of-memory error after which evictable items are skipped, if any. */
  shortage: string | undefined;
  readonly #open: (shard: ShardId) => ShardStore | undefined;
  readonly #done: (store: ShardStore, replica: RestoredReplica) => void;
  readonly #isWanted: (shard: ShardId) => boolean;
  readonly #usable = new Map<ShardId, PartialReplica>();
  #current: PartialReplica | undefined;

  /**
   * @param open an empty store for the shard; undefined means its replica is not wanted
   * @param done receives every restored replica
   * @param isWanted whether an opened store still exists: its shard may be merged meanwhile
   */
  constructor(
    open: (shard: ShardId) => ShardStore | undefined,
    done: (store: ShardStore, replica: RestoredReplica) => void,
    isWanted: (shard: ShardId) => boolean = () => true,
  ) {
    this.#open = open;
    this.#done = done;
    this.#isWanted = isWanted;
  }

  /**
   * Processes the next part without retaining its bytes.
   * @throws {DecodeError} when the part is malformed or out of order
   */
  take(encoded: Uint8Array): void {
    const next = part.decode(encoded);
    if (this.#current && !this.#isWanted(this.#current.head.shard)) this.#current = undefined;
    const reading = this.#current;
    if (next.kind === "copy" || next.kind === "resume") {
      if (reading !== undefined) throw new DecodeError("the replica's checkpoint is truncated");
      this.#current = next.kind === "copy" ? this.#begin(next) : this.#usable.get(next.shard);
      return;
    }
    if (reading === undefined) return;
    if (next.kind === "tables") reading.tables.push(next.bytes.slice());
    else if (next.kind === "items") this.#seed(reading, next.items);
    else if (next.kind === "records") reading.log = part.decode(encoded.slice()) as Records;
    else if (reading.items + reading.dropped !== next.items) {
      throw new DecodeError("the replica's checkpoint is missing items");
    } else if (next.kind === "pause") this.#pause(reading, next.isPartial);
    else this.#end(reading);
  }

  /** Call this after the last part. Restores the replicas that lack only evictable items. */
  finish(): void {
    for (const reading of this.#usable.values()) {
      reading.isPartial = true;
      if (this.#isWanted(reading.head.shard)) this.#end(reading);
    }
  }

  #begin(head: Head): PartialReplica | undefined {
    const store = this.#open(head.shard);
    const log: Records = { kind: "records", floor: noSequence, records: [] };
    const progress = { items: 0, dropped: 0, isUsable: false, isPartial: false };
    return store && { head, store, tables: [], log, ...progress };
  }

  #seed(reading: PartialReplica, items: ItemRun): void {
    // Import the tables first, since they define the items' namespaces.
    if (reading.tables.length > 0) reading.store.importTables(concatBytes(reading.tables));
    reading.tables = [];
    reading.items += items.length;
    reading.dropped += items.dropped;
    if (items.length === 0) return;
    try {
      if (this.shortage === undefined) reading.store.seed(items);
    } catch (error) {
      const isShortage = !(error instanceof DecodeError || error instanceof AssertionError);
      if (!reading.isUsable || !isShortage) throw error;
      this.shortage = error instanceof Error ? error.message : String(error);
    }
    reading.isPartial ||= this.shortage !== undefined;
  }

  #pause(reading: PartialReplica, isPartial: boolean): void {
    reading.isUsable = true;
    reading.isPartial = isPartial;
    this.#usable.set(reading.head.shard, reading);
    this.#current = undefined;
  }

  #end({ head, store, log, dropped, isPartial }: PartialReplica): void {
    this.#current = undefined;
    this.#usable.delete(head.shard);
    this.#done(store, { ...head, log, dropped, isPartial });
  }
}
