// A cluster that the product's own launcher runs, so that tests also cover `npm start` and its
// output. Unlike in cluster.ts, the nodes are the launcher's children, and run only this checkout.
// Single nodes can be signalled, restarted and added.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect } from "vitest";
import { type CacheClient, type ClusterStatus, connect } from "../../src/sdk/index.js";
import { build, type CapturedProcess, exitStatusOf, launch, programs } from "../built-programs.js";
import { eventually } from "../eventually.js";
import { untilHealthy } from "./cluster-health.js";
import { PortBlock } from "./port-block.js";

/** The options that a cluster is started with. */
export type ClusterOptions = {
  /** Default 3. */
  readonly nodes?: number;
  /** Additional flags for the launcher. */
  readonly flags?: readonly string[];
};

/** A cluster of real processes. */
export class RealCluster implements AsyncDisposable {
  readonly data = mkdtempSync(join(tmpdir(), "holdfast-real-"));
  readonly endpoints: readonly string[];
  readonly #ports: PortBlock;
  readonly #flags: readonly string[];
  readonly #pids = new Map<string, number>();
  readonly #nodes: CapturedProcess[] = [];
  #starter: CapturedProcess;
  #client: CacheClient | undefined;

  private constructor(ports: PortBlock, nodes: number, flags: readonly string[]) {
    const { base } = ports;
    this.#ports = ports;
    this.endpoints = Array.from({ length: nodes }, (_, i) => `127.0.0.1:${base + i}`);
    const shape = ["--base-port", `${base}`, "--nodes", `${nodes}`];
    this.#flags = ["--data", this.data, ...shape, ...flags];
    this.#starter = launch(programs.starter, this.#flags);
  }

  /** Starts a cluster and waits until it is healthy. */
  static async start(options: ClusterOptions = {}): Promise<RealCluster> {
    const { nodes = 3, flags = [] } = options;
    build();
    const cluster = new RealCluster(await PortBlock.reserve(), nodes, flags);
    try {
      await cluster.untilHealthy();
      await cluster.#untilPrinted("Holdfast is up");
      return cluster;
    } catch (error) {
      const { output, errors } = cluster.starter;
      await cluster[Symbol.asyncDispose]();
      throw new Error(`the cluster did not start:\n${output()}${errors()}`, { cause: error });
    }
  }

  /** The launcher's process. */
  get starter(): CapturedProcess {
    return this.#starter;
  }

  /** A client that knows all nodes; the same one until the cluster is started again. */
  get client(): CacheClient {
    if (this.#client === undefined) throw new Error("the cluster has not started yet");
    return this.#client;
  }

  /** The cachectl flags that select this cluster. */
  get ctl(): readonly string[] {
    return ["--endpoints", this.endpoints.join(",")];
  }

  /** "host:port" of a node. */
  addressOf(node: string): string {
    return `127.0.0.1:${this.#ports.base + Number(node.slice(1)) - 1}`;
  }

  /** "host:port" of a node's HTTP listener. */
  httpOf(node: string): string {
    return `127.0.0.1:${this.#ports.base + 100 + Number(node.slice(1)) - 1}`;
  }

  /** A node's Redis Cluster port or Redis proxy port. */
  redisPort(node: string, kind: "cluster" | "proxy"): number {
    return this.#ports.base + (kind === "cluster" ? 150 : 50) + Number(node.slice(1)) - 1;
  }

  configOf(node: string): string {
    return join(this.data, node, "config.json");
  }

  /**
   * Waits until every node is active, every shard is served and fully replicated, and no move is
   * pending, so that the placement is stable.
   */
  async untilHealthy(): Promise<ClusterStatus> {
    const { endpoints } = this;
    this.#client ??= await eventually(() => connect({ endpoints, timeoutMs: 3000 }));
    const status = await untilHealthy(this.#client, endpoints.length, true);
    for (const { id, pid } of status.nodes) if (pid !== null) this.#pids.set(id, pid);
    return status;
  }

  /** A node's pid, as of the last health check or `restart`. */
  pidOf(node: string): number {
    const pid = this.#pids.get(node);
    if (pid === undefined) throw new Error(`no process of ${node} is known`);
    return pid;
  }

  /** Sends a signal to a node's process. */
  signal(node: string, signal: NodeJS.Signals): void {
    process.kill(this.pidOf(node), signal);
    if (signal === "SIGKILL") this.#pids.delete(node);
  }

  /** Restarts an exited node with the command that the launcher prints, from any directory. */
  restart(node: string, folder = tmpdir(), flags: readonly string[] = []): CapturedProcess {
    return this.#launchNode(node, ["--config", this.configOf(node), ...flags], folder);
  }

  /** Starts a node with an empty data directory; it joins the cluster of another one. */
  join(node: string, at: string): CapturedProcess {
    const [listen, http] = [this.addressOf(node), this.httpOf(node)];
    const location = ["--data", join(this.data, `${node}-new`), "--listen", listen, "--http", http];
    const flags = ["--id", node, ...location, "--join", this.addressOf(at), "--memory", "256mb"];
    return this.#launchNode(node, flags, tmpdir());
  }

  #launchNode(node: string, flags: readonly string[], folder: string): CapturedProcess {
    const output = launch(programs.node, flags, folder);
    this.#nodes.push(output);
    const { pid } = output.child;
    if (pid !== undefined) this.#pids.set(node, pid);
    return output;
  }

  /** Starts the launcher again on the same data, once all its processes have ended. */
  async startAgain(): Promise<ClusterStatus> {
    await this.#client?.close();
    this.#client = undefined;
    this.#starter = launch(programs.starter, this.#flags);
    await this.#untilPrinted("Holdfast is up");
    return this.untilHealthy();
  }

  /** The launcher polls independently, so wait until it has reported the change. */
  #untilPrinted(text: string): Promise<void> {
    return eventually(() => expect(this.#starter.output()).toContain(text));
  }

  /** Stops every process and keeps the data. Nodes started outside the launcher are killed. */
  async end(): Promise<void> {
    for (const pid of this.#pids.values()) resume(pid);
    for (const { child } of this.#nodes.splice(0)) child.kill("SIGKILL");
    this.#pids.clear();
    const { child } = this.#starter;
    if (child.exitCode !== null || child.signalCode !== null) return;
    child.kill("SIGTERM");
    await exitStatusOf(this.#starter).catch(() => child.kill("SIGKILL"));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#client?.close();
    await this.end();
    await this.#ports[Symbol.asyncDispose]();
    rmSync(this.data, { recursive: true, force: true, maxRetries: 3 });
  }
}

/** One cluster for all tests of a file: starts it before the first and ends it after the last. */
export function sharedCluster(options: ClusterOptions = {}): () => RealCluster {
  let cluster: RealCluster | undefined;
  beforeAll(async () => {
    cluster = await RealCluster.start(options);
  });
  afterAll(async () => {
    await cluster?.[Symbol.asyncDispose]();
  });
  return () => {
    if (cluster === undefined) throw new Error("the cluster has not started yet");
    return cluster;
  };
}

/** Resumes a paused process, so that it can exit. */
function resume(pid: number): void {
  try {
    process.kill(pid, "SIGCONT");
  } catch {
    // It has already exited.
  }
}
