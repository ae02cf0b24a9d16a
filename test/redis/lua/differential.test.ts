// Compares every Lua library function and operator with Redis. A script that succeeds there must
// give the same reply here. One that fails there may succeed here.
import type { Redis } from "ioredis";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { digestOf } from "../../../src/api/resp/script-store.js";
import { errorReply } from "../../../src/protocol/resp/reply.js";
import { parseReply } from "../../../src/protocol/resp/reply-parser.js";
import { encodeReplies } from "../../../src/protocol/resp/reply-writer.js";
import { ScriptBudget } from "../../../src/redis/lua/budget.js";
import { runScript } from "../../../src/redis/lua/run-script.js";
import { unknownInScript } from "../../../src/redis/step-scripts.js";
import { type Args, bytesOf, textOf } from "../../../src/redis/types/args.js";
import { RedisProcess, redisPrograms } from "../../support/redis-server.js";
import { frozenEnv } from "../step-world.js";
import {
  combinationsOf,
  functionProbes,
  type Probe,
  sourceOf,
  specificProbes,
} from "./generated-cases.js";

const peer = redisPrograms().find(({ name, major }) => name.startsWith("Redis") && major >= 8);
const libraries = "_G string table math bit cjson cmsgpack struct redis".split(" ");

/** Their results are random or describe the server, or they are internal to Redis. */
const incomparable = /^(?:math\.random|_G\.(?:collectgarbage|gcinfo|__redis__err__handler))$/;
/** The wording of Lua's own errors differs, so only the first result of these is compared. */
const returnsErrorText = /^return show\(_G\.(?:x?pcall|load|loadstring)\(/;
/** The last digit of these depends on the C library. */
const approximate = /math\.(?:a?(?:sin|cos|tan)[h2]?|exp|log|log10|pow)\(a|a \^ b/;

/** The other differences that the compatibility page lists, as "body with arguments". */
const documented = [
  /math\.log\(a,b\)/,
  /getmetatable.* with '/,
  /(?:a \^ b|math\.pow).* with -?1, -?[01]\/0$/,
  /next\(a,b\).* with \{'a',nil,'c'\}, 2$/,
  /string\.match.*, 'a\\0/,
  /with '%3?c', (?:2\^32|1798)/,
  /struct\.size.* with '(?:a|on)/,
];

const { clock, random } = frozenEnv();
const call = ([name, value]: Args) =>
  name && value && textOf(name) === "echo" ? value : errorReply(unknownInScript);

function runHere(source: Uint8Array, sha: string, args: readonly string[]): unknown {
  const environment = { call, permits: () => 1, budget: new ScriptBudget(clock), random };
  try {
    const reply = runScript({ source, sha, keys: [], args: args.map(bytesOf) }, environment);
    return parseReply(encodeReplies([reply], 2)[0] ?? expect.unreachable());
  } catch (error) {
    return error;
  }
}

/** Omits addresses, and the sign of NaN, which depends on the processor. */
function textOfReply(reply: unknown): string {
  if (Array.isArray(reply)) return `[${reply.map(textOfReply)}]`;
  if (reply instanceof Error) return `error ${reply.message}`;
  const text = reply instanceof Uint8Array ? textOf(reply) : String(reply);
  return text.replaceAll("-nan", "nan").replace(/(table|function): \w+/g, "$1");
}

function agree({ body }: Probe, ours: string, theirs: string): boolean {
  if (ours === theirs) return true;
  if (returnsErrorText.test(body) && /^(?:false|nil) /.test(theirs))
    return ours.split(" ")[0] === theirs.split(" ")[0];
  return approximate.test(body) && Math.abs(Number(ours) / Number(theirs) - 1) < 5e-16;
}

describe.skipIf(peer === undefined)("Lua (needs Redis 8 in OLD_REDIS_SERVERS)", () => {
  let server: RedisProcess;
  let redis: Redis;
  beforeAll(async () => {
    server = await RedisProcess.start({ program: peer?.program });
    redis = server.client({ protocol: 2, maxRetriesPerRequest: 0, stringNumbers: true });
  });
  afterAll(() => server[Symbol.asyncDispose]());

  /** Returns the number of runs that Redis accepted. */
  async function compare(probe: Probe): Promise<number> {
    const source = Buffer.from(sourceOf(probe));
    const sha = digestOf(source);
    const runs = combinationsOf(probe);
    await redis.script("LOAD", source);
    const replies = await Promise.allSettled(
      runs.map((args) => redis.callBuffer("EVALSHA", sha, 0, ...args)),
    );
    const differences = runs.flatMap((args, at) => {
      const reply = replies[at];
      if (reply?.status !== "fulfilled") return [];
      if (documented.some((one) => one.test(`${probe.body} with ${args.join(", ")}`))) return [];
      const [ours, theirs] = [textOfReply(runHere(source, sha, args)), textOfReply(reply.value)];
      return agree(probe, ours, theirs) ? [] : `(${args.join(", ")}): ${ours}, not ${theirs}`;
    });
    expect.soft(differences.slice(0, 5), `${differences.length} of ${probe.body}`).toEqual([]);
    return replies.filter(({ status }) => status === "fulfilled").length;
  }

  it.each(libraries)("has the functions of %s, with the same results", async (library) => {
    const listing = `local names = {} for name, value in pairs(${library}) do
      if type(value) == 'function' then names[#names + 1] = '${library}.' .. name end
    end return names`;
    const names = ((await redis.eval(listing, 0)) as string[]).filter(
      (name) => !incomparable.test(name),
    );
    let accepted = 0;
    for (const probe of names.flatMap(functionProbes)) accepted += await compare(probe);
    expect(accepted).toBeGreaterThan(100);
  });

  it.each(Object.entries(specificProbes))("agrees on %s", async (_, probes) => {
    for (const probe of probes) expect(await compare(probe), probe.body).toBeGreaterThan(0);
  });
});
