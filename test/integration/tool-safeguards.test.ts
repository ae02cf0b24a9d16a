// `cachectl` neither removes an only copy nor writes to an origin without being asked to.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { startTwoNodes, type TwoNodes } from "../support/two-nodes.js";

const folder = mkdtempSync(join(tmpdir(), "holdfast-tools-"));
const trace = join(folder, "trace");
const keys = Array.from({ length: 20 }, (_, at) => `key${at}`);
const bench = "bench --seconds 0.05 --concurrency 2";
const behind = "origin=read_through write_policy=write_behind";
let cluster: TwoNodes;

async function create(name: string, settings: string, stored = keys): Promise<void> {
  await cluster.run(`namespace create ${name} ${settings} max_bytes=1mb --wait`);
  await Promise.all(stored.map((key) => cluster.cache.namespace(name).set(key, "value")));
}

async function valuesIn(name: string): Promise<string[]> {
  const values = await cluster.cache.namespace(name).getMany(keys);
  return [...new Set(values.map((value) => (value ? Buffer.from(value).toString() : "absent")))];
}

beforeAll(async () => {
  writeFileSync(trace, keys.join("\n"));
  cluster = await startTwoNodes();
});
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

it("leaves no trace of a load without a namespace", async () => {
  const { admin } = cluster.cache;
  await Promise.all(keys.map((key) => cluster.cache.namespace("default").set(key, "value")));
  const configs = async () => (await admin.namespaces()).map(({ name, config }) => [name, config]);
  const before = await configs();
  for (const line of [
    `${bench} --keys 50`,
    `replay ${trace}`,
    `replay ${trace} --create --items 9`,
  ]) {
    expect(await cluster.run(line, { confirms: false })).toContain("using scratch namespace");
    expect(await configs()).toEqual(before);
    expect((await admin.namespaceStats({ name: "default" })).stats[0]?.items).toBe(keys.length);
  }
  expect(await valuesIn("default")).toEqual(["value"]);
  const large = await cluster.attempt(`replay ${trace} --create --items 100000`, {
    confirms: false,
  });
  expect([large.code, large.err]).toEqual([2, expect.stringContaining("may evict up to")]);
});

it.each([
  ["none", "eviction=none", "20 unevictable items."],
  ["volatile", "eviction=volatile-lru", "up to 20 unevictable items."],
  ["durable", "eviction=none durable=true", "20 durable items."],
  ["behind", behind, "20 unflushed changes"],
  ["was-behind", behind, "20 unflushed changes"],
])("asks before it empties a namespace of kind %s", async (name, settings, count) => {
  await create(name, settings);
  if (name === "was-behind") await cluster.run(`namespace set ${name} write_policy=cache --wait`);
  const replay = `replay ${trace} --create --write-origin -n`;
  for (const verb of ["namespace delete", "namespace flush", "invalidate --all -n", replay]) {
    const { code, err } = await cluster.attempt(`${verb} ${name}`, { confirms: false });
    expect([code, err]).toEqual([2, expect.stringContaining(`${name} has ${count}`)]);
    expect(await valuesIn(name)).toEqual(["value"]);
  }
  // Both a script and a user who agrees go ahead.
  await cluster.run(`namespace delete ${name}`, name === "none" ? {} : { confirms: true });
});

it("does not ask if nothing can be lost", async () => {
  await create("plain", "eviction=lru");
  await create("empty", "eviction=none", []);
  await create("flushed", behind, []);
  for (const name of ["plain", "empty", "flushed"]) {
    expect(await cluster.run(`namespace delete ${name}`, { confirms: false })).toContain("deleted");
  }
});

it("sends test data to an origin only with --write-origin", async () => {
  await create("through", "write_policy=write_through", []);
  await create("rows", behind, []);
  for (const name of ["through", "rows"]) {
    for (const verb of [bench, `replay ${trace}`, `replay ${trace} --create`]) {
      const { code, err } = await cluster.attempt(`${verb} -n ${name}`);
      expect([code, err]).toEqual([2, expect.stringContaining("--write-origin")]);
    }
  }
  await cluster.run(`${bench} --keys 3 -n rows --write-origin`);
  expect(await cluster.run("delete -n rows 42")).toContain("1 key from the origin database");
  const { stats } = await cluster.cache.admin.namespaceStats({ name: "rows", byShard: true });
  const [total, ...shards] = stats.map(({ unflushed = 0 }) => unflushed);
  expect([total, shards.reduce((sum, count) => sum + count)]).toEqual([4, 4]);
});
