// Link state on real clusters: registration, policies, renewals and gaps through Redis commands,
// and rotated credentials.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Redis } from "ioredis";
import { afterAll, beforeAll, expect, it } from "vitest";
import { type CacheClient, connect, text } from "../../../src/sdk/index.js";
import { linkSettings } from "../../../src/workers/link/link-options.js";
import { LinkWorker } from "../../../src/workers/link/link-worker.js";
import { cachectl } from "../../cli/run-cachectl.js";
import { eventually } from "../../eventually.js";
import { startSecureNode } from "../../security/secure-node.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";
import { freePort } from "../../support/port-block.js";

const noopLogger = { onInfo: () => undefined, onWarning: () => undefined };
const linkConfig = { link: "deletes", ttl_max: "1h", max_bytes: "4mb" };
const hourMs = 3_600_000;

let node: OneNode;
let cache: CacheClient;
let redis: Redis;

const run = (line: string, input = "") =>
  cachectl([...line.split(" "), "--timeout=60s", "--endpoints", node.address], { input });

beforeAll(async () => {
  const port = await freePort();
  node = await startOneNode({ flags: { "redis-proxy": `127.0.0.1:${port}` } });
  cache = await connect({ endpoints: [node.address], timeoutMs: 20_000 });
  await cache.admin.createNamespace("pages", { ...linkConfig, redis_db: 1, eviction: "lru" });
  await cache.admin.createNamespace("carts", {
    eviction: "volatile-lru",
    max_bytes: "16mb",
    redis_db: 2,
  });
  redis = new Redis({ port, host: "127.0.0.1" });
});

afterAll(async () => {
  redis.disconnect();
  await cache.close();
  await node[Symbol.asyncDispose]();
});

it("neither removes nor restores a link when an unchanged policy is applied", async () => {
  const { out: exported } = await run("export");
  const withLinks = (links: string) => exported.replace("cluster:\n", `$&  links: ${links}\n`);
  const [before, after] = [withLinks("none"), withLinks("us")];
  await node.call("AdminService.AddLinks", { names: ["us"] });
  expect((await run("apply -f - --force", before)).err).toContain("keeping us");
  expect((await cache.admin.cluster()).links).toEqual(["us"]);
  expect(await run("link remove us")).toMatchObject({ code: 0 });
  expect((await run("link remove us")).err).toContain('link "us" does not exist');
  await run("apply -f -", after.replace("links: us", "links: us,ap").replace(/^ +link: .*\n/m, ""));
  expect((await cache.admin.cluster()).links).toEqual(["ap"]);
  expect((await cache.admin.namespace("pages")).config).toMatchObject({ link: "deletes" });
  await cache.admin.removeLink("ap");
});

it("keeps items without a TTL in a gap, even if they get one later", async () => {
  await redis.select(2);
  const fields = Array.from({ length: 2000 }, (_, at) => [`field-${at}`, "value"]).flat();
  const carts = ["small", "large", "touched", "changed"];
  for (const key of carts) await redis.hset(key, ...(key === "small" ? ["a", "b"] : fields));
  await redis.set("page", "old", "EX", 600);
  await node.call("CacheService.Invalidate", {
    namespace: "carts",
    scope: "NAMESPACE",
    local: true,
    gap: true,
  });
  expect(await redis.get("page")).toBeNull();
  for (const key of ["small", "large"]) await redis.expire(key, 600);
  await cache.namespace("carts").touch("touched", { ttl: "10m" });
  await redis.multi().hset("changed", "a", "b").expire("changed", 600).exec();
  const sizes = carts.map(async (key) => (await redis.hkeys(key)).length);
  expect(await Promise.all(sizes)).toEqual([1, 2000, 2000, 2001]);
  await node.call("CacheService.Invalidate", {
    namespace: "carts",
    scope: "NAMESPACE",
    local: true,
    gap: true,
  });
  expect(await redis.exists(...carts)).toBe(0);
});

it.each([
  ["pages", "HARD"],
  ["pages", "SOFT"],
  ["carts", "HARD"],
])("keeps rate limits in %s through %s gaps, not flushes", async (namespace, mode) => {
  const items = cache.namespace(namespace);
  const remainingAfter = async (...gaps: boolean[]) => {
    await items.set("page", Buffer.from("old"), { ttl: "1m" });
    for (const gap of gaps) {
      await node.call("CacheService.Invalidate", {
        namespace,
        scope: "NAMESPACE",
        local: true,
        gap,
        mode,
      });
    }
    expect(await items.get("page")).toBeUndefined();
    return (await items.limit(mode, { max: 10, per: "30m" })).remaining;
  };
  expect(await remainingAfter(true)).toBe(9);
  expect(await remainingAfter(true, true)).toBe(8);
  expect(await remainingAfter(false, true)).toBe(9);
  expect(await remainingAfter(true, false)).toBe(9);
});

it("keeps a CONFIG SET value until a policy changes that setting", async () => {
  const { out: policy } = await run("export");
  const config = async () => (await cache.admin.namespace("pages")).config;
  await redis.select(1);
  await redis.config("SET", "notify-keyspace-events", "Ex", "maxmemory-policy", "volatile-lfu");
  const applied = await run("apply -f -", policy);
  expect(applied).toMatchObject({
    out: "no changes\n",
    err: expect.stringContaining("CONFIG SET"),
  });
  await run("apply -f -", policy.replace("eviction: lru", "eviction: lfu"));
  expect(await config()).toMatchObject({ eviction: "lfu", keyspaceEvents: "xE" });
  await run("apply -f -", policy);
  expect(await config()).toMatchObject({ eviction: "lru" });
});

it("limits every kind of renewal until a silent incoming link is removed", async () => {
  await redis.select(1);
  await node.call("InvalidationService.LinkHeartbeat", { cluster_id: "0123456789abcdef" });
  expect((await run("link status")).out).toMatch(/INCOMING.*\n01234567 /);
  await redis.set("k", "v");
  await eventually(async () => expect(await redis.pttl("k")).toBeLessThan(hourMs - 200));
  const script = "for i = 1, 300000 do end return redis.call('expire', KEYS[1], 3600)";
  for (const renew of [
    () => redis.expire("k", 3600),
    () => redis.getex("k", "EX", 3600),
    () => redis.persist("k"),
    () => redis.multi().expire("k", 3600).exec(),
    () => redis.eval(script, 1, "k"),
    () => cache.namespace("pages").touch("k", { ttl: "1h" }),
  ]) {
    await renew();
    expect(await redis.pttl("k")).toBeLessThan(hourMs - 190);
  }
  await cache.admin.removeLink("01234567");
  const results = await redis.multi().expire("k", 3600).pttl("k").exec();
  expect(results?.[1]?.[1]).toBeGreaterThan(hourMs - 190);
});

it("registers again in a rebuilt cluster, and replaces its link in the target", async () => {
  const flags = { listen: `127.0.0.1:${await freePort()}` };
  const pages = cache.namespace("pages", { codec: text });
  const expectLinked = async ({ running: { node: source } }: OneNode) => {
    const { clusterId, settings } = source.state;
    expect(settings.links).toBe("us");
    const caughtUpMs = { pages: expect.any(Number) };
    expect(await cache.admin.incomingLinks()).toMatchObject([{ clusterId, caughtUpMs }]);
  };
  await pages.set("k", "old");
  const lost = await startOneNode({ flags });
  const options = { cache: flags.listen, targets: { us: { cache: node.address } } };
  await using _worker = await LinkWorker.start(options, noopLogger);
  await eventually(() => expectLinked(lost));
  expect(await pages.get("k")).toBe("old");
  await lost[Symbol.asyncDispose]();
  await using rebuilt = await startOneNode({ flags });
  await eventually(() => expectLinked(rebuilt));
  expect(await pages.get("k")).toBeUndefined();
});

it("delivers with a rotated token or certificate after the old one is revoked", async () => {
  await using secure = await startSecureNode();
  const { authority } = secure;
  const { admin } = secure.admin;
  await admin.createNamespace("pages", linkConfig);
  await admin.users.create("eu", [{ role: "writer", namespaces: "pages" }]);
  const file = join(authority.folder, "eu.token");
  const issue = async () => {
    writeFileSync(file, `${(await admin.users.newToken("eu")).token}\r\n`);
    return authority.issue({ kind: "user", name: "eu" });
  };
  const target = { cache: secure.node.address, tls: { ca: authority.ca } };
  const targets = {
    token: { ...target, token_file: file },
    certificate: { ...target, tls: { ...target.tls, ...(await issue()) } },
  };
  await using _worker = await LinkWorker.start({ cache: node.address, targets }, noopLogger);
  const deliver = () => cache.namespace("pages").invalidateKeys(["k"], { wait: "all" });
  await deliver();
  await admin.users.revoke("eu", { tokens: "all", certificates: true });
  // A revocation also covers certificates issued within the same second.
  await new Promise((done) => setTimeout(done, 1010 - (Date.now() % 1000)));
  await issue();
  expect(Object.keys((await deliver()).regionsMs ?? {})).toEqual(
    expect.arrayContaining(Object.keys(targets)),
  );
  const check = (fields: object) => () => linkSettings({ ...target, targets, ...fields });
  expect(check({ token_file: `${file}.absent` })).toThrow("token_file cannot be read: ENOENT");
  expect(check({ token_file: authority.ca })).toThrow("does not contain a Holdfast token");
  expect(check({ token_file: file, token: "x" })).toThrow("cannot be combined with token");
});
