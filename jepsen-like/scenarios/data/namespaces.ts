// The namespaces of the mixed data, and the changes that operators make to their policies.

import type { Random } from "../../../src/base/random.js";
import { behindNamespace } from "../../world/sim/sim-flush-workers.js";

export type Assignments = Readonly<Record<string, string>>;

export const behind: string = behindNamespace.name;
export const durable = "data-durable";
export const locks = "data-locks";

const unevictable = { max_bytes: "16mb", eviction: "none", write_concern: "insync" };

export const dataNamespaces: Readonly<Record<string, Assignments>> = {
  "data-cache": { max_bytes: "16mb", ttl_grace: "500ms" },
  "data-tight": { max_bytes: "96kb" },
  "data-sessions": { max_bytes: "16mb", eviction: "volatile-lru", write_concern: "insync" },
  [locks]: { ...unevictable, min_in_sync: "2" },
  [durable]: { ...unevictable, durable: "true" },
  [behind]: behindNamespace.config,
};

/** A random, non-empty subset. Each seed omits features, since one can mask another's bugs. */
export function someOf<T>(random: Random, all: readonly T[], chance = 0.5): readonly T[] {
  const some = all.filter(() => random.chance(chance));
  return some.length > 0 ? some : [random.pick(all)];
}

export function drawNamespaces(random: Random): readonly string[] {
  return random.chance(0.15) ? [behind] : someOf(random, Object.keys(dataNamespaces), 0.15);
}

export function drawPolicy(random: Random, name: string): Assignments {
  const budget = { max_bytes: random.pick(["64kb", "256kb", "16mb"]) };
  if (name === durable || name === behind || random.chance(0.3)) return budget;
  return { eviction: random.pick(["none", "none", "lru", "lfu", "volatile-lru"]) };
}
