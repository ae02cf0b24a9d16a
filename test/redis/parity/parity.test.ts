// The Redis listener gives the same replies as Redis to the same requests. Needs redis-server.
import { connect as connectTo } from "node:net";
import { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { allCommands } from "../../../src/api/resp/all-commands.js";
import { permissionOf } from "../../../src/api/resp/permissions.js";
import { mix32 } from "../../../src/base/hash.js";
import { connect } from "../../../src/sdk/index.js";
import { eventually } from "../../eventually.js";
import { RedisProcess, redisPrograms, redisVersion } from "../../support/redis-server.js";
import { type RedisNode, startRedisNode } from "../redis-node.js";
import { parseReplies } from "../resp-text.js";
import { blockingCases } from "./blocking.js";
import { eventCase, extraCases, fieldExpiryCase, geoCases } from "./extras.js";
import { parityCases } from "./requests.js";
import { singleSlotCases } from "./single-slot.js";
import { streamCases } from "./streams.js";

/** Returns a server's replies to these lines. The last line's reply marks the end. */
function send(port: number, lines: readonly string[]): Promise<string[]> {
  return new Promise((resolve, reject) => {
    let output = "";
    const last = "the last one";
    const request = ["FLUSHALL", ...lines, `PING "${last}"`].map((line) => `${line}\r\n`).join("");
    const socket = connectTo(port, "127.0.0.1", () => socket.write(request));
    socket.on("data", (data) => {
      output += data.toString("latin1");
      if (output.includes(`${last}\r\n`)) socket.destroy();
    });
    socket.on("close", () => resolve(parseReplies(output)));
    socket.on("error", reject);
  });
}

/** Strips the source location from a script error. */
function withoutLocation(reply: string): string {
  return reply.replace(/ script: [0-9a-f]{40}.*$/, "");
}

/** Rounds positions to double precision, since Redis 7 prints more digits. */
function withDoubles(reply: string): string {
  return reply.replace(/-?\d+\.\d{13,17}/g, (digits) => String(Number(digits)));
}

/** Generates numbers in [0, 1). */
function seededRandom(seed: number): () => number {
  let count = seed;
  return () => (mix32(count++) >>> 0) / 2 ** 32;
}

/** The minor version of the installed Redis 7; undefined means that there is none. */
const minor = /^7\.(\d+)/.exec(redisVersion() ?? "")?.[1];
const redis8 = redisPrograms().find(({ name }) => name.startsWith("Redis 8"));

describe.skipIf(minor === undefined)("compared with redis-server", () => {
  let node: RedisNode;
  let port = 0;
  let redis: RedisProcess;
  beforeAll(async () => {
    redis = await RedisProcess.start();
    port = redis.port;
    node = await startRedisNode();
  });
  afterAll(async () => {
    await redis[Symbol.asyncDispose]();
    await node[Symbol.asyncDispose]();
  });

  it.each(
    Object.entries({
      ...parityCases,
      ...blockingCases,
      ...streamCases,
      ...extraCases,
      ...geoCases,
    }),
  )("gives the same replies: %s", async (_name, text) => {
    const lines = text.trim().split(/\s*\n\s*/);
    const normalize = (reply: string) => withDoubles(withoutLocation(reply));
    const compare = async (): Promise<void> => {
      const [theirs, ours] = [await send(port, lines), await send(node.proxy, lines)];
      expect(ours.map(normalize)).toEqual(theirs.map(normalize));
    };
    // SCAN returns early on a busy machine, and while a flush has not freed its items.
    await (lines[0]?.startsWith("SCAN") ? eventually(compare) : compare());
  });

  it.skipIf(redis8 === undefined)("matches Redis 8 on hash field expiry", async () => {
    await using redis8Server = await RedisProcess.start({ program: redis8?.program });
    const lines = fieldExpiryCase.trim().split(/\s*\n\s*/);
    expect(await send(node.proxy, lines)).toEqual(await send(redis8Server.port, lines));
  });

  it("exchanges HyperLogLogs of every size with Redis, as strings", async () => {
    const [ours, theirs] = [node.client(), new Redis(port, "127.0.0.1")];
    for (const size of [0, 1, 70, 1500, 30_000]) {
      const elements = Array.from({ length: size }, (_, at) => `${"x".repeat(at % 19)}${at}`);
      const counts: number[] = [];
      for (const [from, to] of [
        [ours, theirs],
        [theirs, ours],
      ] as const) {
        await from.del("made");
        await from.pfadd("made", ...elements);
        await to.set("moved", (await from.getBuffer("made")) ?? "");
        expect(await to.pfadd("moved", ...elements)).toBe(0);
        counts.push(await from.pfcount("made"), await to.pfcount("moved"));
      }
      expect(new Set(counts).size).toBe(1);
    }
    theirs.disconnect();
  });

  it("gives the same GEO and LCS results on random data", async () => {
    const random = seededRandom(44);
    const between = (low: number, high: number) => (low + random() * (high - low)).toFixed(6);
    const point = () => `${between(-180, 180)} ${between(-85, 85)}`;
    const text = () =>
      Array.from({ length: 1 + random() * 150 }, () => "abc"[Math.floor(random() * 3)]).join("");
    const lines = Array.from({ length: 600 }, (_, at) => `GEOADD g ${point()} p${at}`);
    for (let round = 0; round < 60; round++) {
      const area =
        round % 2 === 0
          ? `BYRADIUS ${between(1, 3000)}`
          : `BYBOX ${between(1, 4000)} ${between(1, 4000)}`;
      // Towards the poles Redis misses points.
      const centre = `${between(-180, 180)} ${between(-45, 45)}`;
      lines.push(`GEOSEARCH g FROMLONLAT ${centre} ${area} km ASC WITHDIST WITHHASH`);
      lines.push(`MSET {s}a ${text()} {s}b ${text()}`, "LCS {s}a {s}b", "LCS {s}a {s}b IDX");
    }
    expect(await send(node.proxy, lines)).toEqual(await send(port, lines));
  });

  it("matches on random transactions across slots and databases", async () => {
    const random = seededRandom(60);
    const pick = <T>(all: readonly T[]): T => all[Math.floor(random() * all.length)] as T;
    const key = () => `{${pick(["a", "b", "c"])}}${pick([1, 2])}`;
    const generators = [
      ...["INCR", "GET", "LPOP", "DEL"].map((name) => () => `${name} ${key()}`),
      ...["MGET", "DEL", "EXISTS"].map((name) => () => `${name} ${key()} ${key()} ${key()}`),
      () => `MSET ${key()} 1 ${key()} 2`,
      () => `RPUSH ${key()} x`,
      () => `EVAL "return redis.call('INCR', KEYS[1])" 1 ${key()}`,
      () => `EVAL "return redis.call('INCR', ARGV[1])" 0 ${key()}`,
      () => `EVALSHA ${"0".repeat(40)} 1 ${key()}`,
      () => pick(["PING", "DBSIZE", "SELECT 0", "SELECT 1", "UNWATCH", "PUBLISH c m"]),
    ];
    const lines = Array.from({ length: 200 }, () => {
      return ["MULTI", ...Array.from({ length: random() * 10 }, () => pick(generators)()), "EXEC"];
    }).flat();
    const normalize = (reply: string) =>
      reply.replace(/ script: [0-9a-f]{40}(?:, on @[^.]*\.)?/g, "");
    const [theirs, ours] = [await send(port, lines), await send(node.proxy, lines)];
    expect(ours.map(normalize)).toEqual(theirs.map(normalize));
  });

  it("requires write permission for every command that Redis flags as a write", async () => {
    const theirs = new Redis(port, "127.0.0.1");
    const table = (await theirs.call("COMMAND")) as [string, number, string[]][];
    theirs.disconnect();
    const writes = new Set(
      table.flatMap(([name, , flags]) => (flags.includes("write") ? name : [])),
    );
    const served = allCommands.filter(({ name }) => writes.has(name));
    expect(served.length).toBeGreaterThan(80);
    const others = served.filter((command) => permissionOf(command, [])?.action !== "write");
    // A flush is an invalidation. The role for that is denied where items are unevictable.
    const actions = others.map((command) => [command.name, permissionOf(command, [])?.action]);
    expect(actions).toEqual([["flushdb", "invalidate"]]);
  });

  it("emits the same keyspace events", async () => {
    const lines = eventCase.trim().split(/\s*\n\s*/);
    const eventsAt = async (at: number): Promise<string[]> => {
      const subscriber = new Redis(at, "127.0.0.1");
      const events: string[] = [];
      subscriber.on("pmessage", (_pattern, channel, message) =>
        events.push(`${channel} ${message}`),
      );
      await subscriber.psubscribe("__key*");
      await send(at, ["CONFIG SET notify-keyspace-events KEAn", ...lines]);
      await eventually(() => expect(events.at(-1)).toBe("__keyevent@0__:expired {k}last"));
      await send(at, ['CONFIG SET notify-keyspace-events ""']);
      subscriber.disconnect();
      return events;
    };
    expect(await eventsAt(node.proxy)).toEqual(await eventsAt(port));
  });

  it.each(Object.entries(singleSlotCases))(
    "gives the same replies in a single-slot database: %s",
    async (_name, text) => {
      await using client = await connect({ endpoints: [node.endpoint], shared: false });
      const config = { one_slot: "true", redis_db: "9" };
      await client.admin.createNamespace("together", config).catch(() => undefined);
      const lines = ["SELECT 9", ...text.trim().split(/\s*\n\s*/)];
      const [theirs, ours] = [await send(port, lines), await send(node.proxy, lines)];
      // The error includes the script location, and Redis adds the command called.
      expect(ours.map(withoutLocation)).toEqual(theirs.map(withoutLocation));
    },
  );
});
