// Decides which items become stale after an outage of the whole cluster, during which the database
// may have changed without an invalidation reaching the cache (PROTOCOL §12).

import type { Command } from "../../core/control/commands/command.js";
import type { ControlState, NamespaceRecord } from "../../core/control/state/control-state.js";
import type { DataRecord } from "../../model/data-record.js";
import type { NamespaceId } from "../../model/ids.js";
import { isUnevictable, isVolatile } from "../../model/namespace-config.js";
import type { Shard } from "../../model/shard-map.js";
import type { ShardStore } from "../../model/shard-store.js";
import { isOutageAuto } from "../../model/trusted-outage.js";

export type Outage = {
  /** How long the shard was unavailable. */
  readonly outageMs: number;
  /** Whether the shard continues from a read replica, which may lack acknowledged writes. */
  readonly beganStale: boolean;
};

export type StaleRecord = Extract<DataRecord, { kind: `distrust${string}` }>;

export type OutageStore = Pick<
  ShardStore,
  "isFenced" | "hasTaggedOriginals" | "populatedNamespaces" | "countStale"
>;

/** The previous release cannot read a `distrust-copies` record. */
export const distrustCopiesVersion = 11;

/**
 * The first records of the primary that ends the outage. Those in `postponed` must wait for
 * {@link distrustCopiesVersion}.
 */
export function outageRecords(
  state: ControlState,
  outage: Outage,
  store: OutageStore,
): { records: StaleRecord[]; postponed: StaleRecord[] } {
  const all: NamespaceId[] = [];
  const records: StaleRecord[] = [{ kind: "distrust", namespaces: all }];
  const postponed: StaleRecord[] = [];
  for (const namespace of state.namespaces.values()) {
    const scope = scopeOf(state, namespace, outage, store);
    const { id, config } = namespace;
    if (scope === "none") continue;
    if (scope === "all") {
      all.push(id);
      continue;
    }
    const withTtl = isVolatile(config.eviction);
    const copies: StaleRecord = { kind: "distrust-copies", namespaces: [id], withTtl };
    const kind = withTtl ? "distrust-expiring" : "distrust-loaded";
    const tagged: StaleRecord = { kind, namespaces: [id] };
    const isSupported = state.clusterVersion >= distrustCopiesVersion;
    // ⚑ old-record-hits-no-original
    const mustWait = scope === "copies" && !isSupported && store.hasTaggedOriginals(id);
    if (mustWait) postponed.push(copies);
    else records.push(scope === "copies" && isSupported ? copies : tagged);
  }
  return { records, postponed };
}

/**
 * The records after a hang or lost quorum. Each namespace has its own, so that subscribers drop the
 * values of no other.
 */
export function interruptionRecords(state: ControlState, durationMs: number): StaleRecord[] {
  const isAffected = ({ config }: NamespaceRecord): boolean =>
    config.trustedOutageMs > 0 && durationMs > config.trustedOutageMs && !isUnevictable(config);
  return [...state.namespaces.values()]
    .filter(isAffected)
    .map(({ id }) => ({ kind: "distrust-loaded", namespaces: [id] }));
}

/**
 * The loss record for unevictable items that those records made stale; undefined if there are none.
 * Copies are no loss, and by default an outage affects nothing else.
 */
export function staleReport(
  state: ControlState,
  outage: Outage,
  { store, shard }: { readonly store: OutageStore; readonly shard: Shard },
): Command | undefined {
  const populated = new Set(store.populatedNamespaces());
  const isAffected = (namespace: NamespaceRecord): boolean =>
    isUnevictable(namespace.config) &&
    (outage.beganStale || !isOutageAuto(namespace.config, state.clusterVersion)) &&
    scopeOf(state, namespace, outage, store) !== "none" &&
    populated.has(namespace.id);
  const affected = [...state.namespaces.values()].filter(isAffected);
  if (affected.length === 0) return undefined;
  const counts = store.countStale(new Set(affected.map(({ id }) => id)));
  const names = affected.filter(({ id }) => counts.has(id)).map(({ name }) => name);
  if (names.length === 0) return undefined;
  const items = [...counts.values()].reduce((sum, count) => sum + count, 0);
  const report = { shard: shard.id, epoch: shard.epoch, namespaces: names, items };
  return { kind: "report-stale", ...report, ...(outage.beganStale && { isPromotion: true }) };
}

/** `copies` covers the loaded and the evictable items, and `tagged` also all that have tags. */
type Scope = "none" | "copies" | "tagged" | "all";

function scopeOf(
  { clusterVersion }: ControlState,
  { id, config }: NamespaceRecord,
  { outageMs, beganStale }: Outage,
  store: OutageStore,
): Scope {
  // The promotion's loss record indicates that durable items may be older.
  if (beganStale) return config.durable && config.onLoss === "restore" ? "none" : "all";
  if (config.trustedOutageMs === 0 || outageMs <= config.trustedOutageMs) return "none";
  const { origin, writePolicy } = config;
  if (!isOutageAuto(config, clusterVersion)) {
    return config.durable && origin === "none" && writePolicy === "cache" ? "tagged" : "all";
  }
  // Write-behind begins with an empty cache, and does not mark the items that it has flushed.
  const hasOnlyCopies =
    writePolicy === "write_behind" || (writePolicy === "write_through" && store.isFenced(id));
  // ⚑ outage-spares-originals
  return isUnevictable(config) && !hasOnlyCopies ? "copies" : "all";
}
