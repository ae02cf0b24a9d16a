// Tracks which namespaces of a shard may exceed their memory limit, so that eviction need not check
// them all.

import type { Namespace } from "../namespace.js";
import type { NamespaceTable } from "../namespace-table.js";
import type { SharedBudgets } from "./shared-budget.js";

export class BudgetWatchlist {
  readonly #namespaces: NamespaceTable;
  /** Tracks the shared budgets that may be exceeded, for all shards. */
  readonly #sharedBudgets: SharedBudgets;
  /** Namespaces that have their own budget. */
  #unshared: Namespace[] = [];

  constructor(namespaces: NamespaceTable, common: SharedBudgets) {
    this.#namespaces = namespaces;
    this.#sharedBudgets = common;
  }

  /** Marks a namespace that may exceed its budget, or where a write is waiting for space. */
  add(namespace: Namespace): void {
    const { budget } = namespace;
    if (budget.isShared) {
      if (namespace.needsEviction()) this.#sharedBudgets.overBudget.add(budget);
      return;
    }
    if (namespace.mayBeOverBudget) return;
    namespace.mayBeOverBudget = true;
    this.#unshared.push(namespace);
  }

  /** Marks all namespaces, because their shares may have changed. */
  addAll(): void {
    for (const namespace of this.#namespaces.values()) this.add(namespace);
  }

  /** Returns the namespaces that are over budget or have a write waiting for space. */
  overBudget(): readonly Namespace[] {
    const { overBudget } = this.#sharedBudgets;
    if (this.#unshared.length === 0 && overBudget.size === 0) return this.#unshared;
    this.#unshared = this.#unshared.filter((namespace) => {
      const needsEviction = namespace.droppedAt === 0 && namespace.needsEviction();
      if (!needsEviction) namespace.budget.endWait();
      namespace.mayBeOverBudget = needsEviction && !namespace.budget.isShared;
      return namespace.mayBeOverBudget;
    });
    const candidates = [...this.#unshared];
    for (const budget of overBudget) {
      const namespace = this.#namespaces.get(budget.namespace);
      if (namespace?.budget === budget && namespace.needsEviction()) candidates.push(namespace);
    }
    return candidates;
  }

  /**
   * Drops a deleted namespace. A backup never calls {@link overBudget}, which would do that too.
   */
  remove(namespace: Namespace): void {
    if (namespace.mayBeOverBudget)
      this.#unshared = this.#unshared.filter((one) => one !== namespace);
  }

  clear(): void {
    this.#unshared = [];
  }
}
