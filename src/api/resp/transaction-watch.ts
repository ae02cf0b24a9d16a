// The rules that make WATCH fail closed.
//
// Invariant: every write to a watched key is in an atomic operation (step) that checks the watched
// keys. If that is impossible, or WATCH has failed, no part of the transaction runs.

import type { Slot } from "../../model/ids.js";
import { type ErrorReply, errorReply } from "../../protocol/resp/reply.js";
import { keysOf, type SlotOf } from "../../redis/commands/command.js";
import { type Args, textOf } from "../../redis/types/args.js";
import {
  type Client,
  type Command,
  isClientCommand,
  type QueuedCommand,
  type WatchedKey,
} from "./client.js";
import { isScript } from "./commands/scripting.js";
import { isBarrier, type Piece, type SlotStep, type Stage } from "./transaction-plan.js";

export const notAtomicError = errorReply(
  "EXECABORT Transaction discarded because its writes to watched keys cannot run as one atomic " +
    "operation; put them first, and declare the keys of scripts",
);

/** Commands that change the watched keys of their own transaction. */
const invalidatingCommands = new Set(["flushdb", "flushall", "holdfast.invalidate"]);
const storingCommands = new Set(["sort", "georadius", "georadiusbymember"]);
const noKeys: Args = [];

/** More watched keys than this are handled in time slices. */
export const watchedAtOnce = 1024;

/** The slots of the watched keys, each prefixed with its namespace. */
export function watchedSlots({ services }: Client, watched: readonly WatchedKey[]): Set<string> {
  const names = new Set<string>();
  let last: { readonly namespace: string; readonly slotOf: SlotOf; slot?: Slot } | undefined;
  for (const { namespace, key } of watched) {
    if (last?.namespace !== namespace)
      last = { namespace, slotOf: services.dispatcher.options.slots.slotsOf(namespace) };
    const slot = last.slotOf(key);
    if (slot !== last.slot) names.add(`${namespace} ${slot}`);
    last.slot = slot;
  }
  return names;
}

/** Remembers a failed WATCH, since a pipelining client sends its transaction regardless. */
export function recordFailedWatch(client: Client, keys: Args, failure: string): void {
  const { namespace, watched } = client;
  const known = watchedNames(watched, namespace);
  for (const key of keys) {
    if (!known.has(textOf(key))) watched.push({ key: key.slice(), namespace, mark: "", failure });
  }
}

export function watchedNames(watched: readonly WatchedKey[], namespace: string): Set<string> {
  return new Set(
    watched.filter((one) => one.namespace === namespace).map(({ key }) => textOf(key)),
  );
}

/** The reply of EXEC after a failed WATCH; undefined if no failure affects the transaction. */
export function failedWatchError(
  client: Client,
  queued: readonly QueuedCommand[],
  watched: readonly WatchedKey[],
): ErrorReply | undefined {
  const { dispatcher } = client.services;
  for (const { key, namespace, failure } of watched) {
    if (failure === undefined) continue;
    if (!failure.startsWith("MOVED ")) {
      return errorReply(`EXECABORT Transaction discarded because WATCH failed: ${failure}`);
    }
    // A redirected client returns this connection to its pool without UNWATCH.
    const slotOf = dispatcher.options.slots.slotsOf(namespace);
    const slots = queued.flatMap(({ command, args }) => keysOf(command, args).map(slotOf));
    if (slots.includes(slotOf(key))) return errorReply(failure);
  }
  return undefined;
}

/** Decides where a transaction checks its watched keys. */
export class WatchGuard {
  readonly watched: readonly WatchedKey[];
  /** The step that checks the keys atomically; undefined means that they are checked beforehand. */
  readonly step: SlotStep | undefined;
  /** Whether that step may run before everything else. */
  readonly isFirst: boolean = false;
  readonly #client: Client;
  readonly #stages: readonly Stage[];
  /** Both are prefixed with the namespace. */
  #keyNames: ReadonlySet<string> | undefined;
  readonly #slots: ReadonlySet<string>;

  constructor(client: Client, stages: readonly Stage[], watched: readonly WatchedKey[]) {
    this.watched = watched;
    this.#client = client;
    this.#stages = stages;
    this.#slots = watchedSlots(client, watched);
    const isWatched = ({ namespace, slot }: SlotStep): boolean =>
      this.#slots.has(`${namespace} ${slot}`);
    let isFirst = true;
    for (const stage of this.#slots.size === 1 ? stages : []) {
      this.step = "steps" in stage ? stage.steps.find(isWatched) : undefined;
      this.isFirst = isFirst && this.step !== undefined;
      if (this.step !== undefined) break;
      if ("single" in stage && invalidatingCommands.has(stage.single.command.name)) break;
      isFirst &&= !isBarrier(stage);
    }
  }

  /** Whether nothing outside its step may write a watched key. */
  get isAtomic(): boolean {
    // ⚑ watched-writes-are-atomic
    const hasUnguardedWrite = this.#stages.some((stage) =>
      "single" in stage
        ? this.mayWrite(stage.single.namespace, [stage.single])
        : stage.steps.some(
            (step) => step !== this.step && this.mayWrite(step.namespace, step.pieces),
          ),
    );
    return !hasUnguardedWrite;
  }

  /**
   * Whether the units of a step may run one by one. Scripts that declare other keys may follow the
   * first unit if that leaves the watched keys unchanged, since they can then be checked again.
   */
  mayDivide(namespace: string, [first = [], ...others]: readonly Piece[][]): boolean {
    const later = others.flat();
    if (!this.mayWrite(namespace, later)) return true;
    const declaresOthers = ({ script }: Piece): boolean =>
      script?.keys.length !== 0 &&
      script?.keys.every((key) => !this.#keys().has(`${namespace} ${textOf(key)}`)) === true;
    return !this.mayWrite(
      namespace,
      [...first, ...later].filter((one) => !declaresOthers(one)),
    );
  }

  /** Whether any of these commands may write a watched key. */
  mayWrite(namespace: string, commands: readonly Pick<Piece, "command" | "args">[]): boolean {
    if (this.watched.length === 0) return false;
    return commands.some(({ command, args }) => {
      if (command.writes !== true) return false;
      const keys = keysOf(command, args);
      if (!isClientCommand(command)) {
        const named = [...keys, ...destinationsOf(command, args)];
        return named.some((key) => this.#keys().has(`${namespace} ${textOf(key)}`));
      }
      if (!isScript(command)) return false;
      // A script may write any key of its slot, and without keys it chooses the slot.
      if (!keys[0]?.length) return this.watched.some((one) => one.namespace === namespace);
      return this.#slots.has(this.#slotName(namespace, keys[0]));
    });
  }

  /** Built on demand, since a transaction of one step does not need it. */
  #keys(): ReadonlySet<string> {
    const { watched } = this;
    this.#keyNames ??= new Set(watched.map(({ namespace, key }) => `${namespace} ${textOf(key)}`));
    return this.#keyNames;
  }

  #slotName(namespace: string, key: Uint8Array): string {
    return `${namespace} ${this.#client.services.dispatcher.options.slots.slotsOf(namespace)(key)}`;
  }
}

/** SORT and GEORADIUS name their destination in an option, so it is not among their keys. */
export function destinationsOf({ name }: Command, args: Args): Args {
  if (!storingCommands.has(name)) return noKeys;
  return args.filter((_, at) => /^STORE(DIST)?$/.test(optionOf(args[at - 1])));
}

function optionOf(arg: Uint8Array | undefined): string {
  return arg === undefined || arg.length > 16 ? "" : textOf(arg).toUpperCase();
}
