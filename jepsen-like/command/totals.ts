// Sums the results of all seeds, and lists the required events, such as failovers, that never
// occurred.

import { addCounts, type RunOutcome, sumOf } from "../../src/drill/report/verdict.js";
import type { FinishedJob } from "../pool/seed-pool.js";
import {
  addAvailability,
  noAvailability,
  type SeedAvailability,
} from "../scenarios/availability.js";
import { addCoverage, type Coverage } from "../scenarios/coverage.js";
import { faultNames } from "../scenarios/faults.js";
import { faultGaps } from "../scenarios/scenarios.js";
import { possibleOverlaps } from "../world/sim/overlaps.js";

export type Failure = {
  readonly seed: number;
  /** The invariant (PROTOCOL §10) or history checker that failed. */
  readonly invariant: string;
  readonly message: string;
  readonly replay: string;
};

/** In a swarm of at least this many seeds, every coverage event must occur at least once. */
const gateSeeds = 150;
/** The same for overlaps in the scenario `catch-up`, which then tries each about ten times. */
const overlapGateSeeds = 400;

/** The sums over all seeds of a run. */
export class Totals {
  readonly scenario: string;
  readonly failures: Failure[] = [];
  readonly faults: Record<string, number> = {};
  readonly checks: Record<string, number> = {};
  readonly overlaps: Record<string, number> = {};
  seeds = 0;
  coverage: Coverage | undefined;
  availability: SeedAvailability = noAvailability;
  virtualMs = 0;
  steps = 0;
  operations = 0;
  slowest = { seed: 0, milliseconds: 0 };
  readonly #began = performance.now();
  readonly #replay: (seed: number) => string;

  /** @param replay the command that replays a seed */
  constructor(scenario: string, replay: (seed: number) => string) {
    this.scenario = scenario;
    this.#replay = replay;
  }

  get seconds(): number {
    return (performance.now() - this.#began) / 1000;
  }

  /** Seeds per minute of real time. */
  get seedsPerMinute(): number {
    return Math.ceil((this.seeds / Math.max(this.seconds, 0.001)) * 60);
  }

  get outcome(): RunOutcome {
    const missing = this.missing();
    return {
      operations: this.operations,
      faults: sumOf(this.faults),
      checks: this.checks,
      failedBy: this.failures.map(({ invariant }) => invariant),
      gaps:
        missing.length === 0
          ? faultGaps(this.scenario, this.faults)
          : [`required events never occurred: ${missing.join(", ")}`],
    };
  }

  /** Adds the results of a seed. */
  add(report: FinishedJob): void {
    const { seed, failure, coverage, milliseconds } = report;
    this.seeds++;
    if (failure !== undefined) {
      const { by: invariant, message } = failure;
      this.failures.push({ seed, invariant, message, replay: this.#replay(seed) });
    }
    addCounts(this.faults, report.faults);
    addCounts(this.overlaps, report.overlaps ?? {});
    addCounts(this.checks, report.checks ?? {});
    this.coverage = this.coverage === undefined ? coverage : addCoverage(this.coverage, coverage);
    this.availability = addAvailability(this.availability, report.availability);
    this.virtualMs += report.virtualMs;
    this.steps += report.steps;
    this.operations += report.operations;
    if (milliseconds > this.slowest.milliseconds) this.slowest = { seed, milliseconds };
  }

  /**
   * The events, faults and overlaps that the run must reach but did not. Empty for a short run or a
   * narrow scenario.
   */
  missing(): readonly string[] {
    if (this.scenario === "catch-up" && this.seeds >= overlapGateSeeds) {
      return possibleOverlaps.map(({ name }) => name).filter((name) => !this.overlaps[name]);
    }
    if (this.scenario !== "swarm" || this.seeds < gateSeeds) return [];
    const keys = Object.entries(this.coverage ?? {}).filter(([, count]) => count === 0);
    const faults = faultNames.filter((name) => (this.faults[name] ?? 0) === 0);
    return [...keys.map(([key]) => key), ...faults];
  }
}

/** The command that replays a seed of a scenario. */
export function replayLine(scenario: string, seed: number, mutant = ""): string {
  if (mutant !== "")
    return `npm run chaos -- --mutant ${mutant} --scenario ${scenario} --seed ${seed} --trace`;
  const named = scenario === "swarm" ? "" : ` --scenario ${scenario}`;
  return `npm run chaos --${named} --seed ${seed} --trace`;
}
