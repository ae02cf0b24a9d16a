// Loads the optional PostgreSQL packages on first use, since only workers need them.

import type * as PgModule from "pg";
import type * as ReplicationModule from "pg-logical-replication";
import { CacheError } from "../../model/cache-error.js";

export type Pg = typeof PgModule;
export type Replication = typeof ReplicationModule;

export async function loadPg(): Promise<Pg> {
  return loadPackage("pg", () => import("pg").then((module) => (module.default ?? module) as Pg));
}

export function loadReplication(): Promise<Replication> {
  return loadPackage("pg-logical-replication", () => import("pg-logical-replication"));
}

/** @throws {CacheError} UNIMPLEMENTED naming a package that is not installed */
async function loadPackage<Module>(name: string, load: () => Promise<Module>): Promise<Module> {
  try {
    return await load();
  } catch (cause) {
    if ((cause as { code?: unknown }).code !== "ERR_MODULE_NOT_FOUND") throw cause;
    const text = `PostgreSQL origins require the package ${name}; run npm install ${name}`;
    throw new CacheError("UNIMPLEMENTED", text, { cause });
  }
}
