// The multiplexed request stream to one node, with batching and backpressure. Operations of one
// event loop turn share a frame, and responses are matched to attempts by tag. A broken stream
// fails its attempts, and the next attempt reopens it. Hot path: `npm run bench -- sdk`.

import { DelayWindow } from "../../base/delay-window.js";
import { LoadShedder } from "../../base/load-shedder.js";
import { RingBuffer } from "../../base/ring-buffer.js";
import { cache } from "../../gen/messages.js";
import { CacheError } from "../../model/cache-error.js";
import type { FrameStream } from "../../protocol/stream/frame-stream.js";
import { FrameReader } from "../../protocol/wire/frame-reader.js";
import { FrameWriter } from "../../protocol/wire/frame-writer.js";
import { ResultFrame, resultField } from "../../protocol/wire/reply-frames.js";
import type { AttemptFields } from "../../protocol/wire/request-frames.js";
import type { Attempt } from "./attempt.js";
import { BacklogTrend } from "./backlog-trend.js";
import {
  disconnectError,
  errorOfCloseStatus,
  errorOfMessage,
  failureOf,
  sendTimeoutError,
  unreadableError,
  unsentError,
} from "./call-failure.js";
import type { ChannelPool } from "./channel-pool.js";
import { LivenessProbe } from "./liveness-probe.js";
import type { NodeHealth } from "./node-health.js";
import type { Turn } from "./turn.js";
import { WaitingCallers } from "./waiting-callers.js";

export type NodeStreamDeps = {
  readonly pool: Pick<ChannelPool, "requestStream">;
  readonly health: NodeHealth;
  readonly turn: Turn;
  /** The timeout of an attempt or liveness probe, in milliseconds. */
  readonly tryTimeoutMs: number;
  readonly ackedUpTo: () => number;
  /** Whether nodes may report hot keys. Default: false. */
  readonly takesHints?: boolean;
  /** Called with the map version in replies. */
  readonly onMapVersion: (version: number) => void;
};

/** Milliseconds between checks for overdue attempts. */
export const sweepMs = 20;
/** The limit on in-flight operations until the node has announced its own. */
const initialWindow = 4096;
/**
 * The initial in-flight limit. It grows by one for each response within `quickMs`, and shrinks by
 * one for each slower than `slowMs`, so that a busy or just started node is not overloaded.
 */
const initialLimit = 512;
const limitMin = 64;
const quickMs = 100;
const slowMs = 250;
/** The minimum in-flight window, however slow the node or its link is. */
const unreadMin = 4;
/** The queueing delay that is reported to the node, and the interval between reports. */
const reportMs = 250;
/** Operations that may queue in this process for one node. */
const backlogMax = 65_536;
/**
 * A frame is sent before its turn ends once it holds half of the operations usually in flight, so
 * that client and node work in parallel. These are the limits of a frame's size.
 */
const frameOperationsMin = 24;
const frameOperationsMax = 128;
const frameBytesMax = 16 * 1024;
/** The decay per turn of the peak number of operations in flight. */
const peakDecay = 0.98;
/**
 * The assumed minimum bandwidth. An attempt's timeout is extended for its own bytes and for all
 * in-flight bytes ahead of it.
 */
const bytesPerMs = 8 * 1024;
/**
 * The send buffer limit, which bounds memory usage if a node stops reading. Later operations are
 * not encoded yet, since that would delay reading responses, and their timeouts have not started.
 */
const unsentBytesMax = 4 * 1024 * 1024;
/** Frame writers kept for reuse. */
const spareFramesMax = 8;
/**
 * A node that has responded within this many milliseconds counts as active. After that, the client
 * sends a liveness probe if requests are blocked there on other callers' loads.
 */
const progressMs = 400;
/**
 * How many attempts at an unresponsive node one sweep (50 per second) may retry elsewhere, unless
 * their shard has moved. It starts low and doubles, since retrying all at once would overload the
 * next node.
 */
const retriesMin = 8;
const retriesMax = 64;
const never = Number.POSITIVE_INFINITY;

export class NodeStream {
  readonly #address: string;
  readonly #deps: NodeStreamDeps;
  readonly #reader = new FrameReader();
  readonly #result = new ResultFrame();
  /** The fields of the attempt being encoded. */
  readonly #fields: AttemptFields = {
    tag: 0,
    deadlineMs: 0,
    epoch: 0,
    ackedUpTo: 0,
    trace: undefined,
  };
  #stream: FrameStream | undefined;
  /** Bytes in the send buffer. */
  #unsent = { bytes: 0 };
  /** The frame being written, and the number of operations in it. */
  #frame = new FrameWriter();
  #frameOperations = 0;
  /** Writers for reuse. */
  #spare: FrameWriter[] = [];
  #scheduled = false;
  /** The recent maximum of operations in flight, and the frame size that follows from it. */
  #peak = 0;
  #flushThreshold = frameOperationsMax;
  /** Indexed by tag. */
  #attempts: (Attempt | undefined)[] = [];
  readonly #freeTags: number[] = [];
  #inFlight = 0;
  /** The total size of in-flight attempts. */
  #inFlightBytes = 0;
  /** Operations that exceed the node's current window. */
  readonly #backlog = new RingBuffer<Attempt>();
  readonly #trend = new BacklogTrend();
  #window = initialWindow;
  #inFlightLimit = initialLimit;
  /** Limits the attempts that the node has not read yet. Blocked requests do not count. */
  #unreadWindow = new DelayWindow(unreadMin);
  readonly #shedder = new LoadShedder();
  #sweptAt = Number.NEGATIVE_INFINITY;
  #sweptBeforeAt = Number.NEGATIVE_INFINITY;
  #reportedAt = Number.NEGATIVE_INFINITY;
  #hasShed = false;
  /** Shared until the next sweep, since creating an error costs more than sending a request. */
  #errors: { late?: CacheError; shed?: CacheError; full?: CacheError } = {};
  readonly #waiting = new WaitingCallers();
  /** Attempts written so far, and how many of them were given to the transport. */
  #written = 0;
  #sent = 0;
  /** The latest stream position with a response, and the time of the node's last response. */
  #readPosition = 0;
  /** The retries left in this sweep, and the allowance per sweep. */
  #retriesLeft = 0;
  #retryBudget = retriesMin;
  /** When the stream last went from idle to busy. */
  #requestedAt = Number.NEGATIVE_INFINITY;
  #respondedAt = Number.NEGATIVE_INFINITY;
  /** When the connection last accepted data. */
  #flushedAt = Number.NEGATIVE_INFINITY;
  /** Whether a frame has begun to arrive, which can take seconds on a slow link. */
  #hasPartialFrame = false;
  #node = "";
  readonly #liveness: LivenessProbe;

  constructor(address: string, deps: NodeStreamDeps) {
    this.#address = address;
    this.#deps = deps;
    this.#liveness = new LivenessProbe(address, deps.tryTimeoutMs);
  }

  get isIdle(): boolean {
    return this.#inFlight === 0 && this.#backlog.length === 0;
  }

  /** The number of operations that are queued or awaiting a response. */
  get pendingCount(): number {
    return this.#inFlight + this.#backlog.length;
  }

  /** Opens the stream before an operation needs it. */
  prepare(): void {
    try {
      if (this.#stream === undefined) this.#connect();
    } catch {
      // The first operation will report the same error.
    }
  }

  /** Sends an encoded NearReads with the next operations. Dropped if there is no connection. */
  report(reads: Uint8Array): void {
    if (this.#stream === undefined) return;
    this.#frame.bytes(0x1a, reads);
    this.#sendSoon();
  }

  /** Sends an attempt together with the others of this turn. */
  submit(attempt: Attempt): void {
    const isNext = this.#backlog.length === 0 && this.#hasRoom();
    const isFirst = skipsQueue(attempt) && this.#inFlight < this.#window;
    if (isNext || isFirst) this.#write(attempt);
    else if (this.#backlog.length < backlogMax) {
      this.#backlog.push(attempt);
      this.#trend.growth++;
      this.#probeIfBlocked();
    } else {
      this.#errors.full ??= backlogFullError();
      attempt.owner.onFailure(attempt, this.#errors.full);
    }
  }

  /**
   * Sends a liveness probe if blocked requests fill the window. Its response shows that the node
   * has accepted everything written before, so that those operations no longer count.
   */
  #probeIfBlocked(): void {
    if (!this.#waiting.hasUnaccepted || this.#liveness.isPending) return;
    this.#write(this.#liveness.createAttempt(this.#deps.turn.now()));
  }

  /** Whether the attempt waits for responses that are arriving, so that a copy would wait too. */
  isInTransit(attempt: Attempt, now: number): boolean {
    const isOpen = this.#attempts[attempt.tag] === attempt;
    return isOpen && attempt.position > this.#readPosition && this.#isReceiving(now);
  }

  /** Cancels an abandoned attempt, so that the node need not send a full response. */
  cancel(attempt: Attempt): void {
    if (attempt.tag < 0 || this.#attempts[attempt.tag] !== attempt) return;
    const operation = cache.v1.SessionOperation.encode({ cancel: attempt.tag });
    this.#frame.bytes(0x0a, operation.finish());
    this.#sendSoon();
  }

  /** Reports attempts that are overdue or past their deadline to their owners. */
  sweep(now: number): void {
    this.#retriesLeft = this.#retryBudget;
    this.#errors = {};
    for (const attempt of this.#attempts)
      if (attempt !== undefined) this.#checkAttempt(attempt, now);
    this.#pruneBacklog(now);
    this.#reportQueue(now);
    // The window may be full of requests blocked at the node. Only a later response reveals that.
    const isBlocked =
      this.#backlog.length > 0 && this.#isUnreadFull() && this.#respondedAt <= this.#sweptAt;
    if (isBlocked && !this.#liveness.isPending) this.#write(this.#liveness.createAttempt(now));
    this.#sweptBeforeAt = this.#sweptAt;
    this.#sweptAt = now;
    const isExhausted = this.#retriesLeft <= 0;
    this.#retryBudget = isExhausted ? Math.min(retriesMax, 2 * this.#retryBudget) : retriesMin;
  }

  /** Reports the client-side queueing delay, for the node's health report. */
  #reportQueue(now: number): void {
    if (now - this.#reportedAt < reportMs || this.#stream === undefined) return;
    const waitedMs = now - (this.#backlog.at(0)?.startedAt ?? now);
    if ((waitedMs < reportMs && !this.#hasShed) || !this.#isReceiving(now)) return;
    this.#frame.uint(0x20, Math.ceil(waitedMs));
    if (this.#hasShed) this.#frame.uint(0x28, 1);
    this.#reportedAt = now;
    this.#hasShed = false;
    this.#sendSoon();
  }

  /**
   * Sends queued operations elsewhere if the node is unresponsive, and drops finished or late ones.
   */
  #pruneBacklog(now: number): void {
    // A connection that is sending large items is active even without responses.
    const isSilent = Math.min(this.#silentMs(now), now - this.#flushedAt) >= this.#progressMs();
    for (let left = this.#backlog.length; left > 0; left--) {
      const attempt = this.#backlog.shift();
      if (attempt === undefined || attempt.owner.isDone) continue;
      const { owner, overdueAt } = attempt;
      const isStuck = isSilent && now >= overdueAt + this.#inFlightBytes / bytesPerMs;
      const shouldReroute = isStuck && (owner.isRouteStale(attempt) || this.#retriesLeft-- > 0);
      if (this.#dropIfStale(attempt, now, isSilent)) continue;
      if (shouldReroute) {
        owner.onFailure(
          attempt,
          unsentError(this.#address, "the node is not reading queued requests"),
        );
      } else this.#backlog.push(attempt);
    }
  }

  /** Fails a queued attempt that has waited too long. Returns whether it did. */
  #dropIfStale(attempt: Attempt, now: number, isSilent: boolean): boolean {
    const { owner } = attempt;
    if (this.#trend.isDraining(now)) attempt.postpone(now);
    if (now >= owner.deadline) {
      if (this.#isProgressing(now)) this.#shedder.recordMiss(attempt.timeoutMs, now);
      this.#errors.late ??= sendTimeoutError(this.#address);
      owner.onFailure(attempt, this.#errors.late);
      return true;
    }
    if (isSilent || !this.#shouldShed(attempt, now)) return false;
    this.#hasShed = true;
    this.#errors.shed ??= shedError(this.#address);
    owner.onFailure(attempt, this.#errors.shed);
    return true;
  }

  /** Never sheds locks, deletes (possibly invalidations), or retries of a possibly open attempt. */
  #shouldShed({ operation, isRetry, startedAt, timeoutMs }: Attempt, now: number): boolean {
    if (isRetry || operation.kind === "delete" || operation.kind === "lock") return false;
    return this.#shedder.sheds(now - startedAt, timeoutMs, now);
  }

  /** How long the node has been unresponsive with requests in flight. */
  #silentMs(now: number): number {
    return now - Math.max(this.#respondedAt, this.#requestedAt);
  }

  /** Ends the stream. Open attempts fail. */
  close(): void {
    const stream = this.#stream;
    const text = "this client is closed";
    const lost = new CacheError("SHUTTING_DOWN", text, { outcome: "indeterminate" });
    this.#end(lost, new CacheError("SHUTTING_DOWN", text));
    stream?.end();
  }

  #checkAttempt(attempt: Attempt, now: number): void {
    const { owner } = attempt;
    if (owner.isDone) return;
    if (now >= owner.deadline) {
      // Callers with a deadline shorter than one attempt also reveal an unresponsive node.
      const isSilent = attempt.route.settled && this.#silentMs(now) >= this.#deps.tryTimeoutMs;
      if (isSilent) this.#deps.health.recordTimeout(this.#address, attempt.startedAt, now);
      if (this.#isQueuedAtNode(attempt, now)) this.#shedder.recordMiss(attempt.timeoutMs, now);
      owner.onDeadline(this.#address);
    } else if (attempt.overdueAt < never && owner.isUnreachable?.(attempt)) {
      attempt.overdueAt = never;
      owner.onOverdue(attempt);
    } else if (now >= attempt.overdueAt) {
      if (this.#isQueuedAtNode(attempt, now)) {
        attempt.overdueAt = now + progressMs;
        return;
      }
      if (!owner.isRouteStale(attempt) && this.#retriesLeft-- <= 0) return;
      attempt.overdueAt = never;
      // A delay is expected if the node forwards the request or waits for a failover.
      if (attempt.route.settled)
        this.#deps.health.recordTimeout(this.#address, attempt.startedAt, now);
      owner.onOverdue(attempt);
    } else if (attempt.operation.waitMs !== undefined && attempt.overdueAt < never) {
      this.#checkWaiting(attempt, now);
    }
  }

  /** Checks a blocking attempt, for which a missing response does not imply a failure. */
  #checkWaiting(attempt: Attempt, now: number): void {
    const { owner, startedAt } = attempt;
    const liveness = this.#liveness;
    if (owner.isRouteStale(attempt) || (liveness.isSuspect && this.#retriesLeft-- > 0)) {
      attempt.overdueAt = never;
      owner.onOverdue(attempt);
    } else if (!liveness.isPending && now - Math.max(this.#respondedAt, startedAt) > progressMs) {
      this.#write(liveness.createAttempt(now));
    }
  }

  /**
   * Whether this attempt is merely queued: the node responds, but not yet to anything written
   * later. Retrying elsewhere would only add load to both nodes.
   */
  #isQueuedAtNode({ position }: Attempt, now: number): boolean {
    return position > this.#readPosition && this.#isProgressing(now);
  }

  #isProgressing(now: number): boolean {
    return now - this.#respondedAt < this.#progressMs();
  }

  /** A partial frame is not progress: another node may have a faster link, or own the shard now. */
  #isReceiving(now: number): boolean {
    return this.#hasPartialFrame || this.#isProgressing(now);
  }

  /** The timeout without progress, which grows with the bytes in flight. */
  #progressMs(): number {
    return progressMs + this.#inFlightBytes / bytesPerMs;
  }

  #write(attempt: Attempt): void {
    const tag = this.#freeTags.pop() ?? this.#attempts.length;
    const { owner } = attempt;
    const fields = this.#fields;
    fields.tag = tag;
    // The liveness probe has no deadline, and sends none.
    fields.deadlineMs = Math.max(1, Math.ceil(owner.deadline - attempt.startedAt) | 0);
    fields.epoch = attempt.epoch;
    fields.ackedUpTo = this.#deps.ackedUpTo();
    fields.trace = owner.span?.trace;
    const before = this.#frame.length;
    try {
      attempt.operation.write(this.#frame, fields);
    } catch (error) {
      // The caller's arguments cannot be encoded. Remove the partial operation from the frame.
      this.#frame.truncate(before);
      if (tag < this.#attempts.length) this.#freeTags.push(tag);
      owner.onFailure(attempt, encodingError(error));
      return;
    }
    this.#attempts[tag] = attempt;
    if (this.#inFlight++ === 0) this.#requestedAt = this.#deps.turn.now();
    if (attempt.operation.waitMs !== undefined) this.#waiting.add(attempt);
    attempt.tag = tag;
    attempt.ahead = this.#written - this.#readPosition;
    attempt.position = ++this.#written;
    attempt.bytes = this.#frame.length - before;
    this.#inFlightBytes += attempt.bytes;
    attempt.overdueAt += this.#inFlightBytes / bytesPerMs;
    this.#frameOperations++;
    const isFull =
      this.#frameOperations >= this.#flushThreshold || this.#frame.length >= frameBytesMax;
    // Serial operations gain nothing from batching. Any that follow in this turn get a new frame.
    const isSerial = this.#inFlight === 1 && this.#peak > 0 && this.#peak < 2;
    if (isFull || isSerial) this.#send();
    else this.#sendSoon();
  }

  /** Sends at the end of this turn. */
  #sendSoon(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    const { turn } = this.#deps;
    turn.now();
    turn.atEnd(this.#flush);
  }

  readonly #flush = (): void => {
    this.#scheduled = false;
    this.#peak = Math.max(this.#inFlight, this.#peak * peakDecay);
    this.#flushThreshold = Math.min(
      frameOperationsMax,
      Math.max(frameOperationsMin, this.#peak / 2),
    );
    this.#send();
  };

  #send(): void {
    if (this.#frame.length === 0) return;
    let stream: FrameStream;
    try {
      stream = this.#stream ?? this.#connect();
    } catch (error) {
      this.#end(error);
      return;
    }
    const frame = this.#frame;
    this.#frame = this.#spare.pop() ?? new FrameWriter();
    this.#frameOperations = 0;
    this.#sent = this.#written;
    const unsent = this.#unsent;
    const { length } = frame;
    unsent.bytes += length;
    stream.write(frame.written, () => {
      frame.reset();
      if (this.#spare.length < spareFramesMax) this.#spare.push(frame);
      unsent.bytes -= length;
      if (unsent !== this.#unsent) return;
      this.#flushedAt = this.#deps.turn.now();
      if (this.#backlog.length > 0) this.#resume();
    });
  }

  /** @throws {CacheError} SHUTTING_DOWN when the client is closed */
  #connect(): FrameStream {
    const stream = this.#deps.pool.requestStream(this.#address);
    this.#stream = stream;
    // The next frame is the first of the stream.
    if (this.#deps.takesHints) this.#frame.uint(0x10, 1);
    this.#unsent = { bytes: 0 };
    // Another node may have taken over the address.
    this.#node = "";
    stream.listen({
      frame: (frame) => {
        if (this.#stream === stream) this.#onFrame(frame, stream);
      },
      received: (_, isPartial) => {
        if (this.#stream === stream) this.#hasPartialFrame = isPartial;
      },
      closed: (closeStatus) => {
        if (this.#stream === stream) this.#end(errorOfCloseStatus(closeStatus, this.#address));
      },
    });
    return stream;
  }

  #onFrame(frame: Buffer, stream: FrameStream): void {
    const reader = this.#reader;
    reader.open(frame);
    const limit = frame.length;
    const now = this.#deps.turn.now();
    try {
      // The node's name comes after the responses in the frame, so it is read first.
      if (this.#node === "") this.#node = this.#readNodeName(frame);
      while (reader.at < limit) {
        const key = reader.varint();
        if (key === 0x0a) {
          const end = reader.end(limit);
          this.#result.read(reader, end);
          this.#settle(now);
          reader.at = end;
        } else if (key === 0x10) this.#deps.onMapVersion(reader.varint());
        else if (key === 0x18) this.#window = reader.varint();
        else reader.skip(key, limit);
      }
    } catch (error) {
      this.#end(disconnectError(this.#address, `cannot decode the response: ${String(error)}`));
      stream.end();
      return;
    }
    this.#respondedAt = this.#deps.turn.now();
    this.#deps.health.recordResponse(this.#address, this.#respondedAt);
    this.#resume();
  }

  #isUnreadFull(): boolean {
    return this.#written - this.#readPosition >= this.#unreadWindow.size;
  }

  #hasRoom(): boolean {
    if (this.#isUnreadFull()) return false;
    const isPaced = this.#inFlight - this.#waiting.parked >= this.#inFlightLimit;
    return !isPaced && this.#inFlight < this.#window && this.#unsent.bytes < unsentBytesMax;
  }

  /**
   * How long a response may have waited for this process, judging by late sweeps. If that counted
   * as queueing at the node, a busy client would shrink its windows until the node is idle.
   */
  #localDelayMs({ owner, startedAt }: Attempt, now: number): number {
    // If responses are too late anyway, larger windows would only waste the node's time.
    if (now - startedAt < quickMs || now >= owner.deadline) return 0;
    const sinceSweep = now - Math.max(this.#sweptAt, startedAt);
    const beforeSweep = this.#sweptAt - Math.max(this.#sweptBeforeAt, startedAt);
    return Math.max(sinceSweep, beforeSweep, sweepMs) - sweepMs;
  }

  /** Adapts the limit on operations in flight to how fast the node responds. */
  #adjustLimit({ operation, startedAt }: Attempt, now: number): void {
    if (operation.waitMs !== undefined) return;
    const tookMs = now - startedAt;
    if (tookMs < quickMs) this.#inFlightLimit = Math.min(this.#window, this.#inFlightLimit + 1);
    else if (tookMs > slowMs) this.#inFlightLimit = Math.max(limitMin, this.#inFlightLimit - 1);
  }

  /** Writes queued operations while there is room. */
  #resume(): void {
    while (this.#hasRoom()) {
      const next = this.#backlog.shift();
      if (next === undefined) break;
      const now = this.#deps.turn.now();
      // In a busy process, the last sweep may be long ago.
      if (next.owner.isDone || this.#dropIfStale(next, now, false)) continue;
      next.restartTimer(now);
      this.#trend.growth--;
      this.#write(next);
    }
    if (this.#backlog.length > 0) this.#probeIfBlocked();
  }

  /** The node's name in a frame. Leaves the reader at the beginning of the frame. */
  #readNodeName(frame: Buffer): string {
    const reader = this.#reader;
    let name = "";
    while (reader.at < frame.length) {
      const key = reader.varint();
      if (key === 0x22) {
        const end = reader.end(frame.length);
        name = frame.toString("utf8", reader.at, end);
        reader.at = end;
      } else reader.skip(key, frame.length);
    }
    reader.open(frame);
    return name;
  }

  #settle(now: number): void {
    const result = this.#result;
    const { tag } = result;
    const attempt = this.#attempts[tag];
    if (attempt === undefined) return;
    this.#attempts[tag] = undefined;
    attempt.tag = -1;
    this.#freeTags.push(tag);
    this.#inFlight--;
    this.#inFlightBytes -= attempt.bytes;
    this.#waiting.onResponse(attempt);
    const localMs = this.#localDelayMs(attempt, now);
    this.#adjustLimit(attempt, now - localMs);
    if (attempt.position > this.#readPosition) {
      const { position, ahead, startedAt, timeoutMs } = attempt;
      const msMax = Math.max(quickMs, this.#shedder.waitMsMax(timeoutMs, now));
      this.#unreadWindow.onCompleted(
        position - this.#readPosition,
        ahead,
        now - startedAt,
        msMax,
        localMs,
      );
      this.#readPosition = attempt.position;
      this.#waiting.markAccepted(attempt.position);
    }
    if (attempt.owner.isDone) {
      attempt.operation.onUndelivered?.(this.#reader, result);
      return;
    }
    if (result.field === resultField.error) {
      const bytes = this.#reader.buffer.subarray(result.at, result.end);
      const refusal = errorOfMessage(cache.v1.Error.decode(bytes));
      // The stream's credentials are no longer accepted. A new stream uses the application's
      // current ones, and reports an error if those are invalid too.
      const isStale = refusal.code === "UNAUTHENTICATED";
      attempt.owner.onFailure(
        attempt,
        isStale ? unsentError(this.#address, refusal.message) : refusal,
      );
      return;
    }
    let read: unknown;
    try {
      read = attempt.operation.read(this.#reader, result, this.#node);
    } catch (error) {
      attempt.owner.onFailure(attempt, unreadableError(error));
      return;
    }
    attempt.owner.onResponse(attempt, read);
  }

  /**
   * Drops the stream and fails all attempts.
   * @param never the error for operations that were not sent. Default: an error that says so
   */
  #end(error: unknown, never?: CacheError): void {
    const failure =
      error instanceof CacheError ? error : disconnectError(this.#address, String(error));
    this.#stream = undefined;
    this.#hasPartialFrame = false;
    this.#unsent = { bytes: 0 };
    if (failureOf(failure)?.kind === "unreachable") {
      this.#deps.health.recordUnreachable(this.#address, this.#deps.turn.now());
    }
    this.#frame.reset();
    this.#frameOperations = 0;
    const attempts = this.#attempts;
    const backlog = [...this.#backlog];
    this.#attempts = [];
    this.#freeTags.length = 0;
    this.#backlog.clear();
    this.#inFlight = 0;
    this.#inFlightBytes = 0;
    this.#waiting.clear();
    this.#inFlightLimit = initialLimit;
    this.#unreadWindow = new DelayWindow(unreadMin);
    this.#readPosition = this.#written;
    const sent = this.#sent;
    const unsent =
      never ??
      (failure.outcome === "refused" ? failure : unsentError(this.#address, failure.message));
    for (const attempt of attempts) {
      if (attempt === undefined || attempt.owner.isDone) continue;
      attempt.owner.onFailure(attempt, attempt.position > sent ? unsent : failure);
    }
    for (const attempt of backlog) {
      if (!attempt.owner.isDone) attempt.owner.onFailure(attempt, unsent);
    }
  }
}

/**
 * Whether an attempt skips the queue. Repeated writes do, since servers remember their outcomes
 * only for a while. Fills do, since other callers wait for the value.
 */
function skipsQueue({ operation, isRetry }: Attempt): boolean {
  return operation.kind === "fill" || (isRetry && operation.requestSeq !== 0);
}

/** Not retried on another node, since the bottleneck is this process. */
function backlogFullError(): CacheError {
  const text = `the client's send queue is full (${backlogMax} operations); reduce concurrency`;
  return new CacheError("OVERLOADED", text);
}

/** Not retried, since the request would only queue again. */
function shedError(address: string): CacheError {
  const text = `requests for ${address} arrive faster than it or its link can serve them`;
  return new CacheError("OVERLOADED", `${text}; this one was not sent, retry later`);
}

/** The error for an argument that the protocol cannot carry. */
function encodingError(error: unknown): CacheError {
  if (error instanceof CacheError) return error;
  const reason = error instanceof Error ? error.message : String(error);
  return new CacheError("INVALID_ARGUMENT", reason, { cause: error });
}
