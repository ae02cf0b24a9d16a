// Measures the time from SIGKILL of a Redis Cluster primary until its replica accepts a write.

import { setTimeout as delay } from "node:timers/promises";
import type { Redis } from "ioredis";
import { utf8 } from "../../../src/base/bytes.js";
import { slotOf } from "../../../src/model/slot.js";
import { log } from "../../support/command-line.js";
import { RedisCluster } from "../../support/redis-cluster.js";
import { type Summary, summarize } from "../../support/samples.js";
import { until } from "../latency/poll.js";

export type RedisFailover = Summary & { readonly nodeTimeoutMs: number };
type Plan = { readonly program: string; readonly basePort: number; readonly rounds: number };

/** Values of `cluster-node-timeout`: Holdfast's default lease, and Redis's own default. */
const nodeTimeoutsMs = [1000, 15_000];
const writePauseMs = 10;
const failoverMsMax = 120_000;
const key = "failover";

export async function measureRedisFailovers(plan: Plan): Promise<RedisFailover[]> {
  const results: RedisFailover[] = [];
  for (const nodeTimeoutMs of nodeTimeoutsMs) {
    const samples: number[] = [];
    for (let round = 1; round <= plan.rounds; round++) {
      const ms = await failOver(plan, nodeTimeoutMs);
      samples.push(ms);
      log(`Redis Cluster, timeout ${nodeTimeoutMs} ms, ${round}: ${Math.round(ms)} ms`);
    }
    results.push({ nodeTimeoutMs, ...summarize(samples) });
  }
  return results;
}

/** Each round has a new cluster, since Redis delays an election that follows another. */
async function failOver({ program, basePort }: Plan, nodeTimeoutMs: number): Promise<number> {
  await using cluster = await RedisCluster.start(basePort, { program, replicas: true });
  const servers = [...cluster.masters, ...cluster.replicas].map((server) => server.client());
  const replicas = servers.slice(cluster.masters.length);
  for (const server of servers) {
    await server.config("SET", "cluster-node-timeout", nodeTimeoutMs);
    const knownReplicas = async () => String(await server.cluster("NODES")).match(/slave/g)?.length;
    await until("all replicas are known", async () => (await knownReplicas()) === replicas.length);
  }
  const owner = cluster.client.slots[slotOf(utf8(key))]?.[0];
  const victim = cluster.masters.find(({ port }) => owner === `127.0.0.1:${port}`);
  if (victim === undefined) throw new Error(`no primary owns the key ${key}`);
  const writer = victim.client();
  await writer.set(key, "before");
  await until("the replica is in sync", async () => (await writer.wait(1, 1000)) === 1);
  cluster.client.disconnect();

  const killedAt = performance.now();
  process.kill(victim.pid, "SIGKILL");
  // Writing to the replicas directly leaves out the time that a client takes to find the new one.
  while (!(await acceptsWrite(replicas))) {
    if (performance.now() - killedAt > failoverMsMax) throw new Error("no replica took over");
    await delay(writePauseMs);
  }
  return performance.now() - killedAt;
}

async function acceptsWrite(servers: readonly Redis[]): Promise<boolean> {
  const results = await Promise.allSettled(servers.map((server) => server.set(key, "after")));
  return results.some(({ status }) => status === "fulfilled");
}
