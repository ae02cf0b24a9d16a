// Checks the reads of a counter that only grows: a read shows at least every increment acknowledged
// before it began, and at most every one that may have taken effect by its end (invariants I10,
// I16).

import { type Operation, operationText } from "../history/history.js";
import { demand } from "./violation.js";

/** A point at which the sum of requested or acknowledged increments grew. */
type Growth = { readonly at: number; readonly sum: number };

/**
 * Checks one counter; every delta is above 0.
 * @param coldStarts the shard's cold start times; given only if no acknowledged write may otherwise
 * be lost
 */
export function checkCounterBounds(
  operations: readonly Operation[],
  coldStarts: readonly number[] | undefined,
): void {
  const increments = operations.filter(({ action }) => action.f === "increment");
  // Clients never delete counters, but history files represent a cold start as a delete.
  const deletes = operations.flatMap(({ action, invokedAt }) =>
    action.f === "delete" ? [invokedAt] : [],
  );
  const requested = growth(increments, ({ invokedAt }) => invokedAt);
  const acked = growth(
    increments.filter(({ ending }) => ending === "ok"),
    ({ endedAt }) => endedAt,
  );
  for (const operation of operations) {
    const { ending, answer, linearizable, action, invokedAt, endedAt } = operation;
    if (ending !== "ok" || answer === undefined) continue;
    const observed = Number(answer.value ?? 0);
    const upper = sumAt(requested, endedAt, true);
    demand(observed <= upper, "counter", () => {
      return `${operationText(operation)} shows more than the ${upper} ever asked for`;
    });
    const counts = action.f === "increment" || (action.f === "get" && linearizable);
    if (coldStarts === undefined || !counts) continue;
    if (coldStarts.some((at) => at <= endedAt) || deletes.some((at) => at <= endedAt)) continue;
    const own = action.f === "increment" ? action.delta : 0;
    const lower = sumAt(acked, invokedAt, false) + own;
    demand(observed >= lower, "counter", () => {
      return `${operationText(operation)} shows less than the ${lower} acknowledged before`;
    });
  }
}

function growth(increments: readonly Operation[], at: (one: Operation) => number): Growth[] {
  const sorted = [...increments].sort((a, b) => at(a) - at(b));
  let sum = 0;
  return sorted.map((one) => {
    sum += one.action.f === "increment" ? one.action.delta : 0;
    return { at: at(one), sum };
  });
}

/** The sum before a time, or including that time. */
function sumAt(steps: readonly Growth[], time: number, including: boolean): number {
  let low = 0;
  let high = steps.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const at = steps[middle]?.at ?? 0;
    if (at < time || (including && at === time)) low = middle + 1;
    else high = middle;
  }
  return steps[low - 1]?.sum ?? 0;
}
