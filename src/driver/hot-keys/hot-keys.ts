// Detects this node's hot keys and chooses the hints for clients. A key is hot above a fraction of
// the node's capacity, estimated as throughput divided by utilization.

import { bytesEqual } from "../../base/bytes.js";
import { after, type Instant } from "../../base/time.js";
import type { HotHint } from "../../model/data-request.js";
import { limits } from "../../model/limits.js";
import type { ResolvedNamespace } from "../../model/shard-store.js";
import { KeySampler, type KeyUsage } from "./key-sampler.js";

/** A hot key. Rates are per second, measured in the last window. */
export type HotKey = {
  readonly namespace: string;
  readonly key: Uint8Array;
  /** A fraction of the node's capacity. It includes near cache hits, so it may exceed 1. */
  readonly weight: number;
  /** The weight without near cache hits, which is the key's actual load on this node. */
  readonly load: number;
  readonly reads: number;
  readonly nearReads: number;
  readonly writes: number;
  readonly bytes: number;
  readonly since: Instant;
  /** Whether clients are advised to keep the key in their near caches. */
  readonly isKept: boolean;
};

const windowMs = 1000;
const hotThreshold = limits.hotKeyPct / 100;
const coolThreshold = hotThreshold / 2;
const busiestKeysMax = 5;
/** How long clients keep mitigating a key after it was last hot. */
const hintMs = 30_000;
/** The reads per write needed to start caching a value locally, and to continue. */
const readsToCache = 8;
const readsToStayCached = 4;
/**
 * Every node can serve this many small requests a second. A lower measurement only reflects other
 * work: a node with twenty requests a second is busy with its own heartbeats.
 */
const defaultCapacityMin = 5000;
/** The decay per second of the capacity estimate while the node is underutilized. */
const capacityDecay = 0.995;

type MitigatedKey = HotKey & { readonly until: Instant; readonly hint: HotHint };

const nearCacheHint: HotHint = { ms: hintMs, keep: true };
const spreadHint: HotHint = { ms: hintMs, keep: false };

export class HotKeys {
  /** Samples the requests to all local replicas. */
  readonly sampler = new KeySampler();
  readonly #busyShare: () => number;
  #hot: readonly MitigatedKey[] = [];
  /** The node's capacity, in request cost per second. */
  #capacity: number;
  #windowStart: Instant | undefined;
  #busy = 0;
  #lastWindow: { uses: readonly KeyUsage[]; seconds: number } = { uses: [], seconds: 1 };

  readonly #capacityMin: number;

  /**
   * @param busyShare returns the process's utilization since its last call
   * @param min a lower bound on the node's capacity, in small requests per second
   */
  constructor(busyShare: () => number, min = defaultCapacityMin) {
    this.#busyShare = busyShare;
    // Weights are divided by the capacity, and must stay finite to be reported.
    this.#capacityMin = Math.max(min, 0.001);
    this.#capacity = min;
  }

  /** The keys that are hot now, heaviest first. */
  get list(): readonly HotKey[] {
    return this.#hot;
  }

  /** The heaviest keys of the last window, whether or not they are hot. */
  busiest(now: Instant): readonly HotKey[] {
    const { uses, seconds } = this.#lastWindow;
    const capacity = seconds * this.#capacity;
    const keys = uses.map((use): HotKey => {
      const [weight, load] = [(use.cost + use.nearReads) / capacity, use.cost / capacity];
      const stats = { previous: undefined, weight, load, seconds, now, until: now };
      const hot = this.#hot.find((one) => isSameKey(one, use));
      return hot ?? { ...toMitigatedKey(use, stats), isKept: false };
    });
    return keys.sort((a, b) => b.weight - a.weight).slice(0, busiestKeysMax);
  }

  /** The process's utilization over the last second. */
  get busy(): number {
    return this.#busy;
  }

  /** The hot key hint for a client that has read the key. */
  hint(namespace: ResolvedNamespace, key: Uint8Array): HotHint | undefined {
    for (const one of this.#hot) {
      if (!bytesEqual(one.key, key) || one.namespace !== namespace.name) continue;
      return namespace.config.nearAllowed ? one.hint : spreadHint;
    }
    return undefined;
  }

  /** Evaluates the last window once it has ended. */
  tick(now: Instant): void {
    const from = this.#windowStart;
    if (from !== undefined && now - from < windowMs) return;
    this.#windowStart = now;
    const { uses, cost } = this.sampler.drain();
    const busy = this.#busyShare();
    this.#busy = busy;
    if (from === undefined) return;
    const seconds = (now - from) / 1000;
    const measured = busy > 0 ? cost / seconds / busy : 0;
    this.#capacity = Math.max(this.#capacityMin, this.#capacity * capacityDecay, measured);
    this.#lastWindow = { uses, seconds };
    this.#evaluate(uses, seconds, now);
  }

  #evaluate(uses: readonly KeyUsage[], seconds: number, now: Instant): void {
    const hot: MitigatedKey[] = [];
    const before = new Set(this.#hot);
    for (const use of uses) {
      const previous = this.#hot.find((one) => isSameKey(one, use));
      // A near-cached key would otherwise appear cold, lose its hint and become hot again ⚑.
      // ⚑ near-reads-count
      const demand = use.cost + use.nearReads;
      const weight = demand / seconds / this.#capacity;
      if (previous !== undefined) before.delete(previous);
      const isHot = weight >= (previous === undefined ? hotThreshold : coolThreshold);
      const until = isHot ? after(now, hintMs) : (previous?.until ?? now);
      if (until > now) {
        const load = use.cost / seconds / this.#capacity;
        hot.push(toMitigatedKey(use, { previous, weight, load, seconds, now, until }));
      }
    }
    // Keep the hints of keys that have cooled down until they expire.
    for (const one of before) if (one.until > now) hot.push({ ...one, ...zeroUsage });
    hot.sort((a, b) => b.weight - a.weight);
    this.#hot = hot.slice(0, limits.hotKeysMax);
  }
}

const zeroUsage = { weight: 0, load: 0, reads: 0, nearReads: 0, writes: 0, bytes: 0 } as const;

function isSameKey(one: HotKey, { namespace, key }: KeyUsage): boolean {
  return one.namespace === namespace && bytesEqual(one.key, key);
}

function toMitigatedKey(
  { namespace, key, reads, nearReads, writes, bytes }: KeyUsage,
  stats: {
    readonly previous: MitigatedKey | undefined;
    readonly weight: number;
    readonly load: number;
    readonly seconds: number;
    readonly now: Instant;
    readonly until: Instant;
  },
): MitigatedKey {
  const { previous, weight, load, seconds, now, until } = stats;
  const perWrite = previous?.isKept === true ? readsToStayCached : readsToCache;
  // ⚑ rewritten-is-not-kept
  const isKept = reads + nearReads >= perWrite * writes;
  return {
    namespace,
    key,
    weight,
    load,
    reads: reads / seconds,
    nearReads: nearReads / seconds,
    writes: writes / seconds,
    bytes: bytes / seconds,
    since: previous?.since ?? now,
    isKept,
    until,
    hint: isKept ? nearCacheHint : spreadHint,
  };
}
