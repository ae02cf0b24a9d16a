// Three regions, with two read replicas per shard in each remote one: values cross to a region
// once, reads there reflect writes and deletes, and one read replica stays correct when the
// relaying one is killed.
import { randomBytes } from "node:crypto";
import { afterAll, beforeAll, expect, it } from "vitest";
import { cache } from "../../src/gen/messages.js";
import { cacheServiceDefinition } from "../../src/gen/services.js";
import { type CacheClient, connect, type NamespaceClient, text } from "../../src/sdk/index.js";
import { createNodeClient, queryNode } from "../../src/server/node/query-node.js";
import { cachectl } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { RealCluster } from "../support/real-cluster.js";

const regions = { eu: ["n1", "n2"], us: ["n3", "n4"], ap: ["n5", "n6"] };
type Region = keyof typeof regions;
const names: readonly Region[] = ["eu", "us", "ap"];
const remoteRegions: readonly Region[] = ["us", "ap"];
const keys = Array.from({ length: 300 }, (_, at) => `page-${at}`);
const valueBytes = 8192;
const { Status } = cache.v1.GetResponse;
const loaderRequest = {
  namespace: "bans",
  readMode: cache.v1.ReadMode.ANY,
  loader: cache.v1.GetRequest.Loader.TAKES_STALE,
};

let cluster: RealCluster;
let clients: CacheClient[] = [];
/** The default namespace, as applications in each region use it. */
let pages: ReadonlyMap<Region, NamespaceClient<string>>;

beforeAll(async () => {
  const flags = ["--regions", "eu:2,us:2,ap:2", "--shards", "16"];
  cluster = await RealCluster.start({ nodes: 6, flags });
  const set = await cachectl(["cluster", "set", "followers=2", ...cluster.ctl]);
  expect(set.code, set.err).toBe(0);
  await eventually(async () => {
    const shards = await cluster.client.admin.shards();
    expect(shards.map(({ record }) => record.followers?.length)).toEqual(shards.map(() => 4));
  });
  const { endpoints } = cluster;
  clients = await Promise.all(names.map((region) => connect({ endpoints, region })));
  pages = new Map(
    clients.map((client, at) => [names[at] ?? "eu", client.namespace("default", { codec: text })]),
  );
});
afterAll(async () => {
  for (const client of clients) await client.close();
  await cluster[Symbol.asyncDispose]();
});

const pagesIn = (region: Region): NamespaceClient<string> => {
  const items = pages.get(region);
  if (items === undefined) throw new Error(`no client in ${region}`);
  return items;
};

/** Writes a new value of every key, from the regions in turn. */
async function writeAll(): Promise<ReadonlyMap<string, string>> {
  const written = new Map<string, string>();
  const write = async (key: string, at: number): Promise<void> => {
    const value = randomBytes(valueBytes).toString("base64").slice(0, valueBytes);
    written.set(key, value);
    // Six nodes share a machine with other tests, and the killed one may be the Raft leader.
    const options = { timeoutMs: 20_000 };
    await pagesIn(names[at % names.length] ?? "eu").set(key, value, options);
  };
  await Promise.all(keys.map(write));
  return written;
}

/** Reads every key from the region's own nodes. */
async function readLocally(region: Region): Promise<ReadonlyMap<string, unknown>> {
  const values = await Promise.all(
    keys.map(async (key) => {
      const read = await pagesIn(region).lookup(key, { readMode: "any" });
      if (read.status === "HIT") expect(regions[region]).toContain(read.node);
      return [key, read.status === "HIT" ? read.value : undefined] as const;
    }),
  );
  return new Map(values);
}

async function untilReplicated(written: ReadonlyMap<string, string>): Promise<void> {
  for (const region of names) {
    await eventually(async () => {
      const values = await readLocally(region);
      const wrong = keys.filter((key) => values.get(key) !== written.get(key));
      expect(wrong, `old in ${region}`).toEqual([]);
    });
  }
}

async function bytesFromHome(): Promise<number> {
  const { regions: rows } = await cluster.client.admin.namespaceStats();
  return rows.find(({ region }) => region === "eu")?.sentBytes ?? 0;
}

/**
 * Deletes all keys. Once the receipt arrives, no node may return one.
 * @param missing a dead node, which cannot acknowledge the invalidation
 */
async function deleteAll(missing?: string): Promise<void> {
  const invalidate = () => pagesIn("us").invalidateKeys(keys, { wait: "all", timeoutMs: 10_000 });
  if (missing === undefined) await invalidate();
  // On a slow machine other nodes may be late too. They are then listed, and may have old values.
  else {
    await eventually(async () => {
      const error: unknown = await invalidate().catch((reason) => reason);
      expect(new Set(String(error).match(/\bn\d/g)), String(error)).toEqual(new Set([missing]));
    });
  }
  for (const region of names) {
    expect(
      [...(await readLocally(region)).values()].filter((value) => value !== undefined),
    ).toEqual([]);
  }
}

it("sends each value to a region once, and reads it there", async () => {
  // Each new read replica receives its initial values separately.
  await eventually(async () => {
    const before = await bytesFromHome();
    const written = await writeAll();
    await untilReplicated(written);
    // Six bits of each byte are random. Two regions have two read replicas each.
    const perValue = ((await bytesFromHome()) - before) / keys.length / (valueBytes * 0.75);
    expect(perValue).toBeGreaterThan(remoteRegions.length * 0.9);
    expect(perValue).toBeLessThan(remoteRegions.length * 1.5);
  });
});

it("has deleted a key in all regions by the time the receipt arrives", async () => {
  await untilReplicated(await writeAll());
  await deleteAll();
});

it("serves negative entries and stale values to getOrLoad locally", async () => {
  const config = { read_mode: "any", ttl_negative: "1h", ttl_grace: "1h" };
  await cluster.client.admin.createNamespace("bans", { ...config, max_bytes: "4mb" });
  const [home, remote] = clients.map((client) => client.namespace("bans", { codec: text }));
  await eventually(() => home?.getOrLoad("absent", () => undefined));
  await home?.set("stale", "old", { ttl: "1ms" });
  const node = createNodeClient(cluster.endpoints[2] ?? "", undefined);
  const send = (key: string) =>
    queryNode(node, cacheServiceDefinition.get, { ...loaderRequest, key: Buffer.from(key) }, 5000);
  const local = { servedBy: { node: "n3" } };
  await eventually(async () => {
    expect(await send("absent")).toMatchObject({ ...local, status: Status.NEGATIVE });
    expect(await send("stale")).toMatchObject({ ...local, status: Status.STALE, ttlMs: 0 });
  });
  node.close();
  expect(await remote?.getOrLoad("absent", () => "loaded")).toBeUndefined();
  expect(await remote?.getOrLoad("stale", () => "new")).toBe("old");
  await eventually(async () => expect(await home?.get("stale")).toBe("new"));
});

it("continues when the relaying read replica is killed", async () => {
  const writes = writeAll();
  cluster.signal("n3", "SIGKILL");
  await writes;
  await untilReplicated(await writeAll());
  await deleteAll("n3");
  await untilReplicated(await writeAll());
});
