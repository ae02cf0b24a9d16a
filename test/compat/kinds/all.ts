// The kinds of data in an archive `applications.br`.
import { keyvValues, nextValues, queryResults, sessionValues } from "./adapters.js";
import { collections } from "./collections.js";
import type { DataKind } from "./kind.js";
import { locks } from "./locks.js";
import { runningImport } from "./running-import.js";
import { writeBehind } from "./write-behind.js";

const kinds = {
  ...{ collections, locks, keyvValues, sessionValues, nextValues, queryResults },
  ...{ writeBehind, runningImport },
};

/** The file with the Unix time at which the archived cluster stopped, in milliseconds. */
export const stopTimeFile = "stopped-at";

/** The kinds that are written at a cluster version, by name. */
export function kindsAt(version: number): [string, DataKind][] {
  return Object.entries(kinds).filter(([, { since }]) => since <= version);
}
