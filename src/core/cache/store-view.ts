// A read-only view of a shard's store for tests and the fault suite's checkers. It also checks that
// the parts of the store's state agree.

import { assert } from "../../base/assert.js";
import type { NamespaceId, ShardTime } from "../../model/ids.js";
import { type Handle, none } from "./eviction/item-access.js";
import type { StoredFields } from "./item/item-extras.js";
import { metadataOf } from "./item/item-parts.js";
import type { Namespace } from "./namespace.js";
import { viewOf } from "./page-edits.js";
import type { ShardState } from "./shard-state.js";
import { encodeSharedTables } from "./tables-codec.js";

/** An item or a page. Its value is valid until the store changes. */
export type ItemView = {
  readonly namespace: NamespaceId;
  readonly namespaceName: string;
  readonly key: Uint8Array;
  readonly fields: Readonly<StoredFields>;
  /** The end of its grace period; 0 means never. */
  readonly endsAt: ShardTime;
  readonly isStale: boolean;
};

export class StoreView {
  readonly #state: ShardState;

  constructor(state: ShardState) {
    // Readers cannot tell a deferred write from a stored one.
    state.deferred?.finish();
    this.#state = state;
  }

  /** Whether items are still arriving from a split or merge. Listing the items moves them all. */
  get isMigrating(): boolean {
    return this.#state.migration !== undefined;
  }

  get hasPages(): boolean {
    return this.#state.pages.size > 0;
  }

  /** The tables that must be equal on all replicas, encoded. */
  sharedTables(): Uint8Array {
    return encodeSharedTables(this.#state);
  }

  /** The items and pages that are not dead, in hash order. */
  items(): ItemView[] {
    const state = this.#state;
    const live = [...state.all()].filter((item) => {
      const namespace = state.ownerOf(item);
      if (state.isDead(namespace, item)) return false;
      // Only the last step of a migration marks the orphans.
      const mayBeOrphan = this.isMigrating && state.isPage(namespace, item);
      return !mayBeOrphan || state.pages.of(state.items.key(item))?.root !== undefined;
    });
    return live.map((item) => this.#viewOf(item));
  }

  /** The item that owns a page, if it is here. */
  collectionOf(page: ItemView): ItemView | undefined {
    const group = this.#state.pages.of(page.key);
    const root = group?.root === undefined ? none : this.#state.find(group.namespace, group.root);
    return root === none ? undefined : this.#viewOf(root);
  }

  /** @throws {AssertionError} naming the inconsistency */
  checkInvariants(): void {
    checkState(this.#state);
  }

  #viewOf(item: Handle): ItemView {
    const { items } = this.#state;
    const namespace = this.#state.ownerOf(item);
    return {
      namespace: namespace.id,
      namespaceName: namespace.settings.name,
      key: items.key(item),
      fields: { value: viewOf(this.#state, item), ...metadataOf(items, item) },
      endsAt: items.endsAt(item),
      isStale: namespace.softenedBy(item) !== undefined,
    };
  }
}

function checkState(state: ShardState): void {
  state.index.checkInvariants();
  const byNamespace = new Map<Namespace, Handle[]>();
  for (const namespace of state.namespaces.values()) byNamespace.set(namespace, []);
  let count = 0;
  for (const item of state.all()) {
    const items = byNamespace.get(state.ownerOf(item));
    assert(items !== undefined, "an item's namespace is known");
    if (!state.isPage(state.ownerOf(item), item)) items.push(item);
    count++;
  }
  assert(count === state.index.size, "the index counts its items");
  for (const [namespace, items] of byNamespace) checkNamespace(state, namespace, items);
  checkPages(state);
  state.tags.checkInvariants();
  const { sessions, expired } = state.dedupe.size;
  assert(sessions <= state.limits.dedupe.clientsMax, "sessions stay within their bound");
  assert(expired <= state.limits.dedupe.clientsMax, "forgotten clients stay within their bound");
}

function checkPages(state: ShardState): void {
  const sums = new Map<{ readonly bytes: number } | undefined, number>();
  for (const item of state.pages.size === 0 ? [] : state.all()) {
    if (!state.isPage(state.ownerOf(item), item)) continue;
    const group = state.pages.of(state.items.key(item));
    sums.set(group, (sums.get(group) ?? 0) + state.items.bytes(item));
  }
  for (const [group, sum] of sums) assert(group?.bytes === sum, "a collection counts its pages");
}

function checkNamespace(state: ShardState, namespace: Namespace, items: readonly Handle[]): void {
  namespace.order.checkInvariants(items);
  assert(namespace.items === items.length, "the namespace counts its items");
  const { hashes } = namespace;
  const known = new Set(items.map((item) => state.items.computeHash(item)));
  hashes.visit(0, Number.POSITIVE_INFINITY, (hash) => {
    assert(known.delete(hash), "the namespace lists only hashes of its items");
  });
  for (const hash of known) assert(hash >= hashes.knownTo, "the namespace lists its hashes");
  let bytes = 0;
  let persistent = 0;
  for (const item of items) {
    if (state.items.expiresAt(item) === 0) persistent += state.items.bytes(item);
    assert(state.items.owner(item) === namespace.owner, "an item knows its namespace");
    bytes += state.items.bytes(item);
  }
  assert(persistent === namespace.persistentBytes, "the namespace counts the bytes without a TTL");
  assert(bytes === namespace.bytes, () => `Σ footprint is ${bytes}, accounted ${namespace.bytes}`);
}
