// Long operations: the background thread gives the same results as the main thread, and the node
// serves other requests meanwhile.

import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { digestOf } from "../../src/api/resp/script-store.js";
import { utf8 } from "../../src/base/bytes.js";
import { runDetached } from "../../src/core/cache/write/detached-view.js";
import { ReadSet } from "../../src/driver/shard/read-set.js";
import { payloadBytes, type StepProgram } from "../../src/model/atomic-operation.js";
import type { StepRequest } from "../../src/model/data-request.js";
import { longJob, longOutcome } from "../../src/model/long-steps/messages.js";
import { defaultNamespaceConfig } from "../../src/model/namespace-config.js";
import { createStepProgram } from "../../src/redis/executor.js";
import { decodeResult, PreparedCall, type StepCall } from "../../src/redis/steps.js";
import { bytesOf, textOf } from "../../src/redis/types/args.js";
import { build } from "../built-programs.js";
import { SingleShard } from "../core/cache/single-shard.js";
import { generateEpisode } from "./differential/episodes.js";
import { families } from "./differential/generators.js";
import { type RedisNode, startRedisNode } from "./redis-node.js";
import { frozenEnv } from "./step-world.js";

/** Runs every call through the detached view and its commit. */
function withDetachedView(program: StepProgram, onRoundTrip?: () => void): StepProgram {
  return (payload, items) => {
    const { key, hasWaited, now, last } = items;
    const namespace = {
      name: "n",
      config: { ...defaultNamespaceConfig, ...items.namespace.config },
    };
    const job = {
      call: payloadBytes(payload),
      key,
      isRead: false,
      hasWaited,
      forwardsWrites: items.forwardsWrites(),
      now,
      last,
      namespace,
    };
    const reads = new ReadSet();
    const outcome = runDetached(program, longJob.encode(job), (request) => {
      onRoundTrip?.();
      return reads.serve(request, items);
    });
    items.discard();
    const slices = reads.prepare(longOutcome.decode(outcome));
    for (;;) {
      const { done, value } = slices.next();
      if (done) return reads.commit(value, items);
    }
  };
}

function transact(shard: SingleShard, commands: readonly (readonly string[])[]): string[] {
  return perform(shard, { kind: "commands", commands: commands.map((one) => one.map(bytesOf)) });
}

function perform(shard: SingleShard, work: StepCall["work"]): string[] {
  const tag = utf8("{k}");
  const call = new PreparedCall({ version: 2, watched: [], isKept: false, work, tag });
  const rest = { isRead: false, writeConcern: undefined, identity: undefined } as const;
  const evaluation = shard.send({ kind: "step", namespace: "n", key: tag, call, ...rest });
  if (evaluation.kind === "refuse") return [evaluation.message];
  const result = evaluation.kind === "apply" ? evaluation.step?.result : evaluation.result;
  return decodeResult(result ?? new Uint8Array(0)).replies.map(textOf);
}

it.each(Object.keys(families))("matches %s command results in the background", (family) => {
  const [main, background] = [
    createStepProgram(frozenEnv()),
    withDetachedView(createStepProgram(frozenEnv())),
  ].map((steps) => new SingleShard({ steps })) as [SingleShard, SingleShard];
  const { store } = background;
  const evaluate = store.evaluate.bind(store);
  store.evaluate = (request, at) => evaluate({ ...(request as StepRequest), isReplay: true }, at);
  // The background thread reads items more often.
  const commands = [1, 2]
    .flatMap((seed) => generateEpisode(family, seed).steps.flatMap((step) => step.commands))
    .filter(([, part]) => part?.toUpperCase() !== "FREQ");
  for (let at = 0; at < commands.length; at += 4) {
    const batch = commands.slice(at, at + 4);
    expect(transact(background, batch)).toEqual(transact(main, batch));
  }
  // Not the digests: two collections that one step creates may get their page ids in either order.
  const keys = [...new Set(commands.flat().filter((arg) => arg.startsWith("{k}")))];
  const contents = keys.flatMap((key) => ["DUMP", "PTTL"].map((name) => [name, key]));
  expect(keys.length).toBeGreaterThan(0);
  expect(transact(background, contents)).toEqual(transact(main, contents));
});

it("needs few round trips for the keys that a script derives from a list", () => {
  let roundTrips = 0;
  const steps = withDetachedView(createStepProgram(frozenEnv()), () => roundTrips++);
  const shard = new SingleShard({ steps });
  const ids = Array.from({ length: 1000 }, (_, at) => `${at}`);
  transact(shard, [
    ["RPUSH", "ids", ...ids],
    ["MSET", "job:7", "a", "job:900:logs", "b"],
  ]);
  const source = utf8(`local sum = 0
    for _, id in ipairs(redis.call('LRANGE', 'ids', 0, -1)) do
      sum = sum + redis.call('EXISTS', 'job:' .. id) + redis.call('DEL', 'job:' .. id .. ':logs')
    end return sum`);
  roundTrips = 0;
  const script = {
    source,
    sha: digestOf(source),
    keys: [],
    args: [],
    isRead: false,
    home: utf8("ids"),
  };
  expect(perform(shard, { kind: "script", ...script })).toEqual([":2\r\n"]);
  expect(roundTrips).toBeLessThan(20);
});

describe("a node", () => {
  let node: RedisNode;
  beforeAll(async () => {
    build();
    node = await startRedisNode();
  });
  afterAll(() => node[Symbol.asyncDispose]());
  const numbers = Array.from({ length: 10_000 }, (_, at) => String(at));

  it("serves other keys during a long script, and loses no write to the script's key", async () => {
    const [slow, quick] = [node.client(), node.client()];
    const script = `
      local before = tonumber(redis.call('GET', KEYS[1]) or 0)
      for i = 1, 2000000 do end
      redis.call('SET', KEYS[1], before + 1000000)`;
    let isDone = false;
    const long = slow.eval(script, 1, "{a}n").finally(() => {
      isDone = true;
    });
    const incrementUntilDone = async (client: typeof quick, key: string): Promise<number> => {
      let count = 0;
      for (; !isDone; count++) await client.incr(key);
      return count;
    };
    const [same, other] = await Promise.all([
      incrementUntilDone(node.client(), "{a}n"),
      incrementUntilDone(quick, "{a}other"),
      long,
    ]);
    expect(other).toBeGreaterThan(3);
    expect(await quick.get("{a}n")).toBe(String(1_000_000 + same));
  });

  it("keeps a pipeline in order around long writes, long reads and chunked reads", async () => {
    const pipeline = node
      .client()
      .pipeline()
      .rpush("l", ...numbers)
      .llen("l")
      .sort("l", "LIMIT", 0, 1, "DESC")
      .rpop("l")
      .lrange("l", 0, -1)
      .del("l");
    const replies = (await pipeline.exec())?.map(([error, reply]) => error ?? reply);
    expect(replies).toEqual([10_000, 10_000, ["9999"], "9999", numbers.slice(0, -1), 1]);
  });

  it("undoes a long script that fails", async () => {
    const redis = node.client();
    const script = "for i = 1, 5000 do redis.call('SADD', KEYS[1], i) end error('late')";
    await expect(redis.eval(script, 1, "s")).rejects.toThrow("late");
    expect(await redis.exists("s")).toBe(0);
  });
});
