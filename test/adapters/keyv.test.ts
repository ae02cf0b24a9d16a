// Keyv's own suite for storage adapters, at the fake of `holdfast/testing`; and what the suite
// leaves out.
import keyvTestSuite, { keyvIteratorTests } from "@keyv/test-suite";
import { Keyv, type KeyvStoreAdapter } from "keyv";
import * as vitest from "vitest";
import { KeyvHoldfast } from "../../src/adapters/keyv.js";
import { text } from "../../src/sdk/index.js";
import { FakeCache } from "../../src/sdk/testing.js";

const { describe, expect, it, vi } = vitest;

describe("the suite of Keyv", () => {
  const cache = new FakeCache();
  const store = (): KeyvStoreAdapter => new KeyvHoldfast(cache);
  keyvTestSuite(vitest, Keyv, store);
  keyvIteratorTests(vitest, Keyv, store);
});

it("keeps the types of values when Keyv does not make text of them", async () => {
  const keyv = new Keyv({ store: new KeyvHoldfast(new FakeCache()) });
  keyv.serialize = undefined;
  keyv.deserialize = undefined;
  const value = { at: new Date(7), seen: new Map([["a", new Set([1n])]]), raw: Buffer.from("ü") };
  await keyv.set("a", value);
  const stored = await keyv.get("a");
  expect(stored).toEqual(value);
  expect(Buffer.isBuffer(stored.raw)).toBe(true);
  await keyv.set("b", "half a pair: \ud800");
  expect(await keyv.get("b")).toBe("half a pair: \ud800");
});

it("lets the cache expire items, and leaves the text to other programs", async () => {
  const cache = new FakeCache();
  const keyv = new Keyv({ store: new KeyvHoldfast(cache, { namespace: "web" }), namespace: "n" });
  await keyv.set("a", 1, 1500.5);
  const items = cache.namespace("web", { codec: text });
  expect(JSON.parse((await items.get("n:a")) ?? "")).toMatchObject({ value: 1 });
  cache.advance(1501);
  expect(await items.get("n:a")).toBeUndefined();
  expect(await keyv.setMany([{ key: "b", value: 2, ttl: -1 }])).toEqual([true]);
  expect(await items.get("n:b")).toBeUndefined();
});

it("has no old value any more when a new one cannot be stored", async () => {
  const keyv = new Keyv({ store: new KeyvHoldfast(new FakeCache()) });
  const errors: unknown[] = [];
  keyv.on("error", (error) => errors.push(error));
  await keyv.set("a", "old");
  expect(await keyv.set("a", "x".repeat(9_000_000))).toBe(false);
  expect(await keyv.get("a")).toBeUndefined();
  expect(errors.map(String)).toEqual([expect.stringMatching(/the old value was removed$/)]);
});

it("keeps for as long as possible what is to be kept for ever", async () => {
  const cache = new FakeCache();
  const keyv = new Keyv({ store: new KeyvHoldfast(cache) });
  expect(await keyv.set("a", 1, Number.POSITIVE_INFINITY)).toBe(true);
  cache.advance("3000d");
  expect(await keyv.get("a")).toBe(1);
});

it("closes at disconnect the client that it has connected, and no other", async () => {
  const own = new FakeCache();
  const keyv = new Keyv({ store: new KeyvHoldfast(async () => own) });
  await keyv.set("a", 1);
  await keyv.disconnect();
  await expect(own.namespace("default").get("a")).rejects.toThrow();
  const shared = new FakeCache();
  await new Keyv({ store: new KeyvHoldfast(shared) }).disconnect();
  expect(await shared.namespace("default").get("a")).toBeUndefined();
});

it("clears and lists only its own part of the namespace, also without Keyv's prefixes", async () => {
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

it("misses while the cache is away, and tells the listeners of errors", async () => {
  const cache = new FakeCache();
  const keyv = new Keyv({ store: new KeyvHoldfast(cache) });
  await keyv.set("a", 1);
  cache.refuse("NO_PRIMARY");
  expect(await keyv.get("a")).toBeUndefined();
  const listener = vi.fn();
  keyv.on("error", listener);
  expect(await keyv.get(["a", "b"])).toEqual([undefined, undefined]);
  expect(await keyv.has("a")).toBe(false);
  expect(await keyv.set("a", 2)).toBe(false);
  expect(await keyv.setMany([{ key: "a", value: 2 }])).toEqual([false]);
  expect(await keyv.delete("a")).toBe(false);
  expect(listener).toHaveBeenCalledTimes(5);
  expect(listener).toHaveBeenCalledWith(expect.objectContaining({ code: "NO_PRIMARY" }));
  cache.refuse(undefined);
  expect(await keyv.get("a")).toBe(1);
});

it("rejects failed reads where the application wants it", async () => {
  const cache = new FakeCache();
  const store = new KeyvHoldfast(cache, { throwOnErrors: true });
  const keyv = new Keyv({ store, throwOnErrors: true });
  cache.refuse("NO_PRIMARY");
  await expect(keyv.get("a")).rejects.toMatchObject({ code: "NO_PRIMARY" });
  await expect(keyv.get(["a"])).rejects.toMatchObject({ code: "NO_PRIMARY" });
});
