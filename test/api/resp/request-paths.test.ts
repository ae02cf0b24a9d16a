// A command has the same reply and effects however it reaches its shard: locally or forwarded, and
// alone, pipelined, in a transaction or in a script.

import { connect as dial } from "node:net";
import { afterAll, afterEach, beforeAll, expect, it, vi } from "vitest";
import { TurnBudget } from "../../../src/api/admission/turn-budget.js";
import { CommandDispatcher } from "../../../src/api/resp/command-dispatch.js";
import { CommandStats } from "../../../src/api/resp/command-stats.js";
import { utf8 } from "../../../src/base/bytes.js";
import { Random } from "../../../src/base/random.js";
import { ShardResponses } from "../../../src/driver/shard/shard-responses.js";
import { CacheError } from "../../../src/model/cache-error.js";
import { limits } from "../../../src/model/limits.js";
import { slotOf } from "../../../src/model/slot.js";
import { allItemCommands, itemCommand } from "../../../src/redis/commands/item-commands.js";
import { type CacheClient, connect } from "../../../src/sdk/index.js";
import { MeteredRequests } from "../../../src/service/traffic/request-meter.js";
import { eventually } from "../../eventually.js";
import { Connection } from "../../redis/differential/connection.js";
import { execute } from "../../redis/differential/execute.js";
import { families, generators } from "../../redis/differential/generators.js";
import { type Command, isError, type Reply } from "../../redis/differential/messages.js";
import { normalize } from "../../redis/differential/normalize.js";
import { expand } from "../../redis/differential/syntax.js";
import { placeholders } from "../../redis/differential/values.js";
import { PlainClient } from "../../redis/plain-client.js";
import { type RedisNode, startRedisNode } from "../../redis/redis-node.js";

const nodes: RedisNode[] = [];
let cache: CacheClient;
beforeAll(async () => {
  const first = await startRedisNode();
  cache = await connect({ endpoints: [first.endpoint] });
  await cache.admin.setCluster({ auto_balance: "off" });
  await cache.admin.setNamespace("default", { keyspace_events: "KA" });
  nodes.push(first, await startRedisNode({ id: "n2", join: first.endpoint }));
  await eventually(() => {
    for (const { inSync } of first.running.node.state.shards) expect(inSync).toHaveLength(2);
  });
});
afterEach(() => void vi.restoreAllMocks());
afterAll(async () => {
  await cache.close();
  for (const node of nodes.toReversed()) await node[Symbol.asyncDispose]();
});

const open = (node: RedisNode) => new PlainClient(dial(node.proxy, "127.0.0.1"));
const modes = ["alone", "pipelined", "transaction", "script"] as const;
type Mode = (typeof modes)[number];
const epoch = Date.now();

/** The primary of a key, and the other node. */
function nodesOf(key: string): [RedisNode, RedisNode] {
  const [first, second] = nodes as [RedisNode, RedisNode];
  const { shards, slotTable } = first.running.node.map();
  const isFirst = shards[slotTable[slotOf(utf8(key))] ?? 0]?.primary?.node === "n1";
  return isFirst ? [first, second] : [second, first];
}

/** All commands of a family. Generic commands are tested with strings. */
function commandsOf(group: string): Command[] {
  const { kind, fills } = families[group] ?? expect.unreachable();
  const random = new Random(1);
  const values = placeholders(random, kind, epoch);
  const fill = () => fills.map((one) => expand(one, random, values));
  const own = allItemCommands
    .filter((one) => (one.group in families ? one.group : "string") === group)
    // SPOP leaves a random result, so it runs last.
    .toSorted((a, b) => Number(a.name === "spop") - Number(b.name === "spop"));
  return own.flatMap(({ name }, at) => [
    ...(at % 6 === 0 ? fill() : []),
    [name.toUpperCase(), ...expand(generators[name] ?? "", random, values)],
  ]);
}

async function run(node: RedisNode, mode: Mode, commands: readonly Command[]): Promise<Reply[]> {
  const connection = new Connection(node.proxy);
  const form = mode === "alone" || mode === "pipelined" ? "direct" : mode;
  const replies: Reply[] = [];
  for (const some of mode === "alone" ? commands.map((one) => [one]) : [commands]) {
    replies.push(...(await execute(connection, { mode: form, commands: some }, 2)));
  }
  connection.close();
  return replies.map((reply, at) => {
    // Lua has one kind of null, and only doubles.
    const text = JSON.stringify(
      isError(reply) ? reply : normalize(reply, commands[at] ?? [], epoch),
    );
    const common = text.replace(/null \w+/g, "null").replace(/":-?\d{16,}"/g, "large");
    return `${commands[at]?.[0]} ${common}`;
  });
}

async function hitsAndMisses(): Promise<number[]> {
  let text = "";
  for (const node of nodes) {
    using client = open(node);
    text += await client.call("INFO", "stats");
  }
  const sum = (name: RegExp) => [...text.matchAll(name)].reduce((all, [, n]) => all + Number(n), 0);
  return [sum(/keyspace_hits:(\d+)/g), sum(/keyspace_misses:(\d+)/g)];
}

it.each(Object.keys(families))("%s commands have equal replies and hit counts", async (group) => {
  const commands = commandsOf(group);
  let expected: unknown;
  for (const node of nodes) {
    using client = open(node);
    for (const mode of modes) {
      await client.call("FLUSHDB");
      const before = await hitsAndMisses();
      const replies = await run(node, mode, commands);
      const counts = (await hitsAndMisses()).map((count, at) => count - (before[at] ?? 0));
      expected ??= { replies, counts };
      expect({ replies, counts }, `${mode} on ${node.running.node.self}`).toEqual(expected);
    }
  }
});

it.each(Object.keys(families))("%s commands cause equal keyspace events", async (group) => {
  const commands = commandsOf(group);
  let expected: unknown;
  for (const node of nodes) {
    using client = open(node);
    for (const mode of modes) {
      await client.call("FLUSHDB");
      using subscriber = open(nodes[0] as RedisNode);
      await subscriber.call("PSUBSCRIBE", "__keyspace@0__:*");
      await run(node, mode, commands);
      await client.call("SET", "last", 1);
      await eventually(() => expect(subscriber.pushed.at(-1)).toContain("__keyspace@0__:last"));
      const events = subscriber.pushed.map(String).sort();
      expected ??= events;
      expect(events, `${mode} on ${node.running.node.self}`).toEqual(expected);
    }
  }
});

/** The keys that a client has to drop: it tracks those in `read`, or else all (BCAST). */
async function invalidatedBy(action: () => Promise<unknown>, read?: string[]): Promise<unknown[]> {
  const startedAt = performance.now();
  using tracker = open(nodes[0] as RedisNode);
  await tracker.call("FLUSHDB");
  await tracker.pipeline([
    ["HELLO", 3],
    ["CLIENT", "TRACKING", "ON", ...(read ? [] : ["BCAST"])],
    ...(read ?? []).map((key) => ["TYPE", key]),
  ]);
  await action();
  // Enabling tracking returns once all earlier changes have been delivered.
  using barrier = open(nodes[0] as RedisNode);
  await barrier.pipeline([
    ["HELLO", 3],
    ["CLIENT", "TRACKING", "ON"],
  ]);
  await tracker.call("ECHO", "done");
  const keys = new Set(tracker.pushed.flatMap((push) => (push as unknown[])[1]));
  // A stalled machine makes the node invalidate everything: by a flush, or key by key.
  const isSlow = performance.now() - startedAt > limits.nearStalenessMs / 3;
  const hasStalled = keys.has(null) || (isSlow && keys.has("untouched"));
  return hasStalled ? invalidatedBy(action, read) : [...keys].sort();
}

it.each(Object.keys(families))("%s commands invalidate the same tracked keys", async (group) => {
  const commands = commandsOf(group);
  const all = await invalidatedBy(() => run(nodes[0] as RedisNode, "alone", commands));
  // The client decodes names as text, so it cannot read binary keys again.
  const textual = all.map(String).filter((key) => !key.includes("\ufffd"));
  expect(textual).not.toEqual([]);
  for (const node of nodes) {
    for (const mode of modes) {
      for (const read of [undefined, ["untouched", ...textual]]) {
        const keys = await invalidatedBy(() => run(node, mode, commands), read);
        expect(keys, `${mode} on ${node.running.node.self}, ${read ?? "BCAST"}`).toEqual(
          read ? textual : all,
        );
      }
    }
  }
});

it("keeps a cached key when the client's conditional SET fails", async () => {
  for (const node of nodes) {
    using client = open(node);
    await client.pipeline([
      ["SET", "cached", 1],
      ["HELLO", 3],
      ["CLIENT", "TRACKING", "ON"],
    ]);
    await client.call("GET", "cached");
    expect(await client.call("SET", "cached", 2, "NX")).toBeNull();
    expect(String(client.pushed)).not.toContain("cached");
  }
});

it.each(Object.keys(families))("%s commands have equal command statistics", async (group) => {
  const commands = commandsOf(group);
  // Transactions and scripts add calls of their own.
  const expected: Record<string, string[]> = {};
  for (const node of nodes) {
    using client = open(node);
    for (const mode of modes) {
      await client.pipeline([["FLUSHDB"], ["CONFIG", "RESETSTAT"]]);
      await run(node, mode, commands);
      const text = String(await client.call("INFO", "commandstats", "errorstats"));
      const counters = text
        .replace(/usec\w*=[\d.]+/g, "")
        .split("\r\n")
        .sort();
      const form = mode === "pipelined" ? "alone" : mode;
      expected[form] ??= counters;
      expect(counters, `${mode} on ${node.running.node.self}`).toEqual(expected[form]);
    }
  }
  const callsIn = (form: Mode) => String(expected[form]).match(/cmdstat_(?!multi|exec)\S+?=\d+/g);
  expect(callsIn("transaction")).toEqual(callsIn("alone"));
  expect(callsIn("script")).toContain(`cmdstat_eval:calls=${commands.length}`);
});

/** Runs the action, and returns the label of each Redis request that it adds to the metrics. */
async function meteredLabels(action: () => Promise<unknown>): Promise<string[]> {
  using add = vi.spyOn(MeteredRequests.prototype, "add");
  await action();
  return add.mock.calls.flatMap(([, code, count = 1], at) => {
    const { door, operation } = add.mock.contexts[at] as MeteredRequests;
    return door === "redis" ? new Array(count).fill(code ? `${operation} ${code}` : operation) : [];
  });
}

it.each(Object.keys(families))("%s commands count as one request each", async (group) => {
  const keys = Array.from({ length: 30 }, (_, at) => `spread:${at}`);
  const spread = ["MSET", "MGET", "EXISTS", "DEL"].map((name) => [name, ...keys]);
  const commands = [...commandsOf(group), ...spread];
  const expected = commands.map(([name]) => itemCommand(utf8(String(name)))?.operation).sort();
  for (const node of nodes) {
    for (const mode of ["alone", "pipelined"] as const) {
      const labels = await meteredLabels(() => run(node, mode, commands));
      const operations = labels.map((label) => label.split(" ")[0]).sort();
      expect(operations, `${mode} on ${node.running.node.self}`).toEqual(expected);
    }
  }
});

it.each([
  [[["MULTI"], ["INCR", "metered"], ["GET", "metered"], ["EXEC"]], ["step"]],
  [[["MULTI"], ["INCR", "metered"], ["GET", "elsewhere"], ["EXEC"]], ["step"]],
  [[["EVAL", "return redis.call('GET', 'metered')", 0]], ["step"]],
  [[["HOLDFAST.LIMIT", "limited", 5, "1m"], ["PING"], ["WAIT", 0, 0]], ["step"]],
  [[["SET", "k".repeat(100_000), 1]], ["set KEY_TOO_LARGE"]],
])(
  "meters transactions, scripts and failures alike on all nodes (%#)",
  async (requests, labels) => {
    for (const node of nodes) {
      using client = open(node);
      expect(await meteredLabels(() => client.pipeline(requests))).toEqual(labels);
    }
  },
);

it("meters a rejected rename across slots as a failure", async () => {
  using client = open(nodes[0] as RedisNode);
  vi.spyOn(CommandDispatcher.prototype, "execute").mockReturnValueOnce(
    new CacheError("NO_PRIMARY", "no primary"),
  );
  const labels = await meteredLabels(async () => {
    expect(await client.call("RENAME", "from", "to")).toBe("-CLUSTERDOWN no primary");
  });
  expect(labels).toEqual(["step NO_PRIMARY"]);
});

it("meters a rejected transaction as one failure", async () => {
  using client = open(nodes[0] as RedisNode);
  vi.spyOn(CommandDispatcher.prototype, "execute").mockReturnValueOnce(
    new CacheError("NO_PRIMARY", "no primary"),
  );
  const requests = [["MULTI"], ["INCR", "{t}a"], ["INCR", "{t}b"], ["EXEC"]];
  expect(await meteredLabels(() => client.pipeline(requests))).toEqual(["step NO_PRIMARY"]);
});

it("times XREAD unless it has the BLOCK option", async () => {
  using client = open(nodes[0] as RedisNode);
  const count = vi.spyOn(CommandStats.prototype, "count");
  await client.call("XREAD", "STREAMS", "timed", 0);
  await client.call("XREAD", "BLOCK", 1, "STREAMS", "timed", 0);
  const calls = count.mock.calls.filter(([name]) => name === "xread");
  expect(calls.map(([, , ms]) => ms > 0)).toEqual([true, false]);
});

it("logs slow commands without taking them out of their batch", async () => {
  vi.spyOn(CommandStats.prototype, "isSlow").mockReturnValue(true);
  const steps = vi.spyOn(CommandDispatcher.prototype, "step");
  for (const node of nodes) {
    using client = open(node);
    await client.call("CONFIG", "SET", "slowlog-log-slower-than", 1000);
    await eventually(async () => {
      steps.mockClear();
      await client.call("HGET", "slow", "field");
      expect(steps).not.toHaveBeenCalled();
    });
    const [entry] = (await client.call("SLOWLOG", "GET", 1)) as unknown[][];
    expect(entry?.[3]).toEqual(["HGET", "slow", "field"]);
  }
});

it("runs writes in batches while nobody subscribes to keyspace events", async () => {
  using client = open(nodesOf("quiet")[0]);
  const steps = vi.spyOn(CommandDispatcher.prototype, "step");
  await eventually(async () => {
    steps.mockClear();
    expect(await client.call("SET", "quiet", 1)).toBe("OK");
    expect(steps).not.toHaveBeenCalled();
  });
});

it("returns pipelined reads of one remote slot in full, whatever their size", async () => {
  using client = open(nodesOf("{big}")[1]);
  const elements = Array.from({ length: 2500 }, (_, at) => `${at}`);
  const value = "v".repeat(400_000);
  await client.pipeline([
    ["RPUSH", "{big}list", ...elements],
    ["SET", "{big}text", value],
  ]);
  const reads = [
    ["LRANGE", "{big}list", 0, -1],
    ...new Array(4).fill(["GET", "{big}text"]),
    ["MGET", "{big}none", "elsewhere", "{big}text"],
  ];
  const replies = [elements, value, value, value, value, [null, null, value]];
  expect(await client.pipeline([...reads, ...reads])).toEqual([...replies, ...replies]);
});

it("publishes only after the connection's earlier writes are acknowledged", async () => {
  const [primary] = nodesOf("price");
  using writer = open(primary);
  using subscriber = open(primary);
  using observer = open(primary);
  await subscriber.call("SUBSCRIBE", "changes");
  const held = vi.spyOn(ShardResponses.prototype, "hold");
  const settle = vi.spyOn(ShardResponses.prototype, "settle").mockReturnValue();
  const replies = writer.pipeline([
    ["DEL", "price"],
    ["PUBLISH", "changes", "deleted"],
  ]);
  await eventually(() => expect(held).toHaveBeenCalled());
  await observer.call("PUBLISH", "changes", "first");
  settle.mockRestore();
  await replies;
  await eventually(() => expect(subscriber.pushed).toHaveLength(2));
  expect(subscriber.pushed.map(String)).toEqual([
    "message,changes,first",
    "message,changes,deleted",
  ]);
});

it("does not let a repeated read see a later write", async () => {
  using client = open(nodesOf("token")[0]);
  const held = vi.spyOn(ShardResponses.prototype, "hold");
  const settle = vi.spyOn(ShardResponses.prototype, "settle").mockReturnValue();
  vi.spyOn(TurnBudget.prototype, "isSpent", "get").mockReturnValue(false);
  const replies = client.pipeline([
    ["DEL", "token"],
    ["GET", "token"],
    ["SET", "token", "later"],
  ]);
  await eventually(() => expect(held).toHaveBeenCalledTimes(2));
  // Simulate a new epoch for the shard.
  (held.mock.contexts[0] as ShardResponses).demote();
  settle.mockRestore();
  expect(await replies).toEqual([expect.stringMatching(/^-INDETERMINATE/), null, "OK"]);
});

it("invalidates a cached field although the client has read the changed key since", async () => {
  using reader = open(nodesOf("fields")[0]);
  using writer = open(nodesOf("fields")[0]);
  await writer.call("HSET", "fields", "a", 1, "b", 1);
  await reader.pipeline([
    ["HELLO", 3],
    ["CLIENT", "TRACKING", "ON"],
    ["HGET", "fields", "a"],
  ]);
  // The feed pauses after an event, so the second read comes before the next one.
  await writer.call("SET", "{fields}other", 1);
  await writer.call("HSET", "fields", "a", 2);
  await reader.call("HGET", "fields", "b");
  await eventually(() => expect(reader.pushed).toContainEqual(["invalidate", ["fields"]]));
});

it("reports an expired key to BCAST clients on any node that have not read it", async () => {
  for (const node of nodesOf("brief")) {
    using writer = open(node);
    using client = open(node);
    await client.pipeline([
      ["HELLO", 3],
      ["CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "brief"],
    ]);
    await writer.call("SET", "brief", 1, "PX", 50);
    const message = ["invalidate", ["brief"]];
    await eventually(() =>
      expect(client.pushed.filter((one) => String(one).endsWith("brief"))).toEqual([
        message,
        message,
      ]),
    );
  }
});

it("renames across slots, and keeps the source until the destination is replicated", async () => {
  using client = open(nodes[0] as RedisNode);
  using observer = open(nodes[1] as RedisNode);
  await client.pipeline([
    ["HSET", "from", "a", 1],
    ["EXPIRE", "from", 1000],
  ]);
  await observer.call("SUBSCRIBE", "__keyspace@0__:to");
  const held = vi.spyOn(ShardResponses.prototype, "hold");
  const settle = vi.spyOn(ShardResponses.prototype, "settle").mockReturnValue();
  const steps = vi.spyOn(CommandDispatcher.prototype, "step");
  const replies = client.pipeline([
    ["RENAME", "from", "to"],
    ["EXISTS", "from"],
    ["HGET", "to", "a"],
    ["TTL", "to"],
  ]);
  await eventually(() => expect(held).toHaveBeenCalled());
  expect(steps.mock.calls.findLast(([, , { isRead }]) => !isRead)?.[2].work).toMatchObject({
    event: "rename_to",
  });
  settle.mockRestore();
  expect(await replies).toEqual(["OK", 0, "1", expect.closeTo(1000, -2)]);
  await eventually(() =>
    expect(observer.pushed.map(String)).toEqual(["message,__keyspace@0__:to,rename_to"]),
  );
  const more = [
    ["COPY", "to", "from"],
    ["COPY", "to", "from"],
    ["RENAMENX", "to", "from"],
    ["RENAME", "absent", "to"],
  ];
  expect(await client.pipeline(more)).toEqual([1, 0, 0, "-ERR no such key"]);
});

it("counts each write once while its key is renamed, on every path", async () => {
  await cache.admin.setNamespace("default", { keyspace_events: "none" });
  using job = open(nodes[0] as RedisNode);
  const clients = nodes.map(open);
  const writers = clients.flatMap((client) => [
    () => client.call("INCR", "views"),
    () => client.transaction([["INCR", "views"]]),
    () => client.call("EVAL", "return redis.call('INCR', KEYS[1])", 1, "views"),
    () => cache.namespace("default").increment("views", 1),
  ]);
  let [views, counted] = [0, 0];
  for (const write of writers) {
    let isDone = false;
    await job.call("SET", "views", 0);
    const renamed = job.call("RENAME", "views", "taken").finally(() => {
      isDone = true;
    });
    for (; !isDone; views++) await write();
    expect(await renamed).toBe("OK");
    for (const key of ["views", "taken"]) counted += Number(await job.call("GET", key));
  }
  expect(counted).toBe(views);
  for (const client of clients) client[Symbol.dispose]();
  await cache.admin.setNamespace("default", { keyspace_events: "KA" });
});

it("emits events only for local keys on the cluster port with redis_events=node", async () => {
  await cache.admin.setCluster({ redis_events: "node" });
  for (const { running } of nodes)
    await eventually(() => expect(running.node.state.settings.redisEvents).toBe("node"));
  const [primary, other] = nodesOf("own");
  const subscribers = [primary.cluster, other.cluster, other.proxy].map(
    (port) => new PlainClient(dial(port, "127.0.0.1")),
  );
  for (const one of subscribers)
    await one.pipeline([
      ["CLUSTER", "SLOTS"],
      ["SUBSCRIBE", "__keyspace@0__:own"],
    ]);
  using client = open(other);
  await client.call("SET", "own", 1);
  await eventually(() => expect(subscribers.map(({ pushed }) => pushed.length)).toEqual([1, 0, 1]));
  for (const one of subscribers) one[Symbol.dispose]();
});

it("shows local and forwarded commands to MONITOR, without credentials", async () => {
  for (const node of nodes) {
    using monitor = open(node);
    using client = open(node);
    expect(await monitor.call("MONITOR")).toBe("OK");
    await client.pipeline([
      ["SET", "shown", 'a"\r\né'],
      ["AUTH", "user", "secret"],
    ]);
    await eventually(() => expect(monitor.pushed).toHaveLength(2));
    expect(
      monitor.pushed.map((line) => String(line).replace(/^[\d.]+ \[0 127[\d.:]+\] /, "")),
    ).toEqual([String.raw`"SET" "shown" "a\"\r\n\xc3\xa9"`, '"AUTH" "(redacted)" "(redacted)"']);
  }
});

it("confirms writes to WAITAOF only where acknowledgements follow a sync", async () => {
  await cache.admin.createNamespace("synced", {
    redis_db: "4",
    durable: "true",
    eviction: "none",
    write_concern: "insync",
  });
  await cache.admin.setCluster({ journal: "synced" });
  using client = open(nodes[0] as RedisNode);
  expect(await client.call("WAITAOF", 1, 0, 0)).toMatch(/^-ERR WAITAOF cannot be used/);
  await client.call("SELECT", 4);
  await eventually(async () => expect(await client.call("SET", "job", 1)).toBe("OK"));
  expect(await client.call("WAITAOF", 1, 1, 0)).toEqual([1, 1]);
});

it("accepts removals and shorter TTLs with fewer replicas than min_in_sync", async () => {
  await cache.admin.setCluster({ copies: "3" });
  const config = { redis_db: "3", min_in_sync: "3" };
  await cache.admin.waitEffective("few", (await cache.admin.createNamespace("few", config)).index);
  for (const node of nodes) {
    using client = open(node);
    await eventually(() => expect(node.running.node.state.namespaces.has("few")).toBe(true));
    const key = `on:${node.proxy}`;
    await client.pipeline([
      ["SELECT", 3],
      ["SADD", key, "a", "b"],
    ]);
    expect(await client.call("SREM", key, "a")).toBe(1);
    expect(await client.call("SREM", key, "a")).toBe(0);
    expect(await client.call("EXPIRE", key, 100)).toBe(1);
    expect(await client.call("DEL", key)).toMatch(/not enough in-sync replicas/);
  }
});
