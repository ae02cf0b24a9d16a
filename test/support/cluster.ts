// A cluster of real node processes on this machine, as `npm start` runs them, with controls to
// kill, stop and restart individual nodes.

import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import {
  type CacheClient,
  CacheError,
  type ClusterStatus,
  connect,
  type SecurityOptions,
} from "../../src/sdk/index.js";
import { credentialsFolder, tlsPathsOf } from "../../src/server/local/credential-paths.js";
import { prepareCredentials } from "../../src/server/local/local-credentials.js";
import { untilHealthy, untilStatus } from "./cluster-health.js";
import { ClusterLauncher } from "./cluster-launcher.js";
import type { NodeProgram } from "./node-program.js";

/** The cluster to start. */
export type BenchClusterOptions = {
  readonly nodes: number;
  readonly basePort: number;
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
};

/** The time allowed for a cluster to become healthy on a busy machine. */
const healthyMsMax = 180_000;
const pollMs = 25;

/** A running cluster and a client of it. */
export class BenchCluster implements AsyncDisposable {
  readonly client: CacheClient;
  readonly addresses: readonly string[];
  readonly #launcher: ClusterLauncher;

  private constructor(launcher: ClusterLauncher, client: CacheClient) {
    this.#launcher = launcher;
    this.client = client;
    this.addresses = launcher.addresses;
  }

  /** Starts a cluster and waits until it is healthy. */
  static async start(options: BenchClusterOptions): Promise<BenchCluster> {
    const { nodes, basePort, leaseMs, zones = [], memory = "256mb", shards, secure } = options;
    const build = options.release !== undefined && { build: options.release, isRelease: true };
    const launcher = new ClusterLauncher({ nodes, basePort, ...build });
    const { data } = launcher;
    await launcher.configure(({ directory, redisAddresses }, at) => {
      const { cert: tlsCert, key: tlsKey, ca: tlsCa } = tlsPathsOf(data, directory);
      const tls = secure && { tlsCert, tlsKey, tlsCa };
      const redis = options.redisClusterPorts
        ? redisAddresses
        : { redisProxy: redisAddresses?.redisProxy };
      return { leaseMs, memory, shards, zone: zones[at], ...redis, ...tls };
    });
    if (secure) await prepareCredentials(data, launcher.planned);
    launcher.start();
    const client = await connectTo(launcher.addresses, secure ? adminOf(data) : {});
    const cluster = new BenchCluster(launcher, client);
    await cluster.untilHealthy();
    return cluster;
  }

  /** Starts another node, and waits until it is a member. */
  async join(id: string, fields: object = {}): Promise<void> {
    const { pid } = this.#launcher.join(id, fields);
    await untilStatus(this.client, `has ${id}`, ({ nodes }) =>
      nodes.some((node) => node.id === id && node.pid === pid),
    );
  }

  program(id: string): NodeProgram {
    return this.#launcher.program(id);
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
async function connectTo(
  endpoints: readonly string[],
  security: SecurityOptions,
): Promise<CacheClient> {
  const deadline = performance.now() + healthyMsMax;
  for (;;) {
    try {
      return await connect({ endpoints, ...security });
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
