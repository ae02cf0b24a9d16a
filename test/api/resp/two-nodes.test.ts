// Features that need a second node: WAIT and notifications for remote keys.
import { expect, it, vi } from "vitest";
import { connect } from "../../../src/sdk/index.js";
import { build } from "../../built-programs.js";
import { eventually } from "../../eventually.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";

/** Each kind of subscription receives a message that is published right after its confirmation. */
async function checkNewSubscriptions(first: RedisNode, second: RedisNode): Promise<void> {
  const [publisher, subscriber] = [first.client(), second.client()];
  for (const verb of ["subscribe", "psubscribe", "ssubscribe"] as const) {
    const publish = (name: string): Promise<unknown> =>
      publisher.call(verb === "ssubscribe" ? "spublish" : "publish", name, "m");
    const names = [..."abc"].map((name) => `${verb}-${name}`);
    for (const name of names) expect(await publish(name)).toBe(0);
    const counts = names.map((name) => subscriber.call(verb, name).then(() => publish(name)));
    const pong = subscriber.ping();
    expect(await Promise.all(counts)).toEqual([1, 1, 1]);
    await pong;
  }
  subscriber.disconnect();
}

/** The first read of a remote shard is tracked like any other. */
async function checkTracking(first: RedisNode, second: RedisNode): Promise<void> {
  const [reader, listener] = [first.client(), first.client({ protocol: 2 })];
  const invalidated = new Set<string>();
  listener.on("message", (_channel, key) => invalidated.add(String(key)));
  const startedAt = performance.now();
  await reader.call("CLIENT", "TRACKING", "ON", "REDIRECT", await listener.client("ID"));
  await listener.subscribe("__redis__:invalidate");
  const keys = Array.from({ length: 30 }, (_, at) => `tracked:${at}`);
  await reader.mget(keys);
  await listener.ping();
  // On a stalled machine, the proofs of freshness expire.
  if (performance.now() - startedAt < 400) expect([...invalidated]).toEqual([]);
  await second.client().mset(keys.flatMap((key) => [key, "1"]));
  await eventually(() => expect(invalidated).toEqual(new Set(keys)));
  reader.disconnect();
}

/** Plain INFO queries the other nodes once a second, and INFO keyspace every time. */
async function checkInfo(node: RedisNode): Promise<void> {
  const redis = node.client();
  const before = await redis.dbsize();
  const call = vi.spyOn(node.running.node.calls, "call");
  const startedAt = performance.now();
  for (let round = 0; round < 20; round++) await Promise.all([redis.info(), redis.info("server")]);
  const queries = call.mock.calls.filter(([{ method }]) => method.startsWith("namespace-stats"));
  expect(queries.length).toBeLessThan(3 + (performance.now() - startedAt) / 500);
  call.mockRestore();
  await redis.set("counted", "1");
  expect(await redis.info("keyspace")).toContain(`db0:keys=${before + 1},`);
}

it("counts replicas for WAIT and notifies subscribers on both nodes", async () => {
  build();
  await using first = await startRedisNode();
  const redis = first.client();
  await redis.set("early", "1");
  expect([await redis.wait(0, 0), await redis.wait(1, 50)]).toEqual([0, 0]);
  await redis.pipeline().set("a", "1").hset("b", "f", "1").incr("c").exec();
  // WAIT blocks through the membership changes until the new node has caught up.
  const copies = redis.wait(1, 0);
  await using second = await startRedisNode({ id: "n2", join: first.endpoint });
  expect(await copies).toBe(1);
  const keys = Array.from({ length: 50 }, (_, at) => `key:${at}`);
  await Promise.all(keys.map((key) => redis.set(key, "1")));
  expect(await redis.wait(1, 0)).toBe(1);

  // A change of primary may lose or repeat the events of keys that expire meanwhile.
  await eventually(() => expect(second.running.node.servingShards()).toHaveLength(4));
  const subscriber = second.client();
  const expired: string[] = [];
  subscriber.on("message", (_channel, key) => expired.push(key));
  await subscriber.subscribe("__keyevent@0__:expired");
  await redis.config("SET", "notify-keyspace-events", "Ex");
  await eventually(async () => {
    expect(await second.client().config("GET", "notify-keyspace-events")).toContain("xE");
  });
  await Promise.all(keys.map((key) => redis.pexpire(key, 10)));
  await eventually(() => expect(expired.sort()).toEqual(keys.sort()));

  // A script counts the subscribers of all nodes, also from the background thread.
  const local = first.client();
  await Promise.all([subscriber.psubscribe("news:*", "*:7", "other*"), local.subscribe("news:7")]);
  const publish = "for i = 1, ARGV[1] do end return redis.call('PUBLISH', 'news:7', 'm')";
  await eventually(async () => expect(await redis.eval(publish, 0, 1)).toBe(3));
  expect(await redis.eval(publish, 0, 200_000)).toBe(3);
  subscriber.disconnect();
  await eventually(async () => expect(await redis.eval(publish, 0, 1)).toBe(1));

  await checkNewSubscriptions(first, second);
  await checkTracking(first, second);
  await checkInfo(first);

  // The status sums the rejections that Redis would not have made.
  await redis.call("JSON.GET", "k").catch(() => undefined);
  await redis.lpush("key:list", "x");
  await redis.get("key:list").catch(() => undefined);
  for (const client of [redis, second.client()]) {
    await expect(client.rpoplpush("a", "b")).rejects.toThrow("one_slot=true");
  }
  await redis
    .multi()
    .setrange("a", 9_000_000, "x")
    .incr("{a}n")
    .exec()
    .catch(() => undefined);
  await using sdk = await connect({ endpoints: [first.endpoint] });
  const { redisRejections } = await sdk.admin.status();
  expect(redisRejections).toEqual({ cross_slot: 2, limit: 1, unsupported: 1 });
});
