// A replica's epoch history (lineage), with the first sequence of each epoch. Comparing two
// lineages yields the last common sequence (PROTOCOL §6.5; Kafka KIP-101 and KIP-279).

import { assert } from "../../base/assert.js";
import { counter, list, struct, type ValueOf } from "../../base/schema.js";
import type { Epoch, Sequence } from "../../model/ids.js";
import { streamSequence } from "../../model/sequence.js";
import type { Merge } from "../../model/shard-map.js";
import type { StoreHistory } from "../../model/shard-store.js";

/** One epoch of a shard's history, as this replica has it. */
const lineageEntry = struct({
  epoch: counter<Epoch>(),
  /** The sequence of its EPOCH record. */
  start: streamSequence,
  /** The last sequence that its primary inherited; 0 after a cold start. */
  inherited: streamSequence,
});
export type LineageEntry = ValueOf<typeof lineageEntry>;

/** All epochs of a replica, oldest first; empty for a replica that holds nothing. */
export const lineage = list(lineageEntry);
export type Lineage = ValueOf<typeof lineage>;

/** A lineage and the replica's position in its last epoch. */
export type LineagePoint = { readonly lineage: Lineage; readonly last: Sequence };

/**
 * The highest sequence up to which both replicas hold the same records; undefined if they share no
 * epoch. An epoch has one primary and one starting point, so an equal epoch means an equal history.
 */
export function lastCommon(a: LineagePoint, b: LineagePoint): Sequence | undefined {
  let shared = 0;
  while (
    shared < a.lineage.length &&
    shared < b.lineage.length &&
    a.lineage[shared]?.epoch === b.lineage[shared]?.epoch
  ) {
    shared++;
  }
  if (shared === 0) return undefined;
  return Math.min(epochEnd(a, shared - 1), epochEnd(b, shared - 1)) as Sequence;
}

/**
 * The last sequence that this replica shares with a reader that received everything up to
 * `sequence` in `epoch`; undefined if this replica's history lacks that epoch.
 */
export function lastCommonWithReader(
  replica: LineagePoint,
  epoch: Epoch,
  sequence: Sequence,
): Sequence | undefined {
  const index = replica.lineage.findLastIndex((entry) => entry.epoch === epoch);
  return index < 0 ? undefined : (Math.min(sequence, epochEnd(replica, index)) as Sequence);
}

/** The lineage without the epochs that began after a sequence. */
export function lineageAt(lineage: Lineage, sequence: Sequence): Lineage {
  return lineage.filter((entry) => entry.start <= sequence);
}

export function lineageWith(lineage: Lineage, entry: LineageEntry): Lineage {
  const tail = lineage.at(-1);
  assert(
    tail === undefined || (entry.epoch > tail.epoch && entry.start > tail.start),
    () => `I6: epoch ${entry.epoch} follows ${tail?.epoch}`,
  );
  return [...lineage, entry];
}

/** The epoch whose primary assigned this sequence; undefined if the lineage lacks it. */
export function epochOfSequence(lineage: Lineage, sequence: Sequence): Epoch | undefined {
  return lineage.findLast((entry) => entry.start <= sequence)?.epoch;
}

/** Whether this lineage lacks a record of this sequence: a later epoch began without it. */
export function isLost(lineage: Lineage, sequence: Sequence): boolean {
  // Session reads come here, mostly with recent sequences, and an old shard has many epochs.
  const next = lineage[lineage.findLastIndex((entry) => entry.start <= sequence) + 1];
  // ⚑ inherited-is-not-lost
  return next !== undefined && sequence > next.inherited;
}

/**
 * The sequence ranges for which {@link isLost} holds and that may have been assigned. A handover
 * leaves none.
 */
export function lostRanges(
  lineage: Lineage,
  { lossEpochs, lossesKnownAfter }: Pick<Merge, "lossEpochs" | "lossesKnownAfter">,
): StoreHistory["lost"] {
  return lineage.flatMap(({ epoch, start, inherited }, index) => {
    const before = lineage[index - 1]?.epoch ?? 0;
    const isLoss = lossEpochs.some((one) => before < one && one <= epoch);
    const mayHaveLost = isLoss || inherited === 0 || before < lossesKnownAfter;
    return mayHaveLost && start > 0 ? [{ after: inherited, before: start }] : [];
  });
}

/** The last sequence of the epoch at `index` that this replica has. */
function epochEnd(point: LineagePoint, index: number): Sequence {
  return point.lineage[index + 1]?.inherited ?? point.last;
}
