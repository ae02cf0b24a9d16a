// One shard's replicas on three nodes: a primary, a backup, and occasionally a third that catches
// up under writes and is then dropped or replaces another.

import { checkStore, digestOf } from "../../../jepsen-like/invariants/store-checks.js";
import { Reader, Writer } from "../../../src/base/binary.js";
import type { Random } from "../../../src/base/random.js";
import { type DataRecord, transferredItem } from "../../../src/model/data-record.js";
import { decodeDataRecord, encodeDataRecord } from "../../../src/model/data-record-codec.js";
import { epoch, type Sequence, type ShardId, type ShardTime } from "../../../src/model/ids.js";
import {
  type NamespacedKey,
  type ShardStore,
  scanEnd,
  type TransferredItem,
} from "../../../src/model/shard-store.js";
import { asReceived } from "../../core/cache/fast-path-forms.js";
import { check, checkEqual } from "./check.js";
import type { FuzzNode } from "./fuzz-node.js";

type Replica = { readonly node: FuzzNode; readonly store: ShardStore };
type Joining = Replica & { hash: number };

const epochLength = 2 ** 32;

export class Replicas {
  readonly #shard: ShardId;
  readonly #random: Random;
  /** Whether the backup sees acknowledgements immediately, and so can free all dead items. */
  readonly acksImmediately: boolean;
  #primary: Replica;
  #backup: Replica;
  /** The node without a complete replica. */
  #spare: FuzzNode;
  #joining: Joining | undefined;
  #epoch = 0;
  /** Sequence of the last record. */
  last = 0;
  now = 1000;

  constructor(
    shard: ShardId,
    nodes: readonly [FuzzNode, FuzzNode, FuzzNode],
    options: { readonly random: Random; readonly acksImmediately: boolean },
  ) {
    this.#shard = shard;
    this.#random = options.random;
    this.acksImmediately = options.acksImmediately;
    this.#primary = { node: nodes[0], store: nodes[0].engine.open(shard) };
    this.#backup = { node: nodes[1], store: nodes[1].engine.open(shard) };
    this.#spare = nodes[2];
    this.#beginEpoch();
  }

  get primary(): ShardStore {
    return this.#primary.store;
  }

  get backup(): ShardStore {
    return this.#backup.store;
  }

  /** Whether allocations fail on the primary's node. */
  get isOutOfMemory(): boolean {
    return this.#primary.node.isOutOfMemory;
  }

  /** All replicas, including the third, which may be incomplete. */
  stores(): ShardStore[] {
    const complete = [this.primary, this.backup];
    return this.#joining === undefined ? complete : [...complete, this.#joining.store];
  }

  /** Gives a record its sequence and applies it to every replica; returns the sequence. */
  log(record: DataRecord): number {
    if (this.acksImmediately) this.backup.sweep(this.last as Sequence, 0);
    const sequence = ++this.last as Sequence;
    const now = this.now as ShardTime;
    // The replicas take the fast path for different records.
    const plain = asReceived(sequence, now, record);
    this.primary.apply(sequence, sequence % 2 === 0 ? plain : record, now);
    const other = sequence % 3 === 0 ? asReceived(sequence, now, record) : record;
    const received = this.#random.chance(0.05) ? roundTrip(record) : other;
    for (const { node, store } of [this.#backup, this.#joining ?? []].flat()) {
      node.applyWithRetry(() => store.apply(sequence, received, now));
    }
    return sequence;
  }

  /** Starts a third replica, sends it the next chunk, or keeps or drops it once it is complete. */
  advanceJoin(): void {
    const joining = this.#joining;
    if (joining === undefined) {
      const store = this.#spare.engine.open(this.#shard);
      store.importTables(new Uint8Array(this.primary.exportTables()));
      this.#joining = { node: this.#spare, store, hash: 0 };
    } else if (joining.hash < scanEnd) {
      this.#sendChunk(joining);
    } else if (this.#random.chance(0.5)) {
      this.#drop(joining);
    } else {
      const backup = this.#backup;
      this.#backup = joining;
      this.#drop(backup);
    }
  }

  /** The backup becomes primary, in a new epoch. */
  handOver(): void {
    [this.#primary, this.#backup] = [this.#backup, this.#primary];
    this.#beginEpoch();
  }

  /** Overwrites a key on the backup with the primary's item, as a rewind does. */
  refetch(name: NamespacedKey): void {
    const item = this.primary.copyOf(name);
    if (item === undefined) this.backup.remove(name);
    else this.#backup.node.applyWithRetry(() => this.backup.install(roundTripItem(item)));
  }

  /** Reimports the primary's tables into the backup, which must change nothing. */
  replaceTables(): void {
    this.backup.importTables(new Uint8Array(this.primary.exportTables()));
  }

  /** All items of the primary, chunk by chunk. */
  items(): TransferredItem[] {
    const items: TransferredItem[] = [];
    for (let hash = 0; hash < scanEnd; ) {
      const chunk = this.primary.walk(hash, 1_000_000);
      items.push(...chunk.items);
      hash = chunk.to;
    }
    return items;
  }

  /** Asserts that every complete replica equals the primary. */
  checkConsistent(): void {
    const now = this.now as ShardTime;
    const digest = digestOf(this.primary, now);
    for (const store of this.stores()) {
      checkStore(store);
      if (store === this.#joining?.store && this.#joining.hash < scanEnd) continue;
      checkEqual("a copy's digest", digestOf(store, now), digest);
    }
  }

  /** Drops every replica. */
  dropAll(): void {
    for (const { node } of [this.#primary, this.#backup, this.#joining ?? []].flat()) {
      node.engine.drop(this.#shard);
    }
  }

  #sendChunk(joining: Joining): void {
    const chunk = this.primary.walk(joining.hash, this.#random.between(0, 200_000));
    check("a chunk of a walk goes further", chunk.to > joining.hash);
    for (const item of chunk.items) {
      const at = joining.store.hashOf(item);
      check("items of a chunk lie within it", at >= joining.hash && at < chunk.to);
    }
    joining.node.applyWithRetry(() => joining.store.seed(chunk.items));
    joining.hash = chunk.to;
    if (chunk.done && this.#random.chance(0.1)) this.checkConsistent();
  }

  #drop(replica: Replica): void {
    replica.node.engine.drop(this.#shard);
    this.#spare = replica.node;
    this.#joining = undefined;
  }

  #beginEpoch(): void {
    this.#epoch++;
    this.last = this.#epoch * epochLength - 1;
    this.log({ kind: "epoch", epoch: epoch(this.#epoch) });
  }
}

/** A record as it arrives over the wire. */
function roundTrip(record: DataRecord): DataRecord {
  const writer = new Writer();
  encodeDataRecord(writer, record);
  return decodeDataRecord(new Reader(writer.finish()));
}

/** An item as it arrives over the wire. */
function roundTripItem(item: TransferredItem): TransferredItem {
  const writer = new Writer();
  transferredItem.write(writer, item);
  return transferredItem.read(new Reader(writer.finish()));
}
