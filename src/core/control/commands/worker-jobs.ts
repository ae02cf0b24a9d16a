// The commands that record which jobs the cluster expects its worker processes to do, such as
// following a database. Health checks use them to notice a missing worker.

import { jobKey, type RegisteredJob, registeredJobsMax } from "../../../model/worker-jobs.js";
import type { Draft } from "../state/draft.js";
import type { CommandResult, ForgetJobs, RegisterJobs } from "./command.js";
import { done, refused } from "./outcome.js";

/** Jobs that are known already, or exceed the limit of their kind, are ignored. */
export function applyRegisterJobs(draft: Draft, { jobs }: RegisterJobs): CommandResult {
  const all = [...(draft.settings.jobs ?? [])];
  const known = new Set(all.map(jobKey));
  const counts = { cdc: 0, purge: 0 };
  for (const { kind } of all) counts[kind]++;
  for (const job of jobs) {
    if (known.has(jobKey(job)) || counts[job.kind] >= registeredJobsMax[job.kind]) continue;
    known.add(jobKey(job));
    counts[job.kind]++;
    all.push(job);
  }
  setJobs(draft, all);
  return done(draft);
}

export function applyForgetJobs(draft: Draft, { jobKind, names }: ForgetJobs): CommandResult {
  const { jobs = [] } = draft.settings;
  const known = new Set(jobs.filter(({ kind }) => kind === jobKind).map(({ name }) => name));
  const unknown = names.find((name) => !known.has(name));
  if (unknown !== undefined) {
    const text = `no ${jobKind} worker is registered for "${unknown}"; see cachectl health`;
    return refused(draft, "NOT_FOUND", text);
  }
  const forgotten = names.length === 0 ? known : new Set(names);
  setJobs(
    draft,
    jobs.filter(({ kind, name }) => kind !== jobKind || !forgotten.has(name)),
  );
  const which = names.length === 0 ? "all" : names.join(", ");
  draft.record({ kind: "settings", reason: `${jobKind} workers forgotten: ${which}` });
  return done(draft);
}

function setJobs(draft: Draft, jobs: readonly RegisteredJob[]): void {
  draft.changeSettings({ ...draft.settings, jobs });
}
