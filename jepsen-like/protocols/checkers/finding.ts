// The input that all protocol checkers share, and their output.

import type { ProtocolRule } from "../../../src/drill/checkers/violation.js";
import { type Call, callText } from "../call.js";
import type { Namespace } from "../ports.js";

/** The permitted impact of a fault. Anything beyond it is a finding. */
export type Tolerance = {
  /**
   * For how long after the fault's start requests to nodes other than its victims may fail. With 0,
   * no request to any node may fail.
   */
  readonly errorsForMs: number;
  /** Whether all in-sync replicas of a shard may exit, so that only durable items survive. */
  readonly losesMemory?: boolean;
  /** Whether the fault damages the only journal, so that the latest durable writes are undone. */
  readonly revertsJournal?: boolean;
  /** Whether the fault rejects the loads in flight once, so that each may be repeated. */
  readonly endsLoads?: boolean;
  /** What `cachectl health` must mention while requests keep failing. */
  readonly cause: RegExp;
};

export type RoundFacts = Tolerance & {
  /** When the fault began and ended. */
  readonly from: number;
  readonly until: number;
  readonly victims: readonly string[];
  /** Namespaces that lost writes. The loss checker decides whether they may. */
  readonly damaged: ReadonlySet<Namespace>;
};

/** A rule, and the way in which it was broken. */
export type Check = `${ProtocolRule}/${string}`;

export type Finding = {
  readonly check: Check;
  readonly message: string;
  /** The calls that demonstrate the violation. */
  readonly history: readonly string[];
};

/** Whether a correct cluster can fail the check if its machine is too slow. */
export function dependsOnSpeed(check: Check): boolean {
  return /^recovery\/(?!crash)|^health\/|job-lost$|dropped-at-close$/.test(check);
}

const callsShown = 12;

export function finding(check: Check, message: string, calls: readonly Call[]): Finding {
  const shown = [...new Set(calls)].slice(-callsShown).sort((a, b) => a.id - b.id);
  return { check, message, history: shown.map(callText) };
}
