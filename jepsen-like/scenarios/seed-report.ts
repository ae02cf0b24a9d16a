// The observers and the result of one simulated run, which random and directed scenarios share.

import type { Recording } from "../world/sim/recording.js";
import type { SeedAvailability } from "./availability.js";
import type { Coverage } from "./coverage.js";

/** The result of a run. */
export type SeedReport = {
  readonly seed: number;
  readonly failure: { readonly by: string; readonly message: string } | undefined;
  /** Equal in every run of the seed by the same code. */
  readonly traceHash: string;
  readonly virtualMs: number;
  readonly steps: number;
  readonly operations: number;
  readonly faults: Readonly<Record<string, number>>;
  readonly coverage: Coverage;
  /** How often each event happened during each long activity; see world/sim/overlaps.ts. */
  readonly overlaps?: Readonly<Record<string, number>>;
  readonly availability: SeedAvailability;
  /** The last events, and the last log lines of each node, as text. */
  readonly lastEvents: readonly string[];
};

/** Observers of a run. */
export type RunWatch = {
  /** Gets every event. */
  readonly print?: ((line: string) => void) | undefined;
  /** Filled with the data for a page about the run. */
  readonly recording?: Recording | undefined;
};
