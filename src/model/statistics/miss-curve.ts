// Miss ratio curves: the counts that nodes collect, and the misses estimated for other sizes.

import { counter, double, list, struct, type ValueOf } from "../../base/schema.js";

/** The sizes that are simulated, as multiples of the current one. */
export const curveScales: readonly number[] = [0.5, 1, 1.5, 2, 4];

/** The index of the current size in {@link curveScales}. */
export const currentScaleIndex = 1;

/** With fewer simulated reads, the curve would be dominated by noise. */
export const sampledReadsMin = 1000;

/** One node's counts for a namespace, over the shards for which it is primary. */
export const curveCounts = struct({
  /** The `max_bytes` in effect, and the measurement period in milliseconds. */
  maxBytes: counter(),
  observedMs: double(),
  /** All reads, and those that the real cache missed. */
  reads: double(),
  misses: double(),
  /** The reads of sampled keys. */
  sampledReads: double(),
  /** For each scale, the misses of its miniature cache, extrapolated to all keys. */
  simulatedMisses: list(double()),
});
export type CurveCounts = ValueOf<typeof curveCounts>;

/** A namespace's misses at each of {@link curveScales}. */
export type MissCurve = {
  /** The shortest time for which a node has counted, in milliseconds. */
  readonly observedMs: number;
  readonly sampledReads: number;
  readonly readsPerSecond: number;
  readonly missesPerSecond: readonly number[];
};

/** Adds up the counts of several nodes. Returns undefined if there are none. */
export function missCurveOf(nodes: readonly CurveCounts[]): MissCurve | undefined {
  const counted = nodes.filter(({ observedMs }) => observedMs > 0);
  if (counted.length === 0) return undefined;
  const perSecond = (count: (node: CurveCounts) => number): number =>
    counted.reduce((sum, node) => sum + (count(node) * 1000) / node.observedMs, 0);
  return {
    observedMs: Math.min(...counted.map(({ observedMs }) => observedMs)),
    sampledReads: counted.reduce((sum, { sampledReads }) => sum + sampledReads, 0),
    readsPerSecond: perSecond(({ reads }) => reads),
    missesPerSecond: curveScales.map((_, scale) => perSecond((node) => missesAt(node, scale))),
  };
}

/**
 * Adjusts the real miss count by the change in the miniature caches' misses. A sample may have more
 * or fewer popular keys than its share, but that error is the same in all miniature caches, and
 * cancels out. A reduction is scaled to the real misses, so the estimate never saves more misses
 * than occurred.
 */
function missesAt({ reads, misses, simulatedMisses }: CurveCounts, scale: number): number {
  const current = simulatedMisses[currentScaleIndex] ?? 0;
  const other = simulatedMisses[scale] ?? 0;
  if (other < current) return (misses * other) / current;
  return Math.min(reads, misses + other - current);
}

/**
 * The misses per second at any scale from 0.5 up, interpolated linearly between simulated sizes.
 */
export function missesPerSecondAt({ missesPerSecond }: MissCurve, scale: number): number {
  const upper = curveScales.findIndex((one) => one >= scale);
  if (upper <= 0) return missesPerSecond.at(upper) ?? 0;
  const [from = 0, to = 0] = curveScales.slice(upper - 1);
  const [before = 0, after = 0] = missesPerSecond.slice(upper - 1);
  return before + ((after - before) * (scale - from)) / (to - from);
}
