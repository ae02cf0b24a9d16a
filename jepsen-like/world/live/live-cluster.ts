// A cluster of real node processes with a proxy on every link between them, and everything that a
// run does to it from outside. Unlike test/support/cluster.ts, it reports a cluster that is not
// healthy or a process that exits as a finding, instead of throwing.

import { execFile } from "node:child_process";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { ClusterStatus } from "../../../src/sdk/admin/admin-view.js";
import type { ShardView } from "../../../src/sdk/map/shard-view.js";
import { problemOf } from "../../../test/support/cluster-health.js";
import { ClusterLauncher } from "../../../test/support/cluster-launcher.js";
import { LiveNetwork } from "./live-network.js";
import { LiveNode, type UnexpectedExit } from "./live-node.js";
import { LivePorts } from "./live-ports.js";
import { Operator } from "./operator.js";
import { RunDirectory } from "./run-directory.js";

export type LiveClusterOptions = {
  readonly nodes: number;
  readonly shards: number;
  readonly leaseMs: number;
  /** Further fields of every node's configuration. */
  readonly config?: Readonly<Record<string, unknown>>;
  /** The first of the ports that it may use. Defaults to the suite's range. */
  readonly basePort?: number | undefined;
  /** Changes the copy of the build that the nodes will run. */
  readonly patchBuild?: ((build: string) => Promise<void>) | undefined;
};

const memory = "512mb";
const commandMsMax = 180_000;
const pollMs = 50;
/** The number of attempts to read the cluster's status or shards, for busy machines. */
const attemptsMax = 5;

export class LiveCluster implements AsyncDisposable {
  readonly options: LiveClusterOptions;
  readonly nodes: ReadonlyMap<string, LiveNode>;
  readonly network: LiveNetwork;
  readonly operator: Operator;
  /** Processes that ended although no fault had hit them. */
  readonly unexpectedExits: readonly UnexpectedExit[];
  readonly directory: RunDirectory;
  readonly #ports: LivePorts;

  private constructor(parts: {
    readonly options: LiveClusterOptions;
    readonly nodes: readonly LiveNode[];
    readonly network: LiveNetwork;
    readonly unexpectedExits: readonly UnexpectedExit[];
    readonly directory: RunDirectory;
    readonly ports: LivePorts;
  }) {
    this.options = parts.options;
    this.nodes = new Map(parts.nodes.map((node) => [node.id, node]));
    this.network = parts.network;
    this.unexpectedExits = parts.unexpectedExits;
    this.directory = parts.directory;
    this.#ports = parts.ports;
    this.operator = new Operator(new Map(parts.nodes.map((node) => [node.id, node.address])));
  }

  /** Starts the processes; does not wait for them. */
  static async start(options: LiveClusterOptions): Promise<LiveCluster> {
    const directory = RunDirectory.make();
    await options.patchBuild?.(directory.path);
    const ports = await LivePorts.reserve(options.nodes, options.basePort);
    const ids = Array.from({ length: options.nodes }, (_, at) => `n${at + 1}`);
    const network = await LiveNetwork.open(ids, ports);
    const launcher = new ClusterLauncher({
      nodes: options.nodes,
      voters: options.nodes,
      basePort: ports.base,
      data: directory.data,
      build: directory.path,
    });
    const { shards, leaseMs } = options;
    await launcher.configure(({ id }, at) => {
      const proxied = { advertise: network.clientAddressOf(id), peers: network.peersOf(id) };
      const redis = `127.0.0.1:${ports.redis(at, "cluster")}`;
      const redisProxy = `127.0.0.1:${ports.redis(at, "proxy")}`;
      return { memory, shards, leaseMs, redis, redisProxy, ...proxied, ...options.config };
    });
    const unexpectedExits: UnexpectedExit[] = [];
    const unexpected = (end: UnexpectedExit): void => void unexpectedExits.push(end);
    const nodes = launcher.programs.map((program) => new LiveNode(program, directory, unexpected));
    for (const node of nodes) node.start();
    return new LiveCluster({ options, nodes, network, unexpectedExits, directory, ports });
  }

  /** The addresses for clients. */
  clientAddresses(): ReadonlyMap<string, string> {
    const ids = [...this.nodes.keys()];
    return new Map(ids.map((id) => [id, this.network.clientAddressOf(id)]));
  }

  redisPort(id: string, kind: "proxy" | "cluster"): number {
    return this.#ports.redis([...this.nodes.keys()].indexOf(id), kind);
  }

  node(id: string): LiveNode {
    const node = this.nodes.get(id);
    if (node === undefined) throw new Error(`there is no node ${id}`);
    return node;
  }

  /** The leader of the control plane, if any node knows it. */
  async leader(): Promise<LiveNode | undefined> {
    const status = await retryUntilSuccess(() => this.operator.status());
    return this.nodes.get(status?.leader ?? "");
  }

  /** The nodes with primaries, with their shards. */
  async primaries(): Promise<ReadonlyMap<string, readonly ShardView[]>> {
    const led = new Map<string, ShardView[]>();
    for (const shard of (await retryUntilSuccess(() => this.operator.shards())) ?? []) {
      if (shard.primary === undefined) continue;
      const { node } = shard.primary;
      led.set(node, [...(led.get(node) ?? []), shard]);
    }
    return led;
  }

  /** Runs the built `cachectl` as a process. The code is −1 if it hangs. */
  runCachectl(...args: readonly string[]): Promise<{ code: number; output: string }> {
    const program = join(this.directory.path, "dist/cli/cachectl.js");
    const endpoints = ["--endpoints", [...this.clientAddresses().values()].join()];
    const options = { timeout: commandMsMax, killSignal: "SIGKILL", env: {} } as const;
    return new Promise((resolve) => {
      const child = execFile(
        process.execPath,
        [program, ...endpoints, ...args],
        options,
        (_, out, err) => resolve({ code: child.exitCode ?? -1, output: (out + err).trim() }),
      );
      this.directory.noteProcess(child.pid);
    });
  }

  /** Undoes all faults of links and processes. */
  healAll(): void {
    this.network.heal();
    for (const node of this.nodes.values()) node.revive();
  }

  /**
   * Waits until the cluster is healthy; returns what is still missing at the end, or undefined.
   * @param onChange called with what is missing, whenever that changes
   */
  async untilHealthy(
    msMax: number,
    onChange: (missing: string) => void = () => undefined,
  ): Promise<string | undefined> {
    const deadline = performance.now() + msMax;
    for (let last = ""; ; ) {
      const missing = this.#missing(await this.operator.status());
      if (missing === undefined) return undefined;
      if (missing !== last) onChange(missing);
      last = missing;
      if (performance.now() > deadline) return missing;
      await delay(pollMs);
    }
  }

  /** Keeps the data for inspection; returns its path. */
  keepData(): string {
    this.directory.keep();
    return this.directory.path;
  }

  /** The last output of every node. */
  lastOutput(lines: number): string[] {
    return [...this.nodes.values()].flatMap((node) => node.lastOutput(lines));
  }

  /** Ends every process, and removes the data unless it is to be kept. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.operator[Symbol.dispose]();
    await Promise.all([...this.nodes.values()].map((node) => node.kill()));
    this.network[Symbol.dispose]();
    await this.#ports[Symbol.asyncDispose]();
    this.directory[Symbol.dispose]();
  }

  #missing(status: ClusterStatus | undefined): string | undefined {
    if (status === undefined) return "no node knows a leader";
    // The leader drains a node whose machine was busy; it is still a member.
    return problemOf(status, [...this.nodes.values()], ["ACTIVE", "DRAINING"]);
  }
}

/** Retries until there is a result, up to a limit. */
async function retryUntilSuccess<T>(query: () => Promise<T | undefined>): Promise<T | undefined> {
  for (let attempts = 1; ; attempts++) {
    const result = await query();
    if (result !== undefined || attempts === attemptsMax) return result;
    await delay(pollMs);
  }
}
