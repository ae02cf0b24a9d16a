// Tracks a shard's dirty items: write-behind changes not yet flushed to the origin (PROTOCOL §14).
// The items are stored normally. This index is part of the shard's replicated metadata, so it
// survives replication, restarts and splits.

import { byteText } from "../../base/bytes.js";
import {
  bytes,
  counter,
  double,
  flag,
  list,
  omittable,
  optional,
  since,
  struct,
  type ValueOf,
} from "../../base/schema.js";
import type { NamespaceId, Sequence, ShardTime } from "../../model/ids.js";
import { pendingAfter, pendingChanges } from "../../model/pending-changes.js";
import type { SlotRange } from "../../model/shard-map.js";
import { slotOf } from "../../model/slot.js";

const dirtyRow = struct({
  key: bytes,
  /** The record that wrote the item. */
  version: counter<Sequence>(),
  isGone: flag,
  /** Whether the key has since been invalidated. If so, the item is removed once it is clean. */
  isKilled: flag,
  /** The expiry to apply once the item is clean; 0 means never. */
  expiresAt: double<ShardTime>(),
  /** The shard time of the oldest unflushed change. */
  since: double<ShardTime>(),
  /** The item's footprint. */
  bytes: counter(),
  pending: omittable(since(6, optional(pendingChanges), undefined), undefined),
});
type DirtyRow = ValueOf<typeof dirtyRow>;

/** The serialized rows, in their order, and the fences. */
export const dirtyTables = struct({
  namespaces: list(struct({ id: counter<NamespaceId>(), rows: list(dirtyRow) })),
  /** Namespaces whose origin rejects batches from before the shard's last data loss. */
  fenced: list(counter<NamespaceId>()),
});
type DirtyTables = ValueOf<typeof dirtyTables>;

export const noDirtyTables: DirtyTables = { namespaces: [], fenced: [] };

type Rows = { readonly byKey: Map<string, DirtyRow>; bytes: number };

export class DirtyItems {
  readonly #namespaces = new Map<NamespaceId, Rows>();
  readonly #fenced = new Set<NamespaceId>();

  constructor({ namespaces, fenced }: DirtyTables = noDirtyTables) {
    for (const { id, rows } of namespaces) {
      for (const row of rows) this.record(id, { ...row, key: row.key.slice() });
    }
    for (const id of fenced) this.#fenced.add(id);
  }

  /**
   * Combines the items of merged shards. A namespace stays fenced only if every part has it fenced.
   */
  static union(parts: readonly DirtyItems[]): DirtyItems {
    const all = parts.map((part) => part.tables());
    const namespaces = [...new Set(parts.flatMap((part) => part.namespaces))].map((id) => {
      const rows = parts.flatMap((part) => [...part.of(id)]);
      return { id, rows: rows.sort((a, b) => a.since - b.since) };
    });
    const fenced = all[0]?.fenced.filter((id) => parts.every((part) => part.isFenced(id))) ?? [];
    return new DirtyItems({ namespaces, fenced });
  }

  get isEmpty(): boolean {
    return this.#namespaces.size === 0;
  }

  /** The namespaces with dirty items. */
  get namespaces(): readonly NamespaceId[] {
    return [...this.#namespaces.keys()];
  }

  has(id: NamespaceId, key: Uint8Array): boolean {
    return this.get(id, key) !== undefined;
  }

  get(id: NamespaceId, key: Uint8Array): DirtyRow | undefined {
    // There are usually no dirty items, which avoids converting the key to a string.
    return this.#namespaces.get(id)?.byKey.get(byteText(key));
  }

  /** Returns a namespace's dirty items, longest waiting for a flush first. */
  of(id: NamespaceId): Iterable<DirtyRow> {
    return this.#namespaces.get(id)?.byKey.values() ?? [];
  }

  /** Returns the count and total footprint of a namespace's dirty items. */
  sizeOf(id: NamespaceId): { readonly items: number; readonly bytes: number } {
    const rows = this.#namespaces.get(id);
    return { items: rows?.byKey.size ?? 0, bytes: rows?.bytes ?? 0 };
  }

  /** Adds a row, or replaces the key's earlier row while keeping its position. */
  record(id: NamespaceId, row: DirtyRow): void {
    const rows = this.#namespaces.get(id) ?? { byKey: new Map(), bytes: 0 };
    const name = byteText(row.key);
    const before = rows.byKey.get(name);
    // ⚑ dirty-keeps-its-turn
    rows.byKey.set(name, { ...row, since: before?.since ?? row.since });
    rows.bytes += row.bytes - (before?.bytes ?? 0);
    this.#namespaces.set(id, rows);
  }

  /** Marks a dirty item as invalidated. */
  invalidate(id: NamespaceId, key: Uint8Array): void {
    const row = this.get(id, key);
    if (row !== undefined) this.record(id, { ...row, isKilled: true });
  }

  /** Changes the expiry of a dirty item. Returns false if it is not dirty. */
  touch(id: NamespaceId, key: Uint8Array, expiresAt: ShardTime): boolean {
    const row = this.get(id, key);
    if (row !== undefined) this.record(id, { ...row, expiresAt });
    return row !== undefined;
  }

  /** Forgets the changes up to this version. Removes and returns the row if no others are left. */
  clean(id: NamespaceId, key: Uint8Array, version: Sequence): DirtyRow | undefined {
    const row = this.get(id, key);
    if (row !== undefined && row.version !== version) this.#requeue(id, row, version);
    // ⚑ clean-what-was-flushed
    if (row === undefined || row.version !== version) return undefined;
    const rows = this.#namespaces.get(id);
    rows?.byKey.delete(byteText(key));
    if (rows !== undefined) rows.bytes -= row.bytes;
    if (rows?.byKey.size === 0) this.#namespaces.delete(id);
    return row;
  }

  /** Moves a row that has changed during its flush to the end, so that it starves no others. */
  #requeue(id: NamespaceId, row: DirtyRow, flushed: Sequence): void {
    const { pending } = row;
    const rest = pending === undefined ? row : { ...row, pending: pendingAfter(pending, flushed) };
    const byKey = this.#namespaces.get(id)?.byKey;
    // The origin lacks the row between its delete and the set that follows, so that stays next.
    if (pending?.deletedAt !== flushed) byKey?.delete(byteText(row.key));
    byKey?.set(byteText(row.key), rest);
  }

  isFenced(id: NamespaceId): boolean {
    return this.#fenced.has(id);
  }

  fence(id: NamespaceId): void {
    this.#fenced.add(id);
  }

  /** Call this after promoting a replica that may lack changes in flight to the origin. */
  unfence(id: NamespaceId): void {
    this.#fenced.delete(id);
  }

  /** Discards the state of a deleted namespace. */
  remove(id: NamespaceId): void {
    this.#namespaces.delete(id);
    this.#fenced.delete(id);
  }

  /** A copy that has only the items in these slots. */
  within({ lo, hi }: SlotRange): DirtyItems {
    const { namespaces, fenced } = this.tables();
    const isWithin = ({ key }: DirtyRow): boolean => {
      const slot = slotOf(key);
      return lo <= slot && slot <= hi;
    };
    const retained = namespaces.map(({ id, rows }) => ({ id, rows: rows.filter(isWithin) }));
    return new DirtyItems({ namespaces: retained, fenced });
  }

  /** Returns the serializable state in canonical order. */
  tables(): DirtyTables {
    const ids = [...this.#namespaces.keys()].sort((a, b) => a - b);
    return {
      namespaces: ids.map((id) => ({ id, rows: [...this.of(id)] })),
      fenced: [...this.#fenced].sort((a, b) => a - b),
    };
  }
}
