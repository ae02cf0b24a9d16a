// Keyv's own adapter suite, and Keyv 5 and 6 on one cache.
import { createRequire } from "node:module";
import { Keyv } from "keyv";
import * as vitest from "vitest";
import { KeyvHoldfast } from "../../src/adapters/keyv.js";
import { NamespaceClient } from "../../src/sdk/namespace-client.js";
import { FakeCache } from "../../src/sdk/testing.js";
import { importFramework } from "../frameworks/frameworks.js";

const { describe, expect, it } = vitest;
type Suite = (runner: typeof vitest, keyv: typeof Keyv, store: () => KeyvHoldfast) => void;
const suites =
  await importFramework<Record<"default" | "keyvIteratorTests", Suite>>("@keyv/test-suite");
const newer = createRequire(new URL("../frameworks/newer/", import.meta.url))("keyv");
const Keyv6: typeof Keyv = newer.Keyv;

describe("Keyv's adapter suite", () => {
  const cache = new FakeCache();
  const store = () => new KeyvHoldfast(cache);
  suites.default(vitest, Keyv, store);
  suites.keyvIteratorTests(vitest, Keyv, store);
});

function bothVersions(keyv5Keys: boolean) {
  const cache = new FakeCache();
  const options = () => ({ store: new KeyvHoldfast(cache, { keyv5Keys }), namespace: "users" });
  return { cache, five: new Keyv(options()), six: new Keyv6(options()) };
}

function useWriteThrough(): void {
  const origin = { readThrough: true, writePolicy: "write_through" };
  vitest.vi.spyOn(NamespaceClient.prototype, "rules", "get").mockReturnValue({ origin } as never);
  vitest.onTestFinished(() => void vitest.vi.restoreAllMocks());
}

it("clears the entries that an origin has loaded, but not a nested namespace", async () => {
  useWriteThrough();
  const { cache, five } = bothVersions(false);
  const admins = new Keyv({ store: new KeyvHoldfast(cache), namespace: "users::admins" });
  await admins.set("1", "Ada");
  const keys = ["1", "a:1", "::1"];
  for (const key of keys) await new KeyvHoldfast(cache).set(`users:${key}`, '{"value":1}');
  await five.clear();
  expect(await five.hasMany(keys)).toEqual([false, false, false]);
  expect(await admins.get("1")).toBe("Ada");
});

it("gives the stored keys to an application that iterates over the store itself", async () => {
  const store = new KeyvHoldfast(new FakeCache());
  await new Keyv6({ store, namespace: "users" }).set("1", 1);
  const { value: entry } = await store.iterator("users").next();
  expect(entry?.[0]).toBe("users::1");
});

it("keeps the released keys of each version", async () => {
  const { cache, five, six } = bothVersions(false);
  for (const keyv of [five, six]) for (const key of ["1", "users::2"]) await keyv.set(key, 1);
  const keys = [];
  for await (const key of cache.namespace("default").keys()) keys.push(key);
  expect(keys.sort()).toEqual(["users:1", "users::1", "users::2", "users::users::2"]);
  await six.clear();
  expect([await five.get("1"), await six.get("1")]).toEqual([1, undefined]);
});

it.each([5, 6])("shares the changes of Keyv %i with keyv5Keys", async (version) => {
  const { five, six } = bothVersions(true);
  const [writer, reader] = version === 5 ? [five, six] : [six, five];
  const value = { text: ":colon", bytes: Buffer.from("ü") };
  for (const key of ["a:1", "b"]) await writer.set(key, value, 3_600_000);
  expect(await reader.get("b")).toEqual(value);
  await writer.delete("b");
  const entries = [];
  for await (const entry of reader.iterator?.("users") ?? []) entries.push(entry);
  expect(entries).toEqual([["a:1", value]]);
  await reader.clear();
  expect(await writer.has("a:1")).toBe(false);
});

describe.each(["::", ":"])("Keyv 6 with the separator %s", (separator) => {
  it.each([false, true])("shares a store between namespaces (own bridge: %s)", async (isOwn) => {
    const deletes = vitest.vi.spyOn(NamespaceClient.prototype, "delete");
    useWriteThrough();
    const cache = new FakeCache();
    const store = new KeyvHoldfast(cache, { keyv5Keys: false });
    const open = async (namespace: string) => {
      await new KeyvHoldfast(cache).set(`${namespace}${separator}1`, `{"value":"${namespace}"}`);
      const keyv = new Keyv6({
        store: isOwn ? new newer.KeyvBridgeAdapter(store) : store,
        namespace,
      });
      keyv.store.namespaceSeparator = separator;
      expect(await keyv.get("1")).toBe(namespace);
      return keyv;
    };
    const [users, posts] = [await open("users"), await open("posts")];
    await users.clear();
    expect([await users.get("1"), await posts.get("1")]).toEqual([undefined, "posts"]);
    expect(deletes).not.toHaveBeenCalled();
    for await (const [key] of posts.iterator?.("posts") ?? []) await posts.delete(key);
    expect(deletes.mock.calls.map(([key]) => key)).toEqual([`posts${separator}1`]);
  });
});

it("needs keyv5Keys with Keyv 6 where other keys would hide rows", async () => {
  useWriteThrough();
  vitest.vi.spyOn(process, "emitWarning").mockReturnValue();
  const { cache, five } = bothVersions(true);
  await five.set("1", "Ada");
  const six = new Keyv6({ store: new KeyvHoldfast(cache), namespace: "users" });
  for (const call of [() => six.set("1", "Bob"), () => six.delete("1"), () => six.clear()]) {
    await expect(call()).rejects.toThrow("keyv5Keys: true");
  }
  expect(await five.get("1")).toBe("Ada");
});

it("invalidates nothing when an outage interrupts a listing of Keyv 6", async () => {
  const { cache, six } = bothVersions(false);
  const invalidations = vitest.vi.spyOn(NamespaceClient.prototype, "invalidateTags");
  vitest.onTestFinished(() => invalidations.mockRestore());
  cache.refuse("NO_PRIMARY");
  await expect(six.iterator?.("users").next()).rejects.toMatchObject({ code: "NO_PRIMARY" });
  expect(invalidations).not.toHaveBeenCalled();
  await expect(six.clear()).rejects.toMatchObject({ code: "NO_PRIMARY" });
  expect(invalidations.mock.calls.map(([tags]) => tags)).toEqual([["keyv::users"]]);
});

it("does not mix the namespaces of two Keyv 6 instances on one store with keyv5Keys", () => {
  const store = new KeyvHoldfast(new FakeCache(), { keyv5Keys: true });
  new Keyv6({ store, namespace: "users" });
  expect(() => new Keyv6({ store, namespace: "posts" })).toThrow("belongs to another Keyv");
});
