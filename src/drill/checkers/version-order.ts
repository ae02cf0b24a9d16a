// Checks that the item versions in responses increase in real-time order, wherever the consistency
// model promises that. It is fast enough to cover every operation that has a version.

import type { Operation } from "../history/history.js";
import { operationText } from "../history/history.js";

/** A response whose version contradicts real-time order. */
export type OrderViolation = { readonly message: string };

type Effect = {
  readonly operation: Operation;
  readonly sequence: number;
  readonly isWrite: boolean;
};

/**
 * Checks the ok operations on one key: everything acknowledged or seen before an operation began is
 * at or below the version that it saw or wrote. `group` names the span within which this holds (the
 * whole history for in-sync keys, an epoch for asynchronous ones).
 */
export function checkVersionOrder(
  operations: readonly Operation[],
  group: (operation: Operation) => string,
): OrderViolation | undefined {
  const groups = new Map<string, Effect[]>();
  for (const operation of operations) {
    const effect = effectOf(operation);
    if (effect === undefined) continue;
    const name = group(operation);
    const existing = groups.get(name);
    if (existing === undefined) groups.set(name, [effect]);
    else existing.push(effect);
  }
  for (const effects of groups.values()) {
    const violation = checkGroup(effects);
    if (violation !== undefined) return violation;
  }
  return undefined;
}

function checkGroup(effects: readonly Effect[]): OrderViolation | undefined {
  const begins = [...effects].sort((a, b) => a.operation.invokedAt - b.operation.invokedAt);
  const ends = [...effects].sort((a, b) => a.operation.endedAt - b.operation.endedAt);
  let next = 0;
  let highest: Effect | undefined;
  for (const effect of begins) {
    for (let done = ends[next]; done !== undefined; done = ends[next]) {
      if (done.operation.endedAt >= effect.operation.invokedAt) break;
      if (highest === undefined || done.sequence > highest.sequence) highest = done;
      next++;
    }
    if (highest === undefined) continue;
    const tooLow = effect.isWrite
      ? effect.sequence <= highest.sequence
      : effect.sequence < highest.sequence;
    if (!tooLow) continue;
    const seen = operationText(highest.operation);
    return { message: `${operationText(effect.operation)} is older than ${seen}, which had ended` };
  }
  return undefined;
}

/** The version that a successful operation read or wrote, if any. */
function effectOf(operation: Operation): Effect | undefined {
  const { action, answer, ending, linearizable } = operation;
  if (ending !== "ok" || answer === undefined) return undefined;
  switch (action.f) {
    case "get":
      // A miss shows no version; the search decides which deletes explain it.
      if (!linearizable || answer.version === 0) return undefined;
      return { operation, sequence: answer.version, isWrite: false };
    case "set":
    case "increment":
      return writeEffect(operation, answer.version);
    case "add":
    case "cas":
      if (answer.stored !== true) return undefined;
      return writeEffect(operation, answer.version);
    case "delete":
      return { operation, sequence: answer.sequence, isWrite: true };
    case "invalidate":
    case "flush":
      return undefined;
  }
}

/** The version of a write is in its record, even if a retry only found the outcome. */
function writeEffect(operation: Operation, version: number): Effect {
  return { operation, sequence: version, isWrite: true };
}
