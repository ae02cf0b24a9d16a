// Runs one seed of the protocol scenario against real processes: one round for each of its faults.

import { setTimeout as delay } from "node:timers/promises";
import { Violation } from "../../../../src/drill/checkers/violation.js";
import type { Check, Finding } from "../../../protocols/checkers/finding.js";
import type { Storage } from "../../../protocols/checkers/loss.js";
import type { Clock, Namespace } from "../../../protocols/ports.js";
import { Round } from "../../../protocols/round.js";
import { type InjectedFault, runRound } from "../../../protocols/run-round.js";
import { ClientNetwork } from "../../../world/live/client-network.js";
import { LiveCluster } from "../../../world/live/live-cluster.js";
import { MachineLoad } from "../../../world/live/machine-load.js";
import { heal } from "../healing.js";
import { HarnessFailure, type LiveOptions } from "../live-report.js";
import { hashTagIn } from "../live-workloads.js";
import { checkVerifiesAsEqual, Divergence } from "../verification.js";
import type { FaultContext, Roles } from "./fault.js";
import { loadFaults } from "./load-faults.js";
import { type FaultName, faults, type ProtocolPlan, roundPlanOf } from "./plan.js";
import { clusterOptionsOf, setUp } from "./setup.js";

export type RoundReport = {
  readonly seed: number;
  readonly fault: FaultName;
  /** What the fault did and when; undefined if it could not be injected. */
  readonly injected: string | undefined;
  readonly calls: number;
  /** Whether the fault was injected and the cluster recovered, so that all checkers ran. */
  readonly isComplete: boolean;
  readonly wasSaturated: boolean;
  readonly findings: readonly Finding[];
};

type Run = {
  readonly plan: Omit<ProtocolPlan, "faults">;
  readonly cluster: LiveCluster;
  readonly network: ClientNetwork;
  readonly clock: Clock;
  readonly queueSlot: number;
  readonly log: (line: string) => void;
};

/** @throws {HarnessFailure} when the run itself failed and says nothing about the cluster */
export async function* runProtocols(
  plan: Run["plan"] & { readonly faults: Iterable<FaultName> },
  { basePort, log: print }: Pick<LiveOptions, "basePort" | "log">,
): AsyncGenerator<RoundReport> {
  const clock = realClock();
  const log = (line: string): void => print(`${secondsOf(clock.now()).padStart(7)} ${line}`);
  const remaining = plan.faults[Symbol.iterator]();
  let next = remaining.next();
  while (!next.done) {
    await using cluster = await LiveCluster.start({ ...clusterOptionsOf(plan.settings), basePort });
    const queueSlot = await setUp(cluster, plan.settings);
    await using network = await ClientNetwork.open(cluster);
    for (let index = 0; !next.done; index++) {
      const report = await runFault(
        { plan, cluster, network, clock, queueSlot, log },
        index,
        next.value,
      );
      yield report;
      next = remaining.next();
      // The remaining faults get a new cluster.
      if (!report.isComplete) break;
    }
  }
}

async function runFault(run: Run, index: number, fault: FaultName): Promise<RoundReport> {
  const { plan, cluster, network, clock, log } = run;
  const { seed, settings } = plan;
  const { operator } = cluster;
  const { workloads, leader, workloadRandom, faultRandom } = roundPlanOf(seed, fault);
  log(`round ${index + 1}: ${workloads.join(", ")}`);
  const { tags } = await placementOf(run);
  // Large values would take the bandwidth that a load fault measures.
  const valueBytesMax = fault in loadFaults ? 100 : Number.POSITIVE_INFINITY;
  const name = `r${index + 1}`;
  using round = new Round({ clock, network, random: workloadRandom, name, tags, valueBytesMax });
  using machine = new MachineLoad();
  let injected: string | undefined;
  let findings: Finding[];
  try {
    findings = await runRound(round, {
      inject: async () => {
        await placeLeader(run, leader);
        const result = await inject(run, fault, { random: faultRandom, round });
        injected = result?.description;
        await heal(cluster, fault, log);
        return result;
      },
      health: async () => {
        const { code, output } = await operator.cachectl("--timeout", "3s", "health");
        return { isHealthy: code === 0, summary: output.split("\n").at(-1) ?? "" };
      },
      storageOf: (namespace) => storageOf(run, namespace),
      workloads,
      fullCache: settings.fullCache,
    });
    await heal(cluster, fault, log);
    await checkVerifiesAsEqual(cluster);
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    const [message = "", ...history] = error.message.split("\n");
    findings = [{ check: checkOf(error), message, history }];
  }
  // Real timing may never repeat a loss, so its logs are the only evidence.
  if (findings.some(({ check }) => check.startsWith("loss/")))
    log(`the nodes' data stays in ${cluster.keepData()}`);
  // Makes room for the next round.
  for (const full of ["default", "jobs"])
    await operator.cachectl("namespace", "flush", full, "--yes");
  const isBroken = findings.some(({ check }) => /not-recovered|crash/.test(check));
  const isComplete = injected !== undefined && !isBroken;
  return {
    seed,
    fault,
    injected,
    isComplete,
    calls: round.calls,
    wasSaturated: machine.wasSaturated(),
    findings,
  };
}

function checkOf(violation: Violation): Check {
  // A busy machine can explain a slow recovery, but never replicas that differ.
  if (violation instanceof Divergence) return "convergence/replicas-differ";
  return violation.invariant === "crash" ? "recovery/crash" : "recovery/not-recovered";
}

/** Best effort: it only makes the round more repeatable. */
async function placeLeader(run: Run, role: keyof Roles): Promise<void> {
  const wanted = (await placementOf(run)).roles[role];
  if (wanted === (await run.cluster.leader())) return;
  await run.cluster.operator.cachectl("raft", "transfer", wanted.id);
  // Until the new leader has renewed the leases, even a short delay could outlast them.
  await delay(run.plan.settings.leaseMs / 2);
}

async function inject(
  run: Run,
  name: FaultName,
  tools: Pick<FaultContext, "random" | "round">,
): Promise<(InjectedFault & { readonly description: string }) | undefined> {
  const { cluster, clock, log } = run;
  const { roles } = await placementOf(run);
  const leader = await cluster.leader();
  const leaseMs = (await cluster.operator.leaseMs()) ?? cluster.options.leaseMs;
  let from = clock.now();
  const markStart = (): void => {
    from = clock.now();
  };
  const { outcome, ...facts } = await faults[name]({
    ...tools,
    ...roles,
    slot: run.queueSlot,
    cluster,
    leaseMs,
    markStart,
  });
  if (outcome.kind !== "installed") {
    log(`${name} was not injected: ${outcome.why}`);
    return undefined;
  }
  await delay(outcome.lastsMs);
  const until = clock.now();
  await outcome.undo();
  const description =
    `${name} from ${secondsOf(from)} to ${secondsOf(until)} s: ${outcome.whom} ` +
    `(primary ${roles.primary.id}, backup ${roles.backup.id}, leader ${leader?.id})`;
  log(description);
  return { ...facts, from, until, victims: outcome.victims, description };
}

/** The roles for the queue's shard, and a hash tag for each shard, that one first. */
async function placementOf({ cluster, queueSlot }: Run): Promise<{ roles: Roles; tags: string[] }> {
  const shards = [...(await cluster.primaries()).values()].flat().sort((a, b) => a.id - b.id);
  const home = shards.find(({ slots }) => slots.lo <= queueSlot && queueSlot <= slots.hi);
  if (home?.primary === undefined) throw new HarnessFailure("the queue's shard has no primary");
  const primary = cluster.node(home.primary.node);
  const backup = cluster.node(home.backups[0]?.node ?? primary.id);
  const spare = [...cluster.nodes.values()].find((node) => node !== primary && node !== backup);
  const tags = [...new Set([home, ...shards])].map(({ slots }) => hashTagIn(slots));
  return { roles: { primary, backup, spare: spare ?? primary }, tags };
}

function storageOf({ cluster, plan }: Run, namespace: Namespace): Storage {
  let disks: ((text: string) => boolean)[] | undefined;
  return {
    isDurable: namespace === "jobs" && plan.settings.queuePreset,
    isOnDisk: (key) => {
      disks ??= [...cluster.nodes.values()].map((node) => node.searchDisk());
      return disks.some((contains) => contains(key));
    },
  };
}

function realClock(): Clock {
  const start = performance.now();
  return {
    now: () => performance.now() - start,
    after: (ms, fire) => {
      const timer = setTimeout(fire, ms);
      return () => clearTimeout(timer);
    },
  };
}

function secondsOf(ms: number): string {
  return (ms / 1000).toFixed(1);
}
