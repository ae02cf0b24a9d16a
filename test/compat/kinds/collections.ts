// Large collections. Format 2 stores each in one item, which its first write converts to pages.
import { Redis } from "ioredis";
import { expect } from "vitest";
import { createNamespace, type DataKind, keptPolicy } from "./kind.js";

const db = 5;
const members = Array.from({ length: 5000 }, (_, at) => `member-${at}`);
const fields = Object.fromEntries(members.map((member) => [member, "value"]));

async function expectContents(redis: Redis, added: readonly string[]): Promise<void> {
  const all = [...members, ...added];
  expect(await redis.hgetall("hash")).toEqual(Object.fromEntries(all.map((one) => [one, "value"])));
  expect(await redis.lrange("list", 0, -1)).toEqual(all);
  expect((await redis.smembers("set")).sort()).toEqual(all.toSorted());
  expect(await redis.zrange("ranking", 0, -1)).toEqual(all.toSorted());
}

export const collections: DataKind = {
  since: 2,
  async write({ client, redisPort }) {
    await createNamespace(client, "collections", { ...keptPolicy, redis_db: `${db}` });
    const redis = new Redis(redisPort, { db });
    await redis.hset("hash", fields);
    await redis.rpush("list", ...members);
    await redis.sadd("set", ...members);
    await redis.zadd("ranking", ...members.flatMap((member) => [1, member]));
    redis.disconnect();
  },
  async check({ redisPort }) {
    const redis = new Redis(redisPort, { db });
    try {
      await expectContents(redis, []);
      await redis.hset("hash", "new", "value");
      await redis.rpush("list", "new");
      await redis.sadd("set", "new");
      await redis.zadd("ranking", 2, "new");
      await expectContents(redis, ["new"]);
    } finally {
      redis.disconnect();
    }
  },
};
