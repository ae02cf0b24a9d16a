// Schedules one connection's data commands. Commands on the same slot take effect in order, on
// whichever node the slot is; all others run concurrently. Hot path: bench:mix.

import { emptyBytes } from "../../base/bytes.js";
import type { DataRequest } from "../../model/data-request.js";
import type { Slot } from "../../model/ids.js";
import type { Logger } from "../../ports/logger.js";
import { type ItemCommand, keysOf } from "../../redis/commands/command.js";
import type { Args } from "../../redis/types/args.js";
import type { Reply } from "../../resp/reply.js";
import { failureReply } from "./admission.js";
import { type Attempts, mayAttempt } from "./batch/attempts.js";
import type { JoinedStep, JoinedWrites, Member } from "./batch/joined-writes.js";
import { BusySlots } from "./busy-slots.js";
import type { Client, Command } from "./client.js";
import type { RunOne, StepAnswer } from "./data.js";
import { andThen, type MaybeAsync } from "./maybe-async.js";
import type { Facts } from "./namespace-facts.js";
import { plainReply, plainRequest } from "./plain.js";
import { knowsOwnChanges } from "./push/tracking.js";
import type { Due } from "./replies-due.js";
import {
  mayJoin,
  type Pipelined,
  type PipelineHost,
  pipelinedMax,
  refusalsOfOne,
  runInOrder,
} from "./slot-pipeline.js";
import { slotsAtOnce } from "./slot-rounds.js";
import { hasValues } from "./spread.js";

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
  /** Whether further requests have arrived behind the present one. */
  readonly hasMore: () => boolean;
};

/** What the connections of a node share. */
export type RunParts = { readonly attempts: Attempts; readonly joins: JoinedWrites };

/** A longer command gains little from sharing a step with other clients, and would delay them. */
const sharedWordsMax = 32;

/** Commands that change the database or the protocol, which a request of several turns reads. */
const switches = new Set(["select", "hello", "reset"]);

export class ItemRuns {
  readonly #client: Client;
  readonly #parts: RunParts;
  readonly #replies: Replies;
  readonly #busy = new BusySlots();
  /** Commands for other nodes that begin when reading pauses, so that they can travel together. */
  #gathered: Map<Slot, Pipelined[]> | undefined;
  /** Consecutive writes to one local slot that become one step. */
  #joined: Member | undefined;
  /** The slot of the last command, and how many commands before it had the same one. */
  #lastSlot: Slot | undefined;
  #repeats = 0;
  /** Slots that have commands with a place for their reply that have yet to begin. */
  #pipelines = 0;
  /** Pipelines that wait until the client has taken replies. */
  readonly #paused: { readonly due: Due; readonly begin: () => void }[] = [];

  constructor(client: Client, parts: RunParts, replies: Replies) {
    this.#parts = parts;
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
    const facts = this.#facts();
    const slots: Slot[] = [];
    const keys = keysOf(command, words);
    for (const key of keys) slots.push(facts.slotOf(key));
    const slot = onlySlot(slots);
    this.#repeats = slot === this.#lastSlot ? this.#repeats + 1 : 0;
    this.#lastSlot = slot;
    const shared = keys.length === 1 && words.length <= sharedWordsMax ? keys[0] : undefined;
    const joins = slot !== undefined && this.#mayJoin(command, shared, slot, facts);
    if (!joins || this.#joined?.slot !== slot) this.#beginJoined();
    if (joins) this.#parts.joins.prepare(this.#client, slot, shared);
    const far = joins || slot === undefined ? undefined : this.#slotToGather(slot, facts);
    if (far === undefined && this.#isGathered(slots)) this.beginGathered();
    if (this.#replies.isOrdered && this.#busy.holdsUpAny(slots, command.writes === true)) {
      return false;
    }
    if (joins) this.#join(slot, { command, words, slots, due: this.#replies.open() });
    else if (far === undefined) this.#start(command, words, slots);
    else this.#gather(far, command, words, slots);
    return true;
  }

  #facts(): Facts {
    return this.#client.services.data.options.facts.of(this.#client.namespace);
  }

  #isGathered(slots: readonly Slot[]): boolean {
    const gathered = this.#gathered;
    if (gathered !== undefined) for (const slot of slots) if (gathered.has(slot)) return true;
    return false;
  }

  /** @param key undefined = the command may not share a step with other connections */
  #mayJoin(command: ItemCommand, key: Uint8Array | undefined, slot: Slot, facts: Facts): boolean {
    const client = this.#client;
    if (!mayJoin(command, facts) || !this.#replies.isOrdered) return false;
    if (client.tracker !== undefined || client.isImporter) return false;
    if (this.#joined?.slot === slot) return true;
    const isShared = key !== undefined && this.#parts.joins.isContended(slot, key, client);
    if (!isShared && !(this.#repeats > 1 && this.#replies.hasMore())) return false;
    const { direct, primaryOf } = client.services.data.options;
    // Blocked clients must be served between two commands.
    return direct.leads(slot) && primaryOf(slot)?.hasBlockedClients === false;
  }

  #join(slot: Slot, one: Pipelined): void {
    this.#joined ??= { client: this.#client, slot, commands: [], started: this.#joinStarted };
    this.#parts.joins.add(this.#joined, one);
  }

  #beginJoined(): void {
    if (this.#joined !== undefined) this.#parts.joins.startWith(this.#joined);
  }

  readonly #joinStarted = ({ slot, commands }: Member, step: JoinedStep): void => {
    this.#joined = undefined;
    const finish = (answer: StepAnswer): void => {
      if ("kind" in answer && refusalsOfOne.has(answer.code)) {
        const [only] = commands;
        if (only === undefined || commands.length > 1) this.#beginPipeline(slot, commands);
        else this.#start(only.command, only.words, only.slots, only.due);
      } else {
        let at = step.from;
        for (const { due } of commands) {
          this.#replies.complete(due, "kind" in answer ? answer : (answer.replies[at++] ?? null));
        }
      }
    };
    const { answer } = step;
    if (!(answer instanceof Promise)) finish(answer);
    else if (step.isApplied) answer.then(finish).catch(this.#abandon);
    else this.#hold(slot, answer.then(finish));
  };

  #gather(far: Slot, command: ItemCommand, words: Args, slots: readonly Slot[]): void {
    this.#gathered ??= new Map();
    const pipeline = this.#gathered.get(far) ?? [];
    this.#gathered.set(far, pipeline);
    pipeline.push({ command, words, slots, due: this.#replies.open() });
    if (pipeline.length === pipelinedMax) this.beginGathered();
  }

  /** The slot, if its command is to travel with others of that slot. */
  #slotToGather(slot: Slot, { isUnused, isRelayed }: Facts): Slot | undefined {
    const client = this.#client;
    const isHere = client.services.data.options.direct.leads(slot);
    if (isHere && this.#gathered?.has(slot) !== true) return undefined;
    if (client.kind !== "proxy" || !this.#replies.isOrdered || isUnused || isRelayed)
      return undefined;
    // What a client keeps is noted command by command, as they begin.
    return client.tracker !== undefined || client.isImporter ? undefined : slot;
  }

  /** Call it before any other kind of command. */
  beginGathered(): void {
    this.#beginJoined();
    this.beginRemote();
  }

  /** Call it when reading pauses. Local writes wait for those of other connections. */
  beginRemote(): void {
    const gathered = this.#gathered;
    if (gathered === undefined) return;
    this.#gathered = undefined;
    for (const [slot, pipeline] of gathered) {
      if (pipeline.length > 1 && pipeline.some(({ command }) => command.writes === true))
        this.#beginPipeline(slot, pipeline);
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
    this.#hold(slot, runInOrder(pipeline, host));
  }

  /** Lets later commands on the slot wait until these have their replies. */
  #hold(slot: Slot, commands: Promise<void>): void {
    this.#busy.add(slot, true, 1);
    this.#pipelines++;
    commands.catch(this.#abandon).finally(() => {
      this.#busy.add(slot, true, -1);
      this.#pipelines--;
      this.#replies.wake();
    });
  }

  /** After an internal error, nobody can tell which commands have run. */
  readonly #abandon = (error: unknown): void => {
    failureReply(error, this.#client.lastCommand, this.#replies.logger);
    this.#replies.destroy();
  };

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
    const facts = this.#facts();
    const before = this.#client.services.data.options.writesInWait();
    const wasHere = this.#leadsAll(slots);
    let reply: MaybeAsync<Reply>;
    try {
      reply = this.#execute(command, words, slots, facts);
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
    // A request of many slots takes several turns, even if all of them are here, and so does the
    // first one of a database, one that the old server of an import answers, and a read in parts.
    const hasRounds =
      slots.length > slotsAtOnce || (hasValues(command) && onlySlot(slots) === undefined);
    const isLong = hasRounds || facts.isUnused || facts.isRelayed;
    const isApplied =
      wasHere && !isLong && command.isLong !== true && this.#isApplied(slots, before);
    this.#awaitReply(reply, command, isApplied ? [] : slots, due, ended);
  }

  #leadsAll(slots: readonly Slot[]): boolean {
    const { direct } = this.#client.services.data.options;
    for (const slot of slots) if (!direct.leads(slot)) return false;
    return true;
  }

  /**
   * Whether a local command has taken effect and waits only for replicas, so that later ones may
   * start. That is not so for a write that waits for a lease, for eviction or for a long operation.
   */
  #isApplied(slots: readonly Slot[], writesInWaitBefore: number): boolean {
    const { primaryOf, writesInWait } = this.#client.services.data.options;
    if (writesInWait() !== writesInWaitBefore) return false;
    return slots.every((slot) => primaryOf(slot)?.mayServe() === true);
  }

  #awaitReply(
    reply: Promise<Reply>,
    command: ItemCommand,
    held: readonly Slot[],
    due: Due | undefined,
    ended: (() => void) | undefined,
  ): void {
    const isWrite = command.writes === true;
    for (const slot of held) this.#busy.add(slot, isWrite, 1);
    const free = (): void => {
      for (const slot of held) this.#busy.add(slot, isWrite, -1);
      ended?.();
    };
    this.#replies.await(reply, free, due);
  }

  #execute(
    command: ItemCommand,
    words: Args,
    slots: readonly Slot[],
    facts: Facts,
  ): MaybeAsync<Reply> {
    const client = this.#client;
    const slot = slots[0];
    // Only an ordered connection still has the same database when a command falls back.
    if (slot !== undefined && this.#replies.isOrdered && mayAttempt(client, command, facts)) {
      if (slots.length > 1) return client.services.data.run(client, command, words, this.#byKey);
      if (keysOf(command, words)[0] === words[1]) {
        return this.#parts.attempts.run(client, command, words, slot, this.#request);
      }
    }
    return this.#request(command, words);
  }

  readonly #byKey: { readonly runOne: RunOne } = {
    runOne: (command, words, slot, fallback) =>
      this.#parts.attempts.run(this.#client, command, words, slot, fallback),
  };

  /** Runs a command as a native request if there is one, and otherwise as a step. */
  readonly #request = (command: ItemCommand, words: Args): MaybeAsync<Reply> => {
    const client = this.#client;
    const facts = this.#facts();
    const { tracker } = client;
    const isWrite = command.writes === true;
    // Only a step reports what client-side caches and keyspace notifications need.
    const isKept = tracker !== undefined && (!isWrite || knowsOwnChanges(tracker));
    const needsStep = isKept || facts.isRelayed || client.isImporter;
    const request = needsStep ? undefined : plainRequest(command.name, words, client);
    if (request === undefined || (isWrite && facts.isAnnounced)) {
      return client.services.data.run(client, command, words);
    }
    return this.#executeNative(command, words, request);
  };

  #executeNative(command: ItemCommand, words: Args, request: DataRequest): MaybeAsync<Reply> {
    const client = this.#client;
    const { tracker, namespace } = client;
    const { data } = client.services;
    const isWrite = command.writes === true;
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

function onlySlot(slots: readonly Slot[]): Slot | undefined {
  for (const slot of slots) if (slot !== slots[0]) return undefined;
  return slots[0];
}
