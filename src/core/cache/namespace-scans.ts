// Finds the items of one namespace without visiting those of the others. A shard has one index for
// all its namespaces, so each also keeps the sorted hashes of its own keys. A namespace that makes
// up much of the shard keeps none: scanning the index is then as cheap, and its writes pay nothing.
// Both ways yield hash order, so a cursor stays valid when a namespace changes between them.

import { scanEnd } from "../../model/shard-store.js";
import { type Handle, none } from "./eviction/item-access.js";
import type { HashIndex } from "./index/hash-index.js";
import type { ItemLayout } from "./item/item-layout.js";
import type { Namespace } from "./namespace.js";

/** The part of a shard's state that scans need. */
type ScannedState = {
  readonly index: HashIndex;
  readonly items: ItemLayout;
  readonly deferred: { finish(): void } | undefined;
  readonly migration: object | undefined;
  range(from: number, out: Handle[], max: number): number;
};

/** A namespace keeps its hashes while it has no more items than this, or a smaller share. */
const kept = { items: 1024, share: 1 / 16 };
/** Below this share, its hashes are collected again in the background. */
const collectedShare = 1 / 32;
/** Collecting passes over this many items in the time that a sweep checks one. */
const visitsPerCheck = 16;

export class NamespaceScans {
  readonly #state: ScannedState;
  /** The namespaces whose hashes are incomplete. */
  readonly #incomplete = new Set<Namespace>();

  constructor(state: ScannedState) {
    this.#state = state;
  }

  /** Call this after adding an item, but not a page, to the index. */
  onAdded(namespace: Namespace, hash: number): void {
    const { hashes, items } = namespace;
    if (hash >= hashes.knownTo) return;
    if (items <= kept.items || items < this.#state.index.size * kept.share) hashes.add(hash);
    else {
      hashes.forget();
      this.#incomplete.add(namespace);
    }
  }

  /** Call this after removing such an item from the index. */
  onRemoved(namespace: Namespace, hash: number): void {
    const { hashes } = namespace;
    // ⚑ scan-keeps-shared-hash
    if (hash < hashes.knownTo && this.#findAt(namespace, hash) === 0) hashes.delete(hash);
  }

  /** Forgets a namespace that was removed, or else all. */
  remove(namespace?: Namespace): void {
    if (namespace === undefined) this.#incomplete.clear();
    else this.#incomplete.delete(namespace);
  }

  /**
   * Like `ShardState.range`, for the items of a namespace, without their pages. `out` may
   * also have other items, which the caller skips.
   */
  range(namespace: Namespace, from: number, out: Handle[], max: number): number {
    const state = this.#state;
    state.deferred?.finish();
    // After a split or merge, only the shard's scan claims the items that have not moved yet.
    // ⚑ scan-claims-waiting-items
    const isKnown = from < namespace.hashes.knownTo && state.migration === undefined;
    if (!isKnown) return state.range(from, out, max);
    out.length = 0;
    return namespace.hashes.visit(from, max, (hash) => this.#findAt(namespace, hash, out));
  }

  /** Collects some hashes of a namespace that others have outgrown. @param max as for a sweep */
  collect(max: number): void {
    const { index, items } = this.#state;
    for (const namespace of this.#incomplete) {
      if (namespace.items >= index.size * collectedShare) continue;
      const { hashes, owner } = namespace;
      const range: Handle[] = [];
      hashes.knownTo = index.range(hashes.knownTo, range, max * visitsPerCheck);
      for (const item of range)
        if (items.owner(item) === owner) hashes.add(items.computeHash(item));
      if (hashes.knownTo === scanEnd) this.#incomplete.delete(namespace);
      return;
    }
  }

  /** Counts the namespace's items with this hash, and adds them to `out`. */
  #findAt({ owner }: Namespace, hash: number, out?: Handle[]): number {
    const { index, items } = this.#state;
    let count = 0;
    for (let item = index.seek(hash); item !== none; item = index.next()) {
      if (items.owner(item) !== owner || items.computeHash(item) !== hash) continue;
      out?.push(item);
      count++;
    }
    return count;
  }
}
