// Connections that receive data without sending requests: they get only what their user may read,
// and nothing once that user has lost its access, whichever way it was lost.
import { once } from "node:events";
import { afterAll, afterEach, beforeAll, expect, it, vi } from "vitest";
import { RedisListener } from "../../src/api/resp/listener.js";
import * as services from "../../src/gen/services.js";
import { connect } from "../../src/sdk/index.js";
import { eventually, until } from "../eventually.js";
import type { PlainClient, Request } from "../redis/plain-client.js";
import { clientAs } from "./secure-node.js";
import { databases, grantOf, type SharedCluster, startSharedCluster } from "./shared-cluster.js";

let cluster: SharedCluster;

beforeAll(async () => {
  cluster = await startSharedCluster();
  using root = await cluster.redis(cluster.root);
  await root.call("CONFIG", "SET", "notify-keyspace-events", "E$");
  await cluster.untilApplied();
});
afterEach(() => vi.restoreAllMocks());
afterAll(() => cluster?.[Symbol.asyncDispose]());

type Listener = { received(): string; hasEnded(): boolean };

/** The commands that subscribe a Redis client to the key or channel `name`, or to all. */
const subscriptions = (name: string): Record<string, Request[]> => ({
  SUBSCRIBE: [["SUBSCRIBE", name]],
  PSUBSCRIBE: [["PSUBSCRIBE", "*"]],
  SSUBSCRIBE: [["SSUBSCRIBE", name]],
  "keyspace events": [["PSUBSCRIBE", "__keyevent@*"]],
  TRACKING: [
    ["HELLO", 3],
    ["CLIENT", "TRACKING", "ON"],
    ["GET", name],
  ],
  "TRACKING BCAST": [
    ["HELLO", 3],
    ["CLIENT", "TRACKING", "ON", "BCAST"],
  ],
});

const listenerOf = (client: PlainClient): Listener => ({
  received: () => JSON.stringify(client.pushed),
  hasEnded: () => client.isClosed,
});

/** Every kind of subscriber to `name` in the database of `shop`, on both nodes. */
async function subscribers(token: string, name: string): Promise<Map<string, Listener>> {
  const all = new Map<string, Listener>();
  for (const port of ["proxy", "second"] as const) {
    for (const [kind, requests] of Object.entries(subscriptions(name))) {
      const client = await cluster.redis(token, databases.shop, port);
      await client.pipeline(requests);
      all.set(`${kind} at ${port}`, listenerOf(client));
    }
    const [source, target] = [
      await cluster.redis(token, 0, port),
      await cluster.redis(token, 0, port),
    ];
    const [id] = await target.pipeline([
      ["CLIENT", "ID"],
      ["SUBSCRIBE", "__redis__:invalidate"],
    ]);
    await source.call("CLIENT", "TRACKING", "ON", "BCAST", "REDIRECT", `${id}`);
    all.set(`REDIRECT at ${port}`, listenerOf(target));
  }
  const path = `/db/${databases.shop}/subscribe/${name}`;
  const events = await cluster.http(token, path, new Uint8Array(0), {
    accept: "text/event-stream",
  });
  let text = "";
  events.on("data", (part) => {
    text += part;
  });
  const received = () => text.replace(`subscribe,${name}`, "");
  return all.set("HTTP", { received, hasEnded: () => events.closed });
}

/** Blocked commands, and the streams of workers and importers. */
async function waiters(token: string, name: string): Promise<Map<string, Listener>> {
  const all = new Map<string, Listener>();
  for (const port of ["proxy", "second"] as const) {
    for (const request of [
      ["XREAD", "BLOCK", 0, "STREAMS", `${name}-stream`, "0"],
      ["BLPOP", `${name}-list`, 0],
    ]) {
      const client = await cluster.redis(token, databases.shop, port);
      const id = await client.call("CLIENT", "ID");
      let reply = "";
      void client.call(...request).then((response) => {
        reply = JSON.stringify(response);
      });
      using root = await cluster.redis(cluster.root, 0, port);
      await eventually(async () =>
        expect(await root.call("CLIENT", "LIST", "ID", `${id}`)).toContain("flags=b"),
      );
      all.set(`${request[0]} at ${port}`, {
        received: () => reply,
        hasEnded: () => /^"-NO(?:PERM|AUTH)/.test(reply),
      });
    }
  }
  const { node, authority } = cluster.first;
  const { work, import: importing } = services.originServiceDefinition;
  for (const [method, opening] of [
    [work, { worker: { loadsFor: ["shop"], jobs: [{ kind: "origin", name: "shop" }] } }],
    [importing, { namespace: "shop" }],
  ] as const) {
    const client = clientAs(node.address, authority.ca, { token });
    const call = client.makeBidiStreamRequest(
      method.path,
      (bytes: Buffer) => bytes,
      (bytes) => bytes,
    );
    let hasEnded = false;
    call.on("error", () => {
      hasEnded = true;
      client.close();
    });
    call.write(method.requestSerialize(opening as never));
    await new Promise((resolve) => call.once("data", resolve));
    all.set(method.path, { received: () => "", hasEnded: () => hasEnded });
  }
  return all;
}

/** Triggers every kind of message about `name`, each of which contains `mark`. */
async function triggerEvents(database: number, name: string, mark: string): Promise<void> {
  using writer = await cluster.redis(cluster.root, database);
  await writer.pipeline([
    ["PUBLISH", name, mark],
    ["SPUBLISH", name, mark],
    ["EVAL", "redis.call('PUBLISH', ARGV[1], ARGV[2])", 0, name, mark],
    ["MULTI"],
    ["PUBLISH", name, mark],
    ["SELECT", databases.shop],
    ["EXEC"],
    ["SELECT", database],
    ["SET", mark, 1],
    ["SET", name, 1],
    ["XADD", `${name}-stream`, "*", mark, 1],
    ["RPUSH", `${name}-list`, mark],
  ]);
}

const kindsWhere = (all: Map<string, Listener>, predicate: (one: Listener) => boolean): string[] =>
  [...all].filter(([, one]) => predicate(one)).map(([kind]) => kind);

it("delivers messages only from databases that the user may read", async () => {
  const all = await subscribers(await cluster.createUser("report", ["reader shop"]), "orders");
  const rootSubscribers = await subscribers(cluster.root, "orders");
  await triggerEvents(databases.pay, "orders", "of-pay");
  // The default mode of tracking concerns only the key that was read.
  const unnotified = () => kindsWhere(rootSubscribers, (one) => !one.received().includes("of-pay"));
  await eventually(() => expect(unnotified()).toEqual(["TRACKING at proxy", "TRACKING at second"]));
  await triggerEvents(databases.shop, "orders", "of-shop");
  await eventually(() =>
    expect(kindsWhere(all, (one) => !/orders|of-shop/.test(one.received()))).toEqual([]),
  );
  expect(kindsWhere(all, (one) => one.received().includes("of-pay"))).toEqual([]);
});

it("keeps tracking a key when another team's database is flushed", async () => {
  using reader = await cluster.redis(
    await cluster.createUser("tracker", ["reader shop"]),
    databases.shop,
  );
  using rootClient = await cluster.redis(cluster.root);
  for (const client of [reader, rootClient])
    await client.pipeline(subscriptions("price")["TRACKING"] ?? []);
  using writer = await cluster.redis(cluster.root, databases.pay);
  await writer.call("FLUSHDB");
  await eventually(() => expect(rootClient.pushed).toContainEqual(["invalidate", null]));
  await writer.pipeline([
    ["SELECT", databases.shop],
    ["SET", "price", 2],
  ]);
  await eventually(() => expect(reader.pushed).toEqual([["invalidate", ["price"]]]));
});

it("does not let a reader publish from a read-only script", async () => {
  using reader = await cluster.redis(
    await cluster.createUser("scripter", ["reader shop"]),
    databases.shop,
  );
  using subscriber = await cluster.redis(cluster.root);
  await subscriber.call("SUBSCRIBE", "news");
  const script = "return redis.call('PUBLISH', 'news', ARGV[1])";
  expect(await reader.call("EVAL_RO", script, 0, "forged")).toMatch(/^-NOPERM/);
  await (await cluster.redis(cluster.root)).call("EVAL_RO", script, 0, "real");
  await eventually(() => expect(subscriber.pushed).toEqual([["message", "news", "real"]]));
});

it("makes a client drop its cache when only one of its two connections has changed its user", async () => {
  const [before, after] = [
    await cluster.createUser("blue", ["reader shop"]),
    await cluster.createUser("green", ["reader shop"]),
  ];
  using source = await cluster.redis(before, databases.shop);
  using target = await cluster.redis(before);
  const [id] = await target.pipeline([
    ["CLIENT", "ID"],
    ["SUBSCRIBE", "__redis__:invalidate"],
  ]);
  await source.pipeline([
    ["CLIENT", "TRACKING", "ON", "REDIRECT", `${id}`],
    ["AUTH", after],
    ["GET", "rotated"],
  ]);
  await (await cluster.redis(cluster.root, databases.shop)).call("SET", "rotated", 1);
  const flush = ["message", "__redis__:invalidate", null];
  await eventually(() => expect(target.pushed).toEqual([flush, flush]));
});

it("denies a waiting load a value written after its user was deleted", async () => {
  const { node, authority, admin } = cluster.first;
  const token = await cluster.createUser("waiter", ["writer shop"]);
  await using client = await connect({
    endpoints: [node.address],
    tls: { ca: authority.ca },
    token,
  });
  let fill: ((value: Uint8Array) => void) | undefined;
  const loaded = admin.namespace("shop").getOrLoad(
    "awaited",
    () =>
      new Promise((resolve) => {
        fill = resolve;
      }),
  );
  await until("a load", () => fill !== undefined);
  const waiting = client
    .namespace("shop")
    .getOrLoad("awaited", () => Buffer.from("own"))
    .catch((error) => error.code);
  // Requests of one client on one key arrive in order.
  await client.namespace("shop").get("awaited");
  await cluster.admin.users.delete("waiter");
  await cluster.untilApplied();
  fill?.(Buffer.from("secret"));
  await loaded;
  expect(await waiting).toBe("UNAUTHENTICATED");
});

const hourMs = 3_600_000;
const revocations: Record<string, (user: string) => unknown> = {
  revoked: (user) => cluster.admin.users.revoke(user, { tokens: "all" }),
  deleted: (user) => cluster.admin.users.delete(user),
  ungranted: (user) => cluster.admin.users.ungrant(user, [grantOf("writer shop")]),
  expired: () => {
    const now = Date.now;
    vi.spyOn(Date, "now").mockImplementation(() => now() + 2 * hourMs);
  },
};

it.each(Object.keys(revocations))("ends every subscription of a user who is %s", async (name) => {
  const token = await cluster.createUser(name, ["writer shop"], Date.now() + hourMs);
  const all = new Map([...(await subscribers(token, name)), ...(await waiters(token, name))]);
  await revocations[name]?.(name);
  await eventually(() => expect(kindsWhere(all, (one) => !one.hasEnded())).toEqual([]));
  await triggerEvents(databases.shop, name, "later");
  expect(kindsWhere(all, (one) => one.received().includes("later"))).toEqual([]);
  using root = await cluster.redis(cluster.root, databases.shop);
  expect(await root.call("LRANGE", `${name}-list`, 0, -1)).toEqual(["later"]);
});

it("keeps delivering from other databases when a user loses one role", async () => {
  const all = await subscribers(
    await cluster.createUser("moved", ["reader shop", "reader pay"]),
    "moved",
  );
  await cluster.admin.users.ungrant("moved", [grantOf("reader shop")]);
  await cluster.untilApplied();
  await triggerEvents(databases.shop, "moved", "hidden");
  await triggerEvents(databases.pay, "moved", "shown");
  const unnotified = () => kindsWhere(all, (one) => !one.received().includes("shown"));
  await eventually(() => expect(unnotified()).toEqual(["TRACKING at proxy", "TRACKING at second"]));
  expect(kindsWhere(all, (one) => one.received().includes("hidden"))).toEqual([]);
  // The client will get no more invalidations, so it must drop its cache.
  expect(all.get("TRACKING at second")?.received()).toBe('[["invalidate",null]]');
});

it("fails an import stream when the node is at its client limit", async () => {
  vi.spyOn(RedisListener.prototype, "open").mockReturnValue("ERR max number of clients reached");
  const { node, authority } = cluster.first;
  const { path, requestSerialize } = services.originServiceDefinition.import;
  const client = clientAs(node.address, authority.ca, { token: cluster.root });
  const call = client.makeBidiStreamRequest(path, requestSerialize, (bytes) => bytes).resume();
  call.write({ namespace: "shop" } as never);
  const [error] = await once(call, "error");
  client.close();
  expect(error.message).toContain("max number of clients reached");
});
