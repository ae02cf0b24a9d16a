// Buffers what a replica receives while it rolls back diverged records (PROTOCOL §6.5): the current
// values of the affected keys, the shard's metadata and new records. The replica keeps its old
// state until it can switch atomically.

import { assert } from "../../base/assert.js";
import { toHex } from "../../base/bytes.js";
import { type DataRecord, flattenRecord } from "../../model/data-record.js";
import type { Epoch, Sequence } from "../../model/ids.js";
import type { NamespacedKey, TransferredItem } from "../../model/shard-store.js";
import { epochOfSequence } from "./lineage.js";
import type {
  Append,
  RewindFetch,
  RewindKey,
  RewindResponse,
  StreamRecord,
  Tables,
} from "./message.js";
import type { ReplicaData } from "./replica-data.js";
import { bytesOfRecord } from "./stream-record.js";
import { TablesAssembler } from "./tables-transfer.js";

/** The maximum keys per fetch. */
const keysPerFetchMax = 1024;
/** The overhead charged per response or record. */
const responseOverheadBytes = 128;

/** The records that a replica must discard: the keys to refetch, and the number of lost writes. */
export type LostSuffix = {
  readonly names: readonly RewindKey[];
  /** Whether the records may have changed the write-behind state of a key. */
  readonly hasDirty: boolean;
  /** Distinct keys that clients changed in epochs of which this process was the primary. */
  readonly lostCount: number;
  /** The last epoch missing from the surviving lineage, if this process was its primary. */
  readonly primaryEpoch: Epoch | undefined;
};

/**
 * Collects the keys touched by the replica's records after `common`, from its own log. Undefined
 * when the log no longer lists them all.
 */
export function lostSuffix(data: ReplicaData, common: Sequence): LostSuffix | undefined {
  if (common < data.namesFrom || data.log.indexAfter(common) === undefined) return undefined;
  const names = new Map<string, { name: NamespacedKey; lost: boolean }>();
  const changed = new Set<string>();
  let hasDirty = false;
  const touch = (name: NamespacedKey, lost: boolean) => {
    const id = identityOf(name);
    const existing = names.get(id);
    if (existing === undefined) names.set(id, { name, lost });
    else existing.lost ||= lost;
    return id;
  };
  let primaryEpoch: Epoch | undefined;
  for (const entry of data.log.after(common)) {
    if (entry.unnamed) return undefined;
    const epoch = epochOfSequence(data.lineage, entry.sequence);
    const wasPrimary = epoch !== undefined && data.led.has(epoch);
    if (wasPrimary) primaryEpoch = epoch;
    // ⚑ rewind-names-whole-group
    for (const record of flattenRecord(entry.record)) {
      const name = nameOf(record);
      if (name === undefined) continue;
      const id = touch(name, wasPrimary && mayHaveBeenAcked(record));
      if (wasPrimary && record.kind !== "evict") changed.add(id);
      if (entry.record.kind === "clean" || data.store.dirtyItem(name)) hasDirty = true;
    }
    // ⚑ rewind-names-pages
    for (const name of pageNamesIn(entry.record)) touch(name, false);
  }
  return { names: [...names.values()], hasDirty, lostCount: changed.size, primaryEpoch };
}

/**
 * Whether a lost write may have been acknowledged to its client, which makes the previous value
 * stale. A set that waits for all in-sync replicas was not, since one of them lacks it ⚑:
 * invalidating its key would discard the in-sync value acknowledged before it.
 */
function mayHaveBeenAcked(record: StreamRecord["record"]): boolean {
  // ⚑ acked-survives-rewind
  return record.kind === "set" && !record.insync;
}

/**
 * The pages that a step changed. They do not count as separate losses, since their item changed,
 * too.
 */
function pageNamesIn(record: DataRecord): readonly NamespacedKey[] {
  if (record.kind !== "paged-group") return [];
  return record.pages.map(({ key }) => ({ namespace: record.namespace, key }));
}

function nameOf(record: DataRecord): NamespacedKey | undefined {
  switch (record.kind) {
    case "set":
    case "delete":
    case "evict":
    case "touch":
    case "soften-key":
      return { namespace: record.namespace, key: record.key };
    default:
      return undefined;
  }
}

type FetchedItem = {
  readonly name: NamespacedKey;
  readonly at: Sequence;
  readonly item: TransferredItem | undefined;
};

/** The data staged by one rewind until the switch. */
export class Staging {
  readonly common: Sequence;
  readonly suffix: LostSuffix;
  readonly #bytesMax: number;
  readonly #responses: FetchedItem[] = [];
  readonly #stream: StreamRecord[] = [];
  readonly #assembly = new TablesAssembler();
  #tables: Tables | undefined;
  #last: Sequence;
  #bytes = 0;

  /** @param bytesMax the staging limit, beyond which the replica cannot rewind */
  constructor(common: Sequence, suffix: LostSuffix, bytesMax: number) {
    this.common = common;
    this.suffix = suffix;
    this.#bytesMax = bytesMax;
    this.#last = common;
    for (const { name } of suffix.names) this.#bytes += responseOverheadBytes + name.key.length;
  }

  /** The last staged sequence. */
  get last(): Sequence {
    return this.#last;
  }

  get isTooLarge(): boolean {
    return this.#bytes > this.#bytesMax;
  }

  /**
   * Whether the replica can switch: all fetches are complete and the stream has reached the
   * horizon.
   */
  get complete(): boolean {
    // ⚑ rewind-past-horizon
    return this.#tables !== undefined && this.#last >= this.#tables.at;
  }

  /** Whether all fetches are complete. */
  get isFetched(): boolean {
    return this.#tables !== undefined;
  }

  /**
   * Whether the switch would depend on abandoned write-behind state. The effect of a record on an
   * unflushed key depends on the key's row, and that of CLEAN also on the invalidations. Both are
   * in the tables, which the switch replaces only after it has replayed the records.
   */
  get hasDirtyConflict(): boolean {
    const replaysClean = this.#stream.some(({ record }) => record.kind === "clean");
    // ⚑ rewind-avoids-dirty-state
    return this.suffix.hasDirty || replaysClean;
  }

  /** The next keys to fetch; empty when only the tables are missing. */
  nextFetch(chunkBytes: number): Pick<RewindFetch, "offset" | "names"> {
    const offset = this.#responses.length;
    const names: RewindKey[] = [];
    let bytes = 0;
    for (let i = offset; i < this.suffix.names.length && names.length < keysPerFetchMax; i++) {
      const name = this.suffix.names[i];
      if (name === undefined || bytes > chunkBytes) break;
      names.push(name);
      bytes += name.name.key.length + 8;
    }
    return { offset, names };
  }

  /** Returns false if the response is out of order. */
  addResponse(message: RewindResponse): boolean {
    if (message.offset !== this.#responses.length || this.isFetched) return false;
    if (message.offset + message.answers.length > this.suffix.names.length) return false;
    for (const item of message.answers) {
      const name = this.suffix.names[this.#responses.length]?.name;
      assert(name !== undefined, "a rewind answer within what was asked");
      this.#responses.push({ name, at: message.at, item });
      this.#bytes += item === undefined ? 0 : item.key.length + item.value.length;
    }
    return message.answers.length > 0;
  }

  /** The tables are requested last, so they are read last. */
  addTables(part: Tables): boolean {
    if (this.#responses.length < this.suffix.names.length || this.isFetched) return false;
    this.#tables = this.#assembly.add(part);
    this.#bytes += part.bytes.length;
    return true;
  }

  /** Stages appended records. Returns false if there is a gap. */
  addRecords(message: Append): boolean {
    let previous = message.previous;
    for (const entry of message.records) {
      if (entry.sequence > this.#last) {
        if (previous !== this.#last) return false;
        this.#stream.push(entry);
        this.#last = entry.sequence;
        this.#bytes += responseOverheadBytes + bytesOfRecord(entry).length;
      }
      previous = entry.sequence;
    }
    return previous <= this.#last;
  }

  /**
   * Switches from the old state to the new in one step: drops the records after `common`, then
   * applies the stream and installs every response at the point where it was read.
   * @throws {DecodeError} when the tables are malformed
   */
  switch(data: ReplicaData): void {
    const tables = this.#tables;
    assert(tables !== undefined && this.complete, "a switch before the fetch horizon");
    data.truncateAfter(this.common);
    // Until the end of the switch, the journal must not treat the store as complete.
    const { cursor } = data;
    data.cursor = 0;
    // ⚑ rewind-takes-back-tags
    data.store.rollBackAfter(this.common);
    for (const { name } of this.#responses) data.store.remove(name);
    let next = 0;
    let imported = false;
    const importTables = () => {
      // ⚑ rewind-takes-tables
      data.store.importTables(tables.bytes);
      data.namesFrom = tables.at;
      imported = true;
    };
    for (const entry of this.#stream) {
      if (!imported && entry.sequence > tables.at) importTables();
      data.apply(entry);
      next = this.#installUpTo(entry.sequence, next, data);
    }
    if (!imported) importTables();
    data.cursor = cursor;
  }

  /** Installs responses from `next` on that were read up to `sequence`. Returns the new `next`. */
  #installUpTo(sequence: Sequence, next: number, data: ReplicaData): number {
    let cursor = next;
    for (; cursor < this.#responses.length; cursor++) {
      const response = this.#responses[cursor];
      if (response === undefined || response.at > sequence) break;
      if (response.item === undefined) data.store.remove(response.name);
      else data.store.install(response.item);
    }
    return cursor;
  }
}

function identityOf(name: NamespacedKey): string {
  return `${name.namespace}/${toHex(name.key)}`;
}
