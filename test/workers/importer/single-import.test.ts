// `cachectl import` without --follow, from real servers and the files that they write.
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { RdbFile } from "../../../src/workers/importer/rdb-file.js";
import { cachectl, cachectlJson } from "../../cli/run-cachectl.js";
import { eventually } from "../../eventually.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";
import { documentedAcl } from "../../support/documented-users.js";
import { freePort } from "../../support/port-block.js";
import { hasRedis7, RedisProcess, redisPrograms } from "../../support/redis-server.js";
import { contentsOf, writeSamples } from "./sample-keys.js";
import { SourceNodes } from "./source-nodes.js";

describe.skipIf(!hasRedis7())("a one-time import (needs redis-server 7 or newer)", () => {
  let node: RedisNode;
  const args = (...more: string[]) => ["import", ...more, "--endpoints", node.endpoint];
  const run = (...more: string[]) => cachectl(args(...more));
  const saveRdb = async (server: RedisProcess): Promise<string> => {
    await server.client({ protocol: 2 }).save();
    return join(server.folder, "dump.rdb");
  };
  beforeAll(async () => {
    node = await startRedisNode();
  });
  beforeEach(() => node.client().flushall());
  afterAll(() => node[Symbol.asyncDispose]());

  it.each(redisPrograms())(
    "copies every type from $name, and from its file",
    async ({ program }) => {
      // With this policy, a file records each key's idle time.
      await using server = await RedisProcess.start({
        flags: ["--maxmemory-policy", "allkeys-lru"],
        program,
      });
      const client = server.client({ protocol: 2 });
      await writeSamples(client);
      await server.client({ db: 3, protocol: 2 }).set("elsewhere", "three");
      const expected = await contentsOf(client);
      for (const source of [server.url, await saveRdb(server)]) {
        const { code, json } = await cachectlJson(args(source));
        const copied = Object.keys(expected).length;
        expect(json).toMatchObject([
          { database: 0, namespace: "default", copied, skippedKeys: [] },
          { database: 3, namespace: "db3", copied: 1 },
        ]);
        expect(code).toBe(0);
        expect(await contentsOf(node.client({ protocol: 2 }))).toEqual(expected);
        expect(await node.client({ db: 3 }).get("elsewhere")).toBe("three");
        await node.client().flushall();
      }
    },
  );

  it.each(redisPrograms().filter(({ major }) => major >= 8))(
    "reads hash field TTLs from a file of $name",
    async ({ program }) => {
      await using server = await RedisProcess.start({ program });
      const client = server.client();
      // A long value forces the hash table encoding.
      for (const [key, value] of [
        ["packed", "short"],
        ["table", "long".repeat(100)],
      ] as const) {
        await client.hset(key, "lasts", value, "hour", 1, "day", 2);
        await client.call("HEXPIRE", key, 3600, "FIELDS", 1, "hour");
        await client.call("HEXPIRE", key, 86_400, "FIELDS", 1, "day");
      }
      using file = await RdbFile.open(await saveRdb(server));
      const read = Array.from(file.keys(), ({ parts }) => {
        const [fields = [], ...ttls] = [...parts];
        const hours = ttls.map(([, ms, , , field]) => `${field} ${Math.round(Number(ms) / 36e5)}`);
        return [fields.length, ...hours.sort()];
      });
      expect(read).toEqual([0, 1].map(() => [7, "day 24", "hour 1"]));
    },
  );

  it("reads zipmaps and the hashes of Redis 7.4 release candidates from a gzip file", async () => {
    await using files = await RedisProcess.start();
    const time = Buffer.alloc(8);
    time.writeBigUInt64BE(BigInt(Date.now() + 3_600_000));
    const [big, little] = [time.toString("latin1"), time.reverse().toString("latin1")];
    const string = (text: string) =>
      String.fromCharCode(0x40 | (text.length >> 8), text.length & 0xff) + text;
    const long = "x".repeat(300);
    const zipmap = `\x02\x01a\x01\x021..\x01b\xfe\x2c\x01\0\0\0${long}\xff`;
    const fields = `\x81a\x02\x811\x02\xf4${little}\x09\x81b\x02\x812\x02\0\x01`;
    const listpack = `\x1f\0\0\0\x06\0${fields}\xff`;
    const values = [
      `\x09\x06zipmap${string(zipmap)}`,
      `\x16\x05table\x02\x81${big}\x01a\x011\0\x01b\x012`,
      `\x17\x06packed${string(listpack)}`,
    ];
    const file = join(files.folder, "backup.gz");
    writeFileSync(
      file,
      gzipSync(Buffer.from(`REDIS0012${values.join("")}\xff${"\0".repeat(8)}`, "latin1")),
    );
    expect(await run(file)).toMatchObject({ code: 0 });
    const holdfast = node.client();
    expect(await holdfast.hgetall("zipmap")).toEqual({ a: "1", b: long });
    for (const key of ["table", "packed"]) {
      expect(await holdfast.hgetall(key)).toEqual({ a: "1", b: "2" });
      expect(await holdfast.call("HTTL", key, "FIELDS", 2, "a", "b")).toEqual([
        expect.closeTo(3600, -3),
        -1,
      ]);
    }
  });

  it("imports the base file of an AOF only with --allow-incomplete", async () => {
    await using server = await RedisProcess.start({ flags: ["--appendonly", "yes"] });
    const redis = server.client();
    await redis.set("in-base", "1");
    await redis.bgrewriteaof();
    const folder = join(server.folder, "appendonlydir");
    await eventually(() => expect(readdirSync(folder)).not.toContain("appendonly.aof.1.base.rdb"));
    await redis.set("later", "2");
    const base = readdirSync(folder).find((name) => name.endsWith(".rdb")) ?? "";
    expect(await run(join(folder, base))).toMatchObject({
      code: 1,
      err: expect.stringMatching(/base of an append-only file.*--allow-incomplete/),
    });
    expect(await node.client().get("in-base")).toBeNull();
    expect(await run(join(folder, base), "--allow-incomplete")).toMatchObject({ code: 0 });
    expect(await node.client().mget("in-base", "later")).toEqual(["1", null]);
  });

  it.each(["+dump", "-dump"])(
    "copies a list in use, and all databases, as a reader with %s",
    async (rule) => {
      await using server = await RedisProcess.start();
      const redis = server.client();
      await redis.call("ACL", "SETUSER", ...documentedAcl("reader"), rule);
      const jobs = Array.from({ length: 3000 }, (_, at) => at);
      await redis.rpush("jobs", ...jobs);
      await server.client({ db: 3 }).mset("text", "three", "empty", "");
      const url = server.url.replace("//", "//reader:PASSWORD@");
      let isDone = false;
      const imported = run(url).finally(() => {
        isDone = true;
      });
      while (!isDone) await redis.rpoplpush("jobs", "jobs");
      expect(await imported).toMatchObject({ code: 0 });
      const copy = await node.client().lrange("jobs", 0, -1);
      expect(copy.map(Number).sort((a, b) => a - b)).toEqual(jobs);
      expect(await node.client({ db: 3 }).mget("text", "empty")).toEqual(["three", ""]);
      await redis.call("ACL", "SETUSER", "reader", "-select");
      expect(await run(url)).toMatchObject({
        code: 1,
        err: expect.stringContaining("--databases"),
      });
      expect(await run(`${url}/0`)).toMatchObject({ code: 0 });
    },
  );

  it("does not take a cluster that denies CLUSTER SLOTS for one server", async () => {
    await using source = await SourceNodes.start({ isCluster: true, databases: [0] });
    await source.callAll("ACL", "SETUSER", ...documentedAcl("reader"), "-cluster|slots");
    const err = expect.stringContaining("+cluster|slots");
    expect(await run(source.url("reader"))).toMatchObject({ code: 1, err });
  });

  it.each(redisPrograms().filter(({ major }) => major >= 8))(
    "copies the greatest delivery count and expiries of $name",
    async ({ program }) => {
      await using server = await RedisProcess.start({ program });
      const [redis, holdfast] = [server.client(), node.client()];
      for (const [name = "", ...rest] of [
        ...["XADD jobs 1-1 n 1", "XGROUP CREATE jobs g 0", "PEXPIREAT jobs 9223372036854775807"],
        `XCLAIM jobs g c 0 1-1 RETRYCOUNT ${2n ** 63n - 1n} FORCE`,
        ...["HSET hash a 1", `HPEXPIREAT hash ${2 ** 46 - 1} FIELDS 1 a`],
      ].map((line) => line.split(" ")))
        await redis.call(name, ...rest);
      for (const source of [server.url, await saveRdb(server)]) {
        expect(await run(source, "--replace")).toMatchObject({ code: 0 });
        const [pending] = (await holdfast.xpending("jobs", "g", "-", "+", 9)) as unknown[][];
        expect(Number(pending?.[3])).toBeGreaterThan(2 ** 52);
        const [fieldTtl] = (await holdfast.call("HTTL", "hash", "FIELDS", 1, "a")) as number[];
        expect(Math.min(await holdfast.ttl("jobs"), Number(fieldTtl))).toBeGreaterThan(3e8);
      }
    },
  );

  it("fails when the namespace has evicted imported keys", async () => {
    await using server = await RedisProcess.start();
    await server
      .client()
      .eval("for i = 1, 500 do redis.call('SET', i, string.rep('x', 500)) end", 0);
    await cachectl([
      "namespace",
      "create",
      "small",
      "max_bytes=64kb",
      "--endpoints",
      node.endpoint,
    ]);
    for (const source of [server.url, await saveRdb(server)]) {
      const { code, out, err } = await run(source, "-n", "small");
      expect([code, out]).toEqual([
        1,
        expect.stringMatching(/\d+ source keys are not in the cluster/),
      ]);
      expect(err).toContain("--allow-incomplete");
      expect(await run(source, "-n", "small", "--allow-incomplete")).toMatchObject({ code: 0 });
    }
  });

  it("keeps existing keys by default and skips expired ones", async () => {
    await using server = await RedisProcess.start();
    const [redis, holdfast] = [server.client(), node.client()];
    await redis.multi().set("text", "old").rpush("list", "old").set("brief", 1, "PX", 1000).exec();
    await holdfast.multi().set("text", "new").rpush("list", "new").exec();
    const file = await saveRdb(server);
    await expect.poll(() => redis.exists("brief"), { timeout: 300_000 }).toBe(0);
    expect((await cachectlJson(args(file))).json).toMatchObject([{ copied: 0, kept: 2 }]);
    expect([await holdfast.get("text"), await holdfast.lrange("list", 0, -1)]).toEqual([
      "new",
      ["new"],
    ]);
    await run(file, "--replace");
    expect([await holdfast.get("text"), await holdfast.lrange("list", 0, -1)]).toEqual([
      "old",
      ["old"],
    ]);
    expect((await holdfast.keys("*")).sort()).toEqual(["list", "text"]);
  });

  it("reports keys that it cannot import, and imports the rest", async () => {
    await using server = await RedisProcess.start();
    await server.client().multi().setrange("huge", 9_000_000, "x").set("", 1).set("fine", 1).exec();
    for (const source of [server.url, await saveRdb(server)]) {
      const { code, out } = await run(source, "--replace");
      expect(out).toContain('skipped "huge": the value exceeds 8 MiB');
      expect([code, (await node.client().keys("*")).sort()]).toEqual([1, ["", "fine"]]);
      expect(await node.client().getdel("")).toBe("1");
    }
  });

  it("leaves no partial collection when the namespace is full", async () => {
    await using server = await RedisProcess.start();
    const elements = Array.from({ length: 9000 }, (_, at) => `${at}`.padEnd(200));
    await server.client().rpush("queue", ...elements);
    const create = ["namespace", "create", "tight", "max_bytes=1mb", "redis_db=40"];
    await cachectl([...create, "--endpoints", node.endpoint]);
    const { code, out } = await run(server.url, "-n", "tight");
    expect(out).toContain('skipped "queue"');
    expect([code, await node.client({ db: 40 }).keys("*")]).toEqual([1, []]);
  });

  it("skips a module value and continues", async () => {
    await using server = await RedisProcess.start();
    const id = Buffer.from("ReJSON-RLAA", "base64url");
    const value = [
      Buffer.from("\x07\x03doc\x81", "latin1"),
      id,
      Buffer.from("\x05\x02{}\x02\x09\0"),
    ];
    const rest = Buffer.from(`\0\x01k\x01v\xff${"\0".repeat(8)}`, "latin1");
    const file = join(server.folder, "module.rdb");
    writeFileSync(file, Buffer.concat([Buffer.from("REDIS0011"), ...value, rest]));
    const { code, out } = await run(file);
    expect(out).toContain('skipped "doc": module type ReJSON-RL is not supported');
    expect([code, await node.client().get("k")]).toEqual([1, "v"]);
  });

  it("imports nothing from a corrupt file, and reports the problem", async () => {
    await using server = await RedisProcess.start();
    const client = server.client();
    await client.multi().set("a", "first value").hset("h", "a", 1).xadd("s", "1-1", "a", 1).exec();
    await client
      .multi()
      .set("z", "ab".repeat(50))
      .sadd("n", 1)
      .rpush("l", 1)
      .zadd("o", 1, 1)
      .exec();
    const intact = readFileSync(await saveRdb(server));
    const file = join(server.folder, "damaged.rdb");
    const changed = Buffer.from(intact.toString("latin1").replace("first", "worst"), "latin1");
    for (const [bytes, cause, suffix = ""] of [
      [intact.subarray(0, -20), "unexpected end of file"],
      [changed, "checksum mismatch"],
      [gzipSync(intact).subarray(0, -9), "failed: unexpected end of file", ".gz"],
      [gzipSync(changed), "checksum mismatch", ".gz"],
      [gzipSync(intact), "a gzip file must be named *.gz"],
      [Buffer.from(""), "the file is empty"],
      [Buffer.from("*2\r\n$6\r\nSELECT\r\n"), "this is an append-only file"],
      [Buffer.concat([intact, Buffer.from("*2\r\n")]), "followed by append-only file"],
      [Buffer.from("REDIS0099\x63\x01k\0"), 'key "k" has unknown type 99 in Redis RDB version 99'],
    ] as const) {
      writeFileSync(file + suffix, bytes);
      expect(await run(file + suffix)).toMatchObject({
        code: 1,
        err: expect.stringContaining(cause),
      });
    }
    expect((await run(join(server.folder, "absent.rdb"))).err).toContain("no such file");
    expect(await node.client().dbsize()).toBe(0);
    for (let at = 0; at < intact.length; at++) {
      writeFileSync(file, intact.with(at, (intact[at] ?? 0) ^ 0xc5));
      await expect(RdbFile.open(file), `byte ${at}`).rejects.toThrow(/^cannot read /);
    }
  });

  it("authenticates as an ACL user over TLS, and keeps passwords out of errors", async () => {
    await using files = await RedisProcess.start();
    const [cert, key] = [join(files.folder, "cert.pem"), join(files.folder, "key.pem")];
    const request = "req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=old";
    const rest = ["-addext", "subjectAltName=IP:127.0.0.1", "-out", cert, "-keyout", key];
    execFileSync("openssl", [...request.split(" "), ...rest], { stdio: "ignore" });
    const port = await freePort();
    const tls = ["--tls-port", `${port}`, "--tls-cert-file", cert, "--tls-key-file", key];
    const flags = [...tls, "--tls-ca-cert-file", cert, "--requirepass", "other"];
    await using server = await RedisProcess.start({ flags });
    const client = server.client({ password: "other" });
    await client.call("ACL", ..."SETUSER mover on >s3/cr#t ~* +@all -@dangerous".split(" "));
    await client.set("k", "v");
    const url = (secret: string) => `rediss://mover${secret}@127.0.0.1:${port}`;
    const identity = ["--ca", cert, "--cert", cert, "--key", key];
    for (const [cliArgs, cause] of [
      [[server.url], "NOAUTH"],
      [[url(":s3-wrong"), ...identity], "WRONGPASS"],
      [[url(":s3/cr#t"), ...identity], "%23"],
      [[url(":s3-any")], "self-signed certificate"],
      [[url(":s3-any").replace("rediss", "redis")], "use rediss://"],
    ] as const) {
      const { code, err } = await run(...cliArgs);
      expect([code, err]).toEqual([1, expect.stringContaining(cause)]);
      expect(err).not.toContain("s3");
    }
    expect((await run(url(":s3%2Fcr%23t"), ...identity)).code).toBe(0);
    const env = { REDISCLI_AUTH: "s3/cr#t" };
    expect((await cachectl(args(url(""), ...identity), { env })).code).toBe(0);
    expect(await node.client().get("k")).toBe("v");
  });
});
