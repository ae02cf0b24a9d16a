// Selects shards to merge automatically (PROTOCOL §7): only the halves of an automatic split, after
// a day far below every split threshold. Pure.

import type { Duration, Instant } from "../../base/time.js";
import type { ShardId } from "../../model/ids.js";
import {
  type LoadedShard,
  type LoadSample,
  type SplitPolicyOptions,
  splitLimits,
} from "./split-policy.js";

export type MergePolicyOptions = SplitPolicyOptions & {
  /** How long two shards must stay small. The default of a day spans the daily peak. */
  readonly smallMs?: Duration | undefined;
};

export type MergeChoice = {
  readonly shard: ShardId;
  readonly other: ShardId;
  readonly reason: string;
};

const dayMs: Duration = 24 * 3600 * 1000;
/** The maximum combined load of two shards, as a fraction of the split threshold. */
const mergeLoadRatio = 1 / 4;

/** One leader's observations of adjacent shards. */
export class MergePolicy {
  readonly #options: MergePolicyOptions;
  /** When each pair of adjacent shards became small, keyed by their slots. */
  #smallSince: ReadonlyMap<string, Instant> = new Map();

  constructor(options: MergePolicyOptions) {
    this.#options = options;
  }

  /** The shards to merge now. */
  next(sample: LoadSample, now: Instant): MergeChoice | undefined {
    const { smallMs = dayMs } = this.#options;
    const pairs = (sample.isAutomatic ? this.#smallPairs(sample) : []).map(([lower, upper]) => {
      const slots = `${lower.shard.slots.lo} ${upper.shard.slots.hi}`;
      return { slots, since: this.#smallSince.get(slots) ?? now, lower, upper };
    });
    const due = pairs.find(({ since }) => now - since >= smallMs);
    // A merge that fails is not tried again at once.
    const others = pairs.filter((pair) => pair !== due);
    this.#smallSince = new Map(others.map(({ slots, since }) => [slots, since]));
    if (due === undefined) return undefined;
    const reason = "their load and size are far below the split thresholds";
    return { shard: due.lower.shard.id, other: due.upper.shard.id, reason };
  }

  #smallPairs(sample: LoadSample): readonly (readonly [LoadedShard, LoadedShard])[] {
    const limits = splitLimits(sample, this.#options);
    const inOrder = sample.loads.toSorted((a, b) => a.shard.slots.lo - b.shard.slots.lo);
    return inOrder.flatMap((upper, at) => {
      const lower = inOrder[at - 1];
      if (lower === undefined || upper.shard.isSplitOff !== true) return [];
      const isSmall = (["bytes", "requestsPerSecond"] as const).every((measure) => {
        return lower[measure] + upper[measure] <= mergeLoadRatio * limits[measure];
      });
      return isSmall && !isManuallyPlaced(lower) && !isManuallyPlaced(upper)
        ? [[lower, upper] as const]
        : [];
    });
  }
}

/** Whether an operator has placed these replicas. A merge would move them. */
function isManuallyPlaced({ shard }: LoadedShard): boolean {
  return shard.chosen !== undefined || shard.pinned !== undefined;
}
