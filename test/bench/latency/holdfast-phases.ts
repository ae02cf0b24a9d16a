// Fills three nodes of one build, and measures reads during each kind of background work.

import { setTimeout as delay } from "node:timers/promises";
import type { CacheClient } from "../../../src/sdk/index.js";
import { problemOf, untilHealthy } from "../../support/cluster-health.js";
import { ClusterLauncher } from "../../support/cluster-launcher.js";
import { log } from "../../support/command-line.js";
import { keyOf, tagsOf, ttlSeconds, userTag, value } from "./items.js";
import { until } from "./poll.js";
import { type PathName, type Phases, Reader, sdkOf } from "./reader.js";
import { watchThreads } from "./thread-times.js";

export type Plan = {
  readonly basePort: number;
  readonly items: number;
  /** The duration of the phases that have no natural end. */
  readonly phaseMs: number;
  readonly redisPort: number | undefined;
};

/** The targets concern the SDK, so it gets half of the time. */
const turns: readonly PathName[] = ["sdk", "proxy", "sdk", "grpc", "near", "sdk"];
/** Two nodes must hold all items after the rebuild. */
const memoryPerItem = 320;
const invalidationsPerSecond = 20;
/** The load generator's own p99 on a quiet machine is well below this. */
const disturbedMs = 1.5;
const restAttemptsMax = 3;
/** A node without background work runs for less than this share of the time. */
const idle = { percent: 5, ms: 3000 };

/** @param afterwards runs with the warm reader, while the nodes are stopped */
export async function measureHoldfast(
  build: string,
  { basePort, items, phaseMs, redisPort }: Plan,
  afterwards?: (reader: Reader) => Promise<void>,
): Promise<Phases> {
  await using launcher = new ClusterLauncher({ nodes: 3, basePort, build, isRelease: true });
  const proxyPort = basePort + 50;
  await launcher.configure((_, at) => ({
    memory: `${Math.max(2 ** 28, items * memoryPerItem)}`,
    redisProxy: `127.0.0.1:${proxyPort + at}`,
  }));
  launcher.start();
  const { connect } = await sdkOf(build);
  const endpoint = launcher.program("n1").address;
  const open = () => connect({ endpoints: [endpoint], timeoutMs: 60_000 });
  await until("n1 listens", () => open().then((one) => one.close().then(() => true)));
  await using client = await open();
  const { admin } = client;
  await untilHealthy(client, launcher.programs);
  await fill(client, items);
  await untilHealthy(client, launcher.programs);

  const peerTurns: PathName[] = redisPort === undefined ? [] : ["redis", "redis", "redis"];
  const restTurns: PathName[] = [...turns, ...peerTurns, "empty"];
  const paths = [...new Set(restTurns)];
  const ports = { endpoint, proxyPort, redisPort: redisPort ?? 0 };
  using reader = await Reader.start({ build, items, paths, ...ports });
  // The readers are connected to n1, and an election is not part of these phases.
  const victim = launcher.program((await admin.status()).leader === "n2" ? "n3" : "n2");
  const others = launcher.programs.filter((one) => one !== victim).map(({ pid = 0 }) => pid);
  const phases: Phases = {};
  const measure = async (name: keyof Phases, work: () => Promise<unknown>): Promise<void> => {
    const threadTimes = watchThreads(others);
    const phase = await reader.during(name === "rest" ? restTurns : turns, work);
    const threads = threadTimes();
    phases[name] = { ...phase, threads };
    log(`${name}, ${phase.seconds} s: ${JSON.stringify({ ...phase.paths.sdk, ...threads })}`);
  };
  await untilIdle(launcher.programs.map(({ pid = 0 }) => pid));
  await reader.during(restTurns, () => delay(phaseMs / 3));
  for (let left = restAttemptsMax; left > 0; left--) {
    await measure("rest", () => delay(1.5 * phaseMs));
    if ((phases.rest?.paths.empty?.p99 ?? 0) < disturbedMs) break;
    log("the machine was disturbed at rest, which would make all ratios look too good");
  }
  await measure("invalidation", () => invalidateFor(client, phaseMs));
  await measure("move", async () => {
    const endsAt = performance.now() + phaseMs;
    while (performance.now() < endsAt) await moveShardAndBack(client);
  });
  // The baseline release cannot verify.
  if ("replicas" in admin) await measure("verify", () => verifyAll(client));

  const isHealthy = (members: Parameters<typeof problemOf>[1]) => async () =>
    problemOf(await admin.status(), members) === undefined;
  await measure("restart", async () => {
    victim.terminate();
    await victim.ended();
    victim.start();
    await until("the node is back", isHealthy(launcher.programs));
  });
  await untilHealthy(client, launcher.programs, true);

  victim.kill();
  // Reads of the node's shards wait for the failover, which the failover benchmark measures.
  await until("the shards have failed over", async () =>
    (await admin.shards()).every(({ record }) => (record.primary?.node ?? victim.id) !== victim.id),
  );
  await measure("rebuild", () => until("the replicas are rebuilt", isHealthy(2)));
  await launcher.kill();
  await afterwards?.(reader);
  return phases;
}

/** Nodes build their tag filters in the background once a bulk load has ended. */
function untilIdle(pids: readonly number[]): Promise<void> {
  return until("the nodes are idle", async () => {
    const watches = pids.map((pid) => watchThreads([pid]));
    await delay(idle.ms);
    return watches.every((threadTimes) => threadTimes().running < idle.percent);
  });
}

async function fill(client: CacheClient, items: number): Promise<void> {
  const cache = client.namespace("default");
  const [bytes, ttl, startedAt] = [Buffer.from(value), ttlSeconds * 1000, performance.now()];
  let next = 0;
  const writer = async (): Promise<void> => {
    for (let item = next++; item < items; item = next++) {
      await cache.set(keyOf(item), bytes, { ttl, tags: tagsOf(item) });
    }
  };
  await Promise.all(Array.from({ length: 2000 }, writer));
  log(`wrote ${items} items in ${Math.round((performance.now() - startedAt) / 1000)} s`);
}

async function verifyAll({ admin }: CacheClient): Promise<void> {
  const results = await admin.replicas.verify();
  const unequal = results.filter(({ state }) => state !== "equal");
  if (unequal.length > 0) throw new Error(`not verified: ${JSON.stringify(unequal)}`);
  log(`verified ${results.reduce((sum, { items }) => sum + items, 0)} items`);
}

async function invalidateFor(client: CacheClient, ms: number): Promise<void> {
  const cache = client.namespace("default");
  const startedAt = performance.now();
  const calls: Promise<unknown>[] = [];
  for (let dueMs = 0; dueMs < ms; dueMs += 1000 / invalidationsPerSecond) {
    await delay(Math.max(0, startedAt + dueMs - performance.now()));
    calls.push(cache.invalidateTags([userTag(calls.length)]));
  }
  await Promise.all(calls);
}

/** Moves a primary to the node that has no replica of its shard, and back again. */
async function moveShardAndBack({ admin }: CacheClient): Promise<void> {
  const record = (await admin.shards())[0]?.record;
  const home = record?.primary?.node;
  const away = ["n1", "n2", "n3"].find((id) => record?.inSync.every(({ node }) => node !== id));
  if (record === undefined || home === undefined || away === undefined) {
    throw new Error("the first shard cannot move");
  }
  const move = async (from: string, to: string): Promise<void> => {
    const { id } = await admin.moveShard({ shard: Number(record.id), from, to });
    const isDone = async () => (await admin.operations({ ids: [id] }))[0]?.phase === "done";
    await until("the shard has moved", isDone);
  };
  await move(home, away);
  await move(away, home);
}
