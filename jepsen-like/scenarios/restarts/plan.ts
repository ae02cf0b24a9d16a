// What a seed of the `restarts` scenario decides before the run: the cluster, its data, and how
// careful its operator is.

import { Random } from "../../../src/base/random.js";
import { settingsForLease } from "../../../src/model/settings.js";
import type { ClusterKnobs } from "../../world/sim/sim-cluster.js";
import type { RegionKnobs } from "../../world/sim/sim-regions.js";
import { directedKnobs } from "../directed/directed.js";

export const restartScenario = {
  name: "restarts",
  summary: "an operator stops, starts and reshards in any order; only a crash may lose data",
} as const;

export const namespaceConfigs = {
  pages: {},
  sessions: { eviction: "none" },
  jobs: { eviction: "none", durable: "true", on_loss: "empty" },
  profiles: { eviction: "volatile-lru", trusted_outage: "auto" },
  carts: { origin: "read_through", write_policy: "write_behind" },
} as const;

export type NamespaceName = keyof typeof namespaceConfigs;

export type RestartPlan = {
  readonly knobs: ClusterKnobs;
  readonly namespaces: readonly NamespaceName[];
  /** The size of the sessions that never change. */
  readonly ballastBytes: number;
  readonly returnWaitMs: number;
  readonly stopTimeoutMs: number;
  /** The longest time that a disk takes for one part of a checkpoint. */
  readonly partMs: { readonly write: number; readonly read: number };
  /** Whether disks and memory are sometimes too small for the evictable items. */
  readonly hasShortages: boolean;
  /** Whether clocks, disks and data directories are sometimes wrong, until they are repaired. */
  readonly hasMishaps: boolean;
  /** Whether the operator also kills nodes, restores old files, and lets nodes return late. */
  readonly isRough: boolean;
  readonly actions: number;
  /** A crash may undo `async` writes, so only a careful operator's clients use them. */
  readonly writeConcern: "async" | "insync";
};

type Layout = Pick<ClusterKnobs, "nodes" | "voters"> & { readonly regions?: RegionKnobs };

const nodeBytes = 1024 ** 2;
const distanceMs = { "eu us": 20 };

function withWitnesses(...of: readonly string[]): Layout {
  const regions = { of, witness: "witness", distanceMs, settings: { followers: 1 } };
  return { nodes: of.length, voters: of.length, regions };
}

function stretched(survive: "zone" | "region", ...of: readonly string[]): Layout {
  const settings = { home: "eu", survive, regionPatienceMs: 8000 };
  return { nodes: of.length, voters: of.length, regions: { of, distanceMs, settings } };
}

const layouts: readonly Layout[] = [
  { nodes: 1, voters: 1 },
  { nodes: 2, voters: 1 },
  { nodes: 3, voters: 3 },
  { nodes: 3, voters: 3 },
  { nodes: 3, voters: 3 },
  { nodes: 4, voters: 3 },
  { nodes: 5, voters: 5 },
  withWitnesses("eu", "eu", "witness"),
  withWitnesses("eu", "eu", "witness", "witness", "witness"),
  stretched("zone", "eu", "eu", "us"),
  stretched("region", "eu", "eu", "us"),
  stretched("zone", "eu", "eu", "us", "us", "us"),
];

export function restartPlanOf(seed: number): RestartPlan {
  const random = new Random(seed ^ 0x2e57a);
  const layout = random.pick(layouts);
  const copies = layout.regions ? 2 : Math.min(layout.nodes, random.pick([1, 2, 2, 2, 3]));
  const isFull = layout.regions === undefined && random.chance(0.2);
  const hasShortages = random.chance(0.3);
  const namespaces: NamespaceName[] = ["pages"];
  // Unevictable and write-behind namespaces delay cold starts, which would hide a missing wait.
  if (isFull || hasShortages || random.chance(0.3)) namespaces.push("sessions");
  if (random.chance(0.3)) namespaces.push("jobs");
  if (copies > 1 && random.chance(0.2)) namespaces.push("carts");
  const stopTimeoutMs = random.pick([2000, 10_000, 25_000]);
  const plan = {
    knobs: {
      ...directedKnobs(seed),
      ...layout,
      ...(isFull && { nodeBytes }),
      shards: isFull ? 6 : random.pick([1, 2, 3, 6]),
      settings: { ...settingsForLease(1000), copies },
      compaction: { everyEntries: random.pick([40, 10_000]), everyBytes: 2 ** 20, keepEntries: 10 },
      autoVoters: layout.regions === undefined && random.chance(0.5),
      isWatched: false,
    },
    namespaces,
    ballastBytes: isFull ? (0.35 * nodeBytes * layout.nodes) / copies : 100_000,
    returnWaitMs: random.pick([30_000, 30_000, 60_000, 120_000]),
    stopTimeoutMs,
    partMs: {
      write: random.pick([0.5, 3, stopTimeoutMs > 2000 ? 25 : 5]),
      read: random.pick([1, 10, 60]),
    },
    hasShortages,
    isRough: random.chance(0.2),
    actions: random.between(8, 16),
  };
  const writeConcern = !plan.isRough && random.chance(0.6) ? "async" : "insync";
  const hasMishaps = random.chance(0.5);
  if (hasMishaps && !isFull && !hasShortages) namespaces.push("profiles");
  return { ...plan, writeConcern, hasMishaps };
}
