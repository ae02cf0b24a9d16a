// A client with a `fallback`, on real nodes: which operations fail over. The simulator covers the
// timing and the faults (`npm run chaos -- --scenario client-failover`).
import * as api from "@opentelemetry/api";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { LinkProxy } from "../../../jepsen-like/world/live/link-proxy.js";
import { KeyvHoldfast } from "../../../src/adapters/keyv.js";
import { createUseCacheHandler } from "../../../src/adapters/next.js";
import { cappedKeys } from "../../../src/sdk/failover/capped-values.js";
import { type Cache, type ConnectOptions, connect, text } from "../../../src/sdk/index.js";
import { reloadableClient } from "../../../src/sdk/reloadable-client.js";
import { eventually } from "../../eventually.js";
import { freePort } from "../../support/port-block.js";
import { type LinkedPair, startLinkedPair } from "./linked-pair.js";

let pair: LinkedPair;
beforeAll(async () => {
  const linked = { link: "deletes" };
  pair = await startLinkedPair({
    pages: linked,
    crowded: { ...linked, max_bytes: "32mb" },
    brief: { ...linked, ttl_default: "8s" },
  });
});
afterAll(() => pair[Symbol.asyncDispose]());

const itemsOf = (cache: Pick<Cache, "namespace">, name = "pages") =>
  cache.namespace(name, { codec: text });

function recordCounters() {
  const counters: string[] = [];
  const meter = {
    createHistogram: () => ({ record: () => undefined }),
    createCounter: (name: string) => ({ add: () => void counters.push(name) }),
  };
  const telemetry = { trace: api.trace, context: api.context, metrics: { getMeter: () => meter } };
  return { counters, telemetry };
}

/** A client in `eu`, which reaches its cluster through a proxy. */
async function application(kind: "open" | "cut", overrides: ConnectOptions = {}) {
  const port = await freePort();
  const proxy = await LinkProxy.listen(port, Number(pair.eu.endpoints[0]?.split(":")[1]));
  proxy.setShape({ kind });
  const own = { endpoints: [`127.0.0.1:${port}`], endpointsOnly: true, timeoutMs: 30_000 };
  const cache = await connect({
    ...own,
    fallback: [{ endpoints: pair.us.endpoints }],
    ...overrides,
  });
  onTestFinished(() => cache.close().then(() => proxy.close()));
  return { cache, proxy };
}

it("fails over linked namespaces and in-flight calls, and fails back without stale reads", async () => {
  const { counters, telemetry } = recordCounters();
  const { cache, proxy } = await application("open", { near: { maxBytes: "1mb" }, telemetry });
  const reasons: string[] = [];
  cache.on("failover", ({ to, reason }) => reasons.push(`${to} ${reason}`));
  const session = cache.session();
  const [pages, crowded, remote] = [itemsOf(cache), itemsOf(cache, "crowded"), itemsOf(pair.us)];
  for (const key of ["warm", "replaced", "deleted"]) await remote.set(key, "old", { tags: [key] });
  for (const key of ["first", "untouched"]) await itemsOf(pair.us, "crowded").set(key, "old");
  await itemsOf(pair.eu).set("warm", "old");
  await pages.get("warm");
  const { version } = await itemsOf(session).set("replaced", "new");
  const { token } = session;
  const overflowRecord = async (): Promise<void> => {
    for (let at = 0; at < 270; at++) await crowded.set(`${at}`.padEnd(64_000), "");
  };
  await crowded.set("first", "new");
  await overflowRecord();

  proxy.setShape({ kind: "blackhole" });
  let loads = 0;
  const reused = Buffer.from("one");
  const inFlight = [
    pages.getOrLoad("loaded", () => `load ${++loads}`, { hardTimeout: "30s" }),
    pages.delete("deleted"),
    cache.namespace("pages").set("bytes", reused),
  ];
  reused.fill(0);
  expect(await Promise.all(inFlight)).toMatchObject(["load 1", true, { stored: true }]);
  const read = await itemsOf(session).getMany(["warm", "replaced", "deleted", "bytes"]);
  expect([...read, session.token]).toEqual(["old", undefined, undefined, "one", token]);
  expect(await crowded.get("first")).toBeUndefined();
  expect(await crowded.getOrLoad("first", () => "loaded")).toBe("loaded");
  expect(await crowded.getOrLoad("first", () => "again", { strict: true })).toBe("loaded");
  await crowded.setMany([["own", "new"]]);
  expect((await crowded.set("untouched", "new", { ifAbsent: true })).stored).toBe(false);
  expect(await crowded.getMany(["untouched", "own", "first"])).toEqual([
    undefined,
    "new",
    "loaded",
  ]);
  expect(await itemsOf(pair.us, "crowded").get("untouched")).toBe("old");
  await expect(crowded.increment("count")).rejects.toThrow("is bypassed");
  await crowded.delete("count");
  expect(await crowded.increment("count")).toMatchObject({ value: 1 });
  expect(counters).toContain("holdfast.client.degradations");
  expect(await pages.set("late", "v", { loadStamp: version })).toMatchObject({ stored: false });
  const written = await pages.set("warm", "new");
  expect((await pages.set("warm", "newer", { ifVersion: written.version })).stored).toBe(true);
  await expect(itemsOf(cache, "default").get("k", { timeoutMs: 50 })).rejects.toThrow();
  await crowded.set("first", "newer");
  await overflowRecord();

  proxy.setShape({ kind: "open" });
  await new Promise((resolve) => cache.on("failover", resolve));
  expect(await pages.getMany(["warm", "replaced"])).toEqual([undefined, "new"]);
  expect(await crowded.getOrLoad("first", () => "loaded")).toBe("loaded");
  expect(await itemsOf(pair.eu, "crowded").get("first")).toBe("loaded");
  expect([loads, ...reasons]).toEqual([1, "1 unavailable", "0 recovered"]);

  // A read-through read of an old value goes to the origin, which has no worker here.
  await itemsOf(pair.eu, "crowded").set("row", "old");
  await pair.eu.admin.setNamespace("crowded", { origin: "read_through" });
  await eventually(() => expect(crowded.rules?.origin?.readThrough).toBe(true));
  await expect(crowded.get("row")).rejects.toThrow(/worker/);
  await pair.eu.admin.setNamespace("crowded", { origin: "none" });
});

it("starts in the fallback, and shares Next.js entries with that region's instances", async () => {
  const { counters, telemetry } = recordCounters();
  const { cache } = await application("cut", { telemetry });
  expect(counters).toEqual(["holdfast.client.failovers"]);
  expect(cache.activeCluster).toBe(1);
  const failedOver = createUseCacheHandler(cache, { namespace: "pages" });
  const inFallback = createUseCacheHandler(pair.us, { namespace: "pages" });
  await eventually(async () => {
    await failedOver.get("key", []);
    const times = { timestamp: Date.now(), stale: 1, revalidate: 900, expire: 900 };
    await failedOver.set(
      "key",
      Promise.resolve({ value: new Blob([]).stream(), tags: [], ...times }),
    );
    for (const one of [failedOver, inFallback])
      expect(await one.get("key", ["path"])).toBeDefined();
  });
  await inFallback.updateTags(["path"]);
  for (const one of [failedOver, inFallback])
    expect(await one.get("key", ["path"])).toBeUndefined();
});

/** An item's TTL in `us` when it was written, or undefined without an item. */
async function ttlOf(key: string, namespace = "pages"): Promise<number | undefined> {
  const found = await itemsOf(pair.us, namespace).lookup(key);
  return found.status === "HIT" ? (found.ttlMs ?? Number.NaN) + found.ageMs : undefined;
}

/** Whether a value has a long TTL. A capped one may have expired on a slow machine. */
const isLasting = async (key: string) => ((await ttlOf(key)) ?? 0) > 11_000;

it("caps the TTL of what it loads in the fallback, and of nothing else", async () => {
  const { cache } = await application("cut");
  const pages = itemsOf(cache);
  const long = { ttl: "30m", grace: "1h" };
  const stamped = async (key: string) => {
    const found = await pages.lookup(key);
    return { ...long, loadStamp: found.status === "MISS" ? found.loadStamp : 0 };
  };
  const writes: Record<string, (key: string) => Promise<unknown>> = {
    load: (key) => pages.getOrLoad(key, () => "v", long),
    "default TTL": (key) => pages.getOrLoad(key, () => "v"),
    "no TTL": (key) => pages.getOrLoad(key, () => "v", { ttl: "none" }),
    "computed TTL": (key) => pages.getOrLoad(key, () => "v", { ttl: () => "30m" }),
    batch: (key) => pages.getOrLoadMany([key], () => ["v"], long),
    session: (key) => itemsOf(cache.session()).getOrLoad(key, () => "v", long),
    "stamped set": async (key) => pages.set(key, "v", await stamped(key)),
    "stamped setMany": async (key) => pages.setMany([[key, "v"]], await stamped(key)),
    "plain set": (key) => pages.set(key, "v", long),
    "plain increment": (key) => pages.increment(key, 1, { ttl: "30m" }),
    "plain record": (key) => reloadableClient(pages).store(key, "v", long),
    "plain load in that region": (key) => itemsOf(pair.us).getOrLoad(key, () => "v", long),
  };
  for (const [key, write] of Object.entries(writes)) {
    await write(key);
    expect(await ttlOf(key), key).toBeGreaterThan(8000);
    expect(await isLasting(key), key).toBe(key.startsWith("plain"));
  }
  await itemsOf(cache, "brief").getOrLoad("k", () => "v");
  expect(await ttlOf("k", "brief")).toBeLessThan(9000);
});

it("caps the values that the fallback's own clients build from capped ones", async () => {
  const { cache } = await application("cut");
  const near = await connect({ endpoints: pair.us.endpoints, near: { maxBytes: "1mb" } });
  onTestFinished(() => near.close());
  const [remote, local] = [itemsOf(cache), itemsOf(pair.us)];
  const reads: Record<string, (key: string) => Promise<unknown>> = {
    getOrLoad: (key) => local.getOrLoad(key, () => "new"),
    getOrLoadMany: (key) => local.getOrLoadMany([key], () => ["new"]),
    get: (key) => local.get(key),
    near: (key) => itemsOf(near).get(key),
    absent: (key) => local.getOrLoad(key, () => "new"),
    deep: (key) => local.getOrLoad(`${key} part`, () => local.get(key)),
  };
  for (const [name, read] of Object.entries(reads)) {
    for (const tags of [[], ["page"]]) {
      for (const from of [remote, local]) {
        const key = `${name} ${tags.length} ${from === local}`;
        await from.getOrLoad(key, ({ notFound }) =>
          name === "absent" ? notFound({ ttl: "30m" }) : "old",
        );
        // As in another process, which knows only what it reads.
        cappedKeys.clear();
        if (name === "near") await read(key);
        await local.getOrLoad(`${key} page`, async () => `${await read(key)}`, { tags });
        expect(await ttlOf(`${key} page`), key).toBeDefined();
        expect(await isLasting(`${key} page`), key).toBe(from === local);
      }
    }
  }
});

it("uses the fallback if a lazy client starts during an outage", async () => {
  await itemsOf(pair.us).set("lazy", "remote");
  const { cache } = await application("cut", { lazy: true });
  expect(await eventually(() => itemsOf(cache).get("lazy"))).toBe("remote");
  expect(cache.activeCluster).toBe(1);
});

it("forwards a lazy client's replay only if the link would have forwarded its call", async () => {
  const keys = ["was-set", "was-deleted"];
  for (const key of keys) for (const one of [pair.eu, pair.us]) await itemsOf(one).set(key, "old");
  const { cache, proxy } = await application("cut", { lazy: true, fallback: [] });
  const keyv = new KeyvHoldfast(cache, { namespace: "pages" });
  await expect(keyv.set("was-set", "new")).rejects.toMatchObject({ queued: true });
  await expect(itemsOf(cache).delete("was-deleted")).rejects.toMatchObject({ queued: true });
  proxy.setShape({ kind: "open" });
  expect(await eventually(() => itemsOf(cache).getMany(keys))).toEqual([undefined, undefined]);
  await pair.awaitDelivery();
  expect(await itemsOf(pair.us).getMany(keys)).toEqual(["old", undefined]);
});

it("replays a flush, an update of an absent key and a replaced Next.js entry", async () => {
  await pair.stopLinks();
  const { cache, proxy } = await application("open");
  const own = createUseCacheHandler(cache, { namespace: "pages" });
  const inFallback = createUseCacheHandler(pair.us, { namespace: "pages" });
  for (const name of ["pages", "crowded"]) await itemsOf(pair.us, name).set("remote", "old");
  for (const handler of [inFallback, own]) {
    await eventually(async () => {
      await handler.refreshTags();
      const times = { timestamp: Date.now(), stale: 1, revalidate: 900, expire: 900 };
      const entry = { value: new Blob([]).stream(), tags: [], ...times };
      await handler.set("page", Promise.resolve(entry));
      // Another handler reads, so that this one's write follows no read.
      const reader = createUseCacheHandler(handler === own ? cache : pair.us, {
        namespace: "pages",
      });
      expect(await reader.get("page", [])).toBeDefined();
    });
  }
  await itemsOf(cache).set("remote", "new", { ifPresent: true });
  await cache.admin.flushNamespace("crowded");
  proxy.setShape({ kind: "cut" });
  await new Promise((resolve) => cache.on("failover", resolve));
  const values = await Promise.all(
    ["pages", "crowded"].map((n) => itemsOf(cache, n).get("remote")),
  );
  expect([...values, await own.get("page", [])]).toEqual([undefined, undefined, undefined]);
});

it.each([
  ["127.0.0.1:1", "fallback must be an array"],
  [[null], "fallback must be an array"],
  [[{ endpoints: ["nowhere"] }], 'fallback[0]: endpoint "nowhere"'],
  [new Array(7).fill({ endpoints: [] }), "at most 6"],
])("rejects a malformed fallback (%#)", async (fallback, message) => {
  const options = { endpoints: pair.eu.endpoints, fallback: fallback as never };
  await expect(connect(options)).rejects.toThrow(message);
});
