// The ways to a single-slot database for an application written for a standalone Redis.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis } from "ioredis";
import { expect, it, onTestFinished } from "vitest";
import { cachectl } from "../../cli/run-cachectl.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";
import { RedisProcess } from "../../support/redis-server.js";
import { contentsOf, writeSamples } from "./sample-keys.js";

const setBoth = "redis.call('SET', 'a', 1) return redis.call('SET', 'b', 2)";

async function run({ endpoint }: RedisNode, line: string): Promise<string> {
  const { code, out, err } = await cachectl([
    ...line.split(" "),
    "--endpoints",
    endpoint,
    "--timeout",
    "60s",
  ]);
  expect(code, err + out).toBe(0);
  return err + out;
}

const commandIn = (text: string): string => /`cachectl (.*?)`/.exec(text)?.[1] ?? text;

it("advises a command and a URL that work while the database has keys", async () => {
  await using node = await startRedisNode();
  await node.client().set("kept", 1);
  await node.client({ db: 1 }).set("kept", 1);
  const requests: ((redis: Redis) => Promise<unknown>)[] = [
    (redis) => redis.rpoplpush("a", "b"),
    (redis) => redis.brpop("a", "b", 0.01),
    (redis) => redis.eval(setBoth, 0),
    (redis) => redis.watch("a").then(() => redis.multi().set("b", 1).exec()),
  ];
  for (const request of requests) {
    const error = String(await request(node.client()).catch(String));
    const status = await run(node, "status");
    expect(status).toContain(commandIn(error));
    expect(status).toContain(`redis://127.0.0.1:${node.proxy}/`);
    await run(node, commandIn(error));
    const advised = new Redis(/redis:\S+/.exec(error)?.[0] ?? expect.unreachable());
    await request(advised).finally(() => advised.disconnect());
  }
});

it.each(["on", "off"])(
  "has only single-slot databases with --one-slot and --auto-upgrade %s",
  async (upgrade) => {
    await using node = await startRedisNode({ "one-slot": "true", "auto-upgrade": upgrade });
    await run(node, "namespace create numbered redis_db=20");
    await run(node, "namespace create sharded redis_db=21 one_slot=false");
    await run(node, "namespace create plain");
    // Each is the first command of its database.
    const watcher = node.client({ db: 5 });
    await watcher.watch("a", "b");
    expect(await watcher.multi().set("c", 1).exec()).toEqual([[null, "OK"]]);
    for (const db of [0, 1, 20]) expect(await node.client({ db }).eval(setBoth, 0)).toBe("OK");
    expect(await node.client({ db: 2 }).sunion("a", "b")).toEqual([]);
    const replies = await node.client({ db: 3 }).multi().lpush("a", "x").rpoplpush("a", "b").exec();
    expect(replies?.[1]).toEqual([null, "x"]);
    await node.client({ db: 4 }).hset("h", "f", 1);
    expect(await node.client({ db: 4 }).keys("*")).toEqual(["h"]);
    expect(await node.client({ db: 6 }).mget("a", "b")).toEqual([null, null]);
    expect(node.running.node.state.namespaces.has("db6")).toBe(false);
    const sharded = [...node.running.node.state.namespaces.values()].filter(
      (one) => !one.config.oneSlot,
    );
    expect(sharded.map(({ name }) => name).sort()).toEqual(["plain", "sharded"]);
  },
);

it("warns of commands that combine keys, unless the target is single-slot", async () => {
  await using node = await startRedisNode();
  await using source = await RedisProcess.start({});
  await source.client().lpush("a", "x");
  expect(await run(node, `import ${source.url}`)).not.toContain("CROSSSLOT");
  await source.client().rpoplpush("a", "b");
  const output = await run(node, `import ${source.url}`);
  expect(output).toMatch(/^warning: the source has run RPOPLPUSH\./);
  await node.client().flushdb();
  await run(node, commandIn(output));
  expect(await run(node, `import ${source.url}`)).not.toContain("CROSSSLOT");
});

it("converts a database with the commands of the migration guide", async () => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-convert-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  await using node = await startRedisNode();
  await writeSamples(node.client({ protocol: 2 }));
  const [, section = ""] = readFileSync("docs/guides/migrate-from-redis.md", "utf8").split(
    "## Convert",
  );
  for (const [, line = ""] of section.matchAll(/^\$ npx cachectl (.*)/gm)) {
    await run(
      node,
      line.replace(/\S+\.rdb/, (name) => join(folder, name)),
    );
  }
  const converted = node.client({ db: 9, protocol: 2 });
  expect(await contentsOf(converted)).toEqual(await contentsOf(node.client({ protocol: 2 })));
  expect(await converted.eval(setBoth, 0)).toBe("OK");
});
