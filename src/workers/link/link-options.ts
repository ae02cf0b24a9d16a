// The options of `holdfast link`: the source cluster, its targets, and their database replicas.

import * as z from "zod";
import { linkNamePattern } from "../../model/cluster-settings.js";
import { selfLink } from "../../model/links.js";
import { parseDuration } from "../../model/quantity.js";
import type { ConnectOptions } from "../../sdk/options.js";
import {
  connectOptionsOf,
  parseOptions,
  reject,
  type WorkerOptions,
  workerFields,
} from "../../sdk/worker-options.js";

/** Where a region's loaders read. Without either field, they read from the primary database. */
type ReplicaOptions = {
  /** The URLs of the PostgreSQL replicas. */
  readonly replicas?: readonly string[] | undefined;
  /** For other databases: an assumed upper bound on replication lag, such as "2s". */
  readonly delay?: number | string | undefined;
};

type LinkTargetOptions = WorkerOptions &
  ReplicaOptions & {
    /** `all` also waits for the target's near caches and CDN purges. Default: `in-sync`. */
    readonly wait?: "in-sync" | "all" | undefined;
  };

export type LinkWorkerOptions = WorkerOptions &
  ReplicaOptions & {
    /** The other regions' clusters, by name. */
    readonly targets?: Readonly<Record<string, LinkTargetOptions>> | undefined;
    /** The URL of the primary PostgreSQL server. Required with `replicas`. */
    readonly database?: string | undefined;
    /** This region's name in the targets. Default: a prefix of its cluster id. */
    readonly name?: string | undefined;
    /** A file that preserves a backlog which the cluster's link logs no longer hold. */
    readonly state?: string | undefined;
  };

export type TargetSettings = {
  readonly name: string;
  readonly client: ConnectOptions;
  readonly replicas: readonly string[];
  /** 0 means none. */
  readonly delayMs: number;
  readonly wait: "in-sync" | "all";
};

export type LinkSettings = {
  readonly client: ConnectOptions;
  /** Includes the link `self` if the source's region has replicas. */
  readonly targets: readonly TargetSettings[];
  readonly database: string | undefined;
  readonly state: string | undefined;
  readonly source: { readonly name: string; readonly address: string };
};

const url = z.string().regex(/^postgres(ql)?:\/\//, "must be a URL such as postgres://host/shop");

const regionFields = {
  ...workerFields,
  replicas: z.array(url).nullish(),
  delay: z
    .preprocess(
      (value) => (typeof value === "string" ? (parseDuration(value) ?? value) : value),
      z.number("must be a duration, such as 2s").min(0, "must not be negative"),
    )
    .optional(),
};

const targetSchema = z.strictObject({
  ...regionFields,
  wait: z.enum(["in-sync", "all"]).default("in-sync"),
});

const linkSchema = z
  .strictObject({
    ...regionFields,
    targets: z.record(z.string(), targetSchema).nullish(),
    database: url.optional(),
    state: z.string().min(1, "must not be empty").optional(),
    name: z.string().regex(linkNamePattern, "must have up to 40 of a-z 0-9 . _ -").optional(),
  })
  .transform(({ targets: named, database, state, ...own }, context): LinkSettings => {
    const targets = Object.entries(named ?? {}).map(([name, fields]) => targetOf(name, fields));
    for (const { name } of targets) {
      if (name !== selfLink && linkNamePattern.test(name)) continue;
      const rule = "must be named with up to 40 of a-z 0-9 . _ -, but not self or none";
      return reject(context, rule, "targets", name);
    }
    const self = targetOf(selfLink, { ...own, wait: "in-sync" });
    if (self.replicas.length > 0 || self.delayMs > 0) targets.push(self);
    if (targets.length === 0) return reject(context, "must name at least one cluster", "targets");
    for (const { name, replicas, delayMs } of targets) {
      if (replicas.length === 0) continue;
      const path = name === selfLink ? [] : ["targets", name];
      if (delayMs > 0) return reject(context, "cannot be combined with replicas", ...path, "delay");
      if (database === undefined)
        return reject(context, "is required if replicas is set", "database");
    }
    const source = { name: own.name ?? "", address: own.cache[0] ?? "" };
    return { client: self.client, targets, database, state, source };
  });

function targetOf(name: string, fields: z.output<typeof targetSchema>): TargetSettings {
  const { replicas, delay: delayMs = 0, wait } = fields;
  const client = { ...connectOptionsOf(fields), shared: false };
  return { name, client, replicas: replicas ?? [], delayMs, wait };
}

/** @throws {CacheError} INVALID_ARGUMENT naming the invalid field */
export function linkSettings(options: LinkWorkerOptions): LinkSettings {
  return parseOptions(linkSchema, options);
}
