// The client rejects each invalid argument that a server would reject, in every method that takes
// it, before anything is sent or loaded; the fake cache does the same.
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { type CacheClient, connect, type NamespaceClient, text } from "../../src/sdk/index.js";
import { FakeCache } from "../../src/sdk/testing.js";
import { FakeCluster } from "./fake-cluster.js";

let cluster: FakeCluster;
let client: CacheClient;

beforeAll(async () => {
  cluster = await FakeCluster.start();
  client = await connect({ endpoints: cluster.endpoints });
});

afterAll(async () => {
  await client.close();
  await cluster[Symbol.asyncDispose]();
});

type Items = NamespaceClient<string>;
const unusedLoader = vi.fn((): string => "loaded");
const unusedBatchLoader = vi.fn((): string[] => ["loaded"]);

/** Every method that takes a key. */
const byKey: Record<string, (items: Items, key: string) => Promise<unknown>> = {
  get: (items, key) => items.get(key),
  getMany: (items, key) => items.getMany([key]),
  lookup: (items, key) => items.lookup(key),
  set: (items, key) => items.set(key, "v"),
  delete: (items, key) => items.delete(key),
  touch: (items, key) => items.touch(key),
  increment: (items, key) => items.increment(key),
  invalidateKeys: (items, key) => items.invalidateKeys([key]),
  getOrLoad: (items, key) => items.getOrLoad(key, unusedLoader),
  getOrLoadMany: (items, key) => items.getOrLoadMany([key], unusedBatchLoader),
};

/** Every method that takes tags. */
const byTags: Record<string, (items: Items, tags: string[]) => Promise<unknown>> = {
  set: (items, tags) => items.set("k", "v", { tags }),
  getOrLoad: (items, tags) => items.getOrLoad("k", unusedLoader, { tags }),
  getOrLoadMany: (items, tags) => items.getOrLoadMany(["k"], unusedBatchLoader, { tags }),
};

/** Every way to attach tags to a value, including from its loader. */
const byLoadedTags: Record<string, (items: Items, tags: string[]) => Promise<unknown>> = {
  "a function of the value": (items, tags) => items.getOrLoad("k", () => "v", { tags: () => tags }),
  "a function of the value, in a batch": (items, tags) =>
    items.getOrLoadMany(["k"], () => ["v"], { tags: () => tags }),
  setTags: (items, tags) =>
    items.getOrLoad("k", ({ setTags }) => {
      setTags(tags);
      return "v";
    }),
  "options and setTags together": (items, tags) =>
    items.getOrLoad(
      "k",
      ({ setTags }) => {
        setTags(tags.slice(1));
        return "v";
      },
      { tags: ["first"] },
    ),
};

const rows = <Call>(calls: Record<string, Call>): [string, Call][] => Object.entries(calls);
const surrogate = "😀".slice(0, 1);
const tooManyTags = Array.from({ length: 128 }, (_, at) => `t${at}`);

describe.each(["the client", "the fake cache"])("%s", (which) => {
  const fake = new FakeCache();
  const namespaceOf = (name: string): Items => {
    const cache = which === "the client" ? client : fake;
    return cache.namespace(name, { codec: text });
  };
  const expectRefused = async (
    call: Promise<unknown>,
    code: string,
    message: RegExp,
  ): Promise<void> => {
    const before = cluster.nodes.flatMap(({ calls }) => calls).length;
    await expect(call).rejects.toMatchObject({ name: "CacheError", code });
    await expect(call).rejects.toThrow(message);
    expect(cluster.nodes.flatMap(({ calls }) => calls)).toHaveLength(before);
    expect(unusedLoader).not.toHaveBeenCalled();
    expect(unusedBatchLoader).not.toHaveBeenCalled();
  };

  it.each(rows(byKey))("rejects an invalid key: %s", async (_, call) => {
    const items = namespaceOf("default");
    await expectRefused(call(items, ""), "KEY_TOO_LARGE", /^key must not be empty/);
    await expectRefused(call(items, "k".repeat(65_537)), "KEY_TOO_LARGE", /^key has 65537 bytes/);
    await expectRefused(
      call(items, `user ${surrogate}`),
      "INVALID_ARGUMENT",
      /^key is malformed text/,
    );
    const long = `${surrogate}${"k".repeat(30_000)}`;
    await expectRefused(call(items, long), "INVALID_ARGUMENT", /^key is malformed text/);
  });

  it.each(rows(byKey))("rejects an invalid namespace name: %s", async (_, call) => {
    await expectRefused(
      call(namespaceOf("a/b"), "k"),
      "INVALID_ARGUMENT",
      /^namespace name "a\/b" is not/,
    );
  });

  it.each(rows(byTags))("rejects invalid tags: %s", async (_, call) => {
    const items = namespaceOf("default");
    await expectRefused(
      call(items, tooManyTags),
      "INVALID_ARGUMENT",
      /^tags has 128 entries; at most 127/,
    );
    await expectRefused(call(items, [""]), "INVALID_ARGUMENT", /^a tag has 0 bytes/);
    await expectRefused(call(items, ["t".repeat(257)]), "INVALID_ARGUMENT", /^a tag has 257 bytes/);
    await expectRefused(call(items, [surrogate]), "INVALID_ARGUMENT", /^a tag is malformed text/);
  });

  it.each(rows(byLoadedTags))("rejects invalid tags of a load: %s", async (_, call) => {
    const message = /^tags has 128 entries; at most 127/;
    await expect(call(namespaceOf("default"), tooManyTags)).rejects.toThrow(message);
    await expect(call(namespaceOf("default"), ["a", surrogate])).rejects.toThrow(
      /^a tag is malformed text/,
    );
  });

  it("rejects invalid tags in an invalidation, but accepts any number of valid ones", async () => {
    const items = namespaceOf("default");
    await expectRefused(
      items.invalidateTags([surrogate]),
      "INVALID_ARGUMENT",
      /^a tag is malformed text/,
    );
    await expectRefused(items.invalidateTags([""]), "INVALID_ARGUMENT", /^a tag has 0 bytes/);
    await items.invalidateTags(Array.from({ length: 2000 }, (_, at) => `t${at}`));
  });

  it("rejects out-of-range numbers, including load options", async () => {
    const items = namespaceOf("default");
    const jitter = { ttlJitterPct: 101 };
    const message = /^ttlJitterPct is 101; expected 0 to 100/;
    await expectRefused(items.set("k", "v", jitter), "INVALID_ARGUMENT", message);
    await expectRefused(items.getOrLoad("k", unusedLoader, jitter), "INVALID_ARGUMENT", message);
    await expectRefused(
      items.getOrLoadMany(["k"], unusedBatchLoader, jitter),
      "INVALID_ARGUMENT",
      message,
    );
    const soon = items.getOrLoad("k", ({ notFound }) => notFound({ ttl: "soon" }));
    await expect(soon).rejects.toThrow(/^ttl must be a duration .*, not "soon"/);
    await expectRefused(
      items.get("k", { maxStalenessMs: 0.5 }),
      "INVALID_ARGUMENT",
      /whole numbers/,
    );
    const arg = "now" as unknown as object;
    await expectRefused(
      items.getOrLoad("k", unusedLoader, arg),
      "INVALID_ARGUMENT",
      /^options must be an object/,
    );
  });

  it("rejects a value that would not round-trip", async () => {
    const cut = `Hello ${surrogate}`;
    await expectRefused(
      namespaceOf("default").set("k", cut),
      "INVALID_ARGUMENT",
      /^value is malformed text/,
    );
  });
});

it("rejects admin arguments that encoding would alter", async () => {
  const { admin } = client;
  const calls = (): number => cluster.nodes.flatMap((node) => node.calls).length;
  const before = calls();
  const arg = { shard: "three" as unknown as number };
  await expect(admin.failover(arg)).rejects.toThrow(/^invalid value for shard: "three"/);
  await expect(admin.failover({} as typeof arg)).rejects.toThrow(
    /^invalid value for shard: undefined/,
  );
  await expect(admin.splitShard({ shard: 1.5 })).rejects.toThrow(/^invalid value for shard: 1.5/);
  await expect(admin.shards([2 ** 40])).rejects.toThrow(
    /^invalid value for ids: \[1099511627776\]/,
  );
  await expect(admin.createNamespace(surrogate, {})).rejects.toThrow(/^name is malformed text/);
  const list = { min_in_sync: [2] as never };
  await expect(admin.createNamespace("a", list)).rejects.toThrow(/^min_in_sync must be a string/);
  expect(calls()).toBe(before);
});

it("rejects a clientId with an unpaired surrogate", async () => {
  await expect(connect({ clientId: surrogate })).rejects.toThrow(/^clientId is malformed text/);
});
