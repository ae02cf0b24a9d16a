// The configuration of one fuzzer episode. Each seed disables some kinds of steps and favours
// others (swarm testing), to expose bugs that the usual mix hides.

import type { Random } from "../../../src/base/random.js";
import {
  defaultNamespaceConfig,
  type EvictionPolicy,
} from "../../../src/model/namespace-config.js";
import { checkNamespaceConfig } from "../../../src/model/namespace-schema.js";

/** The relative frequency of each kind of step. */
const weights = {
  set: 400,
  get: 300,
  delete: 30,
  touch: 40,
  increment: 40,
  invalidateTags: 6,
  invalidateNamespace: 0.3,
  wait: 60,
  time: 15,
  sweep: 60,
  sweepAll: 0.5,
  configure: 3,
  recreate: 0.3,
  refetch: 10,
  tables: 0.5,
  join: 10,
  handOver: 0.3,
  tidy: 100,
  starve: 2,
};

export type StepKind = keyof typeof weights;

/** An episode's key space, sizes and step frequencies. */
export type Swarm = {
  readonly shards: number;
  readonly namespaces: readonly string[];
  readonly keys: readonly string[];
  readonly tags: readonly string[];
  readonly valueBytesMax: number;
  /** The maximum byte budget of a namespace per shard. */
  readonly shareBytesMax: number;
  /** Whether backups see acknowledgements immediately, and so never exceed a budget. */
  readonly acksImmediately: boolean;
  readonly pageBytes: number;
  /** The next kind of step. */
  readonly nextKind: (random: Random) => StepKind;
};

const longKeyBytes = 900;
const everyPolicy = ["lru", "lfu", "tinylfu", "s3fifo", "adaptive", "none"] as const;

/** The policies that a namespace may have in this version. */
export const policies: readonly EvictionPolicy[] = everyPolicy.filter(
  (eviction) => checkNamespaceConfig({ ...defaultNamespaceConfig, eviction }).length === 0,
);

/** Draws a random episode configuration. */
export function randomSwarm(random: Random): Swarm {
  const keys = Array.from({ length: random.pick([10, 100, 1000, 4000]) }, (_, at) =>
    keyText(at, random),
  );
  return {
    shards: random.between(1, 3),
    namespaces: ["a", "b", "c"].slice(0, random.between(1, 3)),
    keys,
    tags: Array.from({ length: random.pick([0, 3, 40]) }, (_, at) => `tag-${at}`),
    valueBytesMax: random.pick([10, 100, 3000, 40_000, 300_000]),
    shareBytesMax: random.pick([2000, 50_000, 500_000, 4_000_000]),
    pageBytes: random.pick([4096, 4096, 16_384, 262_144]),
    acksImmediately: random.chance(0.5),
    nextKind: weightedPicker(random),
  };
}

function weightedPicker(random: Random): (random: Random) => StepKind {
  const kinds = Object.keys(weights) as StepKind[];
  const bounds: number[] = [];
  let sum = 0;
  for (const kind of kinds) {
    sum += weights[kind] * (kind === "set" ? 1 : random.pick([0, 1, 1, 1, 5]));
    bounds.push(sum);
  }
  return (next) => {
    const drawn = next.float() * sum;
    return kinds[bounds.findIndex((bound) => drawn < bound)] ?? "set";
  };
}

function keyText(at: number, random: Random): string {
  const padding = random.chance(0.02) ? random.between(0, longKeyBytes) : random.between(0, 16);
  return `${at}:${"k".repeat(padding)}`;
}
