// The usual cluster of real node processes, with a client, for benchmarks, demos and upgrade tests.
// The nodes are children of this process, so each can be killed, or restarted with another build.

import { cpSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import {
  type CacheClient,
  CacheError,
  type ClusterStatus,
  type ConnectOptions,
  connect,
  type SecurityOptions,
} from "../../src/sdk/index.js";
import { credentialsFolder, tlsPathsOf } from "../../src/server/local/credential-paths.js";
import { prepareCredentials } from "../../src/server/local/local-credentials.js";
import { untilHealthy, untilStatus } from "./cluster-health.js";
import { ClusterLauncher } from "./cluster-launcher.js";
import type { NodeProgram } from "./node-program.js";
import { PortBlock } from "./port-block.js";

/** The cluster to start. */
export type ProcessClusterOptions = {
  readonly nodes: number;
  /** Ports are laid out as by `holdfast dev`. Default: a block that the cluster reserves. */
  readonly basePort?: number;
  /** Default: the product's. */
  readonly leaseMs?: number | undefined;
  /** The zone of each node, in order. Default: one zone per node. */
  readonly zones?: readonly string[] | undefined;
  /** Memory of each node for items. Default: 256mb. */
  readonly memory?: string | undefined;
  /** Default: the product's. */
  readonly shards?: number | undefined;
  /** Whether it uses TLS and requires credentials. Default: false. */
  readonly secure?: boolean | undefined;
  /** Whether to open Redis Cluster ports. Default: false, which leaves them to other servers. */
  readonly redisClusterPorts?: boolean | undefined;
  /** The build of an earlier release to run. Default: this checkout. */
  readonly release?: string;
  /** Writes the data directories n1, n2, … into a folder. By default the cluster is new. */
  readonly populate?: ((folder: string) => void) | undefined;
  /** Further fields of a node's configuration, by its position. Undefined omits a field. */
  readonly fieldsOf?: (at: number) => object;
  /** Options for Node.js itself. */
  readonly execArgv?: readonly string[];
  readonly clientOptions?: ConnectOptions;
};

/** The time allowed for a cluster to become healthy on a busy machine. */
const healthyMsMax = 180_000;
/** Long enough to write a checkpoint. */
const stopMsMax = 60_000;
const pollMs = 25;

/** A running cluster and a client of it. */
export class ProcessCluster implements AsyncDisposable {
  readonly addresses: readonly string[];
  readonly #launcher: ClusterLauncher;
  readonly #ports: PortBlock | undefined;
  #client: CacheClient;

  private constructor(launcher: ClusterLauncher, client: CacheClient, ports?: PortBlock) {
    this.#launcher = launcher;
    this.#client = client;
    this.#ports = ports;
    this.addresses = launcher.addresses;
  }

  /** Starts a cluster and waits until it is healthy. */
  static async start(options: ProcessClusterOptions): Promise<ProcessCluster> {
    const { nodes, leaseMs, zones = [], memory = "256mb", shards, secure } = options;
    let ports: PortBlock | undefined;
    let { basePort } = options;
    if (basePort === undefined) {
      ports = await PortBlock.reserve();
      basePort = ports.base;
    }
    const build = options.release !== undefined && { build: options.release, isRelease: true };
    const launcher = new ClusterLauncher({ nodes, basePort, ...build });
    const { data } = launcher;
    options.populate?.(data);
    await launcher.configure(({ directory, redisAddresses }, at) => {
      const { cert: tlsCert, key: tlsKey, ca: tlsCa } = tlsPathsOf(data, directory);
      const tls = secure && { tlsCert, tlsKey, tlsCa };
      const redis = options.redisClusterPorts
        ? redisAddresses
        : { redisProxy: redisAddresses?.redisProxy };
      return {
        leaseMs,
        memory,
        shards,
        zone: zones[at],
        ...redis,
        ...tls,
        ...options.fieldsOf?.(at),
      };
    });
    if (secure) await prepareCredentials(data, launcher.planned);
    for (const program of launcher.programs) program.execArgv = [...(options.execArgv ?? [])];
    launcher.start();
    const security = secure && adminOf(data);
    const endpoints = launcher.addresses;
    const client = await connectTo({ endpoints, ...security, ...options.clientOptions });
    const cluster = new ProcessCluster(launcher, client, ports);
    try {
      await cluster.untilHealthy();
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
    return cluster;
  }

  get client(): CacheClient {
    return this.#client;
  }

  /** Switches to another client, with the credentials that the nodes now require. */
  async useClient(client: CacheClient): Promise<void> {
    await this.#client.close();
    this.#client = client;
  }

  /** The first node's Redis proxy port. */
  get redisPort(): number {
    return Number(this.program("n1").planned.redisAddresses?.redisProxy.split(":")[1]);
  }

  /** Starts another node, and waits until it is a member. */
  async join(id: string, fields: object = {}): Promise<void> {
    const { pid } = this.#launcher.join(id, fields);
    await this.until(`has ${id}`, ({ nodes }) =>
      nodes.some((node) => node.id === id && node.pid === pid),
    );
  }

  program(id: string): NodeProgram {
    return this.#launcher.program(id);
  }

  /** Stops a node gracefully and restarts it with another build. */
  async replace(id: string, build: string, flags: readonly string[] = []): Promise<void> {
    this.program(id).terminate();
    await this.program(id).ended();
    await this.restart(id, build, flags);
  }

  /** Kills a node and waits until all its shards have failed over. */
  async crash(id: string): Promise<void> {
    this.program(id).kill();
    await this.program(id).ended();
    await this.until("serves without it", ({ shards }) => shards.serving === shards.total);
  }

  /** Restarts a stopped node, and waits until the cluster is healthy. */
  async restart(id: string, build: string, flags: readonly string[] = []): Promise<void> {
    this.program(id).start(build, flags);
    await this.untilHealthy();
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

  /** Environment variables with credentials for a secure cluster. */
  async environment(): Promise<Record<string, string>> {
    const { users } = this.client.admin;
    const { token } = await withRetries(
      () => true,
      () => users.newToken("admin"),
    );
    const ca = join(credentialsFolder(this.#launcher.data), "ca.pem");
    return { HOLDFAST_CA: ca, HOLDFAST_TOKEN: token };
  }

  /** The node's data directory. */
  folderOf(id: string): string {
    return join(this.#launcher.data, id);
  }

  untilHealthy(): Promise<ClusterStatus> {
    return untilHealthy(this.client, this.#launcher.programs);
  }

  /** Waits until the status matches. @throws {Error} with the last status on timeout */
  until(
    what: string,
    condition: (status: ClusterStatus) => boolean | Promise<boolean>,
  ): Promise<ClusterStatus> {
    return untilStatus(this.client, what, condition);
  }

  /** The shards whose recorded primary is this node. */
  async primaryShardsOf(id: string): Promise<number[]> {
    const shards = await this.client.admin.shards();
    return shards
      .filter(({ record }) => record.primary?.node === id)
      .map(({ record }) => Number(record.id));
  }

  /** Hands shards over until the node has `count` primaries, or no in-sync backup is left. */
  async assignPrimaries(id: string, count: number): Promise<void> {
    const deadline = performance.now() + healthyMsMax;
    for (;;) {
      const donors = await this.#donorsFor(id, count);
      if (donors.length === 0) return;
      if (performance.now() > deadline) {
        throw new Error(`${id} did not take over shards ${donors.join(", ")}`);
      }
      const { admin } = this.client;
      const results = await Promise.allSettled(
        donors.map((shard) => admin.failover({ shard, to: id })),
      );
      for (const one of results) {
        // The replica may have briefly left the in-sync set, so retry.
        if (one.status === "rejected" && !(one.reason instanceof CacheError)) throw one.reason;
      }
      await delay(pollMs);
    }
  }

  /** Shards that the node could take over now, preferring nodes with the most primaries. */
  async #donorsFor(id: string, count: number): Promise<number[]> {
    const shards = (await this.client.admin.shards()).map(({ record }) => record);
    const load = new Map<string, number>();
    const loadOf = (node: string | undefined) => load.get(node ?? "") ?? 0;
    for (const { primary } of shards) load.set(primary?.node ?? "", loadOf(primary?.node) + 1);
    return shards
      .filter(({ primary }) => primary?.node !== id)
      .filter(({ inSync }) => inSync.some((member) => member.node === id))
      .sort((a, b) => loadOf(b.primary?.node) - loadOf(a.primary?.node))
      .slice(0, Math.max(0, count - loadOf(id)))
      .map((record) => Number(record.id));
  }

  /** Stops everything and removes the data. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close();
    await this.#launcher[Symbol.asyncDispose]();
    await this.#ports?.[Symbol.asyncDispose]();
  }
}

/** TLS options with the administrator's certificate. */
function adminOf(data: string): SecurityOptions {
  const [ca, cert, key] = ["ca.pem", "client.pem", "client.key"].map((file) => {
    return join(credentialsFolder(data), file);
  });
  return { tls: { ca, cert, key } };
}

/** Connects a client as soon as any node responds. */
async function connectTo(options: ConnectOptions): Promise<CacheClient> {
  const deadline = performance.now() + healthyMsMax;
  for (;;) {
    try {
      return await connect(options);
    } catch (error) {
      if (performance.now() > deadline) throw error;
      await delay(pollMs);
    }
  }
}

/** Retries while allowed, so that a failover on an overloaded machine does not end the run. */
export async function withRetries<T>(
  shouldRetry: () => boolean,
  action: () => Promise<T>,
): Promise<T> {
  for (;;) {
    try {
      return await action();
    } catch (error) {
      if (!(error instanceof CacheError) || !shouldRetry()) throw error;
    }
  }
}
