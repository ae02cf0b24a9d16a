// Encodes a shard's metadata ("tables"): all state that belongs to no single key. Equal metadata
// has equal bytes, except that replicas may retain old tag invalidations for different times
// (ADR 20).

import { DecodeError, Writer } from "../../base/binary.js";
import {
  bytes,
  counter,
  double,
  list,
  optional,
  type Shape,
  since,
  struct,
  type ValueOf,
} from "../../base/schema.js";
import { supportedVersions } from "../../model/cluster-version.js";
import { namespaceSettings } from "../../model/data-record.js";
import type { NamespaceId, Sequence, ShardTime } from "../../model/ids.js";
import type { NamespaceSelector } from "../../model/shard-store.js";
import { VersionedFormat } from "../../model/versioned-format.js";
import { type DedupeLimits, DedupeTable } from "./dedupe.js";
import { DirtyItems, dirtyTables, noDirtyTables } from "./dirty-items.js";
import { softMarks } from "./expiry/soft-stamps.js";
import { KeyStamps } from "./expiry/stamps.js";
import { reloadableDeleteLimits } from "./limits.js";
import { LinkLog, linkTables, noLinkTables } from "./link-log.js";
import { LoadLeases, leaseRows } from "./load-leases.js";
import { historyTables, MergeHistory, noHistoryTables } from "./merge-history.js";
import { Namespace } from "./namespace.js";
import type { ShardState } from "./shard-state.js";

/** The parts of a namespace that are equal on all replicas. */
const common = {
  id: counter<NamespaceId>(),
  settings: namespaceSettings,
};
const stamp = counter<Sequence>();
// ⚑ tables-namespace-stamps
const commonStamps = {
  all: stamp,
  floor: stamp,
  floorRaisedAt: stamp,
  newest: stamp,
  expiring: since(5, stamp, 0 as Sequence),
  beforeGaps: since(5, stamp, 0 as Sequence),
  settledAt: since(9, stamp, 0 as Sequence),
  locksFlushedAt: since(9, stamp, 0 as Sequence),
};

const sharedNamespace = struct({ ...common, stamps: struct(commonStamps), soft: softMarks });

const namespaceTables = struct({
  ...common,
  stamps: struct({
    ...commonStamps,
    // ⚑ tables-forgotten-tags
    forgotten: since(2, stamp, 0 as Sequence),
  }),
  /** The tag stamps that this replica retains. */
  tags: list(struct({ text: bytes, stamp })),
  soft: softMarks,
});
type NamespaceTables = ValueOf<typeof namespaceTables>;

function outcomeTable(limits: DedupeLimits): Shape<DedupeTable> {
  return {
    write: (writer, table) => table.encode(writer),
    read: (reader) => DedupeTable.decode(reader, limits),
  };
}

/** The schema of a shard's tables. `namespace` selects the per-namespace fields. */
function tablesShape<T>(namespace: Shape<T>, limits: DedupeLimits) {
  return struct({
    /** The time through which items are expired, as set by the record at `passedAt`. */
    through: double<ShardTime>(),
    passedAt: counter<Sequence>(),
    namespaces: list(namespace),
    keyStamps: list(struct({ bucket: counter(), stamp })),
    dedupe: outcomeTable(limits),
    leases: leaseRows,
    dirty: since(2, dirtyTables, noDirtyTables),
    past: since(3, historyTables, noHistoryTables),
    durable: since(4, list(counter<NamespaceId>()), []),
    links: since(4, linkTables, noLinkTables),
    reloadableDeletes: since(9, optional(outcomeTable(reloadableDeleteLimits)), undefined),
  });
}

function formatOf({ limits }: ShardState) {
  const tables = tablesShape(namespaceTables, limits.dedupe);
  return new VersionedFormat("the tables of a shard", 4, tables);
}

/** @param only restricts the output to these namespaces */
export function encodeTables(
  state: ShardState,
  only?: NamespaceSelector,
  versionMax = supportedVersions.newest,
): Uint8Array {
  const numbers = state.tags.byNamespace();
  const ids = only === "durable" ? state.durable : only;
  const present = state.allNamespaces().filter(({ id }) => ids?.includes(id) ?? true);
  const namespaces = present.map(({ id, settings, stamps, soft }) => {
    // ⚑ tables-tag-stamps
    const tags = (numbers.get(id) ?? []).map((number) => {
      return { text: state.memory.tags.textOf(number), stamp: state.tags.at(number) };
    });
    return { id, settings, stamps, tags, soft };
  });
  const omitted = only && {
    reloadableDeletes: undefined,
    leases: [],
    dirty: noDirtyTables,
    links: noLinkTables,
  };
  const exported = typeof only === "object" && exportedValuesOf(state, only);
  const tables = {
    ...valuesOf(state),
    ...omitted,
    ...exported,
    namespaces,
    durable: state.durable,
  };
  return formatOf(state).encode(tables, Math.min(state.rules.clusterVersion, versionMax));
}

/** Exports omit deduplication state, since stored replies may contain any namespace's data. */
function exportedValuesOf({ limits, dirty }: ShardState, ids: readonly NamespaceId[]) {
  const namespaces = dirty.tables().namespaces.filter(({ id }) => ids.includes(id));
  return { dedupe: new DedupeTable(limits.dedupe), dirty: { namespaces, fenced: [] } };
}

/** The part that is equal on all replicas, in a canonical order. */
export function encodeSharedTables(state: ShardState): Uint8Array {
  const writer = new Writer(1024).withVersion(supportedVersions.newest);
  const tables = tablesShape(sharedNamespace, state.limits.dedupe);
  tables.write(writer, {
    ...valuesOf(state),
    namespaces: state.allNamespaces(),
    durable: state.durable,
  });
  return writer.finish();
}

function valuesOf({
  expirations,
  keyStamps,
  dedupe,
  reloadableDeletes,
  leases,
  dirty,
  mergeHistory,
  links,
}: ShardState) {
  const { through, passedAt } = expirations;
  const rows = {
    leases: leases.rows(),
    dirty: dirty.tables(),
    past: mergeHistory.tables,
    links: links.tables(),
    reloadableDeletes,
  };
  // ⚑ tables-key-stamps
  return { through, passedAt, keyStamps: keyStamps.entries(), dedupe, ...rows };
}

/**
 * Replaces all tables. Keeps the items, except those of namespaces that are not in the tables, and
 * the retained tag stamps. Each tagged item's last survived invalidation stays valid, since
 * everything new in the tables has a higher sequence than the common records. Changes nothing when
 * it throws.
 * @throws {DecodeError} when the bytes are malformed, or from a cluster with other limits
 */
export function loadTables(state: ShardState, bytes: Uint8Array): void {
  const { keyStamps, dedupe, leases, dirty, ...tables } = formatOf(state).decode(bytes);
  const loaded = new KeyStamps(state.limits.keyStampBuckets);
  if (!loaded.load(keyStamps))
    throw new DecodeError("invalid bucket in the key invalidation table");
  state.keyStamps = loaded;
  state.dedupe = dedupe;
  state.reloadableDeletes = tables.reloadableDeletes ?? new DedupeTable(reloadableDeleteLimits);
  state.durable = tables.durable;
  // ⚑ tables-load-leases
  state.leases = new LoadLeases(state.limits.loadLeasesMax, leases);
  // ⚑ tables-dirty-items
  state.dirty = new DirtyItems(dirty);
  // ⚑ tables-merged-past
  state.mergeHistory = new MergeHistory(tables.past, state.mergeHistory);
  // ⚑ tables-link-log
  state.links = new LinkLog(tables.links);
  state.expirations.load(tables.through, tables.passedAt);
  loadNamespaces(state, tables.namespaces);
}

function loadNamespaces(state: ShardState, tables: readonly NamespaceTables[]): void {
  const ids = new Set(tables.map((one) => one.id));
  for (const namespace of [...state.namespaces.values()]) {
    if (!ids.has(namespace.id)) state.removeNamespace(namespace);
  }
  for (const { id, settings, stamps, tags, soft } of tables) {
    let namespace = state.namespaces.get(id);
    if (namespace === undefined) {
      namespace = new Namespace(id, settings, state);
      state.addNamespace(namespace);
      namespace.stamps.load(stamps);
    } else {
      namespace.configure(settings);
      namespace.droppedAt = 0 as Sequence;
      // The tag stamps are now the union of both replicas' stamps.
      // ⚑ forgotten-by-both
      const forgotten = Math.min(namespace.stamps.forgotten, stamps.forgotten) as Sequence;
      namespace.stamps.load({ ...stamps, forgotten });
    }
    for (const { text, stamp } of tags) state.tags.importStamp(namespace, text, stamp);
    namespace.soft.load(soft);
  }
  state.rebuildNames();
}
