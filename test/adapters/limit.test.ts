// The rate limit middleware in real Express and Fastify servers.
import type { Server } from "node:http";
import { setTimeout as delay } from "node:timers/promises";
import express from "express";
import fastify from "fastify";
import { afterEach, describe, expect, it } from "vitest";
import { type RateLimitOptions, rateLimit } from "../../src/adapters/limit.js";
import { FakeCache } from "../../src/sdk/testing.js";
import { freePort } from "../support/port-block.js";

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of cleanups.splice(0)) await close();
});

type Options = RateLimitOptions<{ readonly ip?: string | undefined; readonly headers?: object }>;

async function withExpress(cache: FakeCache, ...limiters: Options[]): Promise<string> {
  const app = express();
  for (const options of limiters) app.use(rateLimit(cache.namespace("limits"), options));
  app.get("/", (_request: unknown, response: { send(body: string): void }) =>
    response.send("hello"),
  );
  const port = await freePort();
  const server = await new Promise<Server>((resolve) => {
    const one: Server = app.listen(port, "127.0.0.1", () => resolve(one));
  });
  cleanups.push(
    () => server.close(),
    () => server.closeAllConnections(),
  );
  return `http://127.0.0.1:${port}/`;
}

async function withFastify(cache: FakeCache, ...limiters: Options[]): Promise<string> {
  const app = fastify();
  for (const options of limiters)
    app.addHook("onRequest", rateLimit(cache.namespace("limits"), options));
  app.get("/", () => "hello");
  cleanups.push(() => app.close());
  return app.listen({ port: await freePort(), host: "127.0.0.1" });
}

describe.each([
  ["Express", withExpress],
  ["Fastify", withFastify],
])("%s", (_name, serve) => {
  it("returns 429 above the limit, with the usual headers", async () => {
    const cache = new FakeCache();
    const url = await serve(cache, { max: 2, per: "1m" });
    const first = await fetch(url);
    expect([first.status, await first.text()]).toEqual([200, "hello"]);
    expect(Object.fromEntries(first.headers)).toMatchObject({
      "ratelimit-limit": "2",
      "ratelimit-remaining": "1",
      "ratelimit-reset": "60",
    });
    await fetch(url);
    const refused = await fetch(url);
    expect(refused.status).toBe(429);
    expect(refused.headers.get("retry-after")).toBe("60");
    expect(await refused.json()).toEqual({ error: "Too Many Requests" });
    cache.advance("1m");
    expect((await fetch(url)).status).toBe(200);
  });

  it("fails open while the cache is unreachable, unless strict", async () => {
    const cache = new FakeCache();
    const url = await serve(cache, { max: 1, per: "1m" });
    const strict = await serve(cache, { max: 1, per: "1m", name: "strict", strict: true });
    cache.refuse("NO_PRIMARY");
    for (let at = 0; at < 3; at++) expect((await fetch(url)).status).toBe(200);
    expect((await fetch(strict)).status).toBe(500);
  });

  it("reports the limit with the least remaining, in either order", async () => {
    const limiters = [
      { max: 2, per: "1m" },
      { max: 100, per: "24h" },
    ];
    for (const order of [limiters, limiters.toReversed()]) {
      const cache = new FakeCache();
      const url = await serve(cache, ...order);
      const names = ["ratelimit-limit", "ratelimit-remaining", "ratelimit-reset", "retry-after"];
      const visit = () => fetch(url).then(({ headers }) => names.map((name) => headers.get(name)));
      expect(await visit()).toEqual(["2", "1", "60", null]);
      cache.advance("20s");
      expect(await visit()).toEqual(["2", "0", "60", null]);
      expect(await visit()).toEqual(["2", "0", "40", "40"]);
    }
  });

  it("limits by an application-defined key", async () => {
    const key = (request: { readonly headers?: object }) =>
      (request.headers as { "x-user"?: string })["x-user"];
    const url = await serve(new FakeCache(), { max: 1, per: "1m", key });
    const statusFor = async (user: string) =>
      (await fetch(url, { headers: { "x-user": user } })).status;
    expect([await statusFor("ann"), await statusFor("ann"), await statusFor("bob")]).toEqual([
      200, 429, 200,
    ]);
    expect([(await fetch(url)).status, (await fetch(url)).status]).toEqual([200, 200]);
  });
});

describe("rateLimit", () => {
  /** Whether a request from an address is allowed. */
  const isAllowed = (limiter: ReturnType<typeof rateLimit>, ip: string) =>
    new Promise((resolve) => {
      const response = { setHeader: () => undefined, end: () => resolve(false) };
      limiter({ ip }, response, (error) => resolve(error ?? true));
    });

  it("counts a tighter limit separately from a general one", async () => {
    const limits = new FakeCache().namespace("limits");
    const general = rateLimit(limits, { max: 9, per: "1m" });
    for (let at = 0; at < 3; at++) await isAllowed(general, "10.0.0.1");
    expect(await isAllowed(rateLimit(limits, { max: 2, per: "1m" }), "10.0.0.1")).toBe(true);
  });

  it("counts an IPv6 network as one visitor", async () => {
    const limiter = rateLimit(new FakeCache().namespace("limits"), { max: 1, per: "1m" });
    const addresses = ["2001:db8::1", "2001:DB8:0:0:9::2", "2001:db8:0:1::1"];
    addresses.push("::ffff:10.0.0.1", "10.0.0.1", "::ffff:10.0.0.2");
    const passed: unknown[] = [];
    for (const address of addresses) passed.push(await isAllowed(limiter, address));
    expect(passed).toEqual([true, false, true, true, false, true]);
  });

  it.each([
    ["203.0.113.7", "203.0.113.7:50001"],
    ["203.0.113.7", "[::ffff:203.0.113.7]:50001"],
    ["203.0.113.7", "::ffff:203.0.113.7:50001"],
    ["2001:db8::1", "[2001:db8::2]:50001"],
    ["2001:db8::1", "[2001:db8::2]"],
    ["2001:db8::1", "2001:db8::2:50001"],
  ])("counts %s and %s as one visitor", async (first, second) => {
    const limiter = rateLimit(new FakeCache().namespace("limits"), { max: 1, per: "1m" });
    expect([await isAllowed(limiter, first), await isAllowed(limiter, second)]).toEqual([
      true,
      false,
    ]);
  });

  it("awaits the key, and fails a request whose key is unusable", async () => {
    const limits = new FakeCache().namespace("limits");
    const tryKey = (key: () => Promise<unknown>) =>
      isAllowed(
        rateLimit(limits, { max: 1, per: "1m", name: "keyed", key: key as never }),
        "10.0.0.1",
      );
    const passed: unknown[] = [];
    for (const key of ["ann", 7, "ann", undefined, undefined])
      passed.push(await tryKey(async () => key));
    expect(passed).toEqual([true, true, false, true, true]);
    expect(await tryKey(async () => ({ id: 1 }))).toBeInstanceOf(TypeError);
    expect(await tryKey(() => Promise.reject())).toBeInstanceOf(Error);
  });

  it("does not fail open when its namespace is missing", async () => {
    const cache = new FakeCache();
    cache.refuse("UNKNOWN_NAMESPACE");
    const limiter = rateLimit(cache.namespace("limits"), { max: 1, per: "1m" });
    expect(await isAllowed(limiter, "10.0.0.1")).toMatchObject({ code: "UNKNOWN_NAMESPACE" });
  });
});

it("lets only one limiter of a client and namespace go without a name for its settings", () => {
  const [cache, otherProcess] = [new FakeCache(), new FakeCache()];
  const options = { max: 5, per: "1m" };
  rateLimit(cache.namespace("limits"), options);
  for (const source of [cache, cache.session()]) {
    expect(() => rateLimit(source.namespace("limits"), options)).toThrow("give each its own name");
  }
  for (const other of [{ max: 6 }, { per: "2m" }, { name: "shared" }, { name: "shared" }]) {
    rateLimit(cache.namespace("limits"), { ...options, ...other });
  }
  rateLimit(cache.namespace("other"), options);
  rateLimit(otherProcess.namespace("limits"), options);
  expect(() => rateLimit(cache.namespace("limits"), { max: 5, per: "60" })).toThrow("needs a unit");
});

it("takes a limiter that is created again later for the same limiter", async () => {
  const cache = new FakeCache();
  const buildApp = () => rateLimit(cache.namespace("limits"), { max: 5, per: "1m" });
  buildApp();
  await delay(0);
  const inEachRequest = [1, 2, 3].map(
    () => new Promise((next) => buildApp()({ ip: "10.0.0.1" }, { setHeader() {} }, next)),
  );
  expect(await Promise.all(inEachRequest)).toEqual([undefined, undefined, undefined]);
});
