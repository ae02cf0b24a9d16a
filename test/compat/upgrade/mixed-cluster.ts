// A cluster whose nodes run different releases on their own data directories. Any node can be
// switched to another release.

import { cpSync } from "node:fs";
import { CacheClient, type ClusterStatus } from "../../../src/sdk/index.js";
import { untilHealthy, untilStatus } from "../../support/cluster-health.js";
import { ClusterLauncher } from "../../support/cluster-launcher.js";
import { optimizeLate } from "../../support/node-options.js";
import { PortBlock } from "../../support/port-block.js";
import { repoRoot } from "../../tooling/scratch.js";

/** The shutdown timeout, long enough to write a checkpoint. */
const stopMsMax = 60_000;
const nodes = 3;
/** A long lease, so that the result does not depend on the machine's speed. */
const leaseMs = 3000;

/** The initial configuration of a cluster. */
export type MixedClusterOptions = {
  /** The folder of the build that all nodes run at first. */
  readonly build: string;
  /** The shard count of a new cluster. */
  readonly shards: number;
  /** Writes the data directories n1, n2 and n3 into a folder. By default the cluster is new. */
  readonly populate?: (folder: string) => void;
  /** Whether to open Redis listeners, which the first release lacks. Default: false. */
  readonly hasRedis?: boolean;
};

/** Three nodes, and a client of this checkout that administers them. */
export class MixedCluster implements AsyncDisposable {
  readonly endpoints: readonly string[];
  /** The first node's Redis port, if `hasRedis` is set. */
  readonly redisPort: number;
  #client: CacheClient;
  readonly #launcher: ClusterLauncher;
  readonly #ports: PortBlock;

  private constructor(launcher: ClusterLauncher, ports: PortBlock) {
    this.#launcher = launcher;
    this.#ports = ports;
    this.redisPort = ports.base + 150;
    this.endpoints = launcher.addresses;
    this.#client = new CacheClient({ endpoints: this.endpoints, timeoutMs: 3000 });
  }

  /** The client that administers the nodes. */
  get client(): CacheClient {
    return this.#client;
  }

  /** Switches to another admin client, with the credentials that the nodes now require. */
  async useClient(client: CacheClient): Promise<void> {
    await this.#client.close();
    this.#client = client;
  }

  /** Creates the data directories and starts all nodes. */
  static async start(options: MixedClusterOptions): Promise<MixedCluster> {
    const { build, shards, populate, hasRedis = false } = options;
    const ports = await PortBlock.reserve();
    const isRelease = build !== repoRoot;
    const launcher = new ClusterLauncher({ nodes, basePort: ports.base, build, isRelease });
    populate?.(launcher.data);
    await launcher.configure((_, at) => {
      const redisProxy = hasRedis ? `127.0.0.1:${ports.base + 150 + at}` : undefined;
      return { shards, leaseMs, redisProxy };
    });
    for (const program of launcher.programs) program.execArgv = [optimizeLate];
    launcher.start();
    return new MixedCluster(launcher, ports);
  }

  /** Stops a node gracefully and restarts it with another build. */
  async replace(node: string, build: string, flags: readonly string[] = []): Promise<void> {
    const program = this.#launcher.program(node);
    program.terminate();
    await program.ended();
    program.start(build, flags);
    await this.untilHealthy();
  }

  /** Kills a node and waits until all its shards have failed over. */
  async crash(node: string): Promise<void> {
    const program = this.#launcher.program(node);
    program.kill();
    await program.ended();
    await this.until("serves without it", ({ shards }) => shards.serving === shards.total);
  }

  /** Restarts a stopped node. */
  async restart(node: string, build: string): Promise<void> {
    this.#launcher.program(node).start(build);
    await this.untilHealthy();
  }

  /**
   * Waits until every process is a member, every shard is fully replicated, and no move is running.
   */
  untilHealthy(): Promise<ClusterStatus> {
    return untilHealthy(this.client, this.#launcher.programs);
  }

  /**
   * Waits until all nodes have the same applied index, and returns it.
   * @throws {Error} when the nodes' states differ
   */
  async untilConverged(): Promise<{ readonly index: number; readonly stateHash: string }> {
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

  /** Waits until the status matches. @throws {Error} with the last status on timeout */
  until(
    what: string,
    condition: (status: ClusterStatus) => boolean | Promise<boolean>,
  ): Promise<ClusterStatus> {
    return untilStatus(this.client, what, condition);
  }

  /** Kills all nodes at once and copies their data directories. */
  async killAndCopy(folder: string): Promise<void> {
    await this.#launcher.kill();
    cpSync(this.#launcher.data, folder, { recursive: true });
  }

  /** Stops all nodes, with a checkpoint, and copies their data directories. */
  async stopAndCopy(folder: string): Promise<void> {
    await this.#launcher.stop(stopMsMax);
    cpSync(this.#launcher.data, folder, { recursive: true });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close();
    await this.#launcher[Symbol.asyncDispose]();
    await this.#ports[Symbol.asyncDispose]();
  }
}
