// How adapters obtain their client.
import { expect, it, vi } from "vitest";
import { ItemSource } from "../../src/adapters/item-source.js";
import { type Cache, CacheError, text } from "../../src/sdk/index.js";
import { FakeCache } from "../../src/sdk/testing.js";
import { eventually } from "../eventually.js";

it("connects at the first use, once for all callers", async () => {
  const connect = vi.fn(async (): Promise<Cache> => new FakeCache());
  const source = new ItemSource(connect, { namespace: "default", codec: text });
  expect(connect).not.toHaveBeenCalled();
  const [one, two] = await Promise.all([source.items(), source.items()]);
  expect(one).toBe(two);
  expect(connect).toHaveBeenCalledTimes(1);
});

it("fails fast while the cluster is down, and connects when it is back", async () => {
  const unavailable = new CacheError("NO_PRIMARY", "nobody is there");
  let cluster: Promise<Cache> = Promise.reject(unavailable);
  const connect = vi.fn(() => cluster);
  const source = new ItemSource(connect, { namespace: "default", codec: text });
  await expect(source.items()).rejects.toBe(unavailable);
  await expect(source.items()).rejects.toBe(unavailable);
  expect(connect).toHaveBeenCalledTimes(1);
  cluster = Promise.resolve(new FakeCache());
  await eventually(async () => expect((await source.items()).name).toBe("default"));
  expect(connect).toHaveBeenCalledTimes(2);
});

it("rejects an invalid client and lists the accepted forms", () => {
  const promise = Promise.resolve(new FakeCache()) as unknown as Cache;
  expect(() => new ItemSource(promise, { namespace: "default", codec: text })).toThrow(
    /await connect\(\)/,
  );
});
