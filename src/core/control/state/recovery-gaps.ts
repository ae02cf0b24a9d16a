// Records which writes may be missing from a shard that was recovered from disk. A node that
// returns later can then tell whether they exist only in its write-ahead log (PROTOCOL §21).

import { introducedIn } from "../../../model/feature-versions.js";
import type { Epoch, Sequence, Slot } from "../../../model/ids.js";
import { firstSequence } from "../../../model/sequence.js";
import type { RecoveryGap, Shard } from "../../../model/shard-map.js";

const gapsMax = 8;

/** Records that the shard may lack the records between `after` and its current epoch. */
export function withGap(
  { clusterVersion, index }: { readonly clusterVersion: number; readonly index: number },
  shard: Shard,
  after: Sequence,
): Shard {
  if (clusterVersion < introducedIn.checkedRecovery) return shard;
  const { slots, ordinal, gaps = [] } = shard;
  const gap = { epoch: index as Epoch, slots, after, before: firstSequence(ordinal) };
  return { ...shard, gaps: limitGaps([...gaps, gap]) };
}

export function mergedGaps(parts: readonly Shard[]): Shard["gaps"] {
  const all = parts.flatMap(({ gaps }) => gaps ?? []).sort((a, b) => a.epoch - b.epoch);
  return all.length === 0 ? undefined : limitGaps(all);
}

/** Merges the oldest gaps. A wider gap is safe: it only retains more files. */
function limitGaps(gaps: readonly RecoveryGap[]): readonly RecoveryGap[] {
  const [a, b, ...rest] = gaps;
  if (gaps.length <= gapsMax || a === undefined || b === undefined) return gaps;
  const lo = Math.min(a.slots.lo, b.slots.lo) as Slot;
  const hi = Math.max(a.slots.hi, b.slots.hi) as Slot;
  const after = Math.min(a.after, b.after) as Sequence;
  const before = Math.max(a.before, b.before) as Sequence;
  return limitGaps([{ epoch: b.epoch, slots: { lo, hi }, after, before }, ...rest]);
}
