// COMMAND, which provides the metadata that cluster clients use to route commands.

import { emptyBytes } from "../../../base/bytes.js";
import { matchesGlob } from "../../../model/glob.js";
import { errorReply, type Reply } from "../../../protocol/resp/reply.js";
import { encodeReplies } from "../../../protocol/resp/reply-writer.js";
import { keyIndexesOf } from "../../../redis/commands/command.js";
import {
  type Args,
  bytesOf,
  CommandError,
  syntaxError,
  textOf,
  upper,
} from "../../../redis/types/args.js";
import { type Client, type Command, isClientCommand } from "../client.js";

const none = emptyBytes;

/** Commands whose options may name more keys. */
const keysInOptions = new Set(["sort", "sort_ro", "georadius", "georadiusbymember"]);

/** COMMAND LIST: commands and their subcommands. ACL categories map to command groups. */
function listCommands(commands: readonly Command[], args: Args): Reply {
  const [, , option, by, operand = none] = args;
  const filter = upper(by);
  const isValid = upper(option) === "FILTERBY" && ["MODULE", "ACLCAT", "PATTERN"].includes(filter);
  if (args.length > 2 && (args.length !== 5 || !isValid)) throw new CommandError(syntaxError);
  const value = textOf(operand).toLowerCase();
  return commands
    .filter(({ group }) => filter !== "MODULE" && (filter !== "ACLCAT" || group === value))
    .flatMap(({ name, parts = {} }) => [
      name,
      ...Object.keys(parts).map((part) => `${name}|${part}`),
    ])
    .filter((name) => filter !== "PATTERN" || matchesGlob(bytesOf(value), bytesOf(name)));
}

const keyspaceReads = new Set(["scan", "keys", "dbsize", "randomkey", "eval_ro", "evalsha_ro"]);
const noKeys = { first: 0, last: 0, step: 0 };
/** Sharded channels are routed like keys. */
const channelRanges: Readonly<Record<string, typeof noKeys>> = {
  spublish: { first: 1, last: 1, step: 1 },
  ssubscribe: { first: 1, last: -1, step: 1 },
  sunsubscribe: { first: 1, last: -1, step: 1 },
};

/** The flags that decide where clients send a command, and whether they may retry it. */
function flagsOf(command: Command): Reply[] {
  const { keys, name, group, parts, writes = false } = command;
  const isData = !isClientCommand(command);
  const flags = {
    write: writes && group !== "pubsub" && group !== "scripting",
    readonly: isData ? !writes : keyspaceReads.has(name),
    pubsub: group === "pubsub" && parts === undefined,
    noscript: !isData,
    blocking: isData ? command.waitMs !== undefined : name.startsWith("wait"),
    movablekeys: (keys !== undefined && !("first" in keys)) || keysInOptions.has(name),
  };
  return Object.entries(flags).flatMap(([text, isSet]) => (isSet ? { kind: "status", text } : []));
}

/** The keys at fixed positions. */
function keyRangeOf({ name, keys }: Command): typeof noKeys {
  if (keys === undefined) return channelRanges[name] ?? noKeys;
  if ("first" in keys) return keys;
  const store = "store" in keys ? keys.store : undefined;
  return store === undefined ? noKeys : { first: store, last: store, step: 1 };
}

const varyingOutput = new Set(
  `dump hpttl hrandfield hscan httl info lastsave pttl randomkey scan spop srandmember sscan time
   ttl xadd xautoclaim xclaim xpending xtrim zrandmember zscan`.split(/\s+/),
);
const varyingOrder = new Set(
  "command hgetall hkeys hvals keys sdiff sinter smembers sunion".split(" "),
);

/** The tips that keep clients from caching or comparing a reply. */
function tipsOf(name: string): string[] {
  if (varyingOutput.has(name)) return ["nondeterministic_output"];
  return varyingOrder.has(name) ? ["nondeterministic_output_order"] : [];
}

/** A command as COMMAND describes it. */
function describeCommand(command: Command): Reply {
  const { name, arity, group } = command;
  const { first, last, step } = keyRangeOf(command);
  const category: Reply = { kind: "status", text: `@${group}` };
  return [name, arity, flagsOf(command), first, last, step, [category], tipsOf(name), [], []];
}

function docsOf({ name, summary, group }: Command): readonly [Reply, Reply] {
  const entries: [Reply, Reply][] = [
    ["summary", summary],
    ["since", "1.0.0"],
    ["group", group],
  ];
  return [name, { kind: "map", entries }];
}

export function command(client: Client, args: Args): Reply {
  const { commands } = client.services;
  const names = args.slice(2).map((arg) => textOf(arg).toLowerCase());
  const byName = new Map(commands.map((one) => [one.name, one]));
  const lookup = (name: string) => byName.get(name);
  switch (upper(args[1])) {
    case "":
      return commands.map(describeCommand);
    case "COUNT":
      return commands.length;
    case "LIST":
      return listCommands(commands, args);
    case "INFO": {
      if (names.length === 0) return commands.map(describeCommand);
      // A request may repeat a name 131,000 times.
      const replies = new Map<string, Reply>();
      for (const command of [...new Set(names)].flatMap((name) => lookup(name) ?? [])) {
        const [bytes = none] = encodeReplies([describeCommand(command)], client.version);
        replies.set(command.name, { kind: "encoded", bytes });
      }
      return names.map((name) => replies.get(name) ?? null);
    }
    case "DOCS": {
      const selected = names.length === 0 ? commands : names.flatMap((name) => lookup(name) ?? []);
      return { kind: "map", entries: selected.map(docsOf) };
    }
    // GETKEYS
    default: {
      const command = lookup(names[0] ?? "");
      if (command === undefined) return errorReply("ERR Invalid command specified");
      const rest = args.slice(2);
      const keys = keyIndexesOf(command, rest).map((at) => rest[at] ?? none);
      const mayHaveNone =
        keys.length === 0 && command.group === "scripting" && command.keys !== undefined;
      return keys.length > 0 || mayHaveNone
        ? keys
        : errorReply("ERR The command has no key arguments");
    }
  }
}
