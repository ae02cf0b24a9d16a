// The contents of the fixtures from cluster version 4: journals, link state and a policy.
import { Redis } from "ioredis";

/** The first cluster version whose release exports RDB files. */
export const exportsSince = 5;

export const queueConfig = {
  eviction: "none",
  write_concern: "insync",
  durable: "true",
  max_bytes: "16mb",
  redis_db: "4",
};

export const linkedConfig = {
  link: "deletes",
  ttl_max: "1h",
  max_bytes: "4mb",
  trusted_outage: "none",
};

/** Enough for a list of several pages. */
const jobs = Array.from({ length: 3000 }, (_, at) => `job ${at}`);

export const queueContents = [
  jobs.slice(10),
  ["7", null],
  { name: "Zürich" },
  ["a", "1.5"],
  [["1-1", ["field", "value"]]],
  [1, "1-1", "1-1", [["worker", "1"]]],
];

export async function fillQueue(port: number): Promise<void> {
  const redis = new Redis(port, { db: 4 });
  await redis.rpush("waiting", ...jobs);
  await redis.lpop("waiting", 10);
  await redis.incrby("count", 7);
  await redis.set("deleted", "value");
  await redis.del("deleted");
  await redis.hset("hash", "name", "Zürich");
  await redis.zadd("delayed", 1.5, "a");
  await redis.xadd("events", "1-1", "field", "value");
  await redis.xgroup("CREATE", "events", "group", "0");
  await redis.xreadgroup("GROUP", "group", "worker", "STREAMS", "events", ">");
  redis.disconnect();
}

export function readQueue(port: number): Promise<unknown[]> {
  const redis = new Redis(port, { db: 4 });
  return Promise.all([
    redis.lrange("waiting", 0, -1),
    redis.mget("count", "deleted"),
    redis.hgetall("hash"),
    redis.zrange("delayed", 0, -1, "WITHSCORES"),
    redis.xrange("events", "-", "+"),
    redis.xpending("events", "group"),
  ]).finally(() => redis.disconnect());
}
