// RENAME between slots, with another client or a lost hold between its steps.
import { connect as dial } from "node:net";
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, vi } from "vitest";
import { CommandDispatcher } from "../../../src/api/resp/command-dispatch.js";
import { KeyHolds } from "../../../src/driver/shard/key-holds.js";
import { ReplicaRequirements } from "../../../src/driver/shard/replica-requirements.js";
import { CacheError } from "../../../src/model/cache-error.js";
import { slotOf } from "../../../src/model/slot.js";
import { cachectl } from "../../cli/run-cachectl.js";
import { eventually } from "../../eventually.js";
import { PlainClient, type PlainReply, type Request } from "../../redis/plain-client.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";

let node: RedisNode;
let client: PlainClient;
let other: PlainClient;
beforeAll(async () => {
  node = await startRedisNode();
  client = new PlainClient(dial(node.proxy, "127.0.0.1"));
  other = new PlainClient(dial(node.proxy, "127.0.0.1"));
});
beforeEach(() => client.pipeline([["FLUSHDB"], ["SET", "from", 1]]));
afterEach(() => void vi.restoreAllMocks());
afterAll(() => node[Symbol.asyncDispose]());

/** Renames the key, and runs `work` before the first step with this event. */
function renameWith(event: string, work: () => Promise<unknown>): Promise<PlainReply> {
  const { step } = CommandDispatcher.prototype;
  const steps = vi.spyOn(CommandDispatcher.prototype, "step").mockImplementation(function (
    this: CommandDispatcher,
    ...args
  ) {
    if (!("event" in args[2].work) || args[2].work.event !== event) return step.apply(this, args);
    steps.mockRestore();
    return work().then(() => step.apply(this, args));
  });
  return client.call("RENAME", "from", "to");
}

const values = (): Promise<PlainReply> => client.call("MGET", "from", "to");
const indeterminate = expect.stringMatching(/^-INDETERMINATE the destination was written/);

it.each<[Request, PlainReply]>([
  [
    ["SET", "from", 5],
    ["5", "1"],
  ],
  [
    ["SET", "to", 5],
    [null, "5"],
  ],
  [
    ["INCR", "from"],
    ["1", "1"],
  ],
  [
    ["APPEND", "to", 5],
    [null, "15"],
  ],
  [
    ["DEL", "from"],
    [null, "1"],
  ],
  [
    ["EXPIRE", "from", 100],
    [null, "1"],
  ],
  [
    ["MSET", "from", 5, "to", 6],
    ["5", "6"],
  ],
  [
    ["EVAL", "redis.call('INCR', 'to')", 0],
    [null, "2"],
  ],
])("delays %j, and the commands after it, until the rename has ended", async (write, expected) => {
  const blocks = vi.spyOn(KeyHolds.prototype, "blocks");
  let replies: Promise<PlainReply[]> | undefined;
  const reply = await renameWith("rename_to", async () => {
    expect(await other.call("GET", "from")).toBe("1");
    replies = other.pipeline([write, ["GET", write.includes("from") ? "from" : "to"]]);
    await eventually(() => expect(blocks).toHaveReturnedWith(true));
  });
  const read = (await replies)?.[1];
  expect([reply, await values()]).toEqual(["OK", expected]);
  expect(read).toBe((expected as PlainReply[])[write.includes("from") ? 0 : 1]);
});

it.each<[string, Request, unknown, PlainReply]>([
  ["rename_to", ["INCR", "from"], "OK", [null, "2"]],
  ["rename_to", ["SET", "to", 5], "OK", [null, "1"]],
  ["rename_from", ["INCR", "to"], "OK", [null, "2"]],
  ["rename_from", ["INCR", "from"], indeterminate, ["2", "1"]],
  ["rename_from", ["RENAME", "to", "from"], indeterminate, ["1", null]],
])(
  "loses no write if its holds are lost before %s and %j runs",
  async (event, write, ...expected) => {
    const reply = await renameWith(event, () => {
      for (const shard of node.running.node.shardDrivers()) shard.stop();
      return other.call(...write);
    });
    expect([reply, await values()]).toEqual(expected);
  },
);

it("succeeds if its source is invalidated while it is held", async () => {
  expect(await renameWith("rename_from", () => other.call("FLUSHDB"))).toBe("OK");
  expect(await values()).toEqual([null, null]);
});

it.each<[string, () => Promise<unknown>]>([
  ["FLUSHDB", () => other.call("FLUSHDB")],
  ["cachectl", () => cachectl(["namespace", "flush", "default", "--endpoints", node.endpoint])],
])("does not restore a value that %s flushed in transit", async (_, flush) => {
  expect(await renameWith("rename_to", flush)).toBe("-ERR no such key");
  expect(await values()).toEqual([null, null]);
});

it("writes nothing if the source cannot be deleted, and retries a refused delete", async () => {
  const refusal = new CacheError("NOT_ENOUGH_REPLICAS", "too few replicas");
  const blocker = vi.spyOn(ReplicaRequirements.prototype, "blocker");
  blocker.mockImplementation((minInSync) => (minInSync > 0 ? refusal : undefined));
  expect(await client.call("RENAME", "from", "to")).toContain("too few replicas");
  expect(await values()).toEqual(["1", null]);
  blocker.mockReset();
  expect(await renameWith("rename_from", async () => blocker.mockReturnValueOnce(refusal))).toBe(
    "OK",
  );
  expect(await values()).toEqual([null, "1"]);
});

it("starts again if only the source's hold is lost while its write waits", async () => {
  const reply = await renameWith("rename_to", async () => {
    const driver = node.running.node;
    const shard = driver.map().slotTable[slotOf(Buffer.from("from"))];
    for (const replica of driver.shardDrivers()) if (replica.shard === shard) replica.stop();
    await other.call("INCR", "from");
    // This waits until the rename has noticed, and released the destination.
    await other.call("SET", "to", 5);
  });
  expect([reply, await values()]).toEqual(["OK", [null, "2"]]);
});

it("serves a client that is blocked on the destination first", async () => {
  const popped = other.call("BLPOP", "to", 0);
  await eventually(async () => expect(await client.call("INFO")).toContain("blocked_clients:1"));
  const commands = [
    ["RPUSH", "list", "a", "b"],
    ["RENAME", "list", "to"],
    ["LPOP", "to"],
  ];
  expect(await client.pipeline(commands)).toEqual([2, "OK", "b"]);
  expect(await popped).toEqual(["to", "a"]);
});
