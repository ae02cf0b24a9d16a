// One shard's replicas on three nodes: a primary, a backup, and occasionally a third that catches
// up under writes and is then dropped or replaces another.

import { Reader, Writer } from "../../../src/base/binary.js";
import type { Random } from "../../../src/base/random.js";
import { type DataRecord, itemCopy } from "../../../src/model/data-record.js";
import { decodeDataRecord, encodeDataRecord } from "../../../src/model/data-record-codec.js";
import { epoch, type Sequence, type ShardId, type ShardTime } from "../../../src/model/ids.js";
import {
  type ItemCopy,
  type KeyName,
  type ShardStore,
  walkEnd,
} from "../../../src/model/shard-store.js";
import { asReceived } from "../../cache/fast-path-forms.js";
import { check, same } from "./check.js";
import type { FuzzNode } from "./fuzz-node.js";

type Replica = { readonly node: FuzzNode; readonly store: ShardStore };
type Joining = Replica & { hash: number };

const epochLength = 2 ** 32;

export class Replicas {
  readonly #shard: ShardId;
  readonly #random: Random;
  /** Whether the backup sees acknowledgements immediately, and so never exceeds a budget. */
  readonly isPrompt: boolean;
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
    options: { readonly random: Random; readonly isPrompt: boolean },
  ) {
    this.#shard = shard;
    this.#random = options.random;
    this.isPrompt = options.isPrompt;
    this.#primary = { node: nodes[0], store: nodes[0].engine.open(shard) };
    this.#backup = { node: nodes[1], store: nodes[1].engine.open(shard) };
    this.#spare = nodes[2];
    this.#beginEpoch();
  }

  get clusterVersion(): number {
    return this.#spare.clusterVersion;
  }

  get primary(): ShardStore {
    return this.#primary.store;
  }

  get backup(): ShardStore {
    return this.#backup.store;
  }

  /** Whether allocations fail on the primary's node. */
  get isStarved(): boolean {
    return this.#primary.node.isStarved;
  }

  /** All replicas, including the third, which may be incomplete. */
  stores(): ShardStore[] {
    const complete = [this.primary, this.backup];
    return this.#joining === undefined ? complete : [...complete, this.#joining.store];
  }

  /** Gives a record its sequence and applies it to every replica; returns the sequence. */
  log(record: DataRecord): number {
    if (this.isPrompt) this.backup.sweep(this.last as Sequence, 0);
    const sequence = ++this.last as Sequence;
    const now = this.now as ShardTime;
    // The replicas take the fast path for different records.
    const plain = asReceived(sequence, now, record);
    this.primary.apply(sequence, sequence % 2 === 0 ? plain : record, now);
    const other = sequence % 3 === 0 ? asReceived(sequence, now, record) : record;
    const received = this.#random.chance(0.05) ? overTheWire(record) : other;
    for (const { node, store } of [this.#backup, this.#joining ?? []].flat()) {
      node.follow(() => store.apply(sequence, received, now));
    }
    return sequence;
  }

  /** Starts a third replica, sends it the next chunk, or keeps or drops it once it is complete. */
  join(): void {
    const joining = this.#joining;
    if (joining === undefined) {
      const store = this.#spare.engine.open(this.#shard);
      store.importTables(new Uint8Array(this.primary.exportTables()));
      const hottest = this.primary.hottest(this.#random.between(0, 50));
      const { items } = this.primary.pick(hottest, Number.POSITIVE_INFINITY);
      this.#spare.follow(() => store.seed(items));
      this.#joining = { node: this.#spare, store, hash: 0 };
    } else if (joining.hash < walkEnd) {
      this.#walk(joining);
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
  refetch(name: KeyName): void {
    const item = this.primary.copyOf(name);
    if (item === undefined) this.backup.remove(name);
    else this.#backup.node.follow(() => this.backup.install(itemOverTheWire(item)));
  }

  /** Reimports the primary's tables into the backup, which must change nothing. */
  replaceTables(): void {
    this.backup.importTables(new Uint8Array(this.primary.exportTables()));
  }

  /** All items of the primary, chunk by chunk. */
  items(): ItemCopy[] {
    const items: ItemCopy[] = [];
    for (let hash = 0; hash < walkEnd; ) {
      const chunk = this.primary.walk(hash, 1_000_000);
      items.push(...chunk.items);
      hash = chunk.to;
    }
    return items;
  }

  /** Asserts that every complete replica equals the primary. */
  compare(): void {
    const now = this.now as ShardTime;
    const digest = this.primary.digest(now);
    for (const store of this.stores()) {
      store.checkInvariants();
      if (store === this.#joining?.store && this.#joining.hash < walkEnd) continue;
      same("a copy's digest", store.digest(now), digest);
    }
  }

  /** Drops every replica. */
  dropAll(): void {
    for (const { node } of [this.#primary, this.#backup, this.#joining ?? []].flat()) {
      node.engine.drop(this.#shard);
    }
  }

  #walk(joining: Joining): void {
    const chunk = this.primary.walk(joining.hash, this.#random.between(0, 200_000));
    check("a chunk of a walk goes further", chunk.to > joining.hash);
    for (const item of chunk.items) {
      const at = joining.store.hashOf(item);
      check("items of a chunk lie within it", at >= joining.hash && at < chunk.to);
    }
    joining.node.follow(() => joining.store.seed(chunk.items));
    joining.hash = chunk.to;
    if (chunk.done && this.#random.chance(0.1)) this.compare();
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
function overTheWire(record: DataRecord): DataRecord {
  const writer = new Writer();
  encodeDataRecord(writer, record);
  return decodeDataRecord(new Reader(writer.finish()));
}

/** An item as it arrives over the wire. */
function itemOverTheWire(item: ItemCopy): ItemCopy {
  const writer = new Writer();
  itemCopy.write(writer, item);
  return itemCopy.read(new Reader(writer.finish()));
}
