// Plans in which a stall precedes a crash, so that standbys are promoted.

import { Random } from "../../src/base/random.js";
import { behind, dataNamespaces, durable, locks, someOf } from "./data/namespaces.js";
import { type FaultName, grayFaultNames } from "./faults.js";
import { type Plan, type PlannedFault, planOf, withData } from "./plan.js";
import { configOf, workloadNamespaces } from "./workload.js";

/** These happen between and during the gray failures of the scenario `standby`. */
const otherFaults: readonly FaultName[] = [
  ...(["split-shard", "split-shard", "merge-shards", "move-shard", "hand-over"] as const),
  ...(["flip-policies", "memory-pressure", "kill", "pause", "terminate", "cut-pair"] as const),
];

/** Only shards with two backups need this fault to get a standby. */
const rackFault: FaultName = "crash-after-rack-pause";
const singleStalls = grayFaultNames.filter((name) => name !== rackFault);

/** Adds gray failures to the swarm's seeds that are likely to have standbys, and to some others. */
export function withGrayFaults(plan: Plan): Plan {
  const random = new Random(plan.seed ^ 0x62a7);
  const { settings } = plan.knobs;
  const isLikely = settings.copies === 2 && !plan.durable;
  if (!isLikely && !random.chance(0.15)) return plan;
  const faults = [...plan.faults, ...drawGrayFaults(random, plan, 8000, singleStalls)];
  return { ...plan, faults: faults.sort((a, b) => a.at - b.at) };
}

/** Two or three replicas of every shard, data of every kind, and little else than gray failures. */
export function standbyPlan(seed: number): Plan {
  const random = new Random(seed ^ 0x57a1);
  const faultsMs = 18_000;
  const drawn = planOf(seed, { only: otherFaults, faultsMs });
  const hasTwoBackups = seed % 4 === 0;
  const knobs = { ...drawn.knobs, ...(hasTwoBackups && { nodes: 5, voters: 5 }) };
  const settings = { ...knobs.settings, copies: hasTwoBackups ? 3 : 2, coldAfterMs: 2000 };
  const shards = random.pick([2, 4, 6]);
  const base = withData({ ...drawn, knobs: { ...knobs, settings, shards } });
  const faults = [
    ...drawGrayFaults(
      random,
      base,
      3000 + 4 * settings.leaseMs,
      hasTwoBackups ? [rackFault] : singleStalls,
    ),
    ...drawn.faults.filter(() => random.chance(0.2)),
  ];
  // Without unevictable data, a standby is promoted at once.
  const isCacheOnly = random.chance(0.5);
  const excluded = isCacheOnly ? [durable, behind, locks, "data-sessions"] : [durable, behind];
  const names = Object.keys(dataNamespaces).filter((name) => !excluded.includes(name));
  const weights = workloadNamespaces.map((namespace, at) =>
    isCacheOnly && "eviction" in configOf(namespace) ? 0 : (base.workload.weights[at] ?? 1),
  );
  const { tuning = {} } = base.knobs;
  const replication = { ...tuning.replication, ...(random.chance(0.1) && { noteBytesMax: 1500 }) };
  return {
    ...base,
    knobs: { ...base.knobs, tuning: { ...tuning, replication } },
    faults: faults.sort((a, b) => a.at - b.at),
    workload: { ...base.workload, weights },
    data: someOf(random, names),
    ...(isCacheOnly ? { isCacheOnly, redisClients: 0 } : { recoveryTimeoutMs: 2000 }),
  };
}

function drawGrayFaults(
  random: Random,
  { faultsMs, knobs }: Plan,
  gapMs: number,
  names: readonly FaultName[],
): PlannedFault[] {
  const faults: PlannedFault[] = [];
  for (let at = 200 + random.float() * 500; at < faultsMs - 3000; at += gapMs) {
    const duration = 600 + (0.3 + 1.5 * random.float()) * knobs.settings.leaseMs;
    faults.push({ name: random.pick(names), at, duration, seed: random.u32() });
  }
  return faults;
}
