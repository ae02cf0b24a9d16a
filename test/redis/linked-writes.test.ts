// Runs every write command in a region that has its keys and in one that lacks them. With
// `link=writes`, both must log a write of the same keys, which is what the link forwards.

import { expect, it } from "vitest";
import { flattenRecord } from "../../src/model/data-record.js";
import type { CommandGroup, ItemCommand } from "../../src/redis/commands/command.js";
import { allItemCommands } from "../../src/redis/commands/item-commands.js";
import { createStepProgram } from "../../src/redis/executor.js";
import { decodeResult, PreparedCall } from "../../src/redis/steps.js";
import { bytesOf, textOf } from "../../src/redis/types/args.js";
import { SingleShard } from "../core/cache/single-shard.js";
import { frozenEnv } from "./step-world.js";

const fixtures: Partial<Record<CommandGroup, string[]>> = {
  hash: ["hset a 1 0"],
  set: ["sadd a 1", "sadd b 2"],
  list: ["rpush a 1 2", "rpush b 2"],
  "sorted-set": ["zadd a 0 0 1 1", "zadd b 2 2"],
  geo: ["geoadd a 0 0 0", "geoadd b 0 0 0"],
  hyperloglog: ["pfadd a 0", "pfadd b 2"],
  stream: ["xadd a 1 f v", "xgroup create a 1 0", "xreadgroup GROUP 1 c STREAMS a >"],
};

const calls = (names: string, ...variants: string[]): string[] =>
  names.split(" ").flatMap((name) => variants.map((args) => `${name} ${args}`));
const clock = { ...frozenEnv().clock, wall: () => 1_000_000 };
const futureSeconds = 1060;

/** A command that is in no list is called as `name a 1 1 ...`, and must be forwarded. */
const forwarded = [
  ...calls("set holdfast.set", "a 1", "a 1 PXAT 1"),
  ...calls("setnx sadd", "c 1"),
  ...calls("sinterstore sunionstore sdiffstore pfmerge", "a b"),
  ...calls("zinterstore zunionstore zdiffstore", "a 1 b"),
  ...calls("expire pexpire expireat pexpireat", "a 0"),
  ...calls("hexpire hpexpire hexpireat hpexpireat", "a 0 FIELDS 1 1"),
  ...calls("getex", "a EXAT 1", "a PXAT 1"),
  ...calls("georadius", "b 0 0 1 km STORE a", "b 0 0 1 km STOREDIST store ASC"),
  ...calls("sort", "c STORE a", "c STORE b STORE a"),
  "georadiusbymember b 0 1 km STORE a",
  "geosearchstore a b FROMLONLAT 0 0 BYRADIUS 1 km",
  "bitop OR a b",
  "bitfield a SET u8 0 1",
  "delex a",
  "pfadd a 1",
  "hsetnx a 2 1",
  "hgetdel a FIELDS 1 1",
  "hgetex a PXAT 1 FIELDS 1 1",
  "hsetex a FXX FIELDS 1 1 1",
  "smove a b 1",
  "linsert a BEFORE 1 0",
  "zadd a XX 5 1",
  "zrangestore a b 0 -1",
  "zremrangebyscore a 1 1",
  "zremrangebylex a - +",
  "xadd a NOMKSTREAM 2 f v",
  "xtrim a MAXLEN 0",
  "xdelex a IDS 1 1",
  "xackdel a 1 IDS 1 1",
  "xgroup CREATE a 2 0 MKSTREAM",
];

/** Polls, failed conditions, renewals and reads. The key `held` exists. */
const local = [
  ...calls("lpop rpop spop zpopmin zpopmax persist getex", "a"),
  ...calls("blpop brpop bzpopmin bzpopmax expire pexpire delifeq", "a 1"),
  ...calls("rpoplpush copy", "a b"),
  ...calls("set holdfast.set", "held 1 NX", "a 1 XX", "a 1 IFEQ 0"),
  ...calls("hexpire hpexpire hexpireat", `a ${futureSeconds} FIELDS 1 1`),
  ...calls("getex", "a EX 1", "a PERSIST", `a EXAT ${futureSeconds}`),
  ...calls("hgetex", "a FIELDS 1 1", "a EX 1 FIELDS 1 1"),
  ...calls("sort", "a", "a BY store ALPHA"),
  `expireat a ${futureSeconds}`,
  `pexpireat a ${futureSeconds}000`,
  `getex a PXAT ${futureSeconds}000`,
  `hpexpireat a ${futureSeconds}000 FIELDS 1 1`,
  "hpersist a FIELDS 1 1",
  "lmpop 1 a LEFT",
  "blmpop 1 1 a LEFT",
  "zmpop 1 a MIN",
  "bzmpop 1 1 a MIN",
  "lmove a b LEFT LEFT",
  "blmove a b LEFT LEFT 1",
  "brpoplpush a b 1",
  "setnx held 1",
  "msetnx a 1 held 1",
  "msetex 2 a 1 held 1 NX",
  "delex a IFEQ 1",
  "bitfield a GET u8 0",
  "georadius a 0 0 1 km",
  "georadiusbymember a store 1 km",
  "xgroup HELP",
];

const rejected = [
  ...calls("rename renamenx xsetid", "a 1"),
  ...calls("lset restore", "a 1 1"),
  ...calls("xclaim xautoclaim", "a 1 c 0 1"),
  "xreadgroup GROUP 1 c STREAMS a >",
  "zremrangebyscore a x y",
];

type Outcome = { isError: boolean; written: string[] };

function run(line: string, setup: readonly string[], isLinked: boolean): Outcome {
  const shard = new SingleShard({ steps: createStepProgram({ ...frozenEnv(), clock }) });
  shard.engine.setLinkSources({ linkLagMs: () => 0, forwardsWrites: () => isLinked });
  for (const one of setup) send(shard, one);
  return send(shard, line);
}

function send(shard: SingleShard, line: string): Outcome {
  const tag = bytesOf("{k}");
  const work = { kind: "commands", commands: [line.split(" ").map(bytesOf)] } as const;
  const call = new PreparedCall({ version: 2, watched: [], isKept: false, work, tag });
  const rest = { isRead: false, writeConcern: undefined, identity: undefined };
  const logged = shard.records.length;
  const evaluation = shard.send({ kind: "step", namespace: "n", key: tag, call, ...rest });
  if (evaluation.kind === "refuse") throw new Error(evaluation.message);
  const result = evaluation.kind === "apply" ? evaluation.step?.result : evaluation.result;
  const { replies } = decodeResult(result ?? new Uint8Array(0));
  const written = shard.records
    .slice(logged)
    .flatMap(({ record }) => flattenRecord(record))
    .flatMap((one) => (one.kind === "set" || one.kind === "delete" ? [textOf(one.key)] : []));
  return { isError: replies.some((one) => textOf(one).startsWith("-")), written: written.sort() };
}

function forwardedCalls({ name, arity }: ItemCommand): string[] {
  const isOwn = (line: string): boolean => line.startsWith(`${name} `);
  const isListed = [...forwarded, ...local, ...rejected].some(isOwn);
  return isListed ? forwarded.filter(isOwn) : [`${name} a${" 1".repeat(Math.abs(arity) - 2)}`];
}

const matrix = allItemCommands
  .filter(({ writes }) => writes)
  .flatMap((command) => forwardedCalls(command).map((line) => [line, command.group] as const));

it.each(matrix)("forwards %s, whether or not this region has the keys", (line, group) => {
  const expected = run(line, fixtures[group] ?? ["mset a 0 b 2"], false);
  expect(expected.written).not.toEqual([]);
  expect(run(line, [], true)).toEqual(expected);
});

it.each([...local, ...rejected])("does not forward %s if it has no effect", (line) => {
  const isError = rejected.includes(line);
  expect(run(line, ["set held 0"], true)).toEqual({ isError, written: [] });
});

it("logs nothing for a write without effect in other namespaces", () => {
  expect(run("ltrim a 0 1", [], false)).toEqual({ isError: false, written: [] });
});
