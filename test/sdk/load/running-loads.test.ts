// Loaders that call the cache themselves, and loaders that fail while a stale value is available.
import { AsyncLocalStorage } from "node:async_hooks";
import { afterEach, describe, expect, it, vi } from "vitest";
import { type ClientEvents, connect, type NamespaceClient, text } from "../../../src/sdk/index.js";
import { currentLoader } from "../../../src/sdk/load/running-loads.js";
import { FakeCache } from "../../../src/sdk/testing.js";
import { eventually } from "../../eventually.js";
import { startOneNode } from "../../server/one-node.js";

type Items = NamespaceClient<string>;
const deadlockError = {
  code: "INVALID_ARGUMENT",
  message: expect.stringMatching(/wait for itself/),
};

function fake(): { cache: FakeCache; items: Items } {
  const cache = new FakeCache();
  return { cache, items: cache.namespace("default", { codec: text }) };
}

afterEach(() => {
  expect(currentLoader()).toBeUndefined();
});

describe("a loader that requests its own key gets an error", () => {
  const calls: Record<string, (items: Items, cache: FakeCache) => Promise<unknown>> = {
    directly: (items) => items.getOrLoad("k", () => items.getOrLoad("k", () => "v")),
    "under other options": (items) =>
      items.getOrLoad("k", () => items.getOrLoad("k", () => "v", { hardTimeout: "9s" })),
    "as bytes, from another client of the namespace": (items, cache) =>
      items.getOrLoad("k", async () => {
        const same = cache.namespace("default");
        return String(await same.getOrLoad(Buffer.from("k"), () => Buffer.from("v")));
      }),
    "among others": (items) =>
      items.getOrLoad("k", async () => (await items.getOrLoadMany(["a", "k"], (keys) => keys))[1]),
    "out of a load of many": (items) =>
      items.getOrLoadMany(["a", "k"], async () => ["a", await items.getOrLoad("k", () => "v")]),
    "through another key": (items) =>
      items.getOrLoad("k", () => items.getOrLoad("a", () => items.getOrLoad("k", () => "v"))),
  };

  it.each(Object.entries(calls))("%s", async (_, call) => {
    const { cache, items } = fake();
    await expect(call(items, cache)).rejects.toMatchObject(deadlockError);
    // The load lease was released.
    expect(await items.getOrLoad("k", () => "next")).toBe("next");
  });

  it("without the cache", async () => {
    const { cache, items } = fake();
    cache.refuse("NO_PRIMARY");
    const nested = items.getOrLoad("k", () => items.getOrLoad("k", () => "v"));
    await expect(nested).rejects.toMatchObject(deadlockError);
  });

  it("when two loaders wait for each other", async () => {
    const { items } = fake();
    const started: string[] = [];
    const load = async (own: string, other: string): Promise<string | undefined> => {
      started.push(own);
      await eventually(() => expect(started).toHaveLength(2));
      return items.getOrLoad(other, () => "never");
    };
    const results = await Promise.allSettled([
      items.getOrLoad("a", () => load("a", "b")),
      items.getOrLoad("b", () => load("b", "a")),
    ]);
    for (const one of results) expect(one).toMatchObject({ reason: deadlockError });
  });
});

it("lets loaders ask for other keys, and for their own old value", async () => {
  const { cache, items } = fake();
  const options = { ttl: 10, grace: "1h" } as const;
  const load = () => items.getOrLoad("part", () => "part");
  expect(await items.getOrLoad("whole", load, options)).toBe("part");
  cache.advance(10);
  const own = vi.fn(async () => `${await items.getOrLoad("whole", () => "never", options)} again`);
  expect(await items.getOrLoad("whole", own, options)).toBe("part");
  await eventually(async () => expect(await items.get("whole")).toBe("part again"));
});

describe("a failing origin with a stale value available", () => {
  const options = { ttl: 10, grace: "1h" } as const;

  it.each(["one key", "many keys"])("is called at most once a second: %s", async (variant) => {
    const { cache, items } = fake();
    const problems: ClientEvents["loadTrouble"][] = [];
    cache.on("loadTrouble", (problem) => void problems.push(problem));
    await items.set("k", "old", { ttl: 10, grace: 3_600_000 });
    cache.advance(10);
    const fail = vi.fn((): Promise<never> => Promise.reject(new Error("origin is down")));
    const request = async (): Promise<void> => {
      if (variant === "one key") expect(await items.getOrLoad("k", fail, options)).toBe("old");
      else expect(await items.getOrLoadMany(["k"], fail, options)).toEqual(["old"]);
      await new Promise(setImmediate);
    };
    // The first failure may be transient.
    for (let call = 0; call < 20; call++) await request();
    expect(fail).toHaveBeenCalledTimes(2);
    cache.advance(499);
    await request();
    expect(fail).toHaveBeenCalledTimes(2);
    cache.advance(501);
    for (let call = 0; call < 20; call++) await request();
    expect(fail).toHaveBeenCalledTimes(3);
    expect(problems).toHaveLength(3);
    cache.advance(1000);
    expect(await items.getOrLoad("k", () => "new", { ...options, softTimeout: "5s" })).toBe("new");
  });

  it("backs off the key in all processes, but lets a miss load immediately", async () => {
    await using node = await startOneNode();
    const endpoints = [node.address];
    await using one = await connect({ endpoints });
    await using other = await connect({ endpoints });
    const [first, second] = [one, other].map((client) =>
      client.namespace("default", { codec: text }),
    );
    if (first === undefined || second === undefined) throw new Error("two clients");
    await first.set("k", "old", { ttl: 1, grace: 3_600_000 });
    await eventually(async () => expect(await first.get("k")).toBeUndefined());
    const fail = vi.fn((): Promise<never> => Promise.reject(new Error("origin is down")));
    for (let failures = 1; failures <= 2; failures++) {
      const failed = new Promise((resolve) => one.on("loadTrouble", resolve));
      expect(await first.getOrLoad("k", fail, options)).toBe("old");
      await failed;
      await first.get("k");
    }
    const unusedLoader = vi.fn(() => "too early");
    expect(await second.getOrLoad("k", unusedLoader, options)).toBe("old");
    expect(unusedLoader).not.toHaveBeenCalled();
    await second.invalidateKeys(["k"]);
    expect(await second.getOrLoad("k", () => "new", options)).toBe("new");
  });
});

it("runs each loader in the asynchronous context of its caller", async () => {
  await using node = await startOneNode();
  await using client = await connect({ endpoints: [node.address] });
  const items = client.namespace("default", { codec: text });
  const request = new AsyncLocalStorage<string>();
  // Both responses arrive in one frame.
  const loads = ["a", "b"].map((key) =>
    request.run(key, () => items.getOrLoad(key, () => request.getStore())),
  );
  expect(await Promise.all(loads).finally(() => request.disable())).toEqual(["a", "b"]);
});
