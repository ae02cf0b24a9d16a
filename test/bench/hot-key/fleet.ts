// The shared part of the hotkey benchmark and demo:hotkey: three nodes, Redis Cluster if installed,
// and eight application processes that generate reads.

import { join } from "node:path";
import { builtProgram } from "../../../jepsen-like/pool/worker-program.js";
import { ProcessCluster } from "../../support/cluster.js";
import { log } from "../../support/command-line.js";
import { processCpuUs, repoRoot } from "../../support/machine.js";
import { RedisCluster } from "../../support/redis-cluster.js";
import { redisVersion } from "../../support/redis-server.js";
import { Subprocess } from "../../support/subprocess.js";
import type { HotApi, HotOutcome, HotSubject, HotTargets, HotTask } from "./client.js";

const clients = 8;
const nodes = 3;
/** Avoids the nodes' ports, which start at the base port and at 100 above it. */
const redisOffset = 150;

/** The result of all processes together, and the CPU time of each server meanwhile. */
export type FleetOutcome = Omit<HotOutcome, "detectedMs"> & {
  readonly serverUs: readonly number[];
  /** When the first client learned that the key is hot; null if none did. */
  readonly detectedMs: number | null;
};

export class HotFleet implements AsyncDisposable {
  readonly cluster: ProcessCluster;
  readonly redis: RedisCluster | undefined;
  readonly #children: readonly Subprocess<HotApi>[];
  #keys = 0;

  private constructor(
    cluster: ProcessCluster,
    redis: RedisCluster | undefined,
    children: readonly Subprocess<HotApi>[],
  ) {
    this.cluster = cluster;
    this.redis = redis;
    this.#children = children;
  }

  static async start(basePort: number): Promise<HotFleet> {
    log(`starting ${nodes} nodes and ${clients} applications`);
    const cluster = await ProcessCluster.start({ nodes, basePort });
    const isInstalled = redisVersion() !== undefined;
    if (!isInstalled) log("Redis is not installed: skipped (apt-get install redis-server)");
    const redis = isInstalled ? await RedisCluster.start(basePort + redisOffset) : undefined;
    const redisPorts = redis?.masters.map(({ port }) => port) ?? [];
    const targets: HotTargets = { holdfast: cluster.addresses.join(","), redisPorts };
    // Compiled once: eight processes that each compile it would take the machine half a minute.
    const program = await builtProgram(join(repoRoot, "test/bench/hot-key/client.ts"));
    const args = [JSON.stringify(targets)];
    const children = Array.from({ length: clients }, () =>
      Subprocess.start<HotApi>(program, { args }),
    );
    return new HotFleet(cluster, redis, await Promise.all(children));
  }

  /** The process IDs of the servers that a subject uses. */
  pidsOf(subject: HotSubject): readonly number[] {
    if (subject === "redis") return this.redis?.masters.map(({ pid }) => pid) ?? [];
    return Array.from({ length: nodes }, (_, at) => this.cluster.program(`n${at + 1}`).pid ?? 0);
  }

  /** Creates a new key, and other keys in the same slot. */
  async newKey(): Promise<Pick<HotTask, "hot" | "beside">> {
    const hot = `{page-${++this.#keys}}`;
    const beside = `${hot}:`;
    const keys = [hot, ...Array.from({ length: 100 }, (_, at) => `${beside}${at}`)];
    await this.#children[0]?.call("fill", keys);
    return { hot, beside };
  }

  /** Runs the task in all processes. @param task `perSecond` is for all of them together */
  async run(task: HotTask): Promise<FleetOutcome> {
    const pids = this.pidsOf(task.subject);
    const before = pids.map(processCpuUs);
    const perClient = { ...task, perSecond: task.perSecond / clients };
    const outcomes = await Promise.all(this.#children.map((child) => child.call("run", perClient)));
    const serverUs = pids.map((pid, at) => processCpuUs(pid) - (before[at] ?? 0));
    const detectionMs = outcomes.flatMap(({ detectedMs }) => detectedMs ?? []);
    return {
      reads: outcomes.reduce((sum, one) => sum + one.reads, 0),
      errors: outcomes.reduce((sum, one) => sum + one.errors, 0),
      sameShardMs: outcomes.flatMap(({ sameShardMs }) => sameShardMs),
      detectedMs: detectionMs.length === 0 ? null : Math.min(...detectionMs),
      serverUs,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#children.map((child) => child[Symbol.asyncDispose]()));
    await this.redis?.[Symbol.asyncDispose]();
    await this.cluster[Symbol.asyncDispose]();
  }
}
