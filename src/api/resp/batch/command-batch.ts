// The fast path of a Redis connection: admits, orders, routes and executes consecutive data
// commands as one batch. The clock, the namespace and the permissions are read once, and the node's
// lease is checked last. Commands for other nodes are forwarded together (pending-run.ts). The
// first command that a batch cannot serve stays in the input, for command-pipeline.ts.
// Hot path: `npm run bench -- mix`.

import { performance } from "node:perf_hooks";
import { viewOf } from "../../../base/byte-ranges.js";
import { bytesEqual } from "../../../base/bytes.js";
import { leaseExpired, readLeaseExpired } from "../../../driver/shard/refusals.js";
import type { Slot } from "../../../model/ids.js";
import { noSequence } from "../../../model/sequence.js";
import { slotCount } from "../../../model/slot.js";
import type { Reply } from "../../../protocol/resp/reply.js";
import { ReplyWriter } from "../../../protocol/resp/reply-writer.js";
import type { RequestParser } from "../../../protocol/resp/request-parser.js";
import type { Args } from "../../../redis/types/args.js";
import { bytesOf } from "../../../redis/types/args.js";
import type { RunForwarder } from "../../../service/batch/run-forwarder.js";
import { saturatedBytesMax } from "../../../service/forward-pacer.js";
import type { RateLimiter } from "../../admission/rate-limiter.js";
import { type Client, isClientCommand } from "../client.js";
import { errorOf } from "../command-dispatch.js";
import { callOf } from "../command-stats.js";
import type { NamespaceMeta } from "../namespace-meta.js";
import { mayJoin } from "../shared-steps.js";
import { type BatchExecutor, writeQueuedReplies } from "./batch-executor.js";
import type { BatchCommand } from "./operation.js";
import { PendingRun } from "./pending-run.js";

/** These bound the duration of a batch. A plain operation has weight 1. */
const weightMax = 256;
const commandWeight = 4;
const bytesMax = 256 * 1024;
const forwardedBytesMax = 16 * 1024;
/** No operation of a batch takes longer, so only a stricter slow log needs them timed. */
const operationMsMax = 5;
/** More writes to one collection are better joined into one record than replicated one by one. */
const sameKeyWritesMax = 3;

/** The commands of a connection that have no reply yet. */
export type PendingCommands = { blocks(slot: Slot): boolean };

export class CommandBatch {
  readonly #executor: BatchExecutor;
  readonly #forwarder: RunForwarder;
  readonly #writer: ReplyWriter;
  readonly #scratch = new ReplyWriter();
  readonly #exec: BatchCommand;
  /** For each slot, the number of the last operation that forwarded a read of it. */
  readonly #lastReadBySlot = new Float64Array(slotCount);
  #operationId = 0;
  /** Requests of one client that are left to the caller, so that it can join them. */
  #skips = 0;
  #skippedClient = 0;

  // The current batch.
  #meta!: NamespaceMeta;
  #earlier: PendingCommands | undefined;
  #run: PendingRun | undefined;
  #firstOperationId = 0;
  #mayRead = false;
  #mayWrite = false;
  #lastKey: Uint8Array | undefined;
  #sameKeyWrites = 0;

  constructor(executor: BatchExecutor, forwarder: RunForwarder, writer: ReplyWriter) {
    this.#executor = executor;
    this.#forwarder = forwarder;
    this.#writer = writer;
    this.#exec = executor.operation.lookup(bytesOf("exec"));
  }

  /**
   * Serves as many of the next requests as possible. Returns false if nothing was read or written.
   * Replies that must wait for other nodes or for `earlier` ones are returned as a run, which the
   * caller starts.
   */
  serve(
    parser: RequestParser,
    client: Client,
    limiter: RateLimiter | undefined,
    earlier: PendingCommands | undefined,
  ): boolean | PendingRun {
    if (this.#skips > 0 && client.id === this.#skippedClient) {
      this.#skips--;
      return false;
    }
    const [executor, writer] = [this.#executor, this.#writer];
    const { operation, batch } = executor;
    const { view, unreadStart: start, unreadEnd } = parser;
    if (!this.#select(client)) return false;
    // Commands such as PING are not batched, and should not pay for the clock and the lease.
    const item = this.#meta.tag === undefined ? batch.item : undefined;
    if (!operation.decode(view, start, unreadEnd, item)) return false;
    if (!this.#begin(client, earlier)) return false;
    const written = writer.length;
    let [at, writesEnd, weight] = [start, start, 0];
    while (this.#admits(client)) {
      if (limiter !== undefined && limiter.waitMs(batch.now) > 0) break;
      if (!this.#route(client, at)) break;
      limiter?.charge(batch.now, operation.cost);
      client.lastCommand =
        operation.candidate.form === "transaction" ? "exec" : operation.candidate.name;
      client.requests++;
      at = operation.end;
      if (!operation.isRead && executor.shard !== undefined) writesEnd = at;
      weight += operation.isPlain ? 1 : Math.max(commandWeight, operation.cost);
      if (weight >= weightMax || writer.length + at - start > bytesMax || executor.isSpent) break;
      if (client.saturatedPeer !== undefined && at - start > saturatedBytesMax) break;
      if (!operation.decode(view, at, unreadEnd, item)) break;
    }
    let run = this.#run;
    this.#run = undefined;
    this.#earlier = undefined;
    const hasLease = executor.end();
    client.services.completion.endBatch(
      client.namespace,
      hasLease ? batch.perRequestMs : undefined,
    );
    if (!hasLease) {
      // Local writes have taken effect, so only the operations after the last one can run again.
      writer.truncate(written);
      this.#fail(client, view, start, writesEnd);
      at = writesEnd;
      run = undefined;
    }
    if (at === start) return false;
    parser.skipTo(at);
    if (run === undefined && earlier === undefined) return true;
    run ??= new PendingRun(client, batch.mapVersion);
    run.close(view, writer, earlier === undefined ? undefined : written);
    return run;
  }

  /** Runs one admitted command on a local primary. Returns undefined if it has had no effect. */
  serveOne(client: Client, args: Args): Reply | undefined {
    const [executor, writer] = [this.#executor, this.#scratch];
    writer.version = client.version;
    if (!this.#beginOne(client, args) || !this.servePart(client, args, writer)) return undefined;
    const bytes = writer.take();
    client.received(bytes.length);
    if (executor.end()) return { kind: "encoded", bytes };
    return executor.operation.isRead ? undefined : errorOf(leaseExpired());
  }

  /** One admitted command as a run; undefined if it cannot be forwarded in one. */
  createRun(client: Client, args: Args, slot: Slot): PendingRun | undefined {
    if (!this.#beginOne(client, args) || !this.#mayForward(client)) return undefined;
    const run = new PendingRun(client, this.#executor.batch.mapVersion);
    if (!this.forwardPart(args, slot, run, this.#scratch)) return undefined;
    run.input = viewOf(this.#scratch.take());
    return run;
  }

  /**
   * Begins a batch for the keys of an admitted command on several slots, which the caller ends
   * through `executor`. Returns where they may be served; undefined if no batch can serve them.
   * @param args the command on its first key alone
   */
  beginKeys(client: Client, args: Args): "node" | "cluster" | undefined {
    if (!this.#beginOne(client, args)) return undefined;
    const { isBatchable, allowsReads } = this.#executor.route;
    if (!isBatchable || !allowsReads) return undefined;
    return this.#mayForward(client) ? "cluster" : "node";
  }

  /** Runs the batch's command on the keys of one local slot. Returns false if it is declined. */
  servePart(client: Client, args: Args, replies: ReplyWriter): boolean {
    const executor = this.#executor;
    const { operation } = executor;
    if (!operation.assign(operation.candidate, args)) return false;
    return executor.locate("slot") !== undefined && this.#execute(client, replies);
  }

  /** Like {@link servePart}, but adds the command to a run, and its bytes to the run's `input`. */
  forwardPart(args: Args, slot: Slot, run: PendingRun, input: ReplyWriter): boolean {
    const { operation } = this.#executor;
    let bytes = 0;
    for (const arg of args) bytes += arg.length;
    if (bytes > forwardedBytesMax || !operation.assign(operation.candidate, args)) return false;
    const shard = this.#forwarder.targetOf(slot, bytes);
    if (shard === undefined) return false;
    const at = input.length;
    input.reply(args);
    run.add(run.request(operation.candidate, at, input.length, 0), shard, slot, 0);
    return true;
  }

  get executor(): BatchExecutor {
    return this.#executor;
  }

  /** Looks up the client's namespace. Returns false if its commands are never batched. */
  #select(client: Client): boolean {
    // Only a step reports what client-side caches and the importer need, and carries NO-TOUCH.
    if (client.tracker !== undefined || client.isImporter || client.isNoTouch) return false;
    this.#meta = client.services.dispatcher.options.meta.of(client.namespace);
    return !client.copiesKeys || !this.#meta.marksCopies;
  }

  #begin(client: Client, earlier: PendingCommands | undefined): boolean {
    if (!this.#executor.begin(client.namespace)) return false;
    // An exception may have interrupted the previous batch.
    this.#run = undefined;
    this.#earlier = earlier;
    this.#firstOperationId = this.#operationId;
    this.#mayRead = false;
    this.#mayWrite = false;
    this.#lastKey = undefined;
    return true;
  }

  #beginOne(client: Client, args: Args): boolean {
    const { operation } = this.#executor;
    if (!operation.assign(operation.lookup(args[0]), args)) return false;
    return this.#select(client) && this.#begin(client, undefined) && this.#admits(client);
  }

  #admits(client: Client): boolean {
    const { operation, route } = this.#executor;
    if (!operation.isPlain && !this.#admitsCommand(client)) return false;
    if (operation.isRead) {
      // A session has to remember what it reads.
      this.#mayRead ||= route.readMode !== "session" && client.may("read", route.name);
      return this.#mayRead;
    }
    // Only a step reports keyspace events.
    this.#mayWrite ||= !this.#meta.emitsEvents() && client.may("write", route.name);
    return this.#mayWrite;
  }

  #admitsCommand(client: Client): boolean {
    const { operation, route } = this.#executor;
    const { command, form } = operation.candidate;
    if (route.readMode === "session") return false;
    if (isClientCommand(command)) {
      // Scripts and transactions wait for all earlier commands.
      if (this.#earlier !== undefined || this.#run !== undefined) return false;
      return form === "script" || client.watched.length === 0;
    }
    const key = operation.isRead ? undefined : operation.keys[0];
    const isSame =
      key !== undefined && this.#lastKey !== undefined && bytesEqual(key, this.#lastKey);
    this.#lastKey = key;
    this.#sameKeyWrites = isSame ? this.#sameKeyWrites + 1 : 0;
    if (this.#sameKeyWrites < sameKeyWritesMax || !mayJoin(command, this.#meta)) return true;
    this.#skips = sameKeyWritesMax + 1;
    this.#skippedClient = client.id;
    return false;
  }

  /** Executes the operation or adds it to the run. Returns false if it has had no effect. */
  #route(client: Client, at: number): boolean {
    const executor = this.#executor;
    const { isPlain, keys, candidate, isRead, end } = executor.operation;
    const isMultiKey = !isPlain && keys.length > 1;
    const slot = executor.locate(!isMultiKey ? "key" : client.kind === "proxy" ? "node" : "slot");
    if (slot === undefined) return false;
    // ⚑ batch-follows-earlier-commands
    const isBehind = this.#earlier?.blocks(slot) === true;
    if (isBehind) return false;
    if (isMultiKey && this.#spansSlots(keys, slot)) return this.#splitMget(client, at);
    if (executor.shard !== undefined) return this.#serveLocally(client);
    // If the response were lost, the repeated read would see this write.
    // ⚑ forwarded-read-is-last
    const followsRead = !isRead && (this.#lastReadBySlot[slot] ?? 0) > this.#firstOperationId;
    const shard = followsRead ? undefined : this.#forwarder.targetOf(slot, end - at);
    if (shard === undefined || end - at > forwardedBytesMax) return false;
    if (!this.#mayForward(client)) return false;
    if (isRead) this.#lastReadBySlot[slot] = ++this.#operationId;
    this.#run ??= new PendingRun(client, executor.batch.mapVersion);
    const { length } = this.#writer;
    this.#run.add(this.#run.request(candidate, at, end, length), shard, slot, length);
    return true;
  }

  #mayForward(client: Client): boolean {
    const { operation, route } = this.#executor;
    if (client.kind !== "proxy" || !client.isOrdered || !route.isBatchable) return false;
    if (this.#run === undefined && !this.#forwarder.isAvailable) return false;
    // Other reads may be served by a local replica.
    if (operation.isRead && client.readMode !== "linearizable") return false;
    const { form, command, remote } = operation.candidate;
    // The primary declines writes that wait for replicas.
    const isAsync = command.operation !== "delete" && route.record.config.writeConcern !== "insync";
    return form === "data" && (operation.isRead || isAsync) && remote.admits();
  }

  /** Whether the keys are in several slots, not all of which can be read locally at once. */
  #spansSlots(keys: Args, first: Slot): boolean {
    const { batch, shard } = this.#executor;
    if (this.#earlier === undefined && batch.leadsAll) return false;
    return keys.some((key) => {
      const slot = this.#meta.slotOf(key);
      if (slot === first) return false;
      return shard === undefined || !batch.leads(slot) || this.#earlier?.blocks(slot) === true;
    });
  }

  /** Reads the local keys of an MGET, and adds the others to the run. */
  #splitMget(client: Client, at: number): boolean {
    const [executor, writer] = [this.#executor, this.#writer];
    const { operation, batch } = executor;
    const { candidate, keys, calls, end } = operation;
    if (candidate.spread !== "list" || !this.#mayForward(client)) return false;
    const number = ++this.#operationId;
    const name = calls[0]?.args[0] as Uint8Array;
    const slots = keys.map(this.#meta.slotOf);
    const shards = slots.map((slot) => this.#forwarder.targetOf(slot));
    const local = [name];
    for (let i = 0; i < keys.length; i++) {
      const slot = slots[i] as Slot;
      // Keys of one slot must be read atomically, also if they are repeated.
      if (this.#earlier?.blocks(slot) === true || this.#lastReadBySlot[slot] === number)
        return false;
      if (shards[i] === undefined) local.push(keys[i] as Uint8Array);
      else this.#lastReadBySlot[slot] = number;
    }
    if (local.length > keys.length) return false;
    let values: Reply | undefined = [];
    if (local.length > 1) {
      operation.keys = local.slice(1, 2);
      const isLocal = executor.locate("node") !== undefined && executor.shard !== undefined;
      values = isLocal ? executor.read(candidate.command, local) : undefined;
    }
    if (!Array.isArray(values)) return false;
    this.#run ??= new PendingRun(client, batch.mapVersion);
    const request = this.#run.request(candidate, at, end, writer.length);
    const last = keys[keys.length - 1] as Uint8Array;
    // Each bulk string ends two bytes after its argument.
    const offset = end - last.byteOffset - last.length;
    let [keyAt, next] = [offset + name.byteOffset + name.length, 0];
    writer.arrayHeader(keys.length);
    for (let i = 0; i < keys.length; i++) {
      const [key, shard] = [keys[i] as Uint8Array, shards[i]];
      const keyEnd = offset + key.byteOffset + key.length;
      if (shard === undefined) writer.reply(values[next++]);
      else
        this.#run.add(request, shard, slots[i] as Slot, writer.length).selectKey(i, keyAt, keyEnd);
      keyAt = keyEnd;
    }
    request.outputEnd = writer.length;
    return true;
  }

  #execute(client: Client, writer: ReplyWriter): boolean {
    const executor = this.#executor;
    const { operation, batch, route, shard } = executor;
    const { candidate, isPlain } = operation;
    if (shard === undefined || !(isPlain || candidate.local.admits())) return false;
    const sequence = executor.execute(writer, client);
    if (!isPlain) candidate.local.record(sequence !== undefined);
    if (sequence === undefined) return false;
    if (sequence !== noSequence) {
      client.recordWrite(route.name, batch.slot, shard.shard, sequence, batch.mapVersion);
    }
    return true;
  }

  #serveLocally(client: Client): boolean {
    const { candidate, calls, isPlain } = this.#executor.operation;
    const { completion, stats } = client.services;
    const isTimed = !isPlain && stats.isSlow(operationMsMax);
    const startedAt = isTimed ? performance.now() : 0;
    if (!this.#execute(client, this.#writer)) return false;
    completion.tally(candidate, false);
    if (candidate.form === "transaction") {
      for (const call of calls) completion.tally(call.candidate, true);
      completion.tally(this.#exec, false);
    } else if (isTimed) {
      const ms = performance.now() - startedAt;
      const args = calls[0]?.args ?? [];
      if (stats.isSlow(ms)) stats.observe(callOf(client, candidate.command, args), ms);
    }
    return true;
  }

  /** Writes errors for the operations of a batch whose lease has ended. */
  #fail(client: Client, view: DataView, start: number, end: number): void {
    const { operation } = this.#executor;
    for (let at = start; this.#executor.decode(view, at, end); at = operation.end) {
      const { candidate, calls, isRead } = operation;
      const isTransaction = candidate.form === "transaction";
      const error = errorOf(isRead ? readLeaseExpired() : leaseExpired());
      if (isTransaction) writeQueuedReplies(this.#writer, calls.length);
      this.#writer.reply(error);
      const { command, name } = isTransaction ? this.#exec : candidate;
      client.services.completion.end(callOf(client, command, [bytesOf(name)]), error);
    }
  }
}
