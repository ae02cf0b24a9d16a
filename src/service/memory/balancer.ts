// The policy for moving memory between namespaces with `balance=auto`. It moves small amounts,
// measures each move before the next, and backs off when it reverses direction.

import { pauseAfter } from "../../base/backoff.js";
import { after, type Instant } from "../../base/time.js";
import type { MemoryAdvice } from "../../model/statistics/memory-report.js";
import { adviceFor, type MemoryCandidate, roundBytes } from "./advice.js";

/** Curves must have been measured for this long. They restart with every change of size. */
const defaultSettledMs = 5 * 60_000;
/** The largest fractions by which one move shrinks the donor and grows the recipient. */
const shrinkRatioMax = 0.1;
const growthRatioMax = 0.5;
/** The cooldown before a move may be reversed. It doubles with each reversal, up to the maximum. */
const cooldownMs = { first: 30 * 60_000, max: 7 * 24 * 60 * 60_000 };

export class Balancer {
  readonly #settledMs: number;
  /** The direction that the previous check recommended. */
  #lastDirection: string | undefined;
  /** For each direction, the end of its cooldown, and the moves that led to it. */
  readonly #cooldowns = new Map<string, { readonly until: Instant; readonly moves: number }>();

  constructor(settledMs = defaultSettledMs) {
    this.#settledMs = settledMs;
  }

  /**
   * Returns the next increment, with the estimates of the full move. Two consecutive checks must
   * agree.
   */
  check(candidates: readonly MemoryCandidate[], now: Instant): MemoryAdvice | undefined {
    for (const [direction, { until }] of this.#cooldowns) {
      if (now > until + cooldownMs.max) this.#cooldowns.delete(direction);
    }
    const settledMs = this.#settledMs;
    const settled = candidates.filter(({ curve }) => (curve?.observedMs ?? settledMs) >= settledMs);
    const isAllowed = (from: string, to: string): boolean =>
      (this.#cooldowns.get(directionOf(from, to))?.until ?? now) <= now;
    const [move] = adviceFor(settled, isAllowed);
    const before = this.#lastDirection;
    this.#lastDirection = move && directionOf(move.from, move.to);
    if (move === undefined || before !== this.#lastDirection) return undefined;
    const sizeOf = (name: string) => settled.find((one) => one.name === name)?.maxBytes ?? 0;
    const max = Math.min(shrinkRatioMax * sizeOf(move.from), growthRatioMax * sizeOf(move.to));
    const bytes = roundBytes(Math.min(move.bytes, max));
    return bytes > 0 ? { ...move, bytes } : undefined;
  }

  /** Records a completed move. */
  recordMove({ from, to }: MemoryAdvice, now: Instant): void {
    const moves = (this.#cooldowns.get(directionOf(from, to))?.moves ?? 0) + 1;
    const until = after(now, pauseAfter(moves, cooldownMs));
    this.#cooldowns.set(directionOf(to, from), { until, moves });
    this.#lastDirection = undefined;
  }
}

function directionOf(from: string, to: string): string {
  return `${from} ${to}`;
}
