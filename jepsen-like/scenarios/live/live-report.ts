// The results of a fault test against real processes, for the command line and for the report page.

import type { RunEvent } from "../../../src/drill/history/run-events.js";
import type { Availability } from "./availability.js";

/** A violated guarantee. */
export type LiveFailure = {
  readonly seed: number;
  /** The invariant or the checker that found it. */
  readonly invariant: string;
  readonly message: string;
  readonly replay: string;
};

export type LiveReport = {
  readonly world: "live";
  readonly scenario: string;
  /** One: a live run has one seed, which decides nemeses, victims and operations. */
  readonly seeds: 1;
  readonly seed: number;
  readonly failures: readonly LiveFailure[];
  readonly seedsPerMinute: number;
  /** Nemeses that took place. */
  readonly faults: Readonly<Record<string, number>>;
  /** Changes of the control plane, by kind and result. */
  readonly changes: Readonly<Record<string, number>>;
  /** Nemeses that were skipped, and why: `name: why` → count. */
  readonly skipped: Readonly<Record<string, number>>;
  readonly indeterminate: Readonly<Record<string, number>>;
  readonly coverage: Readonly<Record<string, number>>;
  readonly availability: Availability;
  readonly operations: { readonly ok: number; readonly fail: number; readonly info: number };
  readonly seconds: number;
  readonly events: readonly RunEvent[];
};

export type LiveOptions = {
  /** Whether the run continues past its duration until each nemesis has had its turn. */
  readonly completesRound?: boolean;
  readonly scenario: string;
  /** How long nemeses run; boot, final reads and checking take extra time. */
  readonly seconds: number;
  readonly seed: number;
  /** The first of the ports that the run may use. Defaults to the suite's range. */
  readonly basePort?: number | undefined;
  /** File for the history as JSON lines; the cluster's events are written beside it. */
  readonly history?: string | undefined;
  /** Receives a log line for every event. */
  readonly log: (line: string) => void;
};

/** The run itself failed: a defect of the suite or of its machine, and no verdict. */
export class HarnessFailure extends Error {
  override readonly name = "HarnessFailure";
}
