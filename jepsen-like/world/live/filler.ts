// Keeps a live cluster full, by writing new items to the pool for as long as it runs.

import { setTimeout as delay } from "node:timers/promises";
import { type CacheClient, CacheError, connect } from "../../../src/sdk/index.js";
import type { LiveCluster } from "./live-cluster.js";

const namespace = "filler";
const value = Buffer.alloc(8000);
const batchSize = 20;
const pauseMs = 500;
const fillMsMax = 300_000;

export class Filler implements AsyncDisposable {
  readonly #client: CacheClient;
  readonly #running: Promise<void>;
  #keys = 0;
  #isStopped = false;

  private constructor(client: CacheClient) {
    this.#client = client;
    this.#running = this.#trickle();
  }

  static async start(cluster: LiveCluster): Promise<Filler> {
    await cluster.operator.createNamespace(namespace, { max_bytes: "auto" });
    return new Filler(await connect({ endpoints: [...cluster.clientAddresses().values()] }));
  }

  /** Writes until the cluster evicts nearly as much as it gets, since faults can empty shards. */
  async fill(): Promise<void> {
    const batches = 25;
    for (const deadline = performance.now() + fillMsMax; performance.now() < deadline; ) {
      const before = await this.#items();
      let stored = 0;
      for (let batch = 0; batch < batches; batch++) stored += await this.#write();
      if ((await this.#items()) - before < stored / 10) return;
    }
    throw new Error(`the cluster did not fill within ${fillMsMax} ms`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#running;
    await this.#client.close();
  }

  async #items(): Promise<number> {
    const { stats } = await this.#client.admin.namespaceStats();
    return stats.find((row) => row.namespace === namespace && row.shard === null)?.items ?? 0;
  }

  async #trickle(): Promise<void> {
    for (; !this.#isStopped; await delay(pauseMs)) await this.#write();
  }

  /** Returns the number of items stored. Faults make some writes fail. */
  async #write(): Promise<number> {
    const items = this.#client.namespace(namespace);
    const writes = Array.from({ length: batchSize }, () => items.set(`${this.#keys++}`, value));
    const failed = (await Promise.allSettled(writes)).filter((one) => one.status === "rejected");
    for (const { reason } of failed) if (!(reason instanceof CacheError)) throw reason;
    return batchSize - failed.length;
  }
}
