// Session tokens: the last sequence that a session has seen in each slot range, as bytes that can
// be passed between processes. Concatenating two tokens merges them.

import { DecodeError, Reader, Writer } from "../base/binary.js";
import { type Sequence, type Slot, sequence, slot } from "./ids.js";
import { noSequence, ordinalOf } from "./sequence.js";
import type { SlotRange } from "./shard-map.js";
import { slotCount } from "./slot.js";

type ObservedRange = {
  readonly lo: number;
  readonly hi: number;
  /**
   * In ascending order, the last sequence of each epoch not yet known to be in the current history.
   */
  readonly sequences: readonly Sequence[];
};

const noSequences: readonly Sequence[] = [];
/** The maximum number of epochs tracked. Beyond it, the first and the latest ones are kept. */
const epochsMax = 4;

/** Accumulates the sequences that a session observes. */
export class SessionToken {
  /** Ranges without overlap, in ascending order. */
  #ranges: readonly ObservedRange[] = [];

  /** Reads a token. @throws {DecodeError} when the bytes are malformed */
  static read(bytes: Uint8Array): SessionToken {
    const token = new SessionToken();
    const reader = new Reader(bytes);
    while (reader.remaining > 0) {
      const lo = reader.varint();
      const hi = reader.varint();
      if (lo > hi || hi >= slotCount) throw new DecodeError(`invalid slot range ${lo} to ${hi}`);
      token.observe({ lo: slot(lo), hi: slot(hi) }, sequence(reader.varint()));
    }
    return token;
  }

  /** The last sequence seen of a slot's shard; 0 means none. */
  latestFor(keySlot: Slot): Sequence {
    return this.sequencesFor(keySlot).at(-1) ?? noSequence;
  }

  /**
   * All sequences that must still exist, ascending. A later epoch does not prove that it includes
   * an earlier one, until a read finds that in the shard's history ⚑.
   */
  sequencesFor(keySlot: Slot): readonly Sequence[] {
    return (
      this.#ranges.find(({ lo, hi }) => lo <= keySlot && keySlot <= hi)?.sequences ?? noSequences
    );
  }

  /** Records that the session has seen these slots at a sequence of their shard. */
  observe(slots: SlotRange, at: Sequence): void {
    if (at !== 0) this.#update(slots, (sequences) => withSequence(sequences, at));
  }

  /**
   * Discards sequences lost in a failover: those of earlier epochs, or all if there is only one
   * epoch.
   */
  discardLost(slots: SlotRange): void {
    this.#update(slots, (sequences) => (sequences.length > 1 ? sequences.slice(-1) : noSequences));
  }

  /** Records that a read of the slot confirmed the shard's history up to a sequence. */
  confirm(keySlot: Slot, upTo: Sequence): void {
    this.#ranges = coalesce(
      this.#ranges.map((range) => {
        if (keySlot < range.lo || range.hi < keySlot || range.sequences.length < 2) return range;
        const last = range.sequences.at(-1);
        return { ...range, sequences: range.sequences.filter((at) => at >= upTo || at === last) };
      }),
    );
  }

  /** The token in the form that {@link SessionToken.read} reads. */
  bytes(): Uint8Array {
    const writer = new Writer(64);
    for (const { lo, hi, sequences } of this.#ranges) {
      for (const at of sequences) writer.varint(lo).varint(hi).varint(at);
    }
    return writer.finish();
  }

  #update(slots: SlotRange, change: (current: readonly Sequence[]) => readonly Sequence[]): void {
    const parts: ObservedRange[] = [];
    let next: number = slots.lo;
    for (const range of this.#ranges) {
      const lo = Math.max(range.lo, slots.lo);
      const hi = Math.min(range.hi, slots.hi);
      if (lo > hi) {
        parts.push(range);
        continue;
      }
      if (next < lo) parts.push({ lo: next, hi: lo - 1, sequences: change(noSequences) });
      if (range.lo < lo) parts.push({ ...range, hi: lo - 1 });
      parts.push({ lo, hi, sequences: change(range.sequences) });
      if (range.hi > hi) parts.push({ ...range, lo: hi + 1 });
      next = hi + 1;
    }
    if (next <= slots.hi) parts.push({ lo: next, hi: slots.hi, sequences: change(noSequences) });
    const filled = parts.filter(({ sequences }) => sequences.length > 0);
    this.#ranges = coalesce(filled.sort((a, b) => a.lo - b.lo));
  }
}

/** Adds a sequence and keeps the last one of each epoch. */
function withSequence(sequences: readonly Sequence[], at: Sequence): readonly Sequence[] {
  const epoch = ordinalOf(at);
  const existing = sequences.find((one) => ordinalOf(one) === epoch);
  if (existing !== undefined && existing >= at) return sequences;
  // ⚑ each-loss-is-known
  const others = sequences.filter((one) => one !== existing);
  const all = [...others, at].sort((a, b) => a - b);
  // The oldest one is kept, since it is the most likely to be lost.
  return all.length > epochsMax ? [...all.slice(0, 1), ...all.slice(1 - epochsMax)] : all;
}

/** Merges adjacent ranges with equal sequences. */
function coalesce(parts: readonly ObservedRange[]): ObservedRange[] {
  const merged: ObservedRange[] = [];
  for (const part of parts) {
    const last = merged.at(-1);
    const isSame =
      last?.sequences.length === part.sequences.length &&
      last.sequences.every((at, index) => at === part.sequences[index]);
    if (isSame && last.hi + 1 === part.lo) {
      merged[merged.length - 1] = { ...last, hi: part.hi };
    } else merged.push(part);
  }
  return merged;
}
