// Decides from the outcomes of tasks whether a worker can use the origin of a namespace. One failed
// request proves nothing, and no further request may come, so a database is probed after a failure.
// It is not probed otherwise, since a serverless one may suspend when idle.

import { setTimeout as delay } from "node:timers/promises";
import type { NamespaceRules } from "../../sdk/map/namespace-rules.js";
import { describeDbError } from "../postgres/database.js";
import { deadlineSignal } from "../postgres/pooled-cancel.js";
import { isValueError } from "../postgres/server-errors.js";
import type { Access, Source } from "./sources/source.js";

/** Failures without a success between them, however far apart: a cache may load very rarely. */
type Streak = {
  readonly since: number;
  readonly lastAt: number;
  readonly longestGapMs: number;
  readonly count: number;
  readonly reason: string;
};

const probeIntervalMs = 1000;
const probeTimeoutMs = 5000;
/** A streak counts from this length and duration. */
const streakMin = { count: 3, ms: 5000 };
/** A failure is not overdue before this. Failed flushes are repeated sooner. */
const overdueMsMin = 12_000;

export class SourceHealth {
  readonly #source: Pick<Source, "probe">;
  readonly #signal: AbortSignal;
  readonly #streaks = new Map<Access, Streak>();
  #isProbing = false;
  #probeError: string | undefined;

  /** @param signal ends the probes */
  constructor(source: Pick<Source, "probe">, signal: AbortSignal) {
    this.#source = source;
    this.#signal = signal;
  }

  /** Why the origin cannot be used; undefined if it can, as far as is known. */
  problem(now: number): string | undefined {
    const lasting = [...this.#streaks.values()].find((streak) => isLasting(streak, now));
    return this.#probeError ?? lasting?.reason;
  }

  recordSuccess(access: Access): void {
    this.#streaks.delete(access);
  }

  recordFailure(access: Access, error: unknown, now: number): void {
    const {
      since = now,
      lastAt = now,
      longestGapMs = 0,
      count = 0,
    } = this.#streaks.get(access) ?? {};
    this.#streaks.set(access, {
      since,
      lastAt: now,
      longestGapMs: Math.max(longestGapMs, now - lastAt),
      count: count + 1,
      reason: describeDbError(error),
    });
    if (!this.#isProbing) void this.#probeUntilUsable();
  }

  async #probeUntilUsable(): Promise<void> {
    const signal = this.#signal;
    this.#isProbing = true;
    while (this.#source.probe !== undefined) {
      await delay(probeIntervalMs, undefined, { signal }).catch(() => undefined);
      if (signal.aborted) break;
      const hadFailed = this.#probeError !== undefined;
      const probe = this.#source.probe(deadlineSignal(probeTimeoutMs));
      this.#probeError = await probe.then(() => undefined, describeDbError);
      if (this.#probeError !== undefined) continue;
      // The outage explains the earlier failures.
      if (hadFailed) this.#streaks.clear();
      break;
    }
    this.#isProbing = false;
  }
}

function isLasting({ since, lastAt, longestGapMs, count }: Streak, now: number): boolean {
  if (count < streakMin.count || lastAt - since < streakMin.ms) return false;
  // Without further requests nothing shows a recovery, so it is assumed once a failure is overdue.
  return now - lastAt < Math.max(overdueMsMin, 2 * longestGapMs);
}

/** How the cluster uses the origin of a namespace. */
export function accessesOf({ origin }: Pick<NamespaceRules, "origin"> = {}): readonly Access[] {
  if (origin === undefined) return [];
  if (origin.writePolicy !== "cache") return ["read", "write"];
  return origin.readThrough ? ["read"] : [];
}

/** Whether the request's key or value is at fault. Such an error may also quote them. */
export function isRequestError(error: unknown): boolean {
  return error instanceof RangeError || error instanceof SyntaxError || isValueError(error);
}
