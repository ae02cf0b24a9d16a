// Restoring Holdfast's own exports: what is omitted, what conflicts, and what is selected.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import session from "express-session";
import type { Redis } from "ioredis";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { sessionStore } from "../../../src/adapters/session.js";
import { Random } from "../../../src/base/random.js";
import { limits } from "../../../src/model/limits.js";
import { text } from "../../../src/sdk/index.js";
import { clusterOf, type DatabaseReport, importFile } from "../../../src/workers/importer/index.js";
import { queueContents, readQueue } from "../../compat/durable-items.js";
import { eventually } from "../../eventually.js";
import { RedisProcess, redisPrograms } from "../../support/redis-server.js";
import { startTwoNodes, type TwoNodes } from "../../support/two-nodes.js";
import { RandomWrites } from "./random-writes.js";
import { contentsOf } from "./sample-keys.js";

const folder = mkdtempSync(join(tmpdir(), "holdfast-restore-"));
const file = join(folder, "dump.rdb");
const behind = "origin=read_through write_policy=write_behind";
const servers = redisPrograms().filter(({ major }) => major >= 8);
let cluster: TwoNodes;

const run = (line: string) => cluster.run(line);
const itemsOf = (name: string) => cluster.cache.namespace(name, { codec: text });
const create = (name: string, settings: string) =>
  run(`namespace create ${name} ${settings} max_bytes=4mb --wait`);

/** Restores the file as if this much time had passed. */
async function restoreAfter(ms: number, options: Parameters<typeof importFile>[1] = {}) {
  const warnings: string[] = [];
  const deps: Parameters<typeof importFile>[2] = {
    ...clusterOf(cluster.cache),
    existing: options.includeOrigins ? "replace" : "check",
    onWarning: (warning) => warnings.push(warning),
    onBegin: () => () => undefined,
  };
  const reports = await importFile(file, options, deps, () => Date.now() + ms);
  return { reports, warnings };
}

async function reportsOf(flags: string): Promise<DatabaseReport[]> {
  return JSON.parse((await cluster.attempt(`import ${file} ${flags} --json`)).out);
}

beforeAll(async () => {
  cluster = await startTwoNodes();
});
afterEach(async () => {
  for (const { name } of await cluster.cache.admin.namespaces()) {
    await run(`namespace ${name === "default" ? "flush" : "delete"} ${name} --wait --yes`);
  }
});
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

const all = ["plain", "expiring", "tagged", "loaded"];
const hour = 3_600_000;

it.each([
  ["eviction=lru", ["plain", "expiring"]],
  ["eviction=lru trusted_outage=30m", []],
  ["eviction=lru trusted_outage=2h", all],
  ["eviction=lru trusted_outage=none", all],
  ["eviction=volatile-lru trusted_outage=30m", ["plain"]],
  ["eviction=none", ["plain", "expiring", "tagged"]],
  ["eviction=volatile-lru", ["plain", "expiring", "tagged"]],
  ["eviction=none durable=true one_slot=true trusted_outage=30m", ["plain", "expiring"]],
])("with %s, an export of an hour ago restores %j", async (settings, expected) => {
  await create("items", settings);
  const items = itemsOf("items");
  await items.set("plain", "plain");
  await items.set("expiring", "expiring", { ttl: "10h" });
  await items.set("tagged", "tagged", { tags: ["tag"] });
  await items.getOrLoad("loaded", () => "loaded");
  await items.set("outdated", "outdated");
  await items.invalidateKeys(["outdated"], { soft: true });
  const present = async () => (await items.getMany([...all, "outdated"])).filter(Boolean);
  // The second round exports restored items, which must not have lost their marks.
  for (let round = 0; round < 2; round++) {
    await run(`export rdb ${file} -n items`);
    await run("namespace flush items --yes");
    const { reports, warnings } = await restoreAfter(hour);
    expect(await present()).toEqual(expected);
    expect(reports).toMatchObject([{ omitted: { stale: all.length - expected.length } }]);
    const isWarned = expected.length > 0 && expected !== all;
    const others = warnings.filter((warning) => !warning.includes("deleted since the export"));
    expect(others).toEqual(isWarned ? [expect.stringMatching(/items are \w+ old/)] : []);
    await restoreAfter(hour, { includeStale: true });
    expect(await present()).toEqual(all);
  }
});

it("restores a loaded counter that has been incremented since", async () => {
  await create("items", "eviction=lru");
  await itemsOf("items").getOrLoad("views", () => "0");
  await itemsOf("items").increment("views");
  await run(`export rdb ${file} -n items`);
  await run("namespace flush items --yes");
  await restoreAfter(hour);
  expect(await itemsOf("items").get("views")).toBe("1");
});

it("restores a session that a slow request saved after it had expired", async () => {
  await create("items", "eviction=none");
  const store = sessionStore(session, cluster.cache, { namespace: "items" });
  const save = promisify(store.set.bind(store));
  await save("id", { cookie: { originalMaxAge: 10 * hour } });
  const data = await promisify(store.get.bind(store))("id");
  await itemsOf("items").touch("sess:id", { ttl: 1 });
  await eventually(async () => expect(await itemsOf("items").get("sess:id")).toBeUndefined());
  await save("id", data ?? expect.unreachable());
  await run(`export rdb ${file} -n items`);
  await itemsOf("items").delete("sess:id");
  await restoreAfter(hour);
  expect(await itemsOf("items").get("sess:id")).toContain("cookie");
});

it("restores tagged strings after a change to write-behind, and reports collections", async () => {
  await create("items", "eviction=none redis_db=2");
  await itemsOf("items").set("cart", "books", { tags: ["user:1"] });
  await cluster.first.client({ db: 2 }).hset("hash", "field", "value");
  await run(`export rdb ${file} -n items`);
  const change = `namespace set items ${behind} --wait`;
  expect((await cluster.attempt(change)).err).toContain("but no collections");
  await run(`${change} --yes`);
  const { reports } = await restoreAfter(hour, { includeOrigins: true });
  expect(reports).toMatchObject([{ copied: 1, skipped: 1 }]);
  expect(await itemsOf("items").get("cart")).toBe("books");
});

it("treats an export of release 0.5.0 as old", async () => {
  const released = join(import.meta.dirname, "../../compat/5f0366c/export.rdb");
  expect(await run(`import ${released}`)).toMatch(/default: omitted 1 key older.*unknown age/s);
  expect(await readQueue(cluster.first.proxy)).toEqual(queueContents);
  expect(await itemsOf("default").getMany(["plain", "tagged"])).toEqual(["value", undefined]);
  await run(`import ${released} --include-stale`);
  expect(await itemsOf("default").get("tagged")).toBe("value");
});

it("overrides a default TTL for restored keys, but not for existing ones", async () => {
  await run("namespace create items redis_db=2 max_bytes=48mb --wait");
  const redis = cluster.first.client({ db: 2 });
  await redis.set("largest", Buffer.alloc(limits.valueBytesMax));
  await redis.mset("", "empty key", "existing", "old");
  await redis.rpush("list", "a");
  await run(`export rdb ${file} -n items`);
  await redis.flushdb();
  await run("namespace set items ttl_default=1h --wait");
  await redis.set("existing", "new");
  await run(`import ${file}`);
  const ttls = await Promise.all(["largest", "", "list", "existing"].map((key) => redis.ttl(key)));
  expect(ttls.map((ttl) => Math.min(ttl, 1))).toEqual([-1, -1, -1, 1]);
  expect(await redis.keys("*")).toHaveLength(4);
});

it("restores single namespaces of a full export", async () => {
  for (const name of ["a", "b", "c"]) {
    await create(name, "eviction=none");
    await itemsOf(name).set("key", name);
  }
  await run(`export rdb ${file}`);
  await run("namespace delete a --wait --yes");
  expect(await reportsOf("-n a")).toMatchObject([{ namespace: "a", copied: 1 }]);
  expect(await reportsOf("-n b -n c")).toMatchObject([{ kept: 1 }, { kept: 1 }]);
  await create("other", "eviction=none");
  expect((await cluster.attempt(`import ${file} -n other`)).err).toMatch(/b \(2\).*--databases/);
  await run(`import ${file} -n other --databases 2`);
  expect(await itemsOf("other").get("key")).toBe("b");
  await run(`export rdb ${file} -n c`);
  expect(await run(`import ${file} -n other --replace`)).toContain("keys of c into other");
  // A namespace that was empty does not get the keys of the only one that was not.
  for (const name of ["a", "b", "other", "default"]) await run(`namespace flush ${name} --yes`);
  await run(`export rdb ${file}`);
  expect(await reportsOf("-n a")).toMatchObject([{ namespace: "a", copied: 0 }]);
});

describe("a target with an origin", () => {
  const statsOf = async (name: string) =>
    (await cluster.cache.admin.namespaceStats({ name })).stats[0];

  async function exportBacklog(): Promise<void> {
    await create("rows", "eviction=lru");
    await itemsOf("rows").set("clean", "1");
    await run(`namespace set rows ${behind} --wait`);
    await itemsOf("rows").set("changed", "2");
    await itemsOf("rows").delete("deleted");
    expect(await run(`export rdb ${file} -n rows`)).toContain("includes 2 unflushed changes");
    await run("namespace delete rows --wait --yes");
  }

  it.each(["origin=read_through", "write_policy=write_through", behind, "import=following"])(
    "is omitted with %s",
    async (settings) => {
      await itemsOf("default").set("key", "old row");
      await run(`export rdb ${file}`);
      await create("rows", settings);
      const output = await run(`import ${file} -n rows --replace --include-stale`);
      expect(output).toContain("rows: omitted 1 key, since it has an origin");
      expect(await statsOf("rows")).toMatchObject({ items: 0, unflushed: 0 });
    },
  );

  it("has its unflushed changes reported, and the sets repeated on request", async () => {
    await exportBacklog();
    expect(await run(`import ${file}`)).toMatch(/unflushed set: "changed"\n.*delete: "deleted"/);
    expect(await statsOf("rows")).toMatchObject({ items: 0 });
    await restoreAfter(hour, { includeOrigins: true });
    expect(await statsOf("rows")).toMatchObject({ items: 1, unflushed: 1 });
    expect(await itemsOf("rows").get("changed")).toBe("2");
  });

  it.each(servers)("gets the keys of a file from $name, with a warning", async ({ program }) => {
    await exportBacklog();
    await using server = await RedisProcess.start({ program, flags: ["--dir", folder] });
    const redis = server.client({ db: 1 });
    expect(await redis.mget("changed", "deleted")).toEqual(["2", null]);
    await redis.del("clean");
    await redis.save();
    await create("rows", behind);
    expect(await run(`import ${file} -n rows --replace`)).toContain("values are written to it");
    expect(await statsOf("rows")).toMatchObject({ unflushed: 1 });
  });
});

describe("a queue", () => {
  async function createQueue(): Promise<Redis> {
    await run("namespace create jobs --queue redis_db=3 max_bytes=16mb --wait");
    return cluster.first.client({ db: 3, protocol: 2 });
  }

  it("conflicts with any change of a key, before anything is imported", async () => {
    const jobs = await createQueue();
    const call = (line: string) => jobs.call(...(line.split(" ") as [string, ...string[]]));
    const contents = ["SET id 1", "RPUSH list a b", "HSET hash a 1", "SADD set a", "ZADD zset 1 a"];
    contents.push(
      "XADD log 1-1 a 1",
      "XGROUP CREATE log g 0",
      "XREADGROUP GROUP g c STREAMS log >",
    );
    for (const line of contents) await call(line);
    await itemsOf("default").set("other", "value");
    await run(`export rdb ${file}`);
    for (const change of [
      ...["INCR id", "LMOVE list list LEFT RIGHT", "HSET hash a 2", "SADD set b", "ZADD zset 2 a"],
      ...["XADD log 2-1 a 1", "XACK log g 1-1", "XGROUP CREATE log h 0", "SET set a"],
    ]) {
      await run(`import ${file} --replace`);
      await itemsOf("default").delete("other");
      await call(change);
      const { code, err } = await cluster.attempt(`import ${file}`);
      expect([code, err], change).toEqual([1, expect.stringMatching(/has key .*No keys were/)]);
      expect(await itemsOf("default").get("other")).toBeUndefined();
    }
    expect(await reportsOf("--keep-existing")).toMatchObject([{ copied: 1 }, { kept: 6 }]);
  });

  it("conflicts with a producer that starts during the import", async () => {
    const jobs = await createQueue();
    const keys = Array.from({ length: 300 }, (_, at) => `list${at}`);
    await Promise.all(keys.map((key) => jobs.rpush(key, "old")));
    await run(`export rdb ${file}`);
    await jobs.flushdb();
    // The write races with the second batch, and precedes the third.
    let producer: Promise<unknown> | undefined;
    const produce = (): void => {
      producer ??= jobs.mset(keys.flatMap((key) => [key, "new"]));
    };
    const hooks = { onBegin: () => produce, onWarning: () => undefined };
    const work = importFile(file, {}, { ...clusterOf(cluster.cache), existing: "check", ...hooks });
    await expect(work).rejects.toThrow(/during the import.*--keep-existing/);
    await producer;
  });

  it("is completed by repeating an interrupted import", async () => {
    const jobs = await createQueue();
    const random = new RandomWrites(new Random(2));
    const writes = [...random.large(), ...Array.from({ length: 500 }, () => random.next()).flat()];
    await Promise.allSettled(writes.map(([name, ...args]) => jobs.call(name, ...args)));
    await run(`export rdb ${file}`);
    await jobs.flushdb();
    await run(`import ${file}`);
    const [expected, keys] = [await contentsOf(jobs), (await jobs.keys("*")).sort()];
    for (const half of [0, 1]) {
      const copied = await jobs.del(keys.filter((_, at) => at % 2 === half));
      expect(await reportsOf("-n jobs")).toMatchObject([{ copied, kept: keys.length - copied }]);
      expect(await contentsOf(jobs)).toEqual(expected);
    }
  });
});
