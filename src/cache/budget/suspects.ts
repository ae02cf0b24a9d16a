// Tracks which namespaces of a shard may exceed their memory limit, so that eviction need not check
// them all.

import type { Namespace } from "../namespace.js";
import type { NamespaceTable } from "../namespace-table.js";
import type { CommonBudgets } from "./shared-budget.js";

export class Suspects {
  readonly #namespaces: NamespaceTable;
  /** Tracks the shared budgets that may be exceeded, for all shards. */
  readonly #common: CommonBudgets;
  /** Namespaces that have their own budget. */
  #own: Namespace[] = [];

  constructor(namespaces: NamespaceTable, common: CommonBudgets) {
    this.#namespaces = namespaces;
    this.#common = common;
  }

  /** Marks a namespace that may exceed its budget, or where a write waits for room. */
  add(namespace: Namespace): void {
    const { budget } = namespace;
    if (budget.isCommon) {
      if (namespace.isCrowded()) this.#common.crowded.add(budget);
      return;
    }
    if (namespace.isSuspect) return;
    namespace.isSuspect = true;
    this.#own.push(namespace);
  }

  /** Marks all namespaces, because their shares may have changed. */
  addAll(): void {
    for (const namespace of this.#namespaces.values()) this.add(namespace);
  }

  /** Returns the namespaces that are over budget or have a write waiting for space. */
  crowded(): readonly Namespace[] {
    const { crowded } = this.#common;
    if (this.#own.length === 0 && crowded.size === 0) return this.#own;
    this.#own = this.#own.filter((namespace) => {
      const isCrowded = namespace.droppedAt === 0 && namespace.isCrowded();
      if (!isCrowded) namespace.budget.endWait();
      namespace.isSuspect = isCrowded && !namespace.budget.isCommon;
      return namespace.isSuspect;
    });
    const suspects = [...this.#own];
    for (const budget of crowded) {
      const namespace = this.#namespaces.get(budget.namespace);
      if (namespace?.budget === budget && namespace.isCrowded()) suspects.push(namespace);
    }
    return suspects;
  }

  /** Drops a deleted namespace. A backup never calls {@link crowded}, which would do that too. */
  remove(namespace: Namespace): void {
    if (namespace.isSuspect) this.#own = this.#own.filter((one) => one !== namespace);
  }

  clear(): void {
    this.#own = [];
  }
}
