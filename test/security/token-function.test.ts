// A token function may be asynchronous, and its failure is the error of a call.

import { setTimeout as delay } from "node:timers/promises";
import { Client } from "@grpc/grpc-js";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { BearerToken } from "../../src/sdk/call/bearer-token.js";
import { connect, type TokenSource, text } from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";
import { type SecureNode, startSecureNode } from "./secure-node.js";

let secure: SecureNode;
let token: string;

beforeAll(async () => {
  secure = await startSecureNode();
  const { users } = secure.admin.admin;
  await users.create("shop", [{ role: "writer", namespaces: "*" }]);
  ({ token } = await users.newToken("shop"));
});

afterAll(() => secure?.[Symbol.asyncDispose]());

const optionsOf = (source: TokenSource) => ({
  endpoints: [secure.node.address],
  tls: { ca: secure.authority.ca },
  token: source,
  timeoutMs: 30_000,
});

it.each([false, true])("uses the cache with a slow token function (lazy: %s)", async (lazy) => {
  using streams = vi.spyOn(Client.prototype, "makeBidiStreamRequest");
  await using cache = await connect({ ...optionsOf(() => delay(50, `${token}\n`)), lazy });
  const items = cache.namespace("default", { codec: text });
  await eventually(() => items.set(`k${lazy}`, "cached"));
  expect(await items.getOrLoad(`k${lazy}`, () => "loaded")).toBe("cached");
  const paths = streams.mock.calls.map(([path]) => path);
  expect(paths, "requests use the faster socket").not.toContain("/cache.v1.CacheService/Session");
});

const failures: [string, () => unknown][] = [
  ["failed: sealed", () => Promise.reject(new Error("sealed"))],
  ["failed: sealed", () => delay(20).then(() => Promise.reject("sealed"))],
  [
    "failed: sealed",
    () => {
      throw new Error("sealed");
    },
  ],
  ["did not return a Holdfast token", async () => ({ token })],
  ["did not return a Holdfast token", () => undefined],
];

// Vitest fails the run if a rejection is unhandled.
it.each(failures)("rejects calls while the function %s (%#)", async (reason, fail) => {
  const message = expect.stringContaining(`the token function ${reason}`);
  const error = { code: "UNAUTHENTICATED", outcome: "refused", message };
  await expect(connect(optionsOf(fail as () => string))).rejects.toMatchObject(error);

  let source = (): unknown => token;
  await using cache = await connect(optionsOf(() => source() as string));
  const items = cache.namespace("default", { codec: text });
  source = fail;
  await expect(items.set("k", "v")).rejects.toMatchObject(error);
  await expect(items.invalidateAll()).rejects.toMatchObject(error);
  await expect(cache.admin.status()).rejects.toMatchObject(error);
  source = () => token;
  expect(await items.set("k", "v")).toMatchObject({ stored: true });
});

it("connects a lazy client once its token function recovers", async () => {
  let source = (): Promise<string> => Promise.reject(new Error("sealed"));
  await using cache = await connect({ ...optionsOf(() => source()), lazy: true });
  const items = cache.namespace("default", { codec: text });
  await expect(items.set("k", "v")).rejects.toThrow("the token function failed: sealed");
  source = async () => token;
  await eventually(() => items.set("k", "v"));
});

it("shares a pending call of the function, and gives it up after ten seconds", async () => {
  vi.useFakeTimers();
  try {
    const source = vi.fn(() => new Promise<string>(() => undefined));
    const bearer = new BearerToken(source);
    const headers = Promise.allSettled([bearer.header(), bearer.header()]);
    await vi.advanceTimersByTimeAsync(10_000);
    expect(await headers).toMatchObject([{ status: "rejected" }, { status: "rejected" }]);
    source.mockResolvedValue(token);
    expect(await bearer.header()).toBe(`Bearer ${token}`);
    expect(source).toHaveBeenCalledTimes(2);
  } finally {
    vi.useRealTimers();
  }
});

it("reuses a token for as long as its lookup took", async () => {
  let now = 0;
  using _clock = vi.spyOn(performance, "now").mockImplementation(() => now);
  const source = vi.fn(async () => {
    now += 3000;
    return token;
  });
  const bearer = new BearerToken(source);
  const calls: number[] = [];
  for (const pauseMs of [0, 2999, 1]) {
    now += pauseMs;
    await bearer.header();
    calls.push(source.mock.calls.length);
  }
  expect(calls).toEqual([1, 1, 2]);
});

it("warns that the near cache is off only if its token has not been replaced", async () => {
  const { users } = secure.admin.admin;
  const old = await users.newToken("shop");
  let current = old.token;
  using warn = vi.spyOn(process, "emitWarning");
  await using cache = await connect({ ...optionsOf(() => current), near: { maxBytes: "1mb" } });
  const items = cache.namespace("default", { codec: text });
  const untilCached = (key: string) =>
    eventually(async () => {
      const before = cache.near?.hits ?? 0;
      await items.get(key);
      expect(cache.near?.hits).toBeGreaterThan(before);
    });
  await items.set("before", "v");
  await untilCached("before");
  current = token;
  await users.revoke("shop", { tokens: [old.id] });
  await eventually(() => items.set("after", "v"));
  await untilCached("after");
  const warnings = () => warn.mock.calls.filter(([text]) => `${text}`.includes("near cache"));
  expect(warnings()).toEqual([]);
  await users.revoke("shop", { tokens: "all" });
  await eventually(async () => {
    await items.get("after").catch(() => undefined);
    expect(warnings()).toHaveLength(1);
  });
});
