// Compares the jobs that the cluster expects with those that its connected workers report.

import { getOrCreate } from "../../base/maps.js";
import type { Duration, Instant } from "../../base/time.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import type { Warning } from "../../driver/node-warnings.js";
import { isImporting } from "../../model/import-losses.js";
import {
  isRegisteredKind,
  type Job,
  type JobKind,
  type JobReport,
  jobKey,
  type RegisteredJob,
} from "../../model/worker-jobs.js";
import { ConditionAges } from "./condition-ages.js";
import { absentWorkerText, failingWorkerText } from "./job-texts.js";

type State = Pick<ControlState, "namespaces" | "settings">;

export type WorkerReport = {
  readonly jobs: readonly JobReport[];
  /** Set by a worker of an earlier release that follows a database, but does not say for what. */
  readonly followsUnknown?: boolean;
};

/** A frozen worker, or one whose machine has died, leaves its connection open. */
const reportValidMs: Duration = 5000;
/** Longer than a worker's restart. */
const absentMs: Duration = 30_000;
/** Longer than a request's timeout and its retry. */
const failingMs: Duration = 15_000;

export class JobWatch {
  /** By connection. */
  readonly #reports = new Map<object, WorkerReport & { readonly at: Instant }>();
  readonly #inactive = new ConditionAges();
  readonly #failing = new ConditionAges();
  #configured: { readonly of: State["namespaces"]; readonly jobs: readonly Job[] } | undefined;

  report(connection: object, report: WorkerReport, at: Instant): void {
    this.#reports.set(connection, { at, ...report });
  }

  disconnect(connection: object): void {
    this.#reports.delete(connection);
  }

  /** The reported jobs that the cluster has yet to register. */
  unregistered({ namespaces, settings }: State, now: Instant): RegisteredJob[] {
    const known = new Set(settings.jobs?.map(jobKey));
    return this.#validReports(now)
      .flatMap(({ jobs }) => jobs)
      .flatMap(({ kind, name }) => (isRegisteredKind(kind) ? { kind, name } : []))
      .filter((job) => !known.has(jobKey(job)) && (job.kind !== "cdc" || namespaces.has(job.name)));
  }

  check(state: State, now: Instant, elapsedMs: Duration): Warning[] {
    const reports = this.#validReports(now);
    const reported = reports.flatMap(({ jobs }) => jobs);
    const active = new Set(reported.filter((job) => job.active).map(jobKey));
    const followsUnknown = reports.some((report) => report.followsUnknown);
    const inactive = this.#expected(state).filter(
      (job) => !active.has(jobKey(job)) && !(followsUnknown && job.kind === "cdc"),
    );
    // One failing worker counts even beside healthy ones, since it gets its share of the work.
    const failing = new Map(reported.flatMap((job) => (job.problem ? [[jobKey(job), job]] : [])));
    this.#inactive.update(inactive.map(jobKey), elapsedMs);
    this.#failing.update(failing.keys(), elapsedMs);

    const overdue = inactive.filter((job) => this.#inactive.hasLasted(jobKey(job), absentMs));
    const lasting = [...failing].flatMap(([key, job]) =>
      this.#failing.hasLasted(key, failingMs) || this.#inactive.hasLasted(key, absentMs) ? job : [],
    );
    const absent = overdue.filter((job) => !failing.has(jobKey(job)));
    return [...warningsOf(absent.map((job) => ({ problem: "", ...job }))), ...warningsOf(lasting)];
  }

  #validReports(now: Instant): WorkerReport[] {
    return [...this.#reports.values()].filter(({ at }) => now - at < reportValidMs);
  }

  #expected({ namespaces, settings: { jobs = [] } }: State): Job[] {
    if (this.#configured?.of !== namespaces) {
      this.#configured = { of: namespaces, jobs: configuredJobs(namespaces) };
    }
    const registered = jobs.filter(({ kind, name }) => kind !== "cdc" || namespaces.has(name));
    return [...this.#configured.jobs, ...registered];
  }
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

/** One warning for the jobs of a kind that have the same problem, or none if they are absent. */
function warningsOf(jobs: readonly Omit<JobReport, "active">[]): Warning[] {
  const groups = new Map<string, { kind: JobKind; problem: string; names: string[] }>();
  for (const { kind, name, problem } of jobs) {
    getOrCreate(groups, `${kind} ${problem}`, () => ({ kind, problem, names: [] })).names.push(
      name,
    );
  }
  return Array.from(groups.values(), ({ kind, problem, names }): Warning => {
    names.sort();
    if (problem === "") return { kind: "worker_absent", text: absentWorkerText(kind, names) };
    const text = failingWorkerText(kind, names, problem);
    return { kind: "worker_failing", text, subject: `${kind} ${names[0]}` };
  });
}
