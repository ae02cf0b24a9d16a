// Suggests the next step after an error, or after a command line that probably meant something
// else. A hint never changes what a command does, its exit code or its JSON result.

import { type Command, CommanderError } from "commander";
import {
  assignmentProblems,
  canonicalName,
  namespaceFieldNames,
  namespaceNameProblem,
} from "../src/model/namespace-schema.js";
import type { Context } from "./context.js";
import { type Failure, UsageError } from "./exit-code.js";

/** Our commands, each with the names that Redis, etcdctl and kubectl have for it. */
const equivalents: readonly (readonly [advice: string, names: string])[] = [
  ["`cachectl delete`", "rm unlink"],
  [
    "`cachectl get` and `set`; for counters, use the SDK's `increment` or Redis INCRBY",
    "incr decr",
  ],
  ["`cachectl keys`", "ls list scan"],
  ["`cachectl namespace flush default`", "flush flushall flushdb"],
  ["`cachectl status`", "info cluster-info alarm"],
  ["`cachectl health`", "ping"],
  ["`cachectl health` or `cachectl raft status`", "endpoint"],
  ["`cachectl ttl`", "expire"],
  ["`cachectl node list`", "nodes members"],
  ["`cachectl shard list`", "shards"],
  ["`cachectl namespace list`", "namespaces"],
  ["`cachectl namespace set`, or `export`, `diff` and `apply` for a file", "policy edit patch"],
  ["`cachectl namespace create` or `cachectl user create`", "create"],
  ["`cachectl namespace get` or `cachectl shard show`", "describe"],
  ["`cachectl cluster get` for settings, or `cachectl profile` for connections", "config"],
  ["`cachectl history`", "events logs"],
  ["`cachectl history --follow` or `cachectl status --watch`", "watch"],
  ["`cachectl namespace stats`, `memory` or `hotkeys`", "top stats"],
  ["`cachectl node drain`", "drain cordon"],
  ["`cachectl node add`", "uncordon"],
  ["`cachectl raft transfer`", "move-leader"],
  ["`cachectl cluster backup` for settings, or `cachectl export rdb` for items", "snapshot backup"],
  ["`cachectl user`", "role auth"],
];

/** What `get`, `set` and `delete` would mean for a resource, in the word order of kubectl. */
const resourceCommands: readonly (readonly [RegExp, string])[] = [
  [/^get (?:namespaces?|ns)$/, "namespace list"],
  [/^(get|set|delete) (?:namespaces?|ns) ([\w.=% -]+)$/, "namespace $1 $2"],
  [/^get (node|shard|region|operation|user)s?$/, "$1 list"],
  [/^get (shard|operation)s? (\d+)$/, "$1 show $2"],
  [/^get nodes? \S+$/, "node list"],
  [/^get events$/, "history"],
  [/^delete nodes? ([\w.-]+)$/, "node remove $1"],
  [/^delete users? ([\w.-]+)$/, "user delete $1"],
];

const resourceWords = [
  "cluster",
  "import",
  "link",
  "member",
  "namespace",
  "node",
  "ns",
  "operation",
  "origin",
  "profile",
  "region",
  "shard",
  "tag",
  "token",
  "user",
];

const checkHealth = "check `cachectl status`";
const nextSteps: Readonly<Record<string, string>> = {
  UNKNOWN_NAMESPACE: "see `cachectl namespace list`",
  NAMESPACE_EXISTS: "change it with `cachectl namespace set`",
  BUDGET_EXCEEDED: "see `cachectl memory`",
  OUT_OF_MEMORY: "see `cachectl memory`",
  PERMISSION_DENIED: "an administrator can add roles with `cachectl user grant`",
  NO_LEADER: "check `cachectl raft status`",
  ORIGIN_FAILED: "check `cachectl origin status`",
  NO_PRIMARY: checkHealth,
  DEADLINE_EXCEEDED: `${checkHealth}, or raise --timeout`,
};

/** The next step after a failure, unless its message gives one. */
export function nextStep({ code, outcome, message }: Failure): string | undefined {
  if (code === "USAGE" || code === "INTERRUPTED" || /cachectl |known nodes/.test(message))
    return undefined;
  if (outcome === "indeterminate") return `any change may have been applied; ${checkHealth}`;
  if (/^no node (?:can be reached|responded)/.test(message)) {
    if (message.endsWith("?")) return "If so, check --endpoints or --profile";
    return "check that the cluster is running, and --endpoints or --profile";
  }
  if (/ is not (?:active|an eligible voter)$/.test(message)) return "see `cachectl node list`";
  const fenced = code === "CONFLICT" ? /(\S+) is FENCED\b/.exec(message)?.[1] : undefined;
  if (fenced !== undefined) return fencedAdvice(fenced);
  if (code !== "NOT_FOUND") return nextSteps[code];
  const noun = /^(?:there is )?(?:no )?(shard|node|operation|user) /.exec(message)?.[1];
  return noun && `see \`cachectl ${noun} list${noun === "operation" ? " --all" : ""}\``;
}

/** What the state FENCED means, and how a node leaves it. */
export function fencedAdvice(node: string): string {
  const remove = `run \`cachectl node remove ${node}\` if it will not return`;
  const advice = `restart it or check its network, or ${remove}`;
  return `the leader has lost contact with ${node}: ${advice}, which abandons any last replicas`;
}

/** Adds our equivalent to the error for another tool's command line. */
export function withEquivalent(error: unknown, program: Command): unknown {
  if (!(error instanceof CommanderError)) return error;
  const [verb = "", ...rest] = program.args;
  if (error.code === "commander.excessArguments") {
    const hint = resourceHint(verb, rest) ?? redisSetHint(verb, rest) ?? usageOf(program);
    return new UsageError(`too many arguments: ${hint}`);
  }
  if (error.code === "commander.unknownOption") {
    const hint = settingHint(program.args);
    return hint === undefined ? error : new UsageError(hint);
  }
  if (error.code !== "commander.unknownCommand") return error;
  const advice = equivalents.find(([, names]) => names.split(" ").includes(verb))?.[0];
  return advice ? new UsageError(`unknown command \`cachectl ${verb}\`; try ${advice}`) : error;
}

/** The usage line of the subcommand that the arguments name. */
function usageOf(command: Command, path = "usage:"): string {
  const [word = ""] = command.args;
  const next = command.commands.find((one) => [one.name(), ...one.aliases()].includes(word));
  const own = `${path} ${command.name()}`;
  return next === undefined ? `${own} ${command.usage()}` : usageOf(next, own);
}

/** Translates the options of Redis' SET. */
function redisSetHint(verb: string, args: readonly string[]): string | undefined {
  const options = `${args.slice(2).join(" ").toLowerCase()} `;
  if (verb !== "set" || !/^(?:[ep]x \d+ |[nx]x )+$/.test(options)) return undefined;
  const flags = options
    .replace(/ex (\d+)/, "--ttl $1s")
    .replace(/px (\d+)/, "--ttl $1ms")
    .replace("nx", "--if-absent")
    .replace("xx", "--if-present");
  return `did you mean ${flags.trimEnd()}?`;
}

/** Recognizes a namespace setting that was written as an option. */
function settingHint(args: readonly string[]): string | undefined {
  if (!/^(?:namespace|ns) (?:create|set) /.test(args.join(" "))) return undefined;
  for (const [at, arg] of args.entries()) {
    const [, flag = "", inline] = /^--([\w-]+)(?:=(.*))?$/.exec(arg) ?? [];
    const name = canonicalName(flag === "ttl" ? "ttl_default" : flag.replaceAll("-", "_"));
    if (!namespaceFieldNames.some((one) => one === name)) continue;
    const value = inline ?? /^[^-=][^=]*$/.exec(args[at + 1] ?? "")?.[0] ?? "VALUE";
    return `unknown option '--${flag}'; write settings as ${name}=${value}`;
  }
  return undefined;
}

/** A tag may contain commas, so this only prints a note. */
export function noteTagList(context: Context, tags: readonly string[] = []): void {
  if (!tags.some((tag) => tag.includes(","))) return;
  context.note("cachectl: a comma is part of the tag; repeat --tag for several tags");
}

/** Recognizes an item command whose keys look like a resource, as in `delete namespace users`. */
export function resourceHint(verb: string, args: readonly string[]): string | undefined {
  const [name = "", ...values] = args;
  const hasSettings =
    verb === "set" && !namespaceNameProblem(name) && assignmentProblems(values).length === 0;
  const line = [verb, ...(hasSettings ? ["namespace"] : []), ...args].join(" ");
  const match = resourceCommands.find(([pattern]) => pattern.test(line));
  return match && `\`${verb}\` acts on keys; did you mean \`cachectl ${line.replace(...match)}\`?`;
}

/** Whether a word names something that `cachectl` manages, other than a key. */
export function isResourceWord(word: string): boolean {
  return resourceWords.some((one) => word === one || word === `${one}s`);
}

/** Only `keys` matches patterns. An inner question mark is ignored, since keys may be URLs. */
export function hasPattern(names: readonly string[]): boolean {
  return names.some((name) => /\*|\[\w-\w\]|\?$/.test(name));
}
