// Commands over HTTP, with the public client that applications use, and as plain requests.

import { connect } from "node:net";
import { Ratelimit } from "@upstash/ratelimit";
import { Redis } from "@upstash/redis";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { ClientMemory } from "../../../src/api/admission/client-memory.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";

let node: RedisNode;
let redis: Redis;
beforeAll(async () => {
  node = await startRedisNode();
  redis = new Redis({ url: node.url, token: "any", enableTelemetry: false });
});
afterAll(async () => node[Symbol.asyncDispose]());

const json = { "content-type": "application/json" };

/** A plain request, with the token by default. */
async function send(path: string, body?: unknown, headers: Record<string, string> = {}) {
  const isBytes = typeof body === "string" || body instanceof Uint8Array;
  const response = await fetch(`${node.url}${path}`, {
    method: body === undefined ? "GET" : "POST",
    headers: { authorization: "Bearer any", ...headers },
    ...(body === undefined ? {} : { body: isBytes ? (body as string) : JSON.stringify(body) }),
  });
  return { status: response.status, headers: response.headers, text: await response.text() };
}

describe("@upstash/redis", () => {
  it("writes and reads values of all types", async () => {
    expect(await redis.set("text", "grüße 👋\r\n")).toBe("OK");
    expect(await redis.get("text")).toBe("grüße 👋\r\n");
    await redis.set("object", { a: [1, null, { b: "c" }] }, { ex: 60 });
    expect(await redis.get("object")).toEqual({ a: [1, null, { b: "c" }] });
    expect(await redis.ttl("object")).toBeGreaterThan(50);
    expect(await redis.get("absent")).toBeNull();
    expect(await redis.mget("text", "absent", "object")).toEqual([
      "grüße 👋\r\n",
      null,
      { a: [1, null, { b: "c" }] },
    ]);
    expect(await redis.incrby("count", 5)).toBe(5);
    expect(await redis.hset("hash", { field: "1", other: { deep: true } })).toBe(2);
    expect(await redis.hgetall("hash")).toEqual({ field: 1, other: { deep: true } });
    await redis.zadd("scores", { score: 1.5, member: "a" }, { score: 2, member: "b" });
    expect(await redis.zrange("scores", 0, -1, { withScores: true })).toEqual(["a", 1.5, "b", 2]);
    await redis.rpush("list", "a", "b");
    expect(await redis.lrange("list", 0, -1)).toEqual(["a", "b"]);
    const scanned: string[] = [];
    let cursor = "0";
    do {
      const [next, keys] = await redis.scan(cursor, { match: "ha*", count: 1000 });
      scanned.push(...keys);
      cursor = next;
    } while (cursor !== "0");
    expect(scanned).toEqual(["hash"]);
  });

  it("sends manual and automatic pipelines, with per-command errors", async () => {
    const pipeline = redis.pipeline();
    pipeline.set("p1", "x").incr("p1").get("p1");
    expect(await pipeline.exec({ keepErrors: true })).toEqual([
      { result: "OK", error: undefined },
      { result: undefined, error: "ERR value is not an integer or out of range" },
      { result: "x", error: undefined },
    ]);
    const auto = new Redis({ url: node.url, token: "any", enableAutoPipelining: true });
    const many = Array.from({ length: 300 }, (_, at) => `auto:${at}`);
    await Promise.all(many.map((key) => auto.set(key, key)));
    expect(await Promise.all(many.map((key) => auto.get(key)))).toEqual(many);
  });

  it("runs transactions atomically", async () => {
    const done = await redis.multi().set("{t}a", 1).incr("{t}a").get("{t}a").exec();
    expect(done).toEqual(["OK", 2, 2]);
    const refused = send("/multi-exec", [["SET", "{t}a", "9"], ["NOSUCH"]]);
    expect(await refused).toMatchObject({
      status: 400,
      text: expect.stringContaining("unknown command 'NOSUCH'"),
    });
    expect(await redis.get("{t}a")).toBe(2);
  });

  it("runs scripts by their hash, even when no node has them yet", async () => {
    const script = redis.createScript<string[]>("return {KEYS[1], ARGV[1], ARGV[2]}");
    expect(await script.exec(["key"], ["1", "zwei"])).toEqual(["key", 1, "zwei"]);
    expect(await script.exec(["key"], ["1", "zwei"])).toEqual(["key", 1, "zwei"]);
    const sha = await redis.scriptLoad("return redis.call('GET', KEYS[1])");
    expect(await redis.evalsha(sha, ["text"], [])).toBe("grüße 👋\r\n");
  });

  it("carries values of megabytes", async () => {
    const large = 'ü"\\\n'.repeat(700_000);
    await redis.set("large", large);
    expect(await redis.get("large")).toBe(large);
    const plain = new Redis({ url: node.url, token: "any", responseEncoding: false });
    expect(await plain.get("large")).toBe(large);
  });

  it("does not collect the replies of several large MGETs at once", async () => {
    const value = "v".repeat(1_000_000);
    const lists = [..."abcdef"].map((name) => [..."0123456789"].map((at) => `big:${name}${at}`));
    const client = node.client();
    for (const key of lists.flat()) await client.set(key, value);
    using record = vi.spyOn(ClientMemory.prototype, "record");
    const { text } = await send(
      "/pipeline",
      lists.map((keys) => ["MGET", ...keys]),
      json,
    );
    expect(Math.floor(text.length / value.length)).toBe(60);
    const peak = Math.max(...record.mock.calls.map(([, bytes]) => bytes));
    expect(peak).toBeLessThan(35 * value.length);
    await client.del(lists.flat());
  });

  it("streams a reply of many parts in every form", async () => {
    const keys = ["part:a", "part:b", "part:c", "part:d"];
    const values = keys.map((key) => `${key}ü\r\n`.repeat(150_000));
    for (const [at, key] of keys.entries()) await redis.set(key, values[at]);
    const command = ["MGET", ...keys, "absent"];
    const result = { result: [...values, null] };
    for (const path of ["/", "/pipeline", "/multi-exec"]) {
      const { headers, text } = await send(
        path,
        path === "/" ? command : [command, ["PING"]],
        json,
      );
      expect(headers.get("transfer-encoding")).toBe("chunked");
      const expected = JSON.stringify(path === "/" ? result : [result, { result: "PONG" }]);
      expect(text === expected, path).toBe(true);
    }
    await redis.del(...keys);
  });

  it("receives messages as text, although it requests base64", async () => {
    const encoding = new Redis({ url: node.url, token: "any", responseEncoding: "base64" });
    const subscriber = encoding.subscribe("news");
    const received = new Promise((resolve) => subscriber.on("message", resolve));
    await new Promise((resolve) => subscriber.on("subscribe", resolve));
    expect(await redis.publish("news", { now: true })).toBe(1);
    expect(await received).toEqual({ channel: "news", message: { now: true } });
    await subscriber.unsubscribe();
  });
});

describe("plain requests", () => {
  it("accepts a command in the path, followed by the body and query parameters", async () => {
    expect(await send("/set/curl/a%20b%2Fc/EX/100")).toMatchObject({
      status: 200,
      text: '{"result":"OK"}',
    });
    expect((await send("/get/curl")).text).toBe('{"result":"a b/c"}');
    await send("/set/posted?EX=100", "value");
    expect((await send("/ttl/posted")).text).toMatch(/"result":(?:99|100)}/);
    expect((await send("/get/posted")).text).toBe('{"result":"value"}');
  });

  it("stores binary values and returns them in base64", async () => {
    const bytes = Uint8Array.from({ length: 256 }, (_, at) => at);
    await send("/set/bytes", bytes);
    const { text } = await send("/get/bytes", undefined, { "upstash-encoding": "base64" });
    const { result } = JSON.parse(text) as { result: string };
    expect(Buffer.from(result, "base64")).toEqual(Buffer.from(bytes));
    const sendRaw = await fetch(`${node.url}/get/bytes`, {
      headers: { authorization: "Bearer any", "upstash-response-format": "resp2" },
    });
    const response = Buffer.from(await sendRaw.arrayBuffer());
    expect(response.subarray("$256\r\n".length, -2)).toEqual(Buffer.from(bytes));
  });

  it("loses no digit of a large number", async () => {
    await send("/", '["SET", "big", 9007199254740993]');
    expect((await send("/incr/big")).text).toBe('{"result":9007199254740994}');
  });

  it("selects a database by path", async () => {
    await send("/db/3/set/apart/3");
    expect((await send("/get/apart")).text).toBe('{"result":null}');
    expect((await send("/db/3", ["GET", "apart"])).text).toBe('{"result":"3"}');
    expect((await send("/db/3/pipeline", [["GET", "apart"]])).text).toBe('[{"result":"3"}]');
    expect((await send("/db/77/get/apart")).text).toContain("no namespace has redis_db 77");
  });

  it.each([
    ["/", "{", "not valid JSON"],
    ["/", { a: 1 }, "a command must be a non-empty JSON array"],
    ["/", ["SET", "a", null], "null is not a valid command argument"],
    ["/pipeline", ["GET", "a"], "a command must be a non-empty JSON array"],
    ["/multi-exec", [["EXEC"]], "EXEC is not allowed"],
    ["/", ["SUBSCRIBE", "a"], "not available over HTTP"],
    ["/", ["CLIENT", "REPLY", "OFF"], "not available over HTTP"],
    ["/", ["HELLO", "3"], "not available over HTTP"],
    ["/", ["BGSAVE"], "is not supported by Holdfast"],
    ["/get", "", "wrong number of arguments"],
    ["/get/%zz", "", "invalid percent-encoding"],
  ])("explains the error in %s %j", async (path, body, reason) => {
    const { status, text } = await send(path, body);
    expect(status).toBe(400);
    expect((JSON.parse(text) as { error: string }).error).toContain(reason);
  });

  it("does not affect other HTTP routes", async () => {
    expect((await send("/livez")).text).toBe("alive\n");
    expect(await fetch(`${node.url}/favicon.ico`)).toMatchObject({ status: 404 });
  });
});

/** A request with exactly these headers; `fetch` would not send some of them. */
function sendRaw(lines: readonly string[], body = ""): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect(Number(new URL(node.url).port), "127.0.0.1");
    const length = `content-length: ${Buffer.byteLength(body)}`;
    socket.write([...lines, length, "connection: close", "", body].join("\r\n"));
    let text = "";
    socket.on("data", (data) => {
      text += data.toString();
    });
    socket.on("error", reject);
    socket.on("close", () => resolve(text));
  });
}

describe("cross-site requests", () => {
  const set = '["SET", "stolen", "1"]';
  const localHost = "host: 127.0.0.1:8401";

  it.each([
    ["an image", ["GET /set/stolen/1 HTTP/1.1", localHost]],
    ["an image with a token in its address", ["GET /set/stolen/1?_token=any HTTP/1.1", localHost]],
    [
      "a form",
      ["POST / HTTP/1.1", localHost, "content-type: text/plain", "origin: http://evil.example"],
    ],
    ["a form without an origin", ["POST / HTTP/1.1", localHost, "content-type: text/plain"]],
    [
      "a script",
      ["POST / HTTP/1.1", localHost, "authorization: Bearer x", "origin: http://evil.example"],
    ],
    [
      "a page in a frame",
      ["POST / HTTP/1.1", localHost, "authorization: Bearer x", "origin: null"],
    ],
    [
      "DNS rebinding",
      ["GET /set/stolen/1 HTTP/1.1", "host: evil.example", "authorization: Bearer x"],
    ],
    [
      "a same-site page",
      [
        "GET /set/stolen/1 HTTP/1.1",
        localHost,
        "authorization: Bearer x",
        "sec-fetch-site: same-site",
      ],
    ],
  ])("are refused: %s", async (_name, lines) => {
    const response = await sendRaw(lines, lines[0]?.startsWith("POST") ? set : "");
    expect(response).toMatch(/^HTTP\/1.1 40[13] /);
    expect(response.toLowerCase()).not.toContain("access-control-allow");
    expect(await redis.exists("stolen")).toBe(0);
  });

  it("fail the CORS preflight", async () => {
    const preflight = ["OPTIONS / HTTP/1.1", localHost, "origin: http://evil.example"];
    const response = await sendRaw([...preflight, "access-control-request-method: POST"]);
    expect(response).toMatch(/^HTTP\/1.1 405 /);
    expect(response.toLowerCase()).not.toContain("access-control-allow");
  });

  it("are distinguished from programs by a JSON content type", async () => {
    const lines = ["POST / HTTP/1.1", localHost, `content-type: ${json["content-type"]}`];
    expect(await sendRaw(lines, '["PING"]')).toContain('{"result":"PONG"}');
  });
});

describe("@upstash/ratelimit", () => {
  const name = "10.0.0.1";

  it("counts the previous window, whose key is in another slot", async () => {
    const limiter = Ratelimit.slidingWindow(3, "10000 d");
    const ratelimit = new Ratelimit({ redis, limiter, prefix: "past", ephemeralCache: false });
    const window = Math.floor(Date.now() / (10_000 * 86_400_000));
    await redis.set(`past:${name}:${window - 1}`, 1_000_000);
    expect(await ratelimit.limit(name)).toMatchObject({ success: false });
    const writing = "#!lua flags=allow-key-locking\nreturn redis.call('INCR', KEYS[2])";
    await expect(redis.eval(writing, ["a", "b"], [])).rejects.toThrow("CROSSSLOT");
  });

  it.each([
    ["fixedWindow", Ratelimit.fixedWindow(3, "10000 d")],
    ["slidingWindow", Ratelimit.slidingWindow(3, "10000 d")],
    ["tokenBucket", Ratelimit.tokenBucket(1, "1 d", 3)],
  ])("counts with %s", async (prefix, limiter) => {
    const ratelimit = new Ratelimit({ redis, limiter, prefix, ephemeralCache: false });
    const passed: boolean[] = [];
    for (let at = 0; at < 5; at++) passed.push((await ratelimit.limit(name)).success);
    expect(passed).toEqual([true, true, true, false, false]);
    expect(await ratelimit.getRemaining(name)).toMatchObject({ remaining: 0 });
  });
});
