// Compares the jobs that the cluster expects with those that its connected workers report.

import { getOrCreate } from "../../base/maps.js";
import type { Duration, Instant } from "../../base/time.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import type { Warning } from "../../driver/node-warnings.js";
import { isImporting } from "../../model/import-losses.js";
import { limits } from "../../model/limits.js";
import {
  isRegisteredKind,
  type Job,
  type JobReport,
  jobKey,
  type RegisteredJob,
  withinLimits,
} from "../../model/worker-jobs.js";
import { ConditionAges } from "./condition-ages.js";
import { absentWorkerText, failingWorkerText, type JobGroup } from "./job-texts.js";

type State = Pick<ControlState, "clusterVersion" | "namespaces" | "settings">;

/** A frozen worker, or one whose machine has died, leaves its connection open. */
const reportValidMs: Duration = 5000;
/** Longer than a worker's restart. */
const absentMs: Duration = 30_000;
/** Longer than a request's timeout and its retry. */
const failingMs: Duration = 15_000;
/** A restarted worker reports no problem until it has tried its job. */
const inheritedMs: Duration = 10_000;

/** From this cluster version, a purge job is registered with its namespaces. */
const purgeScopeVersion = 11;

export class JobWatch {
  /** By connection. */
  readonly #reports = new Map<
    object,
    { readonly jobs: readonly JobReport[]; readonly at: Instant }
  >();
  readonly #inactive = new ConditionAges();
  readonly #failing = new ConditionAges();
  /** The problems with which workers have disconnected, by job. */
  readonly #inherited = new Map<string, { readonly job: JobReport; readonly at: Instant }>();
  #configured: { readonly of: State["namespaces"]; readonly jobs: readonly Job[] } | undefined;

  report(connection: object, jobs: readonly JobReport[], at: Instant): void {
    this.#reports.set(connection, { at, jobs });
  }

  disconnect(connection: object): void {
    const report = this.#reports.get(connection);
    if (report === undefined) return;
    this.#reports.delete(connection);
    for (const job of report.jobs) {
      if (job.problem) this.#inherited.set(jobKey(job), { job, at: report.at });
    }
  }

  /** The reported jobs that the cluster has yet to register and has room for, or that changed. */
  unregistered({ clusterVersion, namespaces, settings }: State, now: Instant): RegisteredJob[] {
    const { jobs: known = [] } = settings;
    const reports = this.#reportedJobs(now);
    const reported = withinLimits(reports).flatMap((job): RegisteredJob | never[] => {
      const { kind, name, user } = job;
      if (!isRegisteredKind(kind) || (kind === "cdc" && !namespaces.has(name))) return [];
      const isScoped = kind === "purge" && clusterVersion >= purgeScopeVersion;
      const scope = isScoped ? purgedNamespaces(job, reports) : undefined;
      return { kind, name, user, ...(scope && { namespaces: scope }) };
    });
    const scopes = new Map(known.map((job) => [jobKey(job), job.namespaces?.join()]));
    const changed = reported.filter(
      (job) => scopes.has(jobKey(job)) && scopes.get(jobKey(job)) !== job.namespaces?.join(),
    );
    return [...changed, ...withinLimits([...known, ...reported]).slice(known.length)];
  }

  check(state: State, now: Instant, elapsedMs: Duration): Warning[] {
    const reported = this.#reportedJobs(now);
    const active = new Set(reported.filter((job) => job.active).map(jobKey));
    const inactive = this.#expected(state).filter((job) => !active.has(jobKey(job)));
    // One failing worker counts even beside healthy ones, since it gets its share of the work.
    const troubled = withinLimits(reported.filter((job) => job.problem));
    const inherited = withinLimits(this.#inheritedProblems(now));
    const failing = new Map([...inherited, ...troubled].map((job) => [jobKey(job), job]));
    this.#inactive.update(inactive.map(jobKey), elapsedMs);
    this.#failing.update(troubled.map(jobKey), elapsedMs, inherited.map(jobKey));

    const overdue = inactive.filter((job) => this.#inactive.hasLasted(jobKey(job), absentMs));
    const lasting = [...failing].flatMap(([key, job]) =>
      this.#failing.hasLasted(key, failingMs) || this.#inactive.hasLasted(key, absentMs) ? job : [],
    );
    const absent = overdue.filter((job) => !failing.has(jobKey(job)));
    return [...warningsOf(absent.map((job) => ({ problem: "", ...job }))), ...warningsOf(lasting)];
  }

  #inheritedProblems(now: Instant): JobReport[] {
    for (const [key, { at }] of this.#inherited)
      if (now - at >= inheritedMs) this.#inherited.delete(key);
    return Array.from(this.#inherited.values(), ({ job }) => job);
  }

  #reportedJobs(now: Instant): JobReport[] {
    return [...this.#reports.values()].flatMap(({ at, jobs }) =>
      now - at < reportValidMs ? jobs : [],
    );
  }

  #expected({ namespaces, settings: { jobs = [] } }: State): Job[] {
    if (this.#configured?.of !== namespaces) {
      this.#configured = { of: namespaces, jobs: configuredJobs(namespaces) };
    }
    const registered = jobs.filter(({ kind, name }) => kind !== "cdc" || namespaces.has(name));
    return [...this.#configured.jobs, ...registered];
  }
}

/** The namespaces that any worker of a purge job follows; undefined means all. */
function purgedNamespaces(job: Job, reports: readonly JobReport[]): string[] | undefined {
  const workers = reports.filter((one) => one.kind === "purge" && jobKey(one) === jobKey(job));
  if (workers.some(({ namespaces }) => namespaces === undefined)) return undefined;
  const names = new Set(workers.flatMap(({ namespaces = [] }) => namespaces));
  return [...names].sort().slice(0, limits.namespacesMax);
}

function configuredJobs(namespaces: State["namespaces"]): Job[] {
  const jobs: Job[] = [];
  for (const { name, config } of namespaces.values()) {
    const hasOrigin = config.origin !== "none" || config.writePolicy !== "cache";
    if (hasOrigin) jobs.push({ kind: "origin", name });
    if (isImporting(config.import)) jobs.push({ kind: "import", name });
  }
  return jobs;
}

/** One warning for the jobs of a kind and user that have the same problem, or are absent. */
function warningsOf(jobs: readonly Omit<JobReport, "active">[]): Warning[] {
  const groups = new Map<string, JobGroup & { problem: string; names: string[] }>();
  for (const { kind, name, user, problem } of jobs) {
    const create = () => ({ kind, user, problem, names: [] });
    getOrCreate(groups, JSON.stringify([kind, user, problem]), create).names.push(name);
  }
  return Array.from(groups.values(), ({ problem, ...group }): Warning => {
    const [name = ""] = group.names.sort();
    if (problem === "") return { kind: "worker_absent", text: absentWorkerText(group) };
    const text = failingWorkerText(group, problem);
    return { kind: "worker_failing", text, subject: jobKey({ name, ...group }) };
  });
}
