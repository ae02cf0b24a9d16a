// Schedules one connection's data commands. Commands on the same slot take effect in order, on
// whichever node the slot is; all others run concurrently.

import { emptyBytes } from "../../base/bytes.js";
import type { Slot } from "../../model/ids.js";
import type { Logger } from "../../ports/logger.js";
import { type ItemCommand, keysOf } from "../../redis/commands/command.js";
import type { Args } from "../../redis/types/args.js";
import type { Reply } from "../../resp/reply.js";
import { failureReply } from "./admission.js";
import { BusySlots } from "./busy-slots.js";
import type { Client, Command } from "./client.js";
import { slotsAtOnce } from "./data.js";
import { plainReply, plainRequest } from "./plain.js";
import { knowsOwnChanges } from "./push/tracking.js";
import type { Due } from "./replies-due.js";
import { type Pipelined, type PipelineHost, pipelinedMax, runInOrder } from "./slot-pipeline.js";

/** The replies of the connection. */
export type Replies = {
  /** Whether its commands must take effect in their order. */
  readonly isOrdered: boolean;
  readonly logger: Logger;
  /** Keeps a place for the reply to the present request. */
  readonly open: () => Due;
  /** Answers the present request. */
  readonly answer: (reply: Reply) => void;
  readonly complete: (due: Due, reply: Reply) => void;
  /** @param due absent = it is the present request */
  readonly await: (reply: Promise<Reply>, done: () => void, due?: Due) => void;
  /** Tells a client that keeps values what it has changed itself. */
  readonly tellOwn: (keys: readonly Uint8Array[] | undefined, due?: Due) => void;
  /** Whether a command may begin whose reply may be large. */
  readonly hasRoomFor: (due: Due) => boolean;
  readonly isGone: () => boolean;
  readonly destroy: () => void;
  /** Lets the connection go on. */
  readonly wake: () => void;
};

/** Commands that change the database or the protocol, which a request of several turns reads. */
const switches = new Set(["select", "hello", "reset"]);

export class ItemRuns {
  readonly #client: Client;
  readonly #replies: Replies;
  readonly #busy = new BusySlots();
  /** Commands for other nodes that begin when reading pauses, so that they can travel together. */
  #gathered: Map<Slot, Pipelined[]> | undefined;
  /** Slots that have commands with a place for their reply that have yet to begin. */
  #pipelines = 0;
  /** Pipelines that wait until the client has taken replies. */
  readonly #paused: { readonly due: Due; readonly begin: () => void }[] = [];

  constructor(client: Client, replies: Replies) {
    this.#client = client;
    this.#replies = replies;
  }

  /** Whether any command runs at another node, or for longer than a turn. */
  get isBusy(): boolean {
    return !this.#busy.isEmpty;
  }

  /** Whether a command of this node has to wait for earlier ones on items. */
  holdsUp({ group, name }: Command): boolean {
    const mayOvertake = group === "connection" && this.#pipelines === 0 && !switches.has(name);
    return this.#replies.isOrdered && this.isBusy && !mayOvertake;
  }

  /** Runs a command on items. False = earlier requests of its slots have to end first. */
  run(command: ItemCommand, words: Args): boolean {
    const keys = keysOf(command, words);
    const slots = keys.map(
      this.#client.services.data.options.slots.slotsOf(this.#client.namespace),
    );
    const far = this.#slotToGather(slots);
    if (far === undefined && slots.some((slot) => this.#gathered?.has(slot))) this.beginGathered();
    const isWrite = command.writes === true;
    if (this.#replies.isOrdered && slots.some((slot) => this.#busy.holdsUp(slot, isWrite)))
      return false;
    if (far === undefined) {
      this.#start(command, words, slots);
      return true;
    }
    this.#gathered ??= new Map();
    const pipeline = this.#gathered.get(far) ?? [];
    this.#gathered.set(far, pipeline);
    pipeline.push({ command, words, slots, due: this.#replies.open() });
    if (pipeline.length === pipelinedMax) this.beginGathered();
    return true;
  }

  /** The slot of all these keys, if their command is to travel with others of that slot. */
  #slotToGather(slots: readonly Slot[]): Slot | undefined {
    const [first] = slots;
    if (first === undefined || this.#client.kind !== "proxy" || !this.#replies.isOrdered)
      return undefined;
    const { servesHere, imports } = this.#client.services.data.options;
    if (this.#gathered?.has(first) !== true && servesHere(first)) return undefined;
    // What a client keeps is noted command by command, as they begin.
    if (this.#client.tracker !== undefined || this.#client.isImporter) return undefined;
    if (this.#opensDatabase() || imports.relays(this.#client.namespace)) return undefined;
    return slots.every((slot) => slot === first) ? first : undefined;
  }

  /** Call it when reading pauses, and before any other kind of command. */
  beginGathered(): void {
    const gathered = this.#gathered;
    if (gathered === undefined) return;
    this.#gathered = undefined;
    for (const [slot, pipeline] of gathered) {
      const hasWrite = pipeline.some(({ command }) => command.writes === true);
      if (hasWrite && pipeline.length > 1) this.#beginPipeline(slot, pipeline);
      else for (const one of pipeline) this.#start(one.command, one.words, one.slots, one.due);
    }
  }

  #beginPipeline(slot: Slot, pipeline: readonly Pipelined[]): void {
    const host: PipelineHost = {
      client: this.#client,
      runAlone: ({ command, words, slots, due }) =>
        new Promise((resolve) => this.#start(command, words, slots, due, resolve)),
      answer: this.#replies.complete,
      roomFor: (due) => this.#roomFor(due),
      isGone: this.#replies.isGone,
    };
    this.#busy.add(slot, true, 1);
    this.#pipelines++;
    runInOrder(pipeline, host)
      .catch((error: unknown) => {
        // Nobody can tell which of its commands have run.
        failureReply(error, this.#client.lastCommand, this.#replies.logger);
        this.#replies.destroy();
      })
      .finally(() => {
        this.#busy.add(slot, true, -1);
        this.#pipelines--;
        this.#replies.wake();
      });
  }

  /** Resolves once the client has taken enough replies for this command to begin, or is gone. */
  #roomFor(due: Due): Promise<void> | undefined {
    if (this.#mayBegin(due)) return undefined;
    return new Promise((begin) => this.#paused.push({ due, begin }));
  }

  #mayBegin(due: Due): boolean {
    return this.#replies.isGone() || this.#replies.hasRoomFor(due);
  }

  /** Replies have left, or the client has: pipelines that have paused may go on. */
  goOn(): void {
    if (this.#paused.length === 0) return;
    for (const paused of this.#paused.splice(0)) {
      if (this.#mayBegin(paused.due)) paused.begin();
      else this.#paused.push(paused);
    }
  }

  /**
   * Begins a command on items that nothing holds up.
   * @param due the place of its reply; absent = it is the present request
   */
  #start(
    command: ItemCommand,
    words: Args,
    slots: readonly Slot[],
    due?: Due,
    ended?: () => void,
  ): void {
    const isWrite = command.writes === true;
    const { servesHere, writesInWait, imports } = this.#client.services.data.options;
    // A request of many slots takes several turns, even if all of them are here, and so does the
    // first one of a database, and one that the old server of an import answers.
    const isRelayed = imports.relays(this.#client.namespace);
    const isLong = slots.length > slotsAtOnce || this.#opensDatabase() || isRelayed;
    const held = isLong ? [...new Set(slots)] : slots.filter((slot) => !servesHere(slot));
    for (const slot of held) this.#busy.add(slot, isWrite, 1);
    let isOver = false;
    const free = (): void => {
      isOver = true;
      for (const slot of held) this.#busy.add(slot, isWrite, -1);
      ended?.();
    };
    const before = writesInWait();
    // A write that waits for room has not taken effect: nothing that follows may overtake it.
    const holdOthers = (): void => {
      if (isOver || writesInWait() === before) return;
      for (const slot of new Set(slots)) {
        if (held.includes(slot)) continue;
        held.push(slot);
        this.#busy.add(slot, isWrite, 1);
      }
    };
    // Only a step tells what a client needs that keeps values.
    const isKept =
      this.#client.tracker !== undefined && (!isWrite || knowsOwnChanges(this.#client.tracker));
    const isAnnounced =
      isWrite && this.#client.services.databases.announcesCommands(this.#client.namespace);
    const needsStep = isKept || isAnnounced || isRelayed || this.#client.isImporter;
    if (needsStep || slots.length !== 1 || !this.#runPlainly(command, words, free, due)) {
      this.#replies.await(this.#client.services.data.run(this.#client, command, words), free, due);
    }
    holdOthers();
  }

  /** Whether the next item is the first one of its database, whose namespace is made for it. */
  #opensDatabase(): boolean {
    return (
      this.#client.database > 0 && this.#client.services.databases.isUnused(this.#client.namespace)
    );
  }

  /** Runs a command that needs no step. False = it needs one. */
  #runPlainly(command: ItemCommand, words: Args, free: () => void, place?: Due): boolean {
    const { data } = this.#client.services;
    let request: ReturnType<typeof plainRequest>;
    try {
      request = plainRequest(command.name, words, this.#client.namespace, Date.now);
    } catch (error) {
      free();
      const failure = failureReply(error, command.name, this.#replies.logger);
      if (place === undefined) this.#replies.answer(failure);
      else this.#replies.complete(place, failure);
      return true;
    }
    if (request === undefined) return false;
    const readMode = request.kind === "get" ? this.#client.readMode : "linearizable";
    const moved = data.redirection(
      this.#client,
      words[1] ?? emptyBytes,
      readMode !== "linearizable",
    );
    if (moved !== undefined) {
      free();
      if (place === undefined) this.#replies.answer(moved);
      else this.#replies.complete(place, moved);
      return true;
    }
    const changed = command.writes === true ? keysOf(command, words) : undefined;
    const { namespace } = request;
    let due = place;
    let early: Reply | undefined;
    if (request.kind === "get") request = { ...request, readMode };
    data.execute(request, this.#client.past, (executed) => {
      const reply = plainReply(executed);
      if (reply === undefined) {
        due ??= this.#replies.open();
        this.#replies.await(data.run(this.#client, command, words), free, due);
        return;
      }
      free();
      if (changed !== undefined) this.#client.written.noteResult(namespace, executed);
      this.#replies.tellOwn(changed, due);
      if (due === undefined) early = reply;
      else this.#replies.complete(due, reply);
    });
    if (early !== undefined) this.#replies.answer(early);
    else due ??= this.#replies.open();
    return true;
  }
}
