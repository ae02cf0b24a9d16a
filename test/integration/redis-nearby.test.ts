// Redis clients outside the home region: while all home nodes are paused, local read replicas serve
// every read-only command, but no transactions.
import { Redis } from "ioredis";
import { afterAll, beforeAll, expect, it } from "vitest";
import { allItemCommands } from "../../src/redis/commands/item-commands.js";
import { eventually } from "../eventually.js";
import { RealCluster } from "../support/real-cluster.js";

const home = ["n1", "n2"];
/** Tags in different shards, so that each remote node has some of the replicas. */
const tags = ["{a}", "{b}", "{c}", "{d}", "{e}", "{f}"];
/**
 * T = a string, H = a hash, S = a set, L = a list, Z = a sorted set, P = a HyperLogLog, X = a
 * stream, each with one member.
 */
const reads = `
  GET T|STRLEN T|GETRANGE T 0 1|SUBSTR T 0 1|MGET T T|GETBIT T 1|BITCOUNT T|BITPOS T 1
  BITFIELD_RO T GET u4 0|EXISTS T H|TOUCH T|TYPE Z|TTL T|PTTL T|EXPIRETIME T|PEXPIRETIME T
  OBJECT ENCODING T|MEMORY USAGE T|SORT_RO L ALPHA|HGET H m|HMGET H m x|HGETALL H|HLEN H
  HEXISTS H m|HKEYS H|HVALS H|HSTRLEN H m|HRANDFIELD H|HSCAN H 0|SMEMBERS S|SCARD S
  SISMEMBER S m|SMISMEMBER S m x|SRANDMEMBER S|SSCAN S 0|SINTER S S|SINTERCARD 1 S|SUNION S S
  SDIFF S|LLEN L|LRANGE L 0 -1|LINDEX L 0|LPOS L m|ZCARD Z|ZSCORE Z m|ZMSCORE Z m x|ZRANK Z m
  ZREVRANK Z m|ZCOUNT Z 0 9|ZLEXCOUNT Z - +|ZRANGE Z 0 -1|ZREVRANGE Z 0 -1|ZRANGEBYSCORE Z 0 9
  ZREVRANGEBYSCORE Z 9 0|ZRANGEBYLEX Z - +|ZREVRANGEBYLEX Z + -|ZRANDMEMBER Z|ZSCAN Z 0
  ZINTER 1 Z|ZINTERCARD 1 Z|ZUNION 1 Z|ZDIFF 1 Z|LCS T T|PFCOUNT P|HTTL H FIELDS 1 m
  HPTTL H FIELDS 1 m|HEXPIRETIME H FIELDS 1 m|HPEXPIRETIME H FIELDS 1 m|GEODIST Z m m|GEOHASH Z m
  GEOPOS Z m|GEORADIUS_RO Z 0 0 1 km|GEORADIUSBYMEMBER_RO Z m 1 km
  GEOSEARCH Z FROMMEMBER m BYRADIUS 1 km|XLEN X|XRANGE X - +|XREVRANGE X + -|XREAD STREAMS X 0
  XPENDING X g|XINFO GROUPS X|DUMP H`
  .split(/[\n|]/)
  .map((line) => line.trim().split(" "))
  .filter(([name]) => name);
const writes = [
  ...["SET T text", "HSET H m 1", "SADD S m", "RPUSH L m", "ZADD Z 1 m", "PFADD P m"],
  ...["XADD X 1-1 m 1", "XGROUP CREATE X g 0"],
];

let cluster: RealCluster;
let localClient: Redis;

beforeAll(async () => {
  const flags = ["--regions", "eu:2,us:2", "--shards", "8"];
  cluster = await RealCluster.start({ nodes: 4, flags });
  const config = { read_mode: "bounded", max_staleness_ms: "60000" };
  await cluster.client.admin.setNamespace("default", config);
  localClient = new Redis(cluster.redisPort("n3", "proxy"), "127.0.0.1");
});
afterAll(async () => {
  localClient?.disconnect();
  await cluster?.[Symbol.asyncDispose]();
});

const send = async (client: Redis, tag: string, [name = "", ...args]: readonly string[]) =>
  client.call(name, ...args.map((arg) => (/^[THSLZPX]$/.test(arg) ? `${tag}${arg}` : arg)));

it("has an example of every read-only data command", () => {
  const covered = new Set(reads.map(([name = ""]) => name.toLowerCase()));
  const readOnly = allItemCommands.filter(({ writes }) => writes !== true);
  expect(readOnly.map(({ name }) => name).filter((name) => !covered.has(name))).toEqual([]);
});

it("serves reads, but no transaction, locally while the home region is paused", async () => {
  const writer = new Redis(cluster.redisPort("n1", "proxy"), "127.0.0.1");
  const expected = new Map<string, unknown>();
  for (const tag of tags) {
    for (const write of writes) await send(writer, tag, write.split(" "));
    for (const read of reads) expected.set(`${tag} ${read}`, await send(writer, tag, read));
  }
  writer.disconnect();
  const readAll = async () => {
    const responses = new Map<string, unknown>();
    for (const tag of tags) {
      for (const read of reads) responses.set(`${tag} ${read}`, await send(localClient, tag, read));
    }
    return responses;
  };
  // Until its replicas are filled, the region forwards reads to the home region.
  await eventually(async () => {
    await eventually(async () => expect(await readAll()).toEqual(expected));
    for (const node of home) cluster.signal(node, "SIGSTOP");
    try {
      expect(await readAll()).toEqual(expected);
      expect(await localClient.keys("*")).toHaveLength(7 * tags.length);
      await expect(localClient.multi().get("{a}T").exec()).rejects.toThrow("CLUSTERDOWN");
    } finally {
      for (const node of home) cluster.signal(node, "SIGCONT");
    }
  }, 2000);
});
