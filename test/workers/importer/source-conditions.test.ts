// Live migrations from a source that evicts less than its target, is full, fails over or is slow.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, createConnection, createServer } from "node:net";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { type CacheClient, connect, text } from "../../../src/sdk/index.js";
import { clusterAsRedis } from "../../../src/workers/importer/cluster-side.js";
import { Unreachable } from "../../../src/workers/importer/connection.js";
import { ImportStateStore } from "../../../src/workers/importer/import-state-store.js";
import {
  changeImportPhase,
  clusterOf,
  Importer,
  listImports,
} from "../../../src/workers/importer/index.js";
import { writeKey } from "../../../src/workers/importer/key-writer.js";
import { RelayedItems } from "../../../src/workers/importer/relayed-items.js";
import { evictionWarning } from "../../../src/workers/importer/source-eviction.js";
import { Verification } from "../../../src/workers/importer/verification.js";
import { cachectl, type TerminalOptions } from "../../cli/run-cachectl.js";
import { eventually } from "../../eventually.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";
import { freePort } from "../../support/port-block.js";
import { hasRedis7, RedisProcess } from "../../support/redis-server.js";

describe.skipIf(!hasRedis7())("a live import (needs redis-server 7 or newer)", () => {
  let node: RedisNode;
  let cache: CacheClient;
  const run = (line: string, terminal?: TerminalOptions) =>
    cachectl([...line.split(" "), "--endpoints", node.endpoint], terminal);
  const phase = async () => (await cache.admin.namespace("default")).config.import;
  const cutOver = "import switch --force --max-pause 1m";
  const evictingCutOver = `${cutOver} --allow-eviction`;

  async function follow(url: string): Promise<Importer> {
    const importer = await Importer.start({ url }, { ...clusterOf(cache), isExplicit: true });
    await eventually(async () =>
      expect((await listImports(cache))[0]?.status?.isComplete).toBe(true),
    );
    return importer;
  }

  beforeAll(async () => {
    node = await startRedisNode();
    cache = await connect({ endpoints: [node.endpoint] });
  });
  afterEach(async () => {
    vi.restoreAllMocks();
    await run("import finish --force");
    await run("namespace set default eviction=adaptive --yes");
    await node.client().flushall();
  });
  afterAll(async () => {
    await cache.close();
    await node[Symbol.asyncDispose]();
  });

  it.each([
    ["noeviction", "none", "none"],
    ["volatile-lru", "volatile-lru", undefined],
    ["volatile-lfu", "volatile-lfu", undefined],
    ["volatile-ttl", "volatile-lru", undefined],
    ["allkeys-lru", undefined, undefined],
    [undefined, undefined, undefined],
  ])("advises a matching policy for %s", async (policy, forAdaptive, forVolatile) => {
    const view = await cache.admin.namespace("default");
    const advice = (["adaptive", "volatile-lru", "none"] as const).map((eviction) => {
      const warning = evictionWarning({ ...view, config: { ...view.config, eviction } }, policy);
      return warning?.replace(/.*eviction=(.*)`$/, "$1");
    });
    expect(advice).toEqual([forAdaptive, forVolatile, undefined]);
  });

  it("warns of evictions until the advice is followed, and needs consent for a cutover", async () => {
    await using source = await RedisProcess.start({ flags: ["--rename-command", "CONFIG", ""] });
    const advice = "namespace set default eviction=none";
    const warned = { code: 0, err: expect.stringContaining(advice) };
    await source.client().multi().set("account", 1).set("page", 1, "EX", 1000).exec();
    expect(await run(`import ${source.url}`)).toMatchObject(warned);
    await node.client().flushall();
    await using _importer = await follow(source.url);
    expect(await run("import status")).toMatchObject(warned);
    expect((await run(cutOver, { confirms: false })).err).toContain("never evicts keys");
    expect(await phase()).toBe("following");
    expect(await run(cutOver)).toMatchObject({
      code: 1,
      err: expect.stringContaining("--allow-eviction"),
    });
    expect(await phase()).toBe("following");
    expect(await run(evictingCutOver)).toMatchObject({ code: 0 });
    expect(await run("import status")).toMatchObject(warned);
    expect(await run(advice)).toMatchObject({ code: 0 });
    expect(await run("import status")).toMatchObject({ code: 0, err: "" });
  });

  it.each([
    ["all keys expire", ["SET", "k", "v", "EX", "1000"]],
    ["INFO is denied", ["ACL", "SETUSER", "default", "-info"]],
  ] as const)("needs consent for evictions even if %s", async (_, [name, ...args]) => {
    await using source = await RedisProcess.start();
    await source
      .client()
      .multi()
      .set("k", "v")
      .call(name, ...args)
      .exec();
    await using _importer = await follow(source.url);
    await eventually(async () =>
      expect((await run(cutOver)).err).toMatch(/eviction=none.*--allow-eviction/),
    );
    // The importer decides, whatever the version of cachectl.
    const request = { turn: "switch", isForced: true } as const;
    await expect(changeImportPhase(cache, "default", request)).rejects.toThrow("--allow-eviction");
    expect(await run(evictingCutOver)).toMatchObject({ code: 0 });
  });

  it.each([
    ["READONLY", ["REPLICAOF", "127.0.0.1", "0"]],
    ["OOM", ["CONFIG", "SET", "maxmemory", "1"]],
    ["NOREPLICAS", ["CONFIG", "SET", "min-replicas-to-write", "1"]],
  ] as const)("reports a source that refuses writes with %s", async (code, [name, ...args]) => {
    await using source = await RedisProcess.start();
    await using _importer = await follow(source.url);
    await source.client().call(name, ...args);
    await eventually(async () => {
      await expect(cache.namespace("default").set("k", "v")).rejects.toThrow(code);
      const { out } = await run("import status");
      expect(out).toContain(`refuses writes: ${code}`);
      expect(out).not.toContain("ready for");
    });
  });

  it.each([2, 3] as const)("pops and reads from a full source in RESP%d", async (protocol) => {
    await using source = await RedisProcess.start();
    await using _importer = await follow(source.url);
    const redis = source.client({ protocol });
    const commands = [
      ...["BLPOP {q}none {q}list 1", "BRPOP {q}list 1", "BLMPOP 1 1 {q}list LEFT COUNT 2"],
      ...["BZPOPMIN {q}none {q}set 1", "BZPOPMAX {q}set 1", "BZMPOP 1 1 {q}set MIN"],
      ...["BRPOP {q}none 0.01", "BZPOPMIN {q}none 0.01", "BLPOP {q}set 1"],
      "XREAD BLOCK 10 STREAMS block 0",
      "XREADGROUP GROUP block streams BLOCK 10 STREAMS block >",
      "XREADGROUP GROUP block streams BLOCK 10 STREAMS block >",
    ];
    const replies: unknown[][] = [];
    for (const client of [redis, node.client({ protocol })]) {
      await redis.config("SET", "maxmemory", 0);
      await redis.flushall();
      await redis.set("item", "value");
      await redis.rpush("{q}list", "a", "b", "c", "");
      await redis.zadd("{q}set", 1, "a", 2, "b", 3, "c", 4.5, "d");
      await redis.xadd("block", "1-1", "job", "a");
      await redis.xgroup("CREATE", "block", "block", 0);
      await redis.config("SET", "maxmemory", 1);
      const seen = [];
      for (const [name = "", ...args] of commands.map((line) => line.split(" "))) {
        seen.push(await client.call(name, ...args).catch((error: Error) => error.message));
      }
      replies.push(seen);
    }
    expect(replies[0]?.[0]).toEqual(["{q}list", "a"]);
    expect(replies[1]).toEqual(replies[0]);
    expect(await cache.namespace("default", { codec: text }).get("item")).toBe("value");
  });

  it.each(["WATCH", "ifVersion"])("recovers %s after the source fails over", async (kind) => {
    await using primary = await RedisProcess.start();
    await using replica = await primary.startReplica(await freePort());
    // Like a host name, this affects only new connections.
    let current = primary;
    const address = createServer((client) => {
      const server = createConnection(current.port, "127.0.0.1");
      client.on("error", () => server.destroy()).pipe(server);
      server.on("error", () => client.destroy()).pipe(client);
    }).listen(0, "127.0.0.1");
    onTestFinished(() => void address.close());
    await once(address, "listening");
    const keys = ["a", "b", "c", "d", "e", "f"];
    const redis = primary.client();
    await redis.mset(keys.flatMap((key) => [key, "v"]));
    await redis.wait(1, 60_000);
    await using _importer = await follow(
      `redis://127.0.0.1:${(address.address() as AddressInfo).port}`,
    );
    const items = cache.namespace("default", { codec: text });
    const write = async (key: string): Promise<boolean> => {
      if (kind === "ifVersion") {
        const found = await items.lookup(key);
        const ifVersion = found.status === "HIT" ? found.version : 0;
        return (await items.set(key, "v", { ifVersion })).stored;
      }
      const client = node.client();
      await client.watch(key);
      return (await client.multi().set(key, "v").exec())?.[0]?.[1] === "OK";
    };
    // Concurrent writes leave several connections in the pool.
    expect(await Promise.all(keys.map(write))).not.toContain(false);
    await replica.client().replicaof("NO", "ONE");
    await redis.replicaof("127.0.0.1", replica.port);
    current = replica;
    await eventually(async () => expect(await redis.info()).toContain("master_link_status:up"));
    await write("a").catch(() => undefined);
    for (const key of keys) expect(await write(key)).toBe(true);
    // The check for clients must also move to the new primary.
    await eventually(async () =>
      expect((await listImports(cache))[0]?.status?.oldClients).not.toBeNull(),
    );
  });

  it("does not repeat an increment whose reply was lost, even in another term", async () => {
    await using source = await RedisProcess.start();
    await using _importer = await follow(source.url);
    const { execute } = RelayedItems.prototype;
    const spy = vi.spyOn(RelayedItems.prototype, "execute");
    spy.mockImplementationOnce(async function (this: RelayedItems, request) {
      // Without its identity, the importer forgets it as a successor would.
      await execute.call(this, { ...request, identity: undefined } as typeof request);
      throw new Unreachable("connection closed by the importer", true);
    });
    const counting = cache.namespace("default").increment("n");
    await expect(counting).rejects.toMatchObject({ code: "INDETERMINATE" });
    expect(await source.client().get("n")).toBe("1");
  });

  it("holds requests for at most --max-pause, or until the command is cancelled", async () => {
    await using source = await RedisProcess.start();
    await using _importer = await follow(source.url);
    await run("namespace set default eviction=none");
    const [client, store] = [node.client(), new ImportStateStore(cache)];
    for (const turn of ["switch", "back"] as const) {
      const before = await phase();
      const confirm = vi.spyOn(Verification.prototype, "confirm");
      confirm.mockReturnValue(new Promise(() => undefined));
      const { err } = await run(`import ${turn} --max-pause 200ms`);
      expect(err).toMatch(/took over 0\.2 s.*--max-pause/);
      confirm.mockClear();
      await eventually(async () => {
        await store.setPhaseRequest("default", {
          id: turn,
          turn,
          isForced: false,
          maxPauseMs: 1e9,
        });
        expect(confirm).toHaveBeenCalled();
      });
      await store.setPhaseRequest("default", undefined);
      await eventually(async () => expect(await client.set("k", turn)).toBe("OK"));
      expect(await phase()).toBe(before);
      confirm.mockImplementation(() => new Promise((done) => setTimeout(done, 3200)));
      expect(await run(`import ${turn} --max-pause 1m`)).toMatchObject({ code: 0 });
      expect(await client.get("k")).toBe(turn);
    }
  });

  it("leaves none of its own keys in an export, but those of an application", async () => {
    await using source = await RedisProcess.start();
    await using _importer = await follow(source.url);
    const client = node.client();
    await client.eval("redis.call('get', 'a') redis.call('get', 'b')", 0);
    await run(`${evictingCutOver} --ignore-scripts`);
    await client.flushdb();
    await run("import finish");
    const request = { id: "1", turn: "switch", isForced: false } as const;
    await new ImportStateStore(cache).setPhaseRequest("default", request);
    await new ImportStateStore(cache).requestResume("default", "1");
    await cache.namespace("imports", { codec: text }).set("status:17", "uploaded");
    const file = join(source.folder, "export.rdb");
    async function* parts() {
      for (let part = 0; part < 3; part++) yield ["RPUSH", "x".repeat(2 ** 20)] as const;
      expect(await client.keys("*import:*")).toHaveLength(1);
      expect(JSON.parse((await run(`export rdb ${file} --json`)).out).namespaces).toMatchObject([
        { name: "default", keys: 0 },
        { name: "imports", keys: 1 },
      ]);
    }
    const header = { namespace: "default", term: 0, configVersion: 0 };
    const target = clusterAsRedis(clusterOf(cache), header);
    onTestFinished(() => target.close());
    await writeKey(
      target,
      Buffer.from("list"),
      { expiresAt: undefined, parts: parts() },
      "replace",
    );
    expect(readFileSync(file, "latin1")).toContain("status:17");
  });
});
