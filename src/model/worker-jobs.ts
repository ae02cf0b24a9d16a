// The jobs that workers do for a cluster. Health is judged by job and not by worker, since a
// worker's name may change with each restart, and any worker may take over from another.

import {
  enumOf,
  list,
  omittable,
  optional,
  since,
  struct,
  text,
  type ValueOf,
} from "../base/schema.js";
import { limits } from "./limits.js";

/** The kinds that no setting implies. The cluster registers such a job once a worker reports it. */
export const registeredKinds = ["cdc", "purge"] as const;
export type RegisteredKind = (typeof registeredKinds)[number];

/** `origin` stands for loads, write-through and write-behind. */
export const jobKinds = ["origin", "import", ...registeredKinds] as const;
export type JobKind = (typeof jobKinds)[number];

export type Job = {
  readonly kind: JobKind;
  /** A namespace, or for `purge` a CDN or proxy. */
  readonly name: string;
  /**
   * For `purge` on a secure cluster: who reports it. Any reader may purge and no permission covers
   * a CDN, so each user's jobs are separate.
   */
  readonly user?: string | undefined;
};

export const registeredJob = struct({
  kind: enumOf(registeredKinds),
  name: text(),
  user: omittable(optional(text()), undefined),
  /** For `purge`: the namespaces that it follows, sorted; undefined means all but `queries`. */
  namespaces: omittable(since(11, optional(list(text())), undefined), undefined),
});
export type RegisteredJob = ValueOf<typeof registeredJob>;

/** See JobReport in origin.proto. */
export type JobReport = Job & {
  readonly active: boolean;
  readonly problem: string;
  readonly namespaces?: string[];
};

export const registeredJobsMax: Readonly<Record<RegisteredKind, number>> = {
  cdc: limits.namespacesMax,
  purge: 1024,
};
export const jobsPerUserMax = 64;

export function isRegisteredKind(kind: string): kind is RegisteredKind {
  return registeredKinds.some((one) => one === kind);
}

/** The namespaces that have a registered CDC job. */
export function cdcNamespaces({
  jobs = [],
}: {
  readonly jobs?: readonly Job[] | undefined;
}): string[] {
  return jobs.flatMap(({ kind, name }) => (kind === "cdc" ? name : []));
}

export function jobKey({ kind, name, user = "" }: Job): string {
  return `${kind} ${user}/${name}`;
}

/** The name by which an operator forgets the job. No user's name contains a slash. */
export function qualifiedName({ name, user }: Job): string {
  return user === undefined ? name : `${user}/${name}`;
}

/** The first distinct jobs that fit the limits of their kind and their user. */
export function withinLimits<One extends Job>(jobs: readonly One[]): One[] {
  const kept = new Map<string, One>();
  const ofKind = new Map<JobKind, number>();
  const ofUser = new Map<string | undefined, number>();
  for (const job of jobs) {
    const { kind, user } = job;
    const [kindCount, userCount] = [ofKind.get(kind) ?? 0, ofUser.get(user) ?? 0];
    if (kept.has(jobKey(job)) || (user !== undefined && userCount >= jobsPerUserMax)) continue;
    if (isRegisteredKind(kind) && kindCount >= registeredJobsMax[kind]) continue;
    kept.set(jobKey(job), job);
    ofKind.set(kind, kindCount + 1);
    ofUser.set(user, userCount + 1);
  }
  return [...kept.values()];
}
