// Turns a transaction's queued commands into stages that run in sequence. All commands and scripts
// on one slot become one atomic operation (step), so that a rejection rolls them back together.

import { emptyBytes } from "../../base/bytes.js";
import type { Slot } from "../../model/ids.js";
import { slotCount } from "../../model/slot.js";
import { errorReply, ok, type Reply } from "../../protocol/resp/reply.js";
import { type Args, CommandError } from "../../redis/types/args.js";
import type { SingleSlotNamespaces } from "../../service/single-slot-namespaces.js";
import type { WatchedKey } from "./client.js";
import { type Client, type Command, isClientCommand, type QueuedCommand } from "./client.js";
import { isScript, noScript, parseScriptCall, type ScriptCall } from "./commands/scripting.js";
import type { Database } from "./databases.js";
import { argsForSlot, groupBySlot, mergeReplies } from "./multi-key.js";

/** A command, a script, or one slot's part of a multi-slot command. */
export type Piece = {
  readonly command: Command;
  readonly args: Args;
  readonly script?: ScriptCall | undefined;
  /**
   * Consecutive commands on one slot have the same number. Such a unit is always atomic; a step
   * that is too large is divided only between units.
   */
  readonly unit: number;
  /** The command's index in the transaction. */
  readonly position: number;
  /** Receives its reply. */
  readonly replies: Reply[];
};

export type SlotStep = Database & {
  readonly slot: Slot;
  readonly key: Uint8Array;
  readonly pieces: Piece[];
};

export type Stage =
  /** Steps that start together. */
  | { readonly steps: readonly SlotStep[] }
  /** A command that this node serves, or that may concern any slot. */
  | { readonly single: QueuedCommand; readonly position: number; readonly replies: Reply[] };

export type TransactionPlan = {
  readonly stages: readonly Stage[];
  /** The reply of each queued command, once the stages have run. */
  readonly replies: readonly (() => Reply)[];
};

/**
 * Slots run in the order of their first commands, so that a job is stored before its id is queued.
 * A transaction of this many commands is a bulk load: consecutive calls of the same command run
 * concurrently.
 */
export const bulkCommandsMin = 64;

const keylessGroups: readonly string[] = ["pubsub", "cluster", "connection"];
const keylessCommands = new Set(
  "time role command module function slowlog wait waitaof unwatch".split(" "),
);

/** Whether a command reads and writes no items, so that it may run after those that follow it. */
export function isIndependent(command: Command): boolean {
  const { name, group } = command;
  if (!isClientCommand(command)) return true;
  return keylessGroups.includes(group) || keylessCommands.has(name);
}

export function isBarrier(stage: Stage): boolean {
  return "single" in stage && !isIndependent(stage.single.command);
}

/**
 * @param watched one of the watched keys
 * @param startsTogether whether the steps may start at once, since a queue keeps their order or
 * nobody can observe it
 */
export function planTransaction(
  client: Client,
  queued: readonly QueuedCommand[],
  watched: WatchedKey | undefined,
  startsTogether: boolean,
): TransactionPlan {
  const planner = new Planner(client, queued.length >= bulkCommandsMin, watched, startsTogether);
  const replies = queued.map((one) => planner.add(one));
  return { stages: planner.finish(), replies };
}

class Planner {
  readonly #client: Client;
  readonly #slots: SingleSlotNamespaces;
  readonly #stages: Stage[] = [];
  /** The steps that later commands may join, by database and slot. */
  readonly #openSteps = new Map<number, SlotStep>();
  /** Independent commands, which run after the open steps. */
  readonly #deferred: Stage[] = [];
  /** Whether an earlier SCRIPT command in the transaction may change the script cache. */
  #areScriptsChanged = false;
  readonly #isBulk: boolean;
  readonly #startsTogether: boolean;
  /** A watched key. A script without keys may write it, and so is tried in its slot. */
  readonly #watched: WatchedKey | undefined;
  /** The last stage of steps, and the command that started it. */
  #last: { readonly steps: SlotStep[]; readonly startedBy: QueuedCommand } | undefined;
  #unit = 0;
  /** The index of the command being added. */
  #position = -1;

  constructor(
    client: Client,
    isBulk: boolean,
    watched: WatchedKey | undefined,
    startsTogether: boolean,
  ) {
    this.#startsTogether = startsTogether;
    this.#watched = watched;
    this.#isBulk = isBulk;
    this.#client = client;
    this.#slots = client.services.dispatcher.options.slots;
  }

  /** Returns a getter for the command's reply. */
  add(queued: QueuedCommand): () => Reply {
    const { command, args, namespace } = queued;
    const position = ++this.#position;
    // Every command carries its database.
    if (command.name === "select") {
      this.#newUnit();
      return () => ok;
    }
    if (isScript(command)) return this.#addScript(queued);
    if (command.name === "script") this.#areScriptsChanged = true;
    if (isClientCommand(command)) return this.#addSingle(queued);
    const groups = groupBySlot(command, args, this.#slots.slotsOf(namespace));
    const [only] = groups;
    // Such as OBJECT HELP.
    if (only === undefined) return this.#addSingle(queued);
    if (groups.length === 1)
      return this.#addPiece(queued, only, { command, args, unit: this.#unit });
    const unit = this.#newUnit();
    const replies = groups.map((group) => {
      const { pieces } = this.#stepFor(queued, group);
      const partReplies: Reply[] = [];
      const part = argsForSlot(command, args, group);
      pieces.push({ command, args: part, unit, position, replies: partReplies });
      return partReplies;
    });
    return () =>
      mergeReplies(
        command,
        groups,
        replies.map(([reply = null]) => reply),
      );
  }

  finish(): Stage[] {
    for (const stage of this.#deferred.splice(0)) this.#stages.push(stage);
    return this.#stages;
  }

  /** Allocates a unit number that no other command shares. */
  #newUnit(): number {
    this.#unit += 2;
    return this.#unit - 1;
  }

  #addScript(queued: QueuedCommand): () => Reply {
    const { command, args, namespace } = queued;
    if (this.#areScriptsChanged && command.name.startsWith("evalsha")) {
      return this.#addSingle(queued);
    }
    let script: ScriptCall | undefined;
    try {
      script = parseScriptCall(this.#client, args);
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      return () => errorReply(error.message);
    }
    if (script === undefined) return () => errorReply(noScript);
    const watched =
      !script.isRead && this.#watched?.namespace === namespace ? [this.#watched.key] : [];
    const keys = script.keys.length > 0 ? script.keys : watched;
    const slots = new Set(keys.map(this.#slots.slotsOf(namespace)));
    const [slot = this.#slots.homeOf(namespace)?.slot] = slots;
    // The command determines its slot at run time, or first reads keys of other slots.
    if (slot === undefined || slots.size > 1) return this.#addSingle(queued);
    const [key = emptyBytes] = keys;
    return this.#addPiece(queued, { slot, key }, { command, args, script, unit: this.#newUnit() });
  }

  #addPiece(
    queued: QueuedCommand,
    place: Pick<SlotStep, "slot" | "key">,
    call: Omit<Piece, "position" | "replies">,
  ): () => Reply {
    const { command, args, script, unit } = call;
    const piece: Piece = { command, args, script, unit, position: this.#position, replies: [] };
    this.#stepFor(queued, place).pieces.push(piece);
    return () => piece.replies[0] ?? null;
  }

  #stepFor(queued: QueuedCommand, { slot, key }: Pick<SlotStep, "slot" | "key">): SlotStep {
    const { database, namespace, command } = queued;
    const name = database * slotCount + slot;
    const open = this.#openSteps.get(name);
    if (open !== undefined) return open;
    const step = { database, namespace, slot, key, pieces: [] };
    this.#openSteps.set(name, step);
    const last = this.#last;
    const isRun = this.#isBulk && last?.startedBy.command === command && !isScript(command);
    if (last !== undefined && (last.startedBy === queued || isRun || this.#startsTogether)) {
      last.steps.push(step);
    } else {
      this.#last = { steps: [step], startedBy: queued };
      this.#stages.push({ steps: this.#last.steps });
    }
    return step;
  }

  #addSingle(single: QueuedCommand): () => Reply {
    const replies: Reply[] = [];
    if (!keylessGroups.includes(single.command.group)) this.#newUnit();
    const stage = { single, position: this.#position, replies };
    if (isIndependent(single.command)) this.#deferred.push(stage);
    // It must see the earlier commands, and none of the later ones.
    else {
      this.finish().push(stage);
      this.#openSteps.clear();
      this.#last = undefined;
    }
    return () => replies[0] ?? null;
  }
}
