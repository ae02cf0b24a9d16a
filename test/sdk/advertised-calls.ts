// Every kind of call, while the advertised addresses do not lead to their nodes. The calls must
// take effect in the cluster behind the endpoints, and in no other.
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { clusterOf, clusterSide, settleNodes } from "../../src/importer/cluster-side.js";
import { OriginWorker } from "../../src/origin/origin-worker.js";
import { PurgeWorker } from "../../src/purge/purge-worker.js";
import { type CacheClient, type ConnectOptions, connect, text } from "../../src/sdk/index.js";
import { cachectl, cachectlJson } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { type OneNode, startOneNode } from "../server/one-node.js";
import { type ForwardedCluster, startForwardedCluster } from "./forwarded-cluster.js";

export let cluster: ForwardedCluster;
export let other: OneNode;
/** Clients that connect directly to each cluster, to verify results. */
let witness: CacheClient;
export let otherWitness: CacheClient;
/** An origin that responds with the path, and a proxy cache that records its purges. */
let web: Server;
let webUrl: string;
const purges: string[] = [];

/** Far above what a call needs, since the machine may be busy. */
export const timeoutMs = 60_000;

/** Starts both clusters for the tests of a file. */
export function useClusters(): void {
  beforeAll(async () => {
    [cluster, other] = await Promise.all([startForwardedCluster(3), startOneNode()]);
    const endpoints = cluster.nodes.map(({ address }) => address);
    witness = await connect({ endpoints, endpointsOnly: true, timeoutMs });
    otherWitness = await connect({ endpoints: [other.address], timeoutMs });
    await witness.admin.createNamespace("prices", { origin: "read_through" });
    await witness.admin.createNamespace("locks", {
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
    await Promise.all([witness.close(), otherWitness.close()]);
    await Promise.all([cluster[Symbol.asyncDispose](), other[Symbol.asyncDispose]()]);
  });
}

type Trial = {
  /** A new client: each call must also work as the first one. */
  readonly open: (more?: ConnectOptions) => Promise<CacheClient>;
  readonly worker: { readonly cache: string[]; readonly endpoints_only: boolean };
  readonly flags: readonly string[];
  /** Keys unique to the trial, spread over all nodes. */
  readonly keys: readonly string[];
  readonly name: string;
};

export const itemsOf = (client: CacheClient, name = "default") =>
  client.namespace(name, { codec: text });
export const stored = (keys: readonly string[]) =>
  Promise.all(keys.map((k) => itemsOf(witness).get(k)));
const store = ({ keys, name }: Trial) =>
  Promise.all(keys.map((key) => itemsOf(witness).set(key, key, { tags: [name] })));
const absent = (keys: readonly string[]) => keys.map(() => undefined);

const calls: Readonly<Record<string, (trial: Trial) => Promise<void>>> = {
  "set, get and delete": async ({ open, keys }) => {
    await using client = await open();
    const items = itemsOf(client);
    for (const key of keys) await items.set(key, key);
    expect(await stored(keys)).toEqual(keys);
    expect(await Promise.all(keys.map((key) => items.get(key)))).toEqual(keys);
    await Promise.all(keys.map((key) => items.delete(key)));
    expect(await stored(keys)).toEqual(absent(keys));
  },
  getMany: async (trial) => {
    await store(trial);
    await using client = await trial.open();
    expect(await itemsOf(client).getMany(trial.keys)).toEqual(trial.keys);
  },
  getOrLoad: async ({ open, keys }) => {
    await using client = await open();
    const load = (key: string) => itemsOf(client).getOrLoad(key, async () => key, { strict: true });
    expect(await Promise.all(keys.map(load))).toEqual(keys);
    await eventually(async () => expect(await stored(keys)).toEqual(keys));
  },
  "locks and limits": async ({ open, keys }) => {
    await using client = await open();
    const items = itemsOf(client, "locks");
    const limit = { max: 1, per: "1h" };
    const use = (key: string) =>
      items.lock(key, { ttl: "1m" }, () => items.limit(`${key}.limit`, limit));
    await Promise.all(keys.map(use));
    for (const key of keys) {
      expect(await itemsOf(witness, "locks").limit(`${key}.limit`, limit)).toMatchObject({
        allowed: false,
      });
    }
  },
  invalidateTags: async (trial) => {
    await store(trial);
    await using client = await trial.open();
    await itemsOf(client).invalidateTags([trial.name]);
    expect(await stored(trial.keys)).toEqual(absent(trial.keys));
  },
  keys: async (trial) => {
    await store(trial);
    await using client = await trial.open();
    const listed: unknown[] = [];
    for await (const key of itemsOf(client).keys({ prefix: trial.name })) listed.push(key);
    expect(listed.sort()).toEqual([...trial.keys].sort());
  },
  "a near cache": async (trial) => {
    await store(trial);
    await using client = await trial.open({ near: { maxBytes: "1mb" } });
    const read = () => Promise.all(trial.keys.map((key) => itemsOf(client).get(key)));
    await eventually(async () => {
      const before = client.near?.hits ?? 0;
      expect(await read()).toEqual(trial.keys);
      expect(client.near?.hits).toBe(before + trial.keys.length);
    });
    await itemsOf(witness).invalidateTags([trial.name]);
    await eventually(async () => expect(await read()).toEqual(absent(trial.keys)));
  },
  "admin calls": async ({ open, name }) => {
    await using client = await open();
    await client.admin.createNamespace(name, {});
    expect((await witness.admin.namespaces()).map((one) => one.name)).toContain(name);
    for (const { id, advertised } of cluster.nodes) {
      expect(await client.admin.raftStatus(advertised.address)).toMatchObject({ node: id });
    }
  },
  "cachectl on items": async ({ flags, keys }) => {
    const set = (key: string) => cachectl([...flags, "set", key, key]);
    for (const run of await Promise.all(keys.map(set))) expect(run).toMatchObject({ code: 0 });
    expect(await stored(keys)).toEqual(keys);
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
    const prices = itemsOf(witness, "prices");
    const read = () => Promise.all(keys.map((key) => prices.get(key)));
    await eventually(async () => expect(await read()).toEqual(keys.map((key) => `/${key}`)));
  },
  "a purge worker": async ({ worker, name }) => {
    const ignore = (): void => undefined;
    const reports = { onAll: ignore, onFailure: ignore, onPurged: ignore, onWarning: ignore };
    const purge = [{ fastly: "service", token: "token", api: webUrl }];
    await using running = await PurgeWorker.start({ ...worker, purge, again: 0 }, reports);
    await eventually(() => expect(running.status().following).toEqual({ shards: 6, of: 6 }));
    await itemsOf(witness).invalidateTags([name]);
    await eventually(() => expect(purges.join(" ")).toContain(name));
  },
  "an importer's streams": async ({ open }) => {
    await using client = await open();
    const opening = { namespace: "default", term: 0, configVersion: 0 };
    await settleNodes(clusterOf(client), opening);
    const connection = await clusterSide(clusterOf(client), opening).dial("", 2);
    expect(await connection.call("PING")).toEqual(new TextEncoder().encode("PONG"));
    connection.close();
  },
};

type Situation = {
  readonly advertised: (own: string) => string;
  /** How many nodes are endpoints. */
  readonly endpoints: number;
  readonly endpointsOnly?: boolean;
};

export async function expectOtherUntouched(): Promise<void> {
  const keys: unknown[] = [];
  for await (const key of itemsOf(otherWitness).keys()) keys.push(key);
  expect(keys).toEqual([]);
  expect((await otherWitness.admin.namespaces()).map(({ name }) => name)).toEqual(["default"]);
}

export const keysOf = (name: string): string[] =>
  Array.from({ length: 12 }, (_, at) => `${name}.${at}`);

export function describeCalls(situations: Readonly<Record<string, Situation>>): void {
  describe.each(Object.entries(situations).map(([title, one], at) => ({ title, at, ...one })))(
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
        const only = endpointsOnly ? ["--endpoints-only"] : [];
        await call({
          open: (more) => connect({ endpoints, endpointsOnly, timeoutMs, ...more }),
          worker: { cache: endpoints, endpoints_only: endpointsOnly },
          flags: ["--endpoints", endpoints.join(), "--timeout", "60s", ...only],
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
