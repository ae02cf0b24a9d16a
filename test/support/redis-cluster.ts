// Redis Cluster as the peer of moves: three masters without replicas and without persistence, which
// is when resharding is fastest, and the program that moves slots between them.

import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { Cluster, Redis } from "ioredis";
import { removeOnExit } from "./command-line.js";

const run = promisify(execFile);
const masters = 3;
const startMsMax = 30_000;
/** Keys that `redis-cli` moves by one MIGRATE; its default is 10. */
const keysPerMigrate = 1000;

/** A running Redis Cluster. */
export class RedisCluster implements AsyncDisposable {
  readonly client: Cluster;
  readonly #ports: readonly number[];
  readonly #servers: readonly ChildProcess[];
  #ids: readonly string[] = [];

  private constructor(ports: readonly number[], servers: readonly ChildProcess[]) {
    this.#ports = ports;
    this.#servers = servers;
    this.client = new Cluster(
      ports.map((port) => ({ host: "127.0.0.1", port })),
      { lazyConnect: true, enableAutoPipelining: true },
    );
  }

  /** Starts it and waits until every slot is served. */
  static async start(basePort: number): Promise<RedisCluster> {
    const ports = Array.from({ length: masters }, (_, at) => basePort + at);
    const servers = ports.map((port) => {
      const dir = mkdtempSync(join(tmpdir(), "holdfast-redis-"));
      removeOnExit(dir);
      const location = ["--port", `${port}`, "--bind", "127.0.0.1", "--dir", dir];
      const bare = ["--save", "", "--appendonly", "no", "--cluster-enabled", "yes"];
      return spawn("redis-server", [...location, ...bare], { stdio: "ignore" });
    });
    const cluster = new RedisCluster(ports, servers);
    process.once("exit", () => cluster.#kill());
    await cluster.#form();
    return cluster;
  }

  /** The masters' processes and ports. */
  get masters(): readonly { readonly pid: number; readonly port: number }[] {
    return this.#servers.map(({ pid = 0 }, at) => ({ pid, port: this.#ports[at] ?? 0 }));
  }

  /** Moves so many slots from one master to another. */
  async reshard(from: number, to: number, slots: number): Promise<void> {
    const [source, target] = [this.#ids[from], this.#ids[to]];
    const ends = ["--cluster-from", `${source}`, "--cluster-to", `${target}`];
    const how = ["--cluster-slots", `${slots}`, "--cluster-pipeline", `${keysPerMigrate}`];
    await this.#tell("reshard", `127.0.0.1:${this.#ports[0]}`, ...ends, ...how);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.client.disconnect();
    const ends = this.#servers.map((server) =>
      server.exitCode === null && server.signalCode === null ? once(server, "exit") : undefined,
    );
    this.#kill();
    await Promise.all(ends);
  }

  async #form(): Promise<void> {
    const deadline = performance.now() + startMsMax;
    const patient = { retryStrategy: () => 50, maxRetriesPerRequest: null };
    const nodes = this.#ports.map((port) => new Redis({ port, ...patient }));
    for (const node of nodes) node.on("error", () => undefined);
    await Promise.all(nodes.map((node) => node.ping()));
    await this.#tell("create", ...this.#ports.map((port) => `127.0.0.1:${port}`));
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

  async #tell(verb: string, ...words: readonly string[]): Promise<void> {
    const max = { maxBuffer: 2 ** 28 };
    const all = ["--cluster", verb, ...words, "--cluster-yes"];
    await run("redis-cli", all, max).catch(({ stdout }: { readonly stdout?: string }) => {
      const why = stdout?.split("\n").find((line) => line.includes("ERR"));
      throw new Error(`redis-cli --cluster ${verb} failed: ${why}`);
    });
  }

  #kill(): void {
    for (const server of this.#servers) server.kill("SIGKILL");
  }
}
