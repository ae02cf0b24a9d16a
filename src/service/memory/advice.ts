// Recommends how to reallocate `max_bytes` between namespaces to avoid the most cache misses.

import type { MemoryAdvice } from "../../model/statistics/memory-report.js";
import { type MissCurve, missesPerSecondAt } from "../../model/statistics/miss-curve.js";

/** A namespace as a candidate for memory moves. */
export type MemoryCandidate = {
  readonly name: string;
  readonly maxBytes: number;
  readonly bytes: number;
  /** Undefined if there are too few samples. */
  readonly curve: MissCurve | undefined;
  /** The minimum size. At `maxBytes` or above, the namespace donates nothing. */
  readonly minBytes: number;
};

/** A move must save this fraction of the loads of both namespaces. */
const savingRatioMin = 0.01;
/** The minimum simulated reads for a gain to be statistically significant. */
const gainedReadsMin = 30;
/**
 * The gain must be this multiple of the loss, so that reversing the move is clearly unprofitable.
 */
const gainFactorMin = 1.5;
/** A smaller move is preferred if it achieves this fraction of the best move's benefit. */
const goodEnoughRatio = 0.95;
/** Without a curve, a namespace keeps this multiple of its current usage. */
const headroom = 1.5;
/** The candidate sizes, as fractions of the largest possible move. */
const sizeSteps = 20;
const adviceMax = 5;

/** Moves that share no namespace, the best first. */
export function adviceFor(
  candidates: readonly MemoryCandidate[],
  isAllowed: (from: string, to: string) => boolean = () => true,
): MemoryAdvice[] {
  // Among namespaces without a curve, those with the most free space are the best donors.
  const idle = candidates
    .filter(({ curve }) => curve === undefined)
    .sort((a, b) => spareBytesOf(b) - spareBytesOf(a));
  const measured = candidates.filter(({ curve }) => curve !== undefined);
  const receivers = measured.sort((a, b) => gainOf(b) - gainOf(a)).slice(0, 2 * adviceMax);
  const moves = [...measured, ...idle.slice(0, adviceMax)]
    .flatMap((from) =>
      receivers.flatMap((to) =>
        from !== to && isAllowed(from.name, to.name) ? (bestMove(from, to) ?? []) : [],
      ),
    )
    .sort((a, b) => missesSaved(b) - missesSaved(a));
  const involved = new Set<string>();
  const advice: MemoryAdvice[] = [];
  for (const move of moves) {
    if (involved.has(move.from) || involved.has(move.to)) continue;
    involved.add(move.from).add(move.to);
    advice.push(move);
  }
  return advice.slice(0, adviceMax);
}

/** Rounds down to two significant digits in a human-readable unit. */
export function roundBytes(bytes: number): number {
  const unit = bytes >= 2 ** 20 ? 2 ** 20 : 2 ** 10;
  const step = unit * 10 ** Math.max(0, Math.floor(Math.log10(bytes / unit)) - 1);
  return Math.floor(bytes / step) * step;
}

function bestMove(from: MemoryCandidate, to: MemoryCandidate): MemoryAdvice | undefined {
  const { curve } = to;
  // The curve only covers sizes from half to four times the current size.
  const max = Math.min(spareBytesOf(from), 3 * to.maxBytes);
  if (curve === undefined || max <= 0) return undefined;
  const missesPerSecond = missesOf(from, 0) + missesOf(to, 0);
  const gainMin = (gainedReadsMin / curve.sampledReads) * curve.readsPerSecond;
  const moves: MemoryAdvice[] = [];
  for (let part = 1; part <= sizeSteps; part++) {
    const bytes = roundBytes((max * part) / sizeSteps);
    const gain = missesOf(to, 0) - missesOf(to, bytes);
    const loss = Math.max(0, missesOf(from, -bytes) - missesOf(from, 0));
    const isWorthwhile =
      gain >= gainFactorMin * loss && gain - loss >= savingRatioMin * missesPerSecond;
    if (!isWorthwhile || gain < gainMin) continue;
    const missesPerSecondAfter = missesPerSecond - gain + loss;
    moves.push({ from: from.name, to: to.name, bytes, missesPerSecond, missesPerSecondAfter });
  }
  const best = Math.max(...moves.map(missesSaved));
  return moves.find((move) => missesSaved(move) >= goodEnoughRatio * best);
}

function spareBytesOf({ maxBytes, bytes, curve, minBytes }: MemoryCandidate): number {
  return maxBytes - Math.max(minBytes, maxBytes / 2, curve === undefined ? headroom * bytes : 0);
}

/** The namespace's misses per second with this many additional bytes. */
function missesOf({ curve, maxBytes }: MemoryCandidate, moreBytes: number): number {
  return curve === undefined ? 0 : missesPerSecondAt(curve, 1 + moreBytes / maxBytes);
}

function gainOf(candidate: MemoryCandidate): number {
  return missesOf(candidate, 0) - missesOf(candidate, 3 * candidate.maxBytes);
}

function missesSaved({ missesPerSecond, missesPerSecondAfter }: MemoryAdvice): number {
  return missesPerSecond - missesPerSecondAfter;
}
