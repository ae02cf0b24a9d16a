// How long shards were not served, computed from the clients' history for each injected fault
// (nemesis).

import type { Operation } from "../../../src/drill/history/history.js";
import { type Quantiles, quantilesOf } from "../../../src/drill/report/gaps.js";

/** When a nemesis was active, and its targets. */
export type Episode = {
  readonly name: string;
  readonly whom: string;
  /**
   * Milliseconds of the run: when it took effect, was undone, and the cluster was healthy again.
   */
  readonly from: number;
  readonly undoneAt: number;
  readonly wholeAt: number;
  /** The shards whose primaries were victims, with their epochs before the fault. */
  readonly hit: ReadonlyMap<number, number>;
  /** If shards were split or merged: the number of shard IDs that existed throughout. */
  readonly shardCount?: number;
};

/** The effect of a kind of nemesis on availability. */
export type NemesisAvailability = {
  readonly name: string;
  readonly episodes: number;
  /** The longest time without a success in any shard during it, in milliseconds. */
  readonly longestGapMs: number;
  /** For each affected shard, the time from the fault to the first success in a later epoch. */
  readonly failovers: Quantiles | undefined;
};

/** Availability over a run. */
export type Availability = {
  readonly nemeses: readonly NemesisAvailability[];
  /** For all nemeses that cause unplanned failovers. */
  readonly failovers: Quantiles | undefined;
  /** The longest time without a successful operation, by shard. */
  readonly longestGapMsByShard: Readonly<Record<string, number>>;
};

type Ok = { readonly at: number; readonly epoch: number };

/** Nemeses that cause planned handovers. */
const planned = /^(?:hand-over|terminate|rolling-restart)$/;

/** Computes the availability of a run from its operations and nemeses. */
export function availabilityOf(
  operations: readonly Operation[],
  episodes: readonly Episode[],
): Availability {
  const shards = oksByShard(operations);
  const all: number[] = [];
  const names = [...new Set(episodes.map(({ name }) => name))].sort();
  const nemeses = names.map((name) => {
    const ours = episodes.filter((episode) => episode.name === name);
    const times = ours.flatMap((episode) => failoverTimes(shards, episode));
    if (!planned.test(name)) all.push(...times);
    const gaps = ours.flatMap((episode) =>
      [...shards]
        .filter(([id]) => exists(id, episode))
        .map(([, oks]) => longestGap(oks, episode.from, episode.wholeAt)),
    );
    const longestGapMs = Math.round(Math.max(0, ...gaps));
    return { name, episodes: ours.length, longestGapMs, failovers: quantilesOf(times) };
  });
  const byShard = [...shards]
    .filter(([id]) => episodes.every((one) => exists(id, one)))
    .sort(([a], [b]) => a - b);
  return {
    nemeses,
    failovers: quantilesOf(all),
    longestGapMsByShard: Object.fromEntries(
      byShard.map(([shard, oks]) => {
        const [first, last] = [oks[0]?.at ?? 0, oks.at(-1)?.at ?? 0];
        return [shard, Math.round(longestGap(oks, first, last))];
      }),
    ),
  };
}

function exists(shard: number, { shardCount }: Episode): boolean {
  return shardCount === undefined || shard < shardCount;
}

/** Each shard's successful responses, in time order. */
function oksByShard(operations: readonly Operation[]): Map<number, Ok[]> {
  const shards = new Map<number, Ok[]>();
  for (const { ending, answer, endedAt, linearizable } of operations) {
    if (ending !== "ok" || answer === undefined || answer.shard < 0 || !linearizable) continue;
    const existing = shards.get(answer.shard);
    const ok = { at: endedAt, epoch: answer.epoch };
    if (existing === undefined) shards.set(answer.shard, [ok]);
    else existing.push(ok);
  }
  for (const oks of shards.values()) oks.sort((a, b) => a.at - b.at);
  return shards;
}

function failoverTimes(shards: ReadonlyMap<number, readonly Ok[]>, episode: Episode): number[] {
  const { from, wholeAt, hit } = episode;
  return [...hit].flatMap(([shard, epoch]) => {
    const first = shards.get(shard)?.find((ok) => ok.at > from && ok.epoch > epoch);
    return first === undefined || first.at > wholeAt ? [] : [first.at - from];
  });
}

/** The longest gap between successes that overlaps the window. Its bounds count as successes. */
function longestGap(oks: readonly Ok[], from: number, to: number): number {
  let longest = 0;
  let before = from;
  for (const { at } of oks) {
    if (at > from && before < to) longest = Math.max(longest, at - before);
    before = Math.max(from, at);
  }
  return before < to ? Math.max(longest, to - before) : longest;
}
