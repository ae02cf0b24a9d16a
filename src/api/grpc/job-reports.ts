// Reads the health report that a worker process (origin, purge or import) sends to a node, and
// keeps only the duties (jobs) that the worker's role permits it to report.

import { oneLine } from "../../base/one-line.js";
import type { cache } from "../../gen/messages.js";
import type { ItemAction } from "../../model/access.js";
import { namespaceProblem } from "../../model/argument-check.js";
import { limits } from "../../model/limits.js";
import { reservationTerm } from "../../model/relay.js";
import { type JobKind, type JobReport, jobKinds } from "../../model/worker-jobs.js";

/** Whether the worker's user has a permission on a namespace, or without one on any. */
export type Permits = (action: ItemAction, namespace?: string) => boolean;

const nameLengthMax = 200;
const jobsMax = jobKinds.length * limits.namespacesMax;

/** @param user undefined if security is off */
export function reportedJobs(
  worker: cache.v1.OriginWorker,
  permits: Permits,
  user?: string,
): JobReport[] {
  return worker.jobs
    .slice(0, jobsMax)
    .flatMap(({ kind, name, active, problem, namespaces }): JobReport | never[] => {
      // A later release may have more kinds.
      if (!isJobKind(kind) || !mayReport(kind, name, permits)) return [];
      const cause = problem && oneLine(`worker ${worker.name}: ${problem}`);
      const owner = kind === "purge" ? user : undefined;
      const job = { kind, name: jobName(name), user: owner, active, problem: cause };
      if (kind !== "purge" || !namespaces?.length) return job;
      const listed = namespaces.slice(0, limits.namespacesMax);
      return { namespaces: listed.filter((one) => namespaceProblem(one) === undefined), ...job };
    });
}

function mayReport(kind: JobKind, name: string, permits: Permits): boolean {
  if (kind === "purge") return permits("follow");
  return permits(kind === "cdc" ? "invalidate" : "write", name);
}

/**
 * An origin worker offers tasks for every table that it maps. Where its user may only invalidate,
 * it gets none, and only follows the table's changes.
 */
export function dropForbiddenOffers(worker: cache.v1.OriginWorker, permits: Permits): void {
  const isKept = (name: string): boolean => permits("write", name) || !permits("invalidate", name);
  worker.loadsFor = worker.loadsFor.filter(isKept);
  worker.writesFor = worker.writesFor.filter(isKept);
  worker.flushesFor = worker.flushesFor.filter(isKept);
}

export function jobName(reported: string): string {
  return oneLine(reported, nameLengthMax);
}

function isJobKind(kind: string): kind is JobKind {
  return jobKinds.some((one) => one === kind);
}

/**
 * Whether a worker offers tasks without the jobs that they imply, as those before 1.0.0-rc.3 do.
 * They would ignore conditions and fences. An importer's reservation is no job.
 */
export function isOutdated(worker: cache.v1.OriginWorker): boolean {
  const { jobs, loadsFor, writesFor, flushesFor, relaysFor } = worker;
  if (jobs.length > 0) return false;
  const relays = Object.values(relaysFor).some((term) => term > reservationTerm);
  return relays || loadsFor.length + writesFor.length + flushesFor.length > 0;
}
