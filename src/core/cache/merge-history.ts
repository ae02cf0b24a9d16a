// The metadata that a merged shard retains about the shards that it was made from (PROTOCOL §7).
// Older items and client sessions still refer to the sequence numbers and clock of their original
// shard, which their hash slot identifies.

import { getOrCreate } from "../../base/maps.js";
import { counter, list, struct, type ValueOf } from "../../base/schema.js";
import type { Sequence, Slot } from "../../model/ids.js";
import type { StoreHistory } from "../../model/shard-store.js";
import { WriteTimes } from "./write-times.js";

/** A slot range that has never been divided between shards, from `lo` up to the next range. */
const strand = struct({
  lo: counter<Slot>(),
  /** The offset subtracted from shard time for steps, whose stored values use the earlier clock. */
  behindMs: counter(),
  /** The sequence ranges that a failover may have lost. */
  lost: list(struct({ after: counter<Sequence>(), before: counter<Sequence>() })),
});
type Strand = ValueOf<typeof strand>;

export const historyTables = struct({
  /** Later sequences belong to the merged shard. */
  through: counter<Sequence>(),
  /** Sorted by slot. */
  strands: list(strand),
});
type HistoryTables = ValueOf<typeof historyTables>;

export const noHistoryTables: HistoryTables = { through: 0 as Sequence, strands: [] };
const unmerged: Strand = { lo: 0 as Slot, behindMs: 0, lost: [] };

export class MergeHistory {
  readonly tables: HistoryTables;
  /** When the items up to `through` were written, by the first slot of their range. */
  readonly #writeTimes: Map<Slot, WriteTimes>;

  /** @param before the history of the same items, whose write times are reused */
  constructor(tables: HistoryTables = noHistoryTables, before?: MergeHistory) {
    this.tables = tables;
    this.#writeTimes = before === undefined ? new Map() : before.#writeTimes;
  }

  /** Builds the history of a shard merged from these parts, given in slot order. */
  static of(
    parts: readonly (StoreHistory & { readonly past: MergeHistory })[],
    through: Sequence,
  ): MergeHistory {
    const strands = parts.flatMap(({ past, slots: { lo, hi }, behindMs, lost }) => {
      const later = past.tables.strands.filter((one) => lo < one.lo && one.lo <= hi);
      return [{ ...past.#strandOf(lo), lo }, ...later].map((one) => {
        return { lo: one.lo, behindMs: one.behindMs + behindMs, lost: [...one.lost, ...lost] };
      });
    });
    return new MergeHistory({ through, strands });
  }

  behindMs(slot: Slot): number {
    return this.#strandOf(slot).behindMs;
  }

  /** Whether a failover before the merge has lost this record of the slot's shard. */
  hasLost(slot: Slot, sequence: Sequence): boolean {
    return this.#strandOf(slot).lost.some(({ after, before }) => {
      return after < sequence && sequence < before;
    });
  }

  writeTimesOf(slot: Slot): WriteTimes {
    const { lo } = this.#strandOf(slot);
    return getOrCreate(this.#writeTimes, lo, () => new WriteTimes());
  }

  #strandOf(slot: Slot): Strand {
    const { strands } = this.tables;
    // Most shards were never merged, and every TTL lookup comes here.
    if (strands.length === 0) return unmerged;
    return strands.findLast(({ lo }) => lo <= slot) ?? unmerged;
  }
}
