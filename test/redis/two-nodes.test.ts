// What needs a second node: WAIT counts its copies, and its subscribers hear of keys elsewhere.
import { expect, it } from "vitest";
import { eventually } from "../eventually.js";
import { startRedisNode } from "./redis-node.js";

it("counts copies for WAIT, and tells subscribers of both nodes", async () => {
  await using first = await startRedisNode();
  const redis = first.client();
  await redis.set("early", "1");
  expect([await redis.wait(0, 0), await redis.wait(1, 50)]).toEqual([0, 0]);
  await redis.pipeline().set("a", "1").hset("b", "f", "1").incr("c").exec();
  // It waits through the changes of the shards' members, until the new node has everything.
  const copies = redis.wait(1, 0);
  await using second = await startRedisNode({ id: "n2", join: first.endpoint });
  expect(await copies).toBe(1);
  const keys = Array.from({ length: 50 }, (_, at) => `key:${at}`);
  await Promise.all(keys.map((key) => redis.set(key, "1")));
  expect(await redis.wait(1, 0)).toBe(1);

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
});
