// The workers of the latest release do their jobs for an upgraded cluster.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text as bodyOf } from "node:stream/consumers";
import { Redis } from "ioredis";
import { expect } from "vitest";
import * as sdk from "../../../src/sdk/index.js";
import type * as importer from "../../../src/workers/importer/index.js";
import { clientName } from "../../../src/workers/importer/source-address.js";
import type * as link from "../../../src/workers/link/link-worker.js";
import type * as origin from "../../../src/workers/origin/index.js";
import type * as purge from "../../../src/workers/purge/purge-worker.js";
import { ProcessCluster } from "../../support/cluster.js";
import { RedisProcess } from "../../support/redis-server.js";
import { TestPostgres } from "../../workers/origin/own-postgres.js";
import { linkedConfig } from "../durable-items.js";
import { createNamespace, importFrom } from "../kinds/kind.js";
import { retry } from "../retry.js";
import { runCachectl } from "./release-build.js";

const patient = { timeoutMs: 30_000 };
const ignore = (): void => undefined;

/** Loads, change data capture and write-behind. */
async function useOrigin(build: string, { client, addresses }: ProcessCluster): Promise<void> {
  const { OriginWorker } = await importFrom<typeof origin>(build, "workers/origin/index");
  await using postgres = await TestPostgres.start();
  await postgres.sql(`CREATE TABLE users (id int PRIMARY KEY, name text);
    CREATE TABLE visits (id int PRIMARY KEY, n bigint);
    INSERT INTO users VALUES (1, 'Ada'); INSERT INTO visits VALUES (1, 40);
    CREATE PUBLICATION holdfast FOR TABLE users`);
  const policy = { origin: "read_through", max_bytes: "4mb" };
  await createNamespace(client, "users", policy);
  await createNamespace(client, "visits", { ...policy, write_policy: "write_behind" });
  const tables = {
    users: { namespace: "users", key: "{id}" },
    visits: { namespace: "visits", key: "{id}", value: "n", follow: false },
  };
  await using worker = await OriginWorker.start({
    cache: addresses.join(),
    postgres: postgres.url,
    tables,
  });
  await retry(() => expect(worker.status().state).toBe("following"));
  const user = () => client.namespace("users", { codec: sdk.json() }).get("1", patient);
  expect(await user()).toEqual({ id: 1, name: "Ada" });
  await postgres.sql("UPDATE public.users SET name = 'Grace'");
  await retry(async () => expect(await user()).toEqual({ id: 1, name: "Grace" }));
  await client.namespace("visits").increment("1", 2, patient);
  await retry(async () => {
    expect(await postgres.sql("SELECT n FROM public.visits")).toEqual([{ n: "42" }]);
  });
}

async function useLink(build: string, { client, addresses }: ProcessCluster): Promise<void> {
  const { LinkWorker } = await importFrom<typeof link>(build, "workers/link/link-worker");
  await using target = await ProcessCluster.start({ nodes: 1, shards: 2, clientOptions: patient });
  const remote = target.client;
  for (const one of [client, remote]) await createNamespace(one, "linked", linkedConfig);
  const targets = { us: { cache: target.addresses.join() } };
  await using worker = await LinkWorker.start(
    { cache: addresses.join(), targets, state: join(target.folderOf("n1"), "link.json") },
    { onInfo: ignore, onWarning: ignore },
  );
  const { shards } = await client.admin.status();
  await retry(() => expect(worker.status()[0]?.following.shards).toBe(shards.total));
  const items = remote.namespace("linked", { codec: sdk.text });
  const invalidate = (key: string) =>
    client.namespace("linked").invalidateKeys([key], { wait: "all", ...patient });
  // A new link first flushes its target.
  await invalidate("first");
  for (const key of ["changed", "untouched"]) await items.set(key, "cached");
  await invalidate("changed");
  expect([await items.get("changed"), await items.get("untouched")]).toEqual([undefined, "cached"]);
}

async function usePurger(build: string, { client, addresses }: ProcessCluster): Promise<void> {
  const { PurgeWorker } = await importFrom<typeof purge>(build, "workers/purge/purge-worker");
  const bodies: string[] = [];
  const cdn = createServer(async (request, response) => {
    bodies.push(await bodyOf(request));
    response.setHeader("connection", "close").end('{"success":true}');
  });
  await once(cdn.listen(0, "127.0.0.1"), "listening");
  try {
    await createNamespace(client, "pages", { max_bytes: "4mb" });
    const api = `http://127.0.0.1:${(cdn.address() as AddressInfo).port}`;
    const targets = [{ cloudflare: "zone", token: "token", api }];
    await using worker = await PurgeWorker.start(
      { cache: addresses.join(), namespaces: ["pages"], purge: targets },
      { onFullPurge: ignore, onFailure: ignore, onPurged: ignore, onWarning: ignore },
    );
    const { shards } = await client.admin.status();
    await retry(() => expect(worker.status().following.shards).toBe(shards.total));
    await retry(() => expect(bodies.join()).toContain("purge_everything"));
    await client.namespace("pages").invalidateTags(["article"], patient);
    await retry(() => expect(bodies.join()).toContain("article"));
  } finally {
    cdn.close();
  }
}

/** A live migration, from its start to its end. */
async function useImporter(build: string, cluster: ProcessCluster): Promise<void> {
  const { Importer, clusterOf } = await importFrom<typeof importer>(
    build,
    "workers/importer/index",
  );
  const { connect } = await importFrom<typeof sdk>(build, "sdk/index");
  const run = (line: string) => runCachectl(build, cluster.addresses, line.split(" "));
  await using source = await RedisProcess.start();
  const old = source.client({ protocol: 2, connectionName: clientName });
  await old.set("before", "value");
  await run("namespace set default eviction=none --wait");
  await using client = await connect({ endpoints: cluster.addresses, ...patient });
  await using worker = await Importer.start({ url: `${source.url}/0` }, clusterOf(client));
  await retry(() => expect(worker.statuses()).toMatchObject([{ isComplete: true, pending: 0 }]));
  const redis = new Redis(cluster.redisPort);
  try {
    await redis.set("relayed", "value");
    expect(await old.get("relayed")).toBe("value");
    await run("import switch");
    await redis.set("after", "value");
    await retry(async () => expect(await old.get("after")).toBe("value"));
    await run("import finish");
    expect(await redis.mget("before", "relayed", "after")).toEqual(["value", "value", "value"]);
  } finally {
    redis.disconnect();
  }
}

export const releasedWorkers = {
  "origin worker": useOrigin,
  "link worker": useLink,
  purger: usePurger,
  importer: useImporter,
};
