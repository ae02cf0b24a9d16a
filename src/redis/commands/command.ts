// The definition of a Redis command: metadata (arity, key positions, flags) and one function.
// Command tables, help and docs/reference/redis-compatibility.md are derived from it. Data commands
// run in an atomic operation (step) on the shard's primary.

import type { Slot } from "../../model/ids.js";
import type { Reply } from "../../protocol/resp/reply.js";
import { type Args, crossSlot, textOf, unsupported, upper, wrongArity } from "../types/args.js";
import type { Items } from "../types/items.js";

/** Where the keys are among the arguments. `last` counts from the end if it is negative. */
export type KeyIndexes =
  | { readonly first: number; readonly last: number; readonly step: number }
  /**
   * The argument at `count` is the number of keys that follow. `store` is an optional destination
   * key.
   */
  | { readonly count: number; readonly store?: number; readonly step?: number }
  /** The first half of the arguments after STREAMS. */
  | { readonly half: "STREAMS" };

export type CommandGroup =
  | "string"
  | "generic"
  | "hash"
  | "set"
  | "list"
  | "sorted-set"
  | "stream"
  | "bitmap"
  | "hyperloglog"
  | "geo"
  | "connection"
  | "server"
  | "cluster"
  | "transactions"
  | "scripting"
  | "pubsub"
  | "tags"
  | "coordination";

/** How a database finds the slot of a key. */
export type SlotOf = (key: Uint8Array) => Slot;

type OperationLabel = "get" | "set" | "increment" | "delete" | "step";

export type CommandInfo = {
  /** In lower case. */
  readonly name: string;
  /** The number of arguments; a negative value gives the minimum. */
  readonly arity: number;
  readonly group: CommandGroup;
  readonly summary: string;
  /** Absent if the command takes no keys. */
  readonly keys?: KeyIndexes | undefined;
  /** Whether it may change items. */
  readonly writes?: boolean | undefined;
  /** Its label in request metrics. Absent for commands that access no item. */
  readonly operation?: OperationLabel | undefined;
  /** The arity of each subcommand, keyed by lowercase name. */
  readonly parts?: Readonly<Record<string, number>> | undefined;
  /**
   * Lets a transaction fail before its first effect.
   * @throws {CacheError} when the command would be rejected for its arguments alone
   */
  readonly precheck?: ((args: Args, slotOf: SlotOf) => void) | undefined;
};

/** A command on items of one slot. It runs alone or as a part of a step. */
export type ItemCommand = CommandInfo & {
  /** @throws {CommandError} before it has changed anything */
  readonly run: (items: Items, args: Args) => Reply;
  /** Whether it returns the elements of one collection, which may be many; see long-reads.ts. */
  readonly isLong?: boolean | undefined;
  /**
   * The blocking timeout in milliseconds: 0 for no timeout, undefined if the command does not
   * block.
   * @throws {CommandError} when the timeout argument is invalid
   */
  readonly waitMs?: ((args: Args) => number | undefined) | undefined;
  /** How to combine replies if the keys span slots. If absent, cross-slot calls are rejected. */
  readonly spread?: "list" | "sum" | "ok" | undefined;
  /** Whether its lookups count as hits or misses. Default: unless it writes. */
  readonly reads: boolean;
  /** Whether its lookups are uses for eviction. Default: unless the client has set NO-TOUCH. */
  readonly touches?: boolean | undefined;
  /** Default: `step`. */
  readonly operation: OperationLabel;
};

const oneKey: KeyIndexes = { first: 1, last: 1, step: 1 };
export const everyKey: KeyIndexes = { first: 1, last: -1, step: 1 };

type CommandSpec = Pick<ItemCommand, "run"> & Partial<ItemCommand>;

/** The commands of one family, by name. Each has one key by default. */
export function itemCommands(
  group: CommandGroup,
  rows: Readonly<Record<string, readonly [arity: number, summary: string, row: CommandSpec]>>,
): ItemCommand[] {
  return Object.entries(rows).map(([name, [arity, summary, row]]) => {
    const { keys = oneKey, writes, parts, precheck, isLong, waitMs, spread } = row;
    const help = parts && helpOf(name, parts);
    const run: ItemCommand["run"] =
      help === undefined ? row.run : (items, args) => (isHelp(args) ? help : row.run(items, args));
    // Every command has every field, so that V8 sees one object layout.
    return {
      name,
      arity,
      group: row.group ?? group,
      summary,
      keys,
      writes,
      parts,
      precheck,
      run,
      isLong,
      waitMs,
      spread,
      reads: row.reads ?? writes !== true,
      touches: row.touches,
      operation: row.operation ?? "step",
    };
  });
}

/**
 * Defines a command that removes elements by name. Applications invalidate with these, so a
 * failover must not undo one, nor an earlier removal that made it a no-op.
 */
export function removalCommand(run: ItemCommand["run"]): CommandSpec {
  return {
    writes: true,
    run: (items, args) => {
      // ⚑ removal-awaits-replicas
      items.awaitReplicas();
      return run(items, args);
    },
  };
}

/** Whether the subcommand is HELP. */
export function isHelp([, second]: Args): boolean {
  return second?.length === 4 && textOf(second).toLowerCase() === "help";
}

/** Builds the reply to a HELP subcommand. */
export function helpOf(name: string, parts: NonNullable<CommandInfo["parts"]>): Reply {
  const head = `${name.toUpperCase()} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:`;
  const lines = [head, ...Object.keys(parts).map((part) => part.toUpperCase()), "HELP"];
  return lines.map((text) => ({ kind: "status", text }));
}

/** The indexes of the keys that a request names. */
export function keyIndexesOf({ keys }: CommandInfo, args: Args): number[] {
  if (keys === undefined) return [];
  const indexes: number[] = [];
  if ("half" in keys) {
    // A group or a consumer may have the name of the keyword.
    const from = upper(args[1] ?? new Uint8Array(0)) === "GROUP" ? 4 : 1;
    const head = args.findIndex((arg, at) => at >= from && upper(arg) === keys.half);
    const count = head < 0 ? 0 : Math.floor((args.length - head - 1) / 2);
    return Array.from({ length: count }, (_, at) => head + 1 + at);
  }
  if ("count" in keys) {
    if (keys.store !== undefined) indexes.push(keys.store);
    const count = Number(textOf(args[keys.count] ?? new Uint8Array(0)));
    const { step = 1 } = keys;
    const end = keys.count + 1 + (Number.isInteger(count) ? count * step : 0);
    // The command itself rejects an invalid key count.
    if (end > args.length) return indexes;
    for (let at = keys.count + 1; at < end; at += step) indexes.push(at);
    return indexes;
  }
  // A command with an incomplete pair must reach one slot unsplit, where it is rejected.
  if (keys.last === -1 && (args.length - keys.first) % keys.step !== 0) return [keys.first];
  const last = keys.last < 0 ? args.length + keys.last : Math.min(keys.last, args.length - 1);
  for (let at = keys.first; at <= last; at += keys.step) indexes.push(at);
  return indexes;
}

export function keysOf(command: CommandInfo, args: Args): Uint8Array[] {
  if (command.keys === oneKey) return args[1] === undefined ? [] : [args[1]];
  const keys: Uint8Array[] = [];
  for (const at of keyIndexesOf(command, args)) if (args[at] !== undefined) keys.push(args[at]);
  return keys;
}

/** @throws {CacheError} when the keys are in several slots */
export function requireOneSlot(keys: readonly Uint8Array[], slotOf: SlotOf): void {
  if (keys.length > 1 && new Set(keys.map(slotOf)).size > 1) throw unsupported(crossSlot);
}

function matchesArity(arity: number, args: number): boolean {
  return arity < 0 ? args >= -arity : args === arity;
}

/** Why a request is malformed, with Redis' error text; undefined if it is not. */
export function syntaxProblem({ name, arity, parts }: CommandInfo, args: Args): string | undefined {
  if (!matchesArity(arity, args.length)) return wrongArity(name);
  const second = args[1];
  if (parts === undefined || second === undefined) return undefined;
  if (isHelp(args)) return args.length === 2 ? undefined : wrongArity(`${name}|help`);
  const part = textOf(second).toLowerCase();
  const needed = Object.hasOwn(parts, part) ? parts[part] : undefined;
  if (needed === undefined) {
    return `ERR unknown subcommand '${textOf(second)}'. Try ${name.toUpperCase()} HELP.`;
  }
  return matchesArity(needed, args.length) ? undefined : wrongArity(`${name}|${part}`);
}
