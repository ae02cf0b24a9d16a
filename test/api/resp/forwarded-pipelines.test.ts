// Pipelines on the proxy port of a node that does not own their keys take few round trips, and
// behave like sequential commands.

import { connect as dial } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import type { Redis } from "ioredis";
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import { TurnBudget } from "../../../src/api/admission/turn-budget.js";
import { BatchExecutor } from "../../../src/api/resp/batch/batch-executor.js";
import { ScriptPipeline } from "../../../src/api/resp/script-pipeline.js";
import { fromUtf8, utf8 } from "../../../src/base/bytes.js";
import { Random } from "../../../src/base/random.js";
import { CacheError, type ErrorCode } from "../../../src/model/cache-error.js";
import { limits } from "../../../src/model/limits.js";
import { slotOf } from "../../../src/model/slot.js";
import { SlotSequences } from "../../../src/model/slot-sequences.js";
import { createStepProgram } from "../../../src/redis/executor.js";
import { decodeResult, PreparedCall } from "../../../src/redis/steps.js";
import { type CacheClient, connect } from "../../../src/sdk/index.js";
import { RunForwarder } from "../../../src/service/batch/run-forwarder.js";
import { RequestBatch } from "../../../src/service/request-batch.js";
import { SingleShard } from "../../core/cache/single-shard.js";
import { eventually } from "../../eventually.js";
import { PlainClient } from "../../redis/plain-client.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";
import { frozenEnv } from "../../redis/step-world.js";

type Line = readonly string[];

const times = <T>(length: number, one: (at: number) => T): T[] =>
  Array.from({ length }, (_, at) => one(at));

/** The replies as text, errors included. */
async function pipelined(redis: Redis, lines: readonly Line[]): Promise<string[]> {
  const pipeline = redis.pipeline();
  for (const [name = "", ...rest] of lines) pipeline.call(name, ...rest);
  return ((await pipeline.exec()) ?? []).map(([error, reply]) => `${error?.message ?? reply}`);
}

describe("on a forwarding node", () => {
  let owner: RedisNode;
  let other: RedisNode;
  let client: CacheClient;

  beforeAll(async () => {
    owner = await startRedisNode();
    client = await connect({ endpoints: [owner.endpoint] });
    await client.admin.setCluster({ auto_balance: "off" });
    await client.admin.setNamespace("default", { max_item_bytes: "20kb" });
    await owner.client({ db: 1 }).set("opens", "the database");
    other = await startRedisNode({ id: "n2", join: owner.endpoint });
    await eventually(() => {
      for (const { inSync } of other.running.node.state.shards) expect(inSync).toHaveLength(2);
    });
  });
  afterEach(() => void vi.restoreAllMocks());
  afterAll(async () => {
    await client[Symbol.asyncDispose]();
    await other[Symbol.asyncDispose]();
    await owner[Symbol.asyncDispose]();
  });

  /** Counts forwarded requests, of which one call may carry many. */
  function countRequests(): { total: number; last: number } {
    const { metrics } = other.running.node.options.ports;
    const count = metrics.count.bind(metrics);
    const requests = { total: 0, last: 0 };
    vi.spyOn(metrics, "count").mockImplementation((name, by = 1, labels) => {
      if (name === "holdfast_forwards_total") {
        requests.total += by;
        requests.last = by;
      }
      count(name, by, labels);
    });
    return requests;
  }

  /** Counts forwards, and drops some responses after their requests have taken effect. */
  function watchForwards(isLost: (forward: number) => boolean = () => false) {
    const { calls } = other.running.node;
    const call = calls.call.bind(calls);
    const seen = { sent: 0, open: 0, maxOpen: 0 };
    const requests = countRequests();
    vi.spyOn(calls, "call").mockImplementation((request, done) => {
      if (!/^(data|runs)/.test(request.method)) return call(request, done);
      const number = ++seen.sent;
      let open = request.method === "runs" ? 1 : requests.last;
      seen.open += open;
      seen.maxOpen = Math.max(seen.maxOpen, seen.open);
      call(request, (outcome) => {
        seen.open -= open;
        open = 0;
        if (isLost(number)) request.onResend?.("lost");
        else done(outcome);
      });
    });
    return seen;
  }

  /** A key whose primary is the first node. */
  function remoteKey(prefix: string): string {
    const { shards, slotTable } = other.running.node.map();
    const isRemote = (key: string) =>
      shards[slotTable[slotOf(utf8(key))] ?? 0]?.primary?.node === "n1";
    return times(100, (at) => `${prefix}:${at}`).find(isRemote) ?? expect.unreachable();
  }

  /** Makes the primary reject the next forwarded requests. */
  function rejectForwards(...codes: ErrorCode[]) {
    const served = vi.spyOn(RequestBatch.prototype, "execute");
    for (const code of codes) {
      const error = new CacheError(code, "rejected");
      served.mockImplementationOnce((_request, _options, respond) => respond({ ok: false, error }));
    }
    return served;
  }

  it("a batch declines a write from another epoch, and routing errors are retried", async () => {
    const { serve } = BatchExecutor.prototype;
    function serveOutdated(this: BatchExecutor, ...[command, replies]: Parameters<typeof serve>) {
      return serve.call(this, { ...command, epoch: command.epoch - 1 }, replies);
    }
    const batched = vi.spyOn(BatchExecutor.prototype, "serve").mockImplementation(serveOutdated);
    const served = rejectForwards("STALE_EPOCH", "WRONG_OWNER");
    expect(await other.client().hincrby(remoteKey("outdated"), "n", 1)).toBe(1);
    expect(batched).toHaveNthReturnedWith(1, undefined);
    expect(served).toHaveBeenCalledTimes(3);
  });

  it("a batched write without a response is indeterminate if its retries are rejected", async () => {
    const key = remoteKey("unknown");
    watchForwards((forward) => forward === 1);
    rejectForwards("STALE_EPOCH", "OVERLOADED");
    await expect(other.client().sadd(key, "x")).rejects.toThrow("may have taken effect");
    expect(await owner.client().smembers(key)).toEqual(["x"]);
  });

  it("pauses queued scripts while their client does not read", async () => {
    const [slow, observer] = [other.client(), owner.client()];
    await slow.ping();
    slow.stream.pause();
    const pipelines = vi.spyOn(ScriptPipeline.prototype, "mustDelay").mock;
    const script = "redis.call('INCR', KEYS[1]) return ('x'):rep(1000):rep(1000)";
    const replies = Promise.all(times(60, () => slow.eval(script, 1, "paused")));
    await eventually(() =>
      expect((pipelines.contexts[0] as ScriptPipeline).queue.isCongested()).toBe(true),
    );
    // Without backpressure, they would finish before as many scripts that run one at a time.
    const reading = other.client();
    for (let count = 0; count < 60; count++) await reading.eval(script, 1, "{paused}:other");
    const started = Number(await observer.get("paused"));
    expect(started).toBeGreaterThan(0);
    expect(started).toBeLessThan(50);
    slow.stream.resume();
    await replies;
    expect(await observer.getdel("paused")).toBe("60");
  });

  it("twenty pipelined transactions on different slots take at most three round trips", async () => {
    vi.spyOn(TurnBudget.prototype, "isSpent", "get").mockReturnValue(false);
    const call = vi.spyOn(other.running.node.calls, "call");
    using redis = new PlainClient(dial(other.proxy, "127.0.0.1"));
    // A stall or a retried request ends a batch early, so the best of several rounds counts.
    const trips: number[] = [];
    for (let round = 0; round < 5; round++) {
      call.mockClear();
      const keys = times(20, (at) => remoteKey(`overlap:${round}:${at}:`));
      const lines = keys.flatMap((key) => [["MULTI"], ["INCR", key], ["INCR", key], ["EXEC"]]);
      const replies = await redis.pipeline(lines);
      expect(replies).toEqual(keys.flatMap(() => ["OK", "QUEUED", "QUEUED", [1, 2]]));
      trips.push(
        call.mock.calls.filter(([{ method }]) => /^(data|runs|ordered)/.test(method)).length,
      );
    }
    expect([1, 2, 3]).toContain(Math.min(...trips));
  });

  it("pipelined scripts share round trips", async () => {
    vi.spyOn(TurnBudget.prototype, "isSpent", "get").mockReturnValue(false);
    const requests = countRequests();
    const lines = times(60, () => ["EVAL", "return redis.call('INCR', KEYS[1])", "1", "scripted"]);
    expect(await pipelined(other.client(), lines)).toEqual(times(60, (at) => `${at + 1}`));
    expect(requests.total).toBeLessThan(20);
  });

  it("a write that changes nothing still counts for read-your-writes", async () => {
    const keys = times(20, (at) => `member:${at}`);
    for (const key of keys) await owner.client().sadd(key, "x");
    const proxied = other.client();
    const requests = countRequests();
    const noted = vi.spyOn(SlotSequences.prototype, "note");
    for (const key of keys) expect(await proxied.sadd(key, "x")).toBe(0);
    expect(requests.total).toBeGreaterThan(0);
    expect(noted.mock.calls.length).toBeGreaterThanOrEqual(requests.total);
  });

  it("writes to one slot are batched, with one request in flight", async () => {
    const seen = watchForwards();
    const lines = times(500, (at) => ["SET", `{together}${at % 50}`, `${at}`]);
    expect(await pipelined(other.client(), lines)).toEqual(times(500, () => "OK"));
    expect(seen.sent).toBeGreaterThan(0);
    expect(seen.sent).toBeLessThan(25);
    expect(seen.maxOpen).toBe(1);
    expect(await owner.client().get("{together}49")).toBe("499");
  });

  it("a second command on a key does not hold up those on other keys", async () => {
    // A time slice that ended between two commands on one key would hold up the rest.
    vi.spyOn(TurnBudget.prototype, "isSpent", "get").mockReturnValue(false);
    // Hold forwards until many are queued, so that the machine's speed does not matter.
    const { calls } = other.running.node;
    const call = calls.call.bind(calls);
    const held: Parameters<typeof call>[] = [];
    const requests = countRequests();
    const holding = vi.spyOn(calls, "call").mockImplementation((request, done) => {
      if (/^(data|runs)/.test(request.method)) held.push([request, done]);
      else call(request, done);
    });
    const lines = times(100, (at) => [
      ["RPUSH", `pair:${at}`, "v"],
      ["LPOP", `pair:${at}`],
    ]).flat();
    const replies = pipelined(other.client(), lines);
    await eventually(() => {
      // On a slow machine, this node has been given some primaries by now.
      const { shards, slotTable } = other.running.node.map();
      const owners = times(100, (at) => shards[slotTable[slotOf(utf8(`pair:${at}`))] ?? 0]);
      const remote = owners.filter((shard) => shard?.primary?.node !== "n2").length;
      expect(requests.total).toBeGreaterThan(remote / 2);
    });
    holding.mockRestore();
    for (const [request, done] of held) call(request, done);
    expect(await replies).toEqual(times(100, () => ["1", "v"]).flat());
  });

  it("pauses while the client reads no replies, and then resumes", async () => {
    const [direct, proxied] = [owner.client(), other.client()];
    const value = "x".repeat(16_000);
    await direct.set("{slow}value", value);
    await proxied.ping();
    proxied.stream.pause();
    const reads = times(100, () => "{slow}value");
    const lines = times(40, () => [
      ["INCR", "{slow}count"],
      ["MGET", ...reads],
    ]).flat();
    const replies = pipelined(proxied, lines);
    await eventually(async () => {
      const count = await direct.get("{slow}count");
      await delay(500);
      expect([count === null, await direct.get("{slow}count")]).toEqual([false, count]);
    });
    expect(Number(await direct.get("{slow}count"))).toBeLessThan(18);
    proxied.stream.resume();
    expect((await replies).filter((_, at) => at % 2 === 0)).toEqual(times(40, (at) => `${at + 1}`));
  });

  it.each([1, 2, 3, 4])("replies match sequential execution, seed %i", async (seed) => {
    const random = new Random(seed);
    const pick = <T>(from: readonly T[]): T => from[Math.floor(random.float() * from.length)] as T;
    const key = () => `{${pick(["a", "a", "b"])}}${pick([1, 2, 3])}`;
    const commonCommand = (at: number): Line =>
      pick([
        ["SET", key(), `${at}`],
        ["SET", key(), `${at}`, pick(["NX", "XX", "GET", "nonsense"])],
        ["SET", key(), pick(["9007199254740999", "x".repeat(3000)])],
        [pick(["GET", "GET", "INCR", "INCR", "DEL", "TYPE", "LPOP", "HGETALL", "PERSIST"]), key()],
        [pick(["RPUSH", "APPEND", "SADD"]), key(), `${at}`],
        ["HSET", key(), `${at % 3}`, "v"],
        ["EXPIRE", key(), pick(["0", "1000"])],
      ]);
    const rareCommands = (at: number): Line[] =>
      pick([
        [["SET", "{a}large", "x".repeat(30_000)]],
        [["GET", ""]],
        [["MGET", key(), key()]],
        [["MSET", key(), `${at}`, key(), "0"]],
        [["SELECT", pick(["0", "1"])]],
        [["PING"]],
        [["MULTI"], ["INCR", key()], ["GET", key()], ["EXEC"]],
        [["EVAL", "return redis.call('TYPE', KEYS[1])", "1", key()]],
        [["BLPOP", key(), "0.001"]],
      ]);
    const lines = times(600, (at) =>
      random.chance(0.05) ? rareCommands(at) : [commonCommand(at)],
    ).flat();
    const direct = owner.client();
    await direct.flushall();
    const expected: string[] = [];
    for (const line of lines) expected.push(...(await pipelined(direct, [line])));
    await direct.flushall();
    expect(await pipelined(other.client(), lines)).toEqual(expected);
  });

  it("batched commands take effect once, with their first replies, if responses are lost", async () => {
    const random = new Random(7);
    const lines = times(500, (at): Line => {
      const [text, hash] = [`text:${random.between(0, 9)}`, `hash:${random.between(0, 9)}`];
      return random.pick([
        ["INCRBY", text, random.pick(["1", "-70", "300000000", `${2 ** 51}`])],
        ["SET", text, `${at}`, random.pick(["NX", "XX", "KEEPTTL"])],
        ["MSET", text, "1", `text:${at % 10}`, "2"],
        ["MGET", text, hash, "text:0"],
        ["HSET", hash, `${at % 7}`, `${at}`],
        ["HDEL", hash, `${at % 7}`],
        ["HGETALL", hash],
        ["EXPIRE", random.pick([text, hash]), "1000", "NX"],
        [random.pick(["PERSIST", "GET", "GETDEL"]), text],
      ]);
    });
    const [direct, proxied] = [owner.client(), other.client()];
    await direct.flushall();
    const expected = await pipelined(direct, lines);
    await direct.flushall();
    const { calls } = other.running.node;
    const call = calls.call.bind(calls);
    vi.spyOn(calls, "call").mockImplementation((request, done) => {
      const isLost = request.method === "runs" && random.chance(0.3);
      call(request, (outcome) => (isLost ? request.onResend?.("lost") : done(outcome)));
    });
    const sent = vi.spyOn(RunForwarder.prototype, "send");
    const replies: string[] = [];
    while (replies.length < lines.length) {
      const end = replies.length + random.pick([1, 1, 1, 12]);
      replies.push(...(await pipelined(proxied, lines.slice(replies.length, end))));
    }
    expect(replies).toEqual(expected);
    const outcomes = sent.mock.calls.flatMap(([run]) => run.commands.map((one) => one.outcome));
    expect(new Set(outcomes)).toEqual(new Set(["answered", "declined", "unknown"]));
    expect((sent.mock.contexts[0] as RunForwarder).identities.pending).toBe(0);
  });

  it("a command that takes two requests stays in its database when SELECT follows", async () => {
    await owner.client().set("large", "9007199254740999");
    await pipelined(other.client(), [
      ["INCR", "large"],
      ["SELECT", "1"],
    ]);
    expect(await owner.client().get("large")).toBe("9007199254741000");
    expect(await owner.client({ db: 1 }).get("large")).toBeNull();
  });

  it("commands apply once and in order despite lost responses and a primary change", async () => {
    const slot = slotOf(utf8("moving"));
    const shard = owner.running.node.map().slotTable[slot] ?? 0;
    const redis = other.client();
    await redis.set("{moving}text", "x".repeat(1500));
    watchForwards((forward) => forward % 5 === 0);
    let pushed = 0;
    for (const to of ["n2", "n1", "n2", "n1"]) {
      await eventually(() => client.admin.failover({ shard, to }));
      do {
        const numbers = times(200, () => `${++pushed}`);
        const lines = numbers.flatMap((number, at) => [
          ["RPUSH", "moving", number],
          ...(at % 20 === 0 ? [["GET", "{moving}text"]] : []),
        ]);
        const replies = await pipelined(redis, lines);
        expect(replies.filter((reply) => !reply.startsWith("xxx"))).toEqual(numbers);
      } while (other.running.node.state.shards[shard]?.primary?.node !== to);
    }
    expect(await redis.lrange("moving", "0", "-1")).toEqual(times(pushed, (at) => `${at + 1}`));
  });
});

describe("a batched pipeline operation", () => {
  const steps = createStepProgram(frozenEnv());

  function run(shard: SingleShard, ...lines: readonly string[]) {
    const commands = lines.map((line) => line.split(" ").map(utf8));
    const work = { kind: "pipeline", commands } as const;
    const call = new PreparedCall({ version: 2, watched: [], isKept: false, work });
    const rest = { isRead: false, writeConcern: undefined, identity: undefined } as const;
    const sent = shard.send({ kind: "step", namespace: "n", key: utf8("{k}"), call, ...rest });
    if (sent.kind !== "apply" || sent.step === undefined) throw new Error("nothing was written");
    const { result } = sent.step;
    const replies = decodeResult(result).replies.map((reply) => fromUtf8(reply).trim());
    return { replies, insync: sent.insync, bytes: result.length };
  }

  it("does not hide a delete, which must reach the replicas, behind a later write", () => {
    const shard = new SingleShard({ steps });
    run(shard, "SET k old");
    expect(run(shard, "DEL k", "SET k new")).toMatchObject({ replies: [":1"], insync: true });
  });

  it("does not treat an overwrite as a first write", () => {
    const { replies } = run(
      new SingleShard({ steps }),
      "SET k 1",
      "EXPIRE k 9",
      "TTL k",
      "SET k 2",
    );
    expect(replies).toEqual(["+OK", ":1", ":9"]);
  });

  it("ends at a write that may wake a blocked client", () => {
    const shard = new SingleShard({ steps });
    expect(run(shard, "LPUSH k a", "LLEN k").replies).toEqual([":1"]);
    expect(run(shard, "LPUSH k b", "LLEN k").replies).toEqual([":2", ":2"]);
  });

  it("has a result small enough to store for retries", () => {
    const shard = new SingleShard({ steps });
    expect(run(shard, `SET k ${"x".repeat(5000)}`, "GET k").replies).toEqual(["+OK"]);
    const { bytes } = run(shard, "SET k v", ...times(127, () => "LPUSH k wrong"));
    expect(bytes).toBeLessThanOrEqual(limits.stepResultBytesMax);
  });
});
