// Runs the protocol workloads in the simulator: Redis clients send bytes to the production listener
// of three nodes, while one fault is injected. A seed repeats its run exactly.

import { setImmediate as nextTurn } from "node:timers/promises";
import { Random } from "../../../src/base/random.js";
import type { NamespaceId } from "../../../src/model/ids.js";
import { namespaceSlotOf } from "../../../src/model/one-slot.js";
import { settingsForLease } from "../../../src/model/settings.js";
import { timingOf } from "../../protocols/call.js";
import type { Finding } from "../../protocols/checkers/finding.js";
import { type Clock, sleep } from "../../protocols/ports.js";
import { nth, Round, tickMs } from "../../protocols/round.js";
import {
  type InjectedFault,
  runRound,
  type WorkloadName,
  workloads,
} from "../../protocols/run-round.js";
import { renames } from "../../protocols/workloads/renames.js";
import { transfers } from "../../protocols/workloads/transfers.js";
import { AsyncRuntime } from "../../world/sim/async-runtime.js";
import { SimRedis } from "../../world/sim/sim-redis.js";
import { directedKnobs, toFailure } from "../directed/directed.js";
import { Stage } from "../directed/fixture/stage.js";
import { hashTagIn } from "../live/live-workloads.js";
import { protocolPlanOf, type Settings } from "../live/protocols/plan.js";
import { namespaceConfigs } from "../live/protocols/setup.js";
import type { RunWatch, SeedReport } from "../seed-report.js";
import { faultNames, type SimFault, type SimFaultName, simFaults } from "./faults.js";

const roundMsMax = 240_000;
/** The stage already has a namespace `small`, with a limit of its own. */
const unlimited = { max_items: "0" };
const valueBytesMax = 70_000;
const racingMs = 20;

/** @param scenario one of {@link redisClientScenarios} */
export async function runRedisClients(
  scenario: string,
  seed: number,
  { print, recording }: RunWatch = {},
): Promise<SeedReport> {
  const fault = faultNames.find((name) => scenario.endsWith(`:${name}`)) ?? nth(faultNames, seed);
  const { settings } = protocolPlanOf(seed, []);
  const knobs = {
    ...directedKnobs(seed),
    settings: { ...settingsForLease(settings.leaseMs), copies: 2 },
  };
  const stage = new Stage({ seed, knobs, print, recording });
  const faults = fault === "none" ? {} : { [fault]: 1 };
  try {
    stage.boot();
    const shard = setUp(stage, settings);
    const { findings, calls } = await runClients(stage, {
      seed,
      settings,
      fault,
      shard,
      recording,
      isTransactional: scenario.startsWith("redis-transactions"),
    });
    const text = findings.flatMap(({ check, message, history }) => [
      `${check} under ${fault}: ${message}`,
      ...history,
    ]);
    const by = findings[0]?.check.split("/")[0];
    const failure = by === undefined ? undefined : { by, message: text.join("\n    ") };
    return { ...stage.report(failure), faults, operations: calls };
  } catch (error) {
    return { ...stage.report(toFailure(error)), faults };
  }
}

/** Creates the namespaces, and returns the queue's shard. */
function setUp(stage: Stage, settings: Settings): number {
  stage.changeSettings({ journal: settings.journal });
  for (const [name, config] of Object.entries(namespaceConfigs(settings))) {
    const isDone = stage.admin(stage.leader(), name, (admin, options, done) => {
      if (stage.cluster.control.newest.namespaces.has(name))
        admin.setNamespace(
          { name, config: { ...config, ...unlimited }, expectVersion: 0 },
          options,
          done,
        );
      else admin.createNamespace({ name, config }, options, done);
    });
    stage.assume(isDone, `namespace ${name} is configured`);
  }
  stage.runFor(500);
  const slot = namespaceSlotOf(
    stage.cluster.control.newest.namespaces.get("jobs")?.id as NamespaceId,
  );
  return stage.shardWhere(({ slots }) => slots.lo <= slot && slot <= slots.hi).id;
}

type Plan = {
  readonly seed: number;
  readonly settings: Settings;
  readonly fault: SimFaultName;
  readonly shard: number;
  readonly recording: RunWatch["recording"];
  /** Whether transactions across slots replace the usual workloads. */
  readonly isTransactional: boolean;
};

async function runClients(
  stage: Stage,
  plan: Plan,
): Promise<{ findings: Finding[]; calls: number }> {
  const { seed, settings, shard, recording, isTransactional } = plan;
  const { cluster } = stage;
  const { scheduler } = cluster;
  const clock: Clock = {
    now: () => scheduler.now,
    after: (ms, fire) => {
      const event = scheduler.after(ms, fire);
      return () => scheduler.cancel(event);
    },
  };
  // The test runner restores `process.nextTick` one tick after it reports the start of a test.
  await nextTurn();
  using runtime = new AsyncRuntime(cluster);
  const network = new SimRedis(cluster, runtime, settings.rateLimit ? 20_000 : undefined);
  const shards = new Set([stage.shard(shard), ...cluster.control.newest.shards]);
  const tags = [...shards].map(({ slots }) => hashTagIn(slots));
  using round = new Round({
    clock,
    network,
    random: new Random(seed),
    name: "r",
    tags,
    valueBytesMax,
    onCall: (call) => recording?.calls.push(timingOf(call)),
  });
  const running = runRound(round, {
    inject: () => inject(stage, clock, plan),
    // No fault here ends all replicas, so nothing may be lost.
    storageOf: () => ({ isDurable: false, isOnDisk: () => false }),
    workloads: isTransactional ? [] : (Object.keys(workloads) as WorkloadName[]),
    extras: [isTransactional ? transfers : renames],
    fullCache: false,
  });
  const findings = await runtime.run(running, roundMsMax, () => stage.sampleIfDue());
  return { findings, calls: round.calls };
}

async function inject(
  stage: Stage,
  clock: Clock,
  { seed, settings, fault, shard, recording, isTransactional }: Plan,
): Promise<InjectedFault> {
  const { cluster } = stage;
  const primary = stage.primary(shard);
  const backups = stage.shard(shard).backups.map(({ node }) => node);
  const backup = stage.others(primary).find(({ id }) => backups.includes(id)) ?? primary;
  const roles = { primary, backup, spare: nth(stage.others(primary, backup), 0) };
  const random = new Random(~seed);
  const wait = (ms: number): Promise<void> => sleep(clock, ms);
  // Transactions start at a tick, and take a few milliseconds.
  const untilTick = tickMs - (clock.now() % tickMs);
  await wait(isTransactional ? untilTick + racingMs * random.float() : tickMs * random.float());
  const from = stage.now;
  stage.note(`${fault}: primary ${primary.id}, backup ${backup.id}`);
  const run: SimFault = simFaults[fault];
  const { victim, ...tolerance } = await run({
    ...roles,
    stage,
    shard,
    random,
    wait,
    leaseMs: settings.leaseMs,
  });
  const until = stage.now;
  if (fault !== "none") recording?.fault(fault, victim?.id ?? "", from)(until);
  stage.note("heal");
  cluster.network.heal();
  cluster.bootAll();
  // With clients running, replicas are rarely at the same position, so only the sets are checked.
  do await wait(500);
  while (cluster.control.newest.shards.some(({ inSync }) => inSync.length < 2));
  return { ...tolerance, from, until, victims: victim === undefined ? [] : [victim.id] };
}
