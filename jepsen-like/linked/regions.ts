// Two real clusters with a real link worker each. The loaders of `us` read a lagging replica.

import { type CacheClient, connect } from "../../src/sdk/index.js";
import { freePort } from "../../test/support/port-block.js";
import { boot } from "../scenarios/live/healing.js";
import { LinkProxy } from "../world/live/link-proxy.js";
import { LiveCluster } from "../world/live/live-cluster.js";
import { LiveWorker } from "../world/live/live-worker.js";

/** The lease is long enough that a busy machine causes no failover by itself. */
const clusterOptions = { nodes: 1, shards: 8, leaseMs: 4000 };
/** What the link files assume of the replica's lag. */
const delay = "1s";
const wanDelay = { kind: "delay", delayMs: 40 } as const;

export class Region implements AsyncDisposable {
  readonly name: "eu" | "us";
  readonly cluster: LiveCluster;
  /** A client without fallback clusters, which no fault affects. */
  readonly client: CacheClient;
  readonly #workers: LiveWorker[] = [];

  private constructor(name: Region["name"], cluster: LiveCluster, client: CacheClient) {
    this.name = name;
    this.cluster = cluster;
    this.client = client;
  }

  static async start(name: Region["name"], basePort: number | undefined): Promise<Region> {
    const cluster = await LiveCluster.start({ ...clusterOptions, basePort });
    try {
      await boot(cluster);
      const limits = { ttl_max: "1h", max_bytes: "16mb" };
      await cluster.operator.createNamespace("shop", { link: "deletes", ...limits });
      await cluster.operator.createNamespace("carts", { link: "writes", ...limits });
      const endpoints = [...cluster.clientAddresses().values()];
      return new Region(name, cluster, await connect({ endpoints, shared: false }));
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  get address(): string {
    return this.cluster.node("n1").address;
  }

  get port(): number {
    return Number(this.address.split(":").at(-1));
  }

  /** The latest worker. */
  get worker(): LiveWorker {
    const worker = this.#workers.at(-1);
    if (worker === undefined) throw new Error(`${this.name} has no worker`);
    return worker;
  }

  async startWorker(target: Region): Promise<void> {
    const { name, address: cache } = this;
    const lagOf = (region: Region) => (region.name === "us" ? { delay } : {});
    const worker = await LiveWorker.start({
      id: `link${this.#workers.length + 1}`,
      directory: this.cluster.directory,
      serverPort: target.port,
      fileOf: (port) => {
        const remote = { cache: `127.0.0.1:${port}`, endpoints_only: true, ...lagOf(target) };
        const config = { name, cache, ...lagOf(this), targets: { [target.name]: remote } };
        return { kind: "link", config };
      },
    });
    this.#workers.push(worker);
    this.healNetwork();
  }

  healNetwork(): void {
    this.worker.serverLink.setShape(wanDelay);
  }

  /** A connection to this region that can be cut for one client alone. */
  async openProxy(): Promise<LinkProxy> {
    return LinkProxy.listen(await freePort(), this.port);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close();
    for (const worker of this.#workers) await worker[Symbol.asyncDispose]();
    await this.cluster[Symbol.asyncDispose]();
  }
}
