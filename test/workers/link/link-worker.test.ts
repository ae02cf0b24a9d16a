// The link between two real nodes: which requests of which protocol reach the target, the waits,
// and the worker's restarts. The simulator covers faults (`npm run chaos -- --scenario linked`).
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type CacheClient, connect, type NamespaceClient, text } from "../../../src/sdk/index.js";
import type { LinkWorkerOptions } from "../../../src/workers/link/link-options.js";
import { LinkWorker } from "../../../src/workers/link/link-worker.js";
import { eventually } from "../../eventually.js";
import { startSecureNode } from "../../security/secure-node.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";
import { freePort } from "../../support/port-block.js";

const folder = mkdtempSync(join(tmpdir(), "holdfast-link-"));
const noopLogger = { onInfo: () => undefined, onWarning: () => undefined };
const modes = ["deletes", "writes", "one-slot", "net-deletes"] as const;
type Mode = (typeof modes)[number];

let nodes: OneNode[];
let eu: CacheClient;
let us: CacheClient;
let redisPort: number;
let options: LinkWorkerOptions;
let worker: LinkWorker;

const itemsOf = (cache: CacheClient, name: string) => cache.namespace(name, { codec: text });
const settle = () => itemsOf(eu, "deletes").invalidateKeys(["settle"], { wait: "all" });

async function untilIdle(one: LinkWorker): Promise<void> {
  await eventually(() => {
    const idle = { pending: 0, following: { shards: 8 } };
    expect(one.status()).toMatchObject(one.status().length > 1 ? [idle, idle] : [idle]);
  });
}

/** Restarts the worker, which also reloads the target's namespaces. */
async function restartWorker(): Promise<void> {
  await worker.close();
  worker = await LinkWorker.start(options, noopLogger);
}

beforeAll(async () => {
  redisPort = await freePort();
  const source = await startOneNode({ flags: { "redis-proxy": `127.0.0.1:${redisPort}` } });
  const target = await startOneNode();
  nodes = [source, target];
  eu = await connect({ endpoints: [source.address], timeoutMs: 20_000 });
  us = await connect({ endpoints: [target.address], timeoutMs: 20_000 });
  await us.admin.createNamespace("shifts-the-ids", { max_bytes: "1mb" });
  for (const { admin } of [eu, us]) {
    await eventually(async () => expect((await admin.cluster()).version).toBeGreaterThan(3));
    for (const [at, name] of modes.entries()) {
      const link = name === "one-slot" ? "deletes" : name;
      const config = { ttl_max: "1h", ttl_grace: "1m", max_bytes: "4mb", redis_db: at + 1 };
      await admin.createNamespace(name, { link, one_slot: name === "one-slot", ...config });
    }
  }
  const targets = { us: { cache: target.address } };
  options = { cache: source.address, state: join(folder, "eu.json"), targets };
  worker = await LinkWorker.start(options, noopLogger);
  await untilIdle(worker);
});

afterAll(async () => {
  await Promise.all([worker.close(), eu.close(), us.close()]);
  for (const node of nodes) await node[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

type Source = { readonly items: NamespaceClient<string>; readonly redis: Redis; name: Mode };
type Action = (source: Source) => Promise<unknown>;

async function http(name: Mode, command: string): Promise<void> {
  const response = await fetch(
    `http://${nodes[0]?.httpAddress}/db/${modes.indexOf(name) + 1}/${command}`,
    { headers: { Authorization: "Bearer none" } },
  );
  expect(await response.json()).toHaveProperty("result");
}

const deletes: Record<string, Action> = {
  delete: ({ items }) => items.delete("k"),
  invalidateKeys: ({ items }) => items.invalidateKeys(["k"]),
  invalidateTags: ({ items }) => items.invalidateTags(["t"]),
  invalidateAll: ({ items }) => items.invalidateAll(),
  "namespace flush": ({ name }) => eu.admin.flushNamespace(name),
  DEL: ({ redis }) => redis.del("k"),
  "UNLINK of several": ({ redis }) => redis.unlink("a", "k", "b"),
  GETDEL: ({ redis }) => redis.getdel("k"),
  "EXPIRE 0": ({ redis }) => redis.expire("k", 0),
  "SET with a past expiry": ({ redis }) => redis.set("k", "v", "PXAT", 1),
  FLUSHDB: ({ redis }) => redis.flushdb(),
  "a pipeline": ({ redis }) => redis.pipeline().get("k").del("k").get("k").exec(),
  "a transaction": ({ redis }) => redis.multi().get("k").del("k").exec(),
  "a pipeline that sets the key again": ({ redis }) =>
    redis.pipeline().del("k").rpush("k", "v").exec(),
  "a transaction that ends with a delete": ({ redis }) =>
    redis.multi().del("k").rpush("k", "v").del("k").exec(),
  "a script": ({ redis }) => redis.eval("return redis.call('del', KEYS[1])", 1, "k"),
  "a long script": ({ redis }) =>
    redis.eval("for i = 1, 300000 do end return redis.call('del', KEYS[1])", 1, "k"),
  "DEL over HTTP": ({ name }) => http(name, "del/k"),
};

const refills: Record<string, Action> = {
  "a transaction": ({ redis }) => redis.multi().del("k").set("other", "v").rpush("k", "v").exec(),
  "a script": ({ redis }) =>
    redis.eval("redis.call('del', KEYS[1]) redis.call('set', KEYS[1], 1)", 1, "k"),
};

function commands(...lines: string[]): Record<string, Action> {
  const entries = lines.map((line): [string, Action] => {
    const [name = "", ...args] = line.split(" ");
    return [line, ({ redis }) => redis.call(name, ...args)];
  });
  return Object.fromEntries(entries);
}

const writes: Record<string, Action> = {
  ...commands(
    "SINTERSTORE k {k}absent",
    "ZREMRANGEBYSCORE k 0 1",
    "LTRIM k 0 1",
    "LPUSHX k v",
    "SMOVE {k}absent k member",
    "GETEX k PXAT 1",
    "HEXPIRE k 0 FIELDS 1 field",
    "HGETEX k PXAT 1 FIELDS 1 field",
  ),
  set: ({ items }) => items.set("k", "v"),
  increment: ({ items }) => items.increment("k"),
  SET: ({ redis }) => redis.set("k", "v"),
  MSET: ({ redis }) => redis.mset("k", "v", "other", "v"),
  INCR: ({ redis }) => redis.incr("k"),
  HSET: ({ redis }) => redis.hset("k", "field", "v"),
  HDEL: ({ redis }) => redis.hdel("k", "field"),
  SREM: ({ redis }) => redis.srem("k", "member"),
  "ZREM in a pipeline": ({ redis }) => redis.pipeline().zrem("k", "member").zcard("k").exec(),
  "LREM in a transaction": ({ redis }) => redis.multi().lrem("k", 0, "element").exec(),
  "HDEL in a long script": ({ redis }) =>
    redis.eval("for i = 1, 300000 do end return redis.call('hdel', KEYS[1], 'field')", 1, "k"),
  "SET in a transaction": ({ redis }) => redis.multi().set("k", "v").exec(),
  "SET in a script": ({ redis }) => redis.eval("return redis.call('set', KEYS[1], 1)", 1, "k"),
  "SET over HTTP": ({ name }) => http(name, "set/k/v"),
};

const local: Record<string, Action> = {
  ...commands("EXPIRE k 60", "GETEX k EX 60", "SET k v XX", "BLPOP k 0.01"),
  ...commands("HEXPIRE k 60 FIELDS 1 field", "HGETEX k EX 60 FIELDS 1 field"),
  getOrLoad: ({ items }) => items.getOrLoad("k", () => "v"),
  "polling an empty list": ({ redis }) => redis.lpop("k"),
  "a rate limit": ({ items }) => items.limit("k", { max: 5, per: "1m" }),
  "a load and EXPIRE": ({ items, redis }) =>
    items.getOrLoad("k", () => "v").then(() => redis.expire("k", 100)),
  "a local invalidation of a key": ({ items }) => items.invalidateKeys(["k"], { local: true }),
  "a local invalidation of a tag": ({ items }) => items.invalidateTags(["t"], { local: true }),
};

describe.each(modes)("a namespace with link %s", (name) => {
  /** The actions that remove the target's value, although the source has none. */
  async function forwardedActions(actions: Record<string, Action>): Promise<string[]> {
    const [items, remote] = [itemsOf(eu, name), itemsOf(us, name)];
    const redis = new Redis({ port: redisPort, host: "127.0.0.1", db: modes.indexOf(name) + 1 });
    const seen: string[] = [];
    for (const [what, act] of Object.entries(actions)) {
      await items.invalidateKeys(["k"], { local: true });
      await remote.getOrLoad("k", () => "old", { tags: ["t"] });
      await act({ items, redis, name });
      // A receipt covers everything earlier in the same shards.
      await items.invalidateTags(["unused"], { wait: "all" });
      if ((await remote.get("k")) === undefined) seen.push(what);
    }
    redis.disconnect();
    return seen;
  }

  it("forwards every kind of delete", async () => {
    expect(await forwardedActions(deletes)).toEqual(Object.keys(deletes));
  });

  it("forwards the delete of a recreated key, except with link=net-deletes", async () => {
    expect(await forwardedActions(refills)).toEqual(
      name === "net-deletes" ? [] : Object.keys(refills),
    );
  });

  it("forwards writes only with link=writes, and never loads", async () => {
    const expected = name === "writes" ? Object.keys(writes) : [];
    expect(await forwardedActions({ ...writes, ...local })).toEqual(expected);
  });
});

it("repeats a write that has left no key without removing the next write, unlike a delete", async () => {
  await worker.close();
  worker = await LinkWorker.start({ ...options, delay: "1s" }, noopLogger);
  const redis = new Redis(redisPort, "127.0.0.1", { db: modes.indexOf("writes") + 1 });
  const longPop = "for i = 1, 3000000 do end return redis.call('lpop', KEYS[1])";
  const removals: Record<string, (key: string) => Promise<unknown>> = {
    absent: (key) => redis.hdel(key, "field"),
    trimmed: (key) => redis.zremrangebyscore(key, 0, 1),
    popped: (key) => redis.rpush(key, 1).then(() => redis.lpop(key)),
    long: (key) => redis.rpush(key, 1).then(() => redis.eval(longPop, 1, key)),
    deleted: (key) => redis.del(key),
    expired: (key) => redis.rpush(key, 1).then(() => redis.expire(key, 0)),
    both: (key) => redis.multi().del(key).rpush(key, 1).lpop(key).exec(),
  };
  try {
    await untilIdle(worker);
    for (const [key, remove] of Object.entries(removals)) {
      await remove(`own:${key}`);
      await redis.set(`own:${key}`, "next");
    }
    await itemsOf(eu, "writes").invalidateKeys(["settle"], { wait: "region" });
    await untilIdle(worker);
    const kept = await redis.keys("own:*");
    expect(kept.toSorted()).toEqual(["own:absent", "own:long", "own:popped", "own:trimmed"]);
  } finally {
    redis.disconnect();
    await worker.close();
    await eu.admin.removeLink("self");
    worker = await LinkWorker.start(options, noopLogger);
  }
});

it("keeps a soft invalidation soft, and binary keys intact", async () => {
  const key = Uint8Array.of(0xff, 0, 0xc3);
  const remote = itemsOf(us, "deletes");
  await remote.set(key, "old", { ttl: "10m" });
  const receipt = await itemsOf(eu, "deletes").invalidateKeys([key], { soft: true, wait: "all" });
  expect(Object.keys(receipt.regionsMs ?? {})).toContain("us");
  expect(await remote.get(key)).toBeUndefined();
  expect(await remote.getOrLoad(key, () => "new")).toBe("old");
});

it("fails a wait for all while the worker is down, and resumes without a flush", async () => {
  const [items, remote] = [itemsOf(eu, "deletes"), itemsOf(us, "deletes")];
  await settle();
  await remote.set("changed", "old");
  await remote.set("unchanged", "old");
  await worker.close();
  await items.invalidateKeys(["changed"], { wait: "region" });
  const waiting = items.invalidateKeys(["changed"], { wait: "all", timeoutMs: 500 });
  await expect(waiting).rejects.toMatchObject({ outcome: "indeterminate" });
  worker = await LinkWorker.start(options, noopLogger);
  await items.invalidateTags(["unused"], { wait: "all" });
  expect([await remote.get("changed"), await remote.get("unchanged")]).toEqual([undefined, "old"]);
  await eventually(async () => {
    expect(await eu.admin.links()).toMatchObject([{ name: "us", isConnected: true, error: null }]);
  });
  const metrics = await fetch(`http://${nodes[0]?.httpAddress}/metrics`);
  expect(await metrics.text()).toContain('holdfast_link_lag_seconds{link="us"}');
});

it("never invalidates a namespace that holds the only copy in the target", async () => {
  await eu.admin.createNamespace("carts", { link: "deletes", ttl_max: "1h", max_bytes: "1mb" });
  await us.admin.createNamespace("carts", { eviction: "none", max_bytes: "1mb" });
  await itemsOf(us, "carts").set("k", "v");
  await restartWorker();
  await itemsOf(eu, "carts").delete("k");
  await eventually(async () => {
    expect((await eu.admin.links())[0]?.error).toContain("carts has eviction=none");
  });
  expect(await itemsOf(us, "carts").get("k")).toBe("v");
  await us.admin.deleteNamespace("carts", { acceptLoss: true });
  await untilIdle(worker);
});

it("confirms other namespaces while the target rejects one, and delivers that one later", async () => {
  await eu.admin.createNamespace("drafts", { link: "deletes", ttl_max: "1h", max_bytes: "1mb" });
  await us.admin.createNamespace("drafts", { eviction: "none", max_bytes: "1mb" });
  const [items, remote] = [itemsOf(eu, "drafts"), itemsOf(us, "drafts")];
  await remote.set("k", "old");
  await restartWorker();
  const waiting = items.invalidateKeys(["k"], { wait: "all", timeoutMs: 1500 });
  await expect(waiting).rejects.toMatchObject({ outcome: "indeterminate" });
  await items.delete("k");
  await itemsOf(eu, "deletes").invalidateTags(["unused"], { wait: "all" });
  expect(worker.status()).toMatchObject([{ error: expect.stringContaining("drafts has") }]);
  expect(await remote.get("k")).toBe("old");

  await restartWorker();
  await us.admin.setNamespace("drafts", { eviction: "lru" }, { acceptLoss: true });
  await items.invalidateTags(["unused"], { wait: "all" });
  expect(await remote.get("k")).toBeUndefined();
  expect(worker.status()).toMatchObject([{ error: undefined }]);
});

it("refuses settings and merges that would endanger other regions", async () => {
  const create = (config: object) => eu.admin.createNamespace("x", { link: "deletes", ...config });
  await expect(create({})).rejects.toThrow("needs a ttl_max");
  await expect(create({ ttl_max: "1h", eviction: "none" })).rejects.toThrow("eviction=none");
  await expect(eu.admin.mergeShards({ shard: 0, other: 1 })).rejects.toThrow(
    "while a namespace is linked",
  );
});

it("needs only the role invalidator in secured clusters", async () => {
  await using secure = await startSecureNode();
  const { admin } = secure.admin;
  await eventually(() => admin.setNamespace("default", { link: "deletes", ttl_max: "1h" }));
  await using target = await startSecureNode();
  await target.admin.admin.setNamespace("default", { link: "deletes", ttl_max: "1h" });
  await target.admin.admin.users.create("link", [{ role: "invalidator", namespaces: "default" }]);
  const { token } = await target.admin.admin.users.newToken("link");
  const targets = { us: { cache: target.node.address, tls: { ca: target.authority.ca }, token } };
  const start = async (role: "reader" | "invalidator", onWarning = noopLogger.onWarning) => {
    const name = `${role}-${(await admin.users.list()).length}`;
    await admin.users.create(name, [{ role, namespaces: "*" }]);
    const tls = {
      ca: secure.authority.ca,
      ...(await secure.authority.issue({ kind: "user", name })),
    };
    const overrides = { cache: secure.node.address, tls, state: join(folder, "secure.json") };
    return LinkWorker.start({ ...options, ...overrides, targets }, { ...noopLogger, onWarning });
  };
  await expect(start("reader")).rejects.toThrow("role invalidator on *");
  await (await start("invalidator")).close();
  const warnings: unknown[] = [];
  const reader = await start("reader", (...warning: unknown[]) => void warnings.push(warning));
  await eventually(() => expect(JSON.stringify(warnings)).toContain("role invalidator on *"));
  await reader.close();
  await using linking = await start("invalidator");
  await untilIdle(linking);
  await itemsOf(target.admin, "default").set("k", "old");
  await itemsOf(secure.admin, "default").invalidateKeys(["k"], { wait: "all" });
  expect(await itemsOf(target.admin, "default").get("k")).toBeUndefined();
  await eventually(async () =>
    expect(await target.admin.admin.incomingLinks()).toMatchObject([{ isConnected: true }]),
  );
});
