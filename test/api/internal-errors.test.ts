// A failed assertion stops the node if it interrupts a commit, and otherwise fails one request,
// whichever listener has received that request. No client input causes either.
import { connect as dial } from "node:net";
import { afterEach, expect, it, vi } from "vitest";
import { assert } from "../../src/base/assert.js";
import { Random } from "../../src/base/random.js";
import { WriteContext } from "../../src/core/cache/write/write-context.js";
import { Primary } from "../../src/core/replication/primary.js";
import { cache as messages } from "../../src/gen/messages.js";
import { RequestParser } from "../../src/protocol/resp/request-parser.js";
import { allItemCommands } from "../../src/redis/commands/item-commands.js";
import { Items } from "../../src/redis/types/items.js";
import { connect } from "../../src/sdk/index.js";
import { families, generators } from "../redis/differential/generators.js";
import { expand } from "../redis/differential/syntax.js";
import { placeholders } from "../redis/differential/values.js";
import { PlainClient, type Request } from "../redis/plain-client.js";
import { type RedisNode, startRedisNode } from "../redis/redis-node.js";

afterEach(() => void vi.restoreAllMocks());

function broken(): never {
  assert(false, "injected");
}

async function overRedis({ proxy }: RedisNode, ...requests: Request[]): Promise<string> {
  using client = new PlainClient(dial(proxy, "127.0.0.1"));
  return String(await client.pipeline(requests));
}

async function post(url: string, body: string | Buffer<ArrayBuffer>): Promise<string> {
  const headers = { authorization: "Bearer none" };
  return (await fetch(url, { method: "POST", headers, body })).text();
}

async function errorCount({ url }: RedisNode): Promise<number> {
  const metrics = await (await fetch(`${url}/metrics`)).text();
  return Number(/^holdfast_internal_errors_total\S* (\d+)/m.exec(metrics)?.[1] ?? 0);
}

/** Each increments a key, and returns the response as text. */
const writes: Record<string, (node: RedisNode) => Promise<string>> = {
  "a Redis batch": (node) => overRedis(node, ["INCR", "k"]),
  "a Redis script": (node) => overRedis(node, ["EVAL", "return redis.pcall('INCR', 'k')", 0]),
  "an HTTP command": ({ url }) => post(url, JSON.stringify(["INCR", "k"])),
  "a unary call": ({ url }) => {
    const request = { namespace: "default", key: Buffer.from("k"), delta: 1 };
    const body = Buffer.from(messages.v1.IncrementRequest.encode(request).finish());
    return post(`${url}/cache.v1.CacheService/Increment`, body);
  },
  "a session": async ({ endpoint }) => {
    await using cache = await connect({ endpoints: [endpoint] });
    return await cache.namespace("default").increment("k", 1).then(String, String);
  },
};

it("fails only the request if an assertion fails in evaluation or parsing", async () => {
  await using node = await startRedisNode();
  const logged = vi.spyOn(node.running.logger, "error");
  const spies = [vi.spyOn(WriteContext.prototype, "target"), vi.spyOn(Items.prototype, "text")];
  for (const spy of spies) spy.mockImplementation(broken);
  for (const [name, write] of Object.entries(writes)) {
    const before = await errorCount(node);
    expect(await write(node), name).toContain("internal error");
    expect(await errorCount(node), name).toBeGreaterThan(before);
  }
  expect(JSON.stringify(logged.mock.calls)).toContain("Invariant broken: injected");
  vi.restoreAllMocks();
  vi.spyOn(RequestParser.prototype, "next").mockImplementationOnce(broken);
  expect(await overRedis(node, ["GET", "k"], ["PING"])).toMatch(/-CLOSED$/);
  expect(await overRedis(node, ["INCR", "k"])).toBe("1");
});

it.each(Object.entries(writes))(
  "stops the node if one fails while %s commits",
  async (_, write) => {
    const onFatal = vi.fn();
    await using node = await startRedisNode({}, onFatal);
    const { log } = Primary.prototype;
    vi.spyOn(Primary.prototype, "logPlain").mockImplementation(broken);
    vi.spyOn(Primary.prototype, "log").mockImplementation(function (this: Primary, records, now) {
      const isWrite = records.some(({ kind }) => kind === "set" || kind === "group");
      return isWrite ? broken() : log.call(this, records, now);
    });
    await write(node).catch(String);
    expect(onFatal.mock.calls).toEqual([[expect.stringContaining("injected")]]);
    expect(await overRedis(node, ["GET", "k"])).toMatch(/^-/);
  },
);

const extremes = [
  ...["", "-0", "0.5", "-1", "1e308", "nan", "inf", "-inf", "(", "*", "0-0"],
  ...[31n, 32n, 53n, 63n, 64n].flatMap((bits) => [2n ** bits - 1n, 2n ** bits, -(2n ** bits)]),
].map(String);

it("reaches no assertion with extreme arguments in valid commands", async () => {
  await using node = await startRedisNode();
  using client = new PlainClient(dial(node.proxy, "127.0.0.1"));
  const logged = vi.spyOn(node.running.logger, "error");
  const random = new Random(1);
  for (const { name, group } of allItemCommands) {
    const { kind, fills } = families[group] ?? families["string"] ?? expect.unreachable();
    const values = placeholders(random, kind, Date.now());
    await client.pipeline([["FLUSHDB"], ...fills.map((one) => expand(one, random, values))]);
    for (let round = 0; round < 40; round++) {
      const args = [...expand(generators[name] ?? "", random, values)];
      args[random.between(Math.min(1, args.length), args.length - 1)] = random.pick(extremes);
      // Blocking commands return at once in a transaction.
      await client.transaction([[name, ...args]]);
      const failures = [client.isClosed, ...logged.mock.calls.splice(0)];
      expect.soft(failures, `${name} ${args.join(" ").slice(0, 200)}`).toEqual([false]);
    }
  }
});
