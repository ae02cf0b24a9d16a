// Random trees of loads under origin limits, through a failover and an outage. They must make
// progress, keep the bounds on concurrent queries, and end without an old value.
import { setTimeout as delay } from "node:timers/promises";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { Random } from "../../src/base/random.js";
import { type CacheError, connect, text } from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";
import { sharedCluster } from "../support/real-cluster.js";
import {
  Application,
  Database,
  namespaces,
  type Part,
  randomForest,
  rowNames,
} from "./load-trees.js";

const limit = 9;
const nodes = ["n1", "n2", "n3"];
const firstSeed = Number(process.env["HOLDFAST_SEED"] ?? 1);
const cluster = sharedCluster();
const database = new Database();
const apps: Application[] = [];

beforeAll(async () => {
  const { admin } = cluster().client;
  for (const name of namespaces) {
    const config = { origin_concurrency: `${limit}`, origin_timeout: "60s", max_bytes: "8mb" };
    await admin.waitEffective(name, (await admin.createNamespace(name, config)).index);
  }
  for (const name of ["first", "second"]) {
    const endpoints = nodes.map((node) => cluster().addressOf(node));
    apps.push(new Application(name, await connect({ endpoints, shared: false }), database));
  }
});
afterAll(() => Promise.all(apps.map(({ cache }) => cache.close())));

/** Requests all parts at once, so that outer loads also find inner keys queued or being loaded. */
function readAll(random: Random, levels: readonly (readonly Part[])[]) {
  const parts = levels.toReversed().flat();
  return Promise.all(parts.map((part) => random.pick(apps).read(part)));
}

function peakOf(groups: readonly string[]): number {
  const peak = Math.max(...groups.map((group) => database.peaks.get(group) ?? 0));
  database.peaks.clear();
  return peak;
}

/** Changes every row, with a timeout that a failover exceeds. */
function changeRows(): Promise<unknown> {
  const changes = rowNames.map(async (row, at) => {
    await delay(20 * at);
    database.versions[row] = (database.versions[row] ?? 0) + 1;
    await apps[0]?.cache.invalidateTags([row], { timeoutMs: 400 }).catch((error: CacheError) => {
      if (error.queued !== true) throw error;
    });
  });
  return Promise.all(changes);
}

function expectCurrent(random: Random, levels: readonly (readonly Part[])[]): Promise<void> {
  return eventually(async () => {
    const old = (await readAll(random, levels)).filter((value) =>
      Object.entries(value).some(([row, version]) => version !== database.versions[row]),
    );
    expect(old).toEqual([]);
  }, 200);
}

it.each([firstSeed, firstSeed + 1])(
  "loads a cold cache within the limit (seed %i)",
  async (seed) => {
    const random = new Random(seed);
    await readAll(random, randomForest(random, `cold-${seed}`, 40));
    expect(peakOf(namespaces)).toBeLessThanOrEqual(limit);
  },
);

it("keeps the limit for one page with very many parts", async () => {
  const [leaves = []] = randomForest(new Random(firstSeed), "wide", 400);
  const page = { key: "wide", namespace: "left", children: leaves, rows: rowNames };
  await apps[0]?.read({ ...page, style: "at-once" });
  expect(peakOf(namespaces)).toBeLessThanOrEqual(limit);
});

it("bounds nested loaders that query while they wait", async () => {
  const items = apps[0]?.cache.namespace("left", { codec: text });
  const read = (key: string, load: () => Promise<unknown>) =>
    items?.getOrLoad(key, () => load().then(String), { hardTimeout: 60_000 });
  const part = (at: number) => read(`part ${at}`, () => delay(15));
  const section = (_: unknown, at: number) =>
    read(`section ${at}`, () => Promise.all([database.query(["sections"], 100), part(at)]));
  const startedAt = performance.now();
  await read("sections", () => Promise.all(Array.from({ length: 100 }, section)));
  // Each node admits one more load for each 200 ms in which none ends there.
  const stalls = (nodes.length * (performance.now() - startedAt)) / 200;
  expect(peakOf(["sections"])).toBeLessThanOrEqual(limit + Math.min(stalls, 2 * limit));
});

it.each([false, true])(
  "does not wait for the backoff of a nested key that keeps failing (forwarded: %s)",
  async (endpointsOnly) => {
    const name = `failing-${endpointsOnly}`;
    const { admin } = cluster().client;
    const config = { origin_concurrency: `${limit}`, max_bytes: "8mb" };
    await admin.waitEffective(name, (await admin.createNamespace(name, config)).index);
    const failing = () => Promise.reject(new Error("the query failed"));
    for (const node of nodes) {
      const endpoints = [cluster().addressOf(node)];
      const cache = await connect({ endpoints, endpointsOnly, shared: false });
      onTestFinished(() => cache.close());
      const items = cache.namespace(name, { codec: text });
      const part = () => items.getOrLoad("part", failing).catch((error: Error) => error.message);
      let pages = 0;
      await eventually(async () => {
        expect(await items.getOrLoad(`${node}/${pages++}`, part)).toMatch("is backing off");
      });
    }
  },
);

it("loads through a failover within twice the limit, plus the clients' own limits", async () => {
  const random = new Random(firstSeed);
  const loading = readAll(random, randomForest(random, "failover", 40));
  await delay(random.between(20, 200));
  const node = random.pick(nodes);
  cluster().signal(node, "SIGKILL");
  await loading;
  cluster().restart(node);
  await cluster().untilHealthy();
  // A client that finds a shard unavailable loads by itself, within its own limit.
  expect(peakOf(namespaces)).toBeLessThanOrEqual(2 * limit + 32 * apps.length);
});

it("keeps no value that was built while an invalidation was queued", async () => {
  const random = new Random(firstSeed);
  const levels = randomForest(random, "queued", 15);
  for (const node of nodes) {
    await readAll(random, levels);
    let isChanging = true;
    const reader = async () => {
      while (isChanging) await Promise.all([delay(5), apps[1]?.read(random.pick(levels.flat()))]);
    };
    const readers = Promise.all(Array.from({ length: 8 }, reader));
    cluster().signal(node, "SIGSTOP");
    await changeRows();
    await delay(2500);
    cluster().signal(node, "SIGCONT");
    await cluster().untilHealthy();
    isChanging = false;
    await readers;
    await expectCurrent(random, levels);
  }
});

it("loads through an outage within each process's limit", async () => {
  const random = new Random(firstSeed);
  const levels = randomForest(random, "outage", 150);
  await readAll(random, levels.slice(0, 1));
  for (const node of nodes) cluster().signal(node, "SIGSTOP");
  await changeRows();
  await readAll(random, randomForest(random, "detection", 2));
  database.peaks.clear();
  const startedAt = performance.now();
  await readAll(random, levels);
  // The client admits one more load for each 100 ms in which none ends.
  const stalls = (performance.now() - startedAt) / 100;
  expect(peakOf(["first", "second"])).toBeLessThanOrEqual(32 + stalls);
  for (const node of nodes) cluster().signal(node, "SIGCONT");
  await cluster().untilHealthy();
  await expectCurrent(random, levels);
});
