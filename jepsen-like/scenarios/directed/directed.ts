// Runs a scripted (directed) scenario: starts the cluster, runs the script, ends all faults, then
// checks recovery and all invariants. The seed decides only timings; the script decides what
// happens.

import { Random } from "../../../src/base/random.js";
import { defaultRaftConfig } from "../../../src/core/raft/config.js";
import { Violation } from "../../../src/drill/checkers/violation.js";
import { settingsForLease } from "../../../src/model/settings.js";
import type { ClusterKnobs } from "../../world/sim/sim-cluster.js";
import type { RunWatch, SeedReport } from "../seed-report.js";
import { NotReached, Stage } from "./fixture/stage.js";

/** A script that tests one rule of the protocol. */
export type Directed = {
  readonly name: string;
  /** The rule, by the protocol's section: "§4 freeze". */
  readonly rule: string;
  /** The differences from {@link directedKnobs}. */
  readonly knobs?: Partial<ClusterKnobs>;
  /** Whether the script starts the nodes itself, and then calls `stage.setUp`. */
  readonly startsCluster?: boolean;
  script(stage: Stage): void;
};

/**
 * The cluster for a script: three voters and shards, a replica of every shard on every node, a
 * lease of a second, and no random losses or delays. The seed decides delays and clock rates.
 */
export function directedKnobs(seed: number): ClusterKnobs {
  const random = new Random(seed ^ 0xd1ec);
  const delayMsMin = random.pick([0.05, 0.2, 1]);
  return {
    nodes: 3,
    voters: 3,
    shards: 3,
    settings: { ...settingsForLease(1000), copies: 3 },
    raftConfig: defaultRaftConfig,
    compaction: { everyEntries: 10_000, everyBytes: 1024 ** 2, keepEntries: 1000 },
    network: {
      delayMsMin,
      delayMsMax: delayMsMin * random.pick([1.5, 4]),
      tailMs: 0,
      tailChance: 0,
      dropChance: 0,
      repeatLeaseChance: 0,
    },
    disk: {
      syncMsMin: random.pick([0.1, 0.5, 2]),
      syncMsMax: 4,
      slowSyncMs: 0,
      slowSyncChance: 0,
    },
    timerLateMsMax: random.pick([0.5, 2]),
    clockSpreadPct: random.pick([0, 0.5, 1]),
    // Idle nodes' leases expire long before the leader assumes, which would mask its bugs.
    isWatched: seed % 2 === 0,
  };
}

/**
 * Runs a directed scenario to its end or to the first violation. A failure by "stage" says nothing
 * about the protocol: the script could not reach its goal.
 */
export function runDirected(
  directed: Directed,
  seed: number,
  { print, recording }: RunWatch = {},
): SeedReport {
  const knobs = { ...directedKnobs(seed), ...directed.knobs };
  const stage = new Stage({ seed, knobs, print, recording });
  let failure: SeedReport["failure"];
  try {
    if (directed.startsCluster !== true) stage.boot();
    directed.script(stage);
    stage.finish();
  } catch (error) {
    failure = toFailure(error);
  }
  return stage.report(failure);
}

export function toFailure(error: unknown): SeedReport["failure"] {
  if (error instanceof Violation) return { by: error.invariant, message: error.message };
  if (error instanceof NotReached) return { by: "stage", message: error.message };
  if (!(error instanceof Error)) return { by: "error", message: String(error) };
  return { by: error.name, message: error.stack ?? error.message };
}
