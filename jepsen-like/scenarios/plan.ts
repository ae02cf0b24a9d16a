// Everything that a seed decides: the cluster, the workload and the list of faults. A plan is plain
// data, so it can be printed and shrunk.

import { Random } from "../../src/base/random.js";
import { defaultRaftConfig, type RaftConfig } from "../../src/core/raft/config.js";
import { settingsForLease } from "../../src/model/settings.js";
import { drawVerification } from "../invariants/verification.js";
import type { ClusterKnobs } from "../world/sim/sim-cluster.js";
import { previousRelease } from "../world/sim/sim-network.js";
import { drawTuning } from "../world/sim/tuning.js";
import { drawAge } from "./age-workload.js";
import { drawNamespaces, durable as durableData, locks } from "./data/namespaces.js";
import type { DurablePlan } from "./durable-workload.js";
import { type FaultName, faultNames, journalFaultNames, mistakeNames } from "./faults.js";
import { fullNodeBytes } from "./memory-workload.js";
import { drawMigrationFaults, drawOlderLog, type MigrationFault } from "./migration.js";
import { type WorkloadKnobs, workloadNamespaces } from "./workload.js";

export type PlannedFault = {
  readonly name: FaultName;
  /** Simulator milliseconds after the faults begin. */
  readonly at: number;
  readonly duration: number;
  /** Seeds the choice of the victim. */
  readonly seed: number;
};

/** Everything that a seed decides before the run. */
export type Plan = {
  readonly seed: number;
  readonly knobs: ClusterKnobs;
  readonly workload: WorkloadKnobs;
  readonly clients: number;
  readonly thinkMsMax: number;
  /** Length of the phase with faults, in true milliseconds. */
  readonly faultsMs: number;
  readonly faults: readonly PlannedFault[];
  /** The faults of the first start on the disks of an older release; none when absent. */
  readonly migrationFaults?: readonly MigrationFault[];
  /** Operators, and clients that follow the map; none when absent. */
  readonly operators?: number;
  readonly watchers?: number;
  /** Clients with near caches; none when absent. */
  readonly nearCaches?: number;
  /** Whether the first node follows all changes, as for CLIENT TRACKING. */
  readonly hasTracker?: boolean;
  /** Callers of getOrLoad; none when absent. */
  readonly loaders?: number;
  /** Writers of the nested load workload. */
  readonly nestedWriters?: number;
  /** Clients of the Redis workload; none when absent. */
  readonly redisClients?: number;
  /** How long the cluster waits for stopped nodes; the setting's default when absent. */
  readonly returnWaitMs?: number;
  /** How long shards with unevictable items wait for their primary; the default when absent. */
  readonly recoveryTimeoutMs?: number;
  /** Whether the workload's namespaces all evict, and keep their policies. */
  readonly isCacheOnly?: boolean;
  /** Clients of a durable namespace; none when absent. */
  readonly durable?: DurablePlan;
  /** The namespaces that are preloaded with data of every kind; none when absent. */
  readonly data?: readonly string[];
};

/** Values that replace the seed's choice. */
export type PlanOverrides = {
  /** Only these faults are planned. */
  readonly only?: readonly FaultName[];
  readonly faultsMs?: number;
  /** Clock rates may differ by this much, even beyond what the settings allow. */
  readonly clockSpreadPct?: number;
};

/** Makes the plan of a seed. */
export function planOf(seed: number, overrides: PlanOverrides = {}): Plan {
  const plan = newClusterPlan(seed, overrides);
  return overrides.only === undefined && seed % 6 === 0 ? withAge(plan) : plan;
}

/** The plan in a cluster that has been running for years. */
export function withAge(plan: Plan): Plan {
  const { seed, knobs } = plan;
  return { ...plan, knobs: { ...knobs, age: drawAge(seed) } };
}

function newClusterPlan(seed: number, overrides: PlanOverrides): Plan {
  const random = new Random(seed ^ 0x5eed);
  const faultsMs = overrides.faultsMs ?? random.between(50_000, 59_000);
  const leaseMs = random.pick([1000, 1000, 1000, 500, 2500]);
  const nodes = random.pick([3, 3, 3, 3, 3, 3, 3, 4, 5]);
  const voters = nodes === 4 ? 3 : random.pick([3, nodes]);
  const copies = random.pick([2, 2, 2, 2, 3, 3, 1]);
  const isMigrated = random.chance(0.2);
  const drawn: Plan = {
    seed,
    knobs: {
      nodes,
      voters,
      shards: random.pick([1, 1, 1, 2, 2, 3, 4, 4, 6, 16]),
      settings: { ...settingsForLease(leaseMs), copies },
      raftConfig: raftConfigFor(leaseMs),
      compaction: {
        everyEntries: random.pick([15, 40, 150]),
        everyBytes: 1024 ** 2,
        keepEntries: random.pick([0, 5, 30]),
      },
      network: drawNetwork(random),
      disk: drawDisk(random),
      timerLateMsMax: random.pick([0.5, 2, 8]),
      clockSpreadPct: overrides.clockSpreadPct ?? random.pick([0, 0.5, 1]),
    },
    workload: {
      keys: random.between(2, 6),
      weights: workloadNamespaces.map(() => random.between(1, 6)),
    },
    clients: random.between(2, 4),
    thinkMsMax: random.pick([60, 300, 600]),
    faultsMs,
    faults: drawFaults(random, { faultsMs, leaseMs, names: overrides.only ?? drawNames(random) }),
    operators: random.pick([0, 0, 0, 1, 2]),
    watchers: random.pick([0, 0, 1, 2]),
    nearCaches: random.pick([0, 0, 1, 2]),
    hasTracker: seed % 4 === 0,
    loaders: random.pick([0, 0, 2, 3]),
    nestedWriters: overrides.only ? 0 : new Random(seed ^ 0x2e57).pick([0, 0, 0, 1]),
    redisClients: new Random(seed ^ 0x7ed15).pick([0, 0, 2, 3]),
  };
  let plan = overrides.only === undefined ? withMistakes(withMerges(drawn)) : drawn;
  if (isMigrated) plan = withMigration(plan);
  // Some clusters begin with the previous release, and are upgraded if the seed says so.
  if (random.chance(0.2))
    return isMigrated ? plan : { ...plan, knobs: { ...plan.knobs, release: previousRelease } };
  if (overrides.only === undefined && new Random(seed ^ 0xf010).chance(0.2))
    plan = withFullNodes(plan);
  const isDurable = overrides.only === undefined && new Random(seed ^ 0xd07a).chance(0.4);
  const full = isDurable ? withDurable(plan) : plan;
  // With the default setting, the wait for a stopped node would outlast most runs.
  return random.chance(0.5) ? { ...full, returnWaitMs: random.pick([0, 2000, 6000]) } : full;
}

/** The plan in a cluster that starts on the disks of an older release. */
function withMigration(plan: Plan): Plan {
  const random = new Random(plan.seed ^ 0x01de);
  const knobs = { ...plan.knobs, olderLog: drawOlderLog(random) };
  return { ...plan, knobs, migrationFaults: drawMigrationFaults(random) };
}

/** Adds a durable namespace, and faults of its journal beside the others. */
export function withDurable(plan: Plan): Plan {
  const random = new Random(plan.seed ^ 0x10a2);
  const durable: DurablePlan = {
    clients: random.between(2, 4),
    journal: random.pick(["written", "written", "synced", "synced", "off"]),
    recoveryTimeoutMs: random.pick([0, 0, 2000]),
    oneSlot: random.chance(0.3),
    onLoss: random.chance(0.2) ? "empty" : "restore",
  };
  const { faultsMs, knobs } = plan;
  const names: FaultName[] = ["kill-all", ...journalFaultNames.filter(() => random.chance(0.5))];
  const drawn = drawFaults(random, { faultsMs, leaseMs: knobs.settings.leaseMs, names });
  const added = drawn.filter(() => random.chance(0.3));
  const faults = [...plan.faults, ...added].sort((a, b) => a.at - b.at);
  return { ...plan, durable, faults };
}

/** The plan with drawn sizes and timers, and with data of every kind. Apply this last. */
export function withData(plan: Plan): Plan {
  const random = new Random(plan.seed ^ 0xda7a);
  const { nodeBytes } = plan.knobs;
  const tuning = drawTuning(random);
  const knobs = { ...plan.knobs, tuning, ...drawVerification(new Random(plan.seed ^ 0x7e21f)) };
  // Small nodes are full of other data.
  if (nodeBytes !== undefined) return { ...plan, knobs };
  // Only a durable plan has the settings with which a recovery ends, and locks need a backup.
  const excluded = knobs.settings.copies < 2 ? [durableData, locks] : [durableData];
  const others = drawNamespaces(random).filter((name) => !excluded.includes(name));
  if (plan.durable !== undefined) return { ...plan, knobs, data: [...others, durableData] };
  return { ...plan, knobs, data: others.length > 0 ? others : ["data-cache"] };
}

/** The plan with small nodes, which the memory workload keeps full. */
export function withFullNodes(plan: Plan): Plan {
  const lastNodeBytes = new Random(plan.seed ^ 0xf012).pick(fullNodeBytes.last);
  const memory = { nodeBytes: fullNodeBytes.usual, lastNodeBytes, hasRealReserve: true };
  return { ...plan, knobs: { ...plan.knobs, ...memory } };
}

const mergeFaults: readonly FaultName[] = ["merge-shards", "merge-storm"];

/**
 * A merge needs a healthy cluster, which is rare between other faults. So some seeds request merges
 * throughout, in addition to their other faults.
 */
function withMerges(plan: Plan): Plan {
  const random = new Random(plan.seed ^ 0x3e26e);
  if (!random.chance(0.35)) return plan;
  const { faultsMs, knobs } = plan;
  const { leaseMs } = knobs.settings;
  const drawn = drawFaults(random, { faultsMs, leaseMs, names: mergeFaults });
  const merges = drawn.filter(() => random.chance(0.4));
  return { ...plan, faults: [...plan.faults, ...merges].sort((a, b) => a.at - b.at) };
}

/**
 * Adds operators' mistakes to a third of the seeds. The first comes at once, since a wrong list of
 * voters matters most before the Raft log is compacted.
 */
function withMistakes(plan: Plan): Plan {
  const random = new Random(plan.seed ^ 0x0b5e);
  if (!random.chance(1 / 3)) return plan;
  const { faultsMs, knobs } = plan;
  const { leaseMs } = knobs.settings;
  const first = {
    name: "mistake-voters",
    at: 0,
    duration: 3 * leaseMs,
    seed: random.u32(),
  } as const;
  const drawn = drawFaults(random, { faultsMs, leaseMs, names: mistakeNames });
  const mistakes = [first, ...drawn.filter(() => random.chance(0.25))];
  return { ...plan, faults: [...plan.faults, ...mistakes].sort((a, b) => a.at - b.at) };
}

function drawNetwork(random: Random): ClusterKnobs["network"] {
  const delayMsMin = random.pick([0.05, 0.2, 1]);
  return {
    delayMsMin,
    delayMsMax: delayMsMin * random.pick([1.5, 4, 10]),
    tailMs: random.pick([5, 30, 120]),
    tailChance: random.pick([0, 0.005, 0.02]),
    dropChance: random.pick([0, 0, 0.001, 0.01]),
    repeatLeaseChance: random.pick([0, 0.02, 0.1]),
  };
}

function drawDisk(random: Random): ClusterKnobs["disk"] {
  const syncMsMin = random.pick([0.1, 0.5, 2]);
  return {
    syncMsMin,
    syncMsMax: syncMsMin * random.pick([2, 5]),
    slowSyncMs: random.pick([10, 100, 300]),
    slowSyncChance: random.pick([0, 0.002, 0.02]),
  };
}

/** Faults that rarely take effect, and so are tried more often. */
const hardFaults: readonly FaultName[] = ["tear-last-write", "hand-over-and-cut"];

/** Some seeds use every fault, some only a few, repeatedly. */
function drawNames(random: Random): readonly FaultName[] {
  const share = random.chance(0.3) ? 1 : 0.15 + random.float() * 0.5;
  const names = faultNames.filter((name) => ![...mergeFaults, ...mistakeNames].includes(name));
  const drawn = [...names, ...hardFaults].filter(() => random.chance(share));
  return drawn.length === 0 ? ["kill", "pause", "isolate"] : drawn;
}

/** An election fits inside a lease, as a real node's settings ensure. */
function raftConfigFor(leaseMs: number): RaftConfig {
  const shortest = Math.min(300, leaseMs * 0.3);
  return {
    ...defaultRaftConfig,
    electionTimeoutMs: [shortest, Math.min(600, leaseMs * 0.6)],
    heartbeatMs: Math.min(75, shortest / 4),
  };
}

function drawFaults(
  random: Random,
  drawn: {
    readonly faultsMs: number;
    readonly leaseMs: number;
    readonly names: readonly FaultName[];
  },
): PlannedFault[] {
  const { faultsMs, leaseMs, names } = drawn;
  const planned: PlannedFault[] = [];
  const gapMs = random.pick([300, 1000, 2500]);
  let at = random.float() * 1000;
  while (at < faultsMs) {
    const leases = random.pick([0.2, 0.5, 1, 1.5, 2.5, 5]);
    const duration = leases * leaseMs * (0.7 + random.float() * 0.6);
    planned.push({ name: random.pick(names), at, duration, seed: random.u32() });
    // Sometimes the next fault begins while this one lasts.
    at += (random.chance(0.3) ? duration * random.float() : duration) + random.float() * gapMs;
  }
  return planned;
}
