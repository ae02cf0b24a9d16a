// Which Redis commands count as uses for eviction, on every path to a shard.
import { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startTwoNodes, type TwoNodes } from "../../support/two-nodes.js";

let nodes: TwoNodes;
let redis: Redis;
beforeAll(async () => {
  nodes = await startTwoNodes();
  await nodes.run("namespace set default eviction=lfu");
  redis = new Redis(nodes.first.proxy, "127.0.0.1");
});
afterAll(async () => {
  redis.disconnect();
  await nodes[Symbol.asyncDispose]();
});

const lua = (commands: string[][]) =>
  commands.map((args) => `redis.call('${args.join("','")}')`).join(";");
const modes: Record<string, (commands: string[][], key: string) => Promise<unknown>> = {
  pipeline: (commands) => redis.pipeline(commands).exec(),
  transaction: (commands) => redis.multi(commands).exec(),
  script: (commands, key) => redis.eval(lua(commands), 1, key),
};
let keys = 0;

describe.each(Object.entries(modes))("in a %s", (_mode, send) => {
  /** The distinct numbers of uses, over enough keys to reach both nodes. */
  async function usesOf(lines: string) {
    const uses = Array.from({ length: 12 }, async () => {
      const key = `key${keys++}`;
      await redis.set(key, "value", "EX", 3600);
      await send(
        lines.split(",").map((line) => [...line.split(" "), key]),
        key,
      );
      return Number(await redis.object("FREQ", key)) - 1;
    });
    return [...new Set(await Promise.all(uses))];
  }

  it.each([
    ["OFF", "type,ttl,pttl,expiretime,pexpiretime,object encoding,memory usage", 0],
    ["OFF", "exists", 1],
    ["OFF", "ttl,get,type", 1],
    ["ON", "get,mget,strlen,exists,dump", 0],
    ["ON", "touch", 1],
    ["OFF", "get", 1],
  ])("with NO-TOUCH %s, %s counts %i uses", async (setting, lines, uses) => {
    await redis.call("CLIENT", "NO-TOUCH", setting);
    expect(await usesOf(lines)).toEqual([uses]);
  });
});

it("shows NO-TOUCH in CLIENT INFO until a RESET", async () => {
  await redis.call("CLIENT", "NO-TOUCH", "ON");
  expect(await redis.call("CLIENT", "INFO")).toContain("flags=T");
  await redis.call("RESET");
  expect(await redis.call("CLIENT", "INFO")).toContain("flags=N");
});
