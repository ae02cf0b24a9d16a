// Runs one connection's data commands, from admission to reply. Most are served as a batch
// (batch/command-batch.ts), and wait here as a pending run only if some were forwarded to other
// primaries. The rest, and those that a run failed to serve, are processed individually:
//
//   1. split    a multi-slot command becomes one part per slot (multi-key.ts)
//   2. order    a command waits while its slot is busy (slot-queues.ts)
//   3. group    adjacent commands share a step (shared-steps.ts, batch/joined-writes.ts)
//   4. execute  as a batch of one, a native request or a step, on the node that owns the slot
//   5. complete apply effects, update counters (completion.ts) and queue the reply
//
// Hot path: `npm run bench -- mix`.

import { emptyBytes } from "../../base/bytes.js";
import type { ErrorReporter } from "../../driver/internal-errors.js";
import { CacheError } from "../../model/cache-error.js";
import type { Slot } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { Reply } from "../../protocol/resp/reply.js";
import { errorReply } from "../../protocol/resp/reply.js";
import { type ItemCommand, keysOf } from "../../redis/commands/command.js";
import type { Args } from "../../redis/types/args.js";
import { crossSlot, upper } from "../../redis/types/args.js";
import type { RunForwarder } from "../../service/batch/run-forwarder.js";
import { failureReply } from "./admission.js";
import { BatchedParts } from "./batch/batched-parts.js";
import type { CommandBatch } from "./batch/command-batch.js";
import type { GroupWriter, JoinedStep, JoinedWrites } from "./batch/joined-writes.js";
import { LongMget } from "./batch/long-mget.js";
import type { PendingRun } from "./batch/pending-run.js";
import { type Client, type Command, isClientCommand } from "./client.js";
import { errorOf, type StepResponse } from "./command-dispatch.js";
import type { Call } from "./command-stats.js";
import { isScript } from "./commands/scripting.js";
import { andThen, type MaybeAsync } from "./maybe-async.js";
import { mayMove, moveAcrossSlots } from "./moves/cross-slot-moves.js";
import { groupBySlot, runPerSlot, type SlotKeys } from "./multi-key.js";
import type { NamespaceMeta } from "./namespace-meta.js";
import { isNativeDelete, runNative } from "./native-commands.js";
import type { ReplyEntry } from "./reply-queue.js";
import { batchableCount, concurrentCount, mayJoin, perCommandErrors } from "./shared-steps.js";
import { type SlotCommand, SlotQueues } from "./slot-queues.js";
import { firstReadsMax } from "./slot-rounds.js";

/** The pipeline's interface to its connection. */
export type ReplySink = {
  readonly errors: ErrorReporter;
  /** Reserves a reply queue entry for the current request. */
  readonly open: (bytes?: number) => ReplyEntry;
  readonly openBefore: (pending: ReplyEntry, call: Call | undefined) => ReplyEntry;
  /** @param pending undefined for the current request */
  readonly complete: (pending: ReplyEntry | undefined, reply: Reply) => void;
  /** Whether there is buffer space to start a command, whose reply may be large. */
  readonly hasRoomFor: (pending: ReplyEntry) => boolean;
  /** Whether commands that have not started should be dropped. */
  readonly isAborted: () => boolean;
  readonly destroy: () => void;
  /** Resumes the connection. */
  readonly wake: () => void;
  /** Whether further requests have arrived after the current one. */
  readonly hasMore: () => boolean;
};

/** Dependencies shared by all connections of a node. */
export type PipelineDeps = {
  readonly batch: CommandBatch;
  readonly forwarder: RunForwarder;
  readonly joins: JoinedWrites;
};

/** @param retrySeq the request sequence of an earlier attempt, which may have been applied */
type RunPart = (args: Args, slot: Slot, retrySeq?: number) => MaybeAsync<Reply>;

/** A longer command gains little from sharing a step with other clients, and would delay them. */
const joinedArgsMax = 32;
const closedError = errorReply("ERR the connection was closed");
const lostResponseError = errorOf(
  new CacheError("INDETERMINATE", "the response was lost; the write may have taken effect"),
);

export class CommandPipeline {
  /** The number of commands in forwarded runs. */
  forwarded = 0;
  readonly #client: Client;
  readonly #deps: PipelineDeps;
  readonly #replies: ReplySink;
  readonly #queues: SlotQueues;
  /** Consecutive writes to one local slot that become one step. */
  #joined: GroupWriter | undefined;
  /** The last command's slot, and the number of consecutive earlier commands on that slot. */
  #lastSlot: Slot | undefined;
  #sameSlotCount = 0;
  /** The slots that a command on many slots will reach in its later rounds, with its identity. */
  readonly #reserved = new Map<Slot, object>();
  /** The number of applied writes that await replica acknowledgement. */
  #unacknowledged = 0;

  constructor(client: Client, deps: PipelineDeps, replies: ReplySink) {
    this.#deps = deps;
    this.#client = client;
    this.#replies = replies;
    this.#queues = new SlotQueues({
      start: (queue) => this.#startQueued(queue),
      // A write that may have been applied must complete even if its client is not reading.
      mayStart: ({ replyEntry, retrySeq = 0 }) =>
        replyEntry === undefined ||
        retrySeq > 0 ||
        replies.isAborted() ||
        replies.hasRoomFor(replyEntry),
      wake: replies.wake,
      fail: this.#abandon,
    });
  }

  /** Whether any command may still be evaluated. */
  get isBusy(): boolean {
    return this.forwarded > 0 || !this.#queues.isEmpty || this.#reserved.size > 0;
  }

  /** Whether local writes are waiting to be grouped with more. */
  get isJoining(): boolean {
    return this.#joined !== undefined;
  }

  /** Whether a command on this slot would overtake an earlier one. */
  blocks(slot: Slot): boolean {
    return this.#queues.isBusy(slot) || this.#mustWait(slot);
  }

  /** Reserves a run's position in the reply order, and sends its remote commands. */
  forward(run: PendingRun): void {
    const pending = this.#replies.open(run.bytes);
    if (run.commands.length === 0) {
      this.#endRun(run, pending, 0);
      return;
    }
    this.forwarded += run.commands.length;
    this.#queues.holdAll(run.commands);
    run.ended = (ms) => this.#endRun(run, pending, ms);
    this.#send(run);
  }

  #send(run: PendingRun): void {
    const saturated = this.#deps.forwarder.send(run);
    if (saturated !== undefined) this.#client.saturatedPeer = saturated;
  }

  #endRun(run: PendingRun, last: ReplyEntry, ms: number): void {
    const { openBefore, complete } = this.#replies;
    const retries: SlotCommand[] = [];
    const rest = run.finish(ms, {
      complete,
      open: (call) => openBefore(last, call),
      retry: ({ request, slot, outcome, requestSeq, isRead, isKey }, args, pending) => {
        const entry = slotCommand(
          request.candidate.command as ItemCommand,
          args,
          slot,
          false,
          isKey,
        );
        entry.replyEntry = pending;
        entry.retrySeq = outcome === "unknown" ? requestSeq : 0;
        if (!isRead) entry.retryDeadline = this.#now() + limits.defaultDeadlineMs;
        retries.push(entry);
        return entry;
      },
      queues: this.#queues,
    });
    this.forwarded -= run.commands.length;
    this.#queues.releaseAll(run.commands, retries);
    // The connection then flushes the queues.
    complete(last, rest);
  }

  /** Whether a node-level command has to wait for earlier data commands. */
  mustDelay(command: Command, args: Args): boolean {
    if (!this.#client.isOrdered) return false;
    // Subscribers react by reading, perhaps from a replica or after a failover.
    // ⚑ publish-follows-writes
    if (this.#unacknowledged > 0 && followsWrites(command, this.#client)) return true;
    return this.isBusy && !isStateless(command, args);
  }

  /** Runs a data command. Returns false if earlier ones must finish first. */
  run(command: Command, args: Args): boolean {
    const meta = this.#meta();
    const keys = keysOf(command, args);
    const slot = meta.slotOf(keys[0] ?? emptyBytes);
    const isItem = !isClientCommand(command);
    if (isItem && keys.length > 1 && keys.some((key) => meta.slotOf(key) !== slot)) {
      return this.#split(command, args, groupBySlot(command, args, meta.slotOf));
    }
    this.#sameSlotCount = slot === this.#lastSlot ? this.#sameSlotCount + 1 : 0;
    this.#lastSlot = slot;
    const key = keys.length === 1 && args.length <= joinedArgsMax ? keys[0] : undefined;
    const joins = isItem && keys.length > 0 && this.#mayJoin(command, key, slot, meta);
    if (!joins || this.#joined?.slot !== slot) this.#startJoined();
    if (joins) this.#deps.joins.prepare(this.#client, slot, key);
    if (this.#mustWait(slot)) return false;
    const entry = slotCommand(command, args, slot, this.#client.tracker?.cachesReads, false);
    if (this.#queues.isBusy(slot) || this.#mayBatchWithNext(slot)) {
      entry.replyEntry = this.#replies.open();
      this.#queues.add(entry);
    } else if (joins) {
      entry.replyEntry = this.#replies.open();
      this.#joined ??= { client: this.#client, slot, commands: [], onStart: this.#onJoinStarted };
      this.#deps.joins.add(this.#joined, entry);
    } else this.#hold(slot, this.#start(entry));
    return true;
  }

  /** Starts all runnable commands. Call this before any other kind of command. */
  flushAll(): void {
    this.#startJoined();
    this.flush();
  }

  /** Sends queued commands, except that local writes still wait for other connections' writes. */
  flush(): void {
    this.#queues.flush();
  }

  #meta(): NamespaceMeta {
    return this.#client.services.dispatcher.options.meta.of(this.#client.namespace);
  }

  #now(): number {
    return this.#client.services.dispatcher.options.clock.now();
  }

  #isLocal(slot: Slot): boolean {
    return this.#client.services.dispatcher.options.leads(slot);
  }

  #mustWait(slot: Slot): boolean {
    return this.#queues.isFull(slot) || (this.#reserved.size > 0 && this.#reserved.has(slot));
  }

  /** Whether later commands in the input could share a round trip with this one. */
  #mayBatchWithNext(slot: Slot): boolean {
    const { isOrdered, kind } = this.#client;
    return isOrdered && kind === "proxy" && this.#replies.hasMore() && !this.#isLocal(slot);
  }

  #hold(slot: Slot, running: Promise<unknown> | undefined): void {
    if (running !== undefined && this.#client.isOrdered) this.#queues.hold(slot, running);
  }

  #split(command: ItemCommand, args: Args, groups: readonly SlotKeys[]): boolean {
    this.#lastSlot = undefined;
    this.#startJoined();
    if (groups.some(({ slot }) => this.#mustWait(slot))) return false;
    // Backpressure sees a reply only once it is complete, so large reads must not overlap.
    if (command.spread === "list" && this.#reserved.size > 0) return false;
    if (mayMove(this.#client, command, this.#meta())) return this.#move(command, args, groups);
    const { kind, namespace, tracker, services, isOrdered } = this.#client;
    const { open, complete, errors } = this.#replies;
    const isTracked = tracker?.cachesReads;
    const parts: SlotCommand[] = [];
    let pending: ReplyEntry | undefined;
    const runPart: RunPart = (partArgs, slot, retrySeq) => {
      const part = slotCommand(command, partArgs, slot, isTracked, true);
      part.retrySeq = retrySeq;
      if (retrySeq) part.retryDeadline = this.#now() + limits.defaultDeadlineMs;
      part.replyEntry = pending;
      parts.push(part);
      if (pending !== undefined && this.#reserved.delete(slot)) this.#replies.wake();
      return this.#runPart(part);
    };
    let reply: MaybeAsync<Reply> = errorReply(crossSlot);
    try {
      if (kind === "proxy" && command.spread !== undefined) {
        services.dispatcher.checkArguments(namespace, command, args);
        reply = this.#runSlots(command, args, groups, runPart);
      }
    } catch (error) {
      reply = failureReply(error, command.name, errors);
    }
    if (!(reply instanceof Promise)) {
      complete(undefined, reply);
      return true;
    }
    pending = open();
    for (const part of parts) part.replyEntry = pending;
    const started = new Set(parts.map(({ slot }) => slot));
    const later = isOrdered ? groups.filter(({ slot }) => !started.has(slot)) : [];
    for (const { slot } of later) this.#reserved.set(slot, groups);
    const finish = (merged: Reply): void => {
      // A later command may have reserved a slot that this one has reached.
      for (const { slot } of later)
        if (this.#reserved.get(slot) === groups) this.#reserved.delete(slot);
      complete(pending, merged);
    };
    reply.then(finish).catch(this.#abandon);
    return true;
  }

  #runSlots(
    command: ItemCommand,
    args: Args,
    groups: readonly SlotKeys[],
    runPart: RunPart,
  ): MaybeAsync<Reply> {
    const { batch, forwarder } = this.#deps;
    const deps = { client: this.#client, batch, forwarder, queues: this.#queues };
    if (command.spread === "list") {
      if (groups.length <= firstReadsMax) return runPerSlot(command, args, groups, runPart);
      const mget = new LongMget(deps, args, groups);
      return andThen(
        mget.start(),
        () => mget.error ?? runPerSlot(command, args, mget.declined, runPart, mget),
      );
    }
    const parts = new BatchedParts(deps, command, args, groups);
    const runDeclined: RunPart = (part, slot) => runPart(part, slot, parts.retries.get(slot));
    const rest = andThen(
      parts.start(),
      () => parts.error ?? runPerSlot(command, args, parts.declined, runDeclined),
    );
    return andThen(rest, (reply) => (typeof reply === "number" ? parts.count + reply : reply));
  }

  #move(command: ItemCommand, args: Args, groups: readonly SlotKeys[]): boolean {
    if (groups.some(({ slot }) => this.#queues.isBusy(slot))) return false;
    const { open, complete, errors } = this.#replies;
    const pending = open();
    const running = moveAcrossSlots(this.#client, command, args)
      .catch((error: unknown) => failureReply(error, command.name, errors))
      .then((reply) => complete(pending, reply));
    for (const { slot } of groups) this.#hold(slot, running);
    return true;
  }

  #runPart(part: SlotCommand): MaybeAsync<Reply> {
    let syncReply: Reply | undefined;
    part.resolve = (reply) => {
      syncReply = reply;
    };
    if (this.#queues.isBusy(part.slot)) this.#queues.add(part);
    else this.#hold(part.slot, this.#start(part));
    if (syncReply !== undefined) return syncReply;
    return new Promise((resolve) => {
      part.resolve = resolve;
    });
  }

  /** @param key undefined means that the command may not share a step with other connections */
  #mayJoin(
    command: ItemCommand,
    key: Uint8Array | undefined,
    slot: Slot,
    meta: NamespaceMeta,
  ): boolean {
    const client = this.#client;
    if (!mayJoin(command, meta) || !this.#client.isOrdered) return false;
    if (this.blocks(slot)) return false;
    if (client.tracker !== undefined || client.isImporter || client.isNoTouch) return false;
    if (this.#joined?.slot === slot) return this.#isLocal(slot);
    const isShared = key !== undefined && this.#deps.joins.isContended(slot, key, client);
    if (!isShared && !(this.#sameSlotCount > 1 && this.#replies.hasMore())) return false;
    const { leads, primaryOf } = client.services.dispatcher.options;
    // Blocked clients must be served between two commands.
    return leads(slot) && primaryOf(slot)?.hasBlockedClients === false;
  }

  #startJoined(): void {
    if (this.#joined !== undefined) this.#deps.joins.startGroup(this.#joined);
  }

  readonly #onJoinStarted = ({ slot, commands }: GroupWriter, step: JoinedStep): void => {
    this.#joined = undefined;
    const { response, from, isApplied } = step;
    const queue: SlotCommand[] = [];
    const finish = (result: StepResponse): void =>
      this.#completeShared(commands, result, queue, from);
    if (!(response instanceof Promise)) {
      finish(response);
      if (queue.length > 0) this.#queues.hold(slot, Promise.resolve(), queue);
    } else if (isApplied) {
      // Later commands have started, so these must not run again.
      this.#awaitReplicas(
        response.then((result) => this.#completeShared(commands, result, undefined, from)),
      );
    } else this.#queues.hold(slot, response.then(finish), queue);
  };

  #startQueued(queue: SlotCommand[]): Promise<unknown> | undefined {
    const [client, meta, first] = [this.#client, this.#meta(), queue[0] as SlotCommand];
    const isAborted = this.#replies.isAborted();
    // A forwarded write has already started, so it is retried until its deadline.
    if (
      (isAborted || first.retrySeq) &&
      this.#now() >= (first.retryDeadline ?? Number.NEGATIVE_INFINITY)
    ) {
      this.#complete(queue.shift() as SlotCommand, isAborted ? closedError : lostResponseError);
      return undefined;
    }
    if (isAborted) return this.#start(queue.shift() as SlotCommand);
    const concurrent = concurrentCount(queue, client, meta);
    if (concurrent > 0)
      return Promise.all(queue.splice(0, concurrent).map((entry) => this.#start(entry)));
    const isShared = queue.length > 1 && client.kind === "proxy" && !this.#isLocal(first.slot);
    const commands = queue.splice(0, isShared ? batchableCount(queue, client, meta) : 1);
    if (commands.length === 1) return this.#start(first);
    const [key = emptyBytes] = keysOf(first.command, first.args);
    const response = client.services.dispatcher.step(client, key, {
      work: { kind: "pipeline", commands: commands.map(({ args }) => args) },
      isRead: first.command.writes !== true,
      isCached: first.isTracked,
    });
    return Promise.resolve(response).then((result) =>
      this.#completeShared(commands, result, queue),
    );
  }

  /** Starts one command. Returns a promise if it may still be evaluated, or evaluated again. */
  #start(entry: SlotCommand): Promise<void> | undefined {
    const { command, slot } = entry;
    const meta = this.#meta();
    let isApplied = false;
    const onApplied = (): void => {
      isApplied = true;
    };
    let reply: MaybeAsync<Reply>;
    try {
      reply = this.#execute(entry, this.#isLocal(slot), onApplied);
    } catch (error) {
      reply = failureReply(error, command.name, this.#replies.errors);
    }
    if (!(reply instanceof Promise)) {
      this.#complete(entry, reply);
      return undefined;
    }
    if (!entry.isPart) entry.replyEntry ??= this.#replies.open();
    const running = reply.then(
      (result) => this.#complete(entry, result),
      (error) => this.#complete(entry, failureReply(error, command.name, this.#replies.errors)),
    );
    // A write to an origin takes several requests.
    // ⚑ repeatable-holds-slot
    const isRepeatable =
      !isApplied ||
      isClientCommand(command) ||
      isNativeDelete(command, meta) ||
      meta.config.writePolicy !== "cache";
    if (isRepeatable) return running;
    this.#awaitReplicas(running);
    return undefined;
  }

  /** A local write has no request id and is never retried, so later commands need not wait. */
  #awaitReplicas(write: Promise<void>): void {
    this.#unacknowledged++;
    write.then(this.#onAcknowledged, this.#abandon);
  }

  readonly #onAcknowledged = (): void => {
    if (--this.#unacknowledged === 0) this.#replies.wake();
  };

  #execute(entry: SlotCommand, isLocal: boolean, onApplied: () => void): MaybeAsync<Reply> {
    const { batch } = this.#deps;
    if (isClientCommand(entry.command)) return this.#request(entry);
    // An unsplit command on a local slot has been offered to the batch already.
    if (entry.retrySeq !== undefined || (isLocal && !entry.isPart))
      return this.#request(entry, onApplied);
    if (isLocal) return batch.serveOne(this.#client, entry.args) ?? this.#request(entry, onApplied);
    const run = batch.createRun(this.#client, entry.args, entry.slot);
    if (run === undefined) return this.#request(entry);
    this.#send(run);
    return new Promise<number>((resolve) => {
      run.ended = resolve;
    }).then(() => {
      const [sent] = run.commands;
      entry.retrySeq = sent?.outcome === "unknown" ? sent.requestSeq : 0;
      return run.finishOne() ?? this.#request(entry);
    });
  }

  /** Runs a command as a native request if there is one, and otherwise as a step. */
  #request(
    { command, args, isPart, isTracked, retrySeq }: SlotCommand,
    onApplied?: () => void,
  ): MaybeAsync<Reply> {
    const client = this.#client;
    const { dispatcher } = client.services;
    if (isClientCommand(command)) return command.serve(client, args) ?? null;
    if (retrySeq) {
      const { clientId, ackedUpTo } = this.#deps.forwarder.identities;
      return dispatcher.run(client, command, args, {
        repeats: { clientId, requestSeq: retrySeq, ackedUpTo },
      });
    }
    const native = isPart ? undefined : runNative(client, command, args, this.#meta(), onApplied);
    return native !== undefined
      ? native
      : dispatcher.run(client, command, args, { isTracked, onApplied });
  }

  /** Completes the commands that a shared step has run, and requeues the rest. */
  #completeShared(
    commands: readonly SlotCommand[],
    response: StepResponse,
    queue: SlotCommand[] | undefined,
    from = 0,
  ): void {
    let done = 0;
    if (!("kind" in response)) {
      for (const entry of commands.slice(0, response.replies.length - from)) {
        this.#complete(entry, response.replies[from + done++] ?? null);
      }
      // After a step ends early, avoid sending many more commands than it can run.
      const next = commands[done];
      if (next !== undefined) next.batchMax = Math.max(1, 4 * done);
    } else if (queue !== undefined && perCommandErrors.has(response.code)) {
      for (const entry of commands) entry.batchMax = 1;
    } else {
      for (const entry of commands) this.#complete(entry, response);
      return;
    }
    if (done < commands.length) queue?.unshift(...commands.slice(done));
  }

  #complete({ replyEntry, resolve, retrySeq }: SlotCommand, reply: Reply): void {
    if (retrySeq) this.#deps.forwarder.identities.complete(retrySeq);
    if (resolve === undefined) this.#replies.complete(replyEntry, reply);
    else resolve(reply);
  }

  /** After an internal error, it is unknown which commands have run. */
  readonly #abandon = (error: unknown): void => {
    failureReply(error, this.#client.lastCommand, this.#replies.errors);
    this.#replies.destroy();
  };
}

function slotCommand(
  command: Command,
  args: Args,
  slot: Slot,
  cachesReads: boolean | undefined,
  isPart: boolean,
): SlotCommand {
  const isTracked = cachesReads === true && command.writes !== true;
  return {
    command,
    args,
    slot,
    isTracked,
    isPart,
    replyEntry: undefined,
    resolve: undefined,
    batchMax: undefined,
    retrySeq: undefined,
    retryDeadline: undefined,
    isPaused: false,
  };
}

/** Whether a command leaves unchanged all connection state that queued commands depend on. */
function isStateless({ name }: Command, args: Args): boolean {
  return name === "ping" || name === "echo" || (name === "client" && upper(args[1]) === "CACHING");
}

/** True for commands that may publish, and for WAIT, which only sees completed writes. */
function followsWrites(command: Command, client: Client): boolean {
  if (command.name === "wait" || command.name === "waitaof") return true;
  if (command.name !== "exec") return command.group === "pubsub" || isScript(command);
  return client.transaction?.queued.some((entry) => followsWrites(entry.command, client)) === true;
}
