// Checks that a linearizable read that starts after an acknowledged invalidation never returns an
// invalidated value, even across failovers (invariant I23). It compares real time, and for tags
// also sequence numbers.

import { utf8 } from "../../base/bytes.js";
import { slotOf } from "../../model/slot.js";
import { type History, type Operation, operationText, type Result } from "../history/history.js";
import { demand } from "./violation.js";

/** Checks the reads of a namespace whose values begin with their tag: `red:17`. */
export function checkInvalidations(history: History, namespace: string): void {
  const operations = history.operations.filter((one) => one.namespace === namespace);
  const writes = new Map<string, Operation>();
  for (const write of operations)
    if ("value" in write.action) writes.set(write.action.value, write);
  const invalidations = operations.filter(
    ({ action, ending }) => ending === "ok" && (action.f === "invalidate" || action.f === "flush"),
  );
  for (const read of operations) {
    const { action, ending, answer, linearizable } = read;
    if (action.f !== "get" || ending !== "ok" || !linearizable) continue;
    if (answer?.value === undefined) continue;
    const write = writes.get(answer.value);
    for (const invalidation of invalidations) {
      if (invalidation.endedAt >= read.invokedAt) continue;
      demand(!isInvalidated(read.key, answer, write, invalidation), "I23", () => {
        return `${operationText(read)} was invalidated by ${operationText(invalidation)}`;
      });
    }
  }
}

/** Whether a value that was read should have been gone after the invalidation. */
export function isInvalidated(
  key: string,
  answer: Result,
  write: Operation | undefined,
  invalidation: Operation,
): boolean {
  if (answer.value === undefined) return false;
  const isBefore = write?.ending === "ok" && write.endedAt < invalidation.invokedAt;
  // After a cold start a late attempt of the write may take effect again.
  const isEarlier = isBefore && (write.answer?.version ?? 0) === answer.version;
  if (invalidation.action.f === "flush") return isEarlier;
  if (invalidation.action.f !== "invalidate") return false;
  const { tag } = invalidation.action;
  if (tag !== "" && tag !== answer.value.split(":")[0]) return false;
  // By slot: the key's shard may have been split since.
  const slot = slotOf(utf8(key));
  const part = invalidation.answer?.parts?.find(({ shard, slots }) =>
    slots === undefined ? shard === answer.shard : slots.lo <= slot && slot <= slots.hi,
  );
  // A shard that wrongly skips the tag reports a sequence before the write.
  return part !== undefined && (isEarlier || answer.version <= part.sequence);
}
