// No adapter mistakes missing credentials or roles for an outage: each warns once or fails the
// call.
import session from "express-session";
import Keyv from "keyv";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { KeyvHoldfast } from "../../src/adapters/keyv.js";
import { rateLimit } from "../../src/adapters/limit.js";
import { createCacheHandler, createUseCacheHandler } from "../../src/adapters/next.js";
import { QueryCache } from "../../src/adapters/query/query-cache.js";
import { sessionStore } from "../../src/adapters/session.js";
import { FakeCache } from "../../src/sdk/testing.js";

type Use = (cache: FakeCache) => () => Promise<unknown>;

const warningCases: Record<string, Use> = {
  "a Keyv read": (cache) => {
    const keyv = new Keyv({ store: new KeyvHoldfast(cache) });
    keyv.on("error", () => undefined);
    return () => keyv.get("key");
  },
  "a Keyv write": (cache) => {
    const keyv = new Keyv({ store: new KeyvHoldfast(cache) });
    keyv.on("error", () => undefined);
    return () => keyv.set("key", 1);
  },
  "a Next.js read": (cache) => {
    const Handler = createCacheHandler(cache);
    return () => new Handler().get("key", { kind: "FETCH" });
  },
  "a Next.js revalidation": (cache) => {
    const handler = createUseCacheHandler(cache);
    return () => handler.updateTags(["tag"]);
  },
  "a query": (cache) => {
    const runSql = async () => [{ id: "1", replica: "false", schemas: "[]", state: "" }];
    const queries = new QueryCache(cache, {}, { kind: "test", runSql });
    return () => queries.read({ name: "query", parts: [], reads: [] }, async () => []);
  },
};

describe.each(["UNAUTHENTICATED", "PERMISSION_DENIED"] as const)("%s", (code) => {
  const refusingCache = () => {
    const cache = new FakeCache();
    cache.refuse(code);
    onTestFinished(() => cache.refuse(undefined));
    return cache;
  };

  it.each(Object.entries(warningCases))("is reported once by %s", async (_name, use) => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
    onTestFinished(() => warn.mockRestore());
    const run = use(refusingCache());
    await run();
    await run();
    const texts = warn.mock.calls.map(([text]) => `${text}`);
    expect(texts.filter((text) => text.includes("simulated failure"))).toHaveLength(1);
  });

  it("fails the request of a session or a rate limit", async () => {
    const cache = refusingCache();
    const store = sessionStore(session, cache);
    const limit = rateLimit(cache.namespace("default"), { max: 1, per: "1s" });
    expect(await new Promise((done) => store.get("id", done))).toMatchObject({ code });
    expect(await new Promise((done) => limit({}, {}, done))).toMatchObject({ code });
  });
});
