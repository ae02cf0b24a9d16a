// Jobs that send Redis commands to a prepared string, collection or keyspace.

import { createHash } from "node:crypto";
import type { Redis } from "ioredis";
import { type Job, keyOf, type Side, textOf, times, until } from "./job.js";
import { viaConnections } from "./redis-clients.js";

type Send = (redis: Redis, i: number) => Promise<unknown>;
type Fill = (redis: Redis, numbers: number[]) => Promise<unknown>;

const fillSize = 500;

const filledBy =
  (fill: Fill) =>
  (count: number, send: Send): Job => ({
    ...plain(send),
    async data({ redis }) {
      for (let first = 0; first < count; first += fillSize) {
        const numbers = times(Math.min(fillSize, count - first), (j) => first + j);
        await fill(redis, numbers);
      }
    },
  });

export const member = (i: number): string => `member:${i}`;
export const plain = (send: Send): Job => ({ width: 16, call: ({ redis }, i) => send(redis, i) });
export const alone = (job: Job): Job => ({ ...job, width: 1 });

export const string = (bytes: number, send: Send): Job => ({
  ...plain(send),
  data: ({ redis }) => redis.set("string", textOf(bytes)),
});
export const hash = filledBy((redis, all) =>
  redis.hset("hash", ...all.flatMap((i) => [member(i), 1e6 + i])),
);
export const list = filledBy((redis, all) => redis.rpush("list", ...all.map(member)));
export const sets = filledBy(async (redis, all) => {
  await redis.sadd("set", ...all.map(member));
  await redis.sadd("{set}2", ...all.map((i) => member(10 * i)));
});
export const sorted = filledBy((redis, all) =>
  redis.zadd("sorted", ...all.flatMap((i) => [i, member(i)])),
);
const placeOf = (i: number) => [13 + ((i * 0.754877) % 1), 52 + ((i * 0.56984) % 1), member(i)];
export const places = filledBy((redis, all) => redis.geoadd("places", ...all.flatMap(placeOf)));
export const keyspace = filledBy((redis, all) =>
  Promise.all(all.map((i) => redis.set(keyOf(i), "a value"))),
);

export const consume = (count: number): Job => ({
  width: 4,
  data: ({ redis }) => redis.xgroup("CREATE", "events", "workers", "$", "MKSTREAM"),
  before: ({ redis }, i) =>
    Promise.all(times(count, () => redis.xadd("events", "*", "user", i, "text", "a value"))),
  async call({ redis }) {
    const words = ["GROUP", "workers", "one", "COUNT", count, "STREAMS", "events", ">"] as const;
    const entries = (await redis.xreadgroup(...words))?.[0]?.[1] ?? [];
    await redis.xack("events", "workers", ...entries.map(([id]) => id));
  },
});

/** @param words the script's one key, and its arguments */
export function script(lua: string, words: () => (string | number)[], jobOf = plain): Job {
  const sha = createHash("sha1").update(lua).digest("hex");
  const job = jobOf((redis) => redis.evalsha(sha, 1, ...words()));
  return {
    ...job,
    async data(cache, side) {
      await job.data?.(cache, side);
      await cache.redis.script("LOAD", lua);
    },
  };
}

export function fanOut(listeners: number, bytes: number): Job {
  const value = textOf(bytes);
  // Only one side has a turn at a time.
  let due = 0;
  const listen = async (side: Side): Promise<void> => {
    const cache = await viaConnections(side);
    side.cleanUps.push(() => cache.close());
    await cache.redis.on("messageBuffer", () => due--).subscribe("news");
  };
  return {
    width: 16,
    data: (_, side) => Promise.all(times(listeners, () => listen(side))),
    call({ redis }) {
      due += listeners;
      return redis.publish("news", value);
    },
    after: () => until("all messages", () => due === 0, 2),
  };
}
