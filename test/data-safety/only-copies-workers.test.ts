// No worker's start removes an item that exists only in the cache, even if the worker is pointed at
// its namespace. only-copies.test.ts covers admin requests, settings and stops.

import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { connect, text } from "../../src/sdk/index.js";
import { clusterOf, Importer } from "../../src/workers/importer/index.js";
import { ScaleDown } from "../../src/workers/kubernetes/scale-down.js";
import { LinkWorker } from "../../src/workers/link/link-worker.js";
import { OriginWorker } from "../../src/workers/origin/index.js";
import { PurgeWorker } from "../../src/workers/purge/purge-worker.js";
import { eventually } from "../eventually.js";
import { startOneNode } from "../server/one-node.js";
import { hasRedis7, RedisProcess } from "../support/redis-server.js";
import { startTwoNodes, type TwoNodes } from "../support/two-nodes.js";
import { postgresBinDir, TestPostgres } from "../workers/origin/own-postgres.js";
import { allKinds, kinds, variantsOf } from "./only-copies.js";

const folder = mkdtempSync(join(tmpdir(), "holdfast-workers-"));
const ignore = (): void => undefined;
let cluster: TwoNodes;

beforeAll(async () => {
  cluster = await startTwoNodes();
  for (const [at, kind] of allKinds.entries()) {
    const settings = { max_bytes: "1mb", redis_db: at + 1, ...kinds[kind] };
    const { index } = await cluster.cache.admin.createNamespace(kind, settings);
    await cluster.cache.admin.waitEffective(kind, index);
    const items = cluster.cache.namespace(kind, { codec: text });
    for (const key of variantsOf(kind)) {
      if (key !== "lock") await items.set(key, "value", key === "tagged" ? { tags: ["tag"] } : {});
      else await cluster.first.client({ db: at + 1 }).call("HOLDFAST.LOCK", "TAKE", key, "a", "1h");
    }
  }
});
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

async function expectAllItems(): Promise<void> {
  for (const kind of allKinds) {
    for (const key of variantsOf(kind))
      expect(await cluster.cache.namespace(kind).get(key), `${kind}/${key}`).toBeDefined();
  }
}

/** Each starts a worker, and checks the items once it is at work. */
const workers: Readonly<Record<string, { isSkipped?: boolean; start(): Promise<void> }>> = {
  exporter: {
    async start() {
      await cluster.run(`export rdb ${join(folder, "all.rdb")}`);
      await expectAllItems();
    },
  },
  importer: {
    isSkipped: !hasRedis7(),
    async start() {
      await using source = await RedisProcess.start();
      await source.client().mset("untagged", "other", "tagged", "other");
      for (const namespace of allKinds) {
        const options = { url: source.url, databases: [0], namespace };
        const started = Importer.start(options, { ...clusterOf(cluster.cache), isExplicit: true });
        await expect(started).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
      }
      await expectAllItems();
    },
  },
  kubernetes: {
    async start() {
      const scaleDown = new ScaleDown({ name: "cache", onStep: ignore, onLoss: ignore });
      await scaleDown.step(cluster.cache.admin, 3);
      await expectAllItems();
    },
  },
  link: {
    async start() {
      await using node = await startOneNode();
      await using source = await connect({ endpoints: [node.address] });
      for (const name of allKinds) {
        await source.admin.createNamespace(name, {
          link: "writes",
          ttl_max: "1h",
          max_bytes: "1mb",
        });
      }
      const volatile = cluster.cache.namespace("volatile", { codec: text });
      await volatile.set("copy", "value", { ttl: "1h" });
      const targets = { us: { cache: cluster.first.endpoint } };
      const options = { cache: node.address, state: join(folder, "link.json"), targets };
      const worker = await LinkWorker.start(options, { onInfo: ignore, onWarning: ignore });
      try {
        await eventually(async () => {
          await source.namespace("volatile").delete("copy");
          expect(await volatile.get("copy")).toBeUndefined();
        });
        await expectAllItems();
      } finally {
        await worker.close();
      }
    },
  },
  purge: {
    async start() {
      await using proxy = createServer((_, response) => response.end()).listen(0, "127.0.0.1");
      await once(proxy, "listening");
      const varnish = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
      const worker = await PurgeWorker.start(
        { cache: cluster.first.endpoint, purge: [{ varnish }] },
        { onFullPurge: ignore, onFailure: ignore, onPurged: ignore, onWarning: ignore },
      );
      try {
        await eventually(() => expect(worker.status().following.shards).toBeGreaterThan(0));
        await expectAllItems();
      } finally {
        await worker.close();
      }
    },
  },
  // Last, since it flushes the unflushed item, which is then a copy.
  origin: {
    isSkipped: postgresBinDir() === undefined,
    async start() {
      await using postgres = await TestPostgres.start();
      for (const name of allKinds)
        await postgres.sql(`CREATE TABLE t_${name} (id text PRIMARY KEY, v text)`);
      await postgres.sql("CREATE PUBLICATION holdfast FOR ALL TABLES");
      const tables = Object.fromEntries(
        allKinds.map((namespace) => [`t_${namespace}`, { namespace, key: "{id}", value: "v" }]),
      );
      const options = { cache: cluster.first.endpoint, postgres: postgres.url, tables };
      await using worker = await OriginWorker.start(options);
      await eventually(async () => {
        expect(worker.status().state).toBe("following");
        expect(await postgres.sql("SELECT id FROM t_unflushed")).toEqual([{ id: "untagged" }]);
      });
      await expectAllItems();
    },
  },
};

it("classifies every worker", () => {
  // That folder is the connection pool of other workers.
  const folders = readdirSync(join(import.meta.dirname, "../../src/workers"));
  expect([...Object.keys(workers), "postgres"].sort()).toEqual(folders.sort());
});

for (const [name, { isSkipped, start }] of Object.entries(workers)) {
  it.skipIf(isSkipped)(`the start of ${name} keeps every item`, start);
}
