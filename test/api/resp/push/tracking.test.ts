// Client-side caching (CLIENT TRACKING): which invalidations a client receives.
import { connect } from "node:net";
import type { Redis } from "ioredis";
import { afterAll, beforeAll, beforeEach, expect, it, vi } from "vitest";
import { connect as connectSdk } from "../../../../src/sdk/index.js";
import { ImportGate } from "../../../../src/service/import/import-gate.js";
import { ChangeWatch } from "../../../../src/workers/importer/change-watch.js";
import { clusterAsRedis, clusterOf } from "../../../../src/workers/importer/cluster-side.js";
import { eventually } from "../../../eventually.js";
import { type RedisNode, startRedisNode } from "../../../redis/redis-node.js";

let endpoint: RedisNode;
let redis: Redis;
let other: Redis;
let id = "";
/** The invalidated keys redirected to this client, as one string per message. */
const notified: string[] = [];
beforeAll(async () => {
  endpoint = await startRedisNode();
  other = endpoint.client();
  const listener = endpoint.client({ protocol: 2 });
  listener.on("message", (_channel, keys) => notified.push(String(keys)));
  id = String(await listener.client("ID"));
  await listener.subscribe("__redis__:invalidate");
});
afterAll(() => endpoint[Symbol.asyncDispose]());
beforeEach(async () => {
  // Otherwise the last test's client is notified of this, too.
  await redis?.call("CLIENT", "TRACKING", "OFF");
  redis = endpoint.client();
  await other.flushall();
  notified.length = 0;
});

const track = (...options: string[]) =>
  redis.call("CLIENT", "TRACKING", "ON", "REDIRECT", id, ...options);

it("notifies a reader only of changes after its read", async () => {
  await track();
  await redis.mset("{t}a", "1", "{t}b", "1");
  await redis.get("{t}a");
  await redis.incr("{t}b");
  await redis.get("{t}b");
  await other.incr("{t}b");
  await eventually(() => expect(notified).toEqual(["{t}b"]));
  await other.del("{t}a");
  await eventually(() => expect(notified).toEqual(["{t}b", "{t}a"]));
});

it("notifies a reader when a key expires", async () => {
  await track();
  let value: string | null = null;
  while (value === null) {
    await redis.set("k", "v", "PX", 500);
    value = await redis.get("k");
  }
  await eventually(() => expect(notified).toContain("k"));
});

it("notifies BCAST clients immediately, with one message per prefix", async () => {
  await track("BCAST", "PREFIX", "foo", "PREFIX", "bar");
  await other.multi().incr("foo:1{t}").incr("bar:1{t}").incr("foo:2{t}").incr("no{t}").exec();
  await eventually(() => expect(notified).toEqual(["bar:1{t}", "foo:1{t},foo:2{t}"]));
  await track("BCAST", "PREFIX", "baz");
  await other.set("baz", "1");
  await eventually(() => expect(notified.at(-1)).toBe("baz"));
});

it("tracks keys read by a transaction or script until they change", async () => {
  await track();
  await redis.mset("{t}a", "1", "{t}b", "1", "{t}c", "1");
  await redis.multi().get("{t}a").incr("{t}b").exec();
  await redis.eval("return redis.call('get', KEYS[1])", 1, "{t}c");
  // A script without reads tracks nothing, and does not invalidate the client's cache.
  await redis.eval("return redis.call('incr', KEYS[1])", 2, "{t}b", "{t}c");
  await other.mset("{t}b", "2", "{t}c", "2");
  await other.set("{t}a", "2");
  await eventually(() => expect(notified).toEqual(["{t}c", "{t}a"]));
});

it("invalidates a value that a transaction read and then overwrote", async () => {
  await track();
  await redis.multi().get("k").set("k", "v").exec();
  await eventually(() => expect(notified).toEqual(["k"]));
});

it("does not notify a NOLOOP client of its own changes", async () => {
  await track("NOLOOP");
  await redis.mget("{t}a", "{t}own", "{t}z");
  await other.set("{t}a", "1");
  await redis.set("{t}own", "1");
  await redis.multi().incr("{t}own").del("{t}own").exec();
  await other.set("{t}z", "1");
  await eventually(() => expect(notified).toEqual(["{t}a", "{t}z"]));
  await other.set("{t}own", "2");
  await eventually(() => expect(notified).toEqual(["{t}a", "{t}z", "{t}own"]));
});

it("notifies a BCAST NOLOOP client only of others' changes and expiry", async () => {
  await track("NOLOOP", "BCAST");
  await redis.set("{t}own", "1");
  await redis.set("{t}short", "1", "PX", 20);
  await other.set("{t}theirs", "1");
  await eventually(() => expect([...notified].sort()).toEqual(["{t}short", "{t}theirs"]));
});

it("tracks nothing in OPTIN mode unless requested", async () => {
  await track("OPTIN");
  await redis.mset("{t}a", "1", "{t}b", "1");
  await redis.get("{t}a");
  await redis.client("CACHING", "YES");
  await redis.get("{t}b");
  await other.mset("{t}a", "2", "{t}b", "2");
  await eventually(() => expect(notified).toEqual(["{t}b"]));
});

it("sends the invalidation for a client's own write before the reply", async () => {
  const socket = connect(endpoint.proxy, "127.0.0.1");
  let output = "";
  socket.on("data", (data) => {
    output += data.toString("latin1");
  });
  const roundTrip = async (request: string, end: RegExp): Promise<string> => {
    output = "";
    socket.write(request);
    await eventually(() => expect(output).toMatch(end));
    return output;
  };
  await roundTrip("HELLO 3\r\n", /modules\r\n\*0\r\n/);
  await roundTrip("CLIENT TRACKING ON\r\n", /\+OK/);
  const update = "invalidate\r\n*1\r\n$3\r\nown\r\n";
  for (const [change, end] of [
    ["SET own 2", /\+OK/],
    ["DEL own", /:1/],
    ["SADD own a", /:1/],
    ["EVAL \"return redis.call('DEL', KEYS[1])\" 1 own", /:1/],
  ] as const) {
    await roundTrip("GET own\r\nPING\r\n", /PONG/);
    const text = await roundTrip(`${change}\r\nPING last\r\n`, /last/);
    expect(text.slice(text.indexOf("invalidate")).startsWith(update)).toBe(true);
    expect(text.search(end)).toBeGreaterThan(text.indexOf(update));
  }
  socket.destroy();
});

it.each(["true", "false"])("reports writes and deletion with near_allowed=%s", async (allowed) => {
  await using client = await connectSdk({ endpoints: [endpoint.endpoint] });
  const config = { redis_db: "5", near_allowed: allowed, max_bytes: "1mb" };
  const { index } = await client.admin.createNamespace("tracked", config);
  await client.admin.waitEffective("tracked", index, { timeoutMs: 20_000 });
  const writer = endpoint.client({ db: 5 });
  await writer.set("k", "1");
  await redis.select(5);
  await track();
  await redis.get("k");
  await writer.set("k", "2");
  await eventually(() => expect(notified).toEqual(["k"]));
  await redis.get("k");
  await client.admin.deleteNamespace("tracked");
  await eventually(() => expect(notified.length).toBeGreaterThan(1));
});

it("sends an invalidation to a blocked client, and again after its reply", async () => {
  const socket = connect(endpoint.proxy, "127.0.0.1");
  let received = "";
  socket.on("data", (data) => {
    received += data;
  });
  socket.write("HELLO 3\r\nCLIENT TRACKING ON\r\nGET k\r\nBLPOP list 0\r\n");
  await eventually(async () => expect(await other.info()).toContain("blocked_clients:1"));
  await other.set("k", "1");
  await eventually(() => expect(received).toContain("_\r\n>2\r\n$10\r\ninvalidate"));
  await other.rpush("list", "element");
  await eventually(() => expect(received).toMatch(/element\r\n>2\r\n\$10\r\ninvalidate/));
  socket.destroy();
});

it("does not track for a client that disconnects during its transaction", async () => {
  const socket = connect(endpoint.proxy, "127.0.0.1");
  const commands = `${"FLUSHDB\r\n".repeat(50)}CLIENT TRACKING ON\r\nSET done 1`;
  socket.write(`MULTI\r\n${commands}\r\nEXEC\r\n`);
  socket.once("data", () => socket.resetAndDestroy());
  await eventually(async () => expect(await other.get("done")).toBe("1"));
  await eventually(async () => expect(await other.info()).toContain("tracking_clients:0"));
});

it("sends an importer all earlier changes before each of several concurrent PONGs", async () => {
  await using client = await connectSdk({ endpoints: [endpoint.endpoint] });
  using _accepted = vi.spyOn(ImportGate.prototype, "hasImporter").mockReturnValue(true);
  const side = clusterAsRedis(clusterOf(client), {
    namespace: "default",
    term: 1,
    configVersion: 0,
  });
  const changed: string[] = [];
  const watch = await ChangeWatch.begin(side, {
    onKeyChanged: (key) => changed.push(Buffer.from(key).toString()),
    onChangesMissed: () => undefined,
  });
  for (let round = 0; round < 30; round++) {
    await other.set(`k${round}`, "1");
    const [first, second] = [watch.catchUp(), watch.catchUp()];
    await first;
    expect(changed.at(-1)).toBe(`k${round}`);
    await second;
  }
  watch.close();
  side.close();
});
