// The fast path of Redis commands: executes a batch of them on this node's primary shards, for its
// own clients and for those of other nodes. A command that would fail, wait or need more than a
// batch offers is declined without effect, and repeated on the general path.
// Hot path: `npm run bench -- mix`.

import { ApplyError } from "../../../base/assert.js";
import { emptyBytes } from "../../../base/bytes.js";
import type { Random } from "../../../base/random.js";
import type { ErrorReporter } from "../../../driver/internal-errors.js";
import type { ShardFastPath } from "../../../driver/shard/fast-path.js";
import { noClient } from "../../../model/fast-path-item.js";
import type { Sequence, Slot } from "../../../model/ids.js";
import { noSequence } from "../../../model/sequence.js";
import { isError, ok, queued, type Reply } from "../../../protocol/resp/reply.js";
import { codeOfReply } from "../../../protocol/resp/reply-code.js";
import type { ReplyWriter } from "../../../protocol/resp/reply-writer.js";
import { invoke } from "../../../redis/commands/invoke.js";
import { type Args, CommandError } from "../../../redis/types/args.js";
import { kindOf } from "../../../redis/types/collections.js";
import { Items } from "../../../redis/types/items.js";
import { BatchView, type KeyScope } from "../../../service/batch/batch-view.js";
import type { FrameExecutor, ReceivedCommand } from "../../../service/batch/run-frames.js";
import type { FastPath, FastPathRoute } from "../../../service/fast-path.js";
import { type Client, type Command, isClientCommand } from "../client.js";
import { runBatchedScript } from "./batched-script.js";
import { Operation } from "./operation.js";

/** The elements that consecutive operations may process, and how often a peer's frame may. */
const sliceElements = 1024;
const frameSlicesMax = 128;
/** A larger value is read alone, under its connection's flow control. */
const forwardedValueBytesMax = 32 * 1024;
const okCode = codeOfReply(ok) ?? 0;

export class BatchExecutor implements FrameExecutor {
  readonly operation = new Operation();
  readonly batch: FastPath;
  /** The batch's namespace. */
  route!: FastPathRoute;
  /** The local primary of the operation's first key. */
  shard: ShardFastPath | undefined;
  readonly #view: BatchView;
  readonly #random: Random;
  readonly #wall: () => number;
  readonly #errors: ErrorReporter;
  #items: Items | undefined;
  #slices = 0;

  constructor(batch: FastPath, random: Random, wall: () => number, errors: ErrorReporter) {
    this.#errors = errors;
    this.batch = batch;
    this.#view = new BatchView(batch);
    this.#random = random;
    this.#wall = wall;
  }

  /** Whether the batch has done so much work that other clients should have a turn. */
  get isSpent(): boolean {
    return this.#items !== undefined && this.#items.work.sliceLeft < sliceElements / 2;
  }

  begin(namespace: string): boolean {
    const route = this.batch.begin() ? this.batch.routeOf(namespace) : undefined;
    if (route === undefined) return false;
    this.route = route;
    this.#items = undefined;
    this.#slices = 0;
    return true;
  }

  end(): boolean {
    return this.batch.end();
  }

  decode(view: DataView, at: number, limit: number): boolean {
    const item = this.route.prefix.length === 0 ? this.batch.item : undefined;
    return this.operation.decode(view, at, limit, item);
  }

  /**
   * Sets `shard`, and returns the first key's slot. Returns undefined if no batch can run the
   * operation.
   */
  locate(scope: KeyScope): Slot | undefined {
    const { batch, route } = this;
    const { isPlain, isRead, keys } = this.operation;
    if (isPlain) {
      if (!(isRead ? route.allowsReads : route.allowsWrites)) return undefined;
      this.shard = batch.primary(route, 0);
    } else {
      if (!route.isBatchable || !this.#view.open(route, keys[0] ?? emptyBytes, scope, isRead)) {
        return undefined;
      }
      this.shard = this.#view.primary;
    }
    return batch.slot;
  }

  serve(command: ReceivedCommand, replies: ReplyWriter): Sequence | undefined {
    const before = replies.length;
    let last: Sequence | undefined;
    try {
      if (this.#slices > frameSlicesMax || !this.route.isBatchable) return undefined;
      if (!this.decode(command.view, command.at, command.end)) return undefined;
      if (this.locate("slot") === undefined || !this.shard?.servesAt(command.epoch))
        return undefined;
      // ⚑ forwarded-command-is-new
      const isRepeated = !this.operation.isRead && !this.shard.store.isNew(command);
      last = this.shard.replica.last();
      return isRepeated ? undefined : this.execute(replies, undefined, command);
    } catch (error) {
      const isLogged = last !== undefined && last !== this.shard?.replica.last();
      const failure = isLogged ? new ApplyError(error) : error;
      this.#errors.report(failure, "forwarded command");
      // A declined write is repeated, so one that may have been logged gets no response.
      if (failure instanceof ApplyError) throw failure;
      replies.truncate(before);
      return undefined;
    }
  }

  /**
   * Runs the located operation and writes its reply, which may leave once the batch has ended under
   * its lease. Returns its record's sequence, or `noSequence`; undefined if it is declined.
   */
  execute(replies: ReplyWriter, client?: Client, peer?: ReceivedCommand): Sequence | undefined {
    const { isPlain, isRead } = this.operation;
    const shard = this.shard as ShardFastPath;
    // ⚑ forwarded-command-is-remembered
    const identity = isRead ? undefined : peer;
    let sequence: Sequence | undefined;
    if (!isPlain) sequence = this.#run(replies, client, identity);
    else if (isRead) sequence = this.#get(shard, replies, peer !== undefined);
    else sequence = this.#set(shard, replies, identity);
    if (sequence !== undefined) this.batch.markServed();
    return sequence;
  }

  /** Runs the located read, and returns its reply. Returns undefined if it is declined. */
  read(command: Command, args: Args): Reply | undefined {
    const reply = this.#evaluate(command, args, undefined);
    if (reply === undefined) this.#view.uncount();
    else this.batch.markServed();
    return reply;
  }

  #get(shard: ShardFastPath, replies: ReplyWriter, isForwarded: boolean): Sequence | undefined {
    const { item, result, now } = this.batch;
    if (!shard.read(item, result, now, this.route.isReadThrough)) return undefined;
    const { isHit, start, length } = result;
    const isTooLarge = isForwarded && length > forwardedValueBytesMax;
    if (!isHit) replies.null();
    else if (isTooLarge || kindOf(result.bytes, start, start + length) !== "string") {
      shard.store.uncount(item.namespace, true);
      return undefined;
    } else replies.bulkFrom(result.view, start, length);
    return noSequence;
  }

  #set(shard: ShardFastPath, replies: ReplyWriter, from?: ReceivedCommand): Sequence | undefined {
    const { item, now } = this.batch;
    item.clientId = noClient;
    item.replyCode = from === undefined ? 0 : okCode;
    if (from !== undefined) item.setIdentity(from, from.clientAt, from.clientEnd);
    if (!shard.set(item, now, false)) return undefined;
    replies.ok();
    return item.sequence;
  }

  /** Writes the replies before logging, which may overwrite the values that they refer to. */
  #run(replies: ReplyWriter, client?: Client, from?: ReceivedCommand): Sequence | undefined {
    const { calls, candidate } = this.operation;
    const view = this.#view;
    const before = replies.length;
    if (candidate.form === "transaction") {
      writeQueuedReplies(replies, calls.length);
      replies.arrayHeader(calls.length);
    }
    view.hasReadPages = false;
    let reply: Reply | undefined;
    for (const call of calls) {
      reply = this.#evaluate(call.candidate.command, call.args, client);
      if (reply === undefined) break;
      replies.reply(reply);
    }
    const code = reply === undefined ? undefined : from === undefined ? 0 : codeOfReply(reply);
    if (code !== undefined && view.logWrite(from, code)) {
      if (view.hasReadPages)
        view.primary?.uses.recordPagedReply(this.batch.item, replies.length - before);
      return view.change === undefined && from === undefined
        ? noSequence
        : this.batch.item.sequence;
    }
    replies.truncate(before);
    view.uncount();
    return undefined;
  }

  #evaluate(command: Command, args: Args, client: Client | undefined): Reply | undefined {
    if (this.#items === undefined || (client === undefined && this.isSpent)) {
      const elementsMax = this.route.record.config.maxStepElements;
      this.#items = new Items(this.#view, this.#wall(), {
        random: this.#random,
        slice: sliceElements,
        elementsMax,
      });
      this.#slices++;
    }
    try {
      const reply = isClientCommand(command)
        ? client && runBatchedScript(client, this.#items, args)
        : invoke(this.#items, command, args);
      return reply === undefined || isError(reply) ? undefined : reply;
    } catch (error) {
      if (error instanceof ApplyError) throw error;
      if (!(error instanceof CommandError)) this.#errors.report(error, command.name);
      // The request that repeats the operation returns the error to the client.
      return undefined;
    }
  }
}

/** Writes the replies to MULTI and the commands after it. */
export function writeQueuedReplies(replies: ReplyWriter, commands: number): void {
  replies.ok();
  for (let i = 0; i < commands; i++) replies.reply(queued);
}
