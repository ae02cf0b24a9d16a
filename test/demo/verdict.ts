// The outcomes of a demo and their exit codes. Only a missed speed target may pass in CI.

export const exitCodes = {
  ok: 0,
  /** A lost write, a wrong read, or an exception. */
  incorrect: 1,
  /** PostgreSQL or Redis is not installed. */
  skipped: 3,
  missedTarget: 4,
  /** Requests failed or were repeated, which an overloaded machine can cause. */
  disrupted: 5,
} as const;

export type Findings = {
  readonly isCorrect: boolean;
  readonly isDisrupted?: boolean;
  readonly meetsTargets?: boolean;
};

/** Returns the exit code and message of the most severe finding. */
export function verdictOf({ isCorrect, isDisrupted = false, meetsTargets = true }: Findings): {
  readonly code: number;
  readonly text: string;
} {
  if (!isCorrect) return { code: exitCodes.incorrect, text: "data was lost or wrong\n" };
  if (isDisrupted) return { code: exitCodes.disrupted, text: "requests were disrupted\n" };
  if (!meetsTargets) return { code: exitCodes.missedTarget, text: "a target was missed\n" };
  return { code: exitCodes.ok, text: "all targets are met\n" };
}

/** @param code null if the demo was killed */
export function passes(code: number | null, { maySkip }: { readonly maySkip: boolean }): boolean {
  if (code === exitCodes.skipped) return maySkip;
  return code === exitCodes.ok || code === exitCodes.missedTarget;
}
