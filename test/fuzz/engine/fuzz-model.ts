// The expected contents of a shard, fast enough for millions of steps: the naive model's rules with
// a map in place of lists. A record invalidates the items present when it is applied. Dead items
// may be freed at any later time, so only live ones are known exactly.

import { NaiveDedupe } from "../../core/cache/naive-dedupe.js";
import type { ModelView } from "../../core/cache/naive-evaluate.js";
import {
  isPastGrace,
  type NaiveItem,
  type NaiveNamespace,
  naiveFootprint,
} from "../../core/cache/naive-shard.js";

/** A namespace and what was invalidated in it. */
export type FuzzNamespace = Omit<NaiveNamespace, "order"> & {
  /** The sequence of the last namespace-wide invalidation. */
  all: number;
  /** The sequence at which forgotten tags count as invalidated. */
  floor: number;
  /** The last invalidation of each remembered tag. */
  readonly tags: Map<string, number>;
};

/** The bounds that the model shares with the store. */
export type FuzzLimits = {
  readonly keyStampBuckets: number;
  readonly dedupe: ConstructorParameters<typeof NaiveDedupe>[0];
};

/** An item and the record that invalidated it. */
export type DeadItem = NaiveItem & { readonly killedAt: number };

/** Hashes a key. Keys in the same hash bucket share a delete stamp. */
export type HashOf = (namespace: number, key: string) => number;

export class FuzzModel implements ModelView {
  readonly namespaces = new Map<string, FuzzNamespace>();
  readonly dedupe: NaiveDedupe;
  readonly alive = new Map<string, NaiveItem>();
  /** Invalidated items that may not be freed yet. */
  readonly dead = new Map<string, DeadItem>();
  readonly #deletes: Float64Array;
  readonly #hashOf: HashOf;

  constructor(limits: FuzzLimits, hashOf: HashOf) {
    this.dedupe = new NaiveDedupe(limits.dedupe);
    this.#deletes = new Float64Array(limits.keyStampBuckets);
    this.#hashOf = hashOf;
  }

  get items(): NaiveItem[] {
    return [...this.alive.values()];
  }

  named(name: string): FuzzNamespace | undefined {
    return this.namespaces.get(name);
  }

  byId(id: number): FuzzNamespace {
    for (const one of this.namespaces.values()) if (one.id === id) return one;
    throw new Error(`namespace ${id} is not in the model`);
  }

  find(namespace: number, key: string): NaiveItem | undefined {
    return this.alive.get(nameOf(namespace, key));
  }

  findDead(namespace: number, key: string): DeadItem | undefined {
    return this.dead.get(nameOf(namespace, key));
  }

  live(namespace: number, key: string, now: number): NaiveItem | undefined {
    const item = this.find(namespace, key);
    return item === undefined || isExpired(item, now) ? undefined : item;
  }

  countOf(namespace: number): number {
    return this.#sum(this.alive, namespace, () => 1);
  }

  /** The total footprint of live items, and of those that may not be freed yet. */
  bytesOf(namespace: number): { readonly alive: number; readonly dead: number } {
    return {
      alive: this.#sum(this.alive, namespace, naiveFootprint),
      dead: this.#sum(this.dead, namespace, naiveFootprint),
    };
  }

  /** The last delete of a key, or of one in its bucket. */
  deletedAt(namespace: number, key: string): number {
    return this.#deletes[this.#bucketOf(namespace, key)] ?? 0;
  }

  tooLate(id: number, key: string, tags: readonly string[], stamp: number): boolean {
    const namespace = this.byId(id);
    if (stamp < this.deletedAt(id, key) || stamp < namespace.all) return true;
    if (tags.length > 0 && stamp < namespace.floor) return true;
    return tags.some((tag) => stamp < (namespace.tags.get(tag) ?? 0));
  }

  put(item: NaiveItem): void {
    const name = nameOf(item.namespace, item.key);
    this.dead.delete(name);
    this.alive.set(name, item);
  }

  /** Evicts an item, which may be dead. */
  remove(namespace: number, key: string): void {
    const name = nameOf(namespace, key);
    this.alive.delete(name);
    this.dead.delete(name);
  }

  delete(namespace: number, key: string, at: number): void {
    this.remove(namespace, key);
    this.#deletes[this.#bucketOf(namespace, key)] = at;
  }

  invalidate(id: number, at: number, tag?: string): void {
    const namespace = this.byId(id);
    if (tag === undefined) {
      namespace.all = at;
      this.#markDead(at, (item) => item.namespace === id);
      return;
    }
    // Delete first, so that the map stays in stamp order.
    namespace.tags.delete(tag);
    namespace.tags.set(tag, at);
    this.#markDead(at, (item) => item.namespace === id && item.tags.includes(tag));
  }

  /** May invalidate more items than the tag did, but never fewer. */
  forgetTag(id: number, tag: string, at: number): void {
    const namespace = this.byId(id);
    namespace.floor = Math.max(namespace.floor, namespace.tags.get(tag) ?? 0);
    namespace.tags.delete(tag);
    const { floor } = namespace;
    this.#markDead(
      at,
      (item) => item.namespace === id && item.tags.length > 0 && item.stamp < floor,
    );
  }

  tagCount(): number {
    let count = 0;
    for (const one of this.namespaces.values()) count += one.tags.size;
    return count;
  }

  /** Applies a TIME record. */
  pass(now: number, at: number): void {
    this.#markDead(at, (item) => isPastGrace(item, now));
    this.dedupe.advanceTime(now);
  }

  drop(name: string, id: number, at: number): void {
    this.#markDead(at, (item) => item.namespace === id);
    this.namespaces.delete(name);
  }

  /** Counts the dead items that may be freed once `acked` is acknowledged. */
  countFreeable(acked: number): number {
    let count = 0;
    for (const item of this.dead.values()) if (item.killedAt <= acked) count++;
    return count;
  }

  #markDead(killedAt: number, matches: (item: NaiveItem) => boolean): void {
    for (const [name, item] of this.alive) {
      if (!matches(item)) continue;
      this.alive.delete(name);
      this.dead.set(name, { ...item, killedAt });
    }
  }

  #sum(
    items: ReadonlyMap<string, NaiveItem>,
    namespace: number,
    weightOf: (item: NaiveItem) => number,
  ): number {
    let sum = 0;
    for (const item of items.values()) if (item.namespace === namespace) sum += weightOf(item);
    return sum;
  }

  #bucketOf(namespace: number, key: string): number {
    return this.#hashOf(namespace, key) % this.#deletes.length;
  }
}

/** Whether a read at this time finds the item expired. */
function isExpired(item: Pick<NaiveItem, "expiresAt">, now: number): boolean {
  return item.expiresAt !== 0 && item.expiresAt <= now;
}

function nameOf(namespace: number, key: string): string {
  return `${namespace}/${key}`;
}
