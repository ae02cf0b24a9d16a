// The namespaces of one shard. Most have no items in a given shard, and for those only the
// replicated metadata is allocated.

import type { NamespaceId, Sequence } from "../../model/ids.js";
import type { ResolvedNamespace } from "../../model/shard-store.js";
import { type NamespaceStats, noCounts } from "../../model/statistics/namespace-stats.js";
import { Budget, shareOf } from "./budget/shared-budget.js";
import { Namespace, type NamespaceHost } from "./namespace.js";

/** An unused namespace without items or other state. Immutable. */
type IdleNamespace = {
  readonly view: ResolvedNamespace;
  /** The last invalidation of the whole namespace, which may be its first config. */
  readonly all: Sequence;
  /** See {@link InvalidationStamps.createdAt}. */
  readonly createdAt?: Sequence | undefined;
  /** The number of counted invalidations. */
  readonly invalidations: number;
};

/** Shards with the same config share one object: they make up most of a node's stats report. */
const unusedStats = new WeakMap<ResolvedNamespace, NamespaceStats>();

function statsOfUnused(view: ResolvedNamespace): NamespaceStats {
  let stats = unusedStats.get(view);
  if (stats === undefined) {
    const { id: namespace, name, shareBytes } = view;
    stats = { ...noCounts, shareBytes, namespace, name };
    unusedStats.set(view, stats);
  }
  return stats;
}

/** The namespaces of a shard. Each is built on first use. */
export class NamespaceTable {
  readonly #host: NamespaceHost;
  readonly #idle = new Map<NamespaceId, IdleNamespace>();
  readonly #used = new Map<NamespaceId, Namespace>();
  /** The newest namespace with each name, since names may be reused. */
  readonly #byName = new Map<string, ResolvedNamespace>();
  /** Whether an older namespace with the same name as a newer one is still here. */
  #hasDuplicateNames = false;
  /**
   * Whether the replica is primary, so that namespaces use the node's shared budgets and orders.
   */
  #isPrimary = false;
  #mayEvict = true;
  /** Caches the last lookup in `#used`, since consecutive requests usually share a namespace. */
  #recent: Namespace | undefined = undefined;

  constructor(host: NamespaceHost) {
    this.#host = host;
  }

  /** A used namespace, or a dropped one that still has items. */
  get(id: NamespaceId): Namespace | undefined {
    return this.#used.get(id);
  }

  /** All used namespaces, including dropped ones that still have items. */
  values(): IterableIterator<Namespace> {
    return this.#used.values();
  }

  /**
   * Returns a namespace, instantiating it if needed; undefined when the shard has none with this
   * id.
   */
  use(id: NamespaceId): Namespace | undefined {
    if (this.#recent?.id !== id) this.#recent = this.#used.get(id);
    const used = this.#recent;
    if (used !== undefined) return used.droppedAt === 0 ? used : undefined;
    const idle = this.#idle.get(id);
    if (idle === undefined) return undefined;
    const namespace = this.#build(idle);
    this.add(namespace);
    return namespace;
  }

  /** The current config with this id. */
  view(id: NamespaceId): ResolvedNamespace | undefined {
    const used = this.#recent?.id === id ? this.#recent : this.#used.get(id);
    if (used === undefined) return this.#idle.get(id)?.view;
    return used.droppedAt === 0 ? used.settings : undefined;
  }

  /** The current config with this name. */
  findByName(name: string): ResolvedNamespace | undefined {
    return this.#byName.get(name);
  }

  /** All current configs, sorted by id. */
  views(): ResolvedNamespace[] {
    const views = Array.from(this.#idle.values(), ({ view }) => view);
    for (const used of this.#used.values()) if (used.droppedAt === 0) views.push(used.settings);
    return views.sort((a, b) => a.id - b.id);
  }

  /** All current namespaces, sorted by id. Unused ones are instantiated temporarily. */
  all(): Namespace[] {
    const all = Array.from(this.#idle.values(), (idle) => this.#build(idle));
    for (const used of this.#used.values()) if (used.droppedAt === 0) all.push(used);
    return all.sort((a, b) => a.id - b.id);
  }

  stats(): NamespaceStats[] {
    const stats: NamespaceStats[] = [];
    for (const { view, invalidations } of this.#idle.values()) {
      const unused = statsOfUnused(view);
      stats.push(invalidations === 0 ? unused : { ...unused, invalidations });
    }
    for (const used of this.#used.values()) if (used.droppedAt === 0) stats.push(used.stats());
    return stats.sort((a, b) => a.namespace - b.namespace);
  }

  /**
   * Applies a config from a record, unless a newer one is present. The first config of a namespace,
   * and each of a new generation, invalidates everything. This also holds after a cold start, since
   * a load that began before this replica's history must be rejected.
   */
  configure(config: ResolvedNamespace, at: { sequence: Sequence; counts: boolean }): void {
    const { id, version, generation } = config;
    const before = this.view(id);
    if (before !== undefined && version < before.version) return;
    const view = this.#host.memory.views.intern(config);
    const isNewGeneration = before !== undefined && generation > before.generation;
    const used = this.#used.get(id);
    if (used === undefined) {
      const first = { all: at.sequence, createdAt: at.sequence, invalidations: 0 };
      if (this.#idle.has(id)) this.#countIdle(id, -1);
      // A property after a spread would give each object its own hidden class.
      const { all, createdAt, invalidations } = this.#idle.get(id) ?? first;
      this.#idle.set(id, { view, all, createdAt, invalidations });
      this.#countIdle(id, 1);
    } else used.configure(view);
    if (isNewGeneration) this.invalidate(id, at);
    this.#indexName(view);
  }

  /**
   * Invalidates a whole namespace without building it. Returns false if the shard does not have it.
   */
  invalidate(id: NamespaceId, at: { sequence: Sequence; counts: boolean }): boolean {
    const counted = at.counts ? 1 : 0;
    const idle = this.#idle.get(id);
    if (idle !== undefined) {
      const invalidations = idle.invalidations + counted;
      this.#idle.set(id, { view: idle.view, all: at.sequence, invalidations });
      return true;
    }
    const used = this.#used.get(id);
    if (used === undefined || used.droppedAt !== 0) return false;
    used.stamps.invalidateAll(at.sequence);
    used.counts.invalidations += counted;
    return true;
  }

  /** Adds a used namespace, replacing any with the same id. */
  add(namespace: Namespace): void {
    namespace.setPrimary(this.#isPrimary, this.#mayEvict);
    namespace.counts.invalidations = this.#idle.get(namespace.id)?.invalidations ?? 0;
    if (this.#isPrimary) namespace.moveTo(this.#budgets().of(namespace.id));
    this.#removeIdle(namespace.id);
    this.#used.set(namespace.id, namespace);
    this.#recent = undefined;
  }

  /**
   * Switches the namespaces between the node's shared budgets and orders and their own.
   * @param mayEvict false during a handover. Other shards then cannot evict a namespace's excess,
   * so it leaves the shared budget.
   */
  setPrimary(isPrimary: boolean, mayEvict = true): void {
    if (isPrimary === this.#isPrimary && mayEvict === this.#mayEvict) return;
    for (const id of isPrimary ? [] : this.#idle.keys()) this.#countIdle(id, -1);
    const isPromoted = isPrimary && !this.#isPrimary;
    this.#isPrimary = isPrimary;
    this.#mayEvict = mayEvict;
    for (const id of isPromoted ? this.#idle.keys() : []) this.#countIdle(id, 1);
    for (const used of this.#used.values()) {
      used.setPrimary(isPrimary, mayEvict);
      if (!isPrimary || (!mayEvict && used.fillsShare)) this.#leaveBudget(used);
      else if (used.droppedAt === 0) used.moveTo(this.#budgets().of(used.id));
    }
  }

  /**
   * Removes the namespaces from the shared budgets before their items are transferred or replaced.
   */
  leaveBudgets(): void {
    for (const id of this.#idle.keys()) this.#countIdle(id, -1);
    for (const used of this.#used.values()) this.#leaveBudget(used);
    this.#isPrimary = false;
  }

  /** Drops a used namespace. Its items stay until they are freed. */
  retire(used: Namespace): void {
    this.#leaveBudget(used);
    this.removeName(used.settings);
  }

  /** Removes a namespace whose items are gone. */
  delete(id: NamespaceId): void {
    const view = this.view(id);
    const used = this.#used.get(id);
    if (used !== undefined) this.#leaveBudget(used);
    this.#removeIdle(id);
    this.#used.delete(id);
    this.#recent = undefined;
    if (view !== undefined) this.removeName(view);
  }

  clear(): void {
    const isPrimary = this.#isPrimary;
    this.leaveBudgets();
    this.#isPrimary = isPrimary;
    this.#idle.clear();
    this.#used.clear();
    this.#recent = undefined;
    this.#byName.clear();
  }

  /** Starts with another shard's unused namespaces. */
  inherit(from: NamespaceTable): void {
    for (const [id, idle] of from.#idle) this.#idle.set(id, { ...idle, invalidations: 0 });
  }

  /** Also takes over the other shard's counters. */
  inheritCounters(from: NamespaceTable): void {
    for (const [id, idle] of from.#idle) this.#idle.set(id, idle);
    for (const namespace of this.#used.values())
      namespace.inheritCounters(from.#used.get(namespace.id));
  }

  /** Completes a replacement of all namespaces, and reduces the unused ones to their configs. */
  finishImport(): void {
    this.#recent = undefined;
    this.#idle.clear();
    for (const namespace of this.#used.values()) {
      if (!namespace.isUnused) continue;
      const { id, settings, stamps, counts } = namespace;
      const { invalidations } = counts;
      this.#used.delete(id);
      this.#idle.set(id, { view: settings, all: stamps.all, invalidations });
    }
    this.rebuildNames();
  }

  /** Rebuilds the table of names. */
  rebuildNames(): void {
    this.#byName.clear();
    this.#hasDuplicateNames = false;
    for (const view of this.views()) this.#indexName(view);
  }

  /** Removes a dropped namespace's name, which may now belong to another one. */
  removeName(view: ResolvedNamespace): void {
    if (this.#byName.get(view.name)?.id !== view.id) return;
    this.#byName.delete(view.name);
    if (this.#hasDuplicateNames) this.rebuildNames();
  }

  #budgets() {
    return this.#host.memory.budgets;
  }

  /** Adds an unused namespace's share to the shared budget, or removes it with `sign` −1. */
  #countIdle(id: NamespaceId, sign: 1 | -1): void {
    const idle = this.#isPrimary ? this.#idle.get(id) : undefined;
    if (idle === undefined) return;
    const budget = this.#budgets().of(id);
    budget.count(shareOf(idle.view), sign);
    if (sign < 0) this.#budgets().release(budget, idle.view.config.maxItems > 0);
  }

  #removeIdle(id: NamespaceId): void {
    this.#countIdle(id, -1);
    this.#idle.delete(id);
  }

  #leaveBudget(used: Namespace): void {
    const { budget } = used;
    if (!budget.isShared) return;
    used.moveTo(new Budget(used.id, false));
    this.#budgets().release(budget, used.config.maxItems > 0);
  }

  #indexName(view: ResolvedNamespace): void {
    const other = this.#byName.get(view.name);
    if (other !== undefined && other.id !== view.id) this.#hasDuplicateNames = true;
    if (other === undefined || other.id <= view.id) this.#byName.set(view.name, view);
  }

  #build({ view, all, createdAt }: IdleNamespace): Namespace {
    const namespace = new Namespace(view.id, view, this.#host);
    namespace.stamps.invalidateAll(all);
    namespace.stamps.createdAt = createdAt;
    return namespace;
  }
}
