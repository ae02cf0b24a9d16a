// Sample keys of every type and encoding, and a dump of them through ordinary commands.
import type { Redis } from "ioredis";

const numbers = [0, 12, 13, 127, 128, -1, -4096, 4095, 4096, -32_768, 32_768, 2 ** 23, -(2 ** 31)];
const edges = [
  ...numbers,
  2 ** 31,
  "9223372036854775807",
  "-9223372036854775808",
  "007",
  "",
  "1.0",
];
const elements = (count: number) => Array.from({ length: count }, (_, at) => `element ${at}`);
const everyByte = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
const lengths = [63, 64, 125, 126, 127, 4095, 4096, 16_377, 16_378, 16_379, 70_000];
const hourMs = 3_600_000;

export async function writeSamples(redis: Redis): Promise<void> {
  const pipeline = redis.pipeline();
  for (const [at, value] of edges.entries()) pipeline.set(`number:${at}`, value);
  pipeline.set("compressed", "abcabcabd".repeat(5000)).set(everyByte, everyByte);
  pipeline.set("with {tag} and }{", "braces").set("expires", "soon", "PX", hourMs);
  pipeline.rpush("list:small", ...edges).rpush("list:large", ...elements(5000));
  pipeline.rpush("list:lengths", ...lengths.map((length) => "x".repeat(length)));
  pipeline.sadd("set:numbers", ...numbers).sadd("set:small", "a", 1, everyByte);
  pipeline.sadd("set:wide", 1, "9223372036854775807").sadd("set:large", ...elements(5000));
  pipeline.hset("hash:small", "a", 1, everyByte, "").pexpire("hash:small", hourMs);
  pipeline.hset("hash:large", ...elements(6000)).pexpire("hash:large", hourMs);
  pipeline.zadd("zset:small", "-inf", "a", 0.1, "b", 3, "c", "1e100", "d", "inf", "e");
  pipeline.zadd("zset:large", "inf", "top", ...elements(3000).flatMap((one, at) => [at / 7, one]));
  for (let at = 1; at <= 1200; at++) {
    pipeline.xadd("stream", `${at}-${at % 3}`, at % 50 === 0 ? "other" : "field", at, "more", "x");
  }
  pipeline.xadd("stream", "18446744073709551615-5", "last", 1).xdel("stream", "2-2", "700-1");
  pipeline.xgroup("CREATE", "stream", "mailers", 0).xgroup("CREATE", "stream", "late", "$");
  pipeline.xreadgroup("GROUP", "mailers", "ann", "COUNT", 600, "STREAMS", "stream", ">");
  pipeline.xreadgroup("GROUP", "mailers", "bob", "COUNT", 2, "STREAMS", "stream", ">");
  pipeline.xack("stream", "mailers", "1-1").xclaim("stream", "mailers", "bob", 0, "3-0");
  pipeline.xgroup("CREATE", "stream:empty", "waiting", "$", "MKSTREAM");
  pipeline.xadd("stream:emptied", "5-5", "a", "b").xdel("stream:emptied", "5-5");
  for (const [key, length] of [
    ["stream:trimmed", 3],
    ["stream:drained", 0],
  ] as const) {
    for (let at = 8; at <= 14; at++) pipeline.xadd(key, `${at}-0`, "job", at);
    pipeline
      .xgroup("CREATE", key, "workers", 0)
      .xreadgroup("GROUP", "workers", "ann", "STREAMS", key, ">");
    pipeline.xdel(key, "12-0", "14-0").xtrim(key, "MAXLEN", length);
  }
  const failure = (await pipeline.exec())?.find(([error]) => error !== null)?.[0];
  if (failure) throw failure;
}

/** All keys of a database with their content. Times to live are rounded to hours. */
export async function contentsOf(redis: Redis): Promise<Record<string, unknown>> {
  const keys = (await redis.keysBuffer("*")).sort(Buffer.compare);
  const entries = keys.map(async (key) => {
    const hours = Math.round((await redis.pttl(key)) / hourMs) + 0;
    return [key.toString("latin1"), { hours, content: await contentOf(redis, key) }] as const;
  });
  return Object.fromEntries(await Promise.all(entries));
}

async function contentOf(redis: Redis, key: Buffer): Promise<unknown> {
  const texts = (args: Buffer[]) => args.map((arg) => arg.toString("latin1"));
  switch (await redis.type(key)) {
    case "string":
      return (await redis.getBuffer(key))?.toString("latin1");
    case "list":
      return texts(await redis.lrangeBuffer(key, 0, -1));
    case "set":
      return texts(await redis.smembersBuffer(key)).sort();
    case "hash":
      return redis.hgetall(key);
    case "zset": {
      const args = (await redis.call("ZRANGE", key, 0, -1, "WITHSCORES")) as string[];
      return args
        .flat()
        .map((arg, at) => (at % 2 ? Number(`${arg}`.replace("inf", "1e999")) : arg));
    }
    default:
      return streamOf(redis, key);
  }
}

async function streamOf(redis: Redis, key: Buffer): Promise<unknown> {
  const field = (row: unknown, name: string) => {
    const args = row as unknown[];
    return args[args.indexOf(name) + 1];
  };
  const groups = ((await redis.xinfo("GROUPS", key)) as unknown[]).map(async (group) => {
    const name = String(field(group, "name"));
    const pending = (await redis.xpending(key, name, "-", "+", 10_000)) as unknown[][];
    const deliveries = pending.map(([id, consumer, , times]) => [id, consumer, times]);
    return [name, field(group, "last-delivered-id"), field(group, "consumers"), deliveries];
  });
  const info = await redis.xinfo("STREAM", key);
  const state = ["last-generated-id", "entries-added", "max-deleted-entry-id"].map((name) =>
    field(info, name),
  );
  return { state, entries: await redis.xrange(key, "-", "+"), groups: await Promise.all(groups) };
}
