// Loaders that read other cached values. A page is built from a product, and both have its tag.
import { setTimeout as delay } from "node:timers/promises";
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import { cache as messages } from "../../../src/gen/messages.js";
import { OperationRun } from "../../../src/sdk/call/operation-run.js";
import { FakeStore } from "../../../src/sdk/fake-store.js";
import {
  type CacheClient,
  connect,
  type LoadOptions,
  type LoadStatus,
  type NamespaceClient,
  text,
} from "../../../src/sdk/index.js";
import { LoaderInputs } from "../../../src/sdk/load/loader-inputs.js";
import { RunningLoader } from "../../../src/sdk/load/running-loads.js";
import { NearReader } from "../../../src/sdk/near/near-reader.js";
import { FakeCache } from "../../../src/sdk/testing.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";
import { onVirtualTime } from "../../virtual-time.js";
import { FakeCluster } from "../fake-cluster.js";

type Items = NamespaceClient<string>;
type Source = () => Promise<string | undefined> | string;
type Load = (
  items: Items,
  key: string,
  source: Source,
  given?: LoadOptions<string>,
) => Promise<string | undefined>;

const options = { ttl: "1h", grace: "1h", tags: ["product"] };
const untagged = { ...options, tags: [] };
const one: Load = (items, key, source, given = options) => items.getOrLoad(key, source, given);
const many: Load = async (items, key, source, given = options) =>
  (await items.getOrLoadMany([key], async () => [await source()], given))[0];
const loads = Object.entries({ getOrLoad: one, getOrLoadMany: many });
const pairs = loads.flatMap(([name, outer]) =>
  loads.map(([other, inner]) => ({ name: `${other} within ${name}`, outer, inner })),
);

const newPrice = (): Promise<string> => delay(5, "new");
const down = (): Promise<never> => Promise.reject(new Error("the origin is down"));
const hung = (): Promise<string> => delay(9000, "new");

/** A cache whose keys have the value "old", which was invalidated softly. */
async function withStale(...keys: string[]): Promise<{ cache: FakeCache; items: Items }> {
  const cache = new FakeCache();
  const items = cache.namespace("default", { codec: text });
  for (const key of keys) await one(items, key, () => "old");
  await items.invalidateTags(options.tags, { soft: true });
  return { cache, items };
}

/** Makes every near cache respond with "old", as if it lacked an invalidation. */
function makeNearCachesLag(version = 1): void {
  const item = { promise: Promise.resolve("old"), fields: { value: "old", version } };
  vi.spyOn(NearReader.prototype, "find").mockImplementation((key, freshness) =>
    key === "product" && freshness?.readMode !== "linearizable" ? (item as never) : undefined,
  );
}

const reads = Object.entries<(items: Items) => Promise<string | undefined>>({
  get: (items) => items.get("product"),
  "get with a timeout": (items) => items.get("product", { timeoutMs: 4000 }),
  getMany: async (items) => (await items.getMany(["product"]))[0],
  lookup: (items) => items.lookup("product").then((it) => (it.status === "HIT" ? it.value : "")),
  getOrLoad: (items) => one(items, "product", down),
  getOrLoadMany: (items) => many(items, "product", down),
});

afterEach(() => void vi.restoreAllMocks());

describe("with a stale input", () => {
  onVirtualTime();
  // Loaders are tracked per process, so none may outlive its test.
  afterEach(async () => void (await vi.advanceTimersByTimeAsync(600_000)));

  describe.each(pairs)("$name", ({ outer, inner }) => {
    it("refreshes every level", async () => {
      const { items } = await withStale("page", "list", "product");
      const list = () => inner(items, "list", () => inner(items, "product", newPrice));
      expect(await outer(items, "page", list)).toBe("old");
      await delay(20);
      expect(await items.getMany(["page", "list", "product"])).toEqual(["new", "new", "new"]);
    });

    it("waits for another caller's refresh", async () => {
      const { items } = await withStale("product");
      expect(await inner(items, "product", newPrice)).toBe("old");
      expect(await outer(items, "page", () => inner(items, "product", down))).toBe("new");
      expect(await items.get("page")).toBe("new");
    });

    it.each([down, hung])(
      "returns it, but stores no level, if the origin is %o",
      async (origin) => {
        const { cache, items } = await withStale("product");
        const troubles: string[] = [];
        cache.on("loadTrouble", ({ what }) => void troubles.push(what));
        const list = () => inner(items, "list", () => inner(items, "product", origin));
        const page = (key: string) => outer(items, key, list, { ...options, hardTimeout: 300 });
        for (let call = 0; call < 3; call++) {
          expect(await Promise.all([page("a"), page("b")])).toEqual(["old", "old"]);
          expect(await items.getMany(["a", "b", "list"])).toEqual([
            undefined,
            undefined,
            undefined,
          ]);
        }
        expect(troubles).toContain("not-stored");
      },
    );

    it.each([down, hung])("stores every level if it has only expired: %o", async (origin) => {
      const { cache, items } = await withStale();
      await one(items, "product", () => "old");
      cache.advance("61m");
      const list = () => inner(items, "list", () => inner(items, "product", origin));
      expect(await outer(items, "page", list)).toBe("old");
      expect(await items.getMany(["page", "list"])).toEqual(["old", "old"]);
    });

    it("reports a value that was built from it as stale", async () => {
      const { items } = await withStale("product");
      const statuses: LoadStatus[] = [];
      const given = { ...options, onStatus: (status: LoadStatus) => void statuses.push(status) };
      await outer(items, "page", () => inner(items, "product", down, given), given);
      for (let call = 0; call < 2; call++) await outer(items, "page", () => "new", given);
      expect(statuses).toEqual(["STALE", "STALE", "LOADED", "HIT"]);
    });

    it("does not delay levels without tags, and stores them once it is refreshed", async () => {
      const { items } = await withStale("product");
      const list = () => inner(items, "list", () => inner(items, "product", newPrice), untagged);
      expect(await outer(items, "page", list, untagged)).toBe("old");
      expect(await items.getMany(["page", "list"])).toEqual([undefined, undefined]);
      await delay(20);
      expect(await outer(items, "page", list, untagged)).toBe("new");
      expect(await items.getMany(["page", "list"])).toEqual(["new", "new"]);
    });

    it("stores a level without tags if it has only expired", async () => {
      const { cache, items } = await withStale();
      await one(items, "product", () => "old");
      cache.advance("61m");
      expect(await outer(items, "page", () => inner(items, "product", down), untagged)).toBe("old");
      expect(await items.get("page")).toBe("old");
    });

    it("does not wait for its own refresh", async () => {
      const { items } = await withStale("page", "list");
      const list = () => inner(items, "list", async () => `${await inner(items, "page", down)}!`);
      expect(await outer(items, "page", list, { ...options, softTimeout: 20 })).toBe("old!");
      expect(await items.getMany(["page", "list"])).toEqual([undefined, undefined]);
    });

    it("stores nothing that was built without the cache", async () => {
      const { cache, items } = await withStale();
      const product = () => {
        cache.refuse("NO_PRIMARY");
        return inner(items, "product", newPrice).finally(() => cache.refuse(undefined));
      };
      expect(await outer(items, "page", product)).toBe("new");
      expect(await items.get("page")).toBeUndefined();
    });
  });

  it("waits only once for a refresh that hangs", async () => {
    const { items } = await withStale("product");
    const product = () => one(items, "product", hung);
    await product();
    await one(items, "page", product);
    expect(await Promise.race([one(items, "page", product), delay(5)])).toBe("old");
  });

  it("backs off a page that cannot be refreshed, and recovers", async () => {
    const { cache, items } = await withStale("page", "product");
    let origin: Source = down;
    const render = vi.fn(() => one(items, "product", origin));
    for (let call = 0; call < 10; call++) {
      expect(await one(items, "page", render)).toBe("old");
      await delay(2);
    }
    expect(render).toHaveBeenCalledTimes(2);
    origin = newPrice;
    cache.advance(1000);
    await one(items, "page", render);
    await delay(20);
    expect(await items.get("page")).toBe("new");
  });

  it("reports no deadlock for a cycle that the stale value breaks", async () => {
    const { cache, items } = await withStale("product");
    const troubles: string[] = [];
    cache.on("loadTrouble", ({ what }) => void troubles.push(what));
    const page: Source = () => one(items, "page", () => one(items, "product", page));
    expect(await page()).toBe("old");
    await delay(20);
    expect(new Set(troubles)).toEqual(new Set(["not-stored"]));
  });

  it("stores nothing after an error that it may have caused", async () => {
    const { items } = await withStale("product");
    const list = () => one(items, "list", () => one(items, "product", down).then(down));
    const page = (key: string) => one(items, key, () => list().catch(() => "sold out"));
    expect(await Promise.all([page("a"), page("b")])).toEqual(["sold out", "sold out"]);
    expect(await items.getMany(["a", "b"])).toEqual([undefined, undefined]);
  });

  it("stores nothing after the error of a load that began before an invalidation", async () => {
    const { items } = await withStale();
    const list = () => one(items, "list", () => delay(20).then(down));
    const page = (key: string) => one(items, key, () => list().catch(() => "sold out"));
    const first = page("a");
    await delay(5);
    await items.invalidateTags(options.tags);
    await Promise.all([first, page("b")]);
    expect(await items.getMany(["a", "b"])).toEqual([undefined, undefined]);
  });

  it("does not change reads that outlive their loader", async () => {
    const { items } = await withStale("product");
    let later: Promise<unknown> | undefined;
    void one(items, "other", hung);
    await one(items, "page", () => {
      later = delay(5).then(() => one(items, "product", newPrice));
      return "page";
    });
    expect(await later).toBe("old");
  });

  it.each(["before", "after"])("covers tags that are set %s the read", async (when) => {
    const { items } = await withStale("product");
    const page = () =>
      items.getOrLoad("page", async ({ setTags }) => {
        if (when === "before") setTags(options.tags);
        return one(items, "product", newPrice).finally(() => setTags(options.tags));
      });
    expect(await page()).toBe(when === "before" ? "new" : "old");
    expect(await page()).toBe("new");
    expect(await items.get("page")).toBe("new");
  });

  it("marks only tagged values that were built from the cache as derived", async () => {
    const { items } = await withStale();
    const execute = vi.spyOn(FakeStore.prototype, "execute");
    await one(items, "page", () => one(items, "product", newPrice));
    await one(items, "untagged", () => items.get("product"), untagged);
    await many(items, "list", () => items.get("product"));
    const derived = execute.mock.calls.flatMap(([{ fill }]) => fill?.derived ?? []);
    expect(derived).toEqual([false, true, false, true]);
  });

  it("stores no derived value without a lease", async () => {
    const { items } = await withStale();
    const miss = { status: messages.v1.GetResponse.Status.MISS, loadStamp: 100 };
    vi.spyOn(FakeStore.prototype, "execute").mockReturnValueOnce({ get: miss });
    expect(await one(items, "page", () => one(items, "product", newPrice))).toBe("new");
    expect(await items.get("page")).toBeUndefined();
  });
});

describe("with a near cache that lags", () => {
  let node: OneNode;
  let client: CacheClient;
  beforeAll(async () => {
    node = await startOneNode();
    client = await connect({ endpoints: [node.address], near: { maxBytes: "1mb" } });
  });
  afterAll(async () => {
    await client.close();
    await node[Symbol.asyncDispose]();
  });

  it.each(reads)("%s reads the primary only for a tagged load", async (name, read) => {
    const items = client.namespace("default", { codec: text });
    await items.set("product", "new");
    makeNearCachesLag();
    expect(await read(items)).toBe("old");
    expect(await one(items, `untagged ${name}`, () => read(items), untagged)).toBe("old");
    expect(await one(items, name, () => read(items))).toBe("new");
    expect(await items.get(name)).toBe("new");
  });

  it.each(reads)("%s asks the primary once if its copy is current", async (name, read) => {
    const items = client.namespace("default", { codec: text });
    makeNearCachesLag((await items.set("product", "old")).version);
    const requests = await one(items, `repeated ${name}`, async () => {
      await read(items);
      const begin = vi.spyOn(OperationRun.prototype, "begin");
      for (let count = 0; count < 20; count++) await read(items);
      return `${begin.mock.calls.length}`;
    });
    expect([requests, await items.get(`repeated ${name}`)]).toEqual(["0", "0"]);
  });

  const changes = Object.entries<(items: Items) => Promise<unknown>>({
    unchanged: async () => undefined,
    expired: (items) => items.touch("product", { ttl: "1ms" }).then(() => delay(5)),
    overwritten: (items) => items.set("product", "new"),
    invalidated: (items) => items.invalidateTags(["price"]),
    "invalidated softly": (items) => items.invalidateTags(["price"], { soft: true }),
  });

  describe.each(reads)("%s beyond the time budget", (name, read) => {
    it.each(changes)("uses a copy that is %s, and checks it", async (state, change) => {
      const items = client.namespace("default", { codec: text });
      const { version } = await items.set("product", "old", { tags: ["price"], grace: 600_000 });
      await change(items);
      makeNearCachesLag(version);
      const { beginRead } = RunningLoader.prototype;
      vi.spyOn(RunningLoader.prototype, "beginRead").mockImplementation(function (
        this: RunningLoader,
      ) {
        return Math.min(0, beginRead.call(this));
      });
      const key = `${name} ${state}`;
      const render = vi.fn(() => one(items, `part of ${key}`, () => read(items), untagged));
      expect(await one(items, key, render)).toBe("old");
      expect(render).toHaveBeenCalledTimes(1);
      expect(await items.get(key)).toBe(
        ["unchanged", "expired"].includes(state) ? "old" : undefined,
      );
    });
  });

  it.each([{ readMode: "any" }, { maxStalenessMs: 500 }] as const)("%o opts out", async (mode) => {
    const items = client.namespace("default", { codec: text });
    makeNearCachesLag();
    await one(items, JSON.stringify(mode), () => items.get("product", mode));
    expect(await items.get(JSON.stringify(mode))).toBe("old");
  });
});

describe("with a slow primary", () => {
  onVirtualTime();

  it.each(reads)("%s uses the near cache, and the page is not stored", async (_, read) => {
    await using cluster = await FakeCluster.start();
    await using client = await connect({ endpoints: cluster.endpoints, near: { maxBytes: "1mb" } });
    const { items: pages } = await withStale();
    makeNearCachesLag();
    for (const node of cluster.nodes) node.hung = true;
    const product = () => read(client.namespace("default", { codec: text }));
    const page = one(pages, "page", product, { ...options, hardTimeout: 100 });
    expect(await page.catch(String)).toBe("old");
    expect(await pages.get("page")).toBeUndefined();
  });

  it.each(reads)("%s leaves a loader with many slow reads time to finish", async (_, read) => {
    await using cluster = await FakeCluster.start({ nodes: 1 });
    await using client = await connect({ endpoints: cluster.endpoints, near: { maxBytes: "1mb" } });
    const products = client.namespace("default", { codec: text });
    await products.set("product", "new");
    const { items: pages } = await withStale();
    makeNearCachesLag();
    const render = async (): Promise<string> => {
      for (let count = 0; count < 100; count++) {
        for (const node of cluster.nodes) node.gate = delay(5);
        await read(products);
      }
      return delay(150, "page");
    };
    expect(await one(pages, "page", render, { ...options, hardTimeout: 300 })).toBe("page");
  });
});

it("confirms only later versions, and the same kind of absence", () => {
  const versions = [4, 5, 6, "miss", "negative"] as const;
  const confirmedBy = (valid: (typeof versions)[number]) => {
    const inputs = new LoaderInputs();
    inputs.confirm("key", valid);
    return versions.filter((copy) => inputs.isConfirmed("key", copy));
  };
  expect(versions.map(confirmedBy)).toEqual([[4, 5, 6], [5, 6], [6], ["miss"], ["negative"]]);
});
