// One fault on one new cluster. run.ts starts this program in a new network namespace, which has no
// route to anywhere else.

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Cluster } from "ioredis";
import { serve } from "../../support/subprocess.js";
import { type FaultName, faults } from "./faults.js";
import { keptPercent, preload } from "./items.js";
import { machineAddresses, Network } from "./network.js";
import { clientPort, holdfast, redisCluster, type System } from "./systems.js";
import { Workload, type WorkloadResult } from "./workload.js";

export type TrialPlan = {
  readonly fault: FaultName;
  /** The path of `redis-server`; undefined measures Holdfast. */
  readonly redisProgram: string | undefined;
  readonly folder: string;
};
export type TrialResult = WorkloadResult & {
  readonly keptPercent: number;
  /** Holdfast extends its lease when it is short of CPU, and then fails over later. */
  readonly wasLeaseExtended: boolean;
};
export type TrialProgram = { readonly measure: typeof measure };

const warmUpMs = 2000;

async function measure({ fault, redisProgram, folder }: TrialPlan): Promise<TrialResult> {
  const system = redisProgram === undefined ? holdfast : redisCluster(redisProgram);
  const network = await Network.create((index) => {
    const own = join(folder, `n${index + 1}`);
    mkdirSync(own, { recursive: true });
    return system.serversOf(index, own);
  });
  const { machines } = network;
  try {
    for (const machine of machines) machine.start();
    await system.form();
    return await underLoad(fault, system, network);
  } catch (error) {
    const logs = machines.map(({ address, log }) => `${address}:\n${log.slice(-2000)}`);
    throw new Error([(error as Error).message, ...logs].join("\n"));
  } finally {
    await Promise.all(machines.map((machine) => machine.kill()));
  }
}

async function underLoad(fault: FaultName, system: System, network: Network): Promise<TrialResult> {
  const { machines } = network;
  const client = new Cluster(
    machineAddresses.map((host) => ({ host, port: clientPort })),
    {
      slotsRefreshInterval: 1000,
      slotsRefreshTimeout: 500,
      redisOptions: { commandTimeout: 1000, connectTimeout: 1000 },
    },
  ).on("error", () => undefined);
  await preload(client);
  await system.untilReplicated();
  const workload = new Workload(client);
  await delay(warmUpMs);
  const leader = await system.leader();
  const [c, a, b] = [...machines.slice(leader), ...machines];
  if (a === undefined || b === undefined || c === undefined) throw new Error("too few machines");
  await faults[fault]({ a, b, c }, network);
  return {
    ...(await workload.finish()),
    keptPercent: await keptPercent(client),
    wasLeaseExtended: machines.some(({ log }) => log.includes("the lease is extended")),
  };
}

serve({ measure } satisfies TrialProgram);
