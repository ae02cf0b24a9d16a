// Every kind of call, while the advertised addresses do not lead to their nodes. The calls must
// take effect in the cluster behind the endpoints, and in no other.
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type CacheClient, type ConnectOptions, connect, text } from "../../src/sdk/index.js";
import {
  clusterAsRedis,
  clusterOf,
  syncAllNodes,
} from "../../src/workers/importer/cluster-side.js";
import { OriginWorker } from "../../src/workers/origin/origin-worker.js";
import { PurgeWorker } from "../../src/workers/purge/purge-worker.js";
import { cachectl, cachectlJson } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { type OneNode, startOneNode } from "../server/one-node.js";
import { type ForwardedCluster, startForwardedCluster } from "./forwarded-cluster.js";

export let cluster: ForwardedCluster;
export let otherCluster: OneNode;
/** Clients that connect directly to each cluster, to verify results. */
let directClient: CacheClient;
export let otherClient: CacheClient;
/** An origin that responds with the path, and a proxy cache that records its purges. */
let web: Server;
let webUrl: string;
const purges: string[] = [];

/** Far above what a call needs, since the machine may be busy. */
export const timeoutMs = 60_000;

/** Starts both clusters for the tests of a file. */
export function useClusters(): void {
  beforeAll(async () => {
    [cluster, otherCluster] = await Promise.all([startForwardedCluster(3), startOneNode()]);
    const endpoints = cluster.nodes.map(({ address }) => address);
    directClient = await connect({ endpoints, endpointsOnly: true, timeoutMs });
    otherClient = await connect({ endpoints: [otherCluster.address], timeoutMs });
    await directClient.admin.createNamespace("prices", { origin: "read_through" });
    await directClient.admin.createNamespace("locks", {
      eviction: "none",
      write_concern: "insync",
      min_in_sync: "2",
    });
    web = createServer(async (request, response) => {
      purges.push((await request.toArray()).join(""));
      response.end(request.url);
    });
    await once(web.listen(0, "127.0.0.1"), "listening");
    webUrl = `http://127.0.0.1:${(web.address() as AddressInfo).port}`;
  });

  afterAll(async () => {
    web.closeAllConnections();
    web.close();
    await Promise.all([directClient.close(), otherClient.close()]);
    await Promise.all([cluster[Symbol.asyncDispose](), otherCluster[Symbol.asyncDispose]()]);
  });
}

type CallContext = {
  /** A new client: each call must also work as the first one. */
  readonly open: (overrides?: ConnectOptions) => Promise<CacheClient>;
  readonly worker: { readonly cache: string[]; readonly endpoints_only: boolean };
  readonly flags: readonly string[];
  /** Keys unique to the trial, spread over all nodes. */
  readonly keys: readonly string[];
  readonly name: string;
};

export const itemsOf = (client: CacheClient, name = "default") =>
  client.namespace(name, { codec: text });
export const readStored = (keys: readonly string[]) =>
  Promise.all(keys.map((k) => itemsOf(directClient).get(k)));
const store = ({ keys, name }: CallContext) =>
  Promise.all(keys.map((key) => itemsOf(directClient).set(key, key, { tags: [name] })));
const absent = (keys: readonly string[]) => keys.map(() => undefined);

const calls: Readonly<Record<string, (context: CallContext) => Promise<void>>> = {
  "set, get and delete": async ({ open, keys }) => {
    await using client = await open();
    const items = itemsOf(client);
    for (const key of keys) await items.set(key, key);
    expect(await readStored(keys)).toEqual(keys);
    expect(await Promise.all(keys.map((key) => items.get(key)))).toEqual(keys);
    await Promise.all(keys.map((key) => items.delete(key)));
    expect(await readStored(keys)).toEqual(absent(keys));
  },
  getMany: async (context) => {
    await store(context);
    await using client = await context.open();
    expect(await itemsOf(client).getMany(context.keys)).toEqual(context.keys);
  },
  getOrLoad: async ({ open, keys }) => {
    await using client = await open();
    const load = (key: string) => itemsOf(client).getOrLoad(key, async () => key, { strict: true });
    expect(await Promise.all(keys.map(load))).toEqual(keys);
    await eventually(async () => expect(await readStored(keys)).toEqual(keys));
  },
  "locks and limits": async ({ open, keys }) => {
    await using client = await open();
    const items = itemsOf(client, "locks");
    const limit = { max: 1, per: "1h" };
    const use = (key: string) =>
      items.lock(key, () => items.limit(`${key}.limit`, limit), { ttl: "1m" });
    await Promise.all(keys.map(use));
    for (const key of keys) {
      expect(await itemsOf(directClient, "locks").limit(`${key}.limit`, limit)).toMatchObject({
        allowed: false,
      });
    }
  },
  invalidateTags: async (context) => {
    await store(context);
    await using client = await context.open();
    await itemsOf(client).invalidateTags([context.name]);
    expect(await readStored(context.keys)).toEqual(absent(context.keys));
  },
  keys: async (context) => {
    await store(context);
    await using client = await context.open();
    const listed: unknown[] = [];
    for await (const key of itemsOf(client).keys({ prefix: context.name })) listed.push(key);
    expect(listed.sort()).toEqual([...context.keys].sort());
  },
  "a near cache": async (context) => {
    await store(context);
    await using client = await context.open({ near: { maxBytes: "1mb" } });
    const read = () => Promise.all(context.keys.map((key) => itemsOf(client).get(key)));
    await eventually(async () => {
      const before = client.near?.hits ?? 0;
      expect(await read()).toEqual(context.keys);
      expect(client.near?.hits).toBe(before + context.keys.length);
    });
    await itemsOf(directClient).invalidateTags([context.name]);
    await eventually(async () => expect(await read()).toEqual(absent(context.keys)));
  },
  "admin calls": async ({ open, name }) => {
    await using client = await open();
    await client.admin.createNamespace(name, {});
    expect((await directClient.admin.namespaces()).map((one) => one.name)).toContain(name);
    for (const { id, advertised } of cluster.nodes) {
      expect(await client.admin.raftStatus(advertised.address)).toMatchObject({ node: id });
    }
  },
  "cachectl on items": async ({ flags, keys }) => {
    const set = (key: string) => cachectl([...flags, "set", key, key]);
    for (const run of await Promise.all(keys.map(set))) expect(run).toMatchObject({ code: 0 });
    expect(await readStored(keys)).toEqual(keys);
  },
  "cachectl on single nodes": async ({ flags }) => {
    // This call allows only one second per node.
    await eventually(async () => {
      const { json } = await cachectlJson([...flags, "raft", "status"]);
      expect(json).toMatchObject(cluster.nodes.map(({ id }) => ({ node: id, leader: /^n/ })));
    });
  },
  "an origin worker": async ({ worker, keys }) => {
    const services = { prices: { url: `${webUrl}/{key}` } };
    await using _running = await OriginWorker.start({ ...worker, services });
    const prices = itemsOf(directClient, "prices");
    const read = () => Promise.all(keys.map((key) => prices.get(key)));
    await eventually(async () => expect(await read()).toEqual(keys.map((key) => `/${key}`)));
  },
  "a purge worker": async ({ worker, name }) => {
    const ignore = (): void => undefined;
    const reports = { onFullPurge: ignore, onFailure: ignore, onPurged: ignore, onWarning: ignore };
    const purge = [{ fastly: "service", token: "token", api: webUrl }];
    await using running = await PurgeWorker.start({ ...worker, purge, again: 0 }, reports);
    await eventually(() => expect(running.status().following).toEqual({ shards: 6, of: 6 }));
    await itemsOf(directClient).invalidateTags([name]);
    await eventually(() => expect(purges.join(" ")).toContain(name));
  },
  "an importer's streams": async ({ open }) => {
    await using client = await open();
    const opening = { namespace: "default", term: 0, configVersion: 0 };
    // Opening a stream has a fixed timeout, after which an importer tries again.
    await eventually(() => syncAllNodes(clusterOf(client), opening));
    const connection = await eventually(() =>
      clusterAsRedis(clusterOf(client), opening).dial("", 2),
    );
    expect(await connection.call("PING")).toEqual(new TextEncoder().encode("PONG"));
    connection.close();
  },
};

type Scenario = {
  readonly advertised: (own: string) => string;
  /** How many nodes are endpoints. */
  readonly endpoints: number;
  readonly endpointsOnly?: boolean;
};

export async function expectOtherUntouched(): Promise<void> {
  const keys: unknown[] = [];
  for await (const key of itemsOf(otherClient).keys()) keys.push(key);
  expect(keys).toEqual([]);
  expect((await otherClient.admin.namespaces()).map(({ name }) => name)).toEqual(["default"]);
}

export const keysOf = (name: string): string[] =>
  Array.from({ length: 12 }, (_, at) => `${name}.${at}`);

export function describeCalls(scenarios: Readonly<Record<string, Scenario>>): void {
  describe.each(Object.entries(scenarios).map(([title, one], at) => ({ title, at, ...one })))(
    "advertised addresses that $title",
    ({ at, advertised, endpoints: count, endpointsOnly = false }) => {
      beforeAll(async () => {
        for (const node of cluster.nodes) await node.advertised.set(advertised(node.address));
      });

      it.concurrent.each(
        Object.entries(calls).map(([title, call], index) => ({ title, call, index })),
      )("$title", async ({ call, index }) => {
        const endpoints = cluster.nodes.slice(0, count).map(({ address }) => address);
        const name = `trial-${at}-${index}-x`;
        const onlyFlag = endpointsOnly ? ["--endpoints-only"] : [];
        await call({
          open: (overrides) => connect({ endpoints, endpointsOnly, timeoutMs, ...overrides }),
          worker: { cache: endpoints, endpoints_only: endpointsOnly },
          flags: ["--endpoints", endpoints.join(), "--timeout", "60s", ...onlyFlag],
          keys: keysOf(name),
          name,
        });
        await expectOtherUntouched();
        if (!endpointsOnly) return;
        expect(cluster.nodes.map((node) => node.advertised.connections)).toEqual([0, 0, 0]);
      });
    },
  );
}
