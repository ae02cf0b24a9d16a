// Transactions across slots, with another client or a failure between their steps. The scenario
// `redis-transactions` races them on three nodes.
import { connect as dial } from "node:net";
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, vi } from "vitest";
import { CommandDispatcher, commandsOf, errorOf } from "../../../src/api/resp/command-dispatch.js";
import { KeyHolds } from "../../../src/driver/shard/key-holds.js";
import { CacheError, type ErrorCode } from "../../../src/model/cache-error.js";
import { limits } from "../../../src/model/limits.js";
import { WaitQueue } from "../../../src/model/wait-queue.js";
import { eventually } from "../../eventually.js";
import { PlainClient, type PlainReply, type Request } from "../../redis/plain-client.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";

type StepArgs = Parameters<CommandDispatcher["step"]>;

let node: RedisNode;
let client: PlainClient;
let other: PlainClient;
const connect = (): PlainClient => new PlainClient(dial(node.proxy, "127.0.0.1"));
beforeAll(async () => {
  node = await startRedisNode();
  [client, other] = [connect(), connect()];
});
beforeEach(() => client.pipeline([["FLUSHDB"], ["MSET", "a", 10, "b", 10]]));
afterEach(() => void vi.restoreAllMocks());
afterAll(() => node[Symbol.asyncDispose]());

const { step } = CommandDispatcher.prototype;
const transfer: Request[] = [
  ["DECR", "a"],
  ["INCR", "b"],
];
const interrupted = expect.stringMatching(/^-INDETERMINATE the transaction was interrupted/);
const values = (): Promise<PlainReply> => client.call("MGET", "a", "b");

async function exec(on: PlainClient, commands: readonly Request[]): Promise<PlainReply> {
  return (await on.pipeline([["MULTI"], ...commands, ["EXEC"]])).at(-1) ?? null;
}

/** Replaces the next step on a key. */
function onStep(
  key: string,
  run: (data: CommandDispatcher, args: StepArgs) => ReturnType<CommandDispatcher["step"]>,
): void {
  const steps = vi.spyOn(CommandDispatcher.prototype, "step").mockImplementation(function (
    this: CommandDispatcher,
    ...args
  ) {
    if (String(Buffer.from(args[1])) !== key) return step.apply(this, args);
    steps.mockRestore();
    return run(this, args);
  });
}

/** Runs `work` when a transaction has reached the key `b`. */
function halfway(work: (data: CommandDispatcher, args: StepArgs) => Promise<unknown>): void {
  onStep("b", (data, args) => work(data, args).then(() => step.apply(data, args)));
}

function loseHolds(): void {
  for (const shard of node.running.node.shardDrivers()) shard.stop();
}

/** Starts a request halfway through a transaction, which continues once that waits or is done. */
async function race(
  commands: readonly Request[],
  start: () => Promise<PlainReply>,
): Promise<PlainReply[]> {
  let late: Promise<PlainReply> | undefined;
  halfway(async () => {
    const waits = vi.spyOn(WaitQueue.prototype, "add");
    let isDone = false;
    late = start().finally(() => {
      isDone = true;
    });
    await eventually(() => expect(isDone || waits.mock.calls.length > 0).toBe(true));
  });
  return [await exec(client, commands), (await late) ?? null];
}

it.each<[Request[], PlainReply]>([
  [
    [
      ["GET", "a"],
      ["GET", "b"],
    ],
    ["9", "11"],
  ],
  [[["MGET", "b", "a"]], [["11", "9"]]],
  [[["MGET", "b", "{b}absent"]], [["11", null]]],
  [
    [
      ["COPY", "b", "{b}copy"],
      ["GET", "{b}copy"],
    ],
    [1, "11"],
  ],
])("runs the transaction %j after a transfer that has begun", async (commands, expected) => {
  expect(await race(transfer, () => exec(other, commands))).toEqual([[9, 11], expected]);
});

it.each<[Request, PlainReply, PlainReply]>([
  [["INCRBY", "b", 100], 111, ["9", "111"]],
  [["DEL", "b"], 1, ["9", null]],
  [
    ["EVAL", "return redis.call('MGET', unpack(KEYS))", 2, "b", "{b}x"],
    ["11", null],
    ["9", "11"],
  ],
  [["RENAME", "b", "a"], "OK", ["11", null]],
])("runs %j after a transfer that has begun", async (write, reply, after) => {
  expect(await race(transfer, () => other.call(...write))).toEqual([[9, 11], reply]);
  expect(await values()).toEqual(after);
});

it("delays neither a plain read nor an invalidation", async () => {
  expect(await race(transfer, () => other.call("GET", "b"))).toEqual([[9, 11], "10"]);
  expect(await race(transfer, () => other.call("FLUSHDB"))).toEqual([[8, 1], "OK"]);
});

it("gives a blocked client an element only when the rest of its transaction has run", async () => {
  const popped = other.pipeline([
    ["BLPOP", "jobs", 0],
    ["GET", "b"],
  ]);
  await eventually(async () => expect(await client.call("INFO")).toContain("blocked_clients:1"));
  using probe = connect();
  halfway(() => probe.call("PING"));
  await exec(client, [
    ["RPUSH", "jobs", "b"],
    ["INCR", "b"],
  ]);
  expect(await popped).toEqual([["jobs", "b"], "11"]);
});

it("runs in one turn if this node has all slots", async () => {
  const seen: string[] = [];
  onStep("a", (data, args) => {
    queueMicrotask(() => seen.push("next turn"));
    onStep("b", (_, later) => {
      seen.push("b");
      return step.apply(data, later);
    });
    return step.apply(data, args);
  });
  expect(await exec(client, transfer)).toEqual([9, 11]);
  expect(seen).toEqual(["b", "next turn"]);
});

it("does not wait for its own holds in commands that run separately", async () => {
  const replies = await exec(client, [
    ["DEL", "limit"],
    ["HOLDFAST.LIMIT", "limit", 5, "1m"],
    ["EVAL", "return redis.call('DECR', 'a')", 0],
    ["DBSIZE"],
    ...transfer,
  ]);
  expect(replies).toEqual([0, [1, 4, 0, expect.any(Number)], 9, 3, 8, 11]);
});

it("renews its holds while a step is slow", async () => {
  const renewals = vi.spyOn(KeyHolds.prototype, "renew");
  halfway(() => eventually(() => expect(renewals).toHaveNthReturnedWith(2, true)));
  expect(await exec(client, transfer)).toEqual([9, 11]);
});

it("completes and frees its keys if its client disconnects", async () => {
  const leaving = connect();
  halfway(async () => {
    leaving[Symbol.dispose]();
    await other.call("PING");
  });
  await exec(leaving, transfer).catch(() => undefined);
  expect(await exec(other, transfer)).toEqual([8, 12]);
});

it("completes its writes but returns an error if it loses its holds", async () => {
  halfway(async () => loseHolds());
  expect([await exec(client, transfer), await values()]).toEqual([interrupted, ["9", "11"]]);
});

it("is not deceived by a delayed request that acquires a lost hold again", async () => {
  halfway(async (data, [from]) => {
    loseHolds();
    await other.call("INCR", "b");
    const hold = { owner: from.hold?.owner ?? "", action: "acquire" } as const;
    const options = { work: commandsOf([]), isRead: true, hold };
    for (const key of ["a", "b"]) await step.call(data, from, Buffer.from(key), options);
  });
  expect(await exec(client, transfer)).toEqual(interrupted);
});

it("repeats a transaction that only reads if it loses its holds", async () => {
  halfway(() => {
    loseHolds();
    return exec(other, transfer);
  });
  expect(await exec(client, [["MGET", "a", "b"]])).toEqual([["9", "11"]]);
});

it.each<[ErrorCode, PlainReply]>([
  ["NO_PRIMARY", interrupted],
  ["INDETERMINATE", interrupted],
  ["OUT_OF_MEMORY", [9, "-OOM refused"]],
])("reports %s on its second slot, and frees its keys", async (code, expected) => {
  onStep("b", () => errorOf(new CacheError(code, "refused")));
  expect(await exec(client, transfer)).toEqual(expected);
  expect(await exec(other, transfer)).toEqual([8, 11]);
});

it.each<[Request[], number]>([
  [[["SORT", "list", "STORE", "{list}sorted"], ...transfer], 4],
  [
    [
      ["SORT", "store", "DESC"],
      ["LLEN", "store"],
    ],
    0,
  ],
])("runs %j with %i holds", async (commands, holds) => {
  const takes = vi.spyOn(KeyHolds.prototype, "take");
  expect(await exec(client, commands)).toHaveLength(commands.length);
  expect(takes.mock.calls.length).toBe(holds);
});

it.each([
  [limits.transactionHoldsMax, limits.transactionHoldsMax],
  [limits.transactionHoldsMax + 1, 0],
])("runs on %i keys with %i holds", async (count, holds) => {
  const takes = vi.spyOn(KeyHolds.prototype, "take");
  const keys = Array.from({ length: count - 1 }, (_, at) => `{many}${at}`);
  expect(await exec(client, [["EXISTS", "a", ...keys]])).toEqual([1]);
  expect(takes.mock.calls.length).toBe(holds);
});
