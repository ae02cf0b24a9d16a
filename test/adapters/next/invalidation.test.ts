// Invalidation in both handlers of Next.js: no invalidated value is served as fresh, whenever the
// invalidation comes and whoever sends it.

import { mkdirSync, mkdtempSync, rmSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { anyValue } from "../../../src/adapters/any-value.js";
import {
  createCacheHandler,
  createUseCacheHandler,
  type Durations,
} from "../../../src/adapters/next.js";
import { type Cache, CacheError, connect } from "../../../src/sdk/index.js";
import { NamespaceClient } from "../../../src/sdk/namespace-client.js";
import { FakeCache } from "../../../src/sdk/testing.js";
import { eventually } from "../../eventually.js";
import { peerModules } from "../../frameworks/frameworks.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";
import { type LinkedPair, startLinkedPair } from "../../workers/link/linked-pair.js";

const folder = mkdtempSync(join(tmpdir(), "holdfast-next-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
// The handler reads prerendered pages with the Next.js of the application.
symlinkSync(peerModules("next"), join(folder, "node_modules"), "junction");
let builds = 0;

function newBuild(): string {
  const serverDistDir = join(folder, `${++builds}`, "server");
  for (const router of ["app", "pages"])
    mkdirSync(join(serverDistDir, router), { recursive: true });
  writeFileSync(join(serverDistDir, "../BUILD_ID"), `${builds}`);
  return serverDistDir;
}

const clock = () => performance.timeOrigin + performance.now();
const day = 86_400;

/** One read, and the write of the render that may follow it. */
type Visit = {
  readonly state: "fresh" | "stale" | "miss";
  readonly body: string | undefined;
  /** @param key a different key than the one read, as for a nested `unstable_cache` */
  store(body: string, tags: readonly string[], key?: string): Promise<void>;
};
type Instance = {
  visit(key: string, softTags?: string[]): Promise<Visit>;
  revalidate(tags: string[], durations?: Durations): Promise<void>;
};

function routeHandler(cache: Cache, serverDistDir: string, kind: string): Instance {
  const Handler = createCacheHandler(cache);
  return {
    async visit(key, softTags = []) {
      const request = new Handler({ serverDistDir });
      const entry = await request.get(key, { kind, softTags });
      const seconds = entry?.cacheControl?.revalidate || day;
      const isStale = entry !== null && entry.lastModified + seconds * 1000 < clock();
      return {
        state: entry === null ? "miss" : isStale ? "stale" : "fresh",
        body: entry?.value.html,
        store: (html, tags, written = key) =>
          kind === "FETCH"
            ? request.set(written, { kind, html, revalidate: day }, { tags })
            : request.set(written, { kind, html, headers: { "x-next-cache-tags": tags.join() } }),
      };
    },
    revalidate: (tags, durations) => new Handler({ serverDistDir }).revalidateTag(tags, durations),
  };
}

function useCacheHandler(cache: Cache): Instance {
  const handler = createUseCacheHandler(cache);
  return {
    async visit(key, softTags = []) {
      const entry = await handler.get(key, softTags);
      const times = { timestamp: clock(), stale: 1, revalidate: day, expire: 7 * day };
      return {
        state: entry === undefined ? "miss" : entry.revalidate < 0 ? "stale" : "fresh",
        body: entry && (await new Response(entry.value).text()),
        store: (body, [...tags], written = key) =>
          handler.set(
            written,
            Promise.resolve({ value: new Blob([body]).stream(), tags, ...times }),
          ),
      };
    },
    revalidate: (tags, durations) => handler.updateTags(tags, durations),
  };
}

const handlers: [string, (cache: Cache, build: string) => Instance][] = [
  ["pages", (cache, build) => routeHandler(cache, build, "APP_PAGE")],
  ["data", (cache, build) => routeHandler(cache, build, "FETCH")],
  ["use cache", useCacheHandler],
];

const overlong = "é".repeat(200);
const manyTags = Array.from({ length: 40 }, (_, at) => `tag-${at}`);
const itemsOf = (cache: Cache) => cache.namespace("default", { codec: anyValue });
const stateOf = async (instance: Instance, key = "key", softTags: string[] = []) =>
  (await instance.visit(key, softTags)).state;

/** Revalidates a tag as an earlier release does. */
async function legacyRevalidate(cache: Cache, tag: string, durations?: Durations) {
  await itemsOf(cache).set(`next:${durations ? "stale" : "expired"}:${tag}`, durations ?? {});
  if (durations === undefined && tag !== overlong) await cache.invalidateTags([tag]);
}

describe.each(handlers)("the handler of %s", (name, create) => {
  function start() {
    const [cache, build] = [new FakeCache(), newBuild()];
    return { cache, one: create(cache, build), two: create(cache, build) };
  }

  it.each([
    ["one of more than 16 tags", manyTags, "tag-39"],
    ["an overlong tag", [overlong], overlong],
    ["a tag that only the reader names", ["posts"], "_N_T_/blog"],
  ])("honours %s, even during the render", async (_case, tags, tag) => {
    for (const durations of [undefined, { expire: day }]) {
      for (const isDuring of [false, true]) {
        const { one, two } = start();
        const visit = await one.visit("key");
        if (isDuring) await two.revalidate([tag], durations);
        await visit.store("old", tags);
        if (!isDuring) await two.revalidate([tag], durations);
        const next = await one.visit("key", ["_N_T_/blog"]);
        expect(next.state).toBe(durations ? "stale" : "miss");
        await next.store("new", tags);
        expect(await two.visit("key", ["_N_T_/blog"])).toMatchObject({
          state: "fresh",
          body: "new",
        });
      }
    }
  });

  it("serves a stale entry until the `expire` of the matching revalidation", async () => {
    const { cache, one, two } = start();
    await two.revalidate(["before"], { expire: 1 });
    await (await one.visit("key")).store("old", ["before", "long", "short"]);
    await two.revalidate(["long"], { expire: 3600 });
    cache.advance("10m");
    expect(await stateOf(one)).toBe("stale");
    await two.revalidate(["short"], { expire: 60 });
    cache.advance("59s");
    expect(await stateOf(one)).toBe("stale");
    cache.advance("1s");
    expect(await stateOf(one)).toBe("miss");
  });

  it.each([
    ["has passed", "61s", "0s", 1],
    ["passes later", "30s", "31s", 1],
    ["passes after many further calls", "30s", "31s", 20],
  ] as const)("does not extend an `expire` that %s", async (_case, before, after, calls) => {
    const { cache, one, two } = start();
    await (await one.visit("old")).store("old", ["posts"]);
    await two.revalidate(["posts"], { expire: 60 });
    cache.advance("10s");
    await (await one.visit("newer")).store("newer", ["posts"]);
    cache.advance(before);
    for (let call = 0; call < calls; call++) {
      await two.revalidate(["posts"], { expire: day });
      cache.advance(10);
    }
    if (after !== "0s") cache.advance(after);
    expect([await stateOf(one, "old"), await stateOf(one, "newer")]).toEqual(["miss", "stale"]);
  });

  it.each<[string, (cache: Cache, other: Instance) => Promise<unknown>, Visit["state"]]>([
    ["another tag", (cache) => cache.invalidateTags(["other"]), "fresh"],
    ["its tag", (cache) => cache.invalidateTags(["tag-39"]), "miss"],
    ["a reader's tag", (cache) => cache.invalidateTags(["_N_T_/blog"]), "miss"],
    ["its tag, softly", (_cache, other) => other.revalidate(["tag-39"], { expire: day }), "stale"],
    ["the namespace", (cache) => itemsOf(cache).invalidateAll(), "miss"],
  ])("honours the invalidation of %s during a render without a read", async (_case, run, state) => {
    for (const isFirstRequest of [true, false]) {
      const { cache, one, two } = start();
      await (await two.visit("key")).store("previous", []);
      if (!isFirstRequest) await one.visit("earlier");
      const outer = await one.visit("outer");
      await run(cache, two);
      for (let read = 0; read < 50; read++) await one.visit(`later-${read}`);
      await outer.store("old", manyTags, "key");
      const next = await two.visit("key", ["_N_T_/blog"]);
      // The first request of these handlers begins before any invalidation stamp, so its result is
      // not stored.
      const isDropped = isFirstRequest && state === "stale" && ["pages", "data"].includes(name);
      const wanted = isDropped ? "miss" : state;
      expect([next.state, next.body]).toEqual([wanted, wanted === "miss" ? undefined : "old"]);
    }
  });

  it("does not store a render that has neither a read nor an earlier stamp", async () => {
    const cache = new FakeCache();
    cache.refuse("NO_PRIMARY");
    const one = create(cache, newBuild());
    const outer = await one.visit("outer");
    cache.refuse(undefined);
    await outer.store("unverified", ["posts"], "key");
    expect(await stateOf(one)).toBe("miss");
  });

  it("delivers the strictest revalidation of an outage, and stores no render from it", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const { cache, one, two } = start();
    for (const key of ["hard", "soft"]) await (await one.visit(key)).store("old", [key]);
    cache.refuse("NO_PRIMARY");
    const duringOutage = await two.visit("key");
    await one.revalidate(["hard"]);
    await one.revalidate(["hard", "soft"], { expire: day });
    await vi.advanceTimersByTimeAsync(3000);
    cache.refuse(undefined);
    await duringOutage.store("unverified", ["other"]);
    expect([await stateOf(one, "soft"), await stateOf(two)]).toEqual(["miss", "miss"]);
    await vi.advanceTimersByTimeAsync(1000);
    expect([await stateOf(two, "hard"), await stateOf(two, "soft")]).toEqual(["miss", "stale"]);
  });

  it.each([
    [undefined, "miss"],
    [{ expire: day }, "stale"],
  ])("reads its own revalidation (%o) while that is in flight", async (durations, state) => {
    const { one } = start();
    for (const key of ["posts", "other"]) await (await one.visit(key)).store("old", [key]);
    const { invalidateTags } = NamespaceClient.prototype;
    const spy = vi.spyOn(NamespaceClient.prototype, "invalidateTags");
    onTestFinished(() => spy.mockRestore());
    spy.mockImplementation(async function (this: NamespaceClient<unknown>, ...args) {
      await new Promise(setImmediate);
      return invalidateTags.apply(this, args);
    });
    const revalidating = one.revalidate(["posts"], durations);
    expect([await stateOf(one, "other"), await stateOf(one, "posts")]).toEqual(["fresh", state]);
    await revalidating;
  });

  it("writes the records that instances of earlier releases read", async () => {
    const { cache, one } = start();
    await one.revalidate([overlong]);
    await one.revalidate(["posts"], { expire: 60 });
    expect(await itemsOf(cache).get(`next:expired:${overlong}`)).toBeDefined();
    expect(await itemsOf(cache).get("next:stale:posts")).toMatchObject({ expire: 60 });
  });

  describe("agrees with a model", () => {
    let node: OneNode;
    let real: Cache;
    beforeAll(async () => {
      node = await startOneNode();
      real = await connect({ endpoints: [node.address] });
      await eventually(() => itemsOf(real).set("ready", 1));
    });
    afterAll(async () => {
      await real?.close();
      await node?.[Symbol.asyncDispose]();
    });

    it("keeps an entry for new readers after deletes of keys", async () => {
      const instance = create(real, newBuild());
      const keys = async () => {
        const all = [];
        for await (const key of itemsOf(real).keys()) all.push(`${key}`);
        return all;
      };
      await (await instance.visit("shared")).store("menu", ["menu"]);
      await instance.visit("shared", ["_N_T_/new"]);
      // A delete of a guard's own key is certain to be in the guard's bucket.
      const guards = (await keys()).filter((key) => key.includes(":guard:"));
      expect(guards.length).toBeGreaterThan(0);
      await itemsOf(real).invalidateKeys(guards);
      expect(await stateOf(instance, "shared", ["_N_T_/new"])).toBe("fresh");
      await real.invalidateTags(["_N_T_/new"]);
      expect(await stateOf(instance, "shared", ["_N_T_/new"])).toBe("miss");
    });

    it.each([
      ["the fake", 50],
      ["a node", 2],
    ])("on %s", async (target, numRuns) => {
      const property = fc.asyncProperty(steps, async (all) => {
        const [cache, build] = [target === "a node" ? real : new FakeCache(), newBuild()];
        await itemsOf(cache).invalidateAll();
        await compareWithModel(cache, [create(cache, build), create(cache, build)], all);
      });
      await fc.assert(property, { seed: 20_261_227, numRuns });
    });
  });
});

const ownTags = ["a", "tag-39", overlong];
const readerTags = ["_N_T_/x", "_N_T_/y"];
const steps = fc.array(
  fc.record({
    action: fc.constantFrom(
      ...["read", "read", "read", "store", "store", "expire", "soften", "external", "evict"],
      ...["released expire", "released soften"],
    ),
    instance: fc.nat(1),
    key: fc.constantFrom("k1", "k2"),
    tag: fc.constantFrom(...ownTags, ...readerTags),
    tags: fc.subarray(ownTags),
    softTags: fc.subarray(readerTags),
    choice: fc.nat(100),
  }),
  { minLength: 40, maxLength: 60 },
);
type Steps = typeof steps extends fc.Arbitrary<infer All> ? All : never;

/** The model knows in which step each render began and each tag was last invalidated. */
async function compareWithModel(cache: Cache, instances: Instance[], all: Steps): Promise<void> {
  const [expired, softened] = [new Map<string, number>(), new Map<string, number>()];
  const renders: { visit: Visit; began: number }[] = [];
  const tagsOf = new Map<number, string[]>();
  for (const [now, { action, key, tag, tags, softTags, choice, ...step }] of all.entries()) {
    const instance = instances[step.instance] as Instance;
    const durations = action.endsWith("soften") ? { expire: day } : undefined;
    if (action === "read") {
      const visit = await instance.visit(key, softTags);
      const began = Number(visit.body);
      const hit = (times: Map<string, number>) =>
        [...(tagsOf.get(began) ?? []), ...softTags].filter((one) => (times.get(one) ?? -1) > began);
      if (visit.state !== "miss") expect(hit(expired)).toEqual([]);
      if (visit.state === "fresh") expect(hit(softened)).toEqual([]);
      else renders.push({ visit, began: now });
    } else if (action === "store") {
      const [render] = renders.splice(choice % Math.max(1, renders.length), 1);
      if (render === undefined) continue;
      tagsOf.set(render.began, choice % 2 === 0 ? tags : [...manyTags, ...tags]);
      await render.visit.store(`${render.began}`, tagsOf.get(render.began) ?? []);
    } else if (action === "evict") {
      // An earlier release leaves only a record of its revalidation.
      const keys = [];
      for await (const one of itemsOf(cache).keys()) if (`${one}`.includes("{")) keys.push(one);
      await itemsOf(cache).invalidateKeys(
        keys.sort().filter((_key, at) => (at + choice) % 3 === 0),
      );
    } else if (action !== "external" || tag !== overlong) {
      if (action === "external") await cache.invalidateTags([tag]);
      else if (action.startsWith("released")) await legacyRevalidate(cache, tag, durations);
      else await instance.revalidate([tag], durations);
      (durations ? softened : expired).set(tag, now);
    }
  }
  // A cache that never hits would also pass the checks above. Records of earlier releases cost one
  // extra render.
  const [one, two] = instances as [Instance, Instance];
  await eventually(async () => {
    for (const _round of [1, 2]) await (await one.visit("k1", readerTags)).store("last", ownTags);
    expect(await stateOf(two, "k1", readerTags)).toBe("fresh");
  });
}

describe("a page from the build", () => {
  function start() {
    const [cache, build] = [new FakeCache(), newBuild()];
    const meta = JSON.stringify({ headers: { "x-next-cache-tags": manyTags.join() } });
    const anHourAgo = Date.now() / 1000 - 3600;
    for (const [suffix, text] of Object.entries({ html: "built", rsc: "", meta })) {
      writeFileSync(join(build, `app/post.${suffix}`), text);
      utimesSync(join(build, `app/post.${suffix}`), anHourAgo, anHourAgo);
    }
    return { cache, instance: (client: Cache = cache) => routeHandler(client, build, "APP_PAGE") };
  }

  it("is served, whatever was revalidated before the build", async () => {
    const { cache, instance } = start();
    await useCacheHandler(cache).revalidate(["tag-1"]);
    await legacyRevalidate(cache, "tag-2", { expire: 1 });
    cache.advance("2h");
    expect(await instance().visit("/post")).toMatchObject({ state: "fresh", body: "built" });
    expect(await stateOf(instance(), "/other")).toBe("miss");
  });

  it("is invalidated for all instances, even before its first visit", async () => {
    const invalidations: [(cache: Cache) => Promise<unknown>, Visit["state"]][] = [
      [(cache) => cache.invalidateTags(["tag-39"]), "miss"],
      [(cache) => useCacheHandler(cache).revalidate(["tag-39"]), "miss"],
      [(cache) => useCacheHandler(cache).revalidate(["tag-39"], { expire: day }), "stale"],
      [(cache) => legacyRevalidate(cache, "tag-39", { expire: day }), "stale"],
    ];
    for (const [invalidate, state] of invalidations) {
      const { cache, instance } = start();
      await instance().visit("/other");
      await new Promise(setImmediate);
      await invalidate(cache);
      expect(await stateOf(instance(), "/post")).toBe(state);
    }
  });

  it("honours a revalidation between the build and the first start", async () => {
    const { cache, instance } = start();
    await legacyRevalidate(cache, "tag-39");
    cache.advance("10m");
    expect(await stateOf(instance(), "/post")).toBe("miss");
  });

  it("is not served again after its replacement is removed", async () => {
    const { cache, instance } = start();
    await (await instance().visit("/post")).store("new", ["other"]);
    expect((await instance().visit("/post")).body).toBe("new");
    await cache.invalidateTags(["other"]);
    expect(await stateOf(instance(), "/post")).toBe("miss");
  });

  describe("in linked regions", () => {
    let pair: LinkedPair;
    beforeAll(async () => {
      pair = await startLinkedPair({ default: { link: "writes" } });
    });
    afterAll(() => pair[Symbol.asyncDispose]());

    it("is served in both, and stays invalidated when the adapter's records expire", async () => {
      const { instance } = start();
      const [eu, us] = [instance(pair.eu), instance(pair.us)];
      for (const one of [eu, us, eu]) {
        expect(await stateOf(one, "/post")).toBe("fresh");
        await pair.awaitDelivery();
      }
      await eu.revalidate(["tag-1"]);
      await pair.awaitDelivery();
      for (const cache of [pair.eu, pair.us]) {
        const items = itemsOf(cache);
        for await (const key of items.keys()) await items.invalidateKeys([key], { local: true });
        expect(await stateOf(instance(cache), "/post")).toBe("miss");
        await items.invalidateAll({ local: true });
        expect(await stateOf(instance(cache), "/post")).toBe("miss");
      }
    });

    it("keeps a region's revalidation record, unless another's expires sooner", async () => {
      const [eu, us] = [useCacheHandler(pair.eu), useCacheHandler(pair.us)];
      await (await us.visit("key")).store("old", ["first", "second"]);
      for (const one of [us, eu]) await one.revalidate(["first"], { expire: day });
      await pair.awaitDelivery();
      expect(await stateOf(us)).toBe("stale");
      await us.revalidate(["second"], { expire: day });
      await eu.revalidate(["first"], { expire: 1 });
      await pair.awaitDelivery();
      expect(await stateOf(us)).toBe("miss");
    });
  });

  it("stays invalidated when a new instance replaces the lost stamp", async () => {
    const { cache, instance } = start();
    const running = instance();
    expect(await stateOf(running, "/post")).toBe("fresh");
    await running.revalidate(["tag-1"]);
    await itemsOf(cache).invalidateAll();
    const started = instance();
    await started.visit("/post");
    expect(await stateOf(running, "/post")).toBe("miss");
    expect(await stateOf(started, "/post")).toBe("miss");
  });

  it("is not served once the cluster has lost the build's stamp", async () => {
    const { cache, instance } = start();
    const running = instance();
    expect(await stateOf(running, "/post")).toBe("fresh");
    await itemsOf(cache).invalidateAll();
    expect([await stateOf(running, "/post"), await stateOf(instance(), "/post")]).toEqual([
      "miss",
      "miss",
    ]);
  });
});

it("revalidates a tag while in-sync sets are rejected, as after the loss of a region", async () => {
  const cache = new FakeCache();
  const [sender, reader] = [useCacheHandler(cache), useCacheHandler(cache)];
  await (await reader.visit("page")).store("old", ["tag"]);
  expect((await reader.visit("page")).state).toBe("fresh");
  const { set } = NamespaceClient.prototype;
  const spy = vi.spyOn(NamespaceClient.prototype, "set");
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: NamespaceClient<unknown>, key, value, options) {
    if (options?.writeConcern === "async") return set.call(this, key, value, options);
    return Promise.reject(new CacheError("NOT_ENOUGH_REPLICAS", "only one region is in sync"));
  });
  await sender.revalidate(["tag"]);
  expect(spy).toHaveBeenCalled();
  spy.mockRestore();
  expect((await reader.visit("page")).state).toBe("miss");
});
