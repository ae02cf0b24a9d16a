// DUMP and RESTORE against Redis 8, and with damaged payloads.
import { afterAll, beforeAll, expect, it } from "vitest";
import { Random } from "../../../src/base/random.js";
import { memorySource, RdbInput } from "../../../src/redis/rdb/rdb-input.js";
import { RedisProcess } from "../../support/redis-server.js";
import { redis8 } from "../differential/servers.js";
import { type RedisNode, startRedisNode } from "../redis-node.js";

let node: RedisNode;
beforeAll(async () => {
  node = await startRedisNode();
});
afterAll(() => node[Symbol.asyncDispose]());

const manyArgs = Array.from({ length: 6000 }, (_, at) => at).join(" ");
/** Commands that build the key `k`. The last one reads what DEBUG DIGEST leaves out. */
const values = [
  "SET k 12; GET k",
  `SET k ${"ab".repeat(100)}; GET k`,
  "RPUSH k a 1 b; LLEN k",
  "SADD k 1 2 3; SCARD k",
  "ZADD k 1.5 a -inf b; ZCARD k",
  "HSET k a 1 b 2; HPEXPIREAT k 2000000000000 FIELDS 1 a; HPEXPIRETIME k FIELDS 2 a b",
  "XADD k 1-1 a 1; XADD k 2-0 b 2; XGROUP CREATE k g 0; XREADGROUP GROUP g c STREAMS k >; " +
    "XDEL k 1-1; XPENDING k g",
  ...["RPUSH", "SADD", "ZADD", "HSET"].map((name) => `${name} k ${manyArgs}; TYPE k`),
].map((text) => text.split("; ").map((line) => line.split(" ") as [string, ...string[]]));

it.skipIf(redis8 === undefined)("transfers every type from Redis and back", async () => {
  await using server = await RedisProcess.start({
    program: redis8,
    flags: ["--enable-debug-command", "yes"],
  });
  const [theirs, ours] = [server.client(), node.client()];
  for (const commands of values) {
    await theirs.del("k");
    for (const command of commands) await theirs.call(...command);
    const state = async () => [
      await theirs.call("DEBUG", "DIGEST-VALUE", "k"),
      await theirs.call(...(commands.at(-1) ?? ["PING"])),
    ];
    const before = await state();
    await ours.restore("k", 0, await theirs.dumpBuffer("k"), "REPLACE");
    await ours.rename("k", "elsewhere");
    await theirs.restore("k", 0, await ours.dumpBuffer("elsewhere"), "REPLACE");
    expect(await state(), commands[0]?.[0]).toEqual(before);
  }
});

it("keeps the old value when it rejects a damaged payload", async () => {
  const [redis, random] = [node.client(), new Random(1)];
  let rejected = 0;
  for (const commands of values.slice(0, -4)) {
    await redis.del("k");
    for (const command of commands) await redis.call(...command);
    const intact = await redis.dumpBuffer("k");
    for (let turn = 0; turn < 40; turn++) {
      const payload = Buffer.from(intact);
      const [end, at] = [payload.length - 8, Math.floor(random.float() * (payload.length - 10))];
      payload[at] = (payload[at] ?? 0) ^ (1 << (turn % 8));
      await redis.set("target", "old");
      await expect(redis.restore("target", 0, payload, "REPLACE")).rejects.toThrow(/checksum/);
      payload.writeBigUInt64LE(new RdbInput(memorySource(payload), Date.now).checksum(end), end);
      const reply = await redis.restore("target", 0, payload, "REPLACE").catch(String);
      if (reply === "OK") continue;
      rejected++;
      expect([reply, await redis.get("target")]).toEqual([
        expect.stringMatching(/Bad data/),
        "old",
      ]);
    }
  }
  expect(rejected).toBeGreaterThan(50);
});
