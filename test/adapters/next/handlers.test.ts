// The Next.js cache handlers, called through their interfaces by two application instances on the
// fake of `holdfast/testing`.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { createCacheHandler, createUseCacheHandler } from "../../../src/adapters/next.js";
import { FakeCache } from "../../../src/sdk/testing.js";
import { eventually } from "../../eventually.js";

const folder = mkdtempSync(join(tmpdir(), "holdfast-next-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

// These builds have no prerendered pages. invalidation.test.ts reads some with the real Next.js.
const fileCache = join(folder, "node_modules/next/dist/server/lib/incremental-cache");
mkdirSync(fileCache, { recursive: true });
writeFileSync(
  join(fileCache, "file-system-cache.js"),
  "exports.default = class { async get() {} };",
);

/** The options that Next.js gives to the handlers of a build. */
function contextOf(build: string): { serverDistDir: string } {
  const serverDistDir = join(folder, build, "server");
  mkdirSync(serverDistDir, { recursive: true });
  writeFileSync(join(folder, build, "BUILD_ID"), build);
  return { serverDistDir };
}

const page = (html: string, tags = "_N_T_/layout,_N_T_/,posts") => ({
  kind: "APP_PAGE",
  html,
  rscData: Buffer.from("rsc"),
  segmentData: new Map([["/_tree", Buffer.from("tree")]]),
  headers: { "x-next-cache-tags": tags },
  status: 200,
});
const data = (body: string) => ({
  kind: "FETCH",
  data: { body, headers: {}, url: "" },
  revalidate: 60,
});
const asPage = { kind: "APP_PAGE" };
const asData = { kind: "FETCH", tags: ["posts"], softTags: ["_N_T_/blog"], revalidate: 60 };

describe("the page and data cache handler", () => {
  /** Two instances. Next.js creates a handler for each request. */
  function instances() {
    const cache = new FakeCache();
    const [One, Two] = [createCacheHandler(cache), createCacheHandler(cache)];
    const context = contextOf("build-1");
    return { cache, one: () => new One(context), two: () => new Two(context) };
  }

  it("shares pages between instances and preserves their types", async () => {
    const { cache, one, two } = instances();
    expect(await two().get("/", asPage)).toBeNull();
    const cacheControl = { revalidate: 10, expire: 60 };
    await one().set("/", page("a"), { cacheControl });
    cache.advance(5000);
    const entry = await two().get("/", asPage);
    expect(entry).toMatchObject({ value: page("a"), cacheControl });
    expect(Buffer.isBuffer(entry?.value.segmentData.get("/_tree"))).toBe(true);
    const ageMs = performance.timeOrigin + performance.now() - (entry?.lastModified ?? 0);
    expect(Math.round(ageMs / 1000)).toBeGreaterThanOrEqual(5);
    cache.advance(55_000);
    expect(await two().get("/", asPage)).toBeNull();
  });

  it.each(["build", "server"])("separates the deployments that the %s names", async (source) => {
    onTestFinished(() => void vi.unstubAllEnvs());
    const cache = new FakeCache();
    const deploy = (deploymentId: string) => {
      const context = contextOf(source);
      const manifest = join(folder, source, "required-server-files.json");
      if (source === "server") vi.stubEnv("NEXT_DEPLOYMENT_ID", deploymentId);
      else writeFileSync(manifest, JSON.stringify({ config: { deploymentId } }));
      return new (createCacheHandler(cache))(context);
    };
    await deploy("blue").set("/", page("a"));
    expect(await deploy("green").get("/", asPage)).toBeNull();
    expect(await deploy("blue").get("/", asPage)).toMatchObject({ value: page("a") });
  });

  it.each([
    ["/", "/index"],
    ["/index/a", "/index/index/a"],
    ["/de/indexes", "/routes/PAGES/0f/$/de/indexes"],
  ])("has %s rendered instead of restoring the build's 404", async (path, key) => {
    const context = contextOf("drafts");
    const manifest = JSON.stringify({ notFoundRoutes: [path] });
    writeFileSync(join(folder, "drafts/prerender-manifest.json"), manifest);
    const handler = new (createCacheHandler(new FakeCache()))(context);
    // After a failed render, Next.js stores what it has read.
    await handler.set(key, (await handler.get(key))?.value);
    expect(await handler.get(key)).toMatchObject({ lastModified: -1 });
    await handler.set(key, null);
    expect(await handler.get(key)).toMatchObject({ value: null });
    expect(await handler.get("/other")).toBeNull();
  });

  it.each(["read", "write"])("delivers res.revalidate() after its %s has failed", async (step) => {
    const context = contextOf("on-demand");
    const manifest = JSON.stringify({ preview: { previewModeId: "secret" } });
    writeFileSync(join(folder, "on-demand/prerender-manifest.json"), manifest);
    const cache = new FakeCache();
    const [One, Two] = [createCacheHandler(cache), createCacheHandler(cache)];
    for (const token of ["wrong", "secret"]) {
      const handler = new One({ ...context, _requestHeaders: { "x-prerender-revalidate": token } });
      await handler.get(`/${token}`);
      await handler.set(`/${token}`, page("old"));
      if (step === "read") cache.refuse("NO_PRIMARY");
      await handler.get(`/${token}`);
      cache.refuse("NO_PRIMARY");
      await handler.set(`/${token}`, page("new"));
      cache.refuse(undefined);
    }
    expect(await new One(context).get("/secret")).toBeNull();
    await eventually(async () => expect(await new Two(context).get("/secret")).toBeNull());
    expect(await new Two(context).get("/wrong")).toMatchObject({ value: page("old") });
  });

  it("drops the old page and warns when the new one is too large", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
    const { one, two } = instances();
    await one().set("/", page("old"));
    await one().set("/", page("x".repeat(9_000_000)));
    const texts = warn.mock.calls.map(([text]) => String(text));
    warn.mockRestore();
    expect(await two().get("/", asPage)).toBeNull();
    expect(texts).toEqual([
      expect.stringMatching(/cannot store next:page:build-1:\/: .*the old value was removed$/),
    ]);
  });

  it("caches a not-found page", async () => {
    const { one, two } = instances();
    await one().set("/gone", null, { cacheControl: { revalidate: 10 } });
    expect(await two().get("/gone", asPage)).toMatchObject({ value: null });
  });

  it("isolates pages by build, but shares data across builds", async () => {
    const { cache, one } = instances();
    await one().set("/", page("old"));
    await one().set("hash", data("posts"), { tags: ["posts"] });
    const Next = createCacheHandler(cache);
    const next = new Next(contextOf("build-2"));
    expect(await next.get("/", asPage)).toBeNull();
    expect(await next.get("hash", asData)).toMatchObject({ value: data("posts") });
    const building = new Next({ serverDistDir: join(folder, "none", "server") });
    await building.set("/", page("early"));
    expect(await building.get("/", asPage)).toBeNull();
  });

  it("invalidates an entry in all instances by any of its tags", async () => {
    const { cache, one, two } = instances();
    const many = Array.from({ length: 40 }, (_, at) => `tag-${at}`);
    for (const tag of ["posts", "tag-39", "_N_T_/blog"]) {
      await one().set("/", page("a", ["posts", ...many, "_N_T_/blog"].join(",")));
      await one().set("hash", data("a"), { tags: ["posts"] });
      cache.advance(1000);
      expect(await two().get("/", asPage)).not.toBeNull();
      await two().revalidateTag(tag);
      expect(await one().get("/", asPage)).toBeNull();
      expect(await one().get("hash", asData)).toEqual(tag === "tag-39" ? expect.anything() : null);
      cache.advance(1000);
      await one().set("/", page("b"));
      expect(await two().get("/", asPage)).toMatchObject({ value: page("b") });
      cache.advance(1000);
    }
    // Any other program may do the same.
    await cache.invalidateTags(["posts"]);
    expect(await two().get("/", asPage)).toBeNull();
  });

  it("discards an entry rendered from data older than the revalidation", async () => {
    const { cache, one, two } = instances();
    const rendering = one();
    vi.useFakeTimers({ toFake: ["performance"] });
    try {
      expect(await rendering.get("/", asPage)).toBeNull();
      vi.advanceTimersByTime(2000);
      cache.advance(2000);
      await two().revalidateTag(["posts"]);
      vi.advanceTimersByTime(500);
      cache.advance(500);
      await rendering.set("/", page("of old data"));
    } finally {
      vi.useRealTimers();
    }
    expect(await two().get("/", asPage)).toBeNull();
  });

  it("lets stale entries be served for as long as the revalidation allows", async () => {
    const { cache, one, two } = instances();
    await one().set("/", page("a"), { cacheControl: { revalidate: false } });
    await one().set("hash", data("a"), { tags: ["posts"] });
    cache.advance(1000);
    await two().revalidateTag("posts", { expire: 300 });
    const now = performance.timeOrigin + performance.now();
    const stale = await one().get("/", asPage);
    const { revalidate } = stale?.cacheControl ?? { revalidate: false };
    expect((stale?.lastModified ?? now) + Number(revalidate) * 1000).toBeLessThan(now);
    expect((await one().get("hash", asData))?.lastModified).toBeLessThan(now - 60_000);
    cache.advance("5m");
    expect(await one().get("/", asPage)).toBeNull();
  });

  it("works during a cache outage and delivers revalidations afterwards", async () => {
    const { cache, one, two } = instances();
    await one().set("/", page("a"));
    cache.refuse("NO_PRIMARY");
    expect(await one().get("/", asPage)).toBeNull();
    await one().set("/", page("b"));
    await one().revalidateTag("posts");
    cache.refuse(undefined);
    expect(await one().get("/", asPage)).toBeNull();
    await eventually(async () => expect(await two().get("/", asPage)).toBeNull());
    cache.advance(1000);
    await eventually(async () => {
      await one().set("/", page("c"));
      expect(await one().get("/", asPage)).toMatchObject({ value: page("c") });
    });
  });
});

describe('the handler of "use cache"', () => {
  const entryOf = (body: string, overrides: object = {}) => ({
    value: new Blob([body]).stream(),
    tags: ["posts"],
    stale: 30,
    timestamp: performance.timeOrigin + performance.now(),
    expire: 3600,
    revalidate: 60,
    ...overrides,
  });
  const instances = () => {
    const cache = new FakeCache();
    return { cache, one: createUseCacheHandler(cache), two: createUseCacheHandler(cache) };
  };

  it("shares results between instances", async () => {
    const { cache, one, two } = instances();
    await one.set("key", Promise.resolve(entryOf("result")));
    cache.advance(1000);
    const entry = await two.get("key", []);
    expect(entry).toMatchObject({ tags: ["posts"], stale: 30, expire: 3600, revalidate: 60 });
    expect(await new Response(entry?.value).text()).toBe("result");
    expect(await two.getExpiration()).toBe(Number.POSITIVE_INFINITY);
    cache.advance("1h");
    expect(await two.get("key", [])).toBeUndefined();
  });

  it("waits for a pending store, and skips failed or uncacheable results", async () => {
    const { one } = instances();
    let finish = (_entry: ReturnType<typeof entryOf>): void => {};
    const pending = new Promise<ReturnType<typeof entryOf>>((resolve) => {
      finish = resolve;
    });
    void one.set("key", pending);
    const entry = one.get("key", []);
    finish(entryOf("late"));
    expect(await new Response((await entry)?.value).text()).toBe("late");
    await one.set("failed", Promise.reject(new Error("render")));
    await one.set("dynamic", Promise.resolve(entryOf("x", { expire: 0 })));
    expect([await one.get("failed", []), await one.get("dynamic", [])]).toEqual([
      undefined,
      undefined,
    ]);
  });

  it("invalidates by result tags and page tags in all instances", async () => {
    const { cache, one, two } = instances();
    for (const revalidate of [
      () => two.updateTags(["posts"]),
      () => two.updateTags(["_N_T_/blog"]),
      () => two.expireTags("posts", "other"),
    ]) {
      cache.advance(1000);
      await one.set("key", Promise.resolve(entryOf("result")));
      cache.advance(1000);
      expect(await one.get("key", ["_N_T_/blog"])).toBeDefined();
      await revalidate();
      expect(await one.get("key", ["_N_T_/blog"])).toBeUndefined();
    }
    cache.advance(1000);
    await one.set("key", Promise.resolve(entryOf("result")));
    cache.advance(1000);
    await two.updateTags(["posts"], { expire: 60 });
    expect(await one.get("key", [])).toMatchObject({ revalidate: -1 });
    cache.advance("1m");
    expect(await one.get("key", [])).toBeUndefined();
  });
});
