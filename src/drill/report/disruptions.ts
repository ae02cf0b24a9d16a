// Finds the periods of a drill in which requests failed or were slow. The SDK retries through a
// failover, so errors alone would hide most of them.

import type { Operation } from "../history/history.js";
import type { EventLine } from "./cluster-events.js";

export type Disruption = {
  readonly fromMs: number;
  untilMs: number;
  /** The number of failed operations, by error code. */
  readonly errors: Record<string, number>;
  /** The number of operations that succeeded after {@link slowMs} or more. */
  slow: number;
  longestMs: number;
  readonly events: EventLine[];
};

export const slowMs = 500;
/** Failures that are closer together form one period. */
const joinMs = 1000;
/** Events this close to a period are listed with it. */
const nearMs = 1000;

/** Returns the periods, and the events outside them. */
export function disruptionsIn(operations: readonly Operation[], events: readonly EventLine[]) {
  const disruptions: Disruption[] = [];
  for (const { ending, error, invokedAt, endedAt } of operations) {
    // The history has no end for an operation of unknown outcome.
    const tookMs = Number.isFinite(endedAt) ? Math.round(endedAt - invokedAt) : 0;
    if (ending === "ok" && tookMs < slowMs) continue;
    const fromMs = Math.round(invokedAt);
    let period = disruptions.at(-1);
    if (period === undefined || fromMs > period.untilMs + joinMs) {
      period = { fromMs, untilMs: fromMs, errors: {}, slow: 0, longestMs: 0, events: [] };
      disruptions.push(period);
    }
    period.untilMs = Math.max(period.untilMs, fromMs + tookMs);
    period.longestMs = Math.max(period.longestMs, tookMs);
    if (ending === "ok") period.slow++;
    else period.errors[error] = (period.errors[error] ?? 0) + 1;
  }
  const otherEvents: EventLine[] = [];
  for (const event of events) {
    const period = disruptions.find(
      ({ fromMs, untilMs }) => fromMs - nearMs <= event.at && event.at <= untilMs + nearMs,
    );
    (period?.events ?? otherEvents).push(event);
  }
  return { disruptions, otherEvents };
}
