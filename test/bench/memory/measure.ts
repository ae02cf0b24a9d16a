// Runs the memory workload on Holdfast or Redis, and reads the servers' resident memory.

import { setTimeout as delay } from "node:timers/promises";
import { Redis } from "ioredis";
import { connect as connectFetch } from "../../../src/sdk/fetch.js";
import { connect } from "../../../src/sdk/index.js";
import { problemOf, untilHealthy } from "../../support/cluster-health.js";
import { ClusterLauncher } from "../../support/cluster-launcher.js";
import { log } from "../../support/command-line.js";
import { peakResidentBytes, residentBytes } from "../../support/machine.js";
import { RedisProcess } from "../../support/redis-server.js";
import { until } from "../latency/poll.js";
import { overGrpc, overNamespace, overRedis, timeoutMs } from "./protocols.js";
import { largeValues, phases, Workload } from "./workload.js";

export const protocolNames = ["resp", "sdk", "grpc", "http"] as const;

export type Plan = {
  readonly basePort: number;
  readonly quick: boolean;
  readonly nodes: number;
  readonly memoryBytes: number;
  readonly protocol: (typeof protocolNames)[number];
};

/** Resident sizes are in bytes, for the largest process. */
export type Measurement = {
  readonly idle: number;
  readonly peak: number;
  readonly failed: number;
  /** A cluster only: the peak until a killed node's replicas are rebuilt. */
  readonly rebuildPeak?: number;
  /** One server only: the stored keys and values, and the resident size after a flush. */
  readonly data?: number;
  readonly flushed?: number;
};

const idleMs = 2000;
const flushMs = 15_000;
/** Long enough not to expire on a busy machine. Logs also grow for longer before a failover. */
const leaseMs = 4000;
/** Unary calls are slow, so a quick run sends smaller values through the SDK instead. */
const quickUnaryBytesMin = 32 * 1024;
const redisOptions = { enableAutoPipelining: true };

export async function measureRedis(program: string, plan: Plan): Promise<Measurement> {
  const flags = ["--maxmemory", `${plan.memoryBytes}`, "--maxmemory-policy", "allkeys-lru"];
  await using server = await RedisProcess.start({ port: plan.basePort, program, flags });
  const client = server.client(redisOptions);
  const protocol = overRedis(client);
  return await measureServer(server.pid, new Workload(() => protocol), client, plan);
}

export async function measureHoldfast(plan: Plan): Promise<Measurement> {
  const { basePort, nodes, memoryBytes, protocol, quick } = plan;
  await using launcher = new ClusterLauncher({ nodes, basePort });
  const proxyPort = basePort + 50;
  await launcher.configure((_, at) => ({
    memory: `${memoryBytes}`,
    redisProxy: `127.0.0.1:${proxyPort + at}`,
    leaseMs,
  }));
  launcher.start();
  const { address, planned, pid = 0 } = launcher.program("n1");
  const open = () => connect({ endpoints: [address], timeoutMs });
  await until("n1 listens", () => open().then((one) => one.close().then(() => true)));
  await using client = await open();
  await untilHealthy(client, launcher.programs);
  await delay(idleMs);

  const redis = new Redis(proxyPort, "127.0.0.1", redisOptions);
  using _redis = { [Symbol.dispose]: () => redis.disconnect() };
  using grpc = overGrpc(address);
  const fetchClient = connectFetch({ endpoints: [`http://${planned.httpAddress}`], timeoutMs });
  const http = overNamespace(fetchClient.namespace("default"));
  const sdk = overNamespace(client.namespace("default"));
  const chosen = { resp: overRedis(redis), sdk, grpc, http }[protocol];
  const bytesMin = quick && (chosen === grpc || chosen === http) ? quickUnaryBytesMin : 0;
  const workload = new Workload((bytes) => (bytes < bytesMin ? sdk : chosen));
  if (nodes === 1) return await measureServer(pid, workload, redis, plan);

  const largest = (sizeOf: (pid: number) => number): number =>
    Math.max(...launcher.programs.map((one) => (one.pid === undefined ? 0 : sizeOf(one.pid))));
  const idle = largest(residentBytes);
  // Each item has two replicas.
  for (const phase of phases) await workload.run(phase, (nodes * memoryBytes) / 2);
  const peak = largest(peakResidentBytes);
  // A full cluster would otherwise wait for the node to return.
  await client.admin.setCluster({ return_wait: "0s" });
  launcher.program((await client.admin.status()).leader === "n2" ? "n3" : "n2").kill();
  await until("the replicas are rebuilt", async () => {
    await workload.run(largeValues, memoryBytes);
    return problemOf(await client.admin.status(), nodes - 1) === undefined;
  });
  return { idle, peak, rebuildPeak: largest(peakResidentBytes), failed: countFailures(workload) };
}

async function measureServer(
  pid: number,
  workload: Workload,
  client: Redis,
  { memoryBytes, quick }: Plan,
): Promise<Measurement> {
  const idle = residentBytes(pid);
  for (const phase of phases) await workload.run(phase, memoryBytes);
  const data = await workload.storedBytes(client);
  const measurement = { idle, data, peak: peakResidentBytes(pid), failed: countFailures(workload) };
  if (quick) return measurement;
  await client.flushall();
  await delay(flushMs);
  return { ...measurement, flushed: residentBytes(pid) };
}

function countFailures({ failures }: Workload): number {
  for (const [message, count] of [...failures].slice(0, 5)) log(`${count} failed: ${message}`);
  return [...failures.values()].reduce((sum, count) => sum + count, 0);
}
