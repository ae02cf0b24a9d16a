// The Keyv store, against the fake of `holdfast/testing`.
import { Keyv } from "keyv";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { KeyvHoldfast } from "../../src/adapters/keyv.js";
import { text } from "../../src/sdk/index.js";
import { NamespaceClient } from "../../src/sdk/namespace-client.js";
import { FakeCache } from "../../src/sdk/testing.js";
import { isKeyv6, keyIn, serializer } from "./keyv-versions.js";

it("preserves value types when Keyv serialization is off", async () => {
  const keyv = new Keyv({ store: new KeyvHoldfast(new FakeCache()), ...serializer() });
  const value = { at: new Date(7), seen: new Map([["a", new Set([1n])]]), raw: Buffer.from("ü") };
  await keyv.set("a", value);
  const stored = await keyv.get("a");
  expect(stored).toEqual(value);
  expect(Buffer.isBuffer(stored.raw)).toBe(true);
  await keyv.set("b", "half a pair: \ud800");
  expect(await keyv.get("b")).toBe("half a pair: \ud800");
});

it("uses the cache's TTL and stores text that other clients can read", async () => {
  const cache = new FakeCache();
  const keyv = new Keyv({ store: new KeyvHoldfast(cache, { namespace: "web" }), namespace: "n" });
  await keyv.set("a", 1, 1500.5);
  const items = cache.namespace("web", { codec: text });
  expect(JSON.parse((await items.get(keyIn("n", "a"))) ?? "")).toMatchObject({ value: 1 });
  cache.advance(1501);
  expect(await items.get(keyIn("n", "a"))).toBeUndefined();
  // Keyv 6 ignores a negative TTL.
  if (isKeyv6) return;
  expect(await keyv.setMany([{ key: "b", value: 2, ttl: -1 }])).toEqual([true]);
  expect(await items.get("n:b")).toBeUndefined();
});

it("deletes the old value when the new one cannot be stored", async () => {
  const keyv = new Keyv({ store: new KeyvHoldfast(new FakeCache()) });
  const errors: unknown[] = [];
  keyv.on("error", (error) => errors.push(error));
  await keyv.set("a", "old");
  expect(await keyv.set("a", "x".repeat(9_000_000))).toBe(false);
  expect(await keyv.get("a")).toBeUndefined();
  expect(errors.map(String)).toEqual([expect.stringMatching(/the old value was removed$/)]);
});

it("hides the expired entries of a custom serializer, so that Keyv deletes no row", async () => {
  const serialize = (entry: object): string => btoa(JSON.stringify(entry));
  const deserialize = async (stored: string) => JSON.parse(atob(stored));
  const cache = new FakeCache();
  const items = cache.namespace("default", { codec: text });
  const keyv = new Keyv({
    store: new KeyvHoldfast(cache, { deserialize }),
    namespace: "keyv",
    ...serializer(serialize, deserialize),
  });
  const expired = serialize({ value: 1, expires: 1 });
  await items.set(keyIn("keyv", "old"), expired);
  await keyv.set("new", 2, 3_600_000);
  expect(await keyv.get("old")).toBeUndefined();
  expect(await keyv.getMany(["old", "new", "absent"])).toEqual([undefined, 2, undefined]);
  const listed: unknown[] = [];
  for await (const entry of keyv.iterator?.("keyv") ?? []) listed.push(entry);
  expect(listed).toEqual([["new", 2]]);
  expect(await items.get(keyIn("keyv", "old"))).toBe(expired);
  expect(await keyv.delete("old")).toBe(true);
  expect(() => new KeyvHoldfast(cache, { deserialize: 1 as never })).toThrow("must be a function");
});

it("accepts an infinite TTL", async () => {
  const cache = new FakeCache();
  const keyv = new Keyv({ store: new KeyvHoldfast(cache) });
  expect(await keyv.set("a", 1, Number.POSITIVE_INFINITY)).toBe(true);
  cache.advance("3000d");
  expect(await keyv.get("a")).toBe(1);
});

it("closes only its own client on disconnect", async () => {
  const own = new FakeCache();
  const keyv = new Keyv({ store: new KeyvHoldfast(async () => own) });
  await keyv.set("a", 1);
  await keyv.disconnect();
  await expect(own.namespace("default").get("a")).rejects.toThrow();
  const shared = new FakeCache();
  await new Keyv({ store: new KeyvHoldfast(shared) }).disconnect();
  expect(await shared.namespace("default").get("a")).toBeUndefined();
});

it("clears and lists only its own part of the namespace, even without Keyv's prefixes", async () => {
  const cache = new FakeCache();
  const options = { namespace: "mine", useKeyPrefix: false };
  const mine = new Keyv({ store: new KeyvHoldfast(cache), ...options });
  const other = new Keyv({ store: new KeyvHoldfast(cache), namespace: "other" });
  const keys = Array.from({ length: 1200 }, (_, at) => `${at}`);
  const stored = await mine.setMany(keys.map((key) => ({ key, value: key })));
  expect(stored).toHaveLength(1200);
  await other.set("0", "other");
  const seen = new Set();
  for await (const [, value] of mine.iterator?.(undefined) ?? []) seen.add(value);
  expect(seen).toEqual(new Set(keys));
  await mine.clear();
  expect(await mine.hasMany(["0", "1199"])).toEqual([false, false]);
  expect(await other.get("0")).toBe("other");
});

it("returns misses and emits error events while the cache is down", async () => {
  const cache = new FakeCache();
  const keyv = new Keyv({ store: new KeyvHoldfast(cache) });
  await keyv.set("a", 1);
  cache.refuse("NO_PRIMARY");
  // Keyv 6 throws the errors that have no listener.
  if (!isKeyv6) expect(await keyv.get("a")).toBeUndefined();
  const listener = vi.fn();
  keyv.on("error", listener);
  expect(await keyv.get("a")).toBeUndefined();
  expect(await keyv.get(["a", "b"])).toEqual([undefined, undefined]);
  expect(await keyv.has("a")).toBe(false);
  expect(await keyv.set("a", 2)).toBe(false);
  expect(await keyv.setMany([{ key: "a", value: 2 }])).toEqual([false]);
  expect(await keyv.delete("a")).toBe(false);
  expect(listener).toHaveBeenCalledTimes(6);
  expect(listener).toHaveBeenCalledWith(expect.objectContaining({ code: "NO_PRIMARY" }));
  cache.refuse(undefined);
  expect(await keyv.get("a")).toBe(1);
});

it("throws on failed reads if configured to", async () => {
  const cache = new FakeCache();
  const store = new KeyvHoldfast(cache, { throwOnErrors: true });
  const keyv = new Keyv({ store, throwOnErrors: true });
  cache.refuse("NO_PRIMARY");
  await expect(keyv.get("a")).rejects.toMatchObject({ code: "NO_PRIMARY" });
  await expect(keyv.get(["a"])).rejects.toMatchObject({ code: "NO_PRIMARY" });
});

it("gives Keyv 5 one result of deleteMany, and Keyv 6 one per key", async () => {
  const keyv = new Keyv({ store: new KeyvHoldfast(new FakeCache()) });
  await keyv.set("a", "1");
  expect(await keyv.deleteMany(["a", "b"])).toEqual(isKeyv6 ? [true, false] : true);
});

describe("clear() without a Keyv namespace", () => {
  const origin = { readThrough: true, writePolicy: "cache" };
  const volatile = { droppable: true, eviction: "volatile-lru" };

  it.each<[string, object, string[]]>([
    ["default", { droppable: true }, ["theirs"]],
    ["web", { droppable: true }, []],
    ["web", volatile, ["theirs"]],
    ["web", { ...volatile, origin }, ["mine", "theirs"]],
    ["web", { eviction: "none" }, ["mine", "theirs"]],
    ["default", { eviction: "none" }, ["mine", "theirs"]],
    ["web", { eviction: "none", origin: { ...origin, writePolicy: "write_through" } }, []],
  ])("in %s with %j leaves %j", async (namespace, rules, left) => {
    vi.spyOn(NamespaceClient.prototype, "rules", "get").mockReturnValue(rules as never);
    vi.spyOn(process, "emitWarning").mockReturnValue();
    onTestFinished(() => void vi.restoreAllMocks());
    const cache = new FakeCache();
    const items = cache.namespace(namespace, { codec: text });
    const store = new KeyvHoldfast(cache, { namespace, keyv5Keys: false });
    const keyv = new Keyv({ store, namespace: "" });
    const errors: string[] = [];
    keyv.on("error", (error) => errors.push(String(error)));
    await keyv.set("mine", 1);
    await items.set("theirs", "a session");
    await keyv.clear();
    const values = await items.getMany(["mine", "theirs"]);
    expect(["mine", "theirs"].filter((_, at) => values[at] !== undefined)).toEqual(left);
    const refusal = expect.stringContaining(`cachectl namespace flush ${namespace}`);
    expect(errors).toEqual(left.includes("mine") ? [refusal] : []);
  });
});

describe("with write-through", () => {
  function start(mayYield = false) {
    const origin = { readThrough: true, writePolicy: "write_through" };
    vi.spyOn(NamespaceClient.prototype, "rules", "get").mockReturnValue({ origin } as never);
    const deletes = vi.spyOn(NamespaceClient.prototype, "delete");
    const clock = { now: Date.now(), decodingMs: 0 };
    vi.spyOn(Date, "now").mockImplementation(() => clock.now);
    vi.useFakeTimers({ toFake: ["setTimeout"] });
    onTestFinished(() => void vi.useRealTimers().restoreAllMocks());
    const parse = async (stored: string) => {
      if (mayYield) await new Promise(setImmediate);
      clock.now += clock.decodingMs;
      return JSON.parse(stored);
    };
    const cache = new FakeCache();
    const store = new KeyvHoldfast(cache, { keyv5Keys: false });
    const keyv = new Keyv({ store, namespace: "n", ...serializer(JSON.stringify, parse) });
    keyv.on("error", () => undefined);
    return { keyv, store, clock, deletes, items: cache.namespace("default", { codec: text }) };
  }

  it("clears the untagged entries of its namespace, and deletes no row", async () => {
    const { keyv, deletes, items } = start();
    const keys = [keyIn("n", "loaded"), keyIn("n2", "a")];
    for (const key of keys) await items.set(key, "{}");
    await keyv.clear();
    expect(await items.getMany(keys)).toEqual([undefined, "{}"]);
    expect(deletes).not.toHaveBeenCalled();
  });

  it.each([
    ["is still live", 900, false, true],
    ["has just expired", 1100, false, false],
    ["has just expired, and was rewritten", 2100, true, true],
    ["expired long ago", 6100, false, true],
  ])("decides the delete of an entry that %s", async (_state, ms, isRewritten, isDeleted) => {
    const { keyv, store, clock, deletes } = start();
    await keyv.set("a", 1, 1000);
    await keyv.get("a");
    clock.now += ms;
    vi.advanceTimersByTime(ms);
    if (isRewritten) await keyv.set("a", 2);
    expect(await store.delete(keyIn("n", "a"))).toBe(isDeleted);
    expect(deletes).toHaveBeenCalledTimes(Number(isDeleted));
  });

  it("fails a delete that a read may have made of an entry's successor", async () => {
    const { keyv, store, clock, items } = start();
    await keyv.set("a", 1, 1000);
    await keyv.get("a");
    clock.now += 1100;
    await items.set(keyIn("n", "a"), '{"value":2}');
    await expect(store.delete(keyIn("n", "a"))).rejects.toThrow("repeat it after 6 s");
    vi.advanceTimersByTime(6000);
    expect(await store.delete(keyIn("n", "a"))).toBe(true);
  });

  it.each([
    ["no deserialize", undefined],
    ["a deserialize that only decompresses", atob],
  ])("rejects the entries whose expiry it cannot read, with %s", async (_name, deserialize) => {
    const { deletes } = start();
    const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
    const serialize = (entry: object): string => btoa(JSON.stringify(entry));
    const cache = new FakeCache();
    const items = cache.namespace("default", { codec: text });
    const store = new KeyvHoldfast(cache, { deserialize, keyv5Keys: false });
    const format = serializer(serialize, (stored) => JSON.parse(atob(stored)));
    const keyv = new (class extends Keyv {})({ store, namespace: "n", ...format });
    const errors: unknown[] = [];
    keyv.on("error", (error) => errors.push(String(error)));
    const expired = serialize({ value: 1, expires: 1 });
    await items.set(keyIn("n", "a"), expired);
    expect([await keyv.get("a"), await keyv.getMany(["a"])]).toEqual([undefined, [undefined]]);
    expect(await keyv.set("a", 2)).toBe(false);
    // Keyv 5 throws the errors of an iterator.
    await keyv
      .iterator?.("n")
      .next()
      .catch((error) => errors.push(String(error)));
    const message = expect.stringContaining("the option `deserialize`");
    expect(errors).toEqual([message, message, message, message]);
    expect(warn.mock.calls).toEqual([[message, "HoldfastWarning"]]);
    expect(await items.get(keyIn("n", "a"))).toBe(expired);
    await keyv.clear();
    expect(await items.get(keyIn("n", "a"))).toBeUndefined();
    expect(deletes).not.toHaveBeenCalled();
  });

  it("finds an expiry that is not the envelope's last field", async () => {
    const { keyv, deletes, items } = start();
    await items.set(keyIn("n", "a"), '{"value":1,"expires":1,"format":2}');
    await keyv.set("b", { expires: 1 });
    await keyv.set("c", undefined, 10_000);
    expect(await keyv.getMany(["a", "b", "c"])).toEqual([undefined, { expires: 1 }, undefined]);
    expect(deletes).not.toHaveBeenCalled();
  });

  describe.each([false, true])("and a decoder that yields: %s", (mayYield) => {
    it.each<[string, (keyv: Keyv) => unknown]>([
      ["get", (keyv) => keyv.get("a")],
      ["getMany", (keyv) => keyv.getMany(["a"])],
      ["getRaw", (keyv) => keyv.getRaw("a")],
      ["getManyRaw", (keyv) => keyv.getManyRaw(["a"])],
      ["has", (keyv) => keyv.has("a")],
      ["iterator", (keyv) => keyv.iterator?.("n").next()],
    ])("keeps a row that expires during %s", async (_name, read) => {
      const { keyv, clock, deletes } = start(mayYield);
      await keyv.set("a", 1, 10_000);
      clock.decodingMs = 3_600_000;
      await read(keyv);
      expect(deletes).not.toHaveBeenCalled();
    });

    it("keeps a row that is rewritten while its expired predecessor is decoded", async () => {
      const { keyv, clock, items } = start(mayYield);
      await keyv.set("a", 1, 10_000);
      clock.decodingMs = 20_000;
      const read = keyv.get("a");
      await new Promise(setImmediate);
      await items.set(keyIn("n", "a"), '{"value":2}');
      expect([await read, await keyv.get("a")]).toEqual([undefined, 2]);
    });

    it("deletes an expired row for an application's own get method", async () => {
      const { keyv, clock } = start(mayYield);
      await keyv.set("a", 1, 10_000);
      await keyv.get("a");
      clock.now += 20_000;
      vi.advanceTimersByTime(20_000);
      const tokens = { get: async () => await keyv.delete("a") };
      expect(await tokens.get()).toBe(true);
    });

    it("reports the expiry, and deletes what the application asks for", async () => {
      const { keyv, clock, items } = start(mayYield);
      await keyv.set("a", 1, 10_000);
      expect(await keyv.getRaw("a")).toEqual({ value: 1, expires: clock.now + 10_000 });
      expect(await keyv.delete("a")).toBe(true);
      clock.now += 20_000;
      vi.advanceTimersByTime(20_000);
      await items.set(keyIn("n", "a"), '{"value":"from another process"}');
      expect(await keyv.delete("a")).toBe(true);
    });
  });
});

it.each(["fe0e00000007", "ff42554e010e"])("treats Bun's value %s as a miss", async (hex) => {
  const cache = new FakeCache();
  const store = new KeyvHoldfast(cache, { throwOnErrors: true });
  await cache.namespace("default").set("a", Buffer.from(hex, "hex"));
  await store.set("b", { id: 1 });
  expect(await store.getMany(["a", "b"])).toEqual([undefined, { id: 1 }]);
});
