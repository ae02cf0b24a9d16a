// Selects a shard to split automatically (PROTOCOL §7). A split lasts at least a day, so the load
// must be sustained, the split must help, and the shard count is limited. Pure.

import type { ShardId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { Shard } from "../../model/shard-map.js";

export type Load = { readonly bytes: number; readonly requestsPerSecond: number };

export type LoadedShard = Load & {
  readonly shard: Pick<Shard, "id" | "slots" | "isSplitOff" | "chosen" | "pinned">;
  /** Whether its primary's node is busy, and no single hot key in this shard explains that. */
  readonly isOverloaded: boolean;
};

/** A snapshot of the cluster's load. */
export type LoadSample = {
  readonly loads: readonly LoadedShard[];
  /** The memory of each node that holds items. */
  readonly memories: readonly number[];
  /** Whether `auto_split` is on. */
  readonly isAutomatic: boolean;
};

export type SplitPolicyOptions = {
  /**
   * `--split-above`: a shard with this multiple of the mean bytes or requests qualifies regardless.
   */
  readonly above: number | undefined;
  /** Shards below this load are never split. */
  readonly floor?: Load | undefined;
};

export type SplitChoice = {
  readonly shard: ShardId;
  readonly measure: keyof Load;
  readonly reason: string;
};

const defaultFloor: Load = { bytes: 64 * 1024 * 1024, requestsPerSecond: 2000 };
/** A shard is split after needing it in this many consecutive checks. */
const checksNeeded = 3;
/** A hot shard has this many times the mean requests. */
const hotFactor = 4;
/** A node must have room for this many shards, or it cannot be given its exact share. */
const shardsPerMemory = 8;
/** With fewer shards for each node, a busy node cannot share its work evenly. */
const shardsPerNodeMin = 4;
/** The maximum shard count that automatic splits may reach. */
const shardsMax = { perNode: 32, atLeast: 128 };
/** If a half keeps this share of the requests, they are for a single slot: no split can help. */
const oneSlotShare = 0.8;

/** A reason to split. `excess` is the shard's load as a multiple of the limit. */
type SplitCandidate = SplitChoice & { readonly excess: number };

/** One leader's observations of the shards. */
export class SplitPolicy {
  readonly #above: number | undefined;
  readonly #floor: Load;
  #consecutiveChecks: ReadonlyMap<ShardId, number> = new Map();
  /** Halves of shards split for their requests, with the request rate before the split. */
  readonly #rateBefore = new Map<ShardId, number>();
  #shards = 0;

  constructor({ above, floor = defaultFloor }: SplitPolicyOptions) {
    this.#above = above;
    this.#floor = floor;
  }

  /** The shard to split now. The new shard is expected to get the next free id. */
  next(sample: LoadSample): SplitChoice | undefined {
    this.#resetAfterMerge(sample);
    const candidates = [
      ...this.#aboveMean(sample),
      ...this.#hotShards(sample),
      ...this.#tooFewShards(sample),
      ...this.#largeShards(sample),
    ]
      .filter((candidate) => this.#canHelp(candidate, sample))
      .sort((a, b) => b.excess - a.excess);
    this.#consecutiveChecks = new Map(
      candidates.map(({ shard }) => [shard, (this.#consecutiveChecks.get(shard) ?? 0) + 1]),
    );
    const due = candidates.find(
      ({ shard }) => (this.#consecutiveChecks.get(shard) ?? 0) >= checksNeeded,
    );
    if (due === undefined) return undefined;
    const { shard, measure, reason } = due;
    this.#consecutiveChecks = new Map([...this.#consecutiveChecks].filter(([id]) => id !== shard));
    if (measure === "requestsPerSecond") {
      const rate = sample.loads[shard]?.requestsPerSecond ?? 0;
      for (const half of [shard, sample.loads.length as ShardId]) this.#rateBefore.set(half, rate);
    }
    return { shard, measure, reason };
  }

  /** After a merge, shard ids refer to different slots. */
  #resetAfterMerge({ loads }: LoadSample): void {
    const isMerged = loads.length < this.#shards;
    this.#shards = loads.length;
    if (!isMerged) return;
    this.#consecutiveChecks = new Map();
    this.#rateBefore.clear();
  }

  #canHelp({ shard, measure }: SplitCandidate, { loads }: LoadSample): boolean {
    const load = loads[shard];
    if (load === undefined || slotCountOf(load) === 1 || loads.length >= limits.shardsMax)
      return false;
    if (load[measure] < this.#floor[measure]) return false;
    const before = this.#rateBefore.get(shard) ?? Number.POSITIVE_INFINITY;
    return measure === "bytes" || load.requestsPerSecond <= before * oneSlotShare;
  }

  #aboveMean({ loads }: LoadSample): readonly SplitCandidate[] {
    const times = this.#above;
    if (times === undefined) return [];
    return (["bytes", "requestsPerSecond"] as const).flatMap((measure) => {
      const what = measure === "bytes" ? "bytes" : "requests";
      const reason = `it has at least ${times} times the mean ${what}`;
      return overLimit(loads, { measure, limit: times * meanOf(loads, measure), reason });
    });
  }

  #hotShards(sample: LoadSample): readonly SplitCandidate[] {
    if (!mayAddShards(sample)) return [];
    const measure = "requestsPerSecond";
    const limit = hotFactor * meanOf(sample.loads, measure);
    const reason = `it has at least ${hotFactor} times the mean requests, on a busy node`;
    const overloaded = sample.loads.filter(({ isOverloaded }) => isOverloaded);
    return overLimit(overloaded, { measure, limit, reason });
  }

  #tooFewShards({ isAutomatic, loads, memories }: LoadSample): readonly SplitCandidate[] {
    if (!isAutomatic || loads.length >= shardsPerNodeMin * memories.length) return [];
    const measure = "requestsPerSecond";
    const reason = `its node is busy, and there are fewer than ${shardsPerNodeMin} shards per node`;
    const overloaded = loads.filter(({ isOverloaded }) => isOverloaded);
    return overLimit(overloaded, { measure, limit: meanOf(loads, measure), reason });
  }

  #largeShards(sample: LoadSample): readonly SplitCandidate[] {
    if (!mayAddShards(sample)) return [];
    const { loads, memories } = sample;
    const limit = Math.min(...memories) / shardsPerMemory;
    // Keys spread evenly, so far more bytes per slot than usual indicate one large, indivisible
    // slot.
    const densities = loads.map((one) => one.bytes / slotCountOf(one)).sort((a, b) => a - b);
    const median = densities[densities.length >> 1] ?? 0;
    const spread = loads.filter((one) => median * slotCountOf(one) >= limit / 2);
    const reason = "it fills more than an eighth of a node";
    return overLimit(spread, { measure: "bytes", limit, reason });
  }
}

/** The minimum load at which a shard is split automatically. */
export function splitLimits(
  { memories }: LoadSample,
  { above, floor = defaultFloor }: SplitPolicyOptions,
): Load {
  const isByMemory = above === undefined && memories.length > 0;
  const large = isByMemory ? Math.min(...memories) / shardsPerMemory : 0;
  return { ...floor, bytes: Math.max(floor.bytes, large) };
}

function mayAddShards({ isAutomatic, loads, memories }: LoadSample): boolean {
  const max = Math.max(shardsMax.atLeast, shardsMax.perNode * memories.length);
  return isAutomatic && loads.length < max;
}

function overLimit(
  loads: readonly LoadedShard[],
  { limit, ...why }: Omit<SplitChoice, "shard"> & { readonly limit: number },
): readonly SplitCandidate[] {
  return loads
    .map((one) => ({ shard: one.shard.id, excess: one[why.measure] / limit, ...why }))
    .filter(({ excess }) => excess >= 1);
}

function meanOf(loads: readonly Load[], measure: keyof Load): number {
  return loads.reduce((sum, one) => sum + one[measure], 0) / loads.length;
}

function slotCountOf({ shard: { slots } }: LoadedShard): number {
  return slots.hi - slots.lo + 1;
}
