// Runs an episode on both servers, and finds the first difference in replies or contents.
import { isDeepStrictEqual } from "node:util";
import type { Connection } from "./connection.js";
import type { Episode, Step } from "./episodes.js";
import { execute } from "./execute.js";
import { type Command, isError, itemsOf, nameOf, type Reply } from "./messages.js";
import { normalize } from "./normalize.js";
import type { Servers } from "./servers.js";

export type Difference = {
  readonly command: Command;
  readonly mode: Step["mode"];
  readonly redis: Reply;
  readonly holdfast: Reply;
};

/** How a run treats the differences that are already listed. */
export type Exemptions = {
  /** Whether a command is skipped because its effect differs. */
  readonly skips: (command: Command, mode: Step["mode"]) => boolean;
  /** Whether the replies may differ in this way. The contents must still be equal. */
  readonly excuses: (difference: Difference) => boolean;
};

export const noExemptions: Exemptions = { skips: () => false, excuses: () => false };

const stepsBetweenDumps = 15;

const textsOf = (reply: Reply | undefined): string[] =>
  (typeof reply === "string" ? [reply] : itemsOf(reply)).flatMap((item) =>
    typeof item === "string" && item.startsWith("$") ? item.slice(1) : [],
  );

/** Redis gets its own equivalent of HOLDFAST.SET without tags, and of Valkey's DELIFEQ. */
function forRedis(command: Command): Command {
  if (nameOf(command) === "HOLDFAST.SET") return ["SET", ...command.slice(1)];
  if (nameOf(command) !== "DELIFEQ") return command;
  return ["DELEX", ...command.slice(1, 2), "IFEQ", ...command.slice(2)];
}

async function readsOf(redis: Connection, key: string): Promise<Command[]> {
  const [type, head, fieldNames] = await redis.send([
    ["TYPE", key],
    ["GETRANGE", key, "0", "3"],
    ["HKEYS", key],
  ]);
  const isSketch = head === "$HYLL";
  const fields = textsOf(fieldNames).sort();
  const reads: Record<string, Command[]> = {
    // The encoding of a HyperLogLog is internal.
    "+string": [[isSketch ? "PFCOUNT" : "GET", key]],
    "+hash": [
      ["HGETALL", key],
      ["HPEXPIRETIME", key, "FIELDS", String(fields.length), ...fields],
    ],
    "+set": [["SMEMBERS", key]],
    "+list": [["LRANGE", key, "0", "-1"]],
    "+zset": [["ZRANGE", key, "0", "-1", "WITHSCORES"]],
    "+stream": [
      ["XRANGE", key, "-", "+"],
      ["XINFO", "STREAM", key, "FULL", "COUNT", "0"],
    ],
  };
  return [["TYPE", key], ["PEXPIRETIME", key], ...(reads[String(type)] ?? [])];
}

/** A step that reads everything in the database. */
async function dump(redis: Connection): Promise<Step> {
  const keys = textsOf((await redis.send([["KEYS", "*"]]))[0]).sort();
  const reads = await Promise.all(keys.map((key) => readsOf(redis, key)));
  return { mode: "direct", commands: [["KEYS", "*"], ...reads.flat()] };
}

/** @param succeeded collects the commands for which both servers gave the same non-error reply */
export async function firstDifference(
  servers: Servers,
  episode: Episode,
  { skips, excuses }: Exemptions,
  succeeded: Set<string> = new Set(),
): Promise<Difference | undefined> {
  const [redis, holdfast] = await servers.open(episode);
  const run = async (server: Connection, step: Step): Promise<Reply[]> => {
    const replies = await execute(server, step, episode.protocol);
    // The servers pop different members. Both are re-added, and a dump verifies that they existed.
    const last = step.commands.at(-1) ?? [];
    const popped = nameOf(last) === "SPOP" ? textsOf(replies.at(-1)) : [];
    if (popped.length > 0) await server.send([["SADD", last[1] ?? "", ...popped]]);
    return replies;
  };
  const compare = async ({ mode, commands }: Step): Promise<Difference | undefined> => {
    const [expected, actual] = await Promise.all([
      run(redis, { mode, commands: commands.map(forRedis) }),
      run(holdfast, { mode, commands }),
    ]);
    for (const [at, command] of commands.entries()) {
      const [a = "", b = ""] = [expected, actual].map((replies) =>
        normalize(replies[at] ?? "no reply", command, episode.epoch),
      );
      const difference = { command, mode, redis: a, holdfast: b };
      if (!isDeepStrictEqual(a, b)) {
        if (!excuses(difference)) return difference;
      } else if (!isError(a)) succeeded.add(nameOf(command));
    }
    return undefined;
  };
  for (const [index, { mode, commands }] of episode.steps.entries()) {
    const included = commands.filter((command) => !skips(command, mode));
    const isDumped = (index + 1) % stepsBetweenDumps === 0 || index === episode.steps.length - 1;
    const difference =
      (await compare({ mode, commands: included })) ??
      (isDumped ? await compare(await dump(redis)) : undefined);
    if (difference !== undefined) return difference;
  }
  return undefined;
}
