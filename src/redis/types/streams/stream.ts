// A Redis stream: entries in ID order, and metadata about deleted ones. Consumer groups are in
// groups.ts.

import { Reader } from "../../../base/binary.js";
import { pooledBytes, pooledCopy } from "../../../base/byte-pool.js";
import { bytesOf, CommandError, unsupported } from "../args.js";
import type { Range } from "../collection-access.js";
import type { EntryTree } from "../paged/entry-tree.js";
import { encodeStrings, putVarint, varintBytes } from "../paged/page-text.js";
import type { WorkMeter } from "../work.js";
import {
  highestId,
  idBytes,
  idOf,
  lowestId,
  msOf,
  type NewId,
  putId,
  readId,
  type StreamId,
} from "./stream-id.js";
import type { StreamTrees } from "./trees.js";

/** The trees of a stream. The first one holds the metadata and groups, so it is never empty. */
export const treeIndex = { metadata: 0, log: 1, pending: 2 } as const;

export type StreamEntry = {
  readonly id: StreamId;
  /** Alternating fields and values. */
  readonly fields: readonly Uint8Array[];
};

/** What XADD and XTRIM remove: entries beyond a length, or before an id. */
export type Trim = {
  readonly threshold: { readonly length: number } | { readonly from: StreamId };
  /** Whether trimming is approximate, so that entries are removed in blocks. */
  readonly isApproximate: boolean;
  /** The maximum entries to remove; 0 means no limit. */
  readonly limit: number;
};

/** The number of entries that an approximate trim removes as a block. */
const blockEntries = 100;
const metadataKey = bytesOf("s");

export class Stream {
  readonly trees: StreamTrees;
  readonly work: WorkMeter;
  readonly #log: EntryTree;
  lastId = lowestId;
  /** The highest id of an entry that was deleted, as opposed to trimmed. */
  maxDeletedId = lowestId;
  /** The number of entries ever added. */
  entriesAdded = 0;
  /** Whether any group has gained a consumer since the stream was opened. */
  hasNewConsumer = false;

  constructor(trees: StreamTrees, work: WorkMeter) {
    this.work = work;
    this.trees = trees;
    this.#log = trees.at(treeIndex.log);
    const metadata = trees.at(treeIndex.metadata);
    const position = metadata.seek(metadataKey);
    if (!position.isFound) return;
    const { value } = metadata.at(position);
    this.lastId = readId(value);
    this.maxDeletedId = readId(value, 16);
    this.entriesAdded = new Reader(value, 32).varint();
  }

  /** Writes the metadata into its tree. Call this after changes, before the trees are stored. */
  finish(): void {
    const { lastId, maxDeletedId, entriesAdded } = this;
    if (!Number.isSafeInteger(entriesAdded)) {
      throw unsupported(`ERR entries_added must be at most ${Number.MAX_SAFE_INTEGER}`);
    }
    const value = pooledBytes(32 + varintBytes(entriesAdded));
    putId(value, 0, lastId);
    putId(value, 16, maxDeletedId);
    putVarint(value, 32, entriesAdded);
    const metadata = this.trees.at(treeIndex.metadata);
    const position = metadata.seek(metadataKey);
    if (position.isFound) metadata.replace(position, value);
    else metadata.insert(position, metadataKey, value);
  }

  get length(): number {
    return this.#log.size;
  }

  get firstId(): StreamId {
    for (const { key } of this.#log.entries(0, 1)) return readId(key);
    return lowestId;
  }

  /** Adds an entry at the end. @throws {CommandError} when the id is not above the last one */
  add(requested: NewId, fields: readonly Uint8Array[], wall: number): StreamId {
    const id = this.#newId(requested, wall);
    this.#log.insert(this.#log.end(), idBytes(id), encodeStrings(fields));
    this.lastId = id;
    this.entriesAdded++;
    return id;
  }

  #newId(requested: NewId, wall: number): StreamId {
    const { lastId } = this;
    if (lastId === highestId) {
      throw new CommandError(
        "ERR The stream has exhausted the last possible ID, unable to add more items",
      );
    }
    if (requested.kind === "any") {
      const first = idOf(BigInt(wall), 0n);
      return first > lastId ? first : lastId + 1n;
    }
    const isSameMs = requested.kind === "number" && requested.ms === msOf(lastId);
    const next = isSameMs
      ? lastId + 1n
      : requested.kind === "number"
        ? idOf(requested.ms, 0n)
        : requested.id;
    if (requested.kind === "given" && next === lowestId) {
      throw new CommandError("ERR The ID specified in XADD must be greater than 0-0");
    }
    if (next <= lastId || (isSameMs && msOf(next) !== msOf(lastId))) {
      throw new CommandError(
        "ERR The ID specified in XADD is equal or smaller than the target stream top item",
      );
    }
    return next;
  }

  /** Up to `count` entries with ids from `from` to `to`, inclusive. */
  range(from: StreamId, to: StreamId, count: number, isReverse = false): Iterable<StreamEntry> {
    const range = this.rangeOf(from, to, count, isReverse);
    this.work.spend(range.count, "use a smaller COUNT");
    return this.entriesAt(range, isReverse);
  }

  /** The index range that {@link range} reads. */
  rangeOf(from: StreamId, to: StreamId, count: number, isReverse: boolean): Range {
    const start = this.#indexOf(from);
    const end = to === highestId ? this.length : this.#indexOf(to + 1n);
    const max = Math.max(0, Math.min(count, end - start));
    return { index: isReverse ? end - max : start, count: max };
  }

  *entriesAt({ index, count: max }: Range, isReverse: boolean): Iterable<StreamEntry> {
    const first = isReverse ? index + max - 1 : index;
    for (const { key, value } of this.#log.entries(first, max, isReverse)) {
      yield { id: readId(key), fields: fieldsIn(value) };
    }
  }

  /** The entry with this id, if it exists. */
  entry(id: StreamId): StreamEntry | undefined {
    const position = this.#log.seek(idBytes(id));
    return position.isFound ? { id, fields: fieldsIn(this.#log.at(position).value) } : undefined;
  }

  has(id: StreamId): boolean {
    return this.#log.seek(idBytes(id)).isFound;
  }

  delete(id: StreamId): boolean {
    const { index, isFound } = this.#log.seek(idBytes(id));
    if (!isFound) return false;
    this.#log.remove(index, 1);
    if (id > this.maxDeletedId) this.maxDeletedId = id;
    return true;
  }

  /** Removes the oldest entries. Returns how many. */
  trim({ threshold, isApproximate, limit }: Trim): number {
    const surplus =
      "length" in threshold ? this.length - threshold.length : this.#indexOf(threshold.from);
    const max = limit > 0 ? Math.min(surplus, limit) : surplus;
    const count = isApproximate && max < this.length ? max - (max % blockEntries) : max;
    if (count > 0) this.#log.remove(0, count);
    return Math.max(0, count);
  }

  /**
   * Whether an entry at or above an id was deleted rather than trimmed, so that counts of entries
   * are unknown.
   */
  hasGapFrom(id: StreamId): boolean {
    return this.length > 0 && this.maxDeletedId !== lowestId && id <= this.maxDeletedId;
  }

  /** The number of entries ever added up to an id; undefined if unknown. */
  countTo(id: StreamId): number | undefined {
    const { entriesAdded, length, lastId, maxDeletedId, firstId } = this;
    if (entriesAdded === 0) return 0;
    if (length === 0 && id <= lastId) return entriesAdded;
    if (id !== lowestId && id < maxDeletedId) return undefined;
    if (id === lastId) return entriesAdded;
    if (id > lastId || (maxDeletedId !== lowestId && maxDeletedId >= firstId)) return undefined;
    if (id < firstId) return entriesAdded - length;
    return id === firstId ? entriesAdded - length + 1 : undefined;
  }

  #indexOf(id: StreamId): number {
    return this.#log.seek(idBytes(id)).index;
  }
}

function fieldsIn(value: Uint8Array): Uint8Array[] {
  // Copy the value, so that later changes to the page do not affect the result.
  const reader = new Reader(pooledCopy(value));
  const fields: Uint8Array[] = [];
  while (reader.remaining > 0) fields.push(reader.bytes());
  return fields;
}
