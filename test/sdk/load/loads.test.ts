// `getOrLoad` with an unavailable cache, slow loaders, oversized values and callers that abort.
import { setTimeout as delay } from "node:timers/promises";
import { describe, expect, it, vi } from "vitest";
import { limits } from "../../../src/model/limits.js";
import {
  CacheClient,
  type ClientEvents,
  connect,
  json,
  type NamespaceClient,
  text,
} from "../../../src/sdk/index.js";
import { withTimeout } from "../../../src/sdk/load/deadlines.js";
import { Fallback } from "../../../src/sdk/load/fallback.js";
import { FakeCache } from "../../../src/sdk/testing.js";
import { eventually, until } from "../../eventually.js";
import { onVirtualTime } from "../../virtual-time.js";
import { FakeCluster } from "../fake-cluster.js";
import type { FakeNode } from "../fake-node.js";

onVirtualTime();

const item = { version: 1, ttlMs: undefined, tags: [] };

function fake() {
  const cache = new FakeCache({ namespaces: ["default"] });
  const problems: ClientEvents["loadTrouble"]["what"][] = [];
  cache.on("loadTrouble", ({ what }) => problems.push(what));
  const items = () => cache.namespace("default", { codec: text });
  return { cache, problems, items };
}

/** A loader that completes on demand. */
function gatedLoader() {
  let open: (value: string) => void = () => {};
  const gate = new Promise<string>((resolve) => {
    open = resolve;
  });
  return { load: vi.fn(() => gate), open: (value: string) => open(value) };
}

describe("without the cache", () => {
  it("loads once per process and reports it, but rejects strict callers", async () => {
    const { cache, problems, items } = fake();
    cache.refuse("NO_PRIMARY");
    const load = vi.fn(async () => "v");
    const one = items();
    expect(await Promise.all([one.getOrLoad("k", load), one.getOrLoad("k", load)])).toEqual([
      "v",
      "v",
    ]);
    expect(load).toHaveBeenCalledTimes(1);
    expect(await one.getOrLoadMany(["a", "b"], (keys) => keys)).toEqual(["a", "b"]);
    expect(problems).toEqual(["no-cache", "no-cache", "no-cache"]);
    const refused = one.getOrLoad("k", load, { strict: true });
    await expect(refused).rejects.toMatchObject({ code: "NO_PRIMARY" });
    cache.refuse(undefined);
    await one.getOrLoad("k", load);
    expect(await one.get("k")).toBe("v");
  });

  it("probes the cache only occasionally and limits concurrent loads", async () => {
    const fallback = new Fallback();
    for (let failures = 0; failures < 5; failures++) {
      expect(fallback.isOpen).toBe(false);
      fallback.recordFailure(0, 10);
    }
    expect(fallback.isOpen).toBe(true);
    const probes = [999, 1000, 1001, 2000].map((at) => fallback.mayProbe(at));
    expect(probes).toEqual([false, true, false, true]);
    fallback.recordSuccess();
    expect(fallback.isOpen).toBe(false);
    // A caller that has already waited a long time need not wait again.
    fallback.recordFailure(0, 5000);
    expect(fallback.isOpen).toBe(true);
    let running = 0;
    let max = 0;
    const load = async () => {
      max = Math.max(max, ++running);
      await delay(0);
      running--;
    };
    await Promise.all(
      Array.from({ length: 100 }, () =>
        fallback.permits.run(load, { timeoutMs: 10_000, depth: 0 }),
      ),
    );
    expect([max, running]).toEqual([32, 0]);
  });

  it("waits for an unresponsive cache for the shorter of timeoutMs and hardTimeout", async () => {
    await using cluster = await FakeCluster.start({ nodes: 1 });
    const { endpoints } = cluster;
    await using shortTimeout = new CacheClient({ endpoints, timeoutMs: 200 });
    await using longTimeout = new CacheClient({ endpoints, timeoutMs: 60_000 });
    for (const node of cluster.nodes) node.hung = true;
    const load = (client: CacheClient, hardTimeout: number) =>
      client.namespace("default", { codec: text }).getOrLoad("k", () => "v", { hardTimeout });
    expect(await Promise.all([load(shortTimeout, 60_000), load(longTimeout, 200)])).toEqual([
      "v",
      "v",
    ]);
  });

  it("limits concurrent multi-key loads", async () => {
    const { cache, items } = fake();
    cache.refuse("NO_PRIMARY");
    const one = items();
    let running = 0;
    let max = 0;
    const load = async (keys: readonly string[]) => {
      max = Math.max(max, ++running);
      await delay(0);
      running--;
      return keys;
    };
    const calls = Array.from({ length: 100 }, (_, at) => one.getOrLoadMany([`${at}`], load));
    expect(await Promise.all(calls)).toHaveLength(100);
    expect(max).toBe(32);
  });

  it("admits nested loads when their parents hold all permits", async () => {
    const { cache, items } = fake();
    cache.refuse("NO_PRIMARY");
    const one = items();
    const inner = (at: number) => one.getOrLoad(`inner ${at}`, () => "v");
    const outer = (at: number) => one.getOrLoad(`outer ${at}`, () => inner(at));
    const calls = Array.from({ length: 300 }, (_, at) => outer(at));
    expect(new Set(await Promise.all(calls))).toEqual(new Set(["v"]));
  });

  it("does not wait for the cache repeatedly, however short the callers' timeouts", async () => {
    const { cache, problems, items } = fake();
    const one = items();
    const shortTimeout = { hardTimeout: 100 };
    cache.refuse("INDETERMINATE");
    for (let at = 0; at < 6; at++) await one.getOrLoad(`${at}`, () => "v", shortTimeout);
    expect(problems).toHaveLength(6);
    cache.refuse("NO_PRIMARY");
    for (let at = 0; at < 9; at++) await one.getOrLoad(`${at}`, () => "v", shortTimeout);
    // A timeout this short proves nothing, but a refused connection does.
    expect(problems).toHaveLength(6 + 5);
  });

  it("serves no old value once a write or invalidation has succeeded again", async () => {
    const { cache, items } = fake();
    const one = items();
    cache.refuse("NO_PRIMARY");
    for (let failures = 0; failures < 5; failures++) await one.getOrLoad(`${failures}`, () => "v");
    cache.refuse(undefined);
    const { load, open } = gatedLoader();
    const before = one.getOrLoad("k", load);
    await eventually(() => expect(load).toHaveBeenCalled());
    await one.invalidateKeys(["k"]);
    const after = one.getOrLoad("k", () => "new");
    open("old");
    expect([await before, await after]).toEqual(["old", "new"]);
  });

  it("propagates errors that a fallback load cannot fix", async () => {
    const { cache, items } = fake();
    const load = vi.fn(() => "v");
    const unknown = cache.namespace("nope", { codec: text }).getOrLoad("k", load);
    await expect(unknown).rejects.toMatchObject({ code: "UNKNOWN_NAMESPACE" });
    await expect(items().getOrLoad("", load)).rejects.toMatchObject({ code: "KEY_TOO_LARGE" });
    const late = items().getOrLoad("k", load, { hardTimeout: "2m" });
    await expect(late).rejects.toThrow(/hardTimeout is 120000; expected 1 to 60000/);
    expect(load).not.toHaveBeenCalled();
  });
});

describe("a caller waiting for another's load", () => {
  const countOf = (node: FakeNode, method: string) =>
    node.calls.filter((call) => call.method === method).length;

  /** Starts a caller that waits at n1. */
  async function startWaiter(cluster: FakeCluster, client: CacheClient) {
    const [key = ""] = cluster.keysOn("n1", 1);
    cluster.loading.add(key);
    const load = vi.fn(() => "loaded here");
    const node = cluster.node("n1");
    const value = client.namespace("default", { codec: text }).getOrLoad(key, load);
    await until("the caller waits", () => countOf(node, "get") === 2);
    return { key, load, node, value };
  }

  it("fails over soon after the node goes silent, however long it has waited", async () => {
    await using cluster = await FakeCluster.start();
    const { endpoints } = cluster;
    await using client = await connect({ endpoints, tryTimeoutMs: 100, timeoutMs: 500 });
    const { key, load, node, value } = await startWaiter(cluster, client);
    await until("the node was asked twice", () => countOf(node, "none") === 2);
    node.hung = true;
    const silentAt = performance.now();
    cluster.failOver("n1", "n2", false);
    cluster.loading.delete(key);
    cluster.items.set(`default/${key}`, { ...item, value: Buffer.from("loaded there") });
    expect(await value).toBe("loaded there");
    expect(performance.now() - silentAt).toBeLessThan(2000);
    expect(load).not.toHaveBeenCalled();
  });

  it("keeps waiting while the node shows that it is alive", async () => {
    await using cluster = await FakeCluster.start();
    await using client = await connect({ endpoints: cluster.endpoints, tryTimeoutMs: 100 });
    const { load, node } = await startWaiter(cluster, client);
    await until("the node was asked three times", () => countOf(node, "none") === 3);
    expect(cluster.nodes.map((one) => countOf(one, "get"))).toEqual([2, 0, 0]);
    expect(load).not.toHaveBeenCalled();
  });
});

describe("a load", () => {
  it("ends at its hardTimeout, and the next one begins", async () => {
    const { items } = fake();
    let signal: AbortSignal | undefined;
    const stuck = items().getOrLoad(
      "k",
      (context) => {
        signal = context.signal;
        return new Promise<string>(() => {});
      },
      { hardTimeout: 5 },
    );
    const next = items().getOrLoad("k", () => "v");
    await expect(stuck).rejects.toMatchObject({ code: "DEADLINE_EXCEEDED" });
    expect(signal?.aborted).toBe(true);
    expect(await next).toBe("v");
  });

  it.each([
    ["a write", (one: NamespaceClient<string>) => one.set("k", "new")],
    ["an invalidation", (one: NamespaceClient<string>) => one.invalidateKeys(["k"])],
    ["a tag invalidation", (one: NamespaceClient<string>) => one.invalidateTags(["t"])],
    ["a namespace invalidation", (one: NamespaceClient<string>) => one.invalidateAll()],
  ])("superseded by %s serves only earlier callers", async (_, change) => {
    const { items } = fake();
    const one = items();
    const { load, open } = gatedLoader();
    const options = { tags: ["t"] };
    const before = [one.getOrLoad("k", load, options), one.getOrLoad("k", load, options)];
    await eventually(() => expect(load).toHaveBeenCalled());
    await change(one);
    const after = one.getOrLoad("k", () => "new", options);
    open("old");
    expect(await Promise.all(before)).toEqual(["old", "old"]);
    expect(await after).toBe("new");
  });

  it("has its negative result invalidated by tag", async () => {
    const { items } = fake();
    const one = items();
    const options = { tags: ["t"] };
    expect(await one.getOrLoad("k", () => undefined, options)).toBeUndefined();
    await one.invalidateTags(["t"]);
    expect(await one.getOrLoad("k", () => "here", options)).toBe("here");
  });

  it("continues for other callers when one aborts", async () => {
    const { items } = fake();
    const one = items();
    const { load, open } = gatedLoader();
    const caller = new AbortController();
    const aborted = one.getOrLoad("k", load, { signal: caller.signal });
    const other = one.getOrLoad("k", load);
    caller.abort(new Error("enough"));
    await expect(aborted).rejects.toThrow("enough");
    open("v");
    expect(await other).toBe("v");
    expect(load).toHaveBeenCalledTimes(1);
  });

  it("rejects with the reason of its signal, whenever that is aborted", async () => {
    const { items } = fake();
    const { load } = gatedLoader();
    const loadMany = async () => [await load()];
    const calls = [
      (signal: AbortSignal) => items().getOrLoad("k", load, { signal }),
      (signal: AbortSignal) => items().getOrLoadMany(["m"], loadMany, { signal }),
    ];
    for (const call of calls) {
      const early = AbortSignal.abort();
      await expect(call(early)).rejects.toBe(early.reason);
      const caller = new AbortController();
      const rejection = expect(call(caller.signal)).rejects.toMatchObject({ name: "AbortError" });
      await eventually(() => expect(load).toHaveBeenCalled());
      caller.abort();
      await rejection;
    }
  });

  it("blocks callers with a stale value for at most softTimeout", async () => {
    const { cache, problems, items } = fake();
    const options = { ttl: 10, grace: "1h" } as const;
    await items().getOrLoad("k", () => "old", options);
    cache.advance(10);
    const { load, open } = gatedLoader();
    expect(await items().getOrLoad("k", load, { ...options, softTimeout: 5 })).toBe("old");
    expect(await items().getOrLoad("k", load, options)).toBe("old");
    open("new");
    await eventually(async () => expect(await items().get("k")).toBe("new"));
    cache.advance(10);
    const failingLoader = () => Promise.reject(new Error("no database"));
    expect(await items().getOrLoad("k", failingLoader, options)).toBe("new");
    await eventually(() => expect(problems).toEqual(["served-stale"]));
    expect(load).toHaveBeenCalledTimes(1);
  });

  it("returns an unstorable value to its callers", async () => {
    const { problems, items } = fake();
    const large = "x".repeat(limits.valueBytesMax + 1);
    expect(await items().getOrLoad("k", () => large)).toBe(large);
    expect(problems).toEqual(["not-stored"]);
    expect(await items().getOrLoad("k", () => "small")).toBe("small");
    expect(await items().get("k")).toBe("small");
  });

  it("warns once about an unstorable value if there is no listener", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
    const items = new FakeCache().namespace("default", { codec: json<unknown>() });
    const load = vi.fn(() => 1n);
    for (let i = 0; i < 3; i++) expect(await items.getOrLoad("k", load)).toBe(1n);
    await items.getOrLoad("large", () => "x".repeat(limits.valueBytesMax));
    expect(load).toHaveBeenCalledTimes(3);
    const texts = warn.mock.calls.map(([text]) => String(text));
    warn.mockRestore();
    expect(texts).toEqual([
      expect.stringMatching(/cannot store a value in namespace default, .*again: .*BigInt/),
      expect.stringMatching(/cannot store .*at most 8388608 are allowed/),
    ]);
  });

  it("deletes the old value if the new one cannot be stored, in batches too", async () => {
    const { cache, items } = fake();
    const errors: unknown[] = [];
    cache.on("loadTrouble", ({ error }) => errors.push(error));
    const large = "x".repeat(limits.valueBytesMax + 1);
    const options = { ttl: 1000, grace: "1h" };
    for (const key of ["one", "many"]) await items().getOrLoad(key, () => "old", options);
    cache.advance(2000);
    // Each gets the old value once more, while the new one is loaded.
    expect(await items().getOrLoad("one", () => large, options)).toBe("old");
    expect(await items().getOrLoadMany(["many"], () => [large], options)).toEqual(["old"]);
    await eventually(async () => {
      expect(await items().getOrLoad("one", () => large, options)).toBe(large);
      expect(await items().getOrLoadMany(["many"], () => [large], options)).toEqual([large]);
    });
    expect(String(errors[0])).toMatch(/at most 8388608 are allowed; the old value was removed$/);
  });

  it("is stored using its stamp when the node grants no lease", async () => {
    await using cluster = await FakeCluster.start({ nodes: 1 });
    await using client = await connect({ endpoints: cluster.endpoints });
    const stamps: unknown[] = [];
    for (const node of cluster.nodes) {
      node.intercept = (kind, request) => {
        if (kind === "set" && "loadStamp" in request) stamps.push(request.loadStamp);
        return undefined;
      };
    }
    const items = client.namespace("default", { codec: text });
    expect(await items.getOrLoad("k", () => "v", { tags: ["t"] })).toBe("v");
    expect(await items.get("k")).toBe("v");
    expect(stamps).toEqual([7]);
  });

  it("replaces an undecodable value and keeps using the cache", async () => {
    const { cache, problems, items } = fake();
    const values = cache.namespace("default", { codec: json<string>() });
    const broken = ["a", "b", "c", "d", "e", "f"];
    await items().setMany(broken.map((key) => [key, "{"]));
    await items().set("old", "{", { ttl: 10, grace: 1000 });
    await items().set("good", '"kept"');
    cache.advance(10);
    const load = vi.fn(() => "new");
    for (const key of [...broken, "old"]) {
      expect(await values.getOrLoad(key, load)).toBe("new");
      expect(await values.get(key)).toBe("new");
    }
    expect(await values.getOrLoad("good", load)).toBe("kept");
    expect(load).toHaveBeenCalledTimes(7);
    expect(problems).toHaveLength(7);
  });

  it("that never finishes does not keep the process alive", async () => {
    const activeTimers = () =>
      process.getActiveResourcesInfo().filter((one) => one === "Timeout").length;
    const before = activeTimers();
    const stuck = withTimeout(20, () => new Promise<never>(() => {}));
    expect(activeTimers()).toBe(before);
    await expect(stuck).rejects.toMatchObject({ code: "DEADLINE_EXCEEDED" });
  });
});

it("stores under the original key even if the key's buffer is modified", async () => {
  const { items } = fake();
  const key = Buffer.from("one");
  const load = async () => {
    key.write("two");
    return "v";
  };
  expect(await items().getOrLoad(key, load)).toBe("v");
  key.write("six");
  const many = [key, "other"];
  const values = await items().getOrLoadMany(many, async (keys) => {
    expect(keys).toEqual(many);
    key.write("ten");
    return keys.map((_, at) => `v${at}`);
  });
  expect(values).toEqual(["v0", "v1"]);
  key.write("one");
  await items().invalidateKeys(["one"]);
  // The key is mutated before the loader runs; the loader must still get the original.
  const late = items().getOrLoadMany([key], (keys) => keys.map((one) => `of ${one}`));
  key.write("two");
  expect(await late).toEqual(["of one"]);
  expect(await items().getMany(["one", "two", "six", "ten"])).toEqual([
    "of one",
    undefined,
    "v0",
    undefined,
  ]);
});

describe("a loaded value", () => {
  type User = { name: string; roles: string[] };
  const users = () => {
    const cache = new FakeCache();
    return { cache, items: cache.namespace("default", { codec: json<User>() }) };
  };
  const ada = (): User => ({ name: "Ada", roles: [] });

  /** Mutates each value in turn, and expects the others to be unaffected. */
  function expectUnshared(values: readonly (User | undefined)[]): void {
    for (const user of values) {
      expect(user).toEqual(ada());
      user?.roles.push("admin");
    }
  }

  it("is not shared between concurrent callers", async () => {
    const { cache, items } = users();
    const shared = ada();
    const load = vi.fn(() => shared);
    const loadThrice = () =>
      [1, 2, 3].map(() => items.getOrLoad("k", load, { ttl: 1000, grace: "1h" }));
    expectUnshared(await Promise.all(loadThrice()));
    expectUnshared(await Promise.all(loadThrice()));
    expect(load).toHaveBeenCalledTimes(1);
    expect(shared, "the loader's own object").toEqual(ada());
    expectUnshared(
      await items.getOrLoadMany(["k", "l", "k", "l"], (keys) => keys.map(() => shared)),
    );
    cache.advance(2000);
    const stale = vi.fn(({ stale: old }: { readonly stale: User | undefined }) => {
      old?.roles.push("editor");
      return shared;
    });
    const options = { ttl: 1000, grace: "1h" };
    expectUnshared([await items.getOrLoad("k", stale, options)]);
    expect(stale).toHaveBeenCalledTimes(1);
    cache.refuse("NO_PRIMARY");
    expectUnshared(await Promise.all([1, 2, 3].map(() => items.getOrLoad("m", () => shared))));
  });

  it("is the same on a miss and on a hit", async () => {
    const items = new FakeCache().namespace("default", { codec: json<unknown>() });
    const row = { at: new Date(7), note: undefined };
    const values = [];
    for (let calls = 0; calls < 2; calls++) values.push(await items.getOrLoad("k", () => row));
    values.push(...(await items.getOrLoadMany(["l"], () => [row])));
    expect(values.map((one) => JSON.stringify(one))).toEqual(Array(3).fill(JSON.stringify(row)));
    expect(values).toStrictEqual(Array(3).fill({ at: "1970-01-01T00:00:00.007Z" }));
  });

  it("that is null is cached no longer than a negative entry", async () => {
    const cache = new FakeCache();
    const items = cache.namespace("default", { codec: json<User | null>() });
    const load = vi.fn(() => null);
    const options = { ttl: "1h", grace: "1h", tags: (user: User | null) => [user?.name ?? "none"] };
    expect(await items.getOrLoad("k", load, options)).toBeNull();
    expect(await items.getOrLoad("k", load, options)).toBeNull();
    expect(await items.get("k")).toBeNull();
    expect(load).toHaveBeenCalledTimes(1);
    cache.advance(1001);
    expect(await items.getOrLoad("k", ada, options)).toEqual(ada());
    const throwingTags = { ...options, tags: (user: User | null) => [(user as User).name] };
    expect(await items.getOrLoadMany(["l"], () => [null], throwingTags)).toEqual([null]);
  });
});

describe("a load of many keys", () => {
  it("keeps no lease when a key is bad or the caller has gone", async () => {
    const { items } = fake();
    const load = vi.fn((keys: readonly string[]) => keys);
    const bad = items().getOrLoadMany(["a", "b", ""], load);
    await expect(bad).rejects.toMatchObject({ code: "KEY_TOO_LARGE" });
    const caller = new AbortController();
    const { signal } = caller;
    const aborted = items().getOrLoadMany(["a", "b"], load, { signal });
    caller.abort(new Error("enough"));
    await expect(aborted).rejects.toThrow("enough");
    expect(await items().getOrLoad("a", () => "v")).toBe("v");
    expect(load).not.toHaveBeenCalled();
  });

  it("loads what is stale together with what is missing", async () => {
    const { cache, items } = fake();
    const options = { ttl: 10, grace: "1h" } as const;
    await items().getOrLoadMany(["a"], () => ["old"], options);
    cache.advance(10);
    const load = vi.fn((keys: readonly string[]) => keys.map((key) => `new ${key}`));
    expect(await items().getOrLoadMany(["a", "b"], load, options)).toEqual(["new a", "new b"]);
    expect(load.mock.calls.map(([keys]) => keys)).toEqual([["a", "b"]]);
  });

  it("waits for a refresh within softTimeout, and serves stale values if it fails", async () => {
    const { cache, problems, items } = fake();
    const options = { ttl: 10, grace: "1h" } as const;
    await items().getOrLoadMany(["a"], () => ["old"], options);
    cache.advance(10);
    const longTimeout = { ...options, softTimeout: "1m" } as const;
    const failingLoader = () => Promise.reject(new Error("no database"));
    expect(await items().getOrLoadMany(["a"], failingLoader, longTimeout)).toEqual(["old"]);
    expect(problems).toEqual(["served-stale"]);
    expect(await items().getOrLoadMany(["a"], async () => ["new"], longTimeout)).toEqual(["new"]);
  });
});
