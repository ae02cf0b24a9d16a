// Commands have the same replies and effects in a batch as on the general path.
import { connect as dial } from "node:net";
import { afterAll, afterEach, beforeAll, expect, it, vi } from "vitest";
import { TurnBudget } from "../../../../src/api/admission/turn-budget.js";
import { Random } from "../../../../src/base/random.js";
import { connect } from "../../../../src/sdk/index.js";
import { BatchView } from "../../../../src/service/batch/batch-view.js";
import { FastPath } from "../../../../src/service/fast-path.js";
import { eventually } from "../../../eventually.js";
import { PlainClient, type Request } from "../../../redis/plain-client.js";
import { type RedisNode, startRedisNode } from "../../../redis/redis-node.js";
import { repetitions } from "../../../support/repetitions.js";

let node: RedisNode;
beforeAll(async () => {
  node = await startRedisNode();
});
afterEach(() => void vi.restoreAllMocks());
afterAll(() => node[Symbol.asyncDispose]());

const open = (port = node.proxy) => new PlainClient(dial(port, "127.0.0.1"));

it.each([
  [
    ["HGET", "lapsed", "n"],
    ["HINCRBY", "lapsed", "n", 1],
  ],
  [
    ["GET", "plain"],
    ["SET", "plain", 2],
  ],
])("fails a batch up to its last write if the lease expires: %j", async (read, write) => {
  using client = open();
  await client.call("HSET", "lapsed", "n", 0);
  // On a busy machine, the end of a time slice would split the pipeline.
  vi.spyOn(TurnBudget.prototype, "isSpent", "get").mockReturnValue(false);
  const { end } = FastPath.prototype;
  vi.spyOn(FastPath.prototype, "end").mockImplementationOnce(function (this: FastPath) {
    return !end.call(this);
  });
  const replies = await client.pipeline([read, write, ["MULTI"], write, ["EXEC"], read]);
  expect(replies.map((reply) => String(reply).split(" ")[0]).join(" ")).toBe(
    "-CLUSTERDOWN -INDETERMINATE OK QUEUED -INDETERMINATE 2",
  );
});

it("serves a blocked client before the next command of a batch", async () => {
  using waiter = open();
  using client = open();
  const popped = waiter.call("BLPOP", "jobs", 0);
  await eventually(async () => expect(await client.call("INFO")).toContain("blocked_clients:1"));
  expect(
    await client.pipeline([
      ["RPUSH", "jobs", "a", "b", "c"],
      ["LPOP", "jobs"],
    ]),
  ).toEqual([3, "b"]);
  expect(await popped).toEqual(["jobs", "a"]);
});

it("edits a large string in a batch, and keeps its TTL and tags", async () => {
  using client = open();
  await client.call("HOLDFAST.SET", "log", "x".repeat(20_000), "EX", 900, "TAGS", "logs");
  const logWrite = vi.spyOn(BatchView.prototype, "logWrite");
  expect(await client.call("APPEND", "log", "ab")).toBe(20_002);
  expect(logWrite).toHaveReturnedWith(true);
  const [append, tail] = [
    ["APPEND", "log", "c"],
    ["GETRANGE", "log", -4, -1],
  ];
  const replies = await client.pipeline([["MULTI"], append, tail, ["EXEC"], append, tail]);
  expect(replies.slice(3)).toEqual([[20_003, "xabc"], 20_004, "abcc"]);
  expect(await client.call("TTL", "log")).toBeGreaterThan(0);
  await client.call("HOLDFAST.INVALIDATE", "TAG", "logs");
  expect(await client.call("EXISTS", "log")).toBe(0);
});

it("rejects keys of several slots on the cluster port", async () => {
  using client = open(node.cluster);
  expect(await client.call("MGET", "{a}1", "{a}2")).toEqual([null, null]);
  expect(await client.call("MGET", "a", "b")).toMatch(/^-CROSSSLOT/);
});

it("returns to the batch after the general path has modified an item", async () => {
  using client = open();
  const opened = vi.spyOn(BatchView.prototype, "open").mockReturnValue(false);
  for (let i = 0; i < 50; i++) await client.call("HINCRBY", "modified", "n", 1);
  opened.mockRestore();
  const logWrite = vi.spyOn(BatchView.prototype, "logWrite");
  for (let i = 51; i <= 70; i++) expect(await client.call("HINCRBY", "modified", "n", 1)).toBe(i);
  expect(logWrite).toHaveReturnedWith(true);
});

it.each<[...Request]>([
  ["INCR", "tagged"],
  ["APPEND", "tagged", 1],
  ["EVAL", "return redis.call('INCR', KEYS[1])", 1, "tagged"],
])("keeps the tags of an item that %s modifies", async (...request) => {
  using client = open();
  expect(await client.call("HOLDFAST.SET", "tagged", 1, "TAGS", "kept")).toBe("OK");
  expect(await client.pipeline([request])).toEqual([2]);
  expect(await client.call("HOLDFAST.INVALIDATE", "TAG", "kept")).toBe("OK");
  expect(await client.call("GET", "tagged")).toBeNull();
});

const hour = 3600;
/** What a script does after its first write. Most of these cannot succeed in a batch. */
const endings = [
  "return redis.call('GET', KEYS[1])",
  `return redis.call('EXPIRE', KEYS[1], ${hour})`,
  "error('stop')",
  "return redis.error_reply('OWN error')",
  "return redis.pcall('LLEN', KEYS[1]).err",
  "return redis.pcall('DEL', KEYS[1])",
  "return redis.pcall('INCR', '{' .. KEYS[1] .. '}other')",
  "redis.call('DEL', KEYS[1]) return redis.call('INCR', KEYS[1])",
  "return #redis.pcall('TIME')",
  "pcall(function() for i = 1, 5000 do end end) return 1",
];

function scriptOf(random: Random, key: string): Request {
  const ending = random.pick(random.between(0, 3) === 0 ? endings : endings.slice(0, 2));
  const source = `redis.call('APPEND', KEYS[1], 1) ${ending}`;
  if (random.between(0, 9) > 0) return ["EVAL", source, 1, key];
  return random.pick<Request>([
    ["EVAL_RO", source, 1, key],
    ["EVAL", `#!lua flags=no-writes\n${source}`, 1, key],
    ["EVAL", source, random.pick([-1, 5, "x"]), key],
  ]);
}

function requestsOf(random: Random): Request[] {
  const command = (id: number): Request => {
    const [n, ttl] = [random.between(0, 5), hour * random.between(1, 9)];
    const [text, hash, list, ranks] = ["t", "h", "l", "z"].map((type) => type + id) as [
      string,
      string,
      string,
      string,
    ];
    const any = random.pick([text, hash, list, ranks]);
    return random.pick<Request>([
      ["SETEX", text, ttl, n],
      ["SET", text, n, random.pick(["NX", "XX", "KEEPTTL", "GET"])],
      ["GETEX", text, "EX", ttl],
      ["INCR", text],
      scriptOf(random, text),
      scriptOf(random, text),
      ["APPEND", text, n],
      ["MGET", text, any, "t0"],
      ["HSET", hash, n, "x".repeat(n * 150)],
      ["HDEL", hash, n],
      random.pick<Request>([
        ["MSET", text, n, "t0", id],
        ["GETDEL", text],
        ["UNLINK", text, any],
      ]),
      ["HGETALL", hash],
      ["LPUSH", list, n, id],
      ["RPOP", list, n],
      ["ZADD", ranks, ttl, n],
      ["ZRANGE", ranks, 0, n, "WITHSCORES"],
      ["EXPIRE", any, ttl],
      ["PERSIST", any],
      ["TTL", any],
      ["TTL", text],
      random.pick<Request>([
        ["HOLDFAST.SET", text, n, "TAGS", "tag"],
        ["HOLDFAST.INVALIDATE", "TAG", "tag"],
        ["DEL", any],
      ]),
    ]);
  };
  const length = repetitions({ usual: 400, thorough: 1200 });
  return Array.from({ length }, (_, at): Request[] => {
    const first = command(random.between(0, 7));
    if (at % 8 > 0 || /TTL|EVAL/.test(String(first[0]))) return [first];
    return [["MULTI"], first, ["EXPIRE", first[1] ?? "", 2 * hour], ["EXEC"]];
  }).flat();
}

const policies: Record<string, string>[] = [
  {},
  { one_slot: "true" },
  { ttl_default: "3h", ttl_max: "5h" },
  { ttl_grace: "1m" },
  { write_concern: "coherent" },
  { write_concern: "insync" },
  { max_item_bytes: "700" },
];

it.each(policies)("agrees with the general path in a namespace with %j", async (policy) => {
  const database = 20 + policies.indexOf(policy);
  await using sdk = await connect({ endpoints: [node.endpoint], shared: false });
  const settings = { ...policy, redis_db: `${database}`, ttl_jitter_pct: "0" };
  const { index } = await sdk.admin.createNamespace(`n${database}`, settings);
  await sdk.admin.waitEffective(`n${database}`, index, { timeoutMs: 60_000 });
  using client = open();
  const requests = requestsOf(new Random(database));
  const run = async () => {
    expect(await client.pipeline([["SELECT", database], ["FLUSHDB"]])).toEqual(["OK", "OK"]);
    const replies = [];
    for (let at = 0; at < requests.length; at += 10) {
      replies.push(...(await client.pipeline(requests.slice(at, at + 10))));
    }
    return replies.map((reply, at) => {
      const isTime = requests[at]?.[0] === "TTL" && Number(reply) > 0;
      return [requests[at], isTime ? Math.round(Number(reply) / hour) : reply];
    });
  };
  const logWrite = vi.spyOn(BatchView.prototype, "logWrite");
  const batched = await run();
  expect(logWrite.mock.results.filter(({ value }) => value).length).toBeGreaterThan(20);
  vi.spyOn(BatchView.prototype, "open").mockReturnValue(false);
  expect(batched).toEqual(await run());
});
