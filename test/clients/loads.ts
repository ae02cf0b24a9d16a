// Runs the six get-or-load examples together against one cluster with TLS and users.

import { deepStrictEqual, match } from "node:assert";
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { type NamespaceClient, text } from "../../src/sdk/index.js";
import { Balancer } from "../queues/balancer.js";
import { ProcessCluster } from "../support/cluster.js";
import { log } from "../support/command-line.js";
import { buildExamples, concurrency, type ExampleApp, startExamples } from "./example-apps.js";
import { Origin } from "./origin.js";
import { nodes, type Row, restartNode } from "./restarts.js";

const itemBytesMax = 4096;

async function checkStampede(origin: Origin, key: string, callers: ExampleApp[]): Promise<Row> {
  origin.firstLoads.set(key, () => delay(1500, "once"));
  const results = await Promise.all(callers.map((app) => app.call(key)));
  const loads = origin.loads.get(key) ?? 0;
  deepStrictEqual([key, new Set(results), loads], [key, new Set(["once"]), 1]);
  return { how: "stampede", client: key, misses: callers.length, loads };
}

/** Calls an example twice for each outcome of a load. */
async function checkOutcomes(
  origin: Origin,
  items: NamespaceClient<string>,
  app: ExampleApp,
): Promise<Row> {
  const cases: [name: string, load: (key: string) => Promise<string>, results: RegExp][] = [
    ["stored", async () => "old", /^old,old$/],
    ["absent", async () => "", /^none,none$/],
    ["late-after-tag", (key) => items.invalidateTags([key]).then(() => "old"), /^old,fresh$/],
    ["late-after-delete", (key) => items.delete(key).then(() => "old"), /^old,fresh$/],
    ["late-after-set", (key) => items.set(key, "new").then(() => "old"), /^old,new$/],
    ["failed-fill", async () => "x".repeat(2 * itemBytesMax), /^x+,fresh$/],
    ["failed-load", () => Promise.reject(new Error("down")), /^error .*500.*,fresh$/],
  ];
  await origin.untilCaching(app);
  for (const [name, load, expected] of cases) {
    const key = `${app.name}-${name}`;
    origin.firstLoads.set(key, () => load(key));
    const results = `${await app.call(key)},${await app.call(key)}`;
    match(results, expected, `${key} returned ${results}`);
  }
  return { how: "outcomes", client: app.name, passed: cases.length };
}

/** An application's own clients, and the option for replica reads. */
const variants: readonly [env: Record<string, string>, only: RegExp][] = [
  [{ CLIENT: "pooled" }, /redis-py/],
  [{ CLIENT: "cluster" }, /redis/],
  [{ CLIENT: "bounded", BOUNDED: "1" }, /./],
];

async function checkVariants(
  origin: Origin,
  items: NamespaceClient<string>,
  apps: ExampleApp[],
): Promise<Row[]> {
  const check = async (app: ExampleApp): Promise<Row[]> => [
    await checkOutcomes(origin, items, app),
    await checkStampede(origin, app.name, Array(concurrency).fill(app)),
  ];
  try {
    return (await Promise.all(apps.map(check))).flat();
  } finally {
    for (const app of apps) app.stop();
  }
}

/** Neither rejected fills nor a failed early refresh may fail a caller. */
async function checkFailures(
  origin: Origin,
  items: NamespaceClient<string>,
  app: ExampleApp,
): Promise<void> {
  // The key is also the tag, and too long for one.
  const callers = Array.from({ length: concurrency }, () => app.call(app.name.padEnd(300, "x")));
  deepStrictEqual([app.name, new Set(await Promise.all(callers))], [app.name, new Set(["fresh"])]);
  const [key, ttl] = [`${app.name}-refresh`, 1000];
  // Slow loads make early refreshes likely.
  await items.getOrLoad(key, () => delay(4 * ttl, "slow"));
  origin.firstLoads.set(key, () => Promise.reject(new Error("down")));
  for (let attempt = 0; attempt < 500; attempt++) {
    const startedAt = performance.now();
    await items.set(key, "cached", { ttl, ttlJitterPct: 0 });
    const result = await app.call(key);
    if (origin.loads.delete(key) && performance.now() - startedAt < ttl) {
      return deepStrictEqual([key, result], [key, "cached"]);
    }
  }
  throw new Error(`${key} was never refreshed early`);
}

/** Alternates misses and hits until the fault has ended. */
async function callDuring(fault: Promise<void>, how: string, app: ExampleApp): Promise<Row> {
  let isOver = false;
  const ended = Promise.allSettled([fault]).then(() => {
    isOver = true;
  });
  const row = { how, client: app.name, calls: 0, errors: 0, slowestMs: 0 };
  const loop = async (): Promise<void> => {
    for (; !isOver; await delay(100)) {
      const startedAt = performance.now();
      const result = await app.call(`${app.name}-${how}-${row.calls++ >> 2}`);
      row.slowestMs = Math.max(row.slowestMs, Math.round(performance.now() - startedAt));
      if (result === "fresh") continue;
      row.errors++;
      log(`  ${app.name}: ${result}`);
    }
  };
  await Promise.all([loop(), loop(), ended]);
  await fault;
  return row;
}

async function checkRestarts(cluster: ProcessCluster, apps: ExampleApp[]): Promise<Row[]> {
  const rows: Row[] = [];
  for (const how of ["terminate", "kill"] as const) {
    // Each node in turn, so that every connection and the Raft leader are affected.
    const fault = (async () => {
      for (const node of nodes) await delay(1000).then(() => restartNode(cluster, node, how));
    })();
    rows.push(...(await Promise.all(apps.map((app) => callDuring(fault, how, app)))));
  }
  deepStrictEqual(
    rows.filter(({ errors }) => errors !== 0),
    [],
  );
  return rows;
}

export async function checkLoads(basePort: number): Promise<Row[]> {
  buildExamples();
  await using cluster = await ProcessCluster.start({
    nodes: nodes.length,
    basePort,
    shards: 6,
    secure: true,
    redisClusterPorts: true,
  });
  const { admin } = cluster.client;
  await admin.setNamespace("default", { max_item_bytes: `${itemBytesMax}`, ttl_negative: "1m" });
  await admin.users.create("app", [{ role: "writer", namespaces: "default" }]);
  await using balancer = await Balancer.start(nodes.map((_, at) => basePort + 50 + at));
  await using origin = await Origin.start();
  const { HOLDFAST_CA = "" } = await cluster.environment();
  const { token } = await admin.users.newToken("app");
  writeFileSync(join(dirname(HOLDFAST_CA), "app.token"), token);
  const env = {
    HOLDFAST_CA,
    HOLDFAST_TOKEN: token,
    NODES: cluster.addresses.join(),
    PROXY_PORT: `${balancer.port}`,
    CLUSTER_PORT: `${basePort + 150}`,
    ORIGIN: origin.url,
    no_proxy: "localhost,127.0.0.1",
  };
  const apps = startExamples(env);
  try {
    const items = cluster.client.namespace("default", { codec: text });
    const rows: Row[] = [];
    for (const app of apps) {
      rows.push(await checkOutcomes(origin, items, app));
      rows.push(await checkStampede(origin, app.name, Array(concurrency).fill(app)));
    }
    rows.push(
      await checkStampede(origin, "all", Array(concurrency).fill(apps).flat().slice(0, 50)),
    );
    await Promise.all(apps.map((app) => checkFailures(origin, items, app)));
    for (const [variant, only] of variants)
      rows.push(
        ...(await checkVariants(origin, items, startExamples({ ...env, ...variant }, only))),
      );
    return [...rows, ...(await checkRestarts(cluster, apps))];
  } finally {
    for (const app of apps) app.stop();
  }
}
