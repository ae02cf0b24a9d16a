// Decides which items become stale after an outage of the whole cluster, during which the database
// may have changed without an invalidation reaching the cache (PROTOCOL §12).

import type { Command } from "../../core/control/commands/command.js";
import type { ControlState, NamespaceRecord } from "../../core/control/state/control-state.js";
import type { DataRecord } from "../../model/data-record.js";
import type { NamespaceId } from "../../model/ids.js";
import {
  initialNamespaceConfig,
  isUnevictable,
  isVolatile,
  type NamespaceConfig,
} from "../../model/namespace-config.js";
import type { Shard } from "../../model/shard-map.js";
import type { StoreReports } from "../../model/shard-store.js";

export type Outage = {
  /** How long the shard was unavailable. */
  readonly outageMs: number;
  /** Whether the shard continues from a read replica, which may lack acknowledged writes. */
  readonly beganStale: boolean;
};

type StaleRecord = Extract<DataRecord, { kind: `distrust${string}` }>;

/** The first records of the primary that ends the outage. */
export function outageRecords(state: ControlState, outage: Outage): StaleRecord[] {
  const stale: Record<Scope, NamespaceId[]> = { none: [], loaded: [], expiring: [], all: [] };
  for (const { id, config } of state.namespaces.values()) {
    stale[scopeOf(config, outage)].push(id);
  }
  const records: StaleRecord[] = [{ kind: "distrust", namespaces: stale.all }];
  if (stale.loaded.length > 0) records.push({ kind: "distrust-loaded", namespaces: stale.loaded });
  if (stale.expiring.length > 0) {
    records.push({ kind: "distrust-expiring", namespaces: stale.expiring });
  }
  return records;
}

/**
 * The records after a hang or lost quorum. Each namespace has its own, so that subscribers drop the
 * values of no other.
 */
export function interruptionRecords(state: ControlState, durationMs: number): StaleRecord[] {
  return [...state.namespaces.values()]
    .filter(({ config }) => countsInterruptions(config) && durationMs > config.trustedOutageMs)
    .map(({ id }) => ({ kind: "distrust-loaded", namespaces: [id] }));
}

/** Older namespaces, which may hold sessions, inherited the initial value without choosing it. */
function countsInterruptions(config: NamespaceConfig): boolean {
  const { trustedOutageMs, trustedOutageAuto } = config;
  const isDefault = trustedOutageAuto || trustedOutageMs === initialNamespaceConfig.trustedOutageMs;
  return trustedOutageMs > 0 && !isDefault && !isUnevictable(config);
}

/**
 * The loss record for unevictable items that those records made stale; undefined if there are none.
 */
export function staleReport(
  { namespaces }: ControlState,
  outage: Outage,
  { store, shard }: { readonly store: StoreReports; readonly shard: Shard },
): Command | undefined {
  const populated = new Set(store.populatedNamespaces());
  const isAffected = ({ id, config }: NamespaceRecord): boolean =>
    isUnevictable(config) && scopeOf(config, outage) !== "none" && populated.has(id);
  const affected = [...namespaces.values()].filter(isAffected);
  if (affected.length === 0) return undefined;
  const counts = store.countStale(new Set(affected.map(({ id }) => id)));
  const names = affected.filter(({ id }) => counts.has(id)).map(({ name }) => name);
  if (names.length === 0) return undefined;
  const items = [...counts.values()].reduce((sum, count) => sum + count, 0);
  const report = { shard: shard.id, epoch: shard.epoch, namespaces: names, items };
  return { kind: "report-stale", ...report, ...(outage.beganStale && { isPromotion: true }) };
}

/**
 * `loaded` covers the items that have tags or were stored by a load, and `expiring` also those with
 * a TTL.
 */
type Scope = "none" | "loaded" | "expiring" | "all";

function scopeOf(config: NamespaceConfig, outage: Outage): Scope {
  const { outageMs, beganStale } = outage;
  // The promotion's loss record indicates that durable items may be older.
  if (beganStale) return config.durable && config.onLoss === "restore" ? "none" : "all";
  if (config.trustedOutageMs === 0 || outageMs <= config.trustedOutageMs) return "none";
  const hasWorker = config.origin !== "none" || config.writePolicy !== "cache";
  const isPrimaryData = config.durable || (config.trustedOutageAuto && isUnevictable(config));
  if (hasWorker || !isPrimaryData) return "all";
  if (!isVolatile(config.eviction)) return "loaded";
  // ⚑ outage-spares-permanent-keys
  return "expiring";
}
