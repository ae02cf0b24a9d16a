// Computes the replication records that bring a shard's namespace settings up to date with the
// control state.

import { getOrCreate } from "../../base/maps.js";
import { SortedMap } from "../../base/sorted-map.js";
import type { ControlState, NamespaceRecord } from "../../core/control/state/control-state.js";
import type { DataRecord } from "../../model/data-record.js";
import type { NamespaceId } from "../../model/ids.js";
import { type NamespaceConfig, toStoredConfig } from "../../model/namespace-config.js";
import { shareOf } from "../../model/namespace-schema.js";
import { namespaceSlotOf } from "../../model/one-slot.js";
import type { SlotRange } from "../../model/shard-map.js";
import type { StoreNamespaces } from "../../model/shard-store.js";

type Namespaces = ControlState["namespaces"];

export type ConfigSource = Pick<ControlState, "namespaces" | "appliedIndex">;

/** The difference between the namespaces of two control states. */
export type NamespaceUpdate = {
  readonly changed: readonly NamespaceRecord[];
  readonly removed: readonly NamespaceId[];
};

/** The changes since the namespaces were `before`. */
export type LatestUpdate = { readonly before: Namespaces; readonly update: NamespaceUpdate };

const storedConfigs = new WeakMap<NamespaceConfig, NamespaceConfig>();

/** Tracks which namespace configs a shard's primary has logged. */
export class ConfigLog {
  readonly #store: StoreNamespaces;
  /** Configs committed up to this control index are logged at the current epoch; 0 means none. */
  loggedIndex = 0;
  /** The namespaces at that index; undefined while some configs may be missing. */
  #namespaces: Namespaces | undefined;

  constructor(store: StoreNamespaces) {
    this.#store = store;
  }

  beginEpoch(): void {
    this.#namespaces = undefined;
  }

  /** Call this when the replica is not the primary. */
  reset(): void {
    this.loggedIndex = 0;
  }

  /**
   * Returns the config records that the shard lacks, which must be logged immediately.
   * @param latest a precomputed difference, which avoids comparing all namespaces
   */
  takeMissing(
    state: ConfigSource,
    slots: SlotRange,
    latest: LatestUpdate | undefined,
  ): readonly DataRecord[] {
    const { namespaces, appliedIndex } = state;
    const store = this.#store;
    const before = this.#namespaces;
    this.#namespaces = namespaces;
    this.loggedIndex = appliedIndex;
    if (before === namespaces) return [];
    const isNext = latest !== undefined && latest.before === before;
    const update = isNext ? latest.update : allNamespaces(namespaces, store);
    return missingConfigs(update, slots, store, state);
  }
}

/** The difference since `before`. Computed once for all shards. */
export function namespaceUpdate(after: Namespaces, before: Namespaces): NamespaceUpdate {
  const [now, previous] = [SortedMap.of(after), SortedMap.of(before)];
  const removed: NamespaceId[] = [];
  for (const [name, { id }] of previous.changedFrom(now))
    if (now.get(name)?.id !== id) removed.push(id);
  return { changed: Array.from(now.changedFrom(previous), ([, record]) => record), removed };
}

/** A full update, for a shard whose logged namespaces are unknown. */
function allNamespaces(after: Namespaces, store: StoreNamespaces): NamespaceUpdate {
  const removed = new Set(store.namespaces().map(({ id }) => id));
  for (const { id } of after.values()) removed.delete(id);
  return { changed: [...after.values()], removed: [...removed] };
}

/** A shard's share of a budget. For a single-slot namespace, the owning shard gets all of it. */
export function shardShareOf(
  total: number,
  { id, config }: NamespaceRecord,
  slots: SlotRange,
): number {
  if (!config.oneSlot) return shareOf(total, slots);
  const home = namespaceSlotOf(id);
  return slots.lo <= home && home <= slots.hi ? total : 0;
}

/** The CONFIG and DROP records that a shard with these slots lacks. */
function missingConfigs(
  update: NamespaceUpdate,
  slots: SlotRange,
  store: StoreNamespaces,
  { appliedIndex }: ConfigSource,
): readonly DataRecord[] {
  const records: DataRecord[] = [];
  for (const record of update.changed) {
    const { id: namespace, name, version, generation, config } = record;
    const existing = store.configOf(namespace);
    const shareBytes = shardShareOf(config.maxBytes, record, slots);
    const shareItems = shardShareOf(config.maxItems, record, slots);
    // After a split, the shard has the same configs, but smaller shares.
    const hasShares = existing?.shareBytes === shareBytes && existing.shareItems === shareItems;
    // ⚑ config-in-stream
    if (existing !== undefined && existing.version >= version && hasShares) continue;
    const { eviction } = existing?.config ?? config;
    const togglesEviction = (eviction === "none") !== (config.eviction === "none");
    // ⚑ policy-change-settles-flushes
    if (togglesEviction) records.push({ kind: "settle-flushes", namespace });
    const shares = { shareBytes, shareItems };
    const streamed = { config: storedConfigOf(config), ...shares };
    records.push({ kind: "config", namespace, name, version, generation, ...streamed });
  }
  for (const namespace of update.removed) {
    if (store.configOf(namespace) === undefined) continue;
    records.push({ kind: "drop", namespace, version: appliedIndex });
  }
  return records;
}

/** All shards of a node log the same configs, possibly a thousand at once. */
function storedConfigOf(config: NamespaceConfig): NamespaceConfig {
  return getOrCreate(storedConfigs, config, () => toStoredConfig(config));
}
