// The commands that record which jobs the cluster expects its worker processes to do, such as
// following a database. Health checks use them to notice a missing worker.

import {
  jobKey,
  qualifiedName,
  type RegisteredJob,
  withinLimits,
} from "../../../model/worker-jobs.js";
import type { Draft } from "../state/draft.js";
import type { CommandResult, ForgetJobs, RegisterJobs } from "./command.js";
import { done, refused } from "./outcome.js";

/** A known job takes over the new namespaces. Jobs that exceed a limit are ignored. */
export function applyRegisterJobs(draft: Draft, { jobs }: RegisterJobs): CommandResult {
  const given = new Map(jobs.map((job) => [jobKey(job), job]));
  const known = (draft.settings.jobs ?? []).map((job) => given.get(jobKey(job)) ?? job);
  setJobs(draft, withinLimits([...known, ...jobs]));
  return done(draft);
}

export function applyForgetJobs(draft: Draft, { jobKind, names }: ForgetJobs): CommandResult {
  const { jobs = [] } = draft.settings;
  const known = new Set(jobs.filter(({ kind }) => kind === jobKind).map(qualifiedName));
  const unknown = names.find((name) => !known.has(name));
  if (unknown !== undefined) {
    const text = `no ${jobKind} worker is registered for "${unknown}"; see cachectl health`;
    return refused(draft, "NOT_FOUND", text);
  }
  const forgotten = names.length === 0 ? known : new Set(names);
  setJobs(
    draft,
    jobs.filter((job) => job.kind !== jobKind || !forgotten.has(qualifiedName(job))),
  );
  const which = names.length === 0 ? "all" : names.join(", ");
  draft.record({ kind: "settings", reason: `${jobKind} workers forgotten: ${which}` });
  return done(draft);
}

function setJobs(draft: Draft, jobs: readonly RegisteredJob[]): void {
  draft.changeSettings({ ...draft.settings, jobs });
}
