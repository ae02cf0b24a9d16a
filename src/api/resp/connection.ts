// One Redis client connection: parses requests, runs them in order and writes the replies in order.
// Replies produced in one event loop iteration are sent together. Hot path: `npm run bench -- mix`.

import { performance } from "node:perf_hooks";
import { countTraffic } from "../../base/buffer-traffic.js";
import type { NodeId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { ReadMode } from "../../model/namespace-config.js";
import { errorReply, ok, type Reply } from "../../protocol/resp/reply.js";
import { ProtocolError, RequestParser } from "../../protocol/resp/request-parser.js";
import type { ItemCommand } from "../../redis/commands/command.js";
import type { Args } from "../../redis/types/args.js";
import { saturatedBytesMax } from "../../service/forward-pacer.js";
import type { BufferOwner } from "../admission/client-memory.js";
import { admissionError, failureReply, rateLimitError } from "./admission.js";
import { BlockingState } from "./blocking.js";
import {
  type Client,
  type Command,
  isClientCommand,
  retainedBytes,
  type Services,
} from "./client.js";
import { ClientAccess } from "./client-access.js";
import { isVisible } from "./client-visibility.js";
import { CommandPipeline } from "./command-pipeline.js";
import { type Call, callName } from "./command-stats.js";
import type { ConnectionOptions, SharedDeps } from "./connection-options.js";
import { withCrossSlotAdvice } from "./cross-slot-advice.js";
import { FirstUse, notCreatedError } from "./database/first-use.js";
import type { Viewer } from "./peers.js";
import { checkPermission, mayListen } from "./permissions.js";
import { applyCaching } from "./push/tracking.js";
import { type ReplyEntry, ReplyQueue } from "./reply-queue.js";
import { mayQueue, ScriptPipeline } from "./script-pipeline.js";
import { enqueue } from "./transaction-check.js";
import { recordFailedWatch } from "./transaction-watch.js";
import { canReadAhead, closeGracefully, type Transport } from "./transport.js";

/** A turn's replies are sent in chunks of about this size. */
const chunkBytes = 256 * 1024;
/** No new request starts while running requests and queued replies exceed this many bytes. */
const pendingBytesMax = 8 * 1024 * 1024;
/** The limits while writes are throttled. Only a request that has started can miss its deadline. */
const throttledMax = { bytes: 128 * 1024, requests: 256 };
/** With this many pending replies, a command such as PUBLISH blocks later requests. */
const pipelinedMax = 256;

export class Connection extends ClientAccess implements Client, BufferOwner {
  readonly id: number;
  readonly kind: "cluster" | "proxy";
  readonly address: string;
  readonly localAddress: string;
  readonly since = Date.now();
  readonly services: Services;
  database: number;
  namespace: string;
  readonly waits: BlockingState;
  slotsGeneration: number;
  /** The number of input chunks received. */
  chunksReceived = 0;
  heldBytes = 0;
  isAborted = false;
  saturatedPeer: NodeId | undefined;
  readonly isOneShot: boolean;
  readonly isImporter: boolean;
  readonly copiesKeys: boolean;
  readonly isOrdered: boolean;
  readonly #isTunneled: boolean;
  readonly #options: SharedDeps;
  readonly #socket: Transport;
  readonly #firstUse = new FirstUse(() => this.#wake());
  readonly #parser = new RequestParser();
  readonly #output = new ReplyQueue(() => this.#wake());
  /** Created for the first data command that cannot reply immediately. */
  #pipeline: CommandPipeline | undefined;
  #scripts: ScriptPipeline | undefined;
  /** The request being started, until it has a reply or a position in the reply queue. */
  #call: Call | undefined;
  /** The reply bytes produced by local shards since reading began. */
  #producedBytes = 0;
  /** Whether a request has to end before the next one begins. */
  #isBlocked = false;
  /** The number of subscriptions whose confirmation is delayed. */
  #holds = 0;
  /** Whether the parser's current request has yet to start. */
  #isDeferred = false;
  /** Whether reading is paused until a reply arrives or the client drains some output. */
  #isStopped = false;
  #isPaused = false;
  #isFull = false;
  /** Whether the connection is yielding to other clients. */
  #isYielding = false;
  #isWakePending = false;
  #isEnding = false;
  #hasEnded = false;
  #isClosed = false;
  #isInputEnded = false;
  /** Whether the client has suppressed the reply to the current request. */
  #isSkipped = false;
  /** While set, push messages are inserted ahead of this request's reply. */
  #replyingTo: ReplyEntry | undefined;
  /** Bytes retained for this connection's commands; see {@link retainedBytes}. */
  #retained = 0;
  /** The bytes that arrived while reading was stopped. */
  readonly #backlog: Uint8Array[] = [];

  constructor(socket: Transport, options: ConnectionOptions, shared: SharedDeps) {
    super(socket, options, shared);
    const { id, kind, localAddress, services, tunnel } = options;
    this.#options = shared;
    this.#socket = socket;
    this.id = id;
    this.kind = kind;
    this.localAddress = localAddress;
    this.services = services;
    this.slotsGeneration = kind === "cluster" ? services.cluster.generation() : 0;
    this.waits = new BlockingState(`${services.dispatcher.options.processName}-${id}`);
    this.address = `${socket.remoteAddress}:${socket.remotePort}`;
    this.database = tunnel?.database ?? 0;
    this.namespace = tunnel?.namespace ?? services.databases.namespaceOf(0) ?? "";
    this.isImporter = tunnel?.isImporter ?? false;
    this.copiesKeys = tunnel?.copiesKeys ?? false;
    this.isOrdered = tunnel?.isUnordered !== true;
    this.#isTunneled = tunnel !== undefined;
    this.isOneShot = tunnel?.isOneShot ?? false;
    this.recheckAccess();
    if (socket.borrow === undefined) socket.on("data", (chunk) => this.#onData(chunk));
    else socket.borrow((bytes, length) => this.#onBorrowedData(bytes, length));
    socket.on("end", () => {
      this.#isInputEnded = true;
      this.#endIfDone();
    });
    socket.on("drain", () => {
      this.#isFull = false;
      this.#wake();
    });
  }

  /** Whether a request has started and has no reply yet. */
  get isRunning(): boolean {
    return this.#output.firstPending() !== undefined;
  }

  /** Stops push messages that the client is no longer allowed to read. */
  recheckAccess(): void {
    this.#parser.isAuthenticated = this.caller !== undefined;
    const { awaited } = this.waits;
    const denied = awaited && checkPermission(this, this.namespace, awaited.command, awaited.args);
    if (denied !== undefined) this.waits.end(denied);
    // Disconnect, or the client would silently miss messages and keep stale values.
    if (!mayListen(this)) this.end();
    this.recheckTracking();
  }

  isVisibleTo(viewer: Viewer): boolean {
    return isVisible(this, viewer);
  }

  push(message: Reply, kind?: "invalidation"): void {
    if (this.#isEnding) return;
    // An importer caches no reply, and each of its PONGs must follow all earlier changes.
    const mayOvertake = this.isImporter && this.#holds === 0;
    const before = this.#replyingTo ?? (mayOvertake ? this.#output.firstPending() : undefined);
    if (before !== undefined) this.#output.complete(this.#output.openBefore(before), message);
    else if (kind === "invalidation") this.#output.pushInvalidation(message, this.version);
    else this.#output.push(message, this.version);
    // The change may come from a later command, and so affect the replies in between.
    if (this.#replyingTo && !this.#output.isLast(this.#replyingTo))
      this.#output.push(message, this.version);
    const unread = this.#socket.writableLength + this.#output.bytes;
    if (unread > limits.respUnreadBytesMax) {
      this.disconnect(`subscriber output buffer limit exceeded (${unread} bytes unread)`);
    } else this.#wake();
  }

  holdOutput(until: Promise<unknown>): void {
    const entry = this.#output.open(0, true, this.version);
    this.#holds++;
    void until.then(() => {
      this.#holds--;
      this.#complete(entry, null);
    });
  }

  received(bytes: number): void {
    this.#producedBytes += bytes;
  }

  end(): void {
    this.#isEnding = true;
    // The connection stays open until the primary cancels the wait, since an element may be in
    // flight.
    this.waits.end("silence");
    this.#wake();
  }

  disconnect(reason: string): void {
    const { address, localAddress } = this;
    this.#options.logger.warn("disconnected a Redis client", {
      address,
      door: localAddress,
      reason,
    });
    this.destroy();
  }

  /** Ends the connection at once, and drops the commands that have not started. */
  destroy(): void {
    this.#isEnding = true;
    this.isAborted = true;
    if (this.#scripts !== undefined) this.#scripts.queue.isClosed = true;
    this.#socket.destroy();
    this.#wake();
  }

  /** The socket has closed. As in Redis, the commands that were received still run. */
  closed(): void {
    this.#isClosed = true;
    this.#isInputEnded = true;
    this.#isFull = false;
    this.#pipeline?.flushAll();
    // ⚑ received-commands-run
    const mayFinish = !this.#isTunneled;
    if (!mayFinish) this.destroy();
    this.#endIfDone();
    this.#send();
    if (this.#isEnding && (this.isAborted || this.#output.length === 0)) return;
    // Commands run any later could overwrite what the client sends after reconnecting.
    setTimeout(() => this.destroy(), limits.defaultDeadlineMs).unref();
    this.#wake();
  }

  #unsubscribe(): void {
    void this.services.pubsub.unsubscribeAll(this);
    this.services.stats.monitors.remove(this);
    if (this.tracker !== undefined) this.services.tracking.end(this.tracker);
  }

  /**
   * Processes a borrowed buffer that will be overwritten. Plain commands run without copying it.
   */
  #onBorrowedData(bytes: Buffer, length: number): void {
    if (this.#isEnding || this.#isStopped || !this.#parser.isEmpty) {
      this.#onData(new Uint8Array(bytes.subarray(0, length)));
      return;
    }
    this.chunksReceived++;
    this.#options.traffic.bytesIn += length;
    countTraffic(length);
    this.#parser.borrow(bytes, length);
    this.#read();
  }

  #onData(chunk: Uint8Array): void {
    if (this.#isEnding) return;
    this.chunksReceived++;
    this.#options.traffic.bytesIn += chunk.length;
    countTraffic(chunk.length);
    // The parser must finish its requests before it gets more input. Most pauses are so short that
    // nothing else arrives.
    if (this.#isStopped) {
      this.#backlog.push(chunk);
      // A disconnect is detected only while the socket is read.
      if (this.waits.isWaiting && canReadAhead(this.#backlog)) return;
      this.#isPaused = true;
      this.#socket.pause();
      return;
    }
    this.#parser.push(chunk);
    this.#read();
  }

  /** Runs requests until one is incomplete, or something has to be awaited. */
  #read(): void {
    this.#options.writer.version = this.version;
    this.#producedBytes = 0;
    if (this.database > 0) this.namespace = this.services.databases.currentNamespace(this);
    if (this.#options.share.isSpent) this.#yield();
    try {
      this.#isStopped = !this.#runAll();
    } catch (error) {
      this.#isStopped = false;
      if (error instanceof ProtocolError)
        this.#respond(errorReply(`ERR Protocol error: ${error.message}`));
      else this.#abandon(error);
      this.#isEnding = true;
    }
    this.#pipeline?.flush();
    if (this.#isStopped) this.#parser.ensureOwned();
    else this.#parser.release();
    if (this.#isInputEnded) this.#endIfDone();
    this.#send();
    if (!this.#isPaused || this.#isStopped) return;
    this.#isPaused = false;
    this.#socket.resume();
  }

  /** Commands received before the client's half-close still run, but no longer block. */
  #endIfDone(): void {
    if (!this.#isStopped || this.waits.isWaiting) this.end();
  }

  /** Returns false if further requests may be waiting to run. */
  #runAll(): boolean {
    const { writer, share } = this.#options;
    while (this.#mayContinue()) {
      if (!this.#isDeferred && this.#runBatch()) {
        if (this.#parser.isEmpty && this.#backlog.length === 0) return true;
        if (writer.length > chunkBytes) this.#send();
        if (share.isSpent) this.#yield();
        continue;
      }
      if (!this.#isDeferred && !this.#next()) return true;
      this.#isDeferred = !this.#begin();
      if (this.#isDeferred) return false;
      this.#isSkipped = this.replyMode === "not the next";
      if (this.#isSkipped) this.replyMode = "yes";
      if (writer.length > chunkBytes) this.#send();
      if (!this.#parser.isEmpty && share.isSpent) this.#yield();
    }
    return false;
  }

  onSaturated(peer: NodeId): void {
    this.saturatedPeer = peer;
  }

  /** Yields to timers and other clients. */
  #yield(): void {
    if (this.#isYielding) return;
    this.#isYielding = true;
    this.#options.share.enqueue(() => {
      this.#isYielding = false;
      if (this.#isStopped && !this.#isEnding) this.#read();
    });
  }

  /** Parses the next request from the buffered input. */
  #next(): boolean {
    while (!this.#parser.next()) {
      const chunk = this.#backlog.shift();
      if (chunk === undefined) return false;
      this.#parser.push(chunk);
    }
    return true;
  }

  #mayContinue(): boolean {
    if (this.#isEnding || this.#isFull || this.#isBlocked || this.#isYielding) return false;
    // A lease granted now would not reach the client until an earlier load has ended its wait.
    if (this.waits.isWaiting && this.isOrdered) return false;
    if (this.#output.bytes + this.#producedBytes > pendingBytesMax) return false;
    const { bytes } = this.#output;
    if (this.saturatedPeer !== undefined) {
      const { pacer } = this.#options.forwarder;
      if (!pacer.isSaturated(this.saturatedPeer)) this.saturatedPeer = undefined;
      // One of the pending replies resumes reading.
      else if (bytes >= saturatedBytesMax) return false;
    }
    const length = this.#output.length + (this.#pipeline?.forwarded ?? 0);
    if (length < throttledMax.requests && bytes < throttledMax.bytes) return true;
    return length < limits.sessionOperationsMax && !this.services.dispatcher.options.isThrottled();
  }

  /** Runs the next requests as a batch. Returns false if the first must run alone. */
  #runBatch(): boolean {
    if (!this.#parser.isAtBoundary || this.transaction !== undefined) return false;
    if (this.#isSkipped || this.replyMode !== "yes" || this.#holds > 0) return false;
    if ((this.version === 2 && this.isSubscriber) || this.services.stats.observesAll) return false;
    const earlier =
      this.#output.length > 0 || this.#pipeline?.isBusy ? this.#getPipeline() : undefined;
    if (earlier?.isJoining || this.#scripts?.inFlight) return false;
    const served = this.#options.batch.serve(this.#parser, this, this.rateLimiter, earlier);
    if (typeof served !== "boolean") this.#getPipeline().forward(served);
    return served !== false;
  }

  /** Starts the parser's current request. Returns false if an earlier one must finish first. */
  #begin(): boolean {
    const { index } = this.#options;
    const parser = this.#parser;
    if (parser.refusal !== undefined) {
      this.#reject(undefined, parser.refusal);
      return true;
    }
    const command = index.find(parser.bytes, parser.starts[0] ?? 0, parser.ends[0] ?? 0);
    // A deferred request was already counted on arrival.
    if (this.rateLimiter !== undefined && !this.#isDeferred) {
      const refusal = rateLimitError(this.rateLimiter, command, parser.args());
      if (refusal !== undefined) {
        this.#reject(command, refusal);
        return true;
      }
    }
    const args = parser.args();
    const refusal = admissionError(this, command, args);
    if (command === undefined || refusal !== undefined) {
      this.#reject(command, refusal ?? "");
      return true;
    }
    const isNodeLevel = isClientCommand(command);
    // Another client may react to this command by publishing.
    if (this.#holds > 0 && !(isNodeLevel && command.pushes)) return false;
    const queue = isNodeLevel && command.isImmediate === true ? undefined : this.transaction;
    const { namespace } = queue?.selected ?? this;
    const denied = checkPermission(this, namespace, command, args);
    if (denied !== undefined) {
      this.#reject(command, denied.text);
      return true;
    }
    const creation = this.#firstUse.check(this.services.databases, namespace, command, args);
    if (creation === "failed") this.#reject(command, notCreatedError);
    if (creation !== "ready") return creation === "failed";
    if (queue === undefined && this.#scripts?.mustDelay(this, command, args)) return false;
    this.lastCommand = callName(command, args);
    this.requests++;
    const { database } = queue?.selected ?? this;
    const [startedAt, isQueued] = [performance.now(), queue !== undefined];
    this.#call = { command, args, client: this, namespace, database, startedAt, isQueued };
    if (queue !== undefined) {
      this.#respond(enqueue(this, queue, { command, args }, parser.requestBytes));
      this.#retained = retainedBytes(this);
      return true;
    }
    if (this.tracker !== undefined) applyCaching(this.tracker);
    const started = isNodeLevel
      ? this.#serve(command, args)
      : command.waitMs === undefined
        ? this.#getPipeline().run(command, args)
        : this.#runBlocking(command, args);
    if (started) this.#endCall(undefined);
    const usesCaching = started && command.name !== "client" && this.transaction === undefined;
    if (usesCaching && this.tracker !== undefined) this.tracker.caching = undefined;
    this.#call = undefined;
    return started;
  }

  #reject(command: Command | undefined, refusal: string): void {
    this.services.stats.rejected(command, errorReply(refusal), this.namespace);
    if (command?.name === "exec") {
      this.transaction = undefined;
      this.watched = [];
      const reason = refusal.replace(/^ERR /, "");
      this.#respond(errorReply(`EXECABORT Transaction discarded because of: ${reason}`));
      return;
    }
    if (this.transaction !== undefined) this.transaction.failed = true;
    else if (command?.name === "watch" && this.caller !== undefined) {
      recordFailedWatch(this, this.#parser.args().slice(1), refusal);
      this.#retained = retainedBytes(this);
    }
    this.#respond(errorReply(refusal));
  }

  /** Runs a node-level command. Returns false if earlier requests must finish first. */
  #serve(command: Extract<Command, { serve: unknown }>, args: Args): boolean {
    if (command.isOrderedBySlot) return this.#getPipeline().run(command, args);
    this.#pipeline?.flushAll();
    if (this.#pipeline?.mustDelay(command, args)) return false;
    const isQueued = this.isOrdered && mayQueue(this, command, args);
    if (isQueued) this.#scripts ??= new ScriptPipeline(() => this.#isFull);
    const scripts = isQueued ? this.#scripts : undefined;
    let reply: Reply | undefined | Promise<Reply>;
    this.queue = scripts?.queue;
    try {
      reply = command.serve(this, args);
    } catch (error) {
      reply = this.#failure(error);
    }
    this.queue = undefined;
    // CLIENT REPLY ON is answered even right after SKIP.
    if (this.lastCommand === "client|reply" && reply === ok) this.#isSkipped = false;
    // HELLO and RESET change how their own reply is written.
    this.#options.writer.version = this.version;
    this.#retained = retainedBytes(this);
    if (!(reply instanceof Promise)) {
      if (reply !== undefined) this.#complete(undefined, reply);
      return true;
    }
    if (scripts !== undefined) {
      scripts.inFlight++;
      this.#awaitReply(reply, () => scripts.inFlight--);
      return true;
    }
    if (command.isPipelined === true && this.#output.length < pipelinedMax) {
      this.#awaitReply(reply, () => undefined);
      return true;
    }
    this.#isBlocked = this.isOrdered;
    this.#awaitReply(reply, () => {
      this.#isBlocked = false;
      this.#retained = retainedBytes(this);
    });
    return true;
  }

  #getPipeline(): CommandPipeline {
    this.#pipeline ??= new CommandPipeline(this, this.#options, {
      errors: this.#options.errors,
      open: (bytes) => this.#reserveReply(bytes),
      openBefore: (entry, call) => this.#output.openBefore(entry, call),
      complete: (entry, reply) => this.#complete(entry, reply),
      // The oldest reply is always admitted, since all later replies wait for it.
      hasRoomFor: (entry) =>
        !this.#isFull && (this.#output.isFirst(entry) || this.#output.bytes <= pendingBytesMax),
      isAborted: () => this.isAborted,
      destroy: () => this.destroy(),
      wake: () => this.#wake(),
      hasMore: () => !this.#parser.isEmpty,
    });
    return this.#pipeline;
  }

  /** Runs a blocking command. Returns false if earlier requests must finish first. */
  #runBlocking(command: ItemCommand, args: Args): boolean {
    this.#pipeline?.flushAll();
    if (this.#pipeline?.isBusy) return false;
    let ms: number | undefined;
    try {
      ms = command.waitMs?.(args);
    } catch (error) {
      this.#respond(this.#failure(error));
      return true;
    }
    if (ms === undefined) return this.#getPipeline().run(command, args);
    if (this.#isClosed) {
      // No client would receive the popped element.
      this.end();
      return true;
    }
    // Copy the arguments, so that the request does not retain the whole input buffer.
    const request = { command, args: args.map((arg) => arg.slice()), ms };
    if (this.#call !== undefined) this.#call.isBlocking = true;
    this.#isBlocked = true;
    this.#awaitReply(this.waits.run(this.services.dispatcher, this, request), () => {
      this.#isBlocked = false;
    });
    return true;
  }

  /** The client's read mode. If undefined, the namespace's mode applies, which may use replicas. */
  get readMode(): ReadMode | undefined {
    // Watched keys must be read at their latest value, and a tracking client caches values until
    // the primary invalidates them.
    const needsPrimary = this.watched.length > 0 || this.isExecuting || this.tracker !== undefined;
    if (needsPrimary || this.isImporter) return "linearizable";
    if (this.services.dispatcher.options.meta.of(this.namespace).isReadNearby) return undefined;
    return this.readsReplicas ? "any" : "linearizable";
  }

  /** Replies to a request when its promise settles. */
  #awaitReply(reply: Promise<Reply>, done: () => void): void {
    const entry = this.#reserveReply();
    const finish = (value: Reply): void => {
      try {
        done();
        this.#complete(entry, value);
      } catch (error) {
        this.#abandon(error);
      }
    };
    reply.then(finish, (error) => finish(this.#failure(error)));
  }

  /** After an exception outside a command, replies can no longer be matched to requests. */
  #abandon(error: unknown): void {
    this.#failure(error);
    this.destroy();
  }

  #failure(error: unknown): Reply {
    return failureReply(error, this.lastCommand, this.#options.errors);
  }

  /** Notifies a tracking client of its own changes, ahead of the reply. */
  #notifyOwnChanges(entry?: ReplyEntry): void {
    const { tracker } = this;
    if (tracker === undefined || tracker.isNoLoop || tracker.changed.length === 0) return;
    this.#replyingTo = entry;
    this.services.tracking.notifyOwnChanges(tracker);
    this.#replyingTo = undefined;
  }

  #reserveReply(bytes: number = this.#parser.requestBytes): ReplyEntry {
    const entry = this.#output.open(bytes, this.#isSuppressed(), this.version);
    entry.call = this.#call;
    this.#call = undefined;
    return entry;
  }

  /** Records statistics for the current request, unless its reply is deferred. */
  #endCall(reply: Reply | undefined): void {
    if (this.#call !== undefined) this.services.completion.end(this.#call, reply);
    this.#call = undefined;
  }

  /** @param entry undefined for the current request */
  #complete(entry: ReplyEntry | undefined, reply: Reply): void {
    this.#notifyOwnChanges(entry);
    if (entry === undefined) {
      this.#respond(reply);
      return;
    }
    if (entry.call !== undefined) this.services.completion.end(entry.call, reply);
    entry.call = undefined;
    this.#output.complete(entry, withCrossSlotAdvice(reply, this, this.#options.isSecure));
    this.#wake();
  }

  #isSuppressed(): boolean {
    return this.#isSkipped || this.replyMode === "no";
  }

  #respond(reply: Reply): void {
    this.#endCall(reply);
    if (this.#isSuppressed()) return;
    const sent = withCrossSlotAdvice(reply, this, this.#options.isSecure);
    if (this.#output.length > 0) this.#output.push(sent, this.version);
    else this.#options.writer.reply(sent);
  }

  /** Sends ready replies and resumes reading, at most once per turn. */
  #wake(): void {
    if (this.#isWakePending) return;
    this.#isWakePending = true;
    process.nextTick(() => {
      this.#isWakePending = false;
      this.#send();
      if (this.#isStopped && !this.#isEnding) this.#read();
    });
  }

  /** Sends replies up to the first that is still pending. */
  #send(): void {
    const { writer, memory } = this.#options;
    // A connection that is ending must not wait for its client to read.
    const writesAll = this.isImporter || this.#isEnding;
    const socket = this.#socket;
    if (socket.destroyed || this.#isClosed) {
      writer.truncate(0);
      this.#output.discard();
      this.#hasEnded = true;
    } else this.#output.write(writer, writesAll ? "all" : this.#isFull ? "none" : "part");
    writer.version = this.version;
    if (this.#isClosed) this.#unsubscribe();
    this.#options.traffic.bytesOut += writer.length;
    countTraffic(writer.length);
    if (writer.length > 0 && socket.writeNow !== undefined)
      writer.flushTo(socket as Required<Transport>);
    if (writer.length > 0) this.#isFull = !socket.write(writer.take());
    if (this.#isEnding && this.#output.length === 0 && !this.#hasEnded) {
      this.#hasEnded = true;
      closeGracefully(this.#socket);
    }
    let held =
      this.#parser.heldBytes + this.#output.bytes + this.#socket.writableLength + this.#retained;
    for (const chunk of this.#backlog) held += chunk.length;
    memory.record(this, this.isAborted || (this.#isClosed && this.#isEnding) ? 0 : held);
    this.#pipeline?.flush();
    this.#scripts?.queue.resume();
  }
}
