// A deduplicated set of keys and tags to invalidate, grouped by namespace.

import { getOrCreate } from "../../base/maps.js";

type NamespaceTargets = {
  isWhole: boolean;
  readonly keys: Set<string>;
  readonly tags: Set<string>;
};

export class Targets {
  readonly #namespaces = new Map<string, NamespaceTargets>();
  #size = 0;
  #additions = 0;

  /** The number of keys, tags and whole namespaces. */
  get size(): number {
    return this.#size;
  }

  /** Increases with every target that was not already present or covered by another. */
  get additions(): number {
    return this.#additions;
  }

  entries(): IterableIterator<[string, Readonly<NamespaceTargets>]> {
    return this.#namespaces.entries();
  }

  addKey(namespace: string, key: string): void {
    this.#add(this.#targetsFor(namespace), "keys", key);
  }

  addTag(namespace: string, tag: string): void {
    this.#add(this.#targetsFor(namespace), "tags", tag);
  }

  /** Adds everything in a namespace. */
  addNamespace(namespace: string): void {
    const targets = this.#targetsFor(namespace);
    if (targets.isWhole) return;
    this.#size += 1 - targets.keys.size - targets.tags.size;
    this.#additions++;
    targets.isWhole = true;
    targets.keys.clear();
    targets.tags.clear();
  }

  addAll(others: Targets): void {
    for (const [namespace, targets] of others.entries()) this.addEntry(namespace, targets);
  }

  /** Adds one of the {@link entries} of other targets. */
  addEntry(namespace: string, { isWhole, keys, tags }: Readonly<NamespaceTargets>): void {
    if (isWhole) this.addNamespace(namespace);
    for (const key of keys) this.addKey(namespace, key);
    for (const tag of tags) this.addTag(namespace, tag);
  }

  /** Falls back to whole namespaces if there are more than `max` targets. */
  limitTo(max: number): void {
    if (this.#size <= max) return;
    for (const namespace of this.#namespaces.keys()) this.addNamespace(namespace);
  }

  #targetsFor(namespace: string): NamespaceTargets {
    return getOrCreate(this.#namespaces, namespace, () => ({
      isWhole: false,
      keys: new Set(),
      tags: new Set(),
    }));
  }

  #add(targets: NamespaceTargets, kind: "keys" | "tags", name: string): void {
    if (targets.isWhole || targets[kind].has(name)) return;
    targets[kind].add(name);
    this.#additions++;
    this.#size++;
  }
}
