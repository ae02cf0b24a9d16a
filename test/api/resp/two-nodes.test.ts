// Features that need a second node: WAIT and notifications for remote keys.
import { expect, it } from "vitest";
import { connect } from "../../../src/sdk/index.js";
import { build } from "../../built-programs.js";
import { eventually } from "../../eventually.js";
import { startRedisNode } from "../../redis/redis-node.js";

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
