// A kind of stored data: how a release writes it, and what the current code must find.
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { CacheClient } from "../../../src/sdk/index.js";
import type { TestPostgres } from "../../workers/origin/own-postgres.js";

/** A running cluster, and the directory whose files are archived with those of its nodes. */
export type Site = {
  readonly client: CacheClient;
  readonly addresses: readonly string[];
  readonly redisPort: number;
  readonly folder: string;
  /** The cluster version at which the data is, or was, written. */
  readonly version: number;
  /** A server that all checks share, because creating one blocks their process. */
  readonly postgres?: TestPostgres | undefined;
};

/** The client is the release's own. */
export type Recording = Site & {
  readonly build: string;
  /** Keeps something running until the nodes have stopped. */
  readonly keep: (resource: AsyncDisposable) => void;
};

export type DataKind = {
  /** The first cluster version whose release can write it. */
  readonly since: number;
  /** Whether the programs that its check needs are missing. */
  readonly isUnavailable?: boolean;
  write(recording: Recording): Promise<void>;
  check(site: Site): Promise<void>;
};

/** The settings of a namespace whose items survive an outage of any length. */
export const keptPolicy = {
  max_bytes: "8mb",
  trusted_outage: "none",
  eviction: "none",
  write_concern: "insync",
};

/** Imports a module of a build, such as `sdk/index`. */
export function importFrom<Module>(build: string, name: string): Promise<Module> {
  const path = join(build, "dist/src", `${name}.js`);
  // Earlier releases had no folder for workers.
  return import(existsSync(path) ? path : path.replace("/src/workers/", "/src/"));
}

export async function createNamespace(
  { admin }: CacheClient,
  name: string,
  settings: Readonly<Record<string, string>>,
): Promise<void> {
  await admin.waitEffective(name, (await admin.createNamespace(name, settings)).index);
}
