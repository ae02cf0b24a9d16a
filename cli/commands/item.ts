// `cachectl get|set|delete|ttl`: reads and writes individual items.

import type { Command } from "commander";
import { limits } from "../../src/model/limits.js";
import { isUnevictable, type NamespaceConfig } from "../../src/model/namespace-config.js";
import { durationProblem, parseDuration, parseDurationWithUnit } from "../../src/model/quantity.js";
import type { Key, SetOptions } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import { type ExitCode, exitCodes, UsageError } from "../exit-code.js";
import { hasPattern, isResourceWord, noteTagList, resourceHint } from "../hints.js";
import { type KeyFileFlag, keyFileHelp, readKeys } from "../key-file.js";
import {
  changeInBatches,
  type KeyListFlags,
  keyRecord,
  nameOf,
  readKeyList,
  withKeyListOptions,
} from "../key-list.js";
import { keyText, namesText } from "../output/key-text.js";
import { countText, durationText } from "../output/table.js";
import {
  argument,
  type Call,
  choiceOption,
  collect,
  durationOption,
  integerOption,
  type RegisterVerb,
} from "../verb.js";
import { showItem } from "./item-value.js";

const inNamespace = { namespace: true };
const concerns = ["async", "coherent", "insync"] as const;

export function addItemVerbs(program: Command, register: RegisterVerb): void {
  addGet(program, register);
  addSet(program, register);
  addDelete(program, register);
  addTtl(program, register);
}

function addGet(program: Command, register: RegisterVerb): void {
  const get = program
    .command("get")
    .description("print the value of a key; exit code 3 if it does not exist")
    .argument("<key>")
    .option("--read-mode <mode>", "linearizable or any", choiceOption(["linearizable", "any"]))
    .option("--key-file", keyFileHelp);
  register<KeyFileFlag & { readMode?: "linearizable" | "any" }>(
    get,
    async (context, call): Promise<ExitCode> => {
      const key = await keyOf(context, call);
      const items = await context.items();
      const pending = items.lookup(key, { readMode: call.options.readMode });
      const lookup = await context.withProgress(readingFrom(context), pending);
      if (lookup.status === "MISS") {
        context.note(`cachectl: no such key in namespace ${context.namespace}`);
        noteMistake(context, "get", call);
        context.emit({ status: "MISS", key: nameOf(key), value: null }, () => "");
        return exitCodes.notFound;
      }
      return showItem(context, key, lookup);
    },
    inNamespace,
  );
}

type SetFlags = KeyFileFlag & {
  /** False for --no-ttl. */
  ttl?: number | false;
  tag?: readonly string[];
  ifAbsent?: boolean;
  ifPresent?: boolean;
  ifVersion?: number;
  writeConcern?: (typeof concerns)[number];
};

function addSet(program: Command, register: RegisterVerb): void {
  const set = program
    .command("set")
    .alias("put")
    .description("write an item; exit code 1 if its condition is not met")
    .argument("<key>")
    .argument("<value>", "the value; `-` reads stdin")
    .option("--ttl <duration>", "time to live, such as 30s or 10m", durationOption)
    .option("--no-ttl", "store the item without expiry")
    .option("--tag <tag>", "tag for invalidation (repeatable)", collect)
    .option("--if-absent", "write only if the key does not exist")
    .option("--if-present", "write only if the key exists")
    .option("--if-version <n>", "write only if the item has this version", versionOption)
    .option("--write-concern <when>", concerns.join(", "), choiceOption(concerns))
    .option("--key-file", keyFileHelp);
  // commander treats both as one option, so the last one would silently win.
  const expiries = new Set<string>();
  for (const name of ["ttl", "no-ttl"]) set.on(`option:${name}`, () => expiries.add(name));
  register<SetFlags>(
    set,
    async (context, call): Promise<ExitCode> => {
      if (expiries.size > 1) throw new UsageError("--ttl cannot be combined with --no-ttl");
      const text = argument(call, 1);
      if (text === "-" && call.options.keyFile && call.args[0] === "-") {
        throw new UsageError("cannot read both the key and the value from stdin");
      }
      const key = await keyOf(context, call);
      const options = setOptions(context, call.options);
      const value = text === "-" ? await context.terminal.input() : Buffer.from(text);
      const items = await context.items();
      const result = await context.change(writingInto(context), items.set(key, value, options));
      const { stored, version, achieved } = result;
      const status = stored ? "STORED" : "CONDITION_NOT_MET";
      const name = namesText("key", [key], call.options.keyFile);
      const item = `${name} in namespace ${context.namespace}`;
      const current = version === 0 ? "does not exist" : `exists with version ${version}`;
      context.emit({ status, key: nameOf(key), version, achieved }, () =>
        stored
          ? `stored ${item}, version ${version}, on ${countText(achieved, "replica")}`
          : `not stored: condition not met; the key ${current}`,
      );
      noteMistake(context, "set", call);
      return stored ? exitCodes.ok : exitCodes.failed;
    },
    inNamespace,
  );
}

const versionOption = integerOption(0, Number.MAX_SAFE_INTEGER);

function setOptions(context: Context, flags: SetFlags): SetOptions {
  const conditions = [flags.ifAbsent, flags.ifPresent, flags.ifVersion !== undefined];
  if (conditions.filter(Boolean).length > 1) {
    throw new UsageError("specify only one of --if-absent, --if-present and --if-version");
  }
  const tags = flags.tag ?? [];
  if (tags.length > limits.tagsPerItemMax) {
    throw new UsageError(`at most ${limits.tagsPerItemMax} tags are allowed, got ${tags.length}`);
  }
  noteTagList(context, tags);
  return {
    tags,
    ttl: flags.ttl === false ? "none" : flags.ttl && withUnit(flags.ttl),
    ifAbsent: flags.ifAbsent,
    ifPresent: flags.ifPresent,
    ifVersion: flags.ifVersion,
    writeConcern: flags.writeConcern,
  };
}

function addDelete(program: Command, register: RegisterVerb): void {
  const remove = program
    .command("delete")
    .alias("del")
    .description("delete items, and with a write policy also their rows in the origin database")
    .argument("[key...]")
    .option("--key-file", keyFileHelp);
  withKeyListOptions(remove).option(
    "--yes",
    "skip the questions about --keys-from and suspicious keys",
  );
  register<DeleteFlags>(remove, runDelete, inNamespace);
}

type DeleteFlags = KeyListFlags & { readonly yes?: boolean };

/** Concurrent deletes. Under a write policy, each one is a database statement. */
const deleteBatchMax = 128;

async function runDelete(context: Context, call: Call<DeleteFlags>): Promise<ExitCode> {
  const { keysFrom, keyFile, yes } = call.options;
  if (keysFrom === undefined && call.args.length === 0) {
    throw new UsageError("missing required argument 'key', or --keys-from");
  }
  const requested = await readKeyList(context, call);
  if (!keyFile && !yes) await confirmIfResource(context, call.args);
  const items = await context.items();
  // A delete does not fail for lack of the settings.
  const view = context.client.admin.namespace(context.namespace).catch(() => undefined);
  if (keysFrom !== undefined && !yes && requested.length > 0) {
    await confirmRows(context, requested.length, (await view)?.config, keysFrom.includes("-"));
  }
  const list = { what: writingInto(context), keys: requested, batchKeysMax: deleteBatchMax };
  const results = await changeInBatches(context, list, (batch) =>
    Promise.all(batch.map((key) => items.delete(key))),
  );
  const existed = results.flat();
  const keys = requested.map((key, index) => ({
    ...(typeof key === "string" ? { key } : keyRecord(key)),
    existed: existed[index] ?? false,
  }));
  const deleted = existed.filter(Boolean).length;
  const config = (await view)?.config;
  const writePolicy = config?.writePolicy === "cache" ? undefined : config?.writePolicy;
  const result = { deleted, keys, ...(writePolicy && { writePolicy }) };
  context.emit(result, () => deletionText(context, deleted, keys.length, config));
  if (deleted < keys.length) noteMistake(context, "delete", call);
  return exitCodes.ok;
}

/** This also stops a script: one pipeline could empty a table. */
async function confirmRows(
  context: Context,
  count: number,
  known: NamespaceConfig | undefined,
  hasReadStdin: boolean,
): Promise<void> {
  const { namespace, terminal, client } = context;
  const { writePolicy } = known ?? (await client.admin.namespace(namespace)).config;
  if (writePolicy === "cache") return;
  const risk =
    `${namespace} has write_policy=${writePolicy}, so this deletes up to ` +
    `${countText(count, "database row")}; \`cachectl invalidate\` removes only cached copies`;
  if (terminal.ask === undefined || hasReadStdin) {
    throw new UsageError(`namespace ${risk}. To delete the rows, add --yes`);
  }
  await context.confirm(`Namespace ${risk}. Delete the rows?`);
}

/** `delete namespace users`, in the word order of kubectl, would delete two keys and their rows. */
async function confirmIfResource(context: Context, keys: readonly string[]): Promise<void> {
  if (keys.length < 2 || !isResourceWord(keys[0] ?? "")) return;
  const hint = resourceHint("delete", keys) ?? "`delete` acts on keys.";
  const names = keys.map((key) => `"${keyText(Buffer.from(key))}"`).join(", ");
  const target = `the keys ${names} in namespace ${context.namespace}`;
  if (context.terminal.ask === undefined) {
    const { config } = await context.client.admin.namespace(context.namespace);
    if (!isUnevictable(config) && config.writePolicy === "cache") return;
    throw new UsageError(`${hint}\nTo delete ${target}, add --yes`);
  }
  await context.confirm(`${hint}\nDelete ${target}?`);
}

/** An origin does not report whether it had the row. */
function deletionText(
  { namespace }: Context,
  existed: number,
  total: number,
  config: NamespaceConfig | undefined,
): string {
  const plain = `deleted ${existed} of ${countText(total, "key")} in namespace ${namespace}`;
  if (config === undefined)
    return `${plain}; with a write policy, the origin's rows are deleted too`;
  const keys = `${countText(total, "key")} from the origin database (${existed} cached)`;
  if (config.writePolicy === "write_through") return `deleted ${keys}`;
  if (config.writePolicy === "write_behind") return `queued the deletion of ${keys}`;
  const isMigrating = config.import !== "none" && config.import !== "finished";
  return isMigrating ? `${plain}, also on the source server of the migration` : plain;
}

function addTtl(program: Command, register: RegisterVerb): void {
  const ttl = program
    .command("ttl")
    .description("show or change an item's time to live")
    .argument("<key>")
    .argument("[duration]", "new TTL: a duration such as 10m, `none` or `default`")
    .option("--key-file", keyFileHelp);
  register<KeyFileFlag>(
    ttl,
    async (context, call): Promise<ExitCode> => {
      const key = await keyOf(context, call);
      const requested = call.args[1];
      const choice = requested === undefined ? undefined : ttlArgument(requested);
      const items = await context.items();
      const lookup =
        choice === undefined
          ? await context.withProgress(readingFrom(context), items.lookup(key))
          : undefined;
      const touched =
        choice === undefined
          ? undefined
          : await context.change(writingInto(context), items.touch(key, { ttl: choice }));
      const exists = lookup?.status === "HIT" || touched?.touched === true;
      const remainingMs = lookup?.status === "HIT" ? lookup.ttlMs : touched?.ttlMs;
      if (!exists) context.note(`cachectl: no such key in namespace ${context.namespace}`);
      if (!exists) noteMistake(context, "ttl", call);
      const status = exists ? (touched === undefined ? "HIT" : "TOUCHED") : "MISS";
      context.emit({ status, key: nameOf(key), ttlMs: remainingMs ?? null }, () => {
        if (!exists) return "";
        if (remainingMs === undefined) return touched ? "removed the TTL" : "does not expire";
        return `${touched ? "set the TTL to " : ""}${durationText(remainingMs)}`;
      });
      return exists ? exitCodes.ok : exitCodes.notFound;
    },
    inNamespace,
  );
}

/** Any text is a valid key, so a command line that meant something else still runs. */
function noteMistake(context: Context, verb: string, { args, options }: Call<KeyFileFlag>): void {
  if (options.keyFile) return;
  const hint =
    verb !== "set" && hasPattern(args)
      ? "patterns are not expanded; `cachectl keys` lists the keys that match one"
      : resourceHint(verb, args);
  if (hint !== undefined) context.note(`cachectl: ${hint}`);
}

async function keyOf(context: Context, call: Call<KeyFileFlag>): Promise<Key> {
  const [key = ""] = await readKeys(context, [argument(call, 0)], call.options);
  return key;
}

/** The progress text. It omits the key, which may be long or binary. */
function readingFrom({ namespace }: Context): string {
  return `reading from namespace ${namespace}`;
}

function writingInto({ namespace }: Context): string {
  return `writing to namespace ${namespace}`;
}

/** The SDK would add its own warning about a small number without a unit. */
function withUnit(ms: number): `${number}ms` {
  return `${ms}ms`;
}

function ttlArgument(text: string): `${number}ms` | "none" | "default" {
  if (text === "none" || text === "default") return text;
  const ms = parseDurationWithUnit(text);
  if (ms !== parseDuration(text)) throw new UsageError(`the TTL ${durationProblem(text)}`);
  if (ms !== undefined && ms >= 1 && ms <= limits.ttlMsMax) return withUnit(ms);
  throw new UsageError(`invalid TTL "${text}": expected a duration such as 10m, none or default`);
}
