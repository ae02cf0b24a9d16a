// Decides whether a run has passed, and says so in words. The exit code, the terminal and the HTML
// report share this, so they cannot disagree.

import { guarantees, labelOf } from "../checkers/guarantees.js";

type Counts = Readonly<Partial<Record<string, number>>>;

/** What a run did and found. */
export type RunOutcome = {
  readonly operations: number;
  readonly faults: number;
  /** How often each guarantee was evaluated. */
  readonly checks: Counts;
  /** The invariant, checker or error of each failure. */
  readonly failedBy: readonly string[];
  /** Reasons why the run proves nothing, even without a failure. */
  readonly gaps?: readonly string[];
};

export function hasPassed(outcome: RunOutcome): boolean {
  return outcome.failedBy.length + gapsOf(outcome).length === 0;
}

export function verdictText(outcome: RunOutcome): string {
  const { operations, faults, checks, failedBy } = outcome;
  const work = [
    ...(faults === 0 ? [] : [`${counted(faults, "fault")} injected`]),
    `${counted(operations, "operation")} ${failedBy.length === 0 ? "checked" : "recorded"}`,
  ].join(", ");
  if (failedBy.length > 0) {
    const causes = [...new Set(failedBy)].map((id) => {
      return guarantees.has(id) ? `violation of ${labelOf(id)}` : `unexpected error (${id})`;
    });
    return `Failed: ${causes.join(", ")}; ${work}`;
  }
  if (!hasPassed(outcome)) return `Failed: ${gapsOf(outcome).join("; ")}`;
  const verified = counted(Object.keys(checks).length, "guarantee");
  return `Passed: ${work}, ${verified} verified, no failures`;
}

function gapsOf({ operations, checks, gaps = [] }: RunOutcome): readonly string[] {
  return operations === 0 || sumOf(checks) === 0 ? ["no operations checked", ...gaps] : gaps;
}

/** The outcome of several runs. It passes only if each of them does. */
export function combineOutcomes(outcomes: readonly RunOutcome[]): RunOutcome {
  const checks: Record<string, number> = {};
  for (const outcome of outcomes) addCounts(checks, outcome.checks);
  return {
    operations: outcomes.reduce((sum, { operations }) => sum + operations, 0),
    faults: outcomes.reduce((sum, { faults }) => sum + faults, 0),
    checks,
    failedBy: outcomes.flatMap(({ failedBy }) => failedBy),
    gaps: outcomes.flatMap(gapsOf),
  };
}

type GuaranteeResult = {
  readonly label: string;
  readonly statement: string;
  /** 0 if the run did not evaluate it. */
  readonly count: number;
  readonly result: "held" | "VIOLATED";
};

export function guaranteeResults({ checks, failedBy }: RunOutcome): GuaranteeResult[] {
  return [...guarantees].map(([id, statement]) => {
    const violations = failedBy.filter((one) => one === id).length;
    const count = Math.max(checks[id] ?? 0, violations);
    return { label: labelOf(id), statement, count, result: violations > 0 ? "VIOLATED" : "held" };
  });
}

export function addCounts(sums: Record<string, number>, counts: Counts): void {
  for (const [name, count = 0] of Object.entries(counts)) sums[name] = (sums[name] ?? 0) + count;
}

export function sumOf(counts: Counts): number {
  return Object.values(counts).reduce((sum: number, count = 0) => sum + count, 0);
}

/** "1 seed" or "1,200 seeds". */
export function counted(count: number, noun: string): string {
  return `${count.toLocaleString("en-US")} ${noun}${count === 1 ? "" : "s"}`;
}
