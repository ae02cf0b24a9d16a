// Collections that lack a page, as bugs of earlier releases have left them.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Redis } from "ioredis";
import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import { removePages } from "../../jepsen-like/world/sim/page-damage.js";
import { cachectl } from "../cli/run-cachectl.js";
import { type RedisNode, startRedisNode } from "./redis-node.js";

const folder = mkdtempSync(join(tmpdir(), "holdfast-damaged-"));
const elements = Array.from({ length: 30 }, (_, at) => `${at}`.padEnd(600, "x"));
const message = /collection "broken" is damaged: page \d+ is missing; delete or overwrite the key/;
let node: RedisNode;
let redis: Redis;

beforeAll(async () => {
  node = await startRedisNode();
  redis = node.client();
});
beforeEach(() => redis.flushall());
afterAll(async () => {
  await node[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

function send(line: string): Promise<unknown> {
  const [name = "", ...args] = line.split(" ");
  return redis.call(name, "broken", ...args);
}

async function createDamaged(add: string): Promise<void> {
  await Promise.all(elements.map((element) => send(add.replace("$", element))));
  for (const { store } of node.running.node.shardDrivers()) removePages(store, "broken");
}

it.each([
  { add: "RPUSH $", uses: ["LRANGE 0 -1", "LPUSH a", "RPUSH a", "LPOP", "LTRIM 9 11"] },
  { add: "HSET $ v", uses: ["HGETALL", "HSET a b", "HDEL a"] },
  { add: "SADD $", uses: ["SMEMBERS", "SPOP 30"] },
  { add: "ZADD 1 $", uses: ["ZRANGE 0 -1", "ZPOPMIN"] },
  { add: "XADD * f $", uses: ["XRANGE - +"] },
])("names the key and a remedy that works, after $add", async ({ add, uses }) => {
  for (const remedy of ["DEL", "UNLINK", "SET text"]) {
    await createDamaged(add);
    for (const use of uses) await expect(send(use), use).rejects.toThrow(message);
    await send(remedy);
    expect(await send("GET")).toBe(remedy === "SET text" ? "text" : null);
  }
});

it("exports the other keys, names the damaged one, and fails unless that is allowed", async () => {
  const run = (...args: string[]) => cachectl([...args, "--endpoints", node.endpoint]);
  const file = join(folder, "dump.rdb");
  await redis.rpush("intact", ...elements);
  await createDamaged("RPUSH $");
  const out = expect.stringContaining('default: left out the damaged collection "broken"');
  expect(await run("export", "rdb", file, "--allow-incomplete")).toMatchObject({ code: 0, out });
  const err = expect.stringContaining("--allow-incomplete");
  expect(await run("export", "rdb", file)).toMatchObject({ code: 1, out, err });
  await redis.flushall();
  expect(await run("import", file)).toMatchObject({ code: 0 });
  expect(await redis.keys("*")).toEqual(["intact"]);
  expect(await redis.lrange("intact", 0, -1)).toEqual(elements);
});
