// Maps the pages of large collections to their owning item (PROTOCOL §18). Pages are indexed, but
// are evicted, expired and counted only through that item. After its removal they are freed
// incrementally, once the removal can no longer be rolled back.

import { bytesEqual } from "../../base/bytes.js";
import type { PageRef } from "../../model/data-record.js";
import type { Sequence } from "../../model/ids.js";
import { pageKey, pageNumberIn, pagesIdIn } from "../../model/page-key.js";
import type { Namespace } from "./namespace.js";

type Group = {
  readonly id: Uint8Array;
  readonly namespace: Namespace;
  /** The owning item's key; undefined if the item is absent. */
  root: Uint8Array | undefined;
  /** The last sequence when the owning item was removed; undefined if it never arrived. */
  removedAt: Sequence | undefined;
  /** The stored pages. In an old collection, their numbers can be billions apart. */
  readonly numbers: Set<number>;
  /** The footprint of the stored pages. The owning item says what it should be. */
  bytes: number;
};

/** The pages of one shard's items, grouped by key prefix. */
export class PageGroups {
  readonly #groups = new Map<string, Group>();
  /** Groups whose owning item is absent. */
  readonly #orphans = new Set<Group>();

  get size(): number {
    return this.#groups.size;
  }

  /** The group of the page with this key. */
  of(key: Uint8Array): Readonly<Group> | undefined {
    return this.#groups.get(pagesIdIn(key));
  }

  /**
   * Records a new page, which may arrive before its item.
   * @param removedAt when the owning item was removed, for a page migrated from another shard
   */
  addPage(namespace: Namespace, key: Uint8Array, bytes: number, removedAt?: Sequence): void {
    const id = pagesIdIn(key);
    let group = this.#groups.get(id);
    if (group === undefined) {
      group = this.#add(namespace, key.slice(0, id.length), id);
      group.removedAt = removedAt;
      this.#orphans.add(group);
    }
    group.numbers.add(pageNumberIn(key));
    group.bytes += bytes;
  }

  resizePage(key: Uint8Array, growth: number): void {
    const group = growth === 0 ? undefined : this.#groups.get(pagesIdIn(key));
    if (group !== undefined) group.bytes += growth;
  }

  removePage(key: Uint8Array, bytes: number): void {
    const group = this.#groups.get(pagesIdIn(key));
    if (group === undefined) return;
    group.numbers.delete(pageNumberIn(key));
    group.bytes -= bytes;
    this.#dropIfEmpty(group);
  }

  /** Records the arrival of an item with pages. */
  claim(namespace: Namespace, { id }: PageRef, root: Uint8Array): void {
    const text = pagesIdIn(id);
    const group = this.#groups.get(text) ?? this.#add(namespace, id.slice(), text);
    group.root = root.slice();
    group.removedAt = undefined;
    this.#orphans.delete(group);
  }

  /** Releases a removed item's pages, unless a rename has passed them to another item. */
  release({ id }: PageRef, root: Uint8Array, last: Sequence): void {
    const group = this.#groups.get(pagesIdIn(id));
    if (group?.root === undefined || !bytesEqual(group.root, root)) return;
    group.root = undefined;
    group.removedAt = last;
    this.#orphans.add(group);
    this.#dropIfEmpty(group);
  }

  /** Call this once all items have arrived: any group still without an item is an orphan. */
  settle(last: Sequence): void {
    for (const group of this.#orphans) group.removedAt ??= last;
  }

  /**
   * Frees pages whose items were removed at or before `acked`. Checks about `max`, and returns the
   * number checked.
   * @param free removes the page with this key, if there is one
   */
  free(
    acked: Sequence,
    max: number,
    free: (namespace: Namespace, key: Uint8Array) => void,
  ): number {
    let visits = 0;
    for (const group of this.#orphans) {
      if (visits >= max) break;
      // ⚑ pages-outlive-their-item
      if (group.removedAt === undefined || group.removedAt > acked) continue;
      visits += this.#freeSome(group, max - visits, free);
    }
    return visits;
  }

  /** Frees all pages of a namespace. */
  freeNamespace(namespace: Namespace, free: (namespace: Namespace, key: Uint8Array) => void): void {
    for (const group of [...this.#groups.values()]) {
      if (group.namespace !== namespace) continue;
      group.root = undefined;
      this.#freeSome(group, Number.POSITIVE_INFINITY, free);
      this.#dropIfEmpty(group);
    }
  }

  clear(): void {
    this.#groups.clear();
    this.#orphans.clear();
  }

  #add(namespace: Namespace, id: Uint8Array, text: string): Group {
    const group = {
      id,
      namespace,
      root: undefined,
      removedAt: undefined,
      numbers: new Set<number>(),
      bytes: 0,
    };
    this.#groups.set(text, group);
    return group;
  }

  /** Returns the number of page lookups. */
  #freeSome(
    group: Group,
    max: number,
    free: (namespace: Namespace, key: Uint8Array) => void,
  ): number {
    let visits = 0;
    for (const number of group.numbers) {
      if (visits >= max) break;
      free(group.namespace, pageKey(group.id, number));
      visits++;
    }
    return visits;
  }

  #dropIfEmpty(group: Group): void {
    if (group.numbers.size > 0 || group.root !== undefined) return;
    this.#groups.delete(pagesIdIn(group.id));
    this.#orphans.delete(group);
  }
}
