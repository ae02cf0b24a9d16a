// Conservation: an accepted job is still queued or was delivered, once.

import { countCheck } from "../../../src/drill/checkers/violation.js";
import { limits } from "../../../src/model/limits.js";
import { type Call, errorOf, succeeded, wasRejected } from "../call.js";
import type { Reply } from "../ports.js";
import { sizeOf } from "../values.js";
import { type Finding, finding, type RoundFacts } from "./finding.js";

export type QueueHistory = {
  /** The last argument of each is a unique job. */
  readonly pushes: readonly Call[];
  /** Each takes at most one job. */
  readonly pops: readonly Call[];
  /** The final read of the whole queue. */
  readonly remaining: Call;
};

export function checkConservation(
  { pushes, pops, remaining }: QueueHistory,
  { errorsForMs, from, damaged }: Pick<RoundFacts, "errorsForMs" | "from" | "damaged">,
): Finding[] {
  // Lost writes can undo a push or a pop, but cannot invent a job.
  const isDamaged = damaged.has(remaining.namespace);
  const findings: Finding[] = [];
  const pushOf = new Map(pushes.map((push) => [jobOf(push), push]));
  const seenIn = new Map<string, Call>();
  const see = (job: Reply, call: Call): void => {
    if (typeof job !== "string") return;
    countCheck("conservation");
    const [push, earlier] = [pushOf.get(job), seenIn.get(job)];
    const calls = [push, earlier, call].filter((one) => one !== undefined);
    if (push === undefined || wasRejected(push)) {
      findings.push(finding("conservation/phantom-job", `job ${job} was never accepted`, calls));
    } else if (earlier !== undefined && !isDamaged) {
      findings.push(finding("conservation/duplicate-job", `job ${job} appeared twice`, calls));
    }
    seenIn.set(job, call);
  };
  for (const pop of pops) see(Array.isArray(pop.reply) ? pop.reply.at(-1) : pop.reply, pop);
  for (const job of Array.isArray(remaining.reply) ? remaining.reply : []) see(job, remaining);

  const missing = pushes.filter((push) => succeeded(push) && !seenIn.has(jobOf(push)));
  const unknown = pops.filter(({ reply }) =>
    /^(?:INDETERMINATE|CLOSED)/.test(errorOf(reply) ?? ""),
  );
  const allowed = unknown.filter(({ endedAt }) => errorsForMs > 0 || endedAt < from).length;
  if (isDamaged || missing.length <= allowed) return findings;
  const areLarge = missing.every((push) => sizeOf(jobOf(push)) > limits.stepResultBytesMax);
  const failed = pops.filter((pop) => !succeeded(pop));
  const lost = finding(
    areLarge ? "conservation/large-job-lost" : "conservation/job-lost",
    `${missing.length} jobs are neither queued nor delivered; the fault explains ${allowed}`,
    [...missing.slice(0, 4), ...failed.slice(0, 4), remaining],
  );
  return [...findings, lost];
}

function jobOf(push: Call): string {
  return String(push.command.at(-1));
}
