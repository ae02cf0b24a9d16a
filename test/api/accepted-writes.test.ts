// Whatever any API accepts, a replica and the checkpoint reader can decode. Requests have fields at
// and beyond every bound of the formats, and half of them are forwarded to another node.
import { once } from "node:events";
import fc from "fast-check";
import { expect, it } from "vitest";
import { limits } from "../../src/model/limits.js";
import { slotOf } from "../../src/model/slot.js";
import { connect } from "../../src/sdk/index.js";
import { readCheckpoint } from "../core/replication/read-checkpoint.js";
import { eventually } from "../eventually.js";
import { type RedisNode, startRedisNode } from "../redis/redis-node.js";
import { type Message, type OneNode, startOneNode } from "../server/one-node.js";

/** Usually generates the typical value, so that many requests have only one unusual field. */
function biased<T>(usual: T, ...unusual: T[]): fc.Arbitrary<T> {
  const arbitrary = fc.constantFrom(...unusual);
  return fc.oneof({ weight: 6, arbitrary: fc.constant(usual) }, { weight: 1, arbitrary });
}

const lengths = (max: number): string[] => [0, max, max + 1].map((one) => "x".repeat(one));
const numberedTags = (count: number): string[] =>
  Array.from({ length: count }, (_, at) => `t${at}`);
const integers = (max: number) => biased(60_000, -1, 0, 1, max, max + 1, 2 ** 53, 2 ** 62);

const fields = fc.record({
  key: fc.oneof(
    { weight: 8, arbitrary: fc.nat(20).map((at) => `key-${at}`) },
    { weight: 1, arbitrary: fc.constantFrom(...lengths(limits.keyBytesMax)) },
  ),
  tags: fc.constantFrom(
    [],
    ["tag"],
    ...[limits.tagsPerItemMax, limits.tagsPerItemMax + 1, 256, 257].map(numberedTags),
    ...[...lengths(limits.tagBytesMax), "ü".repeat(200), "\ud800"].map((tag) => ["tag", tag]),
  ),
  ttl: integers(limits.ttlMsMax),
  grace: integers(limits.ttlMsMax),
  number: integers(Number.MAX_SAFE_INTEGER),
  client: biased("client", ...lengths(limits.clientIdMax), "ü".repeat(limits.clientIdMax)),
  namespace: biased("default", ...lengths(limits.namespaceNameMax)),
});
type Fields = typeof fields extends fc.Arbitrary<infer T> ? T : never;
type Apis = { readonly node: OneNode; readonly second: RedisNode };
/** Rejects when the API rejects the write. */
type Write = (fields: Fields, apis: Apis) => Promise<unknown>;

let requests = 0;

function plainSet({ namespace, key, ttl, client }: Fields): Message {
  const identity = { client_id: client, request_seq: ++requests };
  return { namespace, key: Buffer.from(key), value: Buffer.from("1"), ttl_ms: ttl, ...identity };
}

function fullSet(given: Fields): Message {
  const { tags, grace, number } = given;
  return { ...plainSet(given), tags, grace_ms: grace, condition: { source_version: number } };
}

const taggedSet = ({ key, ttl, tags }: Fields): string[] => [
  ...["HOLDFAST.SET", key, "1", "PX", String(ttl)],
  ...(tags.length === 0 ? [] : ["TAGS", ...tags]),
];

const grpc =
  (method: string, request: (fields: Fields) => Message): Write =>
  (given, { node }) =>
    node.call(`CacheService.${method}`, request(given));

function session(request: (fields: Fields) => Message): Write {
  return async (given, { node }) => {
    const set = request(given);
    // Only a set that names the shard's epoch takes the fast path.
    const slot = slotOf(Buffer.from(given.key));
    const { shards } = node.running.node.state;
    const epoch = shards.find(({ slots }) => slots.lo <= slot && slot <= slots.hi)?.epoch;
    const stream = node.duplex("CacheService.Session");
    stream.write({ operations: [{ tag: 1, deadline_ms: 20_000, set: { ...set, epoch } }] });
    let results: Message[] = [];
    while (results.length === 0) [{ results }] = await once(stream, "data");
    stream.end();
    if (results[0]?.["error"]) throw new Error("rejected");
  };
}

function writesOf(redis: ReturnType<RedisNode["client"]>): Record<string, Write> {
  const call = ([name = "", ...args]: readonly (string | number)[]) => redis.call(`${name}`, args);
  return {
    "gRPC Set": grpc("Set", fullSet),
    "gRPC Touch": grpc("Touch", plainSet),
    "gRPC Increment": grpc("Increment", (one) => ({ ...plainSet(one), delta: one.number })),
    "gRPC Invalidate": grpc("Invalidate", ({ namespace, tags }) => ({
      namespace,
      tags,
      scope: "TAGS",
    })),
    "gRPC Limit": grpc("Limit", (one) => ({
      ...plainSet(one),
      max: one.number,
      period_ms: one.ttl,
    })),
    "gRPC Lock": grpc("Lock", (one) => ({
      ...plainSet({ ...one, key: `k${one.key}` }),
      owner: one.client,
      place_ms: 0,
    })),
    "gRPC Fill": async (given, { node }) => {
      const set = fullSet({ ...given, key: `${requests}${given.key}` });
      const { lease } = await node.call("CacheService.Get", { ...set, lease: "IF_MISS" });
      return node.call("CacheService.Fill", { ...set, token: (lease as Message)["token"] });
    },
    "session set": session(fullSet),
    "session fast path": session(plainSet),
    "plain SET": ({ key, ttl }) => call(["SET", key, "1", "PX", ttl]),
    "APPEND to tagged values": ({ key }) => call(["APPEND", key, "1"]),
    "HOLDFAST.SET": (given) => call(taggedSet(given)),
    "HOLDFAST.INVALIDATE": ({ tags }) => call(["HOLDFAST.INVALIDATE", "TAG", ...tags]),
    "HOLDFAST.LIMIT": ({ key, number, ttl }) =>
      call(["HOLDFAST.LIMIT", `l${key}`, number, `${ttl}ms`]),
    "HOLDFAST.LOCK": ({ key, client, ttl }) =>
      call(["HOLDFAST.LOCK", "TAKE", `k${key}`, client, `${ttl}ms`]),
    script: (given) =>
      call(["EVAL", "return redis.call(unpack(ARGV))", 1, given.key, ...taggedSet(given)]),
    transaction: async (given) => {
      const [name = "", ...args] = taggedSet(given);
      const [[error] = []] = (await redis.multi().call(name, args).exec()) ?? [];
      if (error) throw error;
    },
    HTTP: async (given, { second }) => {
      const headers = { authorization: "Bearer none" };
      const body = JSON.stringify(taggedSet(given));
      const response = await fetch(second.url, { method: "POST", headers, body });
      const text = await response.text();
      if (!response.ok) throw new Error(text);
    },
  };
}

/** Waits until both nodes have every shard, and makes the second the primary of half of them. */
async function spreadPrimaries({ node, second }: Apis): Promise<void> {
  await using client = await connect({ endpoints: [node.address] });
  await eventually(async () => {
    const shards = await client.admin.shards();
    expect(shards.map(({ record }) => record.inSync.length)).toEqual(shards.map(() => 2));
    for (const { record } of shards.filter((one) => one.record.id % 2 === 1)) {
      if (record.primary?.node !== "n2") await client.admin.failover({ shard: record.id });
    }
    expect(second.running.node.servingShards().length).toBeGreaterThanOrEqual(4);
  });
  // Locks need these settings.
  const settings = { eviction: "none", write_concern: "insync", min_in_sync: "2" };
  const { index } = await client.admin.setNamespace("default", settings);
  await client.admin.waitEffective("default", index);
}

async function decodingFailures(url: string): Promise<string[]> {
  const metrics = await (await fetch(`${url}/metrics`)).text();
  const counters =
    /^holdfast_(?:internal_errors|malformed_messages|invalid_items_dropped)_total\S* [1-9].*/gm;
  return metrics.match(counters) ?? [];
}

it("accepts only writes that replicas and the checkpoint reader can decode", async () => {
  await using node = await startOneNode();
  await using second = await startRedisNode({ id: "n2", join: node.address });
  await spreadPrimaries({ node, second });
  const redis = second.client();
  for (const [name, write] of Object.entries(writesOf(redis))) {
    const outcomes = new Set<string>();
    for (const given of fc.sample(fields, { seed: 20_261_227, numRuns: 60 })) {
      const outcome = await write(given, { node, second }).then(() => "accepted", String);
      outcomes.add(outcome);
      expect(`${name}: ${outcome}`).not.toMatch(/INTERNAL|assert/i);
    }
    expect([...outcomes], `${name}: ${[...outcomes]}`).toContain("accepted");
    expect(outcomes.size, `${name} rejects some`).toBeGreaterThan(1);
  }
  // A delete is acknowledged by the replica, which proves that it has read all earlier records of
  // the shard.
  await Promise.all(numberedTags(100).map((key) => redis.del(key)));
  expect(await decodingFailures(second.url)).toEqual([]);
  expect(await decodingFailures(`http://${node.httpAddress}`)).toEqual([]);
  await node.running.shutDown({ timeoutMs: 60_000, handsOver: false });
  const { items, ...dropped } = await readCheckpoint(node.data);
  expect(dropped).toEqual({ dropped: 0, droppedFromLog: 0 });
  expect(items.length).toBeGreaterThan(20);
});

it("rejects invalid tags of HOLDFAST.SET with their cause, and keeps the old value", async () => {
  await using node = await startRedisNode();
  const redis = node.client();
  const set = (tags: string[]) => redis.call("HOLDFAST.SET", "key", "new", "TAGS", ...tags);
  await redis.set("key", "old");
  await expect(set(numberedTags(128))).rejects.toThrow("tags has 128 entries; at most 127");
  await expect(set([""])).rejects.toThrow("a tag has 0 bytes");
  await expect(set(["ü".repeat(129)])).rejects.toThrow("a tag has 258 bytes");
  expect(await redis.get("key")).toBe("old");
  expect(await set([...numberedTags(127), "t0"])).toBe("OK");
});
