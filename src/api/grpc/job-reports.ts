// Reads the health report that a worker process (origin, purge or import) sends to a node, and
// keeps only the duties (jobs) that the worker's role permits it to report.

import { oneLine } from "../../base/one-line.js";
import type { cache } from "../../gen/messages.js";
import { limits } from "../../model/limits.js";
import { type JobKind, type JobReport, jobKinds } from "../../model/worker-jobs.js";
import type { WorkerReport } from "../../service/health/job-watch.js";

/** Whether the worker's user has a permission on a namespace, or without one on any. */
export type Permits = (action: "read" | "write", namespace?: string) => boolean;

const nameLengthMax = 200;
const jobsMax = jobKinds.length * limits.namespacesMax;

/** @param user undefined if security is off */
export function workerReportOf(
  worker: cache.v1.OriginWorker,
  permits: Permits,
  user?: string,
): WorkerReport {
  const isEarlier = worker.jobs.length === 0;
  const claimed = isEarlier ? impliedJobs(worker) : worker.jobs.slice(0, jobsMax);
  const jobs = claimed.flatMap(({ kind, name, active, problem }): JobReport | never[] => {
    // A later release may have more kinds.
    if (!isJobKind(kind) || !(kind === "purge" ? permits("read") : permits("write", name)))
      return [];
    const cause = problem && oneLine(`worker ${worker.name}: ${problem}`);
    const owner = kind === "purge" ? user : undefined;
    return { kind, name: oneLine(name, nameLengthMax), user: owner, active, problem: cause };
  });
  if (!isEarlier || worker.state !== "following") return { jobs };
  return { jobs, mayFollow: (namespace) => permits("write", namespace) };
}

function isJobKind(kind: string): kind is JobKind {
  return jobKinds.some((one) => one === kind);
}

/** The jobs of a worker of an earlier release, which reports only its capabilities. */
function impliedJobs({ loadsFor, relaysFor, state, trouble }: cache.v1.OriginWorker): JobReport[] {
  const jobsOf = (kind: JobKind, names: readonly string[], problem: string): JobReport[] =>
    names.map((name) => ({ kind, name, active: true, problem }));
  return [
    ...jobsOf("origin", loadsFor, ""),
    ...jobsOf("import", Object.keys(relaysFor), trouble),
    ...(state === "failing" ? jobsOf("cdc", loadsFor, trouble) : []),
  ];
}
