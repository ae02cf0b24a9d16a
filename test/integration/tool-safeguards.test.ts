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
    `replay ${trace} --create --eviction none`,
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
  ["none", "eviction=none", "20 unevictable items"],
  ["volatile", "eviction=volatile-lru", "up to 20 unevictable items"],
  ["durable", "eviction=none durable=true", "20 durable items"],
  ["behind", behind, "20 unflushed database writes"],
  ["was-behind", behind, "20 unflushed database writes"],
])(
  "asks a user, and stops a script, before it empties a namespace of kind %s",
  async (name, settings, count) => {
    await create(name, settings);
    if (name === "was-behind") await cluster.run(`namespace set ${name} write_policy=cache --wait`);
    const replay = `replay ${trace} --create --write-origin -n`;
    const flushes = settings === behind ? [] : ["namespace flush", "invalidate --all -n", replay];
    for (const verb of ["namespace delete", ...flushes]) {
      const loss = expect.stringContaining(`${name} would discard ${count}`);
      const declined = await cluster.attempt(`${verb} ${name}`, { confirms: false });
      expect(declined).toMatchObject({ code: 2, err: loss });
      const scripted = await cluster.attempt(`${verb} ${name}`);
      expect(scripted).toMatchObject({ code: 1, err: loss });
      expect(scripted.err).toContain("add --yes [LOSS_NOT_ACCEPTED]");
    }
    // A flush spares unflushed writes, so it needs no acceptance.
    if (settings === behind) await cluster.run(`namespace flush ${name}`);
    expect(await valuesIn(name)).toEqual(["value"]);
    if (name === "none") await cluster.run(`namespace delete ${name} --yes`);
    else await cluster.run(`namespace delete ${name}`, { confirms: true });
  },
);

it("empties an unevictable namespace for write-behind only if that is accepted", async () => {
  await create("sessions", "eviction=none");
  const policy = join(folder, "policy.yaml");
  const settings = "max_bytes: 1mb, origin: read_through, write_policy: write_behind";
  writeFileSync(policy, `namespaces:\n  sessions: { eviction: none, ${settings} }\n`);
  const set = `namespace set sessions ${behind} --wait`;
  for (const line of [set, `${set} --dry-run`, `apply -f ${policy}`]) {
    const { code, err } = await cluster.attempt(line);
    expect([code, err]).toEqual([1, expect.stringMatching(/20 unevictable.*export rdb.*--yes/)]);
  }
  expect(await valuesIn("sessions")).toEqual(["value"]);
  await cluster.run(`apply -f ${policy} --wait`, { confirms: true });
  expect((await cluster.cache.admin.namespace("sessions")).config.writePolicy).toBe("write_behind");
});

it("stops a script whose likely mistake would cost unevictable items", async () => {
  await create("users", "eviction=none", ["namespace"]);
  for (const [line, advice] of [
    ["delete -n users namespace users", "add --yes"],
    ["namespace set users ttl_max=3600", "needs a unit"],
  ] as const) {
    expect(await cluster.attempt(line)).toMatchObject({
      code: 2,
      err: expect.stringContaining(advice),
    });
  }
  expect(await cluster.run("delete -n users namespace users --yes")).toContain("deleted 1");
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
