// Measures how long a shard left requests without a response, from the clients' history.

import type { Operation } from "../history/history.js";

/** An interval in which a shard received requests but did not respond. */
export type Gap = { readonly from: number; readonly ms: number; readonly epoch: number };

/** Gaps still count for a fault this long after it was undone. */
export const aftermathMs = 1500;

/** Quantiles of durations, in milliseconds. */
export type Quantiles = {
  readonly count: number;
  readonly p50: number;
  readonly p99: number;
  readonly max: number;
};

/**
 * Returns the gap before each successful operation.
 * @param operations of one shard, in the order in which they began
 */
export function gapsOf(operations: readonly Operation[]): Gap[] {
  const oks = operations.filter(({ ending }) => ending === "ok");
  oks.sort((a, b) => a.endedAt - b.endedAt);
  const gaps: Gap[] = [];
  let next = 0;
  let before = 0;
  for (const ok of oks) {
    while ((operations[next]?.invokedAt ?? Number.POSITIVE_INFINITY) < before) next++;
    const first = operations[next]?.invokedAt ?? ok.invokedAt;
    // An operation that began before the last success has waited at least since then.
    const from = Math.min(first, Math.max(before, ok.invokedAt));
    gaps.push({ from, ms: Math.max(0, ok.endedAt - from), epoch: ok.answer?.epoch ?? 0 });
    before = ok.endedAt;
  }
  return firstOfEpochs(gaps);
}

/** Only the first gap of an epoch shows how long its takeover took. */
function firstOfEpochs(gaps: readonly Gap[]): Gap[] {
  let epoch = 0;
  return gaps.map((gap) => {
    if (gap.epoch <= epoch) return { ...gap, epoch: 0 };
    epoch = gap.epoch;
    return gap;
  });
}

/** Nearest-rank quantiles; undefined for an empty list. */
export function quantilesOf(times: readonly number[]): Quantiles | undefined {
  const sorted = times.map(Math.round).sort((a, b) => a - b);
  const at = (share: number): number =>
    sorted[Math.min(sorted.length - 1, Math.ceil(share * sorted.length) - 1)] ?? 0;
  if (sorted.length === 0) return undefined;
  return { count: sorted.length, p50: at(0.5), p99: at(0.99), max: at(1) };
}
