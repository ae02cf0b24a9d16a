// Derives the cluster's settings and faults from a seed of the protocol scenario.

import { Random } from "../../../../src/base/random.js";
import { type WorkloadName, workloads } from "../../../protocols/run-round.js";
import { seedsPerCycle } from "../../scenarios.js";
import { shuffled } from "../nemesis.js";
import { changeFaults } from "./change-faults.js";
import { diskFaults } from "./disk-faults.js";
import type { Roles } from "./fault.js";
import { loadFaults } from "./load-faults.js";
import { networkFaults } from "./network-faults.js";
import { processFaults } from "./process-faults.js";

export const faults = {
  ...networkFaults,
  ...processFaults,
  ...diskFaults,
  ...loadFaults,
  ...changeFaults,
} as const;

export type FaultName = keyof typeof faults;

const faultNames = Object.keys(faults) as FaultName[];
const singleNodeFaults: readonly FaultName[] = [
  "kill-all",
  "full-disk",
  "flipped-bit",
  "read-overload",
  "none",
];

export type Settings = {
  readonly nodes: number;
  readonly leaseMs: number;
  /** Whether `jobs` has the settings of `--queue`, which make it durable. */
  readonly queuePreset: boolean;
  readonly journal: "written" | "synced";
  readonly keyspaceEvents: boolean;
  readonly rateLimit: boolean;
  readonly fullCache: boolean;
};

export type ProtocolPlan = {
  readonly seed: number;
  readonly settings: Settings;
  readonly faults: readonly FaultName[];
};

/** The faults that the cluster of this seed can have. */
export function possibleFaults(seed: number): readonly FaultName[] {
  return seed % seedsPerCycle === 0 ? singleNodeFaults : faultNames;
}

/** @param chosen replaces the seed's own faults */
export function protocolPlanOf(seed: number, chosen?: readonly FaultName[]): ProtocolPlan {
  const isSingle = seed % seedsPerCycle === 0;
  const cycle = Math.floor((seed - 1) / seedsPerCycle);
  const dealt = shuffled(new Random(cycle), possibleFaults(seed)).filter(
    (_, at) => isSingle || at % (seedsPerCycle - 1) === seed - 1 - cycle * seedsPerCycle,
  );
  const random = new Random(seed);
  const needsJournal = [...dealt, ...(chosen ?? [])].some((name) => name in diskFaults);
  const settings: Settings = {
    nodes: isSingle ? 1 : 3,
    leaseMs: random.pick([2000, 4000]),
    queuePreset: random.chance(0.5) || needsJournal,
    journal: random.pick(["written", "synced"] as const),
    keyspaceEvents: random.chance(0.3),
    rateLimit: random.chance(0.3),
    fullCache: random.chance(0.35),
  };
  return { seed, settings, faults: chosen ?? dealt };
}

export type RoundPlan = {
  readonly workloads: readonly WorkloadName[];
  /** The role of the node that is made the Raft leader. */
  readonly leader: keyof Roles;
  readonly workloadRandom: Random;
  readonly faultRandom: Random;
};

/** All workloads together would overload a small machine, and hide each other's failures. */
const workloadsPerRound = 3;

/** A round's choices do not depend on earlier rounds, so that it can be repeated alone. */
export function roundPlanOf(seed: number, fault: FaultName): RoundPlan {
  const hash = [...fault].reduce((sum, c) => (Math.imul(sum, 31) + c.charCodeAt(0)) | 0, seed);
  const random = new Random(hash);
  const names = shuffled(random, Object.keys(workloads) as WorkloadName[]);
  return {
    workloads: fault === "none" ? names : names.slice(0, workloadsPerRound),
    leader: random.pick(["spare", "spare", "primary", "backup"] as const),
    workloadRandom: random.fork(),
    faultRandom: random.fork(),
  };
}
