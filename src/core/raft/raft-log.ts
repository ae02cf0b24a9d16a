// The Raft log since the last compaction, in memory, and how much of it is durable. It is
// independent of the node's role. follower.ts decides (and asserts) what may be truncated.

import { assert } from "../../base/assert.js";
import { bytesEqual } from "../../base/bytes.js";
import type { LogIndex, Term } from "../../model/ids.js";
import { logIndex } from "../../model/ids.js";
import { entryBytes, type LogEntry } from "./log-entry.js";

/** A position in the log, and the term of the entry there. */
export type EntryId = { readonly index: LogIndex; readonly term: Term };

/** The changes that a driver must write to bring the stored log up to date. */
export type Unpersisted = {
  readonly truncateFrom: LogIndex | undefined;
  readonly entries: readonly LogEntry[];
};

/**
 * The log in memory. Invariant: entries are contiguous from `purged.index + 1`; terms never
 * decrease; `durable ≤ persisting ≤ lastIndex`, except for a log just reset to a snapshot that is
 * not durable yet.
 */
export class RaftLog {
  #purged: EntryId;
  #entries: LogEntry[] = [];
  #durable: LogIndex;
  /** The last index passed to the driver for persistence. */
  #persisting: LogIndex;
  /** The pending truncation: stored or in-flight entries from this index on must be removed. */
  #truncatedFrom: LogIndex | undefined;

  /** A log whose entries are all durable. */
  constructor(purged: EntryId, entries: readonly LogEntry[]) {
    this.#purged = purged;
    this.append(entries);
    this.#durable = this.lastIndex;
    this.#persisting = this.lastIndex;
  }

  /** The last index that is no longer in memory. Its term is still known. */
  get purgedIndex(): LogIndex {
    return this.#purged.index;
  }

  get lastIndex(): LogIndex {
    return logIndex(this.#purged.index + this.#entries.length);
  }

  get lastTerm(): Term {
    return this.#entries[this.#entries.length - 1]?.term ?? this.#purged.term;
  }

  /** The stored log matches this log up to this index. */
  get durableIndex(): LogIndex {
    return this.#durable;
  }

  /** Whether `takeUnpersisted` would return nothing. */
  get isPersisted(): boolean {
    return this.#persisting >= this.lastIndex && this.#truncatedFrom === undefined;
  }

  /** The entry, or undefined when it is purged or does not exist. */
  entryAt(index: LogIndex): LogEntry | undefined {
    return this.#entries[index - this.#purged.index - 1];
  }

  /** The term of the entry, also known for the last purged one. */
  termAt(index: LogIndex): Term | undefined {
    return index === this.#purged.index ? this.#purged.term : this.entryAt(index)?.term;
  }

  /** Whether the log has this entry, and therefore the same log up to it (§5.3). */
  matches(position: EntryId): boolean {
    return this.termAt(position.index) === position.term;
  }

  /** Whether a log that ends there is at least as up to date as this one (§5.4.1). */
  isUpToDate(end: EntryId): boolean {
    if (end.term !== this.lastTerm) return end.term > this.lastTerm;
    return end.index >= this.lastIndex;
  }

  /** The greatest index ≤ `end.index` whose term is ≤ `end.term`. May be below the purged index. */
  findConflictByTerm(end: EntryId): LogIndex {
    let low: number = this.#purged.index;
    let high: number = Math.min(end.index, this.lastIndex);
    if (high < low) return logIndex(high);
    if (this.#purged.term > end.term) return logIndex(Math.max(0, low - 1));
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      const term = this.termAt(logIndex(middle));
      if (term !== undefined && term <= end.term) low = middle;
      else high = middle - 1;
    }
    return logIndex(low);
  }

  /** Entries from `from` to `to`, both included, up to `maxBytes`, but at least one. */
  slice(from: LogIndex, to: LogIndex, maxBytes = Number.POSITIVE_INFINITY): LogEntry[] {
    const start = from - this.#purged.index - 1;
    assert(start >= 0, () => `entry ${from} is in memory`);
    const end = Math.min(to - this.#purged.index, this.#entries.length);
    let bytes = 0;
    let stop = start;
    while (stop < end) {
      const entry = this.#entries[stop];
      if (entry === undefined) break;
      bytes += entryBytes(entry);
      if (bytes > maxBytes && stop > start) break;
      stop++;
    }
    return this.#entries.slice(start, stop);
  }

  append(entries: readonly LogEntry[]): void {
    for (const entry of entries) {
      assert(
        entry.index === this.lastIndex + 1,
        () => `entry ${entry.index} after ${this.lastIndex}`,
      );
      assert(entry.term >= this.lastTerm, () => `term ${entry.term} after ${this.lastTerm}`);
      this.#entries.push(entry);
    }
  }

  /** The first of the entries that the log lacks, or has with another term. */
  findConflict(entries: readonly LogEntry[]): LogEntry | undefined {
    for (const entry of entries) {
      if (entry.index <= this.#purged.index) continue;
      const own = this.entryAt(entry.index);
      if (own === undefined || own.term !== entry.term) return entry;
      // I2: the same index and term identify the same entry.
      const same = own.kind === entry.kind && bytesEqual(own.data, entry.data);
      assert(same, () => `I2: one entry at index ${entry.index} of term ${entry.term}`);
    }
    return undefined;
  }

  truncate(from: LogIndex): void {
    assert(from > this.#purged.index, () => `truncation at ${from} above ${this.#purged.index}`);
    this.#entries.length = from - this.#purged.index - 1;
    if (from > this.#persisting) return;
    this.#truncatedFrom = logIndex(Math.min(from, this.#truncatedFrom ?? from));
    this.#persisting = logIndex(from - 1);
    this.#durable = logIndex(Math.min(this.#durable, from - 1));
  }

  /** Replaces the whole log by a snapshot's position. Committed entries stay durable. */
  reset(snapshot: EntryId, committed: LogIndex): void {
    this.#purged = snapshot;
    this.#entries = [];
    this.#truncatedFrom = logIndex(1);
    this.#durable = logIndex(Math.min(this.#durable, committed));
    this.#persisting = this.#durable;
  }

  /** Drops the entries up to and including the index. */
  purge(upTo: LogIndex): void {
    if (upTo <= this.#purged.index) return;
    const term = this.termAt(upTo);
    assert(term !== undefined && upTo <= this.#durable, () => `purge to ${upTo} of a durable log`);
    this.#entries = this.#entries.slice(upTo - this.#purged.index);
    this.#purged = { index: upTo, term };
  }

  /** Returns the changes that are not on disk yet. `markPersisted` confirms them. */
  takeUnpersisted(): Unpersisted {
    const from = Math.max(this.#persisting, this.#purged.index) + 1;
    const entries = this.#entries.slice(from - this.#purged.index - 1);
    const truncateFrom = this.#truncatedFrom;
    this.#truncatedFrom = undefined;
    this.#persisting = this.lastIndex;
    return { truncateFrom, entries };
  }

  /** Marks the last batch durable, except for entries truncated since. */
  markPersisted(): void {
    this.#durable = this.#persisting;
  }
}
