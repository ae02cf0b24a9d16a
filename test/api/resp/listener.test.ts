// The Redis listener through ioredis: every command family, with Redis-compatible replies.
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import type { Redis } from "ioredis";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { limits } from "../../../src/model/limits.js";
import { eventually } from "../../eventually.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";

let node: RedisNode;
let redis: Redis;
beforeAll(async () => {
  node = await startRedisNode();
  redis = node.client();
});
afterAll(() => node[Symbol.asyncDispose]());
beforeEach(() => redis.flushall());

/** Sends raw bytes, and returns the response up to the disconnect or the text `terminator`. */
function sendRaw(bytes: string | Buffer, terminator = "\0", port = node.proxy): Promise<string> {
  return new Promise((resolve) => {
    let output = "";
    const socket = connect(port, "127.0.0.1", () => socket.write(bytes));
    socket.on("data", (data) => {
      output += data.toString("latin1");
      if (output.includes(terminator)) socket.destroy();
    });
    socket.on("close", () => resolve(output));
    socket.on("error", () => undefined);
  });
}

const errorOf = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    (reply) => `answered ${String(reply)}`,
    (error: Error) => error.message,
  );

describe("strings", () => {
  it("support all SET options", async () => {
    expect(await redis.set("k", "a", "NX")).toBe("OK");
    expect(await redis.set("k", "b", "NX")).toBeNull();
    expect(await redis.set("none", "b", "XX")).toBeNull();
    expect(await redis.set("k", "b", "EX", 100, "GET")).toBe("a");
    expect(await redis.set("k", "c", "KEEPTTL")).toBe("OK");
    expect(await redis.ttl("k")).toBeGreaterThan(90);
    expect(await redis.set("k", "d")).toBe("OK");
    expect(await redis.ttl("k")).toBe(-1);
    expect(await redis.call("SET", "k", "e", "PXAT", Date.now() + 50_000)).toBe("OK");
    expect(await redis.pttl("k")).toBeGreaterThan(40_000);
    expect(await errorOf(redis.call("SET", "k", "e", "NX", "XX"))).toBe("ERR syntax error");
    expect(await errorOf(redis.setex("k", 0, "v"))).toContain("invalid expire time in 'setex'");
  });

  it("support 64-bit and floating-point increments", async () => {
    expect(await redis.incr("n")).toBe(1);
    await redis.set("n", "9223372036854775806");
    await redis.incr("n");
    expect(await redis.get("n")).toBe("9223372036854775807");
    expect(await errorOf(redis.incr("n"))).toBe("ERR increment or decrement would overflow");
    expect(await redis.incrbyfloat("f", "10.5")).toBe("10.5");
    expect(await redis.incrbyfloat("f", "-5e-1")).toBe("10");
    await redis.set("n", "text");
    expect(await errorOf(redis.incr("n"))).toBe("ERR value is not an integer or out of range");
  });

  it("are binary-safe and support range reads and writes", async () => {
    const bytes = Buffer.from(Array.from({ length: 256 }, (_, i) => i));
    await redis.set("b", bytes);
    expect(await redis.getBuffer("b")).toEqual(bytes);
    expect(await redis.append("s", "Hello")).toBe(5);
    expect(await redis.setrange("s", 6, "World")).toBe(11);
    expect(await redis.getrange("s", -5, -1)).toBe("World");
    expect(await redis.getdel("s")).toBe("Hello\0World");
    expect(await redis.strlen("s")).toBe(0);
  });

  it("support multi-key commands across slots", async () => {
    expect(await redis.mset({ a: "1", b: "2", c: "3" })).toBe("OK");
    expect(await redis.mget("c", "none", "a", "b")).toEqual(["3", null, "1", "2"]);
    expect(await redis.exists("a", "b", "none", "a")).toBe(3);
    expect(await redis.unlink("a", "b", "none")).toBe(2);
    expect(await errorOf(redis.msetnx({ x: "1", y: "2" }))).toMatch(/^CROSSSLOT /);
  });
});

describe("keys", () => {
  it("expire according to their TTL", async () => {
    await redis.set("k", "v");
    expect(await redis.expire("k", 100, "XX")).toBe(0);
    expect(await redis.expire("k", 100, "NX")).toBe(1);
    expect(await redis.expire("k", 50, "GT")).toBe(0);
    expect(await redis.pexpire("k", 50_000, "LT")).toBe(1);
    expect(await redis.getex("k", "PERSIST")).toBe("v");
    expect(await redis.ttl("k")).toBe(-1);
    expect(await redis.expireat("k", 1)).toBe(1);
    expect(await redis.ttl("k")).toBe(-2);
    await redis.psetex("soon", 5, "v");
    await eventually(async () => expect(await redis.get("soon")).toBeNull());
  });

  it("are scanned incrementally by pattern and type", async () => {
    const names = Array.from({ length: 300 }, (_, i) => `user:${i}`);
    const pipeline = redis.pipeline();
    for (const name of names) pipeline.set(name, "v");
    await pipeline.exec();
    await redis.hset("user:hash", "f", "v");
    const scanned = new Set<string>();
    const stream = redis.scanStream({ match: "user:*", count: 50, type: "string" });
    for await (const part of stream) for (const key of part) scanned.add(key);
    expect([...scanned].sort()).toEqual([...names].sort());
    expect(await redis.dbsize()).toBe(301);
    expect(await redis.keys("user:29?")).toHaveLength(10);
    expect([...names, "user:hash"]).toContain(await redis.randomkey());
    expect(await redis.flushdb()).toBe("OK");
    expect(await redis.dbsize()).toBe(0);
  });
});

describe("small collections", () => {
  it("keep fields and members in one item", async () => {
    expect(await redis.hset("h", { a: "1", b: "2" })).toBe(2);
    expect(await redis.hgetall("h")).toEqual({ a: "1", b: "2" });
    expect(await redis.hincrby("h", "a", 4)).toBe(5);
    expect(await redis.hmget("h", "b", "c")).toEqual(["2", null]);
    expect(await redis.hdel("h", "a", "b")).toBe(2);
    expect(await redis.exists("h")).toBe(0);
    expect(await redis.sadd("s", "x", "y", "x")).toBe(2);
    expect((await redis.smembers("s")).sort()).toEqual(["x", "y"]);
    expect(await redis.sismember("s", "x")).toBe(1);
    expect(await errorOf(redis.get("s"))).toMatch(/^WRONGTYPE /);
    expect(await errorOf(redis.hget("s", "f"))).toMatch(/^WRONGTYPE /);
    expect(await redis.type("s")).toBe("set");
  });
});

describe("transactions", () => {
  it("run all or nothing, and not at all once a watched key has changed", async () => {
    const results = await redis.multi().set("{t}a", "1").incr("{t}a").get("{t}a").exec();
    expect(results).toEqual([
      [null, "OK"],
      [null, 2],
      [null, "2"],
    ]);
    const other = node.client();
    await redis.watch("{t}a");
    await other.set("{t}a", "9");
    expect(await redis.multi().set("{t}a", "10").exec()).toBeNull();
    expect(await redis.get("{t}a")).toBe("9");
    await redis.watch("{t}a");
    expect(await redis.multi().set("{t}a", "10").exec()).toEqual([[null, "OK"]]);
  });

  it("are not aborted by an SMOVE that leaves the watched set unchanged", async () => {
    await redis.sadd("{t}from", "a");
    await redis.sadd("{t}to", "a");
    await redis.watch("{t}to");
    expect(await node.client().smove("{t}from", "{t}to", "a")).toBe(1);
    expect(await redis.multi().scard("{t}to").exec()).toEqual([[null, 1]]);
  });

  it("are discarded on an unknown command, and are atomic per slot", async () => {
    expect(await errorOf(redis.multi().call("nonsense").exec())).toContain("EXECABORT");
    expect(await redis.multi().set("x", "1").set("y", "2").del("x", "y").exec()).toEqual([
      [null, "OK"],
      [null, "OK"],
      [null, 2],
    ]);
  });
});

describe("scripts", () => {
  it("see keys and arguments, and compute as in Lua 5.1", async () => {
    const script = `
      redis.call("SET", KEYS[1], 0, "EX", ARGV[1], "NX")
      local consumed = redis.call("INCRBY", KEYS[1], ARGV[2])
      return { consumed, redis.call("TTL", KEYS[1]), tostring(60 * 60 * 24 * 30 * 1000) }`;
    expect(await redis.eval(script, 1, "k", 100, 3)).toEqual([3, 100, "2592000000"]);
    const sha = await redis.script("LOAD", "return ARGV[1]");
    expect(await redis.evalsha(String(sha), 0, "hi")).toBe("hi");
    expect(await redis.script("EXISTS", String(sha), "no")).toEqual([1, 0]);
    expect(await errorOf(redis.evalsha("f".repeat(40), 0))).toMatch(/^NOSCRIPT /);
    expect(await redis.eval("return cjson.decode(cjson.encode({a = 1})).a", 0)).toBe(1);
    expect(await redis.eval("return {1, nil, 3}", 0)).toEqual([1]);
  });

  it("have no effect when they fail or take too long", async () => {
    await redis.set("k", "before");
    const broken = redis.eval('redis.call("SET", KEYS[1], "half") error("no")', 1, "k");
    expect(await errorOf(broken)).toContain("user_script:1: no");
    const endless = 'redis.call("SET", KEYS[1], "half") while true do end';
    expect(await errorOf(redis.eval(endless, 1, "k"))).toMatch(
      /(limit|timed out) .*, and has had no effect/,
    );
    const greedy = 'local s = "xxxxxxxx" while true do s = s .. s end';
    expect(await errorOf(redis.eval(greedy, 1, "k"))).toContain("bytes of strings");
    const crossSlot = 'redis.call("SET", "a", "1") redis.call("SET", "b", "1")';
    expect(await errorOf(redis.eval(crossSlot, 0))).toMatch(/^CROSSSLOT /);
    expect(await redis.exists("a")).toBe(0);
    const caught = 'local r = redis.pcall("HGET", KEYS[1], "f") return r.err';
    expect(await redis.eval(caught, 1, "k")).toMatch(/^WRONGTYPE /);
    expect(await redis.get("k")).toBe("before");
    expect(await errorOf(redis.eval("x = 1", 0))).toContain("readonly table");
  });
});

describe("Pub/Sub messages", () => {
  it("reach subscribers of channels and patterns", async () => {
    const subscriber = node.client();
    const received: string[] = [];
    subscriber.on("message", (channel, text) => received.push(`${channel}: ${text}`));
    subscriber.on("pmessage", (pattern, channel, text) =>
      received.push(`${pattern} ${channel}: ${text}`),
    );
    await subscriber.subscribe("news");
    await subscriber.psubscribe("n*");
    expect(await redis.publish("news", "hi")).toBe(2);
    await eventually(() => expect(received).toEqual(["news: hi", "n* news: hi"]));
    await subscriber.unsubscribe("news");
    expect(await redis.publish("news", "again")).toBe(1);
    expect(await redis.call("PUBSUB", "NUMSUB", "news")).toEqual(["news", 0]);
  });
});

describe("tags", () => {
  it("invalidate all values that carry them", async () => {
    await redis.call("HOLDFAST.SET", "a", "1", "EX", 100, "TAGS", "red", "blue");
    await redis.call("HOLDFAST.SET", "b", "2", "TAGS", "blue");
    expect(await redis.call("HOLDFAST.INVALIDATE", "TAG", "red")).toBe("OK");
    expect(await redis.mget("a", "b")).toEqual([null, "2"]);
  });
});

describe("the connection", () => {
  it.each(["INCR n", "SET n 1"])(
    "runs all of %s received before the client closed",
    async (line) => {
      const args = line.split(" ").map((arg) => `$${arg.length}\r\n${arg}\r\n`);
      const socket = connect(node.proxy, "127.0.0.1");
      socket.end(`*${args.length}\r\n${args.join("")}`.repeat(5000));
      expect((await text(socket)).split("\r\n")).toHaveLength(5001);
    },
  );

  it("does not block for a client that has closed", async () => {
    const socket = connect(node.proxy, "127.0.0.1");
    socket.end(`${"INCR n\r\n".repeat(500)}BLPOP list 0\r\n`);
    expect(await text(socket)).toMatch(/:500\r\n$/);
    await redis.rpush("list", "kept");
    expect(await redis.llen("list")).toBe(1);
  });

  it("encodes each reply in the RESP version of its request", async () => {
    const output = await sendRaw("HELLO 3\r\nSUBSCRIBE c\r\nGET none\r\nRESET\r\n", "+RESET");
    expect(output).toMatch(/>3\r\n\$9\r\nsubscribe.*\r\n_\r\n\+RESET/s);
  });

  it("supports RESP3 and pushes invalidations", async () => {
    const output = await sendRaw(
      "HELLO 3 SETNAME near\r\nCLIENT TRACKING ON\r\nGET k\r\nSET k 1\r\n",
      ">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nk\r\n",
    );
    expect(output).toMatch(/^%7\r\n/);
    expect(output.indexOf("_\r\n")).toBeLessThan(output.indexOf("invalidate"));
  });

  it("names unsupported commands, and reports unknown ones like Redis", async () => {
    expect(await errorOf(redis.save())).toMatch(/^ERR SAVE is not supported by Holdfast: /);
    expect(await errorOf(redis.call("nope", "a", "b"))).toBe(
      "ERR unknown command 'nope', with args beginning with: 'a' 'b' ",
    );
    expect(await errorOf(redis.call("GET"))).toBe(
      "ERR wrong number of arguments for 'get' command",
    );
    expect(await errorOf(redis.select(16))).toContain("DB index is out of range");
  });

  it("closes with a clear protocol error, without affecting others", async () => {
    expect(await sendRaw("*1\r\n$536870912\r\n")).toBe(
      "-ERR Protocol error: invalid bulk length\r\n",
    );
    expect(await sendRaw(Buffer.from("GET \0\x01\x02".repeat(20_000)))).toContain(
      "too big inline request",
    );
    expect(await redis.ping()).toBe("PONG");
    const tooLarge = "v".repeat(limits.valueBytesMax + 1);
    expect(await errorOf(redis.set("k", tooLarge))).toMatch(/^ERR /);
  });

  it("lists the keys of a node over its cluster port", async () => {
    await redis.mset({ a: "1", b: "2" });
    // SCAN returns early on a busy machine, so one page may not be complete.
    const direct = redis.duplicate({ port: node.cluster });
    const pages = await direct.scanStream({ match: "a", count: 1000 }).toArray();
    direct.disconnect();
    expect(pages.flat()).toEqual(["a"]);
  });

  it("replies to a long pipeline in order", async () => {
    const pipeline = redis.pipeline();
    for (let i = 0; i < 5000; i++) pipeline.set(`k${i % 100}`, i).get(`k${i % 100}`);
    const replies = await pipeline.exec();
    const read = replies?.filter((_, at) => at % 2 === 1).map(([, value]) => Number(value));
    expect(read).toEqual(Array.from({ length: 5000 }, (_, i) => i));
  });
});
