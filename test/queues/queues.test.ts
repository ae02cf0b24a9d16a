// Problems that job queue users report with Redis and compatible servers, other than failovers:
// scripts that move a whole backlog, scripts in transactions, and a flushed script cache.
import Bull from "bull";
import { FlowProducer, Queue, Worker } from "bullmq";
import type { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { connect } from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";
import { type RedisNode, startRedisNode } from "../redis/redis-node.js";
import { allPrograms, createQueueDatabase, queueDatabase } from "./all-programs.js";
import { JobLedger } from "./job-ledger.js";
import type { RedisAddress } from "./program.js";

let node: RedisNode;
let redis: Redis;
let connection: RedisAddress;
beforeAll(async () => {
  node = await startRedisNode();
  await using sdk = await connect({ endpoints: [node.endpoint], shared: false });
  await createQueueDatabase(sdk);
  connection = { host: "127.0.0.1", port: node.proxy, db: queueDatabase };
  redis = node.client({ db: queueDatabase });
});
afterAll(() => node[Symbol.asyncDispose]());

describe.concurrent("each program", () => {
  for (const program of allPrograms) {
    // This check blocks the event loop, so run it before the node starts.
    const missing = program.missing?.();
    it(`runs every job once: ${program.name}`, async ({ expect, skip }) => {
      if (missing !== undefined) skip(`${missing} is not installed`);
      await using ledger = new JobLedger(program, connection);
      const stats = ledger.beginStage();
      await ledger.produce(1, () => stats.added < 12);
      await eventually(() => expect([...stats.pending], stats.errors.join("\n")).toEqual([]));
      expect(stats.unsure, stats.errors.join("\n")).toBe(0);
      await ledger.verify();
    });
  }
});

describe("a backlog", () => {
  it("is promoted and removed by one script each, although a job has six keys", async () => {
    const queue = new Queue("backlog", { connection });
    const worker = new Worker("backlog", null, { connection, autorun: false });
    try {
      const job = { name: "late", data: {}, opts: { delay: 1 } };
      await queue.addBulk(Array.from({ length: 800 }, () => job));
      await eventually(async () => expect(await worker.getNextJob("token")).toBeDefined());
      await eventually(async () => expect(await queue.getDelayedCount()).toBe(0));
      await queue.obliterate({ force: true });
      expect(await redis.keys("bull:backlog:[0-9]*")).toEqual([]);
    } finally {
      await Promise.all([worker.close(true), queue.close()]);
    }
  });

  it("allows long-running scripts, but not endless ones", async () => {
    const script = "local sum = 0 for i = 1, 150000 do sum = sum + 1 end return sum";
    expect(await redis.eval(script, 0)).toBe(150_000);
    await expect(redis.eval("while true do end", 0)).rejects.toThrow("has had no effect");
  });
});

describe("scripts in a transaction", () => {
  const push = "return redis.call('RPUSH', KEYS[1], ARGV[1])";

  it("are atomic, so that a blocked worker sees all their jobs or none", async () => {
    const popped = node.client({ db: queueDatabase }).call("BLMPOP", 0, 1, "l", "LEFT", "COUNT", 9);
    await eventually(async () => expect(await redis.info()).toContain("blocked_clients:1\r"));
    const transaction = redis.multi().eval(push, 1, "l", "a").ping().rpush("l", "b");
    const replies = await transaction.eval(push, 1, "l", "c").exec();
    expect(replies?.map(([, reply]) => reply)).toEqual([1, "PONG", 2, 3]);
    expect(await popped).toEqual(["l", ["a", "b", "c"]]);
  });

  it("do not undo each other when one fails, or is unknown", async () => {
    for (const wrong of [
      ["eval", "error('no')"],
      ["evalsha", "0".repeat(40)],
    ] as const) {
      const commands = [
        ["eval", push, 1, "m", "a"],
        [...wrong, 1, "m"],
        ["del", "m"],
      ];
      const replies = await redis.multi(commands).exec();
      expect(replies?.map(([error, reply]) => (error ? "error" : reply))).toEqual([1, "error", 1]);
    }
  });

  it("respect WATCH", async () => {
    await redis.watch("w");
    expect(await redis.multi().eval(push, 1, "n", "a").exec()).toEqual([[null, 1]]);
    await redis.watch("w");
    await node.client({ db: queueDatabase }).set("w", "changed");
    expect(await redis.multi().eval(push, 1, "n", "b").exec()).toBeNull();
    expect(await redis.llen("n")).toBe(1);
  });

  it("add a flow, and a bulk too large for one atomic operation", async () => {
    const flows = new FlowProducer({ connection });
    const bulk = new Bull("bulk", { redis: connection });
    try {
      const child = { name: "child", queueName: "parts" };
      const flow = await flows.add({ name: "all", queueName: "whole", children: [child, child] });
      expect(await flow.job.getState()).toBe("waiting-children");
      await bulk.addBulk(Array.from({ length: 300 }, () => ({ data: {} })));
      expect(await bulk.getWaitingCount()).toBe(300);
    } finally {
      await Promise.all([flows.close(), bulk.close()]);
    }
  });
});

it("keeps BullMQ working after its scripts are flushed", async () => {
  const queue = new Queue("forgetful", { connection });
  try {
    await queue.add("before", {});
    await redis.script("FLUSH");
    await queue.add("after", {});
    expect(await queue.getWaitingCount()).toBe(2);
  } finally {
    await queue.close();
  }
});

it("reports noeviction to queue libraries", async () => {
  expect(await redis.info("memory")).toContain("maxmemory_policy:noeviction\r");
  expect(await node.client().info("memory")).toContain("maxmemory_policy:allkeys-lfu\r");
});
