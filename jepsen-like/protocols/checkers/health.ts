// Truthful health: while requests keep failing, `cachectl health` fails and names the cause, and a
// node does not claim to have loaded data that it cannot serve yet.

import { countCheck } from "../../../src/drill/checkers/violation.js";
import { type Call, errorOf, succeeded } from "../call.js";
import { type Finding, finding, type RoundFacts } from "./finding.js";

export type HealthSample = {
  readonly sentAt: number;
  readonly endedAt: number;
  readonly isHealthy: boolean;
  readonly summary: string;
};

/** How long the cluster may take to notice. */
const detectionMs = 6000;
/** Requests keep failing if one that fails is sent in each such interval. */
const intervalMs = 2000;
/** After a node has returned, the SDK may fail calls for this long without dialing it. */
const reconnectMs = 2000;

export function checkHealth(
  samples: readonly HealthSample[],
  calls: readonly Call[],
  { cause, until }: Pick<RoundFacts, "cause" | "until">,
): Finding[] {
  const failed = calls.filter((call) => !succeeded(call));
  const withoutSdk = failed.filter(({ protocol }) => protocol !== "grpc" && protocol !== "session");
  const failureFrom = (start: number, among = failed): Call | undefined =>
    among.find(({ sentAt }) => sentAt >= start && sentAt < start + intervalMs);
  return samples.flatMap(({ sentAt, endedAt, isHealthy, summary }) => {
    countCheck("health");
    const failures = [failureFrom(endedAt, withoutSdk) ?? failureFrom(endedAt + reconnectMs)];
    for (let at = sentAt - detectionMs; at < endedAt; at += intervalMs) {
      failures.push(failureFrom(at));
    }
    if (!failures.every((call) => call !== undefined)) return [];
    // Errors after the end of the fault may have a different cause.
    if (!isHealthy && (endedAt > until || cause.test(summary))) return [];
    const check = isHealthy ? "health/healthy-while-failing" : "health/cause-not-named";
    const message = `at ${(sentAt / 1000).toFixed(3)} cachectl health said "${summary}"`;
    return [finding(check, message, failures)];
  });
}

/** @param read was sent after the reply to `info`, to a node that has no peers to wait for */
export function checkReadiness(info: Call, read: Call): Finding[] {
  countCheck("health");
  const isReady = /^loading:0/m.test(String(info.reply));
  const isLoading = /^(?:NOREPLICAS|CLUSTERDOWN|LOADING)/.test(errorOf(read.reply) ?? "");
  if (!isReady || !isLoading) return [];
  return [finding("health/ready-while-loading", "INFO reported loading:0 too early", [info, read])];
}
