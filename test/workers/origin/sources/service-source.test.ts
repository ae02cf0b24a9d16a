// How a worker calls an HTTP origin and handles each response.
import { createServer, type RequestListener, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import { ServiceSource } from "../../../../src/workers/origin/sources/service-source.js";
import { eventually } from "../../../eventually.js";

let server: Server;
let handler: RequestListener;
let requestCount = 0;
let source: ServiceSource;

beforeAll(async () => {
  server = createServer((request, response) => {
    requestCount++;
    handler(request, response);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
});
afterAll(() => {
  server?.closeAllConnections();
  server?.close();
});
beforeEach(() => {
  requestCount = 0;
  const headers = { Authorization: "Bearer x" };
  source = new ServiceSource({ url: `${urlOf(server)}/v1/{key}`, headers });
});

const urlOf = (one: Server) => `http://127.0.0.1:${(one.address() as AddressInfo).port}`;
const load = (signal = new AbortController().signal) => source.load("a", signal);
const respondWith = (status: number, headers: Record<string, string>, body = "body") => {
  handler = (_request, response) => void response.writeHead(status, headers).end(body);
};

const minute = { "cache-control": "max-age=60" };

it.each([
  ["for the namespace's TTL without cache headers", {}, undefined],
  ["for the namespace's TTL if it only permits caching", { "cache-control": "public" }, undefined],
  ["for its max-age", { "cache-control": "max-age=60" }, 60_000],
  [
    "for the part of its max-age that is left",
    { "cache-control": "max-age=60", age: "50" },
    10_000,
  ],
  [
    "for its max-age, ignoring stale-* directives",
    { "cache-control": "max-age=60, stale-if-error=600, stale-while-revalidate=600" },
    60_000,
  ],
  ["for its max-age, even with Set-Cookie", { ...minute, "set-cookie": "lb=1" }, 60_000],
  ["for its max-age, in capitals", { "cache-control": "Max-Age=60" }, 60_000],
  [
    "for its max-age, if only some of its headers are private",
    { "cache-control": 'no-cache="set-cookie, x", max-age=60, proxy-revalidate' },
    60_000,
  ],
  ["for at most ten years", { "cache-control": "max-age=99999999999" }, 315_360_000_000],
  ["not at all if it is private", { "cache-control": "private, max-age=60" }, 0],
  ["not at all if it must always be revalidated", { "cache-control": "no-cache", etag: "1" }, 0],
])("caches a response %s", async (_how, headers, ttlMs) => {
  respondWith(200, headers as Record<string, string>);
  const item = await load();
  expect(item && Buffer.from(item.value).toString()).toBe("body");
  if (ttlMs === undefined) expect(item?.ttlMs).toBeUndefined();
  // A second may pass meanwhile.
  else expect(Math.ceil((item?.ttlMs ?? -1) / 5000) * 5000).toBe(ttlMs);
});

it("honours Retry-After", async () => {
  respondWith(429, { "retry-after": "30" });
  await expect(load()).rejects.toThrow("the origin service returned HTTP 429");
  respondWith(200, {});
  await expect(load()).rejects.toThrow(/sent Retry-After; loads resume in (?:30|29) s/);
  expect(requestCount).toBe(1);
});

it("keeps honouring Retry-After when an older request completes later", async () => {
  let finish = (): void => undefined;
  handler = (_request, response) => {
    finish = () => void response.writeHead(500).end();
  };
  const older = load();
  await eventually(() => expect(requestCount).toBe(1));
  respondWith(429, { "retry-after": "30" });
  await expect(load()).rejects.toThrow("the origin service returned HTTP 429");
  finish();
  await expect(older).rejects.toThrow("the origin service returned HTTP 500");
  await expect(load()).rejects.toThrow("sent Retry-After");
});

it("revalidates with conditional requests and keeps unchanged values", async () => {
  const seen: unknown[] = [];
  handler = ({ headers }, response) => {
    seen.push([headers["if-none-match"], headers["if-modified-since"]]);
    if (headers["if-none-match"] === '"1"') response.writeHead(304, { etag: '"1"' }).end();
    else response.writeHead(200, { ...minute, age: "50", etag: '"1"' }).end("body");
  };
  expect((await load())?.ttlMs).toBeLessThanOrEqual(10_000);
  for (let i = 0; i < 2; i++) {
    const item = await load();
    expect(item && Buffer.from(item.value).toString()).toBe("body");
    expect(Math.ceil((item?.ttlMs ?? 0) / 5000) * 5000).toBe(60_000);
  }
  expect(seen).toEqual([
    [undefined, undefined],
    ['"1"', undefined],
    ['"1"', undefined],
  ]);
});

it("requests only the key's own resource", async () => {
  const paths: unknown[] = [];
  handler = ({ url }, response) => void response.end(String(paths.push(url)));
  for (const key of [".", "..", "a/../b", "..\\b"]) {
    await expect(source.load(key, new AbortController().signal)).rejects.toThrow(
      "cannot be used in a URL path",
    );
  }
  for (const key of ["...", "a.b/c", "a?b#c"]) await source.load(key, new AbortController().signal);
  source = new ServiceSource({ url: `${urlOf(server)}/v1?id={key}`, headers: {} });
  await source.load("..", new AbortController().signal);
  expect(paths).toEqual(["/v1/...", "/v1/a.b%2Fc", "/v1/a%3Fb%23c", "/v1?id=.."]);
});

it("retries after a failure without Retry-After", async () => {
  respondWith(503, {});
  await expect(load()).rejects.toThrow("the origin service returned HTTP 503");
  respondWith(200, {});
  expect(await load()).toBeDefined();
});

it("follows no redirect, so that its headers do not leak", async () => {
  respondWith(302, { location: `${urlOf(server)}/elsewhere` });
  await expect(load()).rejects.toThrow("HTTP 302; redirects are not followed");
  expect(requestCount).toBe(1);
});

it("stops reading an endless response at the item size limit", async () => {
  let sent = 0;
  handler = (_request, response) => {
    const writeMore = () => {
      if (response.destroyed) return;
      sent += 65_536;
      response.write(Buffer.alloc(65_536), (error) => error || setImmediate(writeMore));
    };
    response.on("close", () => response.destroy());
    writeMore();
  };
  await expect(load()).rejects.toThrow("exceeds 8 MiB");
  expect(sent).toBeLessThan(64 * 1024 * 1024);
});

it("reports why a request failed", async () => {
  const controller = new AbortController();
  handler = () => controller.abort();
  await expect(load(controller.signal)).rejects.toThrow("did not respond in time");
  const closed = createServer();
  await new Promise<void>((resolve) => closed.listen(0, "127.0.0.1", resolve));
  const url = `${urlOf(closed)}/{key}`;
  await new Promise((resolve) => closed.close(resolve));
  source = new ServiceSource({ url, headers: {} });
  await expect(load()).rejects.toThrow(/cannot be reached: .*ECONNREFUSED/);
});
