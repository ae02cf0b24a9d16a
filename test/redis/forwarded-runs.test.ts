// Commands for other primaries are forwarded in batches (runs), and keep their order when some are
// declined or lost.

import { connect as dial } from "node:net";
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, vi } from "vitest";
import { TurnBudget } from "../../src/api/admission/turn-budget.js";
import { BatchExecutor } from "../../src/api/resp/batch/batch-executor.js";
import { Backoff } from "../../src/api/resp/batch/operation.js";
import { CommandDispatcher } from "../../src/api/resp/command-dispatch.js";
import { ReplyQueue } from "../../src/api/resp/reply-queue.js";
import { SlotQueues } from "../../src/api/resp/slot-queues.js";
import { utf8 } from "../../src/base/bytes.js";
import { Random } from "../../src/base/random.js";
import { PrimaryBalance } from "../../src/core/control/leader/placement/primary-balance.js";
import { limits } from "../../src/model/limits.js";
import { slotOf } from "../../src/model/slot.js";
import { connect } from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";
import { PlainClient, type Request } from "./plain-client.js";
import { type RedisNode, startRedisNode } from "./redis-node.js";

let first: RedisNode;
let proxy: RedisNode;
/** Keys of different slots, with a local or a remote primary. */
let local: string[];
let remote: string[];
const { plan } = PrimaryBalance.prototype;

beforeAll(async () => {
  // The leader would move primaries during a test. A spy would be restored between tests.
  PrimaryBalance.prototype.plan = () => undefined;
  first = await startRedisNode();
  await using cache = await connect({ endpoints: [first.endpoint] });
  await cache.admin.setCluster({ auto_balance: "off" });
  proxy = await startRedisNode({ id: "n2", join: first.endpoint });
  const { node } = proxy.running;
  await eventually(() => {
    for (const { inSync } of node.state.shards) expect(inSync).toHaveLength(2);
  });
  await eventually(() => cache.admin.failover({ shard: 0, to: "n2" }));
  await eventually(() => expect(node.shard(0 as never)?.mayServe()).toBe(true));
  const { shards, slotTable } = node.map();
  const keys = Array.from({ length: 400 }, (_, at) => `key:${at}`);
  const keysOn = (id: string) =>
    keys.filter((key) => shards[slotTable[slotOf(utf8(key))] ?? 0]?.primary?.node === id);
  [local, remote] = [keysOn("n2"), keysOn("n1")];
});
beforeEach(() => {
  vi.spyOn(TurnBudget.prototype, "isSpent", "get").mockReturnValue(false);
  vi.spyOn(Backoff.prototype, "admits").mockReturnValue(true);
});
afterEach(() => void vi.restoreAllMocks());
afterAll(async () => {
  PrimaryBalance.prototype.plan = plan;
  await proxy[Symbol.asyncDispose]();
  await first[Symbol.asyncDispose]();
});

const open = (node = proxy) => new PlainClient(dial(node.proxy, "127.0.0.1"));

function interceptRuns(outcomeOf: () => "answered" | "lost" | "timed-out") {
  const { calls } = proxy.running.node;
  const call = calls.call.bind(calls);
  vi.spyOn(calls, "call").mockImplementation((request, done) => {
    const injected = request.method === "runs" ? outcomeOf() : "answered";
    call(request, (outcome) => {
      if (injected === "lost") request.onResend?.("lost");
      else done(injected === "answered" ? outcome : { kind: injected });
    });
  });
}

it("uses one frame and one pending reply for a pipeline", async () => {
  using client = open();
  const keys = [...remote.slice(0, 20), ...local.slice(0, 5)].sort();
  const frames = vi.fn(() => "answered" as const);
  interceptRuns(frames);
  const pending = vi.spyOn(ReplyQueue.prototype, "complete");
  // A node whose lease is about to end serves no batches.
  await eventually(async () => {
    for (const counter of [frames, pending]) counter.mockClear();
    const sets = keys.map((key) => ["SET", key, key]);
    const replies = await client.pipeline([...sets, ["MGET", ...keys], ["STRLEN", "absent"]]);
    expect(replies).toEqual([...keys.map(() => "OK"), keys, 0]);
    expect([frames.mock.calls.length, pending.mock.calls.length]).toEqual([1, 1]);
  });
});

it("fails only the commands that have timed out", async () => {
  using client = open();
  const [localKey = "", remoteKey = ""] = [local[0], remote[0]];
  interceptRuns(() => "timed-out");
  await eventually(async () => {
    const replies = await client.pipeline([
      ["SET", remoteKey, 1],
      ["SET", localKey, 2],
      ["MGET", localKey, remoteKey],
      ["GET", localKey],
    ]);
    const codes = replies.map((reply) => String(reply).split(" ")[0]);
    expect(codes).toEqual(["-INDETERMINATE", "OK", "-CLUSTERDOWN", "2"]);
  });
});

it("reads the large values of an MGET in rounds, before later writes", async () => {
  using client = open();
  const keys = [local[0] ?? "", ...new Map(remote.map((key) => [slotOf(utf8(key)), key])).values()];
  const values = keys.map((key, at) => (at % 3 === 0 ? key : key.padEnd(33_000)));
  await client.pipeline(keys.map((key, at) => ["SET", key, values[at] ?? ""]));
  const { run } = CommandDispatcher.prototype;
  let [running, peak] = [0, 0];
  async function countingRun(this: CommandDispatcher, ...args: Parameters<typeof run>) {
    peak = Math.max(peak, ++running);
    return Promise.resolve(run.apply(this, args)).finally(() => running--);
  }
  vi.spyOn(CommandDispatcher.prototype, "run").mockImplementation(countingRun);
  const writes = keys.slice(-3).map((key) => ["SET", key, "later"]);
  const [read] = await client.pipeline([["MGET", ...keys], ...writes]);
  expect(read).toEqual(values);
  expect(peak).toBeLessThan(values.filter((value) => value.length > 100).length - 32);

  vi.spyOn(limits, "respSpreadReplyBytesMax", "get").mockReturnValue(100_000 as never);
  const replies = await client.pipeline([
    ["MGET", ...keys],
    ["DEL", ...keys],
  ]);
  expect(replies).toEqual([expect.stringContaining("100000"), keys.length]);
});

it("does not repeat a lost write after its deadline", async () => {
  using client = open();
  interceptRuns(() => "lost");
  const { releaseAll } = SlotQueues.prototype;
  function releaseLate(this: SlotQueues, ...[commands, repeated]: Parameters<typeof releaseAll>) {
    for (const one of repeated.slice(1)) {
      one.retryDeadline = Number(one.retryDeadline) - limits.defaultDeadlineMs;
    }
    releaseAll.call(this, commands, repeated);
  }
  vi.spyOn(SlotQueues.prototype, "releaseAll").mockImplementation(releaseLate);
  await eventually(async () => {
    const replies = await client.pipeline([1, 2].map((value) => ["SET", remote[0] ?? "", value]));
    expect(replies).toEqual(["OK", expect.stringMatching(/^-INDETERMINATE/)]);
  });
});

it.each([2, 3])("has serial results under declines and losses in RESP%i", async (version) => {
  const random = new Random(version);
  const keys = [...local.slice(0, 2), ...remote.slice(0, 4), `{${remote[0]}}same`];
  const key = () => random.pick(keys);
  const requests = Array.from({ length: 600 }, (_, at) =>
    random.pick<Request>([
      ["GET", key()],
      ["SET", key(), at],
      ["INCR", key()],
      ["APPEND", key(), 1],
      ["MGET", key(), key(), key()],
      random.pick<Request>([
        ["DEL", key()],
        ["RPUSH", key(), at],
        ["MSET", key(), at, key(), 0],
        ["EXISTS", key(), key()],
      ]),
    ]),
  );
  const run = async (node: RedisNode, depth: number) => {
    using client = open(node);
    await client.pipeline([["HELLO", version], ["FLUSHDB"]]);
    const replies = [];
    for (let at = 0; at < requests.length; at += depth) {
      replies.push(...(await client.pipeline(requests.slice(at, at + depth))));
    }
    return replies;
  };
  const expected = await run(first, 1);
  interceptRuns(() => (random.chance(0.3) ? "lost" : "answered"));
  const { serve } = BatchExecutor.prototype;
  function serveMost(this: BatchExecutor, ...args: Parameters<typeof serve>) {
    return random.chance(0.15) ? undefined : serve.apply(this, args);
  }
  vi.spyOn(BatchExecutor.prototype, "serve").mockImplementation(serveMost);
  expect(await run(proxy, 8)).toEqual(expected);
});
