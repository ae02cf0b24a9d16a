// Every write path accepts more than 16 tags only from cluster version 7.
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { supportedVersions } from "../../src/model/cluster-version.js";
import { introducedIn } from "../../src/model/feature-versions.js";
import { slotOfText } from "../../src/model/slot.js";
import { connect as connectByFetch } from "../../src/sdk/fetch.js";
import { type CacheClient, connect, text } from "../../src/sdk/index.js";
import { ShardExports } from "../../src/service/admin/shard-exports.js";
import { type RedisNode, startRedisNode } from "../redis/redis-node.js";

let node: RedisNode;
let sdk: CacheClient;
const items = (name = "default") => sdk.namespace(name, { codec: text });
const numbered = (count: number): string[] => Array.from({ length: count }, (_, at) => `t${at}`);

beforeAll(async () => {
  node = await startRedisNode();
  sdk = await connect({ endpoints: [node.endpoint], timeoutMs: 60_000 });
});
afterAll(async () => {
  await sdk.close();
  await node[Symbol.asyncDispose]();
});

const writes = Object.entries<(key: string, tags: string[]) => Promise<unknown>>({
  "the SDK": (key, tags) => items().set(key, "v", { tags }),
  HTTP: (key, tags) =>
    connectByFetch({ endpoints: [node.url] })
      .namespace("default")
      .set(key, "v", { tags }),
  "HOLDFAST.SET": (key, tags) => node.client().call("HOLDFAST.SET", key, "v", "TAGS", ...tags),
  "a script": (key, tags) =>
    node
      .client()
      .eval("redis.call('HOLDFAST.SET', KEYS[1], 'v', 'TAGS', unpack(ARGV))", 1, key, ...tags),
  "HOLDFAST.FILL": async (key, tags) => {
    const redis = node.client();
    const [, , token = ""] = (await redis.call("HOLDFAST.LOAD", key)) as string[];
    return redis.call("HOLDFAST.FILL", key, token, "VALUE", "v", "TAGS", ...tags);
  },
});

it.each(writes)("limits the tags of %s by the cluster version", async (key, write) => {
  const { engine } = node.running.node.options;
  engine.setClusterVersion(introducedIn.manyTags - 1);
  // Any change of the control state would set the version again.
  const pinned = vi.spyOn(engine, "setClusterVersion").mockImplementation(() => undefined);
  const upgrade = (): void => {
    pinned.mockRestore();
    engine.setClusterVersion(supportedVersions.newest);
  };
  onTestFinished(upgrade);
  await expect(write(key, numbered(17))).rejects.toThrow("16 tags needs cluster version 7");
  await write(`${key}, few`, numbered(16));
  expect(await items().getMany([key, `${key}, few`])).toEqual([undefined, "v"]);
  upgrade();
  await write(key, numbered(127));
  expect(await items().get(key)).toBe("v");
  await items().invalidateTags(["t126"]);
  expect(await items().get(key)).toBeUndefined();
});

it("lets an older cachectl omit such an item only if it is a cached copy", async () => {
  const { index } = await sdk.admin.createNamespace("kept", { eviction: "none" });
  await sdk.admin.waitEffective("kept", index);
  for (const name of ["default", "kept"]) await items(name).set("k", "v", { tags: numbered(17) });
  const exports = new ShardExports(node.running.node);
  const run = (name: string, clusterVersion: number) =>
    exports.next({
      namespaces: [name],
      slot: slotOfText("k"),
      session: "",
      part: 0,
      clusterVersion,
    });
  expect(() => run("kept", 6)).toThrow("more than 16 tags; update it");
  expect([run("default", 6).done, run("kept", 7).done]).toEqual([true, true]);
  await sdk.admin.setNamespace("kept", { eviction: "volatile-lru" });
  expect(() => run("kept", 6)).toThrow("more than 16 tags; update it");
  await items("kept").touch("k", { ttl: "1h" });
  using warn = vi.spyOn(node.running.node.options.ports.logger, "warn");
  expect(run("kept", 6).done).toBe(true);
  expect(warn.mock.calls).toMatchObject([[expect.stringContaining("omitted"), { items: 1 }]]);
});
