// Recovery: a fault causes errors only for a bounded time, success rate and queueing delay return
// to normal under load, and an overloaded cluster still does useful work.

import { countCheck } from "../../../src/drill/checkers/violation.js";
import { type Call, succeeded } from "../call.js";
import { type Finding, finding, type RoundFacts } from "./finding.js";

/** The time from the return of all replicas until service must be normal. */
export const recoveryMsMax = 15_000;
/** Service is normal if all requests of such a window succeeded promptly. */
export const normalWindowMs = 1500;
/** A request that takes longer has waited in a queue. */
const promptMs = 1000;

function isPrompt(call: Call): boolean {
  return succeeded(call) && call.endedAt - call.sentAt <= promptMs;
}

/** Requests that arrive at a fixed rate. `inFlight` has the start times of unfinished ones. */
export type SteadyHistory = {
  readonly calls: readonly Call[];
  readonly inFlight: readonly number[];
};

export function isNormal({ calls, inFlight }: SteadyHistory, now: number): boolean {
  const recent = calls.filter(({ endedAt }) => endedAt >= now - normalWindowMs);
  const isQueued = inFlight.some((sentAt) => now - sentAt > promptMs);
  return recent.length > 0 && recent.every(isPrompt) && !isQueued;
}

export function checkRecovered(history: SteadyHistory, now: number): Finding[] {
  countCheck("recovery");
  if (isNormal(history, now)) return [];
  const bad = history.calls.filter((call) => !isPrompt(call)).slice(-4);
  const message = `requests still fail or are slow, and ${history.inFlight.length} are in flight`;
  return [finding("recovery/not-recovered", message, bad)];
}

export function checkErrors(
  calls: readonly Call[],
  facts: Pick<RoundFacts, "errorsForMs" | "from" | "until" | "victims">,
): Finding[] {
  const { errorsForMs, from, until, victims } = facts;
  const mustSucceed = ({ sentAt, node }: Call): boolean =>
    sentAt >= from + errorsForMs &&
    (errorsForMs === 0 || (sentAt < until && !victims.includes(node)));
  const bound = calls.filter(mustSucceed);
  return [...new Set(bound.map(({ namespace }) => namespace))].flatMap((namespace) => {
    countCheck("recovery");
    const ours = bound.filter((call) => call.namespace === namespace);
    const failed = ours.filter((call) => !succeeded(call));
    if (failed.length === 0) return [];
    const when = errorsForMs === 0 ? "although none may" : `more than ${errorsForMs} ms into it`;
    const message = `${failed.length} of ${ours.length} requests failed under the fault, ${when}`;
    return [finding(`recovery/errors-in-${namespace}`, message, failed.slice(0, 5))];
  });
}

/** Requests through a bottleneck, once the cluster has had time to adapt. */
export type Demand = {
  readonly calls: readonly Call[];
  readonly seconds: number;
  readonly offeredPerSecond: number;
  readonly capacityPerSecond: number;
};

export function checkGoodput(demand: Demand): Finding[] {
  countCheck("recovery");
  const { calls, seconds, offeredPerSecond, capacityPerSecond } = demand;
  const goodput = calls.filter(succeeded).length / seconds;
  if (goodput >= Math.min(offeredPerSecond, capacityPerSecond) / 2) return [];
  const message =
    `${goodput.toFixed(1)} of ${offeredPerSecond} requests a second succeed, ` +
    `with capacity for ${capacityPerSecond}`;
  const failed = calls.filter((call) => !succeeded(call));
  return [finding("recovery/goodput", message, failed.slice(0, 4))];
}
