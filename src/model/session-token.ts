// Session tokens: the last sequence that a session has seen in each slot range, as bytes that can
// be passed between processes. Concatenating two tokens merges them.

import { DecodeError, Reader, Writer } from "../base/binary.js";
import { type Sequence, type Slot, sequence, slot } from "./ids.js";
import { noSequence, ordinalOf } from "./sequence.js";
import type { SlotRange } from "./shard-map.js";
import { slotCount } from "./slot.js";

type Seen = {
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
  #seen: readonly Seen[] = [];

  /** Reads a token. @throws {DecodeError} when the bytes are malformed */
  static read(bytes: Uint8Array): SessionToken {
    const token = new SessionToken();
    const reader = new Reader(bytes);
    while (reader.remaining > 0) {
      const lo = reader.varint();
      const hi = reader.varint();
      if (lo > hi || hi >= slotCount) throw new DecodeError(`invalid slot range ${lo} to ${hi}`);
      token.note({ lo: slot(lo), hi: slot(hi) }, sequence(reader.varint()));
    }
    return token;
  }

  /** The last sequence seen of a slot's shard; 0 means none. */
  of(keySlot: Slot): Sequence {
    return this.all(keySlot).at(-1) ?? noSequence;
  }

  /**
   * All sequences that must still exist, ascending. A later epoch does not prove that it includes
   * an earlier one, until a read finds that in the shard's history ⚑.
   */
  all(keySlot: Slot): readonly Sequence[] {
    return (
      this.#seen.find(({ lo, hi }) => lo <= keySlot && keySlot <= hi)?.sequences ?? noSequences
    );
  }

  /** Records that the session has seen these slots at a sequence of their shard. */
  note(slots: SlotRange, at: Sequence): void {
    if (at !== 0) this.#change(slots, (sequences) => withSequence(sequences, at));
  }

  /**
   * Discards sequences lost in a failover: those of earlier epochs, or all if there is only one
   * epoch.
   */
  forget(slots: SlotRange): void {
    this.#change(slots, (sequences) => (sequences.length > 1 ? sequences.slice(-1) : noSequences));
  }

  /** Records that a read of the slot confirmed the shard's history up to a sequence. */
  confirm(keySlot: Slot, upTo: Sequence): void {
    this.#seen = coalesced(
      this.#seen.map((seen) => {
        if (keySlot < seen.lo || seen.hi < keySlot || seen.sequences.length < 2) return seen;
        const last = seen.sequences.at(-1);
        return { ...seen, sequences: seen.sequences.filter((at) => at >= upTo || at === last) };
      }),
    );
  }

  /** The token in the form that {@link SessionToken.read} reads. */
  bytes(): Uint8Array {
    const writer = new Writer(64);
    for (const { lo, hi, sequences } of this.#seen) {
      for (const at of sequences) writer.varint(lo).varint(hi).varint(at);
    }
    return writer.finish();
  }

  #change(slots: SlotRange, change: (present: readonly Sequence[]) => readonly Sequence[]): void {
    const parts: Seen[] = [];
    let next: number = slots.lo;
    for (const seen of this.#seen) {
      const lo = Math.max(seen.lo, slots.lo);
      const hi = Math.min(seen.hi, slots.hi);
      if (lo > hi) {
        parts.push(seen);
        continue;
      }
      if (next < lo) parts.push({ lo: next, hi: lo - 1, sequences: change(noSequences) });
      if (seen.lo < lo) parts.push({ ...seen, hi: lo - 1 });
      parts.push({ lo, hi, sequences: change(seen.sequences) });
      if (seen.hi > hi) parts.push({ ...seen, lo: hi + 1 });
      next = hi + 1;
    }
    if (next <= slots.hi) parts.push({ lo: next, hi: slots.hi, sequences: change(noSequences) });
    const filled = parts.filter(({ sequences }) => sequences.length > 0);
    this.#seen = coalesced(filled.sort((a, b) => a.lo - b.lo));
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
function coalesced(parts: readonly Seen[]): Seen[] {
  const merged: Seen[] = [];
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
