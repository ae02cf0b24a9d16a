// A cluster whose nodes run different releases on their own data directories, each replaced by
// another release at any time.
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { CacheClient, type ClusterStatus } from "../../../src/sdk/index.js";
import { removeOnExit } from "../../support/command-line.js";
import { NodeProgram } from "../../support/node-program.js";
import { PortBlock } from "../../support/port-block.js";

/** How long anything may take, on a machine that does other things too. */
const patienceMs = 90_000;
const lookMs = 50;
/** For how long it must be whole: a node that came back is then given shards. */
const calmMs = 300;
const stopMsMax = 5000;
/** For nodes whose items matter. */
const restMsMax = 60_000;
const nodes = ["n1", "n2", "n3"];
/** Long: nodes of a busy machine would lose a shorter one, and the verdict hang on its speed. */
const leaseMs = 3000;

/** The beginning of a cluster. */
export type MixedClusterOptions = {
  /** The folder of the build that all nodes run at first. */
  readonly build: string;
  /** Of a new cluster. */
  readonly shards: number;
  /** Puts data directories n1, n2 and n3 into a folder. Default: the cluster is a new one. */
  readonly furnish?: (folder: string) => void;
  /** Whether clients of Redis are served, too. The first release cannot. Default false. */
  readonly hasRedis?: boolean;
};

/** Three nodes, and a client of this checkout that looks after them. */
export class MixedCluster implements AsyncDisposable {
  readonly endpoints: readonly string[];
  /** Where the first node serves clients of Redis, if it does. */
  readonly redisPort: number;
  #client: CacheClient;
  readonly #data: string;
  readonly #ports: PortBlock;
  readonly #programs: ReadonlyMap<string, NodeProgram>;

  private constructor(data: string, ports: PortBlock, programs: readonly NodeProgram[]) {
    this.#data = data;
    this.#ports = ports;
    this.redisPort = ports.base + 150;
    this.#programs = new Map(programs.map((program) => [program.id, program]));
    this.endpoints = programs.map((program) => program.address);
    this.#client = new CacheClient({ endpoints: this.endpoints, timeoutMs: 3000 });
  }

  /** The keeper of the nodes. */
  get client(): CacheClient {
    return this.#client;
  }

  /** Lets another client look after the nodes, with credentials that they demand by now. */
  async use(client: CacheClient): Promise<void> {
    await this.#client.close();
    this.#client = client;
  }

  /** Makes the data directories and starts all nodes. */
  static async start(options: MixedClusterOptions): Promise<MixedCluster> {
    const { build, shards, furnish, hasRedis = false } = options;
    const data = mkdtempSync(join(tmpdir(), "holdfast-mixed-"));
    removeOnExit(data);
    furnish?.(data);
    const ports = await PortBlock.reserve(nodes.length);
    const planned = nodes.map((id, at) => ({
      id,
      directory: join(data, id),
      config: join(data, id, "config.json"),
      address: `127.0.0.1:${ports.base + at}`,
      httpAddress: `127.0.0.1:${ports.base + 100 + at}`,
    }));
    const main = join(build, "dist/src/server/main.js");
    const voters = planned.map(({ id, directory, address }) => {
      mkdirSync(directory, { recursive: true });
      const words = [main, "--format", "--id", id, "--data", directory];
      const storeId = execFileSync(process.execPath, words, { encoding: "utf8" }).trim();
      return { id, storeId, address };
    });
    for (const [at, { id, directory, config, address, httpAddress }] of planned.entries()) {
      const redis = hasRedis ? { redisProxy: `127.0.0.1:${ports.base + 150 + at}` } : {};
      const location = { data: directory, listen: address, http: httpAddress, ...redis };
      const rest = { voters, shards, leaseMs, memory: "256mb", log: join(directory, "node.log") };
      writeFileSync(config, JSON.stringify({ id, ...location, ...rest }));
    }
    const programs = planned.map((node) => new NodeProgram(node));
    const cluster = new MixedCluster(data, ports, programs);
    for (const program of programs) program.start(build);
    return cluster;
  }

  /** Ends a node as operators do and starts it again as another release. */
  async replace(node: string, build: string, flags: readonly string[] = []): Promise<void> {
    const program = this.#program(node);
    program.terminate();
    await program.ended();
    program.start(build, flags);
    await this.untilWhole();
  }

  /** Ends a node by force, and waits until others serve all that it led. */
  async crash(node: string): Promise<void> {
    const program = this.#program(node);
    program.kill();
    await program.ended();
    await this.until("serves without it", ({ shards }) => shards.serving === shards.total);
  }

  /** Starts a node that has ended. */
  async revive(node: string, build: string): Promise<void> {
    this.#program(node).start(build);
    await this.untilWhole();
  }

  /** Waits until every process is a member, every shard has its copies, and nothing moves. */
  async untilWhole(): Promise<ClusterStatus> {
    let since: number | undefined;
    return await this.until("is whole", async (status) => {
      const isWhole = await this.#isWhole(status);
      since = isWhole ? (since ?? performance.now()) : undefined;
      return since !== undefined && performance.now() - since >= calmMs;
    });
  }

  /**
   * Waits until all nodes have applied the same, and tells how far that is.
   * @throws {Error} when it did not come to the same state everywhere
   */
  async untilAgreed(): Promise<{ readonly index: number; readonly stateHash: string }> {
    const hashes = new Map<string, string>();
    let index = 0;
    await this.until("has applied the same everywhere", async () => {
      const { admin } = this.client;
      const views = await Promise.all(this.endpoints.map((one) => admin.raftStatus(one)));
      for (const { node, stateHash } of views) hashes.set(node, stateHash);
      index = views[0]?.appliedIndex ?? 0;
      return new Set(views.map((one) => one.appliedIndex)).size === 1;
    });
    const [stateHash = ""] = hashes.values();
    if (new Set(hashes.values()).size === 1) return { index, stateHash };
    const lines = [...hashes].map(([node, hash]) => `${node} has ${hash}`);
    throw new Error(`the nodes came to different states: ${lines.join(", ")}`);
  }

  /** Waits for the status to be as wanted. @throws {Error} with what it was instead */
  async until(
    what: string,
    holds: (status: ClusterStatus) => boolean | Promise<boolean>,
  ): Promise<ClusterStatus> {
    const deadline = performance.now() + patienceMs;
    let seen: unknown = "no answer";
    while (performance.now() < deadline) {
      try {
        const status = await this.client.admin.status();
        if (await holds(status)) return status;
        seen = status;
      } catch (error) {
        seen = error;
      }
      await delay(lookMs);
    }
    const last = seen instanceof Error ? seen.message : JSON.stringify(seen);
    throw new Error(`no cluster that ${what} within ${patienceMs} ms, but ${last}`);
  }

  /** Kills all nodes at once and copies their data directories. */
  async leave(folder: string): Promise<void> {
    const programs = [...this.#programs.values()];
    for (const program of programs) program.kill();
    await Promise.all(programs.map((program) => program.ended()));
    cpSync(this.#data, folder, { recursive: true });
  }

  /** Stops all nodes, which write down what they hold, and copies their data directories. */
  async rest(folder: string): Promise<void> {
    await Promise.all([...this.#programs.values()].map((program) => program.stop(restMsMax)));
    cpSync(this.#data, folder, { recursive: true });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close();
    await Promise.all([...this.#programs.values()].map((program) => program.stop(stopMsMax)));
    await this.#ports[Symbol.asyncDispose]();
    rmSync(this.#data, { recursive: true, force: true, maxRetries: 3 });
  }

  async #isWhole({ leader, nodes: members, shards }: ClusterStatus): Promise<boolean> {
    const pids = new Map(members.map((node) => [node.id, node.pid]));
    for (const [id, program] of this.#programs) if (pids.get(id) !== program.pid) return false;
    if (leader === null || members.some((node) => node.state !== "ACTIVE")) return false;
    const { total, serving, underReplicated } = shards;
    if (total === 0 || serving < total || underReplicated > 0) return false;
    return (await this.client.admin.operations()).length === 0;
  }

  #program(node: string): NodeProgram {
    const program = this.#programs.get(node);
    if (program === undefined) throw new Error(`there is no node ${node}`);
    return program;
  }
}
