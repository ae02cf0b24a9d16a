// The miss ratio curve samplers of a node. They share a memory limit and a CPU limit, and lower
// their sampling rates as namespaces and requests increase.

import type { NamespaceId } from "../../../model/ids.js";
import { limits } from "../../../model/limits.js";
import type { CurveObserver, ResolvedNamespace } from "../../../model/shard-store.js";
import type { CurveCounts } from "../../../model/statistics/miss-curve.js";
import type { ItemLayout } from "../item/item-layout.js";
import { CurveSampler, miniatureKeysMax, type SampledBudget } from "./curve-sampler.js";

/** If samplers are scarce, a namespace using less than this fraction of its budget gets none. */
const filledFraction = 1 / 4;

export class CurveSamplers implements CurveObserver {
  readonly #items: ItemLayout;
  readonly #samplers = new Set<CurveSampler>();
  #isStarted = false;

  constructor(items: ItemLayout) {
    this.#items = items;
  }

  /** Attaches a sampler to a shared budget that needs one, if capacity allows. */
  attach(budget: SampledBudget, settings: ResolvedNamespace): CurveSampler | undefined {
    const { size } = this.#samplers;
    if (!this.#isStarted || size >= limits.curvesMax) return undefined;
    if (size >= limits.curvesMax / 2 && isNearlyEmpty(budget)) return undefined;
    const targetKeys = keysPerSampler(size + 1);
    budget.sampler = new CurveSampler({ budget, settings, items: this.#items, targetKeys });
    this.#samplers.add(budget.sampler);
    for (const sampler of this.#samplers) sampler.targetKeys = targetKeys;
    return budget.sampler;
  }

  advance(ms: number): void {
    this.#isStarted = true;
    const isScarce = this.#samplers.size >= limits.curvesMax;
    for (const sampler of this.#samplers) {
      const { budget, settings } = sampler;
      const isObsolete = budget.isUnused || settings.config.eviction === "none";
      if (isObsolete || (isScarce && isNearlyEmpty(budget))) this.#detach(sampler);
    }
    const undersampled = [...this.#samplers].filter(({ pace }) => pace.needsSamples).length;
    const work = (limits.curveWorkPerSecond * ms) / 1000 / Math.max(1, undersampled);
    for (const sampler of this.#samplers) {
      sampler.targetKeys = keysPerSampler(this.#samplers.size);
      sampler.pace.refill(ms, work);
      sampler.advance(ms);
    }
  }

  counts(): ReadonlyMap<NamespaceId, CurveCounts> {
    return new Map([...this.#samplers].map((one) => [one.settings.id, one.counts()]));
  }

  get tableBytes(): number {
    return [...this.#samplers].reduce((sum, { tableBytes }) => sum + tableBytes, 0);
  }

  #detach(sampler: CurveSampler): void {
    sampler.budget.sampler = undefined;
    this.#samplers.delete(sampler);
  }
}

function keysPerSampler(samplers: number): number {
  return Math.min(miniatureKeysMax / 2, Math.floor(limits.curveKeysMax / samplers));
}

function isNearlyEmpty({ held, share }: SampledBudget): boolean {
  return held.bytes < share.bytes * filledFraction;
}
