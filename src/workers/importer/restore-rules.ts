// Decides which keys are restored from an RDB file that Holdfast itself has exported. A restore
// must neither change a backing database nor revive reloadable items that were invalidated after
// the export.

import { invalid } from "../../model/cache-error.js";
import {
  isUnevictable,
  isUnevictableItem,
  type NamespaceConfig,
} from "../../model/namespace-config.js";
import type { DatabaseChoice } from "./databases.js";
import type { RdbFile, RdbKey } from "./rdb-file.js";

export type RestoreOptions = {
  /** All values of `--namespace`. */
  readonly namespaces?: readonly string[] | undefined;
  readonly includeOrigins?: boolean | undefined;
  readonly includeStale?: boolean | undefined;
};

/** Why a key is not restored. */
export type Omission = "origin" | "stale";

/** Whether another system is authoritative: a database, or the source of a live migration. */
export function hasOrigin({ origin, writePolicy, import: phase }: NamespaceConfig): boolean {
  const isRelayed = phase === "following" || phase === "returning";
  return origin !== "none" || writePolicy !== "cache" || isRelayed;
}

/** The keys of a job queue refer to each other, so a mix of two states loses jobs. */
export function hasDependentKeys(config: NamespaceConfig): boolean {
  return config.oneSlot && isUnevictable(config);
}

/** An unknown time counts as old. So does one far in the future, since a clock must be wrong. */
export function ageOf(dataTime: number | undefined, now: number): number {
  return dataTime === undefined ? Number.POSITIVE_INFINITY : Math.abs(now - dataTime);
}

export function isPastTrustedOutage({ trustedOutageMs }: NamespaceConfig, ageMs: number): boolean {
  return trustedOutageMs !== 0 && ageMs > trustedOutageMs;
}

/** @param config the settings of the target */
export function omissionOf(
  key: Pick<RdbKey, "tags" | "state" | "expiresAt">,
  config: NamespaceConfig,
  ageMs: number,
  { includeOrigins, includeStale }: RestoreOptions,
): Omission | undefined {
  if (hasOrigin(config) && !includeOrigins) return "origin";
  // An unflushed change may exist nowhere else.
  if (includeStale || key.state === "unflushed" || !isPastTrustedOutage(config, ageMs)) {
    return undefined;
  }
  if (key.state === "loaded") return "stale";
  const isEvictable = !isUnevictableItem(config.eviction, key.expiresAt !== undefined);
  // By default, any other unevictable key may exist nowhere else.
  if (config.trustedOutageAuto && !isEvictable) return undefined;
  if ((key.tags?.length ?? 0) > 0 || hasOrigin(config)) return "stale";
  return isEvictable && !config.trustedOutageAuto ? "stale" : undefined;
}

/**
 * Chooses the databases of a file, and their target if it is not their own namespace. A name that
 * the export has selects that namespace. Any other name is the target of a single database.
 * @throws {CacheError} INVALID_ARGUMENT if a name is neither
 */
export function selectDatabases(
  { counts, namespaces: exported }: Pick<RdbFile, "counts" | "namespaces">,
  { databases, namespace, namespaces = [] }: DatabaseChoice & RestoreOptions,
): DatabaseChoice & { readonly databases: readonly number[] } {
  if (databases !== undefined) return { databases, namespace };
  const populated = [...counts.keys()];
  if (namespace === undefined)
    return { databases: [...new Set([...populated, ...exported.keys()])] };
  const numbers = new Map([...exported.values()].map(({ name, database }) => [name, database]));
  const names = [...new Set([...namespaces, namespace])];
  const selected = names.flatMap((name) => numbers.get(name) ?? []);
  const isCopy = names.length === 1 && selected.length === 0 && populated.length <= 1;
  if (exported.size === 0 || isCopy) {
    return { databases: populated, namespace };
  }
  const absent = names.find((name) => !numbers.has(name));
  if (absent === undefined) return { databases: selected };
  const contents = [...numbers].map(([name, database]) => `${name} (${database})`).join(", ");
  throw invalid(
    `the export has no namespace ${absent}, only ${contents}; ` +
      `to restore one of them into ${absent}, give its number with --databases`,
  );
}
