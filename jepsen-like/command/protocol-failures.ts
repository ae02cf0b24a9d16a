// Classifies the findings of a round as new, expected or inconclusive, and formats them.

import { guarantees } from "../../src/drill/checkers/guarantees.js";
import { expectedFailures, explains } from "../expected-failures.js";
import { dependsOnSpeed, type Finding } from "../protocols/checkers/finding.js";
import type { RoundReport } from "../scenarios/live/protocols/protocol-run.js";

export type ProtocolFailure = Finding &
  Pick<RoundReport, "seed" | "fault" | "injected"> & {
    readonly invariant: string;
    readonly replay: string;
    /** Inconclusive: a time bound was missed on a saturated machine. */
    readonly status: "new" | "expected" | "inconclusive";
    /** The known bug that explains it. */
    readonly bug: string | undefined;
  };

export function failuresOf(round: RoundReport): ProtocolFailure[] {
  const { seed, fault, injected, wasSaturated, findings } = round;
  const replay = `npm run chaos -- --scenario protocols --seed ${seed} --faults ${fault}`;
  return findings.map((finding) => {
    const [invariant = ""] = finding.check.split("/");
    const bug = expectedFailures.find((entry) => explains(entry, finding.check, fault))?.bug;
    const unexplained = wasSaturated && dependsOnSpeed(finding.check) ? "inconclusive" : "new";
    const status = bug === undefined ? unexplained : "expected";
    return { seed, fault, injected, invariant, ...finding, replay, status, bug };
  });
}

export function failureText(failure: ProtocolFailure): string {
  const { seed, check, invariant, injected, message, history, replay, status } = failure;
  return [
    `seed ${seed} failed by ${check} (${status}): ${message}`,
    `  rule: ${guarantees.get(invariant)}`,
    `  fault: ${injected ?? "not injected"}`,
    ...history.map((line) => `    ${line}`),
    `  replay: ${replay}`,
  ].join("\n");
}
