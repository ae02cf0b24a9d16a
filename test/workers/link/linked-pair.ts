// Two clusters of one node in this process, with a link worker in each direction.
import { join } from "node:path";
import { expect } from "vitest";
import { type CacheClient, connect } from "../../../src/sdk/index.js";
import { LinkWorker } from "../../../src/workers/link/link-worker.js";
import { eventually } from "../../eventually.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";

export type LinkedPair = AsyncDisposable & {
  readonly eu: CacheClient;
  readonly us: CacheClient;
  /** Resolves once each cluster has the other's invalidations. */
  awaitDelivery(): Promise<unknown>;
  stopLinks(): Promise<unknown>;
  stopEu(): PromiseLike<void>;
};

type Namespaces = Readonly<Record<string, Readonly<Record<string, string>>>>;

async function clientOf(node: OneNode, namespaces: Namespaces): Promise<CacheClient> {
  const cache = await connect({ endpoints: [node.address], timeoutMs: 20_000 });
  for (const [name, settings] of Object.entries(namespaces)) {
    const method = name === "default" ? "setNamespace" : "createNamespace";
    await cache.admin[method](name, { ttl_max: "1h", max_bytes: "8mb", ...settings });
    await eventually(() => expect(cache.map.rules.get(name)?.ttlMaxMs).toBeDefined());
  }
  return cache;
}

function link(from: OneNode, name: string, to: OneNode): Promise<LinkWorker> {
  const targets = { [name]: { cache: to.address } };
  const options = { cache: from.address, state: join(from.data, "link.json"), targets };
  return LinkWorker.start(options, { onInfo: () => undefined, onWarning: () => undefined });
}

/** @param namespaces the first must be linked */
export async function startLinkedPair(namespaces: Namespaces): Promise<LinkedPair> {
  const [one, two] = [await startOneNode(), await startOneNode()];
  const [eu, us] = await Promise.all([clientOf(one, namespaces), clientOf(two, namespaces)]);
  const workers = await Promise.all([link(one, "us", two), link(two, "eu", one)]);
  const [linked = ""] = Object.keys(namespaces);
  const barrier = (cache: CacheClient) =>
    cache.namespace(linked).invalidateTags(["unused"], { wait: "all" });
  const awaitDelivery = () => Promise.all([eu, us].map(barrier));
  await awaitDelivery();
  const running = new Set([one, two]);
  return {
    eu,
    us,
    awaitDelivery,
    stopLinks: () => Promise.all(workers.splice(0).map((worker) => worker.close())),
    stopEu() {
      running.delete(one);
      return one[Symbol.asyncDispose]();
    },
    async [Symbol.asyncDispose]() {
      await Promise.all([...workers, eu, us].map((each) => each.close()));
      await Promise.all([...running].map((node) => node[Symbol.asyncDispose]()));
    },
  };
}
