// One round in any world: starts the workloads, injects a fault, waits for the recovery under load,
// and applies all checkers.

import { type Finding, finding, type RoundFacts } from "./checkers/finding.js";
import { checkHealth, type HealthSample } from "./checkers/health.js";
import { checkSurvival, hasLostWrites, type Storage } from "./checkers/loss.js";
import {
  checkErrors,
  checkGoodput,
  checkRecovered,
  type Demand,
  isNormal,
  normalWindowMs,
  recoveryMsMax,
} from "./checkers/recovery.js";
import { type Clock, type Namespace, sleep } from "./ports.js";
import { nth, type Round, Unavailable, type Workload } from "./round.js";
import { disconnects } from "./workloads/disconnects.js";
import { keepCacheFull } from "./workloads/full-cache.js";
import { backlog, blockedWorkers } from "./workloads/jobs.js";
import { loads } from "./workloads/loads.js";
import { readiness } from "./workloads/readiness.js";
import { removals } from "./workloads/removals.js";
import { sequences } from "./workloads/sequences.js";
import { sharedReads } from "./workloads/shared-reads.js";
import { SteadyLoad, unevictable } from "./workloads/steady.js";
import { tracking } from "./workloads/tracking.js";
import { watches } from "./workloads/watches.js";

export type InjectedFault = Omit<RoundFacts, "damaged"> & { readonly demand?: Demand };

/** The environment of a round, apart from connections. */
export type RoundWorld = {
  /**
   * Resolves when the fault has ended and all replicas are back, with undefined if it was not
   * injected.
   */
  readonly inject: () => Promise<InjectedFault | undefined>;
  /** The result of `cachectl health`. If absent, health is not checked. */
  readonly health?: () => Promise<Pick<HealthSample, "isHealthy" | "summary">>;
  readonly storageOf: (namespace: Namespace) => Storage;
  readonly workloads: readonly WorkloadName[];
  /** Workloads that only this world runs. */
  readonly extras?: readonly Workload[];
  readonly fullCache: boolean;
};

/** The workloads that may run beside the steady load. */
export const workloads = {
  removals,
  backlog,
  blockedWorkers,
  sequences,
  sharedReads,
  watches,
  disconnects,
  tracking,
  loads,
} as const satisfies Record<string, Workload>;

export type WorkloadName = keyof typeof workloads;

const warmUpMs = 1500;
const pollMs = 200;

/** Returns the first finding of each check. */
export async function runRound(round: Round, world: RoundWorld): Promise<Finding[]> {
  const findings: Finding[] = [];
  try {
    for await (const some of findingsOf(round, world)) findings.push(...some);
  } catch (error) {
    if (!(error instanceof Unavailable)) throw error;
    findings.push(
      finding("recovery/not-recovered", `a command keeps failing: ${error.message}`, []),
    );
  }
  return findings.filter((one) => one === findings.find(({ check }) => check === one.check));
}

async function* findingsOf(round: Round, world: RoundWorld): AsyncGenerator<Finding[]> {
  const { clock } = round;
  if (world.fullCache) await keepCacheFull(round);
  await subscribeToEvents(round);
  const steady = new SteadyLoad(round);
  await steady.start();
  const starts = [
    readiness,
    ...world.workloads.map((name) => workloads[name]),
    ...(world.extras ?? []),
  ];
  const checks = await Promise.all(starts.map((start) => start(round)));
  const samples: HealthSample[] = [];
  round.repeat(1500, async () => {
    const sentAt = clock.now();
    if (world.health === undefined || isNormal(steady, sentAt)) return;
    samples.push({ sentAt, ...(await world.health()), endedAt: clock.now() });
  });
  await sleep(clock, warmUpMs);
  // New processes are slow at first, which must not be blamed on the fault.
  await untilNormal(clock, steady);
  const fault = await world.inject();
  if (fault === undefined) return await round.stop();

  await sleep(clock, Math.max(0, fault.until + normalWindowMs - clock.now()));
  const outage = checkRecovered(steady, await untilNormal(clock, steady));
  await round.stop();
  yield outage;
  yield checkErrors(steady.calls, fault);
  const sinceFault = samples.filter(({ sentAt }) => sentAt >= fault.from);
  yield checkHealth(sinceFault, steady.calls, fault);
  if (fault.demand !== undefined) yield checkGoodput(fault.demand);
  if (outage.length > 0) return;

  const damaged = new Set<Namespace>();
  for (const namespace of unevictable) {
    const items = await steady.readBack(namespace);
    const storage = world.storageOf(namespace);
    if (hasLostWrites(items, storage, fault)) damaged.add(namespace);
    yield checkSurvival(items, storage, fault);
  }
  yield* await Promise.all(checks.map((check) => check({ ...fault, damaged })));
}

/** Nodes generate keyspace events only while they have a subscriber. */
async function subscribeToEvents(round: Round): Promise<void> {
  const node = nth(round.network.nodes, 0);
  const client = round.client({ protocol: "proxy", node, namespace: "default" });
  await client.call("SUBSCRIBE", "__keyevent@0__:none");
}

/** Returns the time at which service was normal, or at which the wait ended. */
async function untilNormal(clock: Clock, steady: SteadyLoad): Promise<number> {
  const deadline = clock.now() + recoveryMsMax;
  for (;;) {
    const now = clock.now();
    if (isNormal(steady, now) || now > deadline) return now;
    await sleep(clock, pollMs);
  }
}
