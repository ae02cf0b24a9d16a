// `cachectl import --follow` between a real Redis and a real node, while clients use both.
import { Cluster, type Redis } from "ioredis";
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { originServiceDefinition } from "../../../src/gen/services.js";
import { type CacheClient, connect, text } from "../../../src/sdk/index.js";
import { clusterAsRedis } from "../../../src/workers/importer/cluster-side.js";
import { clusterOf, Importer, listImports } from "../../../src/workers/importer/index.js";
import { clientName } from "../../../src/workers/importer/source-address.js";
import { OriginWorker } from "../../../src/workers/origin/index.js";
import { cachectl } from "../../cli/run-cachectl.js";
import { eventually } from "../../eventually.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";
import { freePort } from "../../support/port-block.js";
import { hasRedis7, RedisProcess } from "../../support/redis-server.js";
import { contentsOf, writeSamples } from "./sample-keys.js";

describe.skipIf(!hasRedis7())("a live import (needs redis-server 7 or newer)", () => {
  let node: RedisNode;
  let cache: CacheClient;
  let holdfast: Redis;
  /** The namespaces here evict, unlike their sources, so a cutover asks. */
  const run = (...args: string[]) =>
    cachectl(["import", ...args, "--endpoints", node.endpoint], { confirms: true });
  const cluster = () => clusterOf(cache);
  const follow = (url: string) => Importer.start({ url }, { ...cluster(), isExplicit: true });
  /** On a busy machine a phase change may be refused, since requests cannot wait for it. */
  const runPhase = (...args: string[]) =>
    eventually(async () => {
      const { code, err } = await run(...args);
      expect(code, err).toBe(0);
    });
  const status = async () => (await listImports(cache, "default"))[0]?.status;
  const untilCopied = () =>
    eventually(async () => expect(await status()).toMatchObject({ isComplete: true, pending: 0 }));

  beforeAll(async () => {
    node = await startRedisNode();
    cache = await connect({ endpoints: [node.endpoint] });
    holdfast = node.client({ protocol: 2 });
  });
  afterEach(async () => {
    await run("finish", "--force");
    await holdfast.flushall();
    for (const { name } of await cache.admin.namespaces()) {
      if (name.startsWith("db")) await cache.admin.deleteNamespace(name);
    }
  });
  afterAll(async () => {
    await cache.close();
    await node[Symbol.asyncDispose]();
  });

  it("finishes no database while another has not been cut over", async () => {
    await cache.admin.createNamespace("db1", { max_bytes: "auto" });
    for (const name of ["db1", "default"])
      await cache.admin.setNamespace(name, { import: "following" });
    await cache.admin.setNamespace("db1", { import: "switched" });
    expect((await run("finish")).err).toContain("default has not been cut over");
    expect((await cache.admin.namespace("db1")).config.import).toBe("switched");
  });

  it("makes each side's writes immediately visible to the other, and loses none", async () => {
    await using source = await RedisProcess.start();
    const redis = source.client({ protocol: 2 });
    await writeSamples(redis);
    await source.client({ db: 5 }).set("k", "five");
    await using _importer = await follow(source.url);
    await untilCopied();
    expect(await contentsOf(holdfast)).toEqual(await contentsOf(redis));
    for (let round = 0; round < 20; round++) {
      const [writer, reader] = round % 2 === 0 ? [redis, holdfast] : [holdfast, redis];
      await writer.set("k", round);
      expect(await reader.get("k")).toBe(`${round}`);
      await writer.del("k");
      expect(await reader.exists("k")).toBe(0);
      expect(await writer.incr("count")).toBe(round + 1);
    }
    await holdfast.eval("redis.call('HSET', KEYS[1] .. ':unnamed', 'a', 1)", 1, "{job}");
    expect(await node.client({ protocol: 3 }).hgetall("{job}:unnamed")).toEqual({ a: "1" });
    expect(await holdfast.scan(0, "COUNT", 1000, "TYPE", "zset")).toEqual([
      "0",
      expect.toSatisfy((keys: string[]) => keys.sort().join() === "zset:large,zset:small"),
    ]);
    await redis.del("list:small");
    await eventually(async () => expect((await status())?.compared).toBeGreaterThan(10));
    expect(await status()).toMatchObject({ different: 0, skipped: 0 });
    const before = await contentsOf(redis);
    await runPhase("switch", "--force");
    await source[Symbol.asyncDispose]();
    expect(await contentsOf(holdfast)).toEqual(before);
    expect(await node.client({ db: 5 }).get("k")).toBe("five");
    expect((await run("status")).out).toMatch(/is no longer read since 20\d\d-/);
  });

  it("loses no increment and serves no stale value during cutover and rollback", async () => {
    await using source = await RedisProcess.start();
    await using _importer = await follow(source.url);
    await untilCopied();
    const state = { isOver: false, counted: 0, unknown: 0 };
    const load = [0, 1, 2].map(async () => {
      const client = node.client();
      while (!state.isOver) {
        const count = await client.incr("count").catch(() => void state.unknown++);
        if (count === undefined) continue;
        state.counted++;
        expect(Number(await holdfast.get("count").catch(() => count))).toBeGreaterThanOrEqual(
          count,
        );
      }
    });
    const waiting = node.client().blpop("jobs", 0);
    for (const args of [["switch"], ["back"], ["switch"], ["back"]]) await runPhase(...args);
    state.isOver = true;
    await Promise.all(load);
    const redis = source.client();
    const count = Number(await redis.get("count"));
    expect(count).toBeGreaterThanOrEqual(Math.max(1, state.counted));
    expect(count).toBeLessThanOrEqual(state.counted + state.unknown);
    await redis.rpush("jobs", "only once");
    expect([await waiting, await redis.llen("jobs")]).toEqual([["jobs", "only once"], 0]);
  });

  it("rolls back every type, including deletes that no importer received", async () => {
    await using source = await RedisProcess.start();
    const redis = source.client({ protocol: 2, connectionName: clientName });
    await redis.multi().set("deleted", 1).setrange("huge", 9_000_000, "x").exec();
    const first = await follow(source.url);
    await untilCopied();
    expect((await run("switch", "--force")).err).toMatch(/"huge".*--allow-incomplete/);
    await runPhase("switch", "--allow-incomplete");
    await first.close();
    await holdfast.del("deleted");
    await writeSamples(holdfast);
    expect((await run("status")).out).toContain(
      "no importer is running, so the source server is falling behind",
    );
    await using other = await RedisProcess.start();
    await expect(follow(other.url)).rejects.toThrow(/is being imported from/);
    await using _second = await follow(source.url);
    await holdfast.pexpire("list:small", 3_600_000);
    const expected = await contentsOf(holdfast);
    await runPhase("back");
    expect(await redis.del("huge")).toBe(1);
    expect(await contentsOf(redis)).toEqual(expected);
  });

  it("serves SDK loads once, and discards a load superseded by a delete", async () => {
    await using source = await RedisProcess.start();
    const redis = source.client();
    await redis.set("warm", "from Redis", "EX", 100);
    await using _importer = await follow(source.url);
    await untilCopied();
    await using second = await connect({ endpoints: [node.endpoint] });
    const items = cache.namespace("default", { codec: text });
    const others = second.namespace("default", { codec: text });
    const warm = await items.lookup("warm");
    expect(warm).toMatchObject({ value: "from Redis", ttlMs: expect.toSatisfy((ms) => ms <= 1e5) });
    const ifVersion = warm.status === "HIT" ? warm.version : 0;
    expect((await items.set("warm", "changed", { ifVersion, keep: true })).stored).toBe(true);
    await expect(items.touch("warm")).rejects.toThrow("touch needs a TTL");
    expect(await redis.ttl("warm")).toBeGreaterThan(0);
    expect((await items.set("warm", "late", { ifVersion })).stored).toBe(false);
    expect((await items.set("warm", "late", { ifAbsent: true })).stored).toBe(false);
    expect([(await items.increment("n", 2)).value, await redis.incr("n")]).toEqual([2, 3]);
    let loads = 0;
    const load = async () => `load ${++loads}`;
    const values = await Promise.all([items, others].map((one) => one.getOrLoad("cold", load)));
    expect([values, await redis.get("cold")]).toEqual([["load 1", "load 1"], "load 1"]);
    await items.getOrLoad("raced", () => holdfast.del("raced").then(() => "outdated"));
    expect(await redis.get("raced")).toBeNull();
    await items.invalidateKeys(["cold"]);
    await items.touch("n", { ttl: "1h" });
    expect([await redis.get("cold"), await redis.ttl("n")]).toEqual([
      null,
      expect.closeTo(3600, -3),
    ]);
    await expect(items.set("k", "v", { tags: ["t"] })).rejects.toThrow(/until the cutover/);
    const keys: string[] = [];
    for await (const key of items.keys({ prefix: "wa" })) keys.push(String(key));
    expect(keys).toEqual(["warm"]);
    await runPhase("switch", "--force");
    expect(await items.get("warm")).toBe("changed");
  });

  it.each([2, 3] as const)(
    "relays the replies and messages of scripts in RESP%i",
    async (protocol) => {
      await using source = await RedisProcess.start();
      await using _importer = await follow(source.url);
      await untilCopied();
      const [relayed, direct] = [node.client({ protocol }), source.client({ protocol })];
      for (const script of [
        "-- nothing",
        "return false",
        "return 1.5, 2",
        "return {1, {KEYS[1], ARGV[1]}, nil, 3}",
        "return redis.status_reply('FINE')",
        "return redis.error_reply('MINE no')",
        "return redis.pcall('INCRBY', KEYS[1], 'x')",
        "return redis.call('INCRBY', KEYS[1], 'x')",
        "\nerror('second line')",
        "redis.setresp(3) return redis.call('HGETALL', KEYS[1])",
        "#!lua flags=no-writes\nreturn redis.pcall('SET', KEYS[1], 1)",
      ]) {
        const reply = (client: Redis) => client.eval(script, 1, "k", "a").catch(String);
        expect(await reply(relayed), script).toEqual(await reply(direct));
      }
      const messages: string[] = [];
      const subscriber = node.client().on("message", (_channel, one) => messages.push(one));
      await subscriber.subscribe("released");
      const publish = "redis.call('publish', 'released', tonumber(ARGV[1]) or ARGV[1])";
      const expected = ["1700000000000001", "long".repeat(1000)] as const;
      await relayed.eval(publish, 0, expected[0]);
      await relayed.multi().set("k", 1).eval(publish, 1, "k", expected[1]).exec();
      await eventually(() => expect(messages).toEqual(expected));
    },
  );

  it("refills a restarted source, applies flushes to it, and does not roll back to a full one", async () => {
    await using source = await RedisProcess.start();
    await using _importer = await follow(source.url);
    await runPhase("switch");
    const redis = source.client({ connectionName: clientName });
    for (const flush of [() => holdfast.flushdb(), () => cache.admin.flushNamespace("default")]) {
      await holdfast.set("flushed", 1);
      await eventually(async () => expect(await redis.get("flushed")).toBe("1"));
      await flush();
      await eventually(async () => expect(await redis.keys("*")).toEqual([]));
    }
    await eventually(async () => expect(await holdfast.get("flushed")).toBeNull());
    await holdfast.set("kept", 1);
    await eventually(async () => expect(await redis.get("kept")).toBe("1"));
    process.kill(source.pid, "SIGKILL");
    await source.restart();
    await eventually(async () => expect(await redis.get("kept")).toBe("1"));
    await redis.config("SET", "maxmemory", 1);
    await eventually(async () => expect((await run("back")).err).toMatch(/"kept": OOM/));
    await redis.config("SET", "maxmemory", 0);
    await runPhase("back");
    expect(await redis.get("kept")).toBe("1");
  });

  it("includes databases that either side first uses during the migration", async () => {
    await using source = await RedisProcess.start();
    await using _importer = await follow(source.url);
    await eventually(() => holdfast.set("k", 0));
    expect(await eventually(() => node.client({ db: 1 }).setnx("lock", "moved"))).toBe(1);
    const [first, second] = [source.client({ db: 1 }), source.client({ db: 2 })];
    expect(await first.setnx("lock", "direct")).toBe(0);
    await second.set("k", 2);
    // Clients that stay on the source may stop the copy to it.
    for (const client of [first, second]) client.disconnect();
    await runPhase("switch", "--force");
    expect(await node.client({ db: 2 }).get("k")).toBe("2");
    await node.client({ db: 3 }).set("k", 3);
    await runPhase("back");
    expect(await source.client({ db: 3 }).get("k")).toBe("3");
  });

  it("delivers the source's keyspace events, and none for copying", async () => {
    await using source = await RedisProcess.start({ flags: ["--notify-keyspace-events", "KA"] });
    await source.client().hset("session", "user", "ada");
    await holdfast.config("SET", "notify-keyspace-events", "KA");
    const events: string[] = [];
    const subscriber = node.client().on("message", (_channel, event) => events.push(event));
    await subscriber.subscribe("__keyspace@0__:session");
    await using _importer = await follow(source.url);
    await untilCopied();
    await holdfast.hincrby("session", "visits", 1);
    await holdfast.expire("session", 3600);
    await eventually(() => expect(events).toContain("expire"));
    await runPhase("switch", "--force");
    await holdfast.del("session");
    await eventually(() => expect(events).toEqual(["hincrby", "expire", "del"]));
    await holdfast.config("SET", "notify-keyspace-events", "");
  });

  it("grants load leases, whose fills replace nothing on the source", async () => {
    await using source = await RedisProcess.start();
    const redis = source.client();
    await using _importer = await follow(source.url);
    await untilCopied();
    const load = (key: string) => holdfast.call("HOLDFAST.LOAD", key) as Promise<string[]>;
    const [[, , first = ""], [, , second = ""]] = [await load("a"), await load("b")];
    expect(await load("a")).toEqual(["LOADING", null, null]);
    await redis.set("b", "written");
    expect(await holdfast.call("HOLDFAST.FILL", "a", first, "VALUE", "loaded")).toBe(1);
    expect(await holdfast.call("HOLDFAST.FILL", "b", second, "VALUE", "loaded")).toBe(0);
    expect(await redis.mget("a", "b")).toEqual(["loaded", "written"]);
  });

  it("aborts a transaction whose watched key was changed on the old server", async () => {
    await using source = await RedisProcess.start();
    await using _importer = await follow(source.url);
    await untilCopied();
    await holdfast.watch("stock");
    await source.client().set("stock", 1);
    expect(await holdfast.multi().set("stock", 2).exec()).toBeNull();
    await holdfast.watch("stock");
    expect(await holdfast.multi().incr("stock").exec()).toEqual([[null, 2]]);
  });

  it("refuses a cutover that would lose clients or keys, and a namespace in use", async () => {
    await using source = await RedisProcess.start();
    await holdfast.set("precious", 1);
    await expect(follow(source.url)).rejects.toThrow(/is not empty/);
    await holdfast.del("precious");
    await using _importer = await follow(`${source.url}/0`);
    await source
      .client({ connectionName: "sentinel-0a1b2c3d-pubsub" })
      .subscribe("__sentinel__:hello");
    // Another application, whose database is not migrated.
    source
      .client({ db: 7 })
      .blpop("jobs", 0)
      .catch(() => undefined);
    const redis = source.client();
    await redis.setrange("huge", 9_000_000, "x");
    redis.blpop("jobs", 0).catch(() => undefined);
    const expectRefusal = (cause: RegExp) =>
      eventually(async () => expect((await run("switch")).err).toMatch(cause));
    await expectRefusal(/using the source server directly: 127.0.0.1:\d+ \(blpop\)/);
    redis.disconnect();
    await expectRefusal(/1 keys cannot be copied, for example "huge"/);
    expect((await run("finish")).err).toContain("run cachectl import switch first");
    await holdfast.del("huge");
    for (const [script, cause] of [
      ["return redis.call('INCR', KEYS[1] .. ':count')", /calls INCR on a key in another slot/],
      [
        "return redis.call('MOVE', KEYS[1], 2)",
        /calls MOVE.*cachectl delete -n imports script:default/,
      ],
    ] as const) {
      await holdfast.eval(script, 1, "index");
      await expectRefusal(cause);
    }
    await cachectl(["delete", "-n", "imports", "script:default", "--endpoints", node.endpoint]);
    await runPhase("switch");
    await cache.admin.createNamespace("small", { max_bytes: "64kb" });
    const filler = source.client({ db: 1 });
    await filler.eval("for i = 1, 500 do redis.call('SET', i, string.rep('x', 500)) end", 0);
    filler.disconnect();
    await using _small = await Importer.start(
      { url: `${source.url}/1`, namespace: "small" },
      cluster(),
    );
    await eventually(async () => {
      expect((await run("switch", "-n", "small")).err).toMatch(/is missing \d+ of 500 keys/);
    });
  });

  it("copies what changed while its connections were broken, and follows a flush", async () => {
    await using source = await RedisProcess.start();
    const redis = source.client();
    await redis.mset("flushed", 1, "kept", 1);
    await using _importer = await follow(source.url);
    await untilCopied();
    await holdfast.flushdb();
    await redis.mset("deleted", 1, "changed", 1);
    await untilCopied();
    await redis
      .pipeline()
      .call("CLIENT", "KILL", "TYPE", "normal")
      .del("deleted")
      .set("changed", 2)
      .exec();
    expect(await holdfast.get("changed")).toBe("2");
    await runPhase("switch", "--force");
    expect([await holdfast.keys("*"), await holdfast.get("changed")]).toEqual([["changed"], "2"]);
  });

  it("follows a server with disabled admin commands, from an origin worker", async () => {
    const disabled = ["CLIENT", "CONFIG", "PSYNC", "SYNC", "CLUSTER", "ROLE", "DUMP", "DEBUG"];
    await using source = await RedisProcess.start({
      flags: disabled.flatMap((one) => ["--rename-command", one, ""]),
    });
    await cache.admin.setNamespace("default", { import: "none" });
    const options = { cache: node.endpoint, import: source.url };
    const first = await OriginWorker.start(options);
    await untilCopied();
    expect(first.status().imports).toMatchObject([{ deafness: expect.any(String) }]);
    await using _second = await OriginWorker.start(options);
    await first.close();
    await eventually(() => holdfast.set("passed on", 1));
    await untilCopied();
    await source.client().set("unheard", 1);
    expect((await run("switch")).err).toMatch(/cannot be listed.*--ignore-clients/);
    await runPhase("switch", "--ignore-clients");
    expect(await holdfast.mget("unheard", "passed on")).toEqual(["1", "1"]);
    await runPhase("finish");
    await using restarted = await Importer.start({ url: source.url }, cluster());
    await restarted.ended;
    expect((await cache.admin.namespace("default")).config.import).toBe("finished");
  });

  it("fences a replaced importer, and every importer after cutover", async () => {
    const { index: configVersion } = await cache.admin.setNamespace("default", {
      import: "following",
    });
    // The node serves only an importer that it has accepted as a worker.
    const { path, requestSerialize, responseDeserialize } = originServiceDefinition.work;
    const client = cache.dial(node.endpoint);
    const work = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    work.on("error", () => undefined);
    onTestFinished(() => {
      work.cancel();
      client.close();
    });
    const jobs = [{ kind: "import", name: "default" }];
    work.write({ worker: { name: "importer", relaysFor: { default: 2 }, jobs } });
    const [earlier, later] = [1, 2].map((term) =>
      clusterAsRedis(cluster(), { namespace: "default", configVersion, term }),
    );
    await earlier?.callAll("SET", "k", 1);
    await later?.callAll("SET", "k", 2);
    await expect(earlier?.callAll("SET", "k", 3)).rejects.toThrow(/another importer/);
    await cache.admin.setNamespace("default", { import: "switched" });
    await expect(later?.callAll("SET", "k", 4)).rejects.toThrow(/is not being copied/);
    expect(await holdfast.get("k")).toBe("2");
    for (const side of [earlier, later]) side?.close();
  });

  it("follows a Redis Cluster, even while a slot moves", async () => {
    const start = async () =>
      RedisProcess.start({
        flags: ["--cluster-enabled", "yes", "--cluster-port", `${await freePort()}`],
      });
    await using left = await start();
    await using right = await start();
    const [a, b] = [left.client(), right.client()];
    await a.call("CLUSTER", "ADDSLOTSRANGE", 0, 8191);
    await b.call("CLUSTER", "ADDSLOTSRANGE", 8192, 16_383);
    const [, busPort = ""] = /@(\d+)/.exec(String(await b.call("CLUSTER", "NODES"))) ?? [];
    await a.call("CLUSTER", "MEET", "127.0.0.1", right.port, busPort);
    for (const node of [a, b]) {
      await eventually(async () => expect(await node.cluster("INFO")).toContain("state:ok"), 100);
    }
    const redis = new Cluster([{ host: "127.0.0.1", port: left.port }]);
    const keys = Array.from({ length: 300 }, (_, at) => `key:${at}`);
    await Promise.all([...keys, "b"].map((key) => redis.set(key, key)));
    redis.disconnect();
    await using _importer = await follow(left.url);
    await untilCopied();
    const [from, to, slot] = [await a.cluster("MYID"), await b.cluster("MYID"), 3300];
    await b.call("CLUSTER", "SETSLOT", slot, "IMPORTING", from);
    await a.call("CLUSTER", "SETSLOT", slot, "MIGRATING", to);
    await a.call("MIGRATE", "127.0.0.1", right.port, "b", 0, 60_000);
    expect([await holdfast.append("b", "!"), (await holdfast.keys("*")).length]).toEqual([2, 301]);
    for (const node of [b, a]) await node.call("CLUSTER", "SETSLOT", slot, "NODE", to);
    expect(await holdfast.append("b", "?")).toBe(3);
    await runPhase("switch", "--force");
    expect(await holdfast.mget(...keys, "b")).toEqual([...keys, "b!?"]);
    await holdfast.set("b", "back");
    await holdfast.rpush("{b}large", ...Array.from({ length: 5000 }, (_, at) => at));
    await runPhase("back");
    expect([await b.get("b"), await b.llen("{b}large")]).toEqual(["back", 5000]);
  });
});
