// Checks that operations on several keys are strictly serializable. Every write appends one entry
// to a key, so the length that a reply reports places its operation in that key's history.
//
// Only successful operations are ordered. One that failed may have taken effect in part, and the
// others may have seen that.

import { countCheck } from "../../../src/drill/checkers/violation.js";
import { type Call, errorOf, succeeded, wasRejected } from "../call.js";
import { type Finding, finding, type RoundFacts } from "./finding.js";

export type Operation = {
  /** The last one has its outcome. */
  readonly calls: readonly Call[];
  readonly last: Call;
  /** The entry that it appends to each of `written`. */
  readonly entry: string;
  readonly written: readonly string[];
  /** By key: the number of entries after its write, or half an entry more than it has read. */
  readonly positions: ReadonlyMap<string, number>;
};

/** Far longer than the queue for a key, and shorter than a hold lasts. */
const calmMsMax = 1000;

/** @param histories the final entries of each key */
export function checkIsolation(
  operations: readonly Operation[],
  histories: ReadonlyMap<string, readonly string[]>,
  facts: RoundFacts,
): Finding[] {
  countCheck("isolation");
  const findings = operations.flatMap((one) => [
    ...checkEffects(one, histories),
    ...checkProgress(one, facts),
  ]);
  const cycle = findCycle(operations.filter(hasRun));
  if (cycle === undefined) return findings;
  const text = "each of these operations precedes the next, and the last precedes the first";
  const calls = cycle.flatMap((one) => one.calls.filter(({ reply }) => reply !== "OK"));
  return [finding("isolation/cycle", text, calls), ...findings];
}

function hasRun({ last }: Operation): boolean {
  return succeeded(last) && last.reply !== null;
}

function checkEffects(
  operation: Operation,
  histories: ReadonlyMap<string, readonly string[]>,
): Finding[] {
  const { calls, last, entry, written, positions } = operation;
  const fail = (text: string): Finding[] => [finding("isolation/effect", text, calls)];
  if (Array.isArray(last.reply) && !succeeded(last))
    return fail("EXEC returned results, although a failure has interrupted it");
  for (const key of written) {
    const history = histories.get(key) ?? [];
    const count = history.filter((one) => one === entry).length;
    if (count > 1) return fail(`${key} was written twice`);
    if (count > 0 && (last.reply === null || wasRejected(last)))
      return fail(`a rejected operation has written ${key}`);
    if (hasRun(operation) && history[(positions.get(key) ?? 0) - 1] !== entry)
      return fail(`the write to ${key} is not where its reply placed it`);
  }
  return [];
}

function checkProgress({ calls, last }: Operation, { from, errorsForMs }: RoundFacts): Finding[] {
  if (Math.min(last.endedAt, from) - last.sentAt > calmMsMax)
    return [finding("isolation/deadlock", "an operation was stuck before the fault", calls)];
  if (errorsForMs > 0 || errorOf(last.reply) === undefined) return [];
  return [finding("isolation/needless-error", "an operation failed under a harmless fault", calls)];
}

function precedes(one: Operation, other: Operation): boolean {
  const [mine, theirs] = [one.last, other.last];
  if (mine.endedAt < theirs.sentAt) return true;
  if (mine.client === theirs.client && mine.id < theirs.id) return true;
  for (const [key, position] of one.positions) {
    if (position < (other.positions.get(key) ?? 0)) return true;
  }
  return false;
}

function findCycle(operations: readonly Operation[]): Operation[] | undefined {
  const finished = new Set<Operation>();
  const visit = (path: readonly Operation[], one: Operation): Operation[] | undefined => {
    // The shortest way back makes the best report.
    const back = path.findLastIndex((earlier) => precedes(one, earlier));
    if (back >= 0) return [...path.slice(back), one];
    for (const next of operations) {
      if (next === one || finished.has(next) || !precedes(one, next)) continue;
      const cycle = visit([...path, one], next);
      if (cycle !== undefined) return cycle;
    }
    finished.add(one);
    return undefined;
  };
  for (const one of operations) {
    const cycle = finished.has(one) ? undefined : visit([], one);
    if (cycle !== undefined) return cycle;
  }
  return undefined;
}
