// `cachectl export rdb` on a running node: real servers and our own import load what it writes.
import { execFile } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import { Reader } from "../../../src/base/binary.js";
import { Random } from "../../../src/base/random.js";
import { decodeStreamRecord } from "../../../src/core/replication/stream-record.js";
import { frameKinds } from "../../../src/driver/journal/segment-format.js";
import { cacheServiceDefinition } from "../../../src/gen/services.js";
import { supportedVersions } from "../../../src/model/cluster-version.js";
import { namespaceSlotOf } from "../../../src/model/one-slot.js";
import { slotOf } from "../../../src/model/slot.js";
import { connect } from "../../../src/sdk/index.js";
import { ShardExports } from "../../../src/service/admin/shard-exports.js";
import { build, programs } from "../../built-programs.js";
import { cachectl } from "../../cli/run-cachectl.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";
import { RedisProcess, redisPrograms } from "../../support/redis-server.js";
import { RandomWrites } from "./random-writes.js";
import { contentsOf, writeSamples } from "./sample-keys.js";

const folder = mkdtempSync(join(tmpdir(), "holdfast-export-"));
const file = join(folder, "dump.rdb");
const debugFlags = ["--enable-debug-command", "yes"];
const loadFlags = [...debugFlags, "--dir", folder, "--sanitize-dump-payload", "yes"];
const servers = redisPrograms().filter(({ major }) => major >= 8);
let node: RedisNode;

const attempt = (...args: string[]) =>
  cachectl([...args, "--endpoints", node.endpoint, "--timeout", "60s"]);
async function run(...args: string[]): Promise<string> {
  const { code, out, err } = await attempt(...args);
  expect(code, err + out).toBe(0);
  return out + err;
}

beforeAll(async () => {
  node = await startRedisNode();
});
beforeEach(() => node.client().flushall());
afterAll(async () => {
  await node[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

it.each(servers)("returns every type and random data to $name unchanged", async ({ program }) => {
  await using source = await RedisProcess.start({
    program,
    flags: [...debugFlags, "--save", "9999 1"],
  });
  const before = source.client({ protocol: 2 });
  await writeSamples(before);
  await before.pfadd("sketch", "a", "b");
  for (const length of [63, 64, 125, 126, 4095, 4096, 16_377, 16_378, 16_379]) {
    await before.xadd("stream:lengths", "*", "field", "x".repeat(length));
  }
  const random = new RandomWrites(new Random(1));
  const writes = [...random.large(), ...Array.from({ length: 2000 }, () => random.next()).flat()];
  await Promise.allSettled(writes.map(([name, ...args]) => before.call(name, ...args)));
  expect(await run("import", source.url)).toContain("these namespaces are not durable");
  await run("export", "rdb", file);
  expect(readFileSync(file).toString("latin1", 0, 9)).toBe("REDIS0011");
  await using target = await RedisProcess.start({ program, flags: loadFlags });
  const after = target.client({ protocol: 2 });
  const expected = await contentsOf(before);
  expect(await contentsOf(after)).toEqual(expected);
  expect(await after.call("DEBUG", "DIGEST")).toBe(await before.call("DEBUG", "DIGEST"));
  for (const key of ["stream", "stream:lengths"]) {
    expect(await after.xrevrange(key, "+", "-")).toEqual(await before.xrevrange(key, "+", "-"));
  }
  await node.client().flushall();
  await run("import", file);
  expect(await contentsOf(node.client({ protocol: 2 }))).toEqual(expected);
});

it.each([
  { flags: [], advice: "use --legacy-streams", backLength: [0x7f, 0xff] },
  { flags: ["--legacy-streams"], advice: "omit --legacy-streams", backLength: [0, 0xff, 0xff] },
])("warns of a stream field that servers encode differently: $advice", async (encoding) => {
  const [client, value] = [node.client(), "x".repeat(16_378)];
  await client.xadd("stream", "1-1", "field", value);
  expect(await run("export", "rdb", file, ...encoding.flags)).toContain(encoding.advice);
  const element = Buffer.concat([Buffer.from(value), Buffer.from(encoding.backLength)]);
  expect(readFileSync(file).includes(element)).toBe(true);
  await client.flushall();
  await run("import", file);
  expect(await client.xrange("stream", "-", "+")).toEqual([["1-1", ["field", value]]]);
});

it.each(servers)("writes field TTLs in the dialect of $name", async ({ program, name }) => {
  const client = node.client();
  const at = Date.now() + 3_600_000;
  await client.hset("", "lasts", 0, "first", 1, "second", 2);
  await client.call("HPEXPIREAT", "", at, "FIELDS", 1, "first");
  await client.call("HPEXPIREAT", "", at + 7, "FIELDS", 1, "second");
  const dialect = name.split(" ")[0] ?? "";
  expect(await run("export", "rdb", file, "--dialect", dialect)).toContain(`needs ${dialect}`);
  await using target = await RedisProcess.start({ program, flags: loadFlags });
  const times = target.client().call("HPEXPIRETIME", "", "FIELDS", 3, "lasts", "first", "second");
  expect(await times).toEqual([-1, at, at + 7]);
});

it.each(servers)("writes to a pipe what $name and an import load", async ({ program, name }) => {
  const client = node.client({ protocol: 2 });
  const at = Date.now() + 3_600_000;
  for (const key of "abcdefgh") await client.set(key, key.repeat(100_000));
  await client.hset("hash", "field", 1);
  const dialect = ["--dialect", name.split(" ")[0] ?? ""];
  build();
  for (const expiry of [-1, at]) {
    if (expiry > 0) await client.call("HPEXPIREAT", "hash", expiry, "FIELDS", 1, "field");
    const flags = ["--endpoints", node.endpoint, "--timeout", "60s", "--json"];
    const args = [
      programs.cachectl,
      "export",
      "rdb",
      "-",
      ...flags,
      ...(expiry > 0 ? dialect : []),
    ];
    const piped = await promisify(execFile)(process.execPath, args, { encoding: "buffer" });
    expect(`${piped.stderr}`).toContain(`"bytes":${piped.stdout.length},`);
    writeFileSync(file, piped.stdout);
    await using target = await RedisProcess.start({ program, flags: loadFlags });
    await client.flushall();
    await run("import", file);
    for (const one of [client, target.client()]) {
      for (const key of "abcdefgh") expect(await one.get(key)).toBe(key.repeat(100_000));
      // An import converts the time to a TTL, so it is not exact.
      const times = await one.call("HPEXPIRETIME", "hash", "FIELDS", 1, "field");
      expect(times).toEqual([expect.closeTo(expiry, -5)]);
    }
  }
});

it.each(["export rdb -", "cluster backup -"])("refuses a terminal for %s", async (line) => {
  const args = [...line.split(" "), "--endpoints", node.endpoint];
  const { code, out, err } = await cachectl(args, { isTerminal: true });
  expect([code, out, err]).toEqual([2, "", expect.stringContaining("is a terminal")]);
});

it("restores namespaces, tags and the absence of a TTL, but no rate limits", async () => {
  await run(
    "namespace",
    "create",
    "pages",
    "redis_db=2",
    "ttl_default=1h",
    "max_bytes=4mb",
    "--wait",
  );
  await run("namespace", "create", "limits", "max_bytes=1mb", "--wait");
  await using cache = await connect({ endpoints: [node.endpoint], timeoutMs: 60_000 });
  const pages = node.client({ db: 2 });
  await pages.call("HOLDFAST.SET", "home", "text", "TAGS", "product:7");
  await pages.persist("home");
  await pages.call("HOLDFAST.SET", "outdated", "text", "TAGS", "old");
  await run("invalidate", "-n", "pages", "--tag", "old");
  await cache.namespace("limits").limit("login", { max: 5, per: "1h" });
  const output = await run("export", "rdb", file, "-n", "pages", "-n", "limits");
  expect(output).toMatch(/KEYS\n1 +limits +0\n2 +pages +1\nlimits: left out 1 /);
  const { config } = await cache.admin.namespace("pages");
  await cache.admin.deleteNamespace("pages");
  await run("import", file);
  expect((await cache.admin.namespace("pages")).config).toEqual(config);
  expect([await pages.get("home"), await pages.ttl("home")]).toEqual(["text", -1]);
  await run("invalidate", "-n", "pages", "--tag", "product:7");
  expect(await pages.get("home")).toBeNull();
});

it("exports a consistent snapshot of a shard while transactions change it", async () => {
  await run("namespace", "create", "jobs", "--queue", "redis_db=3", "max_bytes=32mb", "--wait");
  const jobs = node.client({ db: 3 });
  const count = 3000;
  const all = Array.from({ length: count }, (_, at) => `${at}`.padEnd(1500));
  for (let at = 0; at < count; at += 500) await jobs.rpush("waiting", ...all.slice(at, at + 500));
  let isExporting = true;
  const writer = (async () => {
    for (let at = 0; isExporting && at < count; at++) {
      await jobs.multi().lmove("waiting", "done", "LEFT", "RIGHT").set(`result:${at}`, 1).exec();
    }
  })();
  await run("export", "rdb", file, "-n", "jobs").finally(() => {
    isExporting = false;
  });
  await writer;
  await jobs.flushdb();
  await run("import", file);
  const done = await jobs.lrange("done", 0, -1);
  expect([...done, ...(await jobs.lrange("waiting", 0, -1))]).toEqual(all);
  expect(await jobs.keys("result:*")).toHaveLength(done.length);
});

it("exports only the requested namespaces", async () => {
  await run(
    "namespace",
    "create",
    "private",
    "one_slot=true",
    "redis_db=4",
    "max_bytes=1mb",
    "--wait",
  );
  await node.client({ db: 4 }).multi().set("key", "confidential").get("key").exec();
  const driver = node.running.node;
  const slot = namespaceSlotOf(driver.state.namespaces.get("private")?.id ?? expect.unreachable());
  const bytesOf = (name: string): string => {
    const request = { slot, session: "", part: 0, clusterVersion: supportedVersions.newest };
    const { frames } = new ShardExports(driver).next({ ...request, namespaces: [name] });
    return Buffer.concat(frames.map(({ body }) => body)).toString("latin1");
  };
  expect(bytesOf("private")).toContain("confidential");
  expect(bytesOf("default")).not.toMatch(/confidential|private/);
});

it.each(Object.values(supportedVersions))("sends the formats of version %d", async (version) => {
  // The scan must take several parts, so that it is interleaved with records.
  for (let at = 0; at < 6; at++) await node.client().set(`{k}${at}`, "x".repeat(500_000));
  const key = Buffer.from("k");
  const exports = new ShardExports(node.running.node);
  const request = { slot: slotOf(key), clusterVersion: version, namespaces: ["default"] };
  const { session, frames } = exports.next({ ...request, session: "", part: 0 });
  const firstTablesFormat = 4;
  expect(frames[0]?.body[0]).toBe(firstTablesFormat + version - 1);
  await using cache = await connect({ endpoints: [node.endpoint] });
  const grpc = cache.dial(node.endpoint);
  const { path, requestSerialize, responseDeserialize } = cacheServiceDefinition.set;
  const set = { namespace: "default", key, clientId: `client-${version}`, requestSeq: 1 };
  await new Promise((done) =>
    grpc.makeUnaryRequest(path, requestSerialize, responseDeserialize, set, done),
  );
  grpc.close();
  const next = exports.next({ ...request, session, part: 1 }).frames;
  const { body } = next.find(({ kind }) => kind === frameKinds.records) ?? expect.unreachable();
  const fingerprints: unknown[] = [];
  for (const reader = new Reader(body); reader.offset < body.length; ) {
    const { record } = decodeStreamRecord(reader);
    if (record.kind === "set") fingerprints.push(record.dedupe?.outcome.fingerprint);
  }
  expect(fingerprints).toEqual([expect.any(Number)]);
});

it.each([
  [["-n", "absent"], 'namespace "absent" was not found'],
  [["--from-data", folder], "no usable checkpoint or journal"],
])("preserves an existing file when it fails with %j", async (args, message) => {
  writeFileSync(file, "earlier");
  expect((await attempt("export", "rdb", file, ...args)).err).toContain(message);
  expect([readdirSync(folder), readFileSync(file, "utf8")]).toEqual([["dump.rdb"], "earlier"]);
});
