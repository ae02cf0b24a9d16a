// The client's copy of the namespace settings that control negative caching, failover and the
// handling of values that cannot be stored. Topology messages update it.

import type { cache } from "../../gen/messages.js";

/** See OriginSummary in cache.proto. */
export type OriginRules = {
  readonly readThrough: boolean;
  readonly writePolicy: string;
  readonly loadTtlMinMs: number;
  readonly loadTtlMaxMs: number;
};

export type NamespaceRules = {
  /** Whether every item can be reloaded from its origin. */
  readonly droppable: boolean;
  /** The setting `eviction`, if it is `none` or volatile. */
  readonly eviction?: string;
  /** The TTL of negative entries; 0 disables them. */
  readonly negativeMs: number;
  /** The setting `link`; absent if the namespace is not linked. */
  readonly link?: string;
  /** The setting `ttl_max`, if there is one. */
  readonly ttlMaxMs?: number;
  /** The setting `ttl_default`, if there is one. */
  readonly ttlDefaultMs?: number;
  /** With `one_slot`: the slot that stores all keys. */
  readonly homeSlot?: number;
  /** Absent if the namespace neither reads from nor writes to an origin. */
  readonly origin?: OriginRules;
};

/** Rules by namespace name. */
export type AllRules = ReadonlyMap<string, NamespaceRules>;

export const noRules: AllRules = new Map();

/** Applies the changed and removed namespaces of a topology message. */
export function updateRules(
  before: AllRules,
  changed: readonly cache.v1.NamespaceSummary.$Properties[] = [],
  removed: readonly string[] = [],
): AllRules {
  if (changed.length + removed.length === 0) return before;
  const rules = new Map(before);
  for (const name of removed) rules.delete(name);
  for (const summary of changed) {
    const { name, droppable, eviction, ttlNegativeMs, link, ttlMaxMs, origin, homeSlot } = summary;
    const optional = { ...(link ? { link } : {}), ...(ttlMaxMs ? { ttlMaxMs } : {}) };
    rules.set(name ?? "", {
      droppable: droppable ?? false,
      negativeMs: ttlNegativeMs ?? 0,
      ...optional,
      ...(summary.ttlDefaultMs ? { ttlDefaultMs: summary.ttlDefaultMs } : {}),
      ...(eviction && { eviction }),
      ...(typeof homeSlot === "number" && { homeSlot }),
      ...(origin && { origin: originRulesOf(origin) }),
    });
  }
  return rules;
}

function originRulesOf(origin: cache.v1.OriginSummary.$Properties): OriginRules {
  return {
    readThrough: origin.readThrough ?? false,
    writePolicy: origin.writePolicy ?? "cache",
    loadTtlMinMs: origin.loadTtlMinMs ?? 0,
    loadTtlMaxMs: origin.loadTtlMaxMs ?? 0,
  };
}
