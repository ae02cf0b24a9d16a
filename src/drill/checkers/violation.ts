// The error for a violated protocol invariant, and counters of the checks that ran.

/** The rules of the checkers in protocols/checkers. */
export type ProtocolRule =
  | "conservation"
  | "order"
  | "isolation"
  | "convergence"
  | "loss"
  | "recovery"
  | "health";

/** An invariant of PROTOCOL §10, or a checker of histories. */
export type InvariantName =
  | `I${number}`
  | ProtocolRule
  | "linearizability"
  | "version-order"
  | "counter"
  | "phantom"
  | "expiry"
  /** A damaged store was accepted, or a good one refused (R7). */
  | "corruption"
  /** Unique adds that were lost, duplicated, or never requested. */
  | "set"
  /** Asynchronous writes lost beyond the loss records. */
  | "async"
  /** Load leases: two callers at once, or a late fill that was stored. */
  | "load"
  /** Operators' commands against a sequential model, and watched maps. */
  | "admin"
  | "map-stream"
  /** Requests kept failing during a fault that the cluster should tolerate. */
  | "availability"
  /** An operation of the SDK outlived its deadline. */
  | "deadline"
  /** Work continues indefinitely while virtual time barely advances. */
  | "livelock"
  /** Tables outside the memory for items exceed their bounds. */
  | "tables"
  /** Memory, file descriptors or disk use keep rising in a soak test. */
  | "growth"
  /** A worker changed data that nobody asked it to change. */
  | "worker-safety"
  /** A worker's backlog did not drain. */
  | "worker-progress"
  /** A process exited without an injected fault. */
  | "crash";

/** Stops a run because a guarantee was violated. */
export class Violation extends Error {
  override readonly name = "Violation";
  readonly invariant: InvariantName;
  /** The message without the invariant's name. */
  readonly detail: string;

  constructor(invariant: InvariantName, message: string) {
    super(`${invariant}: ${message}`);
    this.invariant = invariant;
    this.detail = message;
  }
}

/** How often each invariant was evaluated. */
export type CheckCounts = Partial<Record<InvariantName, number>>;

let checks: CheckCounts = {};

/** Counts an evaluation that does not go through {@link demand}. */
export function countCheck(invariant: InvariantName): void {
  checks[invariant] = (checks[invariant] ?? 0) + 1;
}

/** The evaluations in this process since the previous call. */
export function takeCheckCounts(): CheckCounts {
  const taken = checks;
  checks = {};
  return taken;
}

/** Stops the run unless `condition` holds. */
export function demand(
  condition: boolean,
  invariant: InvariantName,
  message: () => string,
): asserts condition {
  countCheck(invariant);
  if (!condition) throw new Violation(invariant, message());
}
