// Only a change that the user asked for reaches an origin or removes an only copy. This crosses
// every operation with every kind of namespace and item state, on two nodes.

import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { Random } from "../../src/base/random.js";
import { connect as connectHttp } from "../../src/sdk/fetch.js";
import { type CacheClient, connect, text } from "../../src/sdk/index.js";
import { reloadableClient } from "../../src/sdk/reloadable-client.js";
import { clusterOf, Importer, listImports } from "../../src/workers/importer/index.js";
import { cachectl } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { type RedisNode, startRedisNode } from "../redis/redis-node.js";
import { hasRedis7, RedisProcess } from "../support/redis-server.js";
import { postgresBinDir } from "../workers/origin/own-postgres.js";
import { clientOperations, undecodable } from "./client-operations.js";
import { commandOperations } from "./command-operations.js";
import { Matrix, type Subject, statesOf } from "./matrix.js";
import { type Clients, itemBytesMax, loaded, type Operation, oversized } from "./operation.js";
import { memoryOrigin, type Origin, postgresOrigin } from "./origins.js";

type Settings = Readonly<Record<string, string>>;

const loads = { origin: "read_through" };
const linked = { link: "writes", ttl_max: "1d" };
const withOrigin: Record<string, Settings> = {
  read_through: loads,
  write_through: { ...loads, write_policy: "write_through" },
  write_only_linked: { write_policy: "write_through", ttl_negative: "0", ...linked },
  write_behind: { ...loads, write_policy: "write_behind" },
  write_behind_unevictable: { ...loads, write_policy: "write_behind", eviction: "none" },
};
const withoutOrigin: Record<string, Settings> = {
  plain: {},
  unevictable: { eviction: "none", write_concern: "insync", min_in_sync: "2" },
  volatile: { eviction: "volatile-lru" },
  queue: { eviction: "none", durable: "true", one_slot: "true" },
};
const all = [...clientOperations, ...commandOperations];

const nodes: RedisNode[] = [];
const subjects = new Map<string, Subject>();
let cache: CacheClient;
let memory: Origin;
let reference: Clients;

async function createSubject(namespace: string, settings: Settings, origin?: Origin) {
  const [db, node] = [subjects.size + 1, nodes[0] as RedisNode];
  const sizes = { max_bytes: "8mb", max_item_bytes: itemBytesMax };
  await cache.admin.createNamespace(namespace, { redis_db: db, ...sizes, ...settings });
  await eventually(() => expect(cache.map.rules.has(namespace)).toBe(true));
  const items = cache.namespace(namespace, { codec: text });
  const http = connectHttp({ endpoints: [node.url], timeoutMs: 60_000 });
  const clients = {
    namespace,
    endpoint: node.endpoint,
    cache,
    items,
    http,
    redis: node.client({ db }),
  };
  const drain = () =>
    eventually(
      async () =>
        expect((await cache.admin.namespaceStats({ name: namespace })).stats).toMatchObject([
          { unflushed: 0 },
        ]),
      50,
    );
  const policy = settings["write_policy"];
  const subject = {
    clients,
    policy,
    drain,
    isEvictable: namespace === "plain",
    ...(origin && { origin }),
  };
  subjects.set(namespace, subject);
  return subject;
}

/** Waits for the worker, and for every shard's first flush, which increments need. */
async function warmUp({ clients: { items, namespace }, origin, policy, drain }: Subject) {
  if (policy === undefined) return;
  const write = (key: string) =>
    policy === "write_behind" ? items.increment(key) : items.set(key, "1");
  await Promise.all(
    Array.from({ length: 50 }, (_, at) => eventually<unknown>(() => write(`warm-${at}`))),
  );
  await drain();
  await origin?.takeAudit(namespace);
}

const subjectOf = (name: string) => subjects.get(name) as Subject;

beforeAll(async () => {
  // Loaders warn about the values that they cannot store.
  vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
  const first = await startRedisNode();
  nodes.push(first, await startRedisNode({ id: "n2", join: first.endpoint }));
  cache = await connect({ endpoints: [first.endpoint], timeoutMs: 60_000 });
  await eventually(() => {
    expect(cache.map.shards.every(({ inSync }) => inSync.length === 2)).toBe(true);
    expect(nodes.map(({ running }) => running.node.servingShards().length)).toEqual([4, 4]);
  });
  memory = memoryOrigin(cache, Object.keys(withOrigin));
  reference = (await createSubject("reference", { max_item_bytes: "1mb" })).clients;
  for (const [name, settings] of Object.entries(withOrigin))
    await createSubject(name, settings, memory);
  for (const [name, settings] of Object.entries(withoutOrigin)) await createSubject(name, settings);
  await Promise.all([...subjects.values()].map(warmUp));
});

afterAll(async () => {
  vi.restoreAllMocks();
  await memory?.[Symbol.asyncDispose]();
  await cache?.close();
  await Promise.all(nodes.map((node) => node[Symbol.asyncDispose]()));
});

/** Runs each operation once in each state. */
async function cross(subject: Subject, operations: readonly Operation[]): Promise<string[]> {
  const matrix = new Matrix(subject, reference);
  const create = () => Promise.all(statesOf(subject).map((state) => matrix.create(state)));
  const release = subject.policy === "write_behind" ? subject.origin?.holdWrites() : undefined;
  for (const one of operations.filter(({ isWide }) => isWide))
    await matrix.run(one, await create());
  const queue = operations.filter(({ isWide }) => !isWide).values();
  const work = async (): Promise<void> => {
    for (const one of queue)
      await Promise.all((await create()).map((item) => matrix.run(one, [item])));
  };
  await Promise.all(Array.from({ length: 8 }, work));
  release?.();
  return matrix.violations();
}

/** Runs short random sequences, with a flush, and a change of policy during a backlog. */
async function runSequences(subject: Subject, count: number): Promise<string[]> {
  const { policy = "", clients } = subject;
  const otherPolicy = policy === "write_behind" ? "write_through" : "write_behind";
  const setPolicy = async (writePolicy: string): Promise<void> => {
    await cache.admin.setNamespace(clients.namespace, { write_policy: writePolicy });
    const records = () =>
      nodes.map(({ running }) => running.node.state.namespaces.get(clients.namespace));
    await eventually(() =>
      expect(records()).toMatchObject(nodes.map(() => ({ config: { writePolicy } }))),
    );
  };
  const [matrix, random] = [new Matrix(subject, reference), new Random(1)];
  const keyed = clientOperations.filter(({ isWide }) => !isWide);
  const items = await Promise.all(
    Array.from({ length: count }, () => matrix.create(random.pick(statesOf(subject)))),
  );
  for (let step = 0; step < 8; step++) {
    await Promise.all(items.map((item) => matrix.run(random.pick(keyed), [item])));
    if (step === 1) await subject.drain();
    if (step === 3 || step === 5) await setPolicy(step === 3 ? otherPolicy : policy);
  }
  return matrix.violations();
}

describe("data changes only on request", () => {
  it.each(Object.keys({ ...withOrigin, ...withoutOrigin }))("in a %s namespace", async (name) => {
    expect(await cross(subjectOf(name), all)).toEqual([]);
  });

  // An operation that always fails, because of a wrong argument for example, would prove nothing.
  it("in operations that succeed in at least one of those", () => {
    const named = all.filter(({ name }) => !/^redis \w+$/.test(name)).map(({ name }) => name);
    expect(named.filter((one) => !Matrix.succeeded.has(one))).toEqual([]);
  });

  it.each(["write_through", "write_behind"])("after sequences of calls with %s", async (name) => {
    expect(await runSequences(subjectOf(name), 100)).toEqual([]);
  });

  it.skipIf(postgresBinDir() === undefined)("in PostgreSQL (needs PostgreSQL)", async () => {
    const policies = ["write_through", "write_behind"];
    await using origin = await postgresOrigin(
      reference.endpoint,
      policies.map((one) => `pg_${one}`),
    );
    const sample = all.filter(
      ({ name }, at) => /orDelete|stamped|codable|increment/.test(name) || at % 8 === 0,
    );
    for (const policy of policies)
      await createSubject(`pg_${policy}`, { ...loads, write_policy: policy }, origin);
    const check = async (subject: Subject) => {
      await warmUp(subject);
      expect(await cross(subject, sample)).toEqual([]);
    };
    await Promise.all(policies.map((policy) => check(subjectOf(`pg_${policy}`))));
  });

  it.skipIf(!hasRedis7())("during an import (needs redis-server 7 or newer)", async () => {
    await using source = await RedisProcess.start();
    const subject = await createSubject("imported", { max_item_bytes: "1mb" });
    const options = { url: source.url, databases: [0], namespace: "imported" };
    await using _ = await Importer.start(options, { ...clusterOf(cache), isExplicit: true });
    await eventually(async () =>
      expect(await listImports(cache, "imported")).toMatchObject([
        { status: { isComplete: true } },
      ]),
    );
    expect(await cross({ ...subject, source: source.client() }, all)).toEqual([]);
    await reloadableClient(subject.clients.items).store("record", "1", {});
    expect(await source.client().get("record")).toBe("1");
    const cutover = ["import", "switch", "--force", "--allow-eviction"];
    cutover.push("--endpoints", reference.endpoint);
    await eventually(async () => expect(await cachectl(cutover)).toMatchObject({ code: 0 }));
    expect(await cross(subject, clientOperations)).toEqual([]);
  });
});

describe("cleanup", () => {
  it.each([
    ["plain", "none", 2, undefined],
    ["volatile", "1h", 2, undefined],
    ["write_only_linked", "1h", 2, undefined],
    ["volatile", "none", 4, "1000"],
    ["unevictable", "1h", 4, "1000"],
    ["queue", "none", 4, "1000"],
  ])(
    "in a %s namespace with the TTL %s needs %i loads and leaves %s",
    async (name, ttl, count, left) => {
      const { items, http } = subjectOf(name).clients;
      const loader = vi.fn(() => loaded);
      for (const strict of [
        cache.namespace(name, { codec: undecodable }),
        http.namespace(name, { codec: undecodable }),
      ]) {
        await items.set("cleanup", "1000", { ttl });
        expect(await strict.getOrLoad("cleanup", loader)).toBe(loaded);
        expect(await strict.getOrLoad("cleanup", loader)).toBe(loaded);
      }
      expect(loader).toHaveBeenCalledTimes(count);
      await items.set("cleanup", "1000", { ttl });
      const rejected = items.set("cleanup", "5", { orDelete: true, tags: [oversized] });
      await expect(rejected).rejects.toThrow(left ? /was kept/ : /was removed/);
      expect(await items.get("cleanup")).toBe(left);
    },
  );
});

describe.each(["read_through", "write_through", "write_behind"])("with %s", (name) => {
  it.each(["OFF", "ON"])("all reads agree under CLIENT TRACKING %s", async (tracking) => {
    const subject = subjectOf(name);
    const { redis } = subject.clients;
    await redis.client("TRACKING", tracking);
    const reads: Record<string, (value: string | null) => unknown> = {
      "GET KEY": (value) => value,
      "MGET KEY none KEY": (value) => [value, null, value],
      "MGET KEY {KEY}none": (value) => [value, null],
      "EXISTS KEY none KEY": (value) => (value === null ? 0 : 2),
      "STRLEN KEY": (value) => value?.length ?? 0,
      "GETRANGE KEY 1 2": (value) => value?.slice(1, 3) ?? "",
      "TYPE KEY": (value) => (value === null ? "none" : "string"),
    };
    const matrix = new Matrix(subject, reference);
    for (const state of statesOf(subject).filter((one) => one !== "loaded by a client")) {
      for (const [line, replyOf] of Object.entries(reads)) {
        const { key, expected = null } = await matrix.create(state);
        const [command = "", ...args] = line.replaceAll("KEY", key).split(" ");
        const replies = await Promise.all([1, 2].map(() => redis.call(command, ...args)));
        expect(replies, `${line}, ${state}`).toEqual([replyOf(expected), replyOf(expected)]);
      }
    }
    await redis.client("TRACKING", "OFF");
  });
});

it("rejects a write-behind increment of a row that is too large to cache", async () => {
  await memory.insert("write_behind", "large", oversized);
  const { items } = subjectOf("write_behind").clients;
  await expect(items.increment("large")).rejects.toMatchObject({ code: "ITEM_TOO_LARGE" });
});

it("rejects a copy that was read while a write-through delete was in progress", async () => {
  const { items } = subjectOf("write_only_linked").clients;
  await items.set("racing", "old");
  const release = memory.holdWrites();
  const deleting = items.delete("racing");
  const { loadStamp } = await eventually(async () => {
    const found = await items.lookup("racing");
    return found.status === "MISS" ? found : expect.unreachable();
  });
  release();
  await deleting;
  expect(await items.set("racing", "old", { loadStamp })).toMatchObject({ stored: false });
});
