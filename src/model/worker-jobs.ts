// The jobs that workers do for a cluster. Health is judged by job and not by worker, since a
// worker's name may change with each restart, and any worker may take over from another.

import { enumOf, struct, text, type ValueOf } from "../base/schema.js";
import { limits } from "./limits.js";

/** The kinds that no setting implies. The cluster registers such a job once a worker reports it. */
export const registeredKinds = ["cdc", "purge"] as const;
export type RegisteredKind = (typeof registeredKinds)[number];

/** `origin` stands for loads, write-through and write-behind. */
export const jobKinds = ["origin", "import", ...registeredKinds] as const;
export type JobKind = (typeof jobKinds)[number];

/** `name` is a namespace, or for `purge` a CDN or proxy. */
export type Job = { readonly kind: JobKind; readonly name: string };

export const registeredJob = struct({ kind: enumOf(registeredKinds), name: text() });
export type RegisteredJob = ValueOf<typeof registeredJob>;

/** See JobReport in origin.proto. */
export type JobReport = Job & { readonly active: boolean; readonly problem: string };

export const registeredJobsMax: Readonly<Record<RegisteredKind, number>> = {
  cdc: limits.namespacesMax,
  purge: 256,
};

export function isRegisteredKind(kind: string): kind is RegisteredKind {
  return registeredKinds.some((one) => one === kind);
}

export function jobKey({ kind, name }: Job): string {
  return `${kind} ${name}`;
}
