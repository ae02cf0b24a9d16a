// Checks availability while a fault continues, whereas `liveness.ts` checks it after healing. It
// applies if a quorum and the required replicas remain, and needs steady requests of every kind.

import { demand } from "../../src/drill/checkers/violation.js";

/** One attempt of a request. Times are in milliseconds since the fault began. */
export type TimedRequest = {
  /** Such as "deletes in shard 1". */
  readonly kind: string;
  readonly sentAt: number;
  readonly tookMs: number;
  readonly error: string | undefined;
};

/** Below the in-sync timeout, so that a replica that keeps rejoining and stalling is noticed. */
const latencyMsMax = 400;

/** Demands that every request sent `boundMs` or more into the fault has succeeded promptly. */
export function checkAvailability(requests: readonly TimedRequest[], boundMs: number): void {
  demand(requests.length > 0, "availability", () => "no requests were sent during the fault");
  for (const kind of new Set(requests.map((one) => one.kind))) {
    const due = requests.filter((one) => one.kind === kind && one.sentAt >= boundMs);
    demand(due.length > 0, "availability", () => `no ${kind} were sent after ${boundMs} ms`);
    const bad = due.filter(({ error, tookMs }) => error !== undefined || tookMs > latencyMsMax);
    const last = bad.at(-1);
    demand(last === undefined, "availability", () => {
      const outcome = last?.error ?? `${last?.tookMs.toFixed()} ms`;
      const when = `the last ${last?.sentAt.toFixed()} ms into the fault (${outcome})`;
      return `${bad.length} of ${due.length} ${kind} failed or stalled, ${when}`;
    });
  }
}
