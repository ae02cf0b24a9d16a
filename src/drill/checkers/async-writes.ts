// Checks asynchronously replicated writes against the clients' history (invariant I20). Under one
// primary they must be linearizable. A failover may lose an acknowledged one, but only if the
// cluster's data loss record covers it.

import { utf8 } from "../../base/bytes.js";
import type { SlotRange } from "../../model/shard-map.js";
import { slotOf } from "../../model/slot.js";
import { type Operation, operationText } from "../history/history.js";
import { checkLinearizable, type Model } from "./linearizability.js";
import { type KeyEvent, lastAttemptAt, mayRepeat, timedEvents } from "./object-models.js";
import { countCheck, demand, Violation } from "./violation.js";

/** The relevant fields of a loss record. */
export type Loss = {
  readonly shard: number;
  readonly toEpoch: number;
  /** The last sequence that the new epoch kept. */
  readonly keptThrough: number;
  /** The shard's slots at the time. If absent, the slots of a shard id never change. */
  readonly slots?: SlotRange | undefined;
  /** Namespaces that lost nothing. */
  readonly kept?: readonly string[];
};

/** Whether a loss record applies to the shard that owned an operation's key. */
export function isLossOf(
  { shard, slots, kept }: Loss,
  { namespace, key, answer }: Operation,
): boolean {
  if (kept?.includes(namespace)) return false;
  if (slots === undefined) return shard === answer?.shard;
  const slot = slotOf(utf8(key));
  return slots.lo <= slot && slot <= slots.hi;
}

/** A record that was acknowledged or read, and the operation that observed it. */
type Mark = {
  readonly operation: Operation;
  readonly epoch: number;
  readonly sequence: number;
};

/**
 * Checks that every read shows all writes acknowledged before it began, except for those that an
 * intervening loss record covers. For one key that is never evicted and does not expire.
 */
export function checkAsyncLosses(operations: readonly Operation[], losses: readonly Loss[]): void {
  const writes = operations.flatMap((operation) => writeMark(operation) ?? []);
  const deletes = operations.filter(({ action }) => action.f === "delete");
  const unknowns = operations.filter(
    ({ action, ending }) => action.f !== "get" && ending === "info",
  );
  for (const operation of operations) {
    const read = readMark(operation);
    if (read === undefined) continue;
    for (const write of writes) {
      if (write.operation.endedAt >= operation.invokedAt || write.sequence <= read.sequence)
        continue;
      // A miss shows no version. Any delete that is not definitely older explains it, and so does
      // any loss of the key, since the new primary then drops the rest (§6.6).
      if (read.sequence === 0) {
        if (mayHaveDeleted(deletes, write, read)) continue;
        if (unknowns.some((one) => one.invokedAt < read.operation.endedAt)) continue;
        if (writes.some((other) => isCoveredByLoss(other, read, losses))) continue;
      }
      demand(isCoveredByLoss(write, read, losses), "async", () => {
        const lost = operationText(write.operation);
        return `${operationText(operation)} lacks ${lost}, and no loss record between says so`;
      });
    }
  }
}

function mayHaveDeleted(deletes: readonly Operation[], write: Mark, read: Mark): boolean {
  if (write.operation.action.f === "delete") return true;
  return deletes.some((one) => {
    const isOlder = one.endedAt < write.operation.invokedAt && !mayRepeat(one);
    return !isOlder && one.invokedAt <= read.operation.endedAt;
  });
}

function isCoveredByLoss(write: Mark, read: Mark, losses: readonly Loss[]): boolean {
  return losses.some(
    (loss) =>
      loss.keptThrough < write.sequence &&
      loss.toEpoch > write.epoch &&
      loss.toEpoch <= read.epoch &&
      isLossOf(loss, write.operation),
  );
}

function writeMark(operation: Operation): Mark | undefined {
  const { action, answer, ending } = operation;
  if (ending !== "ok" || answer === undefined || action.f === "get") return undefined;
  if (answer.stored === false) return undefined;
  const { epoch } = answer;
  const sequence = action.f === "delete" ? answer.sequence : answer.version;
  return sequence === 0 ? undefined : { operation, epoch, sequence };
}

function readMark(operation: Operation): Mark | undefined {
  const { action, answer, ending, linearizable } = operation;
  if (ending !== "ok" || answer === undefined) return undefined;
  if (action.f !== "get" || !linearizable) return undefined;
  return { operation, epoch: answer.epoch, sequence: answer.version };
}

/** The state of a key of which nothing is known yet. */
const unknownState = "?";

/**
 * Checks one key epoch by epoch. Its state at the beginning of an epoch is unknown; operations that
 * ended in another epoch, or of unknown outcome, may have taken effect in this one. For each
 * earlier loss the key may be dropped once: a deposed primary returned and reported it as lost.
 * @param pausedMs how long an attempt may have waited at a process that paused
 */
export function checkEpochs(
  operations: readonly Operation[],
  model: Model<string, KeyEvent>,
  losses: readonly Loss[],
  pausedMs = 0,
): void {
  const succeeded = operations.filter(
    ({ ending, action, linearizable }) => ending === "ok" && (action.f !== "get" || linearizable),
  );
  const epochs = new Map<number, Operation[]>();
  for (const operation of succeeded) {
    const epoch = operation.answer?.epoch ?? 0;
    const existing = epochs.get(epoch);
    if (existing === undefined) epochs.set(epoch, [operation]);
    else existing.push(operation);
  }
  for (const [epoch, inEpoch] of epochs) {
    if (inEpoch.length < 2) continue;
    const begin = Math.min(...inEpoch.map(({ invokedAt }) => invokedAt));
    const end = Math.max(...inEpoch.map(({ endedAt }) => endedAt));
    const possible = operations.filter((operation) => {
      const { action, answer, invokedAt, endedAt, ending } = operation;
      if (action.f === "get" || (ending === "ok" && answer?.epoch === epoch)) return false;
      const until = Math.max(endedAt, lastAttemptAt(operation, pausedMs));
      return invokedAt <= end && until >= begin;
    });
    const [first] = inEpoch;
    const drops = losses.filter((loss) => first && loss.toEpoch <= epoch && isLossOf(loss, first));
    const events = timedEvents(
      [...inEpoch, ...possible.map(asUnknown)],
      drops.map(() => begin),
    );
    countCheck("async");
    const verdict = checkLinearizable(withUnknownStart(model), events);
    if (verdict.kind === "linearizable") continue;
    const lines = inEpoch.slice(0, 50).map(operationText).join("\n");
    throw new Violation("async", `epoch ${epoch} is ${verdict.kind}:\n${lines}`);
  }
}

function asUnknown(operation: Operation): Operation {
  const never = Number.POSITIVE_INFINITY;
  return { ...operation, ending: "info", answer: undefined, endedAt: never };
}

/** The model, starting in an unknown state. */
function withUnknownStart(model: Model<string, KeyEvent>): Model<string, KeyEvent> {
  return {
    initial: unknownState,
    text: model.text,
    isRead: model.isRead,
    isBlind: model.isBlind,
    name: model.name,
    step: (state, event) => (state === unknownState ? firstKnown(event) : model.step(state, event)),
  };
}

/** The state after an operation on a key of unknown state. */
function firstKnown({ action, answer, ending }: KeyEvent): string {
  const isOk = ending === "ok";
  switch (action.f) {
    case "get":
    case "increment":
      return isOk ? (answer?.value ?? "") : unknownState;
    case "set":
      return action.value;
    case "add":
    case "cas":
      return isOk && answer?.stored === true ? action.value : unknownState;
    case "delete":
      return "";
    case "invalidate":
    case "flush":
      return unknownState;
  }
}
