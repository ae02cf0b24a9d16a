// The cache conformance suite against a real node and the fake of `holdfast/testing`, plus the
// fake's own features.
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { type CacheClient, CacheError, connect, text } from "../../src/sdk/index.js";
import { invalidateEach } from "../../src/sdk/invalidator.js";
import { FakeCache } from "../../src/sdk/testing.js";
import { eventually } from "../eventually.js";
import { type OneNode, startOneNode } from "../server/one-node.js";
import { cacheConformance } from "./cache.js";

describe("a node", () => {
  let node: OneNode;
  let client: CacheClient;
  beforeAll(async () => {
    node = await startOneNode();
    client = await connect({ endpoints: [node.address], timeoutMs: 60_000 });
    const { index } = await client.admin.createNamespace("other", {});
    await client.admin.waitEffective("other", index);
  });
  afterAll(async () => {
    await client.close();
    await node[Symbol.asyncDispose]();
  });
  cacheConformance(() => client);
});

describe("the fake", () => {
  const fake = new FakeCache({ namespaces: ["default", "other"] });
  cacheConformance(
    () => fake,
    (ms) => fake.advance(ms),
  );

  it("advances time only on request", async () => {
    const cache = new FakeCache();
    const items = cache.namespace("any", { codec: text });
    await items.set("a", "v", { ttl: "10m" });
    cache.advance("9m");
    expect(await items.lookup("a")).toMatchObject({ ttlMs: 60_000, ageMs: 540_000 });
    cache.advance(60_000);
    expect(await items.get("a")).toBeUndefined();
    expect(() => cache.advance("soon")).toThrow(/^advance takes milliseconds/);
  });

  it("holds a load lease for hardTimeout on the fake clock", async () => {
    const cache = new FakeCache();
    const [slow, next] = [cache.namespace("any", { codec: text }), cache.namespace("any")];
    let end: (value: string) => void = () => {};
    const loading = new Promise<string>((resolve) => {
      end = resolve;
    });
    const load = vi.fn(() => loading);
    const first = slow.getOrLoad("a", load, { hardTimeout: "1m" });
    await eventually(() => expect(load).toHaveBeenCalled());
    const second = next.getOrLoad("a", () => Buffer.from("second"));
    cache.advance("1m");
    expect(Buffer.from((await second) ?? []).toString()).toBe("second");
    end("first");
    expect(await first).toBe("first");
    expect(await slow.get("a")).toBe("second");
  });

  it("injects failures on request", async () => {
    const cache = new FakeCache();
    const items = cache.namespace("any");
    cache.refuse("NO_PRIMARY");
    await expect(items.get("a")).rejects.toMatchObject({ code: "NO_PRIMARY" });
    cache.refuse(undefined);
    expect(await items.get("a")).toBeUndefined();
  });
});

describe("an invalidation in many namespaces", () => {
  const names = Array.from({ length: 100 }, (_, index) => `${index}`);
  const receipt = { id: "n1.1", shards: [], appliedMs: {}, mapVersion: 1 };
  /** Runs an invalidation that some of its targets reject. */
  const run = (refusal: CacheError, rejectedBy: readonly string[]) =>
    invalidateEach(names, async (name) => {
      if (rejectedBy.includes(name)) throw refusal;
      return receipt;
    });

  it("succeeds if one of them no longer exists", async () => {
    expect(await run(new CacheError("UNKNOWN_NAMESPACE", "gone"), ["7"])).toEqual(receipt);
  });

  it("is indeterminate if it reached some, and refused if it reached none", async () => {
    const refusal = new CacheError("NO_PRIMARY", "nobody is there");
    await expect(run(refusal, ["7"])).rejects.toMatchObject({ code: "INDETERMINATE" });
    await expect(run(refusal, names)).rejects.toBe(refusal);
  });
});
