// Redis Cluster as a baseline: three masters without persistence, and the program that moves slots
// between them. By default they have no replicas, which is when resharding is fastest.

import { execFile } from "node:child_process";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { Cluster } from "ioredis";
import { RedisProcess } from "./redis-server.js";

const run = promisify(execFile);
const startMsMax = 30_000;
/** Keys that `redis-cli` moves by one MIGRATE; its default is 10. */
const keysPerMigrate = 1000;

/** A running Redis Cluster. */
export class RedisCluster implements AsyncDisposable {
  readonly client: Cluster;
  readonly masters: readonly RedisProcess[];
  readonly replicas: readonly RedisProcess[];
  #ids: readonly string[] = [];

  private constructor(masters: readonly RedisProcess[], replicas: readonly RedisProcess[]) {
    this.replicas = replicas;
    this.masters = masters;
    this.client = new Cluster(
      masters.map(({ port }) => ({ host: "127.0.0.1", port })),
      { lazyConnect: true, enableAutoPipelining: true },
    );
  }

  /** Starts it and waits until every slot is served. */
  static async start(
    basePort: number,
    { program, replicas }: { readonly program?: string; readonly replicas?: boolean } = {},
  ): Promise<RedisCluster> {
    const flags = ["--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0"];
    const start = (offsets: number[]) =>
      Promise.all(offsets.map((at) => RedisProcess.start({ port: basePort + at, flags, program })));
    const cluster = new RedisCluster(
      await start([0, 1, 2]),
      await start(replicas ? [3, 4, 5] : []),
    );
    await cluster.#form();
    return cluster;
  }

  /** Moves this many slots from one master to another. */
  async reshard(from: number, to: number, slots: number): Promise<void> {
    const [source, target] = [this.#ids[from], this.#ids[to]];
    const nodeFlags = ["--cluster-from", `${source}`, "--cluster-to", `${target}`];
    const sizeFlags = ["--cluster-slots", `${slots}`, "--cluster-pipeline", `${keysPerMigrate}`];
    await this.#runCli("reshard", `127.0.0.1:${this.masters[0]?.port}`, ...nodeFlags, ...sizeFlags);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.client.disconnect();
    await Promise.all([...this.masters, ...this.replicas].map((one) => one[Symbol.asyncDispose]()));
  }

  async #form(): Promise<void> {
    const deadline = performance.now() + startMsMax;
    const nodes = this.masters.map((master) => master.client());
    const addresses = [...this.masters, ...this.replicas].map(({ port }) => `127.0.0.1:${port}`);
    const replicasEach = this.replicas.length / this.masters.length;
    await this.#runCli("create", ...addresses, "--cluster-replicas", `${replicasEach}`);
    for (const node of nodes) {
      while (!String(await node.cluster("INFO")).includes("cluster_state:ok")) {
        if (performance.now() > deadline) throw new Error("Redis Cluster did not come up");
        await delay(50);
      }
    }
    this.#ids = await Promise.all(nodes.map(async (node) => String(await node.cluster("MYID"))));
    for (const node of nodes) node.disconnect();
    await this.client.connect();
  }

  async #runCli(verb: string, ...args: readonly string[]): Promise<void> {
    const max = { maxBuffer: 2 ** 28 };
    const all = ["--cluster", verb, ...args, "--cluster-yes"];
    await run("redis-cli", all, max).catch(({ stdout }: { readonly stdout?: string }) => {
      const reason = stdout?.split("\n").find((line) => line.includes("ERR"));
      throw new Error(`redis-cli --cluster ${verb} failed: ${reason}`);
    });
  }
}
