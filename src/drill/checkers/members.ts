// Detects lost and duplicated writes (invariants I10, I16). Each key is incremented once and read
// at the end: a missing key is a lost write if it was acknowledged, a value of 2 is a duplicate,
// and a key whose increment was rejected must not exist.

import { type Operation, operationText } from "../history/history.js";
import { isLossOf, type Loss } from "./async-writes.js";
import { demand } from "./violation.js";

/** The facts needed to check a member. */
export type MemberFacts = {
  /** When the member's shard started empty. */
  readonly coldStarts: readonly number[];
  /** Undefined if no loss is allowed, because the namespace is in-sync. */
  readonly losses: readonly Loss[] | undefined;
};

/** Checks all operations on one member: one add, even one that definitely failed, and any reads. */
export function checkMember(operations: readonly Operation[], facts: MemberFacts): void {
  const add = operations.find(({ action }) => action.f === "increment");
  for (const operation of operations) {
    const { answer, ending } = operation;
    if (ending !== "ok" || answer === undefined) continue;
    const isRead = operation.action.f === "get";
    demand(answer.value === undefined || answer.value === "1", "set", () => {
      return `${operationText(operation)}: a member is there ${answer.value} times`;
    });
    if (!isRead || add === undefined) continue;
    demand(answer.value === undefined || add.ending !== "fail", "set", () => {
      return `${operationText(operation)}: there is a member whose add failed (${add.error})`;
    });
    demand(answer.value !== undefined || !isLost(add, operation, facts), "set", () => {
      return `${operationText(operation)} lacks what ${operationText(add)} added`;
    });
  }
}

/** Whether a read that misses should have found the member. */
function isLost(add: Operation, read: Operation, { coldStarts, losses }: MemberFacts): boolean {
  const { answer, ending, endedAt, invokedAt } = add;
  if (ending !== "ok" || answer === undefined || endedAt >= read.invokedAt) return false;
  if (!read.linearizable) return false;
  if (coldStarts.some((at) => at >= invokedAt && at <= read.endedAt)) return false;
  const isRecorded = losses?.some(
    (loss) =>
      isLossOf(loss, add) &&
      loss.keptThrough < answer.version &&
      loss.toEpoch > answer.epoch &&
      loss.toEpoch <= (read.answer?.epoch ?? 0),
  );
  return isRecorded !== true;
}
