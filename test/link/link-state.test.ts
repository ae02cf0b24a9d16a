// What real clusters keep about their links: registration, policies, renewals and gaps through
// Redis commands, and rotated credentials.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Redis } from "ioredis";
import { afterAll, beforeAll, expect, it } from "vitest";
import { linkSettings } from "../../src/link/link-options.js";
import { LinkWorker } from "../../src/link/link-worker.js";
import { type CacheClient, connect, text } from "../../src/sdk/index.js";
import { cachectl } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { startSecureNode } from "../security/secure-node.js";
import { type OneNode, startOneNode } from "../server/one-node.js";
import { freePort } from "../support/port-block.js";

const quiet = { onInfo: () => undefined, onWarning: () => undefined };
const linked = { link: "deletes", ttl_max: "1h", max_bytes: "4mb" };

let node: OneNode;
let cache: CacheClient;
let redis: Redis;

const run = (line: string, input = "") =>
  cachectl([...line.split(" "), "--timeout=60s", "--endpoints", node.address], { input });

beforeAll(async () => {
  const port = await freePort();
  node = await startOneNode({ flags: { "redis-proxy": `127.0.0.1:${port}` } });
  cache = await connect({ endpoints: [node.address], timeoutMs: 20_000 });
  await cache.admin.createNamespace("pages", { ...linked, redis_db: 1, eviction: "lru" });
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
  const { out: before } = await run("export");
  await node.call("AdminService.AddLinks", { names: ["us"] });
  expect((await run("apply -f - --force", before)).err).toContain("keeping us");
  expect((await cache.admin.cluster()).links).toEqual(["us"]);
  const { out: after } = await run("export");
  expect(await run("link remove us")).toMatchObject({ code: 0 });
  expect((await run("link remove us")).err).toContain('link "us" does not exist');
  await run("apply -f -", after.replace("links: us", "links: us,ap").replace(/^ +link: .*\n/m, ""));
  expect((await cache.admin.cluster()).links).toEqual(["ap"]);
  expect((await cache.admin.namespace("pages")).config).toMatchObject({ link: "deletes" });
  await cache.admin.removeLink("ap");
});

it("spares items without a TTL in a gap, even if they get one later", async () => {
  await redis.select(2);
  const fields = Array.from({ length: 2000 }, (_, at) => [`field-${at}`, "value"]).flat();
  const carts = ["small", "large", "touched", "changed"];
  for (const key of carts) await redis.hset(key, ...(key === "small" ? ["a", "b"] : fields));
  await redis.set("page", "old", "EX", 600);
  await node.call("CacheService.Invalidate", { namespace: "carts", local: true, gap: true });
  expect(await redis.get("page")).toBeNull();
  for (const key of ["small", "large"]) await cache.namespace("carts").touch(key, { ttl: "10m" });
  await cache.namespace("carts").touch("touched", { ttl: "10m" });
  await redis.multi().hset("changed", "a", "b").expire("changed", 600).exec();
  const sizes = carts.map(async (key) => (await redis.hkeys(key)).length);
  expect(await Promise.all(sizes)).toEqual([1, 2000, 2000, 2001]);
  await node.call("CacheService.Invalidate", { namespace: "carts", local: true, gap: true });
  expect(await redis.exists(...carts)).toBe(0);
});

it("registers again in a rebuilt cluster, and replaces its link in the target", async () => {
  const flags = { listen: `127.0.0.1:${await freePort()}` };
  const pages = cache.namespace("pages", { codec: text });
  const isLinked = async ({ running: { node: source } }: OneNode) => {
    const { clusterId, settings } = source.state;
    expect(settings.links).toBe("us");
    const caughtUpMs = { pages: expect.any(Number) };
    expect(await cache.admin.incomingLinks()).toMatchObject([{ clusterId, caughtUpMs }]);
  };
  await pages.set("k", "old");
  const lost = await startOneNode({ flags });
  const options = { cache: flags.listen, targets: { us: { cache: node.address } } };
  await using _worker = await LinkWorker.start(options, quiet);
  await eventually(() => isLinked(lost));
  expect(await pages.get("k")).toBe("old");
  await lost[Symbol.asyncDispose]();
  await using rebuilt = await startOneNode({ flags });
  await eventually(() => isLinked(rebuilt));
  expect(await pages.get("k")).toBeUndefined();
});

it("delivers with a rotated token or certificate after the old one is revoked", async () => {
  await using secure = await startSecureNode();
  const { authority } = secure;
  const { admin } = secure.admin;
  await admin.createNamespace("pages", linked);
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
  await using _worker = await LinkWorker.start({ cache: node.address, targets }, quiet);
  const deliver = () => cache.namespace("pages").invalidateKeys(["k"], { wait: "all" });
  await deliver();
  await admin.users.revoke("eu", { tokens: "all", certificates: true });
  // A revocation covers the certificates of its whole second.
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
