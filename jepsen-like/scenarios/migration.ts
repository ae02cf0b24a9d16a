// The swarm's migrations: an older release's disks, and faults at each stage of the first start.

import { Random } from "../../src/base/random.js";
import { versionNeeded } from "../../src/core/control/codec.js";
import { logIndex } from "../../src/model/ids.js";
import type { OlderLog, TailCommand } from "../world/sim/older-log.js";
import type { SimCluster } from "../world/sim/sim-cluster.js";
import { previousRelease } from "../world/sim/sim-network.js";
import type { SimNode } from "../world/sim/sim-node.js";
import { type FaultName, faults } from "./faults.js";
import type { Load } from "./load.js";

const target = previousRelease.versions.newest;

/** Some stages last only milliseconds, so faults at random times would miss them. */
const stages = {
  started: () => true,
  elected: (cluster) => cluster.leader() !== undefined,
  appended: (cluster) => [...cluster.nodes.values()].some(hasRaise),
  raised: (cluster) => cluster.control.newest.clusterVersion >= target,
  registered: (cluster) => [...cluster.nodes.values()].some((one) => one.running?.driver.member),
} as const satisfies Record<string, (cluster: SimCluster) => boolean>;

export type MigrationFault = {
  readonly stage: keyof typeof stages;
  readonly name: FaultName;
  readonly duration: number;
  /** Seeds the choice of the victim. */
  readonly seed: number;
};

const faultNames: readonly FaultName[] = [
  ...(["kill", "kill-leader", "kill-leader", "kill-all", "pause-leader", "terminate"] as const),
  ...(["isolate", "isolate-leader", "split", "cut-one-way", "hang-leader-disk"] as const),
];

/** Longer than any fault, and the leader's wait for absent nodes after it. */
const stageMsMax = 15_000;

export function drawOlderLog(random: Random): OlderLog {
  const tail: TailCommand[] = Array.from({ length: random.between(0, 3) }, () => {
    return random.pick(["register", "namespace"] as const);
  });
  if (random.chance(0.15)) tail.push("raise");
  return {
    version: random.between(1, target - 1),
    isCompacted: random.chance(0.3),
    unawareNodes: random.pick([0, 0, 1, 2, 5]),
    tail,
  };
}

export function drawMigrationFaults(random: Random): MigrationFault[] {
  const drawn = (Object.keys(stages) as MigrationFault["stage"][]).filter(() => random.chance(0.5));
  return drawn.map((stage) => {
    const duration = random.pick([50, 400, 1500, 4000]);
    return { stage, name: random.pick(faultNames), duration, seed: random.u32() };
  });
}

/** Whether the node's process has an entry of the target version in its log. */
export function hasRaise({ running }: SimNode): boolean {
  if (running === undefined) return false;
  const { purgedIndex, lastIndex } = running.driver.raftStatus();
  for (let index = lastIndex; index > purgedIndex; index--) {
    const entry = running.driver.raftEntry(logIndex(index));
    if (entry?.kind === "command") return versionNeeded(entry.data) >= target;
  }
  return false;
}

/**
 * Runs a cluster that has just started until all these faults have ended. No client has written
 * yet, so they excuse no loss later.
 */
export function migrateUnder(
  planned: readonly MigrationFault[],
  context: { readonly cluster: SimCluster; readonly load: Load },
): void {
  const { cluster } = context;
  const { scheduler, trace } = cluster;
  let endsAt = cluster.now;
  for (const { stage, name, duration, seed } of planned) {
    const deadline = cluster.now + stageMsMax;
    while (!stages[stage](cluster) && scheduler.runNext(deadline));
    const fault = faults[name]({ ...context, random: new Random(seed), duration });
    if (fault === undefined) continue;
    const lastsMs = fault.lastsMs ?? duration;
    trace.event(cluster.now, `fault ${name} ${fault.whom} for ${lastsMs} ms, once ${stage}`);
    scheduler.after(lastsMs, fault.undo);
    endsAt = Math.max(endsAt, cluster.now + lastsMs);
  }
  cluster.runFor(Math.max(0, endsAt - cluster.now) + 1);
  cluster.network.heal();
  cluster.bootAll();
}
