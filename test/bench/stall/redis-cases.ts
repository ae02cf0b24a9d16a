// The largest permitted requests of each family of Redis commands, on the proxy port and over HTTP.

import { limits } from "../../../src/model/limits.js";
import { batchOf, type Command, RespClient } from "../mix/resp-client.js";
import { type Case, filled, httpOffset, many, proxyOffset, repeated } from "./case.js";

/** The most arguments after a command's name and a few options, and the most pairs among them. */
const argsMax = limits.respArgsMax - 4;
const pairsMax = argsMax / 2;
const atomicKeysMax = Math.min(pairsMax, limits.commandChangesMax);
const largeCount = 1_000_000;

const spreadKeys = (count: number): string[] => many(count, (at) => `key:${at}`);
const slotKeys = (count: number): string[] => many(count, (at) => `{slot}${at}`);
const withValues = (keys: readonly string[]): string[] => keys.flatMap((key) => [key, "1"]);
const storeSpread = (count: number) => () => filled(["MSET"], count, (at) => [`key:${at}`, 1]);
const storeSlot = () => filled(["MSET"], atomicKeysMax, (at) => [`{slot}${at}`, 1]);

/** One script writes 64 MiB, in values of the given size. */
function largeWrite(command: string, bytes: number): Case {
  const script = `for i = 1, ${2 ** 26 / bytes} do redis.call(${command}, ARGV[1]) end`;
  return repeated(() => [
    ["DEL", "{large}"],
    ["EVAL", script, 1, "{large}", "x".repeat(bytes)],
  ]);
}

function largeScript(round: number): string {
  const statements = many(Math.floor(limits.respScriptBytesMax / 12), (at) => `t[${at}]=1 `);
  return `local t = {} ${statements.join("")} return #t + ${round}`;
}

/** Subscribes with one command, and unsubscribes with another or by disconnecting. */
function subscription(verb: string, suffix: string, unsubscribes: boolean): Case {
  return async ({ basePort }) =>
    async () => {
      using subscriber = await RespClient.open(basePort + proxyOffset);
      const names = many(argsMax, (at) => `user:${at}${suffix}`);
      await subscriber.send({ ...batchOf([[`${verb}SUBSCRIBE`, ...names]]), replies: argsMax });
      if (!unsubscribes) return;
      await subscriber.send({ ...batchOf([[`${verb}UNSUBSCRIBE`]]), replies: argsMax });
    };
}

function overHttp(
  path: string,
  body: () => unknown,
  before = (): Command[] => [],
  status = 200,
): Case {
  return async ({ client, basePort }) => {
    await client.load(before());
    const request = { method: "POST", headers: { authorization: "Bearer none" } };
    return async () => {
      const url = `http://127.0.0.1:${basePort + httpOffset}/${path}`;
      const response = await fetch(url, { ...request, body: JSON.stringify(body()) });
      const text = Buffer.from(await response.arrayBuffer()).toString("utf8", 0, 200);
      if (response.status !== status) throw new Error(`HTTP ${response.status}: ${text}`);
    };
  };
}

const largeList = (): Command[] => filled(["RPUSH", "ids"], largeCount, (at) => [at]);
const largeValues = (): Command[] => many(600, (at) => ["SETRANGE", `key:${at}`, 499_999, "x"]);

const keyCases: Record<string, Case> = {
  "mset-spread": repeated(() => [["MSET", ...withValues(spreadKeys(pairsMax))]]),
  "mget-spread": repeated(() => [["MGET", ...spreadKeys(argsMax)]], storeSpread(argsMax)),
  "del-spread": repeated(() => [["DEL", ...spreadKeys(argsMax)]], storeSpread(argsMax)),
  "mset-slot": repeated(() => [["MSET", ...withValues(slotKeys(atomicKeysMax))]]),
  "mget-slot": repeated(() => [["MGET", ...slotKeys(argsMax)]], storeSlot),
  "del-slot": repeated(() => [["DEL", ...slotKeys(atomicKeysMax)]], storeSlot),
  multi: repeated(() => [
    ["MULTI"],
    ...slotKeys(atomicKeysMax).map((key) => ["INCR", key]),
    ["EXEC"],
  ]),
  "watch-spread": repeated(() => [["WATCH", ...spreadKeys(argsMax)], ["UNWATCH"]]),
  "watch-slot": repeated(() => [
    ["WATCH", ...slotKeys(argsMax)],
    ["MULTI"],
    ["GET", "{slot}"],
    ["EXEC"],
  ]),
  blpop: repeated(() => [["BLPOP", ...slotKeys(argsMax), 0.2]]),
  scan: repeated(() => [["SCAN", 0, "COUNT", largeCount]], storeSpread(300_000)),
  "config-get": repeated(() => [["CONFIG", "GET", ...many(argsMax, (at) => `*a*${at}`)]]),
  "command-info": repeated(() => [["COMMAND", "INFO", ...many(argsMax, () => "set")]]),
  "keys-all": repeated(() => [["KEYS", "*"]], storeSpread(300_000)),
  async mget({ client }) {
    await client.load(largeValues());
    return async () => {
      // 128 MB are served, and 300 MB exceed the limit of a reply.
      await client.load([["MGET", ...spreadKeys(256)]]);
      await client.load([["MGET", ...spreadKeys(600)]]).catch((error: Error) => {
        if (!/would exceed/.test(error.message)) throw error;
      });
    };
  },
};

const typeCases: Record<string, Case> = {
  hset: repeated((round) => [["HSET", `hash${round}`, ...withValues(spreadKeys(pairsMax))]]),
  sadd: repeated((round) => [["SADD", `set${round}`, ...spreadKeys(argsMax)]]),
  rpush: repeated((round) => [["RPUSH", `list${round}`, ...spreadKeys(argsMax)]]),
  lrange: repeated(() => [["LRANGE", "ids", 0, -1]], largeList),
  xadd: repeated(() => [["XADD", "stream", "*", ...withValues(spreadKeys(pairsMax))]]),
  pfadd: repeated((round) => [["PFADD", `visitors${round}`, ...spreadKeys(argsMax)]]),
  bitcount: repeated(
    () => [
      ["BITOP", "NOT", "{bits}2", "{bits}1"],
      ["BITCOUNT", "{bits}2"],
    ],
    () => [["SETRANGE", "{bits}1", limits.valueBytesMax / 8 - 1, "x"]],
  ),
  zadd: repeated((round) => {
    const scores = many(pairsMax, (at) => [(at * (7907 + round)) % 100_003, `player:${at}`]);
    return [["ZADD", "board", ...scores.flat()]];
  }),
};

const scriptCases: Record<string, Case> = {
  "script-load": repeated((round) => [["SCRIPT", "LOAD", largeScript(round)]]),
  eval: repeated((round) => [["EVAL", largeScript(round), 1, "key"]]),
  "eval-keyless": repeated((round) => [["EVAL", largeScript(round), 0]]),
  "eval-args": repeated(() => [["EVAL", "return #ARGV", 1, "key", ...spreadKeys(argsMax)]]),
  strings: largeWrite("'SET', KEYS[1] .. i", 2 ** 20),
  list: largeWrite("'RPUSH', KEYS[1]", 2 ** 10),
  keys: largeWrite("'SET', KEYS[1] .. i", 2 ** 11),
};

const pushCases: Record<string, Case> = {
  subscribe: subscription("", "", true),
  "subscribe-close": subscription("", "", false),
  psubscribe: subscription("P", ":*", true),
  numsub: repeated(() => [["PUBSUB", "NUMSUB", ...spreadKeys(argsMax)]]),
  prefixes: repeated(() => [
    ["CLIENT", "TRACKING", "ON", "BCAST", ...many(pairsMax, (at) => ["PREFIX", `${at}:`]).flat()],
    ["MSET", ...withValues(slotKeys(1000))],
    ["CLIENT", "TRACKING", "OFF"],
  ]),
  async subscribers({ client, basePort, use }) {
    const subscribe = async (): Promise<void> => {
      const subscriber = use(await RespClient.open(basePort + proxyOffset));
      await subscriber.load([["SUBSCRIBE", "events"]]);
    };
    for (let at = 0; at < 5000; at += 250) await Promise.all(many(250, subscribe));
    return () => client.load(many(10, () => ["PUBLISH", "events", "x".repeat(1000)]));
  },
  async patterns({ client, basePort, use }) {
    const subscriber = use(await RespClient.open(basePort + proxyOffset));
    await client.load([["CONFIG", "SET", "notify-keyspace-events", "K$"]]);
    await subscriber.load(many(5000, (at) => ["PSUBSCRIBE", `__keyspace@0__:user:${at}:*`]));
    return () => client.load([["MSET", ...many(1000, (at) => [`user:${at}:{a}`, "on"]).flat()]]);
  },
};

const httpCases: Record<string, Case> = {
  "http-refused": overHttp(
    "",
    () => ["SADD", "ids", ...many(2_000_000, (at) => at)],
    undefined,
    400,
  ),
  "http-mset": overHttp("", () => [
    "MSET",
    ...spreadKeys(30).flatMap((key) => [key, "x".repeat(500_000)]),
  ]),
  "http-mget": overHttp("", () => ["MGET", ...spreadKeys(256)], largeValues),
  "http-lrange": overHttp("", () => ["LRANGE", "ids", 0, -1], largeList),
  "http-pipeline": overHttp("pipeline", () => spreadKeys(argsMax).map((key) => ["GET", key])),
};

export const redisCases = { ...keyCases, ...typeCases, ...scriptCases, ...pushCases, ...httpCases };
