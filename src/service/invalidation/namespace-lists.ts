// Helpers for an invalidation of tags in several namespaces at once.

import { limits } from "../../model/limits.js";
import type { ReceiptPart } from "./receipt-part.js";

/** Runs `start` for a bounded number of items at a time. `done` gets the results in order. */
export function forEachNamespace<Item, Result>(
  items: readonly Item[],
  start: (item: Item, end: (result: Result) => void) => void,
  done: (results: readonly Result[]) => void,
): void {
  const results = new Array<Result>(items.length);
  let started = 0;
  let ended = 0;
  let isStarting = false;
  const startMore = (): void => {
    // Items that end synchronously must not nest their successors on the stack.
    if (isStarting) return;
    isStarting = true;
    while (started < items.length && started - ended < limits.invalidateConcurrency) {
      const at = started++;
      start(items[at] as Item, (result) => {
        results[at] = result;
        if (++ended === items.length) done(results);
        else startMore();
      });
    }
    isStarting = false;
  };
  startMore();
}

/** Whether a shard failed. A namespace that does not exist has nothing to invalidate. */
export function hasFailed(parts: readonly ReceiptPart[]): boolean {
  return parts.some(({ error }) => error !== undefined && error.code !== "UNKNOWN_NAMESPACE");
}

/** The last part of each shard and epoch, which covers the earlier ones, and one that failed. */
export function latestParts(parts: readonly ReceiptPart[]): ReceiptPart[] {
  const latest = new Map<string, ReceiptPart>();
  for (const part of parts) {
    const name = `${part.slots.lo} ${part.slots.hi} ${part.epoch} ${part.error === undefined}`;
    if (part.sequence >= (latest.get(name)?.sequence ?? 0)) latest.set(name, part);
  }
  return [...latest.values()];
}
