// Items of each kind for a release's checkpoint: values with and without tags, counters, Redis data
// types and deletions.
import { Redis } from "ioredis";
import { type CacheClient, text } from "../../src/sdk/index.js";

const names = Array.from({ length: 300 }, (_, at) => `item-${at}`);
/** Old items are trusted, since the test may run at any later time. */
const policy = { max_bytes: "8mb", trusted_outage: "none", eviction: "none" };

/** The expected result of {@link readBack} after {@link fill}. */
export const expectedItems = {
  items: names.map((name, at) => (at % 10 === 0 ? undefined : `value of ${name}`)),
  large: 100_000,
  visits: 42,
  hash: { city: "Zürich", name: "Ada" },
  list: ["a", "b", "c"],
  set: ["x", "y"],
  ranking: ["low", "1", "high", "2.5"],
  number: "7",
};

export async function fill(client: CacheClient, redisPort: number): Promise<void> {
  await client.admin.createNamespace("kept", policy);
  await client.admin.createNamespace("database", { ...policy, redis_db: "3" });
  const items = client.namespace("kept", { codec: text });
  const options = { writeConcern: "insync", timeoutMs: 30_000 } as const;
  await Promise.all(
    names.map((name, at) => {
      const tags = at % 3 === 0 ? [`tag-${at % 7}`] : [];
      return items.set(name, `value of ${name}`, { ...options, tags });
    }),
  );
  await Promise.all(names.map((name, at) => (at % 10 === 0 ? items.delete(name) : undefined)));
  await items.set("large", "ü".repeat(50_000), options);
  await items.increment("visits", 42, options);
  const redis = new Redis(redisPort, { db: 3 });
  await redis.hset("hash", { city: "Zürich", name: "Ada" });
  await redis.rpush("list", "a", "b", "c");
  await redis.sadd("set", "x", "y");
  await redis.zadd("ranking", 2.5, "high", 1, "low");
  await redis.incrby("number", 7);
  redis.disconnect();
}

/** The same items, as this checkout reads them. */
export async function readBack(
  client: CacheClient,
  redisPort: number,
): Promise<typeof expectedItems> {
  const items = client.namespace("kept", { codec: text });
  const options = { timeoutMs: 30_000 };
  const redis = new Redis(redisPort, { db: 3 });
  try {
    return {
      items: await Promise.all(names.map((name) => items.get(name, options))),
      large: Buffer.byteLength((await items.get("large", options)) ?? ""),
      visits: (await items.increment("visits", 0, options)).value,
      hash: (await redis.hgetall("hash")) as typeof expectedItems.hash,
      list: await redis.lrange("list", 0, -1),
      set: (await redis.smembers("set")).sort(),
      ranking: await redis.zrange("ranking", 0, -1, "WITHSCORES"),
      number: (await redis.get("number")) ?? "",
    };
  } finally {
    redis.disconnect();
  }
}
