// A cluster of real node processes on this machine, as `npm start` runs them, with what a benchmark
// needs beside: nodes that can be killed, ended and started again one by one.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { firstShardsFor } from "../../src/model/first-shards.js";
import {
  type CacheClient,
  CacheError,
  type ClusterStatus,
  connect,
  type SecurityOptions,
} from "../../src/sdk/index.js";
import {
  type ClusterWish,
  type PlannedNode,
  planCluster,
  prepareCluster,
} from "../../src/server/local/cluster-plan.js";
import { credentialsFolder } from "../../src/server/local/credential-paths.js";
import { prepareCredentials } from "../../src/server/local/local-credentials.js";
import { removeOnExit } from "./command-line.js";
import { NodeProgram } from "./node-program.js";

/** The cluster to start. */
export type BenchClusterOptions = {
  readonly nodes: number;
  readonly basePort: number;
  /** Default: the product's. */
  readonly leaseMs?: number | undefined;
  /** Zone of each node in their order. Default: each its own. */
  readonly zones?: readonly string[] | undefined;
  /** Memory of each node for items. Default: 256mb. */
  readonly memory?: string | undefined;
  /** Default: the product's. */
  readonly shards?: number | undefined;
  /** Whether it uses TLS and demands credentials. Default: false. */
  readonly secure?: boolean | undefined;
};

/** Milliseconds until a cluster must be whole, on a machine that is busy with other things. */
const wholeMsMax = 180_000;
const lookMs = 25;
/** Milliseconds in which a leader begins what it was waiting to begin. */
const calmMs = 300;
/** Milliseconds that nodes get to stop before they are killed. */
const stopMsMax = 5000;

/** A running cluster and a client of it. */
export class BenchCluster implements AsyncDisposable {
  readonly client: CacheClient;
  readonly addresses: readonly string[];
  readonly #data: string;
  readonly #programs: Map<string, NodeProgram>;
  readonly #basePort: number;

  private constructor(
    { data, basePort }: { readonly data: string; readonly basePort: number },
    client: CacheClient,
    programs: readonly NodeProgram[],
  ) {
    this.#data = data;
    this.#basePort = basePort;
    this.client = client;
    this.#programs = new Map(programs.map((program) => [program.id, program]));
    this.addresses = programs.map((program) => program.address);
  }

  /** Starts a cluster and waits until it is whole. */
  static async start(options: BenchClusterOptions): Promise<BenchCluster> {
    const { nodes, basePort, leaseMs, zones = [], memory = "256mb" } = options;
    const { shards = firstShardsFor(options.nodes), secure = false } = options;
    const data = mkdtempSync(join(tmpdir(), "holdfast-bench-"));
    removeOnExit(data);
    zones.forEach((zone, at) => {
      mkdirSync(join(data, `n${at + 1}`));
      writeFileSync(join(data, `n${at + 1}`, "config.json"), JSON.stringify({ zone }));
    });
    const wish = { nodes, shards, data, basePort, memory, leaseMs, secure };
    const planned = planNodes(wish);
    await prepareCluster(wish, planned);
    if (secure) await prepareCredentials(data, planned);
    const programs = planned.map((node) => new NodeProgram(node));
    for (const program of programs) program.start();
    const addresses = programs.map((program) => program.address);
    const client = await connectTo(addresses, secure ? adminOf(data) : {});
    const cluster = new BenchCluster({ data, basePort }, client, programs);
    await cluster.untilWhole();
    return cluster;
  }

  /** Starts a node that joins by the first one's address, and waits until it is a member. */
  async join(id: string): Promise<void> {
    const nodes = Number(id.slice(1));
    const wish = { nodes, data: this.#data, basePort: this.#basePort };
    const more = { shards: undefined, memory: undefined, leaseMs: undefined };
    const planned = planNodes({ ...wish, ...more }).find((node) => node.id === id);
    if (planned === undefined) throw new Error(`${id} is no name of a node`);
    const { directory, address, httpAddress } = planned;
    mkdirSync(directory);
    const location = { data: directory, listen: address, http: httpAddress };
    const config = { id, ...location, memory: "256mb", join: this.addresses[0] };
    writeFileSync(planned.config, JSON.stringify({ ...config, log: join(directory, "node.log") }));
    const program = new NodeProgram(planned);
    this.#programs.set(id, program);
    program.start();
    await this.#until(`has ${id}`, ({ nodes: members }) => {
      return members.some((node) => node.id === id && node.pid === program.pid);
    });
  }

  /** The cluster at one glance. */
  #status(): Promise<ClusterStatus> {
    return this.client.admin.status();
  }

  /** The node's process. */
  program(id: string): NodeProgram {
    const program = this.#programs.get(id);
    if (program === undefined) throw new Error(`there is no node ${id}`);
    return program;
  }

  /** The environment of a program that uses a secure cluster. */
  async environment(): Promise<Record<string, string>> {
    const { users } = this.client.admin;
    const { token } = await patiently(
      () => true,
      () => users.newToken("admin"),
    );
    const ca = join(credentialsFolder(this.#data), "ca.pem");
    return { HOLDFAST_CA: ca, HOLDFAST_TOKEN: token };
  }

  /** The node's data directory. */
  folderOf(id: string): string {
    return join(this.#data, id);
  }

  /** Waits until it has been whole for a moment: a node that came back is then given shards. */
  async untilWhole(): Promise<ClusterStatus> {
    let since: number | undefined;
    return this.#until("is whole", async (status) => {
      const isWhole = await this.#isWhole(status);
      since = isWhole ? (since ?? performance.now()) : undefined;
      return since !== undefined && performance.now() - since >= calmMs;
    });
  }

  /** Whether every process is a member, every shard serves, none lacks a copy and none is moved. */
  async #isWhole({ leader, nodes, shards }: ClusterStatus): Promise<boolean> {
    const pids = new Map(nodes.map((node) => [node.id, node.pid]));
    for (const [id, program] of this.#programs) if (pids.get(id) !== program.pid) return false;
    if (leader === null || nodes.some((node) => node.state !== "ACTIVE")) return false;
    const isAlone = nodes.length === 1;
    if (
      shards.total === 0 ||
      shards.serving < shards.total ||
      (!isAlone && shards.underReplicated > 0)
    )
      return false;
    return (await this.client.admin.operations()).length === 0;
  }

  /** The shards that a node leads by its record. */
  async shardsLedBy(id: string): Promise<number[]> {
    const shards = await this.client.admin.shards();
    return shards
      .filter(({ record }) => record.primary?.node === id)
      .map(({ record }) => Number(record.id));
  }

  /** Hands shards over until the node leads `count`, or all that it has an in-sync copy of. */
  async letLead(id: string, count: number): Promise<void> {
    const deadline = performance.now() + wholeMsMax;
    for (;;) {
      const donors = await this.#donorsFor(id, count);
      if (donors.length === 0) return;
      if (performance.now() > deadline) {
        throw new Error(`${id} did not come to lead shards ${donors.join(", ")}`);
      }
      const { admin } = this.client;
      const ended = await Promise.allSettled(
        donors.map((shard) => admin.failover({ shard, to: id })),
      );
      for (const one of ended) {
        // A copy that left the in-sync set a moment ago comes back.
        if (one.status === "rejected" && !(one.reason instanceof CacheError)) throw one.reason;
      }
      await delay(lookMs);
    }
  }

  /** Shards that the node lacks and could lead at once, from those who lead the most. */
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
    await Promise.all([...this.#programs.values()].map((program) => program.stop(stopMsMax)));
    rmSync(this.#data, { recursive: true, force: true });
  }

  async #until(
    what: string,
    holds: (status: ClusterStatus) => boolean | Promise<boolean>,
  ): Promise<ClusterStatus> {
    const deadline = performance.now() + wholeMsMax;
    let seen = "no answer";
    while (performance.now() < deadline) {
      const status = await this.#status().catch(() => undefined);
      if (status !== undefined && (await holds(status))) return status;
      if (status !== undefined) seen = JSON.stringify({ ...status, clusterId: undefined });
      await delay(lookMs);
    }
    throw new Error(`no cluster that ${what} within ${wholeMsMax} ms, but ${seen}`);
  }
}

/**
 * Plans the nodes without their doors for clients of Redis Cluster. Peers of the benchmarks have
 * these ports. Proxy ports stay.
 */
function planNodes(wish: ClusterWish): PlannedNode[] {
  return planCluster(wish).map((node) => {
    const { redisProxy = "none" } = node.doors ?? {};
    return { ...node, doors: { redis: "none", redisProxy } };
  });
}

/** The administrator by certificate. */
function adminOf(data: string): SecurityOptions {
  const [ca, cert, key] = ["ca.pem", "client.pem", "client.key"].map((file) => {
    return join(credentialsFolder(data), file);
  });
  return { tls: { ca, cert, key } };
}

/** A client as soon as any node answers. */
async function connectTo(
  endpoints: readonly string[],
  security: SecurityOptions,
): Promise<CacheClient> {
  const deadline = performance.now() + wholeMsMax;
  for (;;) {
    try {
      return await connect({ endpoints, ...security });
    } catch (error) {
      if (performance.now() > deadline) throw error;
      await delay(lookMs);
    }
  }
}

/** Tries again while it may: a failover on an overloaded machine is not the end of a run. */
export async function patiently<T>(mayTry: () => boolean, act: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await act();
    } catch (error) {
      if (!(error instanceof CacheError) || !mayTry()) throw error;
    }
  }
}
