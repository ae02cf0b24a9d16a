// Decides from repeated rounds whether an expected failure has disappeared, or a new one appeared.

import { failureText, type ProtocolFailure } from "../../jepsen-like/command/protocol-failures.js";
import { type ExpectedFailure, explains } from "../../jepsen-like/expected-failures.js";
import { dependsOnSpeed } from "../../jepsen-like/protocols/checkers/finding.js";
import type { FaultName } from "../../jepsen-like/scenarios/live/protocols/plan.js";

/** A reproducer that works in two of three rounds misses this often once in 60,000 runs. */
export const missesMax = 10;
/** A new failure counts once it has occurred in this many rounds of its fault in a row. */
export const repeatsMax = 3;

export class WitnessTally {
  rounds = 0;
  readonly #misses: Map<ExpectedFailure, number>;
  #suspects: { readonly failure: ProtocolFailure; readonly repeats: number }[] = [];

  constructor(entries: readonly ExpectedFailure[]) {
    this.#misses = new Map(entries.map((entry) => [entry, 0]));
  }

  add(fault: FaultName, failures: readonly ProtocolFailure[]): void {
    this.rounds++;
    for (const [entry, misses] of this.#misses) {
      if (failures.some(({ check }) => explains(entry, check, fault))) this.#misses.delete(entry);
      else if (entry.witness[1] === fault) this.#misses.set(entry, misses + 1);
    }
    const earlier = this.#suspects.filter(({ failure }) => failure.fault === fault);
    this.#suspects = this.#suspects.filter((suspect) => !earlier.includes(suspect));
    for (const failure of failures) {
      if (failure.status !== "new" || dependsOnSpeed(failure.check)) continue;
      const before = earlier.find((suspect) => suspect.failure.check === failure.check);
      this.#suspects.push({ failure, repeats: (before?.repeats ?? 0) + 1 });
    }
  }

  /** The faults that need another round. */
  undecided(): FaultName[] {
    if (this.problems().length > 0) return [];
    const witnesses = [...this.#misses.keys()].map(({ witness }) => witness[1]);
    return [...new Set([...witnesses, ...this.#suspects.map(({ failure }) => failure.fault)])];
  }

  problems(): string[] {
    const fixed = [...this.#misses].filter(([, misses]) => misses >= missesMax);
    const confirmed = this.#suspects.filter(({ repeats }) => repeats >= repeatsMax);
    return [
      ...fixed.map(([{ bug }]) => `"${bug}" no longer occurs: delete it from expected-failures.ts`),
      ...confirmed.map(({ failure }) => failureText(failure)),
    ];
  }
}
