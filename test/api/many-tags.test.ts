// Every write path accepts the maximum number of tags.
import { afterAll, beforeAll, expect, it } from "vitest";
import { connect as connectByFetch } from "../../src/sdk/fetch.js";
import { type CacheClient, connect, text } from "../../src/sdk/index.js";
import { type RedisNode, startRedisNode } from "../redis/redis-node.js";

let node: RedisNode;
let sdk: CacheClient;
const items = () => sdk.namespace("default", { codec: text });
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

it.each(writes)("stores 127 tags from %s", async (key, write) => {
  await write(key, numbered(127));
  expect(await items().get(key)).toBe("v");
  await items().invalidateTags(["t126"]);
  expect(await items().get(key)).toBeUndefined();
});
