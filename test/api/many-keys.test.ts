// Requests with many keys take the fast path, on the keys' primary and through another node. Their
// results must be those of single requests on the general path.
import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { Client, credentials } from "@grpc/grpc-js";
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import { CommandDispatcher } from "../../src/api/resp/command-dispatch.js";
import { Random } from "../../src/base/random.js";
import { ShardDriver } from "../../src/driver/shard/shard-driver.js";
import { cache } from "../../src/gen/messages.js";
import { cacheServiceDefinition as methods } from "../../src/gen/services.js";
import { slotOf } from "../../src/model/slot.js";
import { type CacheClient, connect, text } from "../../src/sdk/index.js";
import { eventually } from "../eventually.js";
import { type RedisNode, startRedisNode } from "../redis/redis-node.js";

type Kind = "get" | "set" | "delete" | "touch" | "increment";
type Fields = Record<string, unknown> & { readonly key: Buffer };
type Operation = { readonly kind: Kind; readonly fields: Fields };
/** Runs operations on distinct keys, and returns each one's response or error. */
type Path = (operations: readonly Operation[]) => Promise<object[]>;

const times = <T>(length: number, one: (at: number) => T): T[] =>
  Array.from({ length }, (_, at) => one(at));

let owner: RedisNode;
let other: RedisNode;
let sdk: CacheClient;
let clients: Record<"owner" | "other", Client>;

beforeAll(async () => {
  owner = await startRedisNode();
  sdk = await connect({ endpoints: [owner.endpoint], timeoutMs: 20_000 });
  await sdk.admin.setCluster({ auto_balance: "off" });
  other = await startRedisNode({ id: "n2", join: owner.endpoint });
  await eventually(() => {
    for (const { inSync } of other.running.node.state.shards) expect(inSync).toHaveLength(2);
  });
  const open = ({ endpoint }: RedisNode) =>
    new Client(endpoint, credentials.createInsecure(), { "grpc.enable_http_proxy": 0 });
  clients = { owner: open(owner), other: open(other) };
});
afterEach(() => void vi.restoreAllMocks());
afterAll(async () => {
  for (const client of Object.values(clients)) client.close();
  for (const one of [sdk, other, owner]) await one[Symbol.asyncDispose]();
});

/** The requests that reach a shard on the general path from now on. */
const generalRequests = () => vi.spyOn(ShardDriver.prototype, "execute").mock.calls;

/** Repeats the work, since a late lease renewal or a slow backup closes the fast path briefly. */
async function withoutCalls<T>(calls: unknown[], work: () => Promise<T>): Promise<T> {
  let result!: T;
  await eventually(async () => {
    calls.length = 0;
    result = await work();
    expect(calls).toHaveLength(0);
  });
  return result;
}

function call(client: Client, name: Kind | "batch", request: object): Promise<object> {
  const { path, requestSerialize, responseDeserialize } = methods[name];
  const decode: (bytes: Buffer) => object = responseDeserialize;
  return new Promise((resolve) => {
    client.makeUnaryRequest(path, requestSerialize, decode, request, (error, response) => {
      const [encoded] = error?.metadata.get("holdfast-error-bin") ?? [];
      resolve(response ?? cache.v1.Error.decode(encoded as Buffer));
    });
  });
}

const resultOf = (result: cache.v1.BatchResult | cache.v1.SessionResult): object =>
  result.get ??
  result.set ??
  result.delete ??
  result.touch ??
  result.increment ??
  result.error ??
  {};

const unary: Path = (operations) =>
  Promise.all(operations.map(({ kind, fields }) => call(clients.owner, kind, fields)));

const batch =
  (node: keyof typeof clients): Path =>
  async (operations) => {
    const items = operations.map(({ kind, fields }) => ({ [kind]: fields }));
    const response = await call(clients[node], "batch", { items });
    return (response as cache.v1.BatchResponse).results.map(resultOf);
  };

const session: Path = async (operations) => {
  const { path, requestSerialize, responseDeserialize } = methods.session;
  const stream = clients.owner.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
  const { shards, slotTable } = owner.running.node.map();
  stream.end({
    operations: operations.map(({ kind, fields }, at) => {
      const epoch = shards[slotTable[slotOf(fields.key)] ?? 0]?.epoch;
      return { tag: at + 1, deadlineMs: 20_000, [kind]: { epoch, ...fields } };
    }),
  });
  const frames: cache.v1.SessionResponse[] = await stream.toArray();
  const results = frames.flatMap((frame) => frame.results);
  return results.sort((a, b) => a.tag - b.tag).map(resultOf);
};

function randomOperation(random: Random, key: string, version: number): Operation {
  const pick = <T>(...all: T[]): T => all[Math.floor(random.float() * all.length)] as T;
  const kind = pick<Kind>("get", "get", "set", "set", "delete", "touch", "increment");
  const write = {
    ...pick({}, { ttlMs: 3_600_000 }, { ttlMs: 7_200_000 }, { noTtl: true }),
    writeConcern: pick(0, 0, 1, 2, 3),
  };
  const conditions = [{ ifAbsent: true }, { ifPresent: true }, { ifVersion: version }];
  const own = {
    get: {},
    delete: {},
    touch: write,
    increment: { ...write, ...pick({}, { delta: -7, initial: 3 }, { delta: 1 - 2 ** 53 }) },
    set: {
      ...write,
      value: Buffer.from(pick("", "5", "-12", "text", "x".repeat(30_000))),
      tags: pick([], ["a"], ["a", "a"], [""]),
      condition: pick<object | null>(null, null, ...conditions, { sourceVersion: pick(0, 1, 2) }),
    },
  }[kind];
  return { kind, fields: { key: Buffer.from(key), ...own } };
}

/** The fields that do not depend on the time, or on the position in the log. */
function comparable(response: object) {
  const { code, status, existed, value, version, ttlMs } = response as Record<string, unknown>;
  const hours = typeof ttlMs === "number" ? Math.round(ttlMs / 3_600_000) : undefined;
  return { code, status, existed, value: `${value}`, hasVersion: Boolean(version), hours };
}

describe("native requests", () => {
  /** Some rounds are sent twice, as retries. */
  async function history(name: string, path: Path): Promise<object[]> {
    const random = new Random(1);
    const versions = times(20, () => 1);
    const seen: object[] = [];
    for (let round = 0; round < 25; round++) {
      const operations = versions.map((version, at) => {
        const { kind, fields } = randomOperation(random, `${name}:${at}`, version);
        const identity = { clientId: name, requestSeq: 1 + 20 * round + at };
        return { kind, fields: { namespace: "default", ...identity, ...fields } };
      });
      const responses = await path(operations);
      for (const [at, one] of responses.entries())
        versions[at] = (one as { version?: number }).version || (versions[at] as number);
      seen.push(responses.map(comparable));
      if (round % 5 === 0) seen.push((await path(operations)).map(comparable));
    }
    return seen;
  }

  it("have the same results in a batch, in a forwarded batch and on a stream", async () => {
    const general = generalRequests();
    const expected = await history("unary", unary);
    const all = general.splice(0).length;
    const paths = { batch: batch("owner"), forwarded: batch("other"), session };
    for (const [name, path] of Object.entries(paths)) {
      expect(await history(name, path), name).toEqual(expected);
      // Retries and errors remain.
      expect(general.splice(0).length, name).toBeLessThan(all / 2);
    }
  });

  it("return all fields of a read in a batch", async () => {
    const keys = ["small", "large", "larger", "missing"];
    const items = sdk.namespace("default", { codec: text });
    for (const [at, key] of keys.slice(0, 3).entries()) await items.set(key, key.repeat(9000 * at));
    const reads = keys.map((key): Operation => {
      return { kind: "get", fields: { namespace: "default", key: Buffer.from(key) } };
    });
    const timeless = (all: object[]) => all.map((one) => ({ ...one, ageMs: 0, loadStamp: 0 }));
    const batched = await withoutCalls(generalRequests(), () => batch("owner")(reads));
    expect(timeless(batched)).toEqual(timeless(await unary(reads)));
  });

  it("invalidate keys without a general request for each", async () => {
    const items = sdk.namespace("default", { codec: text });
    const keys = times(600, (at) => `doomed:${at}`);
    await items.setMany(keys.slice(100).map((key) => [key, "value"] as const));
    await withoutCalls(generalRequests(), () => items.invalidateKeys(keys));
    expect((await items.getMany(keys)).filter(Boolean)).toEqual([]);
  });
});

describe.each(["its keys' primary", "another node"])("a long MGET on %s", (where) => {
  const open = () => (where === "another node" ? other : owner).client();
  const keys = times(3000, (at) => (at % 50 === 0 ? `{shared}${at % 400}` : `long:${at}`));
  const storedAt = (key: string) => (key.endsWith("7") ? null : `value of ${key}`);

  beforeAll(async () => {
    const stored = keys.flatMap((key) => (storedAt(key) === null ? [] : [key, `value of ${key}`]));
    await owner.client().mset(stored);
  });

  it("needs no step", async () => {
    const steps = vi.spyOn(CommandDispatcher.prototype, "step");
    const redis = open();
    expect(await withoutCalls(steps.mock.calls, () => redis.mget(keys))).toEqual(
      keys.map(storedAt),
    );
  });

  it("leaves a slot to the general path if one of its keys needs that", async () => {
    const redis = open();
    const large = "x".repeat(100_000);
    await redis.hset("{shared}hash", "field", "value");
    await redis.set("large value", large);
    const replies = await redis.mget([...keys, "{shared}hash", "", "large value"]);
    expect(replies).toEqual([...keys.map(storedAt), null, null, large]);
  });

  it("sees the earlier writes of its pipeline, and no later one", async () => {
    const changed = times(40, (at) => `changed:${at}`);
    const pipeline = open().pipeline();
    // On another node, the MSET's parts wait for those of the DEL.
    pipeline.del(changed).mset(changed.flatMap((key) => [key, "before"]));
    pipeline.mget([...changed.slice(0, 20), ...keys, ...changed.slice(20)]);
    for (const key of changed) pipeline.set(key, "after");
    pipeline.mget([...changed, ...keys]);
    const replies = ((await pipeline.exec()) ?? []).map(([, reply]) => reply);
    const before = times(20, () => "before");
    expect(replies[2]).toEqual([...before, ...keys.map(storedAt), ...before]);
    expect(replies.at(-1)).toEqual([...changed.map(() => "after"), ...keys.map(storedAt)]);
  });
});

describe.each(["its keys' primary", "another node"])("a command on many slots on %s", (where) => {
  const open = () => (where === "another node" ? other : owner).client();
  const keysOf = (name: string, count: number) => times(count, (at) => `${name} ${where}:${at}`);
  const pairsOf = (keys: string[], value?: string) => keys.flatMap((key) => [key, value ?? key]);

  it("needs no step if each slot has one key to write", async () => {
    const steps = vi.spyOn(CommandDispatcher.prototype, "step").mock.calls;
    const bySlot = new Map(keysOf("spread", 1500).map((key) => [slotOf(Buffer.from(key)), key]));
    const keys = [...bySlot.values()];
    const redis = open();
    expect(await withoutCalls(steps, () => redis.mset(pairsOf(keys)))).toBe("OK");
    const listed = [...keys, ...keys.slice(0, 12), ...keysOf("missing", 20)];
    expect(await withoutCalls(steps, () => redis.exists(listed))).toBe(keys.length + 12);
    expect(await withoutCalls(steps, () => redis.touch(listed))).toBe(keys.length + 12);
    expect(await redis.mget(keys)).toEqual(keys);
  });

  it("matches a model in random pipelines", async () => {
    const random = new Random(1);
    const pool = [...keysOf("model", 700), ...times(6, (at) => `{${where}}${at}`)];
    const model = new Map<string, string>();
    const pipeline = open().pipeline();
    const expected = times(150, (round) => {
      const keys = times(random.pick([2, 10, 100, 600]), () => random.pick(pool));
      const name = random.pick(["mset", "mset", "exists", "touch", "del", "mget"]);
      const pairs = keys.map((key, at) => [key, at === 7 ? "x".repeat(20_000) : `${round} ${at}`]);
      pipeline.call(name, name === "mset" ? pairs.flat() : keys);
      if (name === "mget") return keys.map((key) => model.get(key) ?? null);
      if (name === "del") return keys.filter((key) => model.delete(key)).length;
      if (name !== "mset") return keys.filter((key) => model.has(key)).length;
      for (const [key = "", value = ""] of pairs) model.set(key, value);
      return "OK";
    });
    expect(((await pipeline.exec()) ?? []).map(([, reply]) => reply)).toEqual(expected);
  });
});

it("repeats no part of an MSET whose response was lost", async () => {
  const keys = times(20, (at) => `unanswered:${at}`);
  const [redis, direct] = [other.client(), owner.client()];
  const { calls } = other.running.node;
  const send = calls.call.bind(calls);
  await eventually(async () => {
    const spy = vi.spyOn(calls, "call").mockImplementation((request, done) => {
      if (request.method !== "runs") return send(request, done);
      spy.mockRestore();
      const overwrite = () => direct.mset(keys.flatMap((key) => [key, "later"]));
      return send(request, () => void overwrite().then(() => request.onResend?.("lost")));
    });
    expect(await redis.mset(keys.flatMap((key) => [key, "earlier"]))).toBe("OK");
    spy.mockRestore();
    expect(await direct.mget(keys)).toEqual(keys.map(() => "later"));
  });
});

it.each([
  [60_000, false],
  [2_000_000, true],
])("a first call that announces %i bytes enlarges the window: %s", async (bytes, isEnlarged) => {
  const connection = connectHttp2(`http://${owner.endpoint}`);
  const headers = { ":method": "POST", "content-type": "application/grpc", te: "trailers" };
  const start = Buffer.alloc(100);
  start.writeUInt32BE(bytes, 1);
  const unfinished = connection.request({ ":path": methods.set.path, ...headers });
  await new Promise((resolve) => unfinished.on("error", () => undefined).write(start, resolve));
  // A later call is answered after the node has seen the first one's beginning.
  const later = connection.request({ ":path": methods.get.path, ...headers }).end(Buffer.alloc(5));
  await once(later.resume(), "close");
  await eventually(() => {
    expect((connection.remoteSettings.initialWindowSize ?? 0) > bytes + 65_535).toBe(isEnlarged);
    expect((connection.state.remoteWindowSize ?? 0) > bytes + 65_535).toBe(isEnlarged);
  });
  connection.destroy();
});
