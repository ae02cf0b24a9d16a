// Pools a namespace's memory budget across the primary shards of one node. A shard may exceed its
// own share, so that large items fit and idle shards waste no memory.

import type { NamespaceId } from "../../../model/ids.js";
import type { StoredConfig } from "../../../model/namespace-config.js";
import type { ResolvedNamespace } from "../../../model/shard-store.js";
import { largeItemBytes } from "../../../model/statistics/item-sample.js";
import type { CurveSampler } from "../curve/curve-sampler.js";
import type { LargeSizes } from "../large-sizes.js";
import { IdleClock } from "./idle-sample.js";

/** Writes may double an overdraft, up to this fraction of the budget. */
const headroomFraction = 1 / 8;

/** The fraction of a node's budget left to other items when one item nearly fills it. */
const othersFraction = 1 / 8;

export type Amount = { readonly bytes: number; readonly items: number };

export const zeroAmount: Amount = { bytes: 0, items: 0 };

export const unlimited: Amount = {
  bytes: Number.POSITIVE_INFINITY,
  items: Number.POSITIVE_INFINITY,
};

/** A budget's view of a namespace in one shard. */
type Member = {
  readonly owner: number;
  readonly config: StoredConfig;
  readonly evicts: boolean;
  readonly mayRefuse: boolean;
  readonly large: LargeSizes;
  readonly stamps: { readonly newest: number };
  readonly host: { readonly sweptTo: number };
  heldBytes(): number;
  evictableBytes(): number;
};

/** The combined limit and usage of several shards. */
export class Budget {
  readonly namespace: NamespaceId;
  /** Whether the budget may be shared by several shards. */
  readonly isShared: boolean;
  /** The sum of the shards' shares, capped by the nodes' memory. */
  readonly share = { bytes: 0, items: 0 };
  /** The shards' total usage. */
  readonly held = { bytes: 0, items: 0 };
  /** The namespace in each of the shards that has used it. */
  readonly members = new Set<Member>();
  /** The `max_bytes_pct` of a pooled namespace; 0 for a fixed size. */
  weight = 0;
  /** The time of its last hit or write; see {@link IdleClock}. */
  usedAt = 0;
  /** The time of its last hit; see `Heat.now`. */
  hitAt = Number.NEGATIVE_INFINITY;
  /** An upper bound on the size of its members' items. */
  largestBound = 0;
  /** Excess caused by shards arriving or leaving; see {@link SharedBudgets.reassign}. */
  overdraft = zeroAmount;
  /**
   * The same amount plus headroom for writes, which would otherwise evict while more shards are
   * arriving.
   */
  #extra = zeroAmount;
  /** The lowest limits of the namespace that the overdraft has been shrunk for. */
  #shrunkFor = unlimited;
  /** The space that a deferred write is waiting for. */
  wanted = zeroAmount;
  /** Bytes to free although the budget is not full, because the node has no memory left. */
  shortBy = 0;
  /** Whether the excess remains only because unevictable items had to be skipped. */
  isBehind = false;
  /** Estimates the effect of a different size. Only shared budgets have a sampler. */
  sampler: CurveSampler | undefined = undefined;
  /** The number of shards that use this budget. */
  #shards = 0;

  constructor(namespace: NamespaceId, isShared: boolean) {
    this.namespace = namespace;
    this.isShared = isShared;
  }

  get isUnused(): boolean {
    return this.#shards === 0;
  }

  /** Adds a shard's share, or removes it with `sign` −1. */
  count({ bytes, items }: Amount, sign: 1 | -1): void {
    this.#shards += sign;
    this.share.bytes += sign * bytes;
    this.share.items += sign * items;
  }

  /**
   * The amount to evict to meet the budget and fit a waiting write.
   * @param isLimited whether the number of items is limited
   */
  surplus(isLimited: boolean): Amount {
    const { held, bytesMax, shortBy } = this;
    // The waiting write may have become too large to ever fit.
    if (this.wanted.bytes > bytesMax) this.wanted = zeroAmount;
    const { wanted } = this;
    // A single item may exceed this node's share of the budget.
    const itemsRetained = this.isShared && wanted === zeroAmount ? 1 : 0;
    if (held.items <= itemsRetained) return zeroAmount;
    return {
      bytes: Math.max(held.bytes + wanted.bytes - bytesMax, shortBy),
      items: isLimited ? held.items + wanted.items - this.itemsMax : 0,
    };
  }

  /** Call this when no write is waiting for space, or nothing more can be evicted. */
  endWait(): void {
    this.wanted = zeroAmount;
    this.shortBy = 0;
  }

  /** @param spare the upper bound on the headroom for writes */
  setOverdraft(overdraft: Amount, spare: Amount): void {
    this.overdraft = overdraft;
    this.#shrunkFor = unlimited;
    this.#extra = amountOf((measure) => {
      const over = overdraft[measure];
      const headroom = Math.floor((this.share[measure] + over) * headroomFraction);
      return over + Math.min(over, headroom, spare[measure]);
    });
  }

  /** Scales the overdraft down with the namespace's limits. Idempotent: every shard calls it. */
  applyLimits(before: Amount, now: Amount): void {
    if (this.overdraft === zeroAmount) return;
    const from = amountOf((measure) => Math.min(before[measure], this.#shrunkFor[measure]));
    const scaleDown = (amount: Amount): Amount =>
      amountOf((measure) => {
        const fraction = now[measure] < from[measure] ? now[measure] / from[measure] : 1;
        return Math.floor(amount[measure] * fraction);
      });
    this.overdraft = scaleDown(this.overdraft);
    this.#extra = scaleDown(this.#extra);
    this.#shrunkFor = amountOf((measure) => Math.min(now[measure], from[measure]));
  }

  get bytesMax(): number {
    return this.bytesMaxWith(0);
  }

  /**
   * The effective limit with an item of this size. An item that nearly fills this node's share, or
   * exceeds it, raises the limit; otherwise the next small write would evict it.
   */
  bytesMaxWith(itemBytes: number): number {
    // A namespace with the whole pool is limited only by the nodes' memory.
    if (this.weight === 100) return Number.POSITIVE_INFINITY;
    const normal = this.share.bytes + this.#extra.bytes;
    const othersBytes = Math.floor(normal * othersFraction);
    const from = Math.max(normal - othersBytes, largeItemBytes - 1);
    if (!this.isShared || Math.max(itemBytes, this.largestBound) <= from) return normal;
    let max = 0;
    this.largestBound = 0;
    for (const { large, config, evicts } of this.members) {
      if (evicts) max = config.maxBytes;
      this.largestBound = Math.max(
        this.largestBound,
        large.bound > from ? large.largest() : large.bound,
      );
    }
    const largest = Math.max(itemBytes, this.largestBound);
    return largest <= from ? normal : Math.max(normal, Math.min(max, largest + othersBytes));
  }

  /** A node may keep one item, even if its share of `max_items` is less. */
  get itemsMax(): number {
    const items = this.share.items + this.#extra.items;
    return this.isShared ? Math.max(1, items) : items;
  }
}

/** The shared budgets of a node, by namespace. */
export class SharedBudgets {
  readonly #budgets = new Map<NamespaceId, Budget>();
  /** Budgets that are exceeded or have a write waiting for space. */
  readonly overBudget = new Set<Budget>();

  #weights: ReadonlyMap<NamespaceId, number> = new Map();

  readonly clock = new IdleClock();

  all(): Iterable<Budget> {
    return this.#budgets.values();
  }

  /** Whether some budget uses more than this fraction of one of its limits. */
  hasAnyAbove(fraction: number): boolean {
    for (const { held, share, bytesMax } of this.#budgets.values()) {
      if (held.bytes > bytesMax * fraction) return true;
      if (share.items > 0 && held.items > share.items * fraction) return true;
    }
    return false;
  }

  /** The highest fraction of any budget that is filled with unevictable items. */
  unevictableRatio(): number {
    let max = 0;
    for (const budget of this.#budgets.values()) {
      let bytes = 0;
      for (const member of budget.members) {
        if (!member.mayRefuse) break;
        bytes += member.heldBytes() - member.evictableBytes();
        const isCounted = !member.evicts && member.config.maxItems > 0;
        if (isCounted) max = Math.max(max, budget.held.items / budget.itemsMax);
      }
      if (bytes > 0) max = Math.max(max, bytes / budget.bytesMax);
    }
    return Math.min(1, max);
  }

  /** See {@link Budget.weight}. */
  weightOf(namespace: NamespaceId): number {
    return this.#weights.get(namespace) ?? 0;
  }

  /** Sets the namespaces of the pool, with their weights. */
  setPool(weights: ReadonlyMap<NamespaceId, number>): void {
    this.#weights = weights;
    for (const budget of this.#budgets.values()) {
      const weight = this.weightOf(budget.namespace);
      if (weight < budget.weight) this.overBudget.add(budget);
      budget.weight = weight;
    }
  }

  of(namespace: NamespaceId): Budget {
    let budget = this.#budgets.get(namespace);
    if (budget === undefined) {
      budget = new Budget(namespace, true);
      budget.weight = this.weightOf(namespace);
      budget.usedAt = this.clock.now;
      this.#budgets.set(namespace, budget);
    }
    return budget;
  }

  /**
   * Applies a change to the node's set of primaries. Shards move one at a time, so a full shard may
   * be here without the empty ones whose space it uses. The resulting excess becomes an overdraft
   * instead of being evicted. Returns whether any overdraft was set.
   * @param spareOf the maximum write headroom of a namespace's overdraft
   */
  reassign(change: () => void, spareOf: (namespace: NamespaceId) => Amount): boolean {
    const before = new Map<Budget, { readonly over: Amount; readonly overdraft: Amount }>();
    for (const budget of this.#budgets.values()) {
      before.set(budget, {
        over: subtract(budget.held, budget.share),
        overdraft: budget.overdraft,
      });
    }
    change();
    let isSet = false;
    for (const budget of this.#budgets.values()) {
      const { over = zeroAmount, overdraft = zeroAmount } = before.get(budget) ?? {};
      const overNow = subtract(budget.held, budget.share);
      if (overNow.bytes === over.bytes && overNow.items === over.items) continue;
      // Any excess with another cause still counts as excess.
      budget.setOverdraft(subtract(overNow, subtract(over, overdraft)), spareOf(budget.namespace));
      this.overBudget.add(budget);
      isSet = true;
    }
    return isSet;
  }

  /** Enforces the budgets again, since no more shards are expected. */
  endOverdrafts(): void {
    for (const budget of this.#budgets.values()) {
      if (budget.overdraft === zeroAmount) continue;
      budget.setOverdraft(zeroAmount, zeroAmount);
      this.overBudget.add(budget);
    }
  }

  /** Call this when no further eviction is possible or needed. */
  finishEviction(): void {
    for (const budget of this.overBudget) {
      budget.endWait();
      if (!budget.isBehind) this.overBudget.delete(budget);
      budget.isBehind = false;
    }
  }

  /**
   * Call this after removing a shard's share, since the remaining shards may now exceed the budget.
   * An unused budget is discarded.
   * @param isLimited whether the number of items is limited
   */
  release(budget: Budget, isLimited: boolean): void {
    if (!budget.isUnused) {
      const { bytes, items } = budget.surplus(isLimited);
      if (bytes > 0 || items > 0) this.overBudget.add(budget);
      return;
    }
    this.#budgets.delete(budget.namespace);
    this.overBudget.delete(budget);
  }
}

function amountOf(select: (measure: keyof Amount) => number): Amount {
  return { bytes: select("bytes"), items: select("items") };
}

/** Subtracts, clamping at zero. */
export function subtract(from: Amount, { bytes, items }: Amount): Amount {
  return { bytes: Math.max(0, from.bytes - bytes), items: Math.max(0, from.items - items) };
}

export function limitsOf({ maxBytes, maxItems }: StoredConfig): Amount {
  return { bytes: maxBytes, items: maxItems === 0 ? unlimited.items : maxItems };
}

export function shareOf({ shareBytes, shareItems }: ResolvedNamespace): Amount {
  return { bytes: shareBytes, items: shareItems };
}
