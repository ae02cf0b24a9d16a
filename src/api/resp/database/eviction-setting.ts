// `maxmemory-policy`: the eviction policy of the selected database, under Redis' names.

import type { EvictionPolicy, NamespaceConfig } from "../../../model/namespace-config.js";

/** Unsupported policies map to the closest policy that evicts the same kinds of keys. */
const policies: ReadonlyMap<string, EvictionPolicy> = new Map([
  ["volatile-lru", "volatile-lru"],
  ["volatile-lfu", "volatile-lfu"],
  ["volatile-random", "volatile-lru"],
  ["volatile-ttl", "volatile-lru"],
  ["allkeys-lru", "lru"],
  ["allkeys-lfu", "adaptive"],
  ["allkeys-random", "adaptive"],
  ["noeviction", "none"],
]);

export function redisPolicyOf({ eviction }: NamespaceConfig): string {
  return [...policies].find(([, policy]) => policy === eviction)?.[0] ?? "allkeys-lfu";
}

/** Resolves a CONFIG SET value to the namespace's eviction policy, or to an error message. */
export function resolvePolicy(
  value: string,
  name: string,
  config: NamespaceConfig,
): { readonly policy: EvictionPolicy } | { readonly problem: string } {
  const policy = policies.get(value.toLowerCase());
  if (policy === undefined) {
    return {
      problem: `argument(s) must be one of the following: ${[...policies.keys()].join(", ")}`,
    };
  }
  if (value.toLowerCase() === redisPolicyOf(config)) return { policy: config.eviction };
  if (!mustNeverEvict(config)) return { policy };
  const why = `namespace ${name} is for queues, locks or durable data, which must not be evicted`;
  return { problem: `${why}; use cachectl namespace set` };
}

function mustNeverEvict({ eviction, oneSlot, writeConcern, durable }: NamespaceConfig): boolean {
  return durable || (eviction === "none" && (oneSlot || writeConcern === "insync"));
}
