// The reference model of a shard: linear scans of plain arrays, and a list of all invalidations. It
// is slow but simple, and derived from the specification, not from the engine.
import type { MutationOutcome } from "../../../src/model/data-record.js";
import type { NamespaceConfig } from "../../../src/model/namespace-config.js";
import type { NaiveOrder } from "./eviction/naive-order.js";
import { NaiveDedupe } from "./naive-dedupe.js";

export type NaiveItem = {
  readonly namespace: number;
  readonly key: string;
  value: string;
  version: number;
  stamp: number;
  expiresAt: number;
  tags: readonly string[];
  graceMs: number;
  sourceVersion: number;
  /** Whether a load stored it in a namespace that never evicts. */
  isLoaded: true | undefined;
  insync: boolean;
};

export type NaiveNamespace = {
  readonly id: number;
  readonly name: string;
  config: NamespaceConfig;
  shareBytes: number;
  shareItems: number;
  generation: number;
  order: NaiveOrder;
};

/** Covers the whole namespace unless `tag` is set. */
type Invalidation = {
  readonly namespace: number;
  readonly at: number;
  readonly tag?: string;
};

/** The engine's expected result, except for eviction victims, which are checked by their effect. */
export type Expected =
  | { readonly kind: "refuse"; readonly code: string }
  | { readonly kind: "answer"; readonly status: string; readonly version: number }
  | {
      readonly kind: "apply";
      readonly existed: boolean;
      readonly insync: boolean;
      readonly outcome: MutationOutcome;
      /** The resulting item without its version; undefined if none is stored. */
      readonly put: Omit<NaiveItem, "version"> | undefined;
    };

/** Eight size classes per power of two, found by linear search. */
export function naiveFootprint(
  item: Pick<NaiveItem, "key" | "value" | "tags" | "graceMs" | "sourceVersion" | "isLoaded">,
): number {
  const tags = item.tags.reduce((sum, tag) => sum + 2 + Buffer.byteLength(tag), 0);
  const rare = item.graceMs > 0 || item.sourceVersion > 0 || item.isLoaded ? 12 : 0;
  const extras = item.tags.length > 0 ? 20 + tags : rare;
  const content = 32 + Buffer.byteLength(item.key) + Buffer.byteLength(item.value) + extras;
  for (let unit = 1; ; unit *= 2) {
    for (let steps = 8; steps < 16; steps++) if (steps * unit >= content) return steps * unit + 8;
  }
}

/** Whether an item's expiry and grace have passed. */
export function isPastGrace(item: Pick<NaiveItem, "expiresAt" | "graceMs">, now: number): boolean {
  return item.expiresAt !== 0 && item.expiresAt + item.graceMs <= now;
}

export class NaiveShard {
  readonly namespaces: NaiveNamespace[] = [];
  items: NaiveItem[] = [];
  readonly dedupe: NaiveDedupe;
  /** The sequence of each key's last delete. */
  readonly #deletes = new Map<string, number>();
  #invalidations: Invalidation[] = [];
  /** The last TIME record's time. */
  #time = 0;

  constructor(limits: { clientsMax: number; rowsPerClientMax: number; sessionMs: number }) {
    this.dedupe = new NaiveDedupe(limits);
  }

  named(name: string): NaiveNamespace | undefined {
    return this.namespaces.find((one) => one.name === name);
  }

  find(namespace: number, key: string): NaiveItem | undefined {
    return this.items.find((item) => item.namespace === namespace && item.key === key);
  }

  /** The sequences of the records that invalidated an item. */
  invalidatedAt(item: Pick<NaiveItem, "namespace" | "stamp" | "tags">): number[] {
    return this.#invalidations
      .filter((one) => one.namespace === item.namespace)
      .filter(
        (one) => item.stamp < one.at && (one.tag === undefined || item.tags.includes(one.tag)),
      )
      .map((one) => one.at);
  }

  /** Whether a record has invalidated the item, or advanced time past its expiry and grace. */
  isDead(item: NaiveItem): boolean {
    return isPastGrace(item, this.#time) || this.invalidatedAt(item).length > 0;
  }

  live(namespace: number, key: string, now: number): NaiveItem | undefined {
    const item = this.find(namespace, key);
    if (item === undefined || this.isDead(item)) return undefined;
    return item.expiresAt !== 0 && item.expiresAt <= now ? undefined : item;
  }

  /** Whether a load that began at `stamp` is invalidated by later changes. */
  tooLate(namespace: number, key: string, tags: readonly string[], stamp: number): boolean {
    if (stamp < (this.#deletes.get(`${namespace}/${key}`) ?? 0)) return true;
    return this.invalidatedAt({ namespace, stamp, tags }).length > 0;
  }

  bytesOf(namespace: number): number {
    return this.items
      .filter((item) => item.namespace === namespace)
      .reduce((sum, item) => sum + naiveFootprint(item), 0);
  }

  countOf(namespace: number): number {
    return this.items.filter((item) => item.namespace === namespace).length;
  }

  put(item: NaiveItem): void {
    const order = this.namespaces.find((one) => one.id === item.namespace)?.order;
    const present = this.find(item.namespace, item.key);
    if (present === undefined) {
      this.items.push(item);
      order?.insert(item.key);
    } else {
      Object.assign(present, item);
      order?.hit(item.key);
    }
  }

  remove(namespace: number, key: string, evicted: boolean): void {
    const item = this.find(namespace, key);
    if (item === undefined) return;
    this.items = this.items.filter((one) => one !== item);
    this.namespaces.find((one) => one.id === namespace)?.order.remove(key, evicted);
  }

  delete(namespace: number, key: string, at: number): void {
    this.remove(namespace, key, false);
    this.#deletes.set(`${namespace}/${key}`, at);
  }

  invalidate(namespace: number, at: number, tag?: string): void {
    const tagField = tag === undefined ? {} : { tag };
    this.#invalidations.push({ namespace, at, ...tagField });
  }

  /** Applies a TIME record, which expires items and idle sessions. */
  advanceTime(now: number): void {
    this.#time = now;
    this.dedupe.advanceTime(now);
  }

  drop(namespace: number): void {
    this.items = this.items.filter((item) => item.namespace !== namespace);
    this.#invalidations = this.#invalidations.filter((one) => one.namespace !== namespace);
    const at = this.namespaces.findIndex((one) => one.id === namespace);
    if (at >= 0) this.namespaces.splice(at, 1);
  }
}
