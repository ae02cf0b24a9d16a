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
import { andThen, type MaybeAsync } from "./maybe-async.js";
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
  readonly tellOwn: (due?: Due) => void;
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
    const { servesHere, writesInWait, imports } = this.#client.services.data.options;
    // A request of many slots takes several turns, even if all of them are here, and so does the
    // first one of a database, and one that the old server of an import answers.
    const isRelayed = imports.relays(this.#client.namespace);
    const isLong = slots.length > slotsAtOnce || this.#opensDatabase() || isRelayed;
    const wasHere = slots.every(servesHere);
    const before = writesInWait();
    let reply: MaybeAsync<Reply>;
    try {
      reply = this.#execute(command, words, isRelayed);
    } catch (error) {
      reply = failureReply(error, command.name, this.#replies.logger);
    }
    if (!(reply instanceof Promise)) {
      this.#replies.tellOwn(due);
      if (due === undefined) this.#replies.answer(reply);
      else this.#replies.complete(due, reply);
      ended?.();
      return;
    }
    // A local command has taken effect and waits only for replicas, so later ones may start. That
    // is not so for a write that waits for eviction, a long operation, or a read in several parts.
    const isApplied = wasHere && !isLong && writesInWait() === before && command.isLong !== true;
    const held = isApplied && slots.every(servesHere) ? [] : slots;
    const isWrite = command.writes === true;
    for (const slot of held) this.#busy.add(slot, isWrite, 1);
    const free = (): void => {
      for (const slot of held) this.#busy.add(slot, isWrite, -1);
      ended?.();
    };
    this.#replies.await(reply, free, due);
  }

  /** Whether the next item is the first one of its database, whose namespace is made for it. */
  #opensDatabase(): boolean {
    return (
      this.#client.database > 0 && this.#client.services.databases.isUnused(this.#client.namespace)
    );
  }

  /** Runs a command as a native request if there is one, and otherwise as a step. */
  #execute(command: ItemCommand, words: Args, isRelayed: boolean): MaybeAsync<Reply> {
    const client = this.#client;
    const { tracker, namespace } = client;
    const { data, databases } = client.services;
    const isWrite = command.writes === true;
    // Only a step reports what client-side caches and keyspace notifications need.
    const isKept = tracker !== undefined && (!isWrite || knowsOwnChanges(tracker));
    const needsStep = isKept || isRelayed || client.isImporter;
    const request = needsStep ? undefined : plainRequest(command.name, words, client);
    if (request === undefined || (isWrite && databases.announcesCommands(namespace))) {
      return data.run(client, command, words);
    }
    const key = words[1] ?? emptyBytes;
    const isForCopies = request.kind === "get" && request.readMode !== "linearizable";
    const moved = data.redirection(client, key, isForCopies);
    if (moved !== undefined) return moved;
    return andThen(data.ask(request, client.past), (answer) => {
      const reply = plainReply(answer);
      if (reply === undefined) return data.run(client, command, words);
      if (!isWrite) return reply;
      if ("fence" in answer) client.written.noteFence(namespace, answer.fence);
      if (tracker?.isNoLoop === false) tracker.changed.push({ namespace, keys: [key] });
      return reply;
    });
  }
}
