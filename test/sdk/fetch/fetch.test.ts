// The client for `fetch` against a real node: the same results as from the SDK, and what it does
// when nodes or loaders fail.
import { once } from "node:events";
import { createConnection } from "node:net";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { cache } from "../../../src/gen/messages.js";
import { CacheError, connect, type FetchOptions, json, text } from "../../../src/sdk/fetch.js";
import { connect as connectFully } from "../../../src/sdk/index.js";
import { clientConformance } from "../../conformance/client.js";
import { eventually } from "../../eventually.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";
import { freePort } from "../../support/port-block.js";

let node: RedisNode;
beforeAll(async () => {
  node = await startRedisNode();
});
afterAll(async () => node[Symbol.asyncDispose]());

const localClient = (overrides: Partial<FetchOptions> = {}) =>
  connect({ endpoints: [node.url], ...overrides });

describe("conformance", () =>
  clientConformance(() => localClient({ timeoutMs: 60_000 }), { json, text }));

it("reads and writes what the SDK does", async () => {
  const items = localClient().namespace("default", { codec: text });
  const first = await items.set("a", "grüße", { ttl: "10m", tags: ["t"] });
  expect(first).toMatchObject({ stored: true, achieved: 1 });
  expect(await items.get("a")).toBe("grüße");
  expect(await items.set("a", "b", { ifAbsent: true })).toMatchObject({ stored: false });
  expect(await items.set("a", "c", { ifVersion: first.version })).toMatchObject({ stored: true });
  await using full = await connectFully({ endpoints: [node.endpoint], shared: false });
  expect(await full.namespace("default", { codec: text }).lookup("a")).toMatchObject({
    value: "c",
    version: expect.any(Number),
  });
  expect([await items.delete("a"), await items.delete("a")]).toEqual([true, false]);
  expect(await items.get("a")).toBeUndefined();
  const large = "v".repeat(5_000_000);
  await items.set("large", large);
  expect((await items.get("large"))?.length).toBe(large.length);
  const receipt = await items.invalidateTags(["t"]);
  expect(receipt.shards).toHaveLength(8);
  expect(receipt.shards[0]).toMatchObject({ outcome: "DONE", slots: { lo: 0 } });
});

it("gets the lease that a caller requested just before it disconnected", async () => {
  let body: Uint8Array | undefined;
  const recording = localClient({
    fetch: (url, init) => {
      body ??= init?.body as Uint8Array;
      return fetch(url, init);
    },
  }).namespace("default", { codec: text });
  await recording.getOrLoad("abandoned", () => "first", { hardTimeout: "60s" });
  await recording.delete("abandoned");
  const { hostname, host, port } = new URL(node.url);
  const socket = createConnection(Number(port), hostname);
  await once(socket, "connect");
  // The node shares this thread, so it finds the request and the close together, as after a stall.
  socket.write(`POST /cache.v1.CacheService/Get HTTP/1.1\r\nHost: ${host}\r\n`);
  socket.write("Authorization: Bearer none\r\n");
  socket.write(`Content-Type: application/proto\r\nContent-Length: ${body?.length}\r\n\r\n`);
  socket.end(body as Uint8Array);
  expect((await socket.toArray()).join("")).toBe("");
  const options = { hardTimeout: "20s", strict: true };
  expect(await recording.getOrLoad("abandoned", () => "second", options)).toBe("second");
});

it("coalesces loads, caches negative results and invalidates by tag", async () => {
  const items = localClient().namespace("default", { codec: json<string>() });
  const others = localClient().namespace("default", { codec: json<string>() });
  let loads = 0;
  const load = async () => {
    await new Promise((resolve) => setTimeout(resolve, 30));
    return `loaded ${++loads}`;
  };
  const all = [items, others, items].map((one) => one.getOrLoad("k", load, { tags: ["x"] }));
  expect(await Promise.all(all)).toEqual(["loaded 1", "loaded 1", "loaded 1"]);
  await items.invalidateTags(["x"]);
  expect(await others.getOrLoad("k", load)).toBe("loaded 2");
  let requestCount = 0;
  const loadNothing = () => {
    requestCount++;
    return undefined;
  };
  expect(await items.getOrLoad("none", loadNothing)).toBeUndefined();
  expect(await others.getOrLoad("none", loadNothing)).toBeUndefined();
  expect(requestCount).toBe(1);
  const failing = items.getOrLoad("bad", () => Promise.reject(new Error("no database")));
  await expect(failing).rejects.toThrow("no database");
  // The next caller may load at once.
  expect(await others.getOrLoad("bad", () => "good")).toBe("good");
});

it("serves the stale value while reloading in the background", async () => {
  const background: Promise<unknown>[] = [];
  const waitUntil = (work: Promise<unknown>) => void background.push(work);
  const items = localClient({ waitUntil }).namespace("default", { codec: text });
  const options = { ttl: 50, grace: "10m", ttlJitterPct: 0 };
  expect(await items.getOrLoad("old", () => "1", options)).toBe("1");
  await Promise.all(background);
  await new Promise((resolve) => setTimeout(resolve, 80));
  expect(await items.getOrLoad("old", () => "2", { ...options, ttl: "10m" })).toBe("1");
  await Promise.all(background);
  await eventually(async () => expect(await items.get("old")).toBe("2"));
});

it("fails over to the next node, and to the origin when all are down", async () => {
  const deadEndpoint = `http://127.0.0.1:${await freePort()}`;
  const items = connect({ endpoints: [deadEndpoint, node.url] }).namespace("default", {
    codec: text,
  });
  await items.set("b", "1");
  expect(await items.get("b")).toBe("1");
  const unreachable = connect({ endpoints: [deadEndpoint], timeoutMs: 100 }).namespace("default", {
    codec: text,
  });
  const refused = await unreachable.get("b").catch((error: unknown) => error);
  expect(refused).toBeInstanceOf(CacheError);
  expect(refused).toMatchObject({ code: "NO_PRIMARY", retryable: true });
  expect(await unreachable.getOrLoad("b", () => "from the origin")).toBe("from the origin");
  await expect(unreachable.getOrLoad("b", () => "x", { strict: true })).rejects.toThrow(
    deadEndpoint,
  );
});

it("never returns the value of a load that began before an invalidation", async () => {
  const items = localClient().namespace("default", { codec: text });
  let finish: ((value: string) => void) | undefined;
  const slow = () =>
    new Promise<string>((resolve) => {
      finish = resolve;
    });
  const early = items.getOrLoad("raced", slow, { tags: ["raced"], hardTimeout: "1m" });
  await eventually(() => expect(finish).toBeDefined());
  await items.invalidateTags(["raced"]);
  const late = items.getOrLoad("raced", () => "new", { tags: ["raced"], hardTimeout: "1m" });
  finish?.("old");
  expect([await early, await late]).toEqual(["old", "new"]);
});

it("fails over from an endpoint that does not respond, and later clients avoid it", async () => {
  const hung: (() => void)[] = [];
  const send: typeof fetch = (url, request) =>
    `${url}`.startsWith(node.url)
      ? fetch(url, request)
      : new Promise((_, reject) => hung.push(reject));
  const options = { endpoints: ["http://127.0.0.1/silent", node.url], fetch: send };
  const items = () =>
    connect({ ...options, timeoutMs: 60_000 }).namespace("default", { codec: text });
  await Promise.all([items().set("s1", "1"), items().getOrLoad("s2", () => "2", { strict: true })]);
  const attempts = hung.length;
  const reading = Promise.all([items().get("s1"), items().get("s2")]);
  expect(hung).toHaveLength(attempts);
  expect(await reading).toEqual(["1", "2"]);
  for (const fail of hung) fail();
});

it("loads once while the cache is unavailable, and gives each caller its own value", async () => {
  const options = { fetch: () => Promise.reject(new Error("down")), timeoutMs: 10 };
  const load = vi.fn(async () => ({ id: 1 }));
  const visit = () =>
    localClient(options).namespace("default", { codec: json() }).getOrLoad("k", load);
  const values = await Promise.all(Array.from({ length: 20 }, visit));
  expect([...new Set(values)]).toEqual(Array(20).fill({ id: 1 }));
  expect(load).toHaveBeenCalledTimes(1);
});

it("releases the lease when the node rejects the loaded value", async () => {
  const items = localClient({ timeoutMs: 60_000 }).namespace("default");
  const huge = new Uint8Array(9 * 1024 * 1024);
  expect((await items.getOrLoad("huge", () => huge, { hardTimeout: "1m" }))?.length).toBe(
    huge.length,
  );
  expect(await items.getOrLoad("huge", () => Uint8Array.of(1))).toEqual(Uint8Array.of(1));
});

it("fails over from a proxy whose node is down, and rejects unrelated responses", async () => {
  const proxyReturning = (status: number): typeof fetch => {
    return async (url, request) =>
      `${url}`.startsWith(node.url) ? fetch(url, request) : new Response("<html>", { status });
  };
  const endpoints = ["http://127.0.0.1/proxy", node.url];
  const get = (status: number) =>
    connect({ endpoints, fetch: proxyReturning(status) })
      .namespace("default")
      .get("absent");
  expect(await get(502)).toBeUndefined();
  await expect(get(200)).rejects.toThrow("unexpected response (HTTP 200)");
});

it("describes an invalid argument", async () => {
  const items = localClient().namespace("default", { codec: text });
  await expect(items.get("")).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
  await expect(items.set("a", 1 as never)).rejects.toThrow("expected a string, not number");
  await expect(items.set("a", "b", { ttl: "soon" })).rejects.toThrow(/^ttl must .*, not "soon"/);
  await expect(items.set("a", "b", { tags: "t" as never })).rejects.toThrow("an array of strings");
  await expect(localClient().namespace("nowhere").get("a")).rejects.toMatchObject({
    code: "UNKNOWN_NAMESPACE",
    outcome: "refused",
  });
  expect(() => connect({ endpoints: ["127.0.0.1:7501"] })).toThrow("endpoints must be HTTP URLs");
});

/** A client that records its reads, and lets `respond` replace the node's response to them. */
function recordingClient(respond?: (read: cache.v1.GetRequest) => Response) {
  const reads: cache.v1.GetRequest[] = [];
  const send: typeof fetch = async (url, request) => {
    if (!`${url}`.endsWith("/Get")) return fetch(url, request);
    const read = cache.v1.GetRequest.decode(request?.body as Uint8Array);
    reads.push(read);
    return respond?.(read) ?? fetch(url, request);
  };
  return { reads, items: localClient({ fetch: send }).namespace("default", { codec: text }) };
}

it("lets replicas serve its loads, except while a loader runs", async () => {
  const { reads, items } = recordingClient();
  const page = () => items.getOrLoad("outer", () => items.getOrLoad("inner", () => "v"));
  await page().then(page);
  expect(reads.map(({ boundedIfDefault }) => boundedIfDefault)).toEqual([true, false, true]);
});

it("requires replicas to have each of its writes, and keeps the namespace's read mode", async () => {
  const { reads, items } = recordingClient();
  const required = (key: string) => items.get(key).then(() => reads.at(-1)?.atLeast ?? 0);
  let { version: last } = await items.set("own", "v");
  expect([await required("own"), await required("other")]).toEqual([last, 0]);
  for (const write of [
    () => items.delete("own"),
    () => items.getOrLoad("own", () => "v", { tags: ["own"] }),
    () => items.invalidateTags(["own"]),
  ]) {
    await write();
    expect(await required("own")).toBeGreaterThan(last);
    last = await required("own");
  }
  expect(reads.filter(({ readMode }) => readMode !== 0)).toEqual([]);
});

it("takes no stale value from a partitioned replica that lacks its write", async () => {
  const stale = { status: 2, value: Buffer.from("old"), servedBy: { role: 2 } };
  const body = new Uint8Array(cache.v1.GetResponse.encode(stale).finish());
  const { items } = recordingClient(({ readMode }) =>
    readMode === cache.v1.ReadMode.ANY
      ? Response.json({ error: { code: "NO_PRIMARY", outcome: "refused" } }, { status: 503 })
      : new Response(body, { headers: { "content-type": "application/proto" } }),
  );
  expect(await items.get("cut off")).toBe("old");
  await items.set("cut off", "new");
  await expect(items.get("cut off")).rejects.toMatchObject({ code: "NO_PRIMARY" });
});

it("requires replicas to have the writes of an earlier request's client", async () => {
  const send = vi.fn(fetch);
  const items = () => localClient({ fetch: send }).namespace("default", { codec: text });
  const { version } = await items().set("per request", "v");
  await items().getOrLoad("per request", () => "loaded");
  const read = cache.v1.GetRequest.decode(send.mock.lastCall?.[1]?.body as Uint8Array);
  expect(read.atLeast).toBe(version);
});

it("warns once of a loaded value that is too large, and stops serving the old one", async () => {
  using warn = vi.spyOn(console, "warn").mockImplementation(() => undefined);
  await using full = await connectFully({ endpoints: [node.endpoint], shared: false });
  const settings = { max_bytes: "4mb", max_item_bytes: "1kb" };
  const { index } = await full.admin.createNamespace("small", settings);
  await full.admin.waitEffective("small", index, { timeoutMs: 60_000 });
  const work: Promise<unknown>[] = [];
  const items = () =>
    localClient({ waitUntil: (one) => work.push(one) }).namespace("small", { codec: text });
  await items().set("grown", "old", { ttl: "1h", grace: "1h", tags: ["grown"] });
  await items().invalidateTags(["grown"], { soft: true });
  const large = "v".repeat(2000);
  for (const expected of ["old", large]) {
    expect(await items().getOrLoad("grown", () => large)).toBe(expected);
    while (work.length > 0) await work.pop();
  }
  expect(warn.mock.calls).toEqual([[expect.stringMatching(/namespace small.*max_item_bytes/)]]);
});

it("rejects a cacheTimeout of 0, which would bypass the cache", async () => {
  const items = localClient().namespace("default", { codec: text });
  await expect(items.getOrLoad("a", () => "v", { cacheTimeout: 0 })).rejects.toMatchObject({
    code: "INVALID_ARGUMENT",
  });
});
