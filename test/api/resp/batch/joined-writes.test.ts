// Pipelined writes to one local slot share an atomic operation, but behave like separate commands.

import { connect } from "node:net";
import type { Redis } from "ioredis";
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { TurnBudget } from "../../../../src/api/admission/turn-budget.js";
import { CommandBatch } from "../../../../src/api/resp/batch/command-batch.js";
import { JoinedWrites } from "../../../../src/api/resp/batch/joined-writes.js";
import { CommandDispatcher } from "../../../../src/api/resp/command-dispatch.js";
import { Connection } from "../../../../src/api/resp/connection.js";
import { Random } from "../../../../src/base/random.js";
import { eventually } from "../../../eventually.js";
import { type RedisNode, startRedisNode } from "../../../redis/redis-node.js";

type Line = readonly [name: string, ...words: (string | number)[]];

async function pipelined(redis: Redis, lines: readonly Line[]): Promise<string[]> {
  const pipeline = redis.pipeline();
  for (const [name, ...args] of lines) pipeline.call(name, ...args);
  return ((await pipeline.exec()) ?? []).map(([error, reply]) => `${error?.message ?? reply}`);
}

/** Makes every write join a group, and postpones the end of its iteration until the test ends. */
function holdGroups() {
  vi.spyOn(CommandBatch.prototype, "serve").mockReturnValue(false);
  vi.spyOn(JoinedWrites.prototype, "isContended").mockReturnValue(true);
  const postponed: (() => void)[] = [];
  onTestFinished(() => {
    for (const start of postponed) start();
  });
  const { add } = JoinedWrites.prototype;
  function addHeld(this: JoinedWrites, ...args: Parameters<typeof add>): void {
    const immediate = vi.spyOn(globalThis, "setImmediate");
    immediate.mockImplementation((start) => postponed.push(start) as never);
    add.apply(this, args);
    immediate.mockRestore();
  }
  return vi.spyOn(JoinedWrites.prototype, "add").mockImplementation(addHeld);
}

describe("pipelined writes to one slot", () => {
  let node: RedisNode;
  let redis: Redis;

  beforeAll(async () => {
    node = await startRedisNode();
    redis = node.client();
    await redis.ping();
  });
  afterEach(() => void vi.restoreAllMocks());
  afterAll(() => node[Symbol.asyncDispose]());

  it("need fewer records than commands", async () => {
    const { node: driver } = node.running;
    const recordCount = () =>
      driver.state.shards.reduce((sum, { id }) => sum + driver.lastSequenceOf(id), 0);
    // On a busy machine, the end of a time slice would split the pipeline.
    vi.spyOn(TurnBudget.prototype, "isSpent", "get").mockReturnValue(false);
    const before = recordCount();
    const lines = Array.from({ length: 200 }, (_, at): Line => ["RPUSH", "many", at]);
    expect(await pipelined(redis, lines)).toEqual(lines.map((_, at) => `${at + 1}`));
    expect(recordCount() - before).toBeLessThan(100);
  });

  it("have the replies of single commands, also around errors and rejections", async () => {
    const linesFor = (tag: string): Line[] => {
      const random = new Random(1);
      const key = (name: string): string => `{${tag}}${name}`;
      return Array.from({ length: 400 }, (_, at) =>
        random.pick<Line>([
          ["RPUSH", key("list"), at],
          ["LPOP", key("list")],
          ["HINCRBY", key("hash"), at % 3, at],
          ["ZADD", key("sorted"), at, at % 7],
          ["ZPOPMIN", key("sorted")],
          ["SADD", key("hash"), at],
          at % 5 === 0 ? ["LRANGE", key("list"), 0, -1] : ["RPUSH", key("list"), at, at],
          // Holdfast rejects it, which undoes a whole step.
          at % 5 === 0 ? ["SETBIT", key("bits"), 2 ** 31, 1] : ["SETBIT", key("bits"), at % 9, 1],
        ]),
      );
    };
    const single: string[] = [];
    for (const line of linesFor("single")) single.push(...(await pipelined(redis, [line])));
    expect(await pipelined(redis, linesFor("joined"))).toEqual(single);
  });

  it("are shared between connections, each of which gets its own replies in order", async () => {
    const { node: driver } = node.running;
    const recordCount = () =>
      driver.state.shards.reduce((sum, { id }) => sum + driver.lastSequenceOf(id), 0);
    vi.spyOn(TurnBudget.prototype, "isSpent", "get").mockReturnValue(false);
    const clients = Array.from({ length: 16 }, (_, at) => node.client({ db: at < 12 ? 0 : 1 }));
    // Only hashes in pages are written by steps.
    const padding = Array.from({ length: 1200 }, (_, at) => `padding-${at}`);
    for (const client of clients) await client.hset("shared", ...padding);
    const before = recordCount();
    for (let round = 1; round <= 20; round++) {
      const isMixed = round % 10 === 0;
      const runs = clients.map(async (client, at) => {
        const lines: Line[] = [["HINCRBY", "shared", at, at]];
        if (isMixed && at === 3) lines.unshift(["SETBIT", "{shared}bits", 2 ** 31, 1]);
        if (isMixed && at % 4 === 1) lines.push(["HGET", "shared", at]);
        return (await pipelined(client, lines)).at(-1);
      });
      expect(await Promise.all(runs)).toEqual(clients.map((_, at) => `${round * at}`));
    }
    expect(recordCount() - before).toBeLessThan(16 * 15);
    expect(await redis.hmget("shared", "11", "12")).toEqual(["220", null]);
  });

  it("of different connections are combined only for the same key", async () => {
    const clients = Array.from({ length: 8 }, () => node.client());
    const padding = Array.from({ length: 1200 }, (_, at) => `padding-${at}`);
    const keyOf = (at: number) => `{apart}${at >> 2}`;
    for (const [at, client] of clients.entries()) await client.hset(keyOf(at), ...padding);
    const step = vi.spyOn(CommandDispatcher.prototype, "step");
    for (let round = 0; round < 10; round++) {
      await Promise.all(clients.map((client, at) => client.hincrby(keyOf(at), "n", 1)));
    }
    const keyCounts = step.mock.calls.map(([, , { work }]) =>
      "commands" in work ? new Set(work.commands.map((args) => `${args[1]}`)).size : 0,
    );
    expect(new Set(keyCounts)).toEqual(new Set([1]));
  });

  /** Sends a write on a new connection, and resets it while the write waits in a group. */
  async function writeAndReset(added: ReturnType<typeof holdGroups>, line: string): Promise<void> {
    added.mockClear();
    const closed = vi.spyOn(Connection.prototype, "closed");
    const socket = connect(node.proxy, "127.0.0.1");
    socket.write(`${line}\r\n`);
    await eventually(() => expect(added).toHaveBeenCalled());
    socket.resetAndDestroy();
    await eventually(() => expect(closed).toHaveBeenCalled());
  }

  it("of a closed connection take effect before its client can reconnect", async () => {
    await writeAndReset(holdGroups(), "RPUSH closed last");
    expect(await node.client().lrange("closed", "0", "-1")).toEqual(["last"]);
  });

  it("of a closed connection survive the rejection of another client's write", async () => {
    const added = holdGroups();
    const step = vi.spyOn(CommandDispatcher.prototype, "step");
    // Only connections with the same protocol version share a step.
    const rejected = pipelined(node.client({ protocol: 2 }), [["SETBIT", "flags", 2 ** 31, 1]]);
    await eventually(() => expect(added).toHaveBeenCalled());
    await writeAndReset(added, "SETBIT flags 3 1");
    expect(await redis.getbit("flags", 3)).toBe(1);
    expect(await rejected).toEqual([expect.stringMatching(/^ERR/)]);
    expect(step.mock.calls[0]?.[2].work).toHaveProperty("commands.length", 2);
  });

  it("serve a blocked client before the next command", async () => {
    const popped = node.client().blpop("{jobs}ready", 0);
    await eventually(async () => expect(await redis.info("clients")).toMatch("blocked_clients:1"));
    const others = Array.from({ length: 4 }, (_, at): Line => ["SADD", "{jobs}all", at]);
    const lines: Line[] = [...others, ["RPUSH", "{jobs}ready", "job"], ["LPOP", "{jobs}ready"]];
    expect((await pipelined(redis, lines)).slice(-2)).toEqual(["1", "null"]);
    expect(await popped).toEqual(["{jobs}ready", "job"]);
  });
});
