// A live migration from Redis whose importer runs while the cluster stops. Where the release is
// safe for it, the cutover has happened, so that a value exists only in the cache.
import { Redis } from "ioredis";
import { expect } from "vitest";
import { ImportStateStore } from "../../../src/workers/importer/import-state-store.js";
import * as importer from "../../../src/workers/importer/index.js";
import { clientName } from "../../../src/workers/importer/source-address.js";
import { cachectl } from "../../cli/run-cachectl.js";
import { hasRedis7, RedisProcess } from "../../support/redis-server.js";
import { retry } from "../retry.js";
import { runCachectl } from "../upgrade/release-build.js";
import { type DataKind, importFrom, type Site } from "./kind.js";

const keys = Array.from({ length: 50 }, (_, at) => `user:${at}`);
const isCutOver = ({ version }: Site): boolean => version >= 10;

async function startSource(): Promise<RedisProcess> {
  const source = await RedisProcess.start();
  // A client with another name would block the cutover.
  await source
    .client({ protocol: 2, connectionName: clientName })
    .mset(keys.flatMap((key) => [key, key]));
  return source;
}

async function follow(module: typeof importer, { client }: Site, { url }: RedisProcess) {
  const worker = await module.Importer.start({ url: `${url}/0` }, module.clusterOf(client));
  await retry(() => expect(worker.statuses()).toMatchObject([{ isComplete: true, pending: 0 }]));
  return worker;
}

export const runningImport: DataKind = {
  since: 7,
  isUnavailable: !hasRedis7(),
  async write(recording) {
    const { build, client, addresses, redisPort, keep } = recording;
    const settings = { eviction: "none", trusted_outage: "none", write_concern: "insync" };
    const { index } = await client.admin.setNamespace("default", settings);
    await client.admin.waitEffective("default", index);
    const source = await startSource();
    keep(source);
    keep(await follow(await importFrom(build, "workers/importer/index"), recording, source));
    if (!isCutOver(recording)) return;
    await runCachectl(build, addresses, ["import", "switch"]);
    const redis = new Redis(redisPort);
    await redis.set("latest", "value");
    redis.disconnect();
  },
  async check(site) {
    const phase = isCutOver(site) ? "switched" : "following";
    expect(await importer.listImports(site.client, "default")).toMatchObject([{ phase }]);
    await using source = await startSource();
    const old = source.client({ protocol: 2, connectionName: clientName });
    if (!isCutOver(site)) await old.set("latest", "value");
    // The archive names the port of the recording, which may be in use now.
    const state = new ImportStateStore(site.client);
    const record = await state.getRecord("default");
    const switchedAt = record?.switchedAt ?? null;
    expect(record?.source).toMatch(/^127\.0\.0\.1:\d+\/0$/);
    expect(switchedAt !== null).toBe(isCutOver(site));
    await state.setRecord("default", { source: `127.0.0.1:${source.port}/0`, switchedAt });
    await using _worker = await follow(importer, site, source);
    for (const verb of isCutOver(site) ? ["finish"] : ["switch", "finish"]) {
      await retry(async () => {
        const run = await cachectl(["import", verb, "--endpoints", site.addresses.join()]);
        expect(run).toMatchObject({ code: 0 });
      }, 500);
    }
    const redis = new Redis(site.redisPort);
    const values = await redis.mget(...keys, "latest").finally(() => redis.disconnect());
    expect(values).toEqual([...keys, "value"]);
  },
};
